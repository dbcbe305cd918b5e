//! Turns a job into the message that is sent to a sandbox.
//!
//! A message begins with a header of three little-endian numbers of 32 bits: the length of the payload, the CPU limit
//! in milliseconds, and flags. `sandbox-init` reads the header (`sandbox-init/src/frame.rs`). The payload is a dict in
//! the format of Python's module `marshal`. The runner reads the payload in its `job.py`. A test checks that this file
//! and `job.py` agree on the format.
//!
//! In a dialog, the process gets further messages, each with a round of inputs to try.

use inputs::search::{BUDGET, Candidate, VARIETY};
use python::{Variadic, literals::Literal, marshalled_examples, sees_identity};

use super::{Job, JobKind, MutantJob, Run, ScriptJob};
use crate::protocol::{IS_DIALOG, IS_TIMED, IS_UNBUFFERED, MAX_EXAMPLES};

/// The message that ends a dialog: a header of zeros, without a payload.
pub(crate) const END_OF_DIALOG: [u8; 12] = [0; 12];

/// The enforced CPU limit is this multiple of the configured one. Programs that share a core need up to twice the CPU
/// time for the same work, so a program that meets the limit on an idle machine also meets it on a busy one.
/// Scripts get exactly their limit, because their clients do not wait much longer.
const BUSY_FACTOR: u32 = 2;

// These flags choose the interpreter that runs the job. The module `protocol` defines the other flags.
const HAS_OTHER_HASH_SEED: u32 = 1;
const HAS_IMPORTS: u32 = 1 << 1;
const IS_SCRIPT: u32 = 1 << 2;
const IS_EXTENDED_SCRIPT: u32 = 1 << 3;
/// From this bit on, the flags hold the memory limit of an extended script, in MiB.
const MEMORY_LIMIT_SHIFT: u32 = 8;

/// The names and values of a Python dict.
type Fields = Vec<(&'static str, Literal)>;

impl<'a> Job<'a> {
    /// Returns the message that makes a sandbox run this job.
    pub fn message(&self) -> Vec<u8> {
        let cpu_limit = if self.script().is_some() { self.cpu_limit } else { self.cpu_limit * BUSY_FACTOR };
        with_header(&self.payload(), cpu_limit.as_millis() as u32, self.flags())
    }

    fn flags(&self) -> u32 {
        let flag_if = |condition: bool, flag: u32| if condition { flag } else { 0 };

        let mut flags = flag_if(matches!(self.run, Run::Second | Run::OtherSeed), HAS_OTHER_HASH_SEED)
            | flag_if(self.may_import_modules(), HAS_IMPORTS)
            | flag_if(self.script().is_some(), IS_SCRIPT)
            | flag_if(self.is_dialog, IS_DIALOG)
            | flag_if(self.is_unbuffered, IS_UNBUFFERED)
            | flag_if(self.is_timed, IS_TIMED);
        if let Some(script) = self.extended_script() {
            flags |= IS_EXTENDED_SCRIPT;
            flags |= (script.memory_limit_mib as u32) << MEMORY_LIMIT_SHIFT;
        }
        flags
    }

    /// Programs that import modules run in an interpreter that has already loaded the common ones. The interpreter for
    /// all others is smaller and starts processes faster. Only the speed depends on this guess.
    fn may_import_modules(&self) -> bool {
        matches!(self.kind, JobKind::Evaluation | JobKind::Draw { .. })
            || self.program.contains("import")
            || self.examples.contains("import")
    }

    fn extended_script(&self) -> Option<ScriptJob<'a>> {
        self.script().filter(|script| script.is_extended)
    }

    fn payload(&self) -> Vec<u8> {
        let literal_examples = self.literal_examples();
        // The process reports the input of each call, except in a timed job whose examples are plain literals.
        let sends_inputs = !self.is_timed || literal_examples.is_none();

        // `OtherSeed` differs from `Only` just in the hash seed, which the header chooses.
        let run = if self.run == Run::OtherSeed { Run::Only } else { self.run };
        let (generator, seeds) = match self.kind {
            JobKind::Draw { generator, seeds } => (generator, seeds),
            _ => ("", &[][..]),
        };

        marshalled(&[
            ("function_name", text(self.function_name)),
            ("program", text(self.program)),
            ("examples", text(self.examples)),
            ("sends_inputs", Literal::Bool(sends_inputs)),
            ("literal_examples", literal_examples.map_or(Literal::None, Literal::List)),
            ("example_indices", self.example_indices.as_deref().map_or(Literal::None, list_of_indices)),
            ("kind", Literal::Int(self.kind.number().into())),
            ("is_scored", Literal::Bool(self.is_scored)),
            ("variadic", self.variadic().map_or(Literal::None, variadic_tuple)),
            ("run", Literal::Int(run as i64)),
            ("is_unbuffered", Literal::Bool(self.is_unbuffered)),
            ("mutants", self.mutants.map_or(Literal::None, |mutants| dict(mutants.fields(&mutants.program)))),
            ("script", self.extended_script().map_or(Literal::None, script_dict)),
            ("stdin", text(self.script().map_or("", |script| script.stdin))),
            ("generator", text(generator)),
            ("seeds", list_of_indices(seeds)),
        ])
    }

    /// Returns the examples as `marshal` data if they are plain literals. Compiling their source would take longer than
    /// the calls.
    fn literal_examples(&self) -> Option<Vec<Literal>> {
        // Equal constants in source code are one object, but not in the data. So a program that can see the identity of
        // objects must get the source.
        if !matches!(self.kind, JobKind::Calls) || sees_identity(self.program) {
            return None;
        }

        let examples = marshalled_examples(self.examples)?;
        if !(1..=MAX_EXAMPLES).contains(&examples.len()) {
            return None;
        }
        Some(examples.into_iter().map(Literal::Bytes).collect())
    }
}

impl MutantJob {
    /// Returns the round as a further message of a dialog. Only the first round of a process needs the program.
    pub fn message(&self, includes_program: bool) -> Vec<u8> {
        let program = if includes_program { &self.program } else { "" };

        // The process is already running, so the header needs neither a CPU limit nor flags.
        with_header(&marshalled(&self.fields(program)), 0, 0)
    }

    fn fields(&self, program: &str) -> Fields {
        let seen_tuple = |(result, path): &(String, String)| Literal::Tuple(vec![text(result), text(path)]);
        vec![
            ("program", text(program)),
            ("has_state", Literal::Bool(self.has_state)),
            ("goal", Literal::Int(self.round.goal as i64)),
            ("candidates", Literal::List(self.round.candidates.iter().map(candidate_tuple).collect())),
            ("first_candidate", Literal::Int(self.first_candidate as i64)),
            ("wanted_kills", list_of_numbers(&self.round.wanted_kills)),
            ("first_screened", Literal::Int(self.round.first_screened as i64)),
            ("seen", Literal::List(self.round.seen.iter().map(seen_tuple).collect())),
            ("max_steps", Literal::Int(self.round.max_steps as i64)),
            ("steps_left", Literal::Int(self.round.steps_left as i64)),
            ("skipped_mutants", list_of_indices(&self.skipped_mutants)),
            ("budget", dict(self.budget())),
        ]
    }

    /// The limits of the round. The limits from `VARIETY` are sent as 0 unless the round sets `wants_variety`.
    fn budget(&self) -> Fields {
        let variety = VARIETY.map(|(name, limit)| (name, if self.round.wants_variety { limit } else { 0 }));
        let weights = ("ignores_weights", self.round.ignores_weights.into());
        BUDGET.into_iter().chain(variety).chain([weights]).map(|(name, limit)| (name, Literal::Int(limit))).collect()
    }
}

fn with_header(payload: &[u8], cpu_limit_ms: u32, flags: u32) -> Vec<u8> {
    let header = [payload.len() as u32, cpu_limit_ms, flags].map(u32::to_le_bytes);
    [header.as_flattened(), payload].concat()
}

fn marshalled(fields: &[(&str, Literal)]) -> Vec<u8> {
    Literal::marshalled_dict(fields.iter().map(|(name, value)| (*name, value)))
}

fn script_dict(ScriptJob { options, memory_limit_mib, .. }: ScriptJob) -> Literal {
    let files = options.files.iter().map(|(path, content)| Literal::Tuple(vec![text(path), text(content)]));
    dict(vec![
        ("files", Literal::List(files.collect())),
        ("fetch_files", Literal::List(options.fetch_files.iter().map(|path| text(path)).collect())),
        ("memory_limit_mib", Literal::Int(memory_limit_mib as i64)),
    ])
}

fn variadic_tuple(Variadic { name, leading }: Variadic) -> Literal {
    let leading_names = Literal::List(leading.into_iter().map(Literal::Str).collect());
    Literal::Tuple(vec![Literal::Str(name), leading_names])
}

fn candidate_tuple(Candidate { input, group, required }: &Candidate) -> Literal {
    Literal::Tuple(vec![Literal::Bytes(input.marshalled()), Literal::Int(*group as i64), list_of_numbers(required)])
}

fn text(text: &str) -> Literal {
    Literal::Str(text.to_owned())
}

fn list_of_indices(indices: &[usize]) -> Literal {
    Literal::List(indices.iter().map(|index| Literal::Int(*index as i64)).collect())
}

fn list_of_numbers(numbers: &[u32]) -> Literal {
    Literal::List(numbers.iter().map(|number| Literal::Int((*number).into())).collect())
}

fn dict(fields: Fields) -> Literal {
    Literal::Dict(fields.into_iter().map(|(name, value)| (text(name), value)).collect())
}
