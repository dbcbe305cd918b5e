//! The message that tells `sandbox-init` to run one program.

use std::time::Duration;

use python::literals::Literal;

/// The enforced CPU limit is this multiple of the configured one. Programs that share a core need up to twice the CPU
/// time for the same work, so a program that meets the limit on an idle machine also meets it on a busy one.
/// Scripts get exactly their limit, because their clients do not wait much longer.
const BUSY_FACTOR: u32 = 2;

/// The work of one process: define the function, build the list `examples`, call the function on some of them.
#[derive(Clone, Debug)]
pub struct Job<'a> {
    /// Name of the function.
    pub function_name: &'a str,
    /// Source of the function and of everything that it needs.
    pub program: &'a str,
    /// Python code that builds the list `examples`.
    pub examples: &'a str,
    /// Indices of the examples to call the function on, in this order. `None` means all of them.
    pub example_indices: Option<Vec<usize>>,
    /// Whether this is the second run of a stability check. It changes everything that an outcome must not depend on:
    /// the hash seed, the seed of `random` and the clock. Each call also gets a fresh module, so that it does not see
    /// what earlier calls changed. The second run records which lines each call executes.
    pub is_second_run: bool,
    /// Whether each result also comes in a canonical form, in which sets and dicts are sorted. In an evaluation this
    /// asks for the inputs instead.
    pub has_canonical_results: bool,
    /// Whether the process sends each result at once. The results of earlier calls are then known even if a later call
    /// ends the process. Sending all results together is faster.
    pub is_unbuffered: bool,
    /// Whether the program runs as in the published evaluation, in one module with its examples. See
    /// `sandbox-init/runner/8_evaluation.py`.
    pub is_evaluation: bool,
    /// Whether the program is a script. Then `examples` is the text on its stdin, and no function is called. See
    /// `sandbox-init/runner/9_script.py`.
    pub is_script: bool,
    /// Whether somebody waits for the answer. Then a program that sleeps for too long is not repeated while all others
    /// wait.
    pub is_urgent: bool,
    /// Mutants to run after the calls.
    pub mutants: Option<&'a MutantJob>,
    /// CPU time that each step may take on an idle machine. The definition, the examples and each call are one step
    /// each.
    pub cpu_limit: Duration,
}

/// The part of a job that is about mutants.
#[derive(Clone, Debug, Default)]
pub struct MutantJob {
    /// The program with all mutants. Empty if there are none.
    pub program: String,
    /// Number of mutants in the program.
    pub mutant_count: usize,
    /// The arguments of further inputs, see [`inputs::Input::marshalled`]. Those that kill a surviving mutant become examples.
    pub candidates: Vec<Vec<u8>>,
    /// Examples to leave out, because the function itself hits a limit or ends the process.
    pub skipped_examples: Vec<usize>,
    /// Mutants to leave out, because they end the process. They count from 1.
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
            is_second_run: false,
            has_canonical_results: false,
            is_unbuffered: false,
            is_evaluation: false,
            is_script: false,
            is_urgent: false,
            mutants: None,
            cpu_limit,
        }
    }

    /// The job as bytes. `sandbox-init` reads the first three numbers (`sandbox-init/src/frame.rs`). The rest is a dict
    /// in the format of Python's module `marshal`. Numbers are little-endian.
    pub fn message(&self) -> Vec<u8> {
        let number = |number: usize| (number as u32).to_le_bytes();
        let text = |text: &str| Literal::Str(text.to_owned());
        let list =
            |numbers: &[usize]| Literal::List(numbers.iter().map(|number| Literal::Int(*number as i64)).collect());
        let no_mutants = MutantJob::default();
        let mutants = self.mutants.unwrap_or(&no_mutants);
        let attributes = [
            ("function_name", text(self.function_name)),
            ("program", text(self.program)),
            ("examples", text(self.examples)),
            ("example_indices", self.example_indices.as_deref().map_or(Literal::None, list)),
            ("is_second_run", Literal::Bool(self.is_second_run)),
            ("has_canonical_results", Literal::Bool(self.has_canonical_results)),
            ("is_unbuffered", Literal::Bool(self.is_unbuffered)),
            ("is_evaluation", Literal::Bool(self.is_evaluation)),
            ("is_script", Literal::Bool(self.is_script)),
            ("mutants", text(&mutants.program)),
            ("mutant_count", Literal::Int(mutants.mutant_count as i64)),
            ("candidates", Literal::List(mutants.candidates.iter().cloned().map(Literal::Bytes).collect())),
            ("skipped_examples", list(&mutants.skipped_examples)),
            ("skipped_mutants", list(&mutants.skipped_mutants)),
        ];
        let payload = Literal::marshalled_dict(attributes.iter().map(|(name, value)| (*name, value)));
        // Programs that import modules run in an interpreter that has already loaded the common ones. The interpreter
        // for all others is smaller and starts processes faster. Only the speed depends on this guess.
        let has_imports = self.is_evaluation || self.program.contains("import") || self.examples.contains("import");
        let kind = usize::from(self.is_second_run) | usize::from(has_imports) << 1 | usize::from(self.is_script) << 2;
        let cpu_limit_ms = (self.cpu_limit * if self.is_script { 1 } else { BUSY_FACTOR }).as_millis() as usize;
        [&[number(payload.len()), number(cpu_limit_ms), number(kind)].concat()[..], &payload].concat()
    }
}
