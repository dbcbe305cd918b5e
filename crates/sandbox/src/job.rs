//! Describes a job for a sandbox, which is the work of one process. [`Job::message`] turns a job into the bytes that
//! are sent.
//!
//! The runner (`sandbox-init/runner/`) carries the job out.

mod message;

use std::time::Duration;

use inputs::search::Round;
use python::Variadic;
use records::ScriptOptions;

pub(crate) use self::message::END_OF_DIALOG;
use crate::cpu_meter::CpuMeter;

/// How a program runs.
#[derive(Clone, Copy, Debug)]
pub enum JobKind<'a> {
    /// The function is called on its examples, which have a module of their own.
    Calls,
    /// The function runs in one module with its examples, as in the paper's evaluation. See the runner's `evaluation.py`.
    Evaluation,
    /// The program runs as a script. No function is called. See the runner's `script.py`.
    Script(ScriptJob<'a>),
    /// A round of the search for inputs, which [`Job::mutants`] describes. See the runner's `search.py`.
    Search,
    /// The program runs, and then a generator. See the runner's `draw.py`.
    Draw {
        /// The source code of the generator.
        generator: &'a str,
        /// One seed for each call to draw.
        seeds: &'a [usize],
    },
}

impl JobKind<'_> {
    /// The number by which the runner knows this kind.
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

/// The place of a job in a stability check, which runs a function twice and compares the outcomes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Run {
    /// There is no check.
    Only,
    /// Each result also comes in a canonical form, in which sets and dicts are sorted. An evaluation sends the inputs
    /// instead.
    First,
    /// Like the first run, but changes everything that an outcome must not depend on: the hash seed, the seed of
    /// `random`, the clock and the time zone. Each call gets a fresh module, so that it does not see what earlier calls changed.
    /// Records which lines each call executes.
    Second,
    /// Like [`Self::Only`], but with the hash seed of [`Self::Second`].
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
    /// Whether somebody waits for the answer. If so, a program that hits the wall-clock limit is not retried, because
    /// a retry runs alone and makes all other programs wait.
    pub is_urgent: bool,
    /// See [`records::Calls::is_timed`]. The process of a timed job does not report inputs that are plain literals.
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
    /// The text on the script's stdin.
    pub stdin: &'a str,
    /// The files that the script gets, and those that are fetched after it has ended.
    pub options: &'a ScriptOptions,
    /// The script's memory limit, which is at most that of the sandbox.
    pub memory_limit_mib: u64,
    /// Whether the script needs more rights than a function, has files, or has a lower memory limit than the sandbox.
    pub is_extended: bool,
}

/// The part of a job that is about mutants.
#[derive(Clone, Debug, Default)]
pub struct MutantJob {
    /// The program with all mutants.
    pub program: String,
    /// Whether each call needs a fresh module.
    pub has_state: bool,
    /// The inputs to try, and what to report about them.
    pub round: Round,
    /// The index of the input at which to begin. It is above 0 if an earlier process has run a part of the round.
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

    /// Returns the details of the script, if the job runs one.
    pub fn script(&self) -> Option<ScriptJob<'a>> {
        if let JobKind::Script(script) = self.kind { Some(script) } else { None }
    }

    /// The parameter `*args`, if its list in an example is passed by position.
    pub fn variadic(&self) -> Option<Variadic> {
        let is_ordinary_call = matches!(self.kind, JobKind::Calls | JobKind::Search);
        if !is_ordinary_call || self.has_only_keywords || self.is_scored {
            return None;
        }
        Variadic::of(self.program, self.function_name)
    }
}
