//! The message that tells `sandbox-init` to run one program.
//!
//! Plain literals travel as `marshal` data, because compiling them would take longer than the calls. The runner has a
//! counterpart of this module, and a contract test fails if they differ.

use std::time::Duration;

use inputs::search::{BUDGET, Candidate, Round, VARIETY};
use python::{Variadic, literals::Literal, marshalled_examples, sees_identity};
use records::ScriptOptions;

use crate::{
    cpu_meter::CpuMeter,
    protocol::{IS_DIALOG, IS_TIMED, IS_UNBUFFERED, MAX_EXAMPLES},
};

/// The enforced CPU limit is this multiple of the configured one. Programs that share a core need up to twice the CPU
/// time for the same work, so a program that meets the limit on an idle machine also meets it on a busy one.
/// Scripts get exactly their limit, because their clients do not wait much longer.
const BUSY_FACTOR: u32 = 2;

/// How a program runs.
#[derive(Clone, Copy, Debug)]
pub enum JobKind<'a> {
    /// The function is called on its examples, which have a module of their own.
    Calls,
    /// As in the published evaluation, in one module with its examples. See the runner's `evaluation.py`.
    Evaluation,
    /// As a script. No function is called. See the runner's `script.py`.
    Script(ScriptJob<'a>),
    /// A round of the search for inputs, which `mutants` describes. See the runner's `search.py`.
    Search,
    /// A generator runs after the program. See the runner's `draw.py`.
    Draw {
        /// Its source.
        generator: &'a str,
        /// One for each call.
        seeds: &'a [usize],
    },
}

impl JobKind<'_> {
    /// The number by which the runner knows it.
    pub fn number(&self) -> u8 {
        match self {
            Self::Calls => 0,
            Self::Evaluation => 1,
            Self::Script(_) => 2,
            Self::Search => 3,
            Self::Draw { .. } => 4,
        }
    }
}

/// The place of a job in a stability check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Run {
    /// There is no check.
    Only,
    /// Each result also comes in a canonical form, in which sets and dicts are sorted. An evaluation sends the inputs
    /// instead.
    First,
    /// Like the first run, but changes everything that an outcome must not depend on: the hash seed, the seed of
    /// `random` and the clock. Each call gets a fresh module, so that it does not see what earlier calls changed.
    /// Records which lines each call executes.
    Second,
    /// Like the only run, but with the hash seed of the second.
    OtherSeed,
}

/// The work of one process: define the function, build the list `examples`, call the function on some of them.
#[derive(Clone, Debug)]
pub struct Job<'a> {
    /// Name of the function.
    pub function_name: &'a str,
    /// Source of the function and of everything that it needs.
    pub program: &'a str,
    /// Python code that builds the list `examples`. Empty for a script and for a generator.
    pub examples: &'a str,
    /// Indices of the examples to call the function on, in this order. `None` means all of them.
    pub example_indices: Option<Vec<usize>>,
    /// How the program runs.
    pub kind: JobKind<'a>,
    /// The place of the job in a stability check.
    pub run: Run,
    /// Whether the process sends each result at once. The results of earlier calls are then known even if a later call
    /// ends the process. Sending all results together is faster.
    pub is_unbuffered: bool,
    /// Whether somebody waits for the answer. Then a program that sleeps for too long is not repeated while all others
    /// wait.
    pub is_urgent: bool,
    /// See [`records::Calls::is_timed`]. Its calls come without their inputs if these are plain literals.
    pub is_timed: bool,
    /// See [`records::Calls::is_scored`].
    pub is_scored: bool,
    /// Whether every key of an example is passed as a keyword, even the name of `*args`.
    pub has_only_keywords: bool,
    /// Whether the process stays after this job, to run rounds of a search.
    pub is_dialog: bool,
    /// The work of a job of the kind `Search`.
    pub mutants: Option<&'a MutantJob>,
    /// CPU time that each step may take on an idle machine. The definition, the examples and each call are one step
    /// each.
    pub cpu_limit: Duration,
    /// Counts the CPU time that the job takes.
    pub meter: Option<&'a CpuMeter>,
}

/// The part of a job that is about a script.
#[derive(Clone, Copy, Debug)]
pub struct ScriptJob<'a> {
    /// The text on its stdin.
    pub stdin: &'a str,
    /// Its files.
    pub options: &'a ScriptOptions,
    /// Its memory limit, at most that of the sandbox.
    pub memory_limit_mib: u64,
    /// Whether it needs more rights than a function, or any of the above.
    pub is_extended: bool,
}

/// The part of a job that is about mutants.
#[derive(Clone, Debug, Default)]
pub struct MutantJob {
    /// The program with all mutants.
    pub program: String,
    /// Whether each call needs a fresh module.
    pub has_state: bool,
    /// What to try.
    pub round: Round,
    /// The round goes on at this input, because an earlier process has ended.
    pub first_candidate: usize,
    /// Mutants to leave out, because they end the process.
    pub skipped_mutants: Vec<usize>,
}

impl<'a> Job<'a> {
    /// A job that calls the function once on every example, without any of the extras.
    pub fn new(function_name: &'a str, program: &'a str, examples: &'a str, cpu_limit: Duration) -> Self {
        Self {
            function_name,
            program,
            examples,
            example_indices: None,
            kind: JobKind::Calls,
            run: Run::Only,
            is_unbuffered: false,
            is_urgent: false,
            is_timed: false,
            is_scored: false,
            has_only_keywords: false,
            is_dialog: false,
            mutants: None,
            cpu_limit,
            meter: None,
        }
    }

    /// The rest of the job, if it is a script.
    pub fn script(&self) -> Option<ScriptJob<'a>> {
        if let JobKind::Script(script) = self.kind { Some(script) } else { None }
    }

    /// The parameter `*args`, if its list in an example is passed by position.
    pub fn variadic(&self) -> Option<Variadic> {
        let spreads =
            matches!(self.kind, JobKind::Calls | JobKind::Search) && !self.has_only_keywords && !self.is_scored;
        spreads.then(|| Variadic::of(self.program, self.function_name)).flatten()
    }

    /// The examples as data, which saves compiling them. Equal constants in source are one object, so a program that can
    /// see identities gets the source.
    fn literal_examples(&self) -> Option<Vec<Literal>> {
        if !matches!(self.kind, JobKind::Calls) || sees_identity(self.program) {
            return None;
        }
        let entries = marshalled_examples(self.examples).filter(|it| (1..=MAX_EXAMPLES).contains(&it.len()))?;
        Some(entries.into_iter().map(Literal::Bytes).collect())
    }

    /// The job as bytes. `sandbox-init` reads the first three numbers (`sandbox-init/src/frame.rs`). The rest is a dict
    /// in the format of Python's module `marshal`. Numbers are little-endian.
    pub fn message(&self) -> Vec<u8> {
        let mutants = self.mutants.map_or(Literal::None, |it| dict(it.fields(&it.program)));
        let extended = self.script().filter(|script| script.is_extended);
        let script = extended.map_or(Literal::None, |ScriptJob { options, memory_limit_mib, .. }| {
            let files = options.files.iter().map(|(path, content)| Literal::Tuple(vec![text(path), text(content)]));
            dict(vec![
                ("files", Literal::List(files.collect())),
                ("fetch_files", Literal::List(options.fetch_files.iter().map(|path| text(path)).collect())),
                ("memory_limit_mib", Literal::Int(memory_limit_mib as i64)),
            ])
        });
        let literal_examples = self.literal_examples();
        let (generator, seeds) =
            if let JobKind::Draw { generator, seeds } = self.kind { (generator, seeds) } else { ("", &[][..]) };
        let variadic = self.variadic().map_or(Literal::None, |Variadic { name, leading }| {
            Literal::Tuple(vec![Literal::Str(name), Literal::List(leading.into_iter().map(Literal::Str).collect())])
        });
        let attributes = [
            ("function_name", text(self.function_name)),
            ("program", text(self.program)),
            ("examples", text(self.examples)),
            ("sends_inputs", Literal::Bool(!self.is_timed || literal_examples.is_none())),
            ("literal_examples", literal_examples.map_or(Literal::None, Literal::List)),
            ("example_indices", self.example_indices.as_deref().map_or(Literal::None, list)),
            ("kind", Literal::Int(self.kind.number().into())),
            ("is_scored", Literal::Bool(self.is_scored)),
            ("variadic", variadic),
            ("run", Literal::Int(if self.run == Run::OtherSeed { Run::Only } else { self.run } as i64)),
            ("is_unbuffered", Literal::Bool(self.is_unbuffered)),
            ("mutants", mutants),
            ("script", script),
            ("stdin", text(self.script().map_or("", |script| script.stdin))),
            ("generator", text(generator)),
            ("seeds", list(seeds)),
        ];
        let payload = Literal::marshalled_dict(attributes.iter().map(|(name, value)| (*name, value)));
        // Programs that import modules run in an interpreter that has already loaded the common ones. The interpreter
        // for all others is smaller and starts processes faster. Only the speed depends on this guess.
        let has_imports = matches!(self.kind, JobKind::Evaluation | JobKind::Draw { .. })
            || self.program.contains("import")
            || self.examples.contains("import");
        let is_script = self.script().is_some();
        let kind = usize::from(matches!(self.run, Run::Second | Run::OtherSeed))
            | usize::from(has_imports) << 1
            | usize::from(is_script) << 2;
        let kind = kind | extended.map_or(0, |script| 1 << 3 | (script.memory_limit_mib as usize) << 8);
        let cpu_limit_ms = (self.cpu_limit * if is_script { 1 } else { BUSY_FACTOR }).as_millis() as usize;
        let flags = if self.is_dialog { IS_DIALOG } else { 0 } | if self.is_unbuffered { IS_UNBUFFERED } else { 0 };
        let flags = flags | if self.is_timed { IS_TIMED } else { 0 };
        with_header(&payload, cpu_limit_ms, kind | flags as usize)
    }
}

impl MutantJob {
    /// The round as a further message of a dialog. Only the first round of a process needs the program.
    pub fn message(&self, is_first: bool) -> Vec<u8> {
        let fields = self.fields(if is_first { &self.program } else { "" });
        with_header(&Literal::marshalled_dict(fields.iter().map(|(name, value)| (*name, value))), 0, 0)
    }

    fn fields(&self, program: &str) -> Vec<(&'static str, Literal)> {
        let numbers = |numbers: &[u32]| Literal::List(numbers.iter().map(|it| Literal::Int((*it).into())).collect());
        let candidate = |Candidate { input, group, required }: &Candidate| {
            Literal::Tuple(vec![Literal::Bytes(input.marshalled()), Literal::Int(*group as i64), numbers(required)])
        };
        let pair = |(result, path): &(String, String)| Literal::Tuple(vec![text(result), text(path)]);
        let variety = VARIETY.map(|(name, limit)| (name, if self.round.wants_variety { limit } else { 0 }));
        vec![
            ("program", text(program)),
            ("has_state", Literal::Bool(self.has_state)),
            ("goal", Literal::Int(self.round.goal as i64)),
            ("candidates", Literal::List(self.round.candidates.iter().map(candidate).collect())),
            ("first_candidate", Literal::Int(self.first_candidate as i64)),
            ("wanted_kills", numbers(&self.round.wanted_kills)),
            ("first_screened", Literal::Int(self.round.first_screened as i64)),
            ("seen", Literal::List(self.round.seen.iter().map(pair).collect())),
            ("max_steps", Literal::Int(self.round.max_steps as i64)),
            ("steps_left", Literal::Int(self.round.steps_left as i64)),
            ("skipped_mutants", list(&self.skipped_mutants)),
            ("budget", dict(BUDGET.into_iter().chain(variety).map(|(name, it)| (name, Literal::Int(it))).collect())),
        ]
    }
}

/// The message that ends a dialog.
pub(crate) const END_OF_DIALOG: [u8; 12] = [0; 12];

fn with_header(payload: &[u8], cpu_limit_ms: usize, kind: usize) -> Vec<u8> {
    [[payload.len(), cpu_limit_ms, kind].map(|number| (number as u32).to_le_bytes()).as_flattened(), payload].concat()
}

fn text(text: &str) -> Literal {
    Literal::Str(text.to_owned())
}

fn list(numbers: &[usize]) -> Literal {
    Literal::List(numbers.iter().map(|number| Literal::Int(*number as i64)).collect())
}

fn dict(fields: Vec<(&str, Literal)>) -> Literal {
    Literal::Dict(fields.into_iter().map(|(name, value)| (text(name), value)).collect())
}
