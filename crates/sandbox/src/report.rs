//! What is known about a program's process: what it reported itself, which the program may have forged, and how it
//! ended, which `sandbox-init` measured.
//!
//! A second run repeats a function's calls to check that they are stable.

mod exit;
mod frames;
mod payload;

use inputs::search::Observation;
use records::{Effects, Outcome, json_size};

pub use self::exit::{EXIT_CAUSES, ProcessExit, process_ended};
use crate::protocol::ExitCause;

/// Estimates of what the parts of a call add to the JSON of a record, besides their texts.
const JSON_BYTES_PER_CALL: usize = 64;
const JSON_BYTES_PER_ARGUMENT: usize = 8;
pub(crate) const JSON_BYTES_PER_LINE_NUMBER: usize = 6;

/// A call of the function.
#[derive(Clone, Debug)]
pub struct Call {
    /// Index into `examples`.
    pub index: usize,
    /// `repr()` of the keyword arguments. Empty if the process hit a limit while it made this text.
    pub input: String,
    /// The arguments one by one.
    pub arguments: Vec<Argument>,
    /// The returned value, the raised exception, or the limit that was hit. If the process ended during the call, this
    /// says how.
    pub outcome: Outcome,
    /// Whether the `repr()` of a returned value is Python source that gives the same value.
    pub is_literal: bool,
    /// The returned value with sets and dicts sorted, if the job asked for it.
    pub canonical: String,
    /// Lines of the program that the call executed. Only a second run records them.
    pub lines: Vec<u32>,
    /// The number of executed lines, with repetitions. Only a second run records it.
    pub steps: Option<u32>,
    /// What the call did besides returning. Only a second run records it.
    pub effects: Effects,
    /// Whether the process reported a result.
    pub is_finished: bool,
}

/// An argument of a call.
#[derive(Clone, Debug)]
pub struct Argument {
    /// Name of the parameter.
    pub name: String,
    /// `repr()` of the value.
    pub repr: String,
    /// Whether the `repr()` is Python source that gives the same value.
    pub is_literal: bool,
}

impl Call {
    /// A call of which only the outcome is known.
    pub fn unfinished(index: usize, outcome: Outcome) -> Self {
        Self {
            index,
            input: String::new(),
            arguments: Vec::new(),
            outcome,
            is_literal: false,
            canonical: String::new(),
            lines: Vec::new(),
            steps: None,
            effects: Effects::default(),
            is_finished: false,
        }
    }

    /// Approximate size of the call in a record, in bytes.
    pub fn json_bytes(&self) -> usize {
        let text_bytes = json_size::text_bytes;
        let argument_bytes =
            |argument: &Argument| text_bytes(&argument.name) + text_bytes(&argument.repr) + JSON_BYTES_PER_ARGUMENT;

        let input_bytes = text_bytes(&self.input) + self.arguments.iter().map(argument_bytes).sum::<usize>();
        let outcome_bytes = match &self.outcome {
            Outcome::Return(repr) => text_bytes(repr),
            Outcome::Error(error) => text_bytes(&error.class) + text_bytes(&error.message),
            Outcome::Limit(_) => 0,
        };
        input_bytes + outcome_bytes + JSON_BYTES_PER_CALL + JSON_BYTES_PER_LINE_NUMBER * self.lines.len()
    }
}

/// Everything that is known about a program's process.
#[derive(Clone, Debug, Default)]
pub struct ProcessReport {
    /// Whether the process gave up its rights. It does so before it reads the program.
    pub is_restricted: bool,
    /// Whether the function was defined without an error.
    pub is_defined: bool,
    /// Length of the list `examples`, once it has been built.
    pub example_count: Option<usize>,
    /// Why the definition or the examples failed, or why printed text is missing.
    pub failure: Option<String>,
    /// What the program printed. Only evaluations and scripts ask for it.
    pub printed: Vec<u8>,
    /// What a script wrote to stderr.
    pub printed_errors: Vec<u8>,
    /// The return code and the files of an extended script. See [`crate::protocol::frame_kind::SUMMARY`].
    pub summary: Vec<u8>,
    /// What the sandbox could not do for a script.
    pub notes: Vec<String>,
    /// Whether the processes of a script used too much memory together.
    pub is_out_of_memory: bool,
    /// Calls in the order in which they started. Only the last one may be unfinished.
    pub calls: Vec<Call>,
    /// What is known about the mutants of the function.
    pub mutants: MutantReport,
    /// Whether a message of the process was invalid. The program must have written that message itself.
    pub is_forged: bool,
    /// How the process ended.
    pub exit: ProcessExit,
}

/// What a process reported about the mutants of the function.
#[derive(Clone, Debug, Default)]
pub struct MutantReport {
    /// The index in the round of the last input that the process began to try.
    pub candidate: Option<usize>,
    /// The last mutant that began to run on this input. `None` while the unchanged function runs.
    pub mutant: Option<usize>,
    /// The inputs that the round reports, in their order.
    pub observations: Vec<Observation>,
    /// The steps that the round has used, once it is over.
    pub steps: Option<u32>,
}

impl ProcessReport {
    /// Adds how the process ended. This also decides the outcome of a call that was still under way.
    pub fn finish(mut self, exit: ProcessExit) -> Self {
        if let Some(call) = self.calls.last_mut()
            && !call.is_finished
        {
            call.outcome = exit.outcome();
        }
        Self { exit, ..self }
    }

    /// Whether no call is under way: either none has begun, or the last one has its result.
    pub(crate) fn is_between_calls(&self) -> bool {
        self.calls.last().is_none_or(|call| call.is_finished)
    }

    /// Returns `None` if the process has built its examples and run to its end. Otherwise it says what went wrong.
    pub fn problem(&self) -> Option<String> {
        let is_finished = self.exit.cause == ExitCause::Finished && !self.is_forged && self.example_count.is_some();
        if is_finished { None } else { Some(self.failure_reason()) }
    }

    /// Why the process did not run to its end, as a phrase for the detail of a rejection.
    pub fn failure_reason(&self) -> String {
        match &self.failure {
            Some(failure) => failure.split_whitespace().collect::<Vec<_>>().join(" "),
            None if self.is_forged => "the program sent forged results".to_owned(),
            None => self.exit.describe(),
        }
    }
}
