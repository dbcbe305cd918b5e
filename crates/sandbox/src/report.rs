//! What is known about a program's process: what it reported itself, which the program may have forged, and how it
//! ended, which `sandbox-init` measured.

use std::time::Duration;

use inputs::search::{Observation, Status};
use records::{Effects, Limit, Outcome, PROCESS_ENDED, RaisedError, json_size};

use crate::protocol::{
    EXIT_OUT_OF_MEMORY, ExitCause, MAX_EXAMPLES, frame_kind,
    result_kind::{HIT_LIMIT, RAISED, RETURNED},
};

const SIGKILL: i32 = nix::libc::SIGKILL;

/// A call of the function.
#[derive(Clone, Debug)]
pub struct Call {
    /// Index into `examples`.
    pub index: usize,
    /// `repr()` of the keyword arguments. Empty if taking it hit a limit.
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
        let (input, canonical) = (String::new(), String::new());
        Self {
            index,
            input,
            arguments: Vec::new(),
            outcome,
            is_literal: false,
            canonical,
            lines: Vec::new(),
            effects: Effects::default(),
            is_finished: false,
        }
    }

    /// Approximate size of the call in a record, in bytes.
    pub fn json_bytes(&self) -> usize {
        let text = json_size::text_bytes;
        let arguments: usize = self.arguments.iter().map(|one| text(&one.name) + text(&one.repr) + 8).sum();
        let outcome = match &self.outcome {
            Outcome::Return(repr) => text(repr),
            Outcome::Error(error) => text(&error.class) + text(&error.message),
            Outcome::Limit(_) => 0,
        };
        text(&self.input) + arguments + outcome + 64 + 6 * self.lines.len()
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
    /// See [`frame_kind::SUMMARY`].
    pub summary: Vec<u8>,
    /// What the sandbox could not do for a script.
    pub notes: Vec<String>,
    /// Whether the processes of a script used too much memory together.
    pub is_out_of_memory: bool,
    /// Calls in the order in which they started. Only the last one may be unfinished.
    pub calls: Vec<Call>,
    /// What is known about the mutants of the function.
    pub mutants: MutantReport,
    /// Whether a frame was invalid. The program must have written it itself.
    pub is_forged: bool,
    /// How the process ended.
    pub exit: ProcessExit,
}

/// What a process reported about the mutants of the function.
#[derive(Clone, Debug, Default)]
pub struct MutantReport {
    /// The last input that began.
    pub candidate: Option<usize>,
    /// The last mutant that began with this input.
    pub mutant: Option<usize>,
    /// The inputs that the round reports, in their order.
    pub observations: Vec<Observation>,
    /// The steps that the round has used, once it is over.
    pub steps: Option<u32>,
}

impl ProcessReport {
    /// Adds what one frame says. After an invalid frame, all further ones are ignored.
    pub fn add_frame(&mut self, kind: u8, payload: &[u8]) {
        if !self.is_forged && self.try_add_frame(kind, payload).is_none() {
            self.is_forged = true;
        }
    }

    /// Adds how the process ended.
    pub fn finish(mut self, exit: ProcessExit) -> Self {
        if let Some(call) = self.calls.last_mut().filter(|call| !call.is_finished) {
            call.outcome = exit.outcome();
        }
        Self { exit, ..self }
    }

    /// Says why, unless the process has built its examples and run to its end.
    pub fn problem(&self) -> Option<String> {
        let is_finished = self.exit.cause == ExitCause::Finished && !self.is_forged && self.example_count.is_some();
        (!is_finished).then(|| self.failure_reason())
    }

    /// Why the process did not run to its end, as a phrase for the detail of a rejection.
    pub fn failure_reason(&self) -> String {
        match &self.failure {
            Some(failure) => failure.split_whitespace().collect::<Vec<_>>().join(" "),
            None if self.is_forged => "the program sent forged results".to_owned(),
            None => self.exit.describe(),
        }
    }

    /// `None` if the frame is invalid or comes at a time at which the runner never sends it.
    fn try_add_frame(&mut self, kind: u8, payload: &[u8]) -> Option<()> {
        let mut rest = Reader(payload);
        let is_between_calls = self.calls.last().is_none_or(|call| call.is_finished);
        match kind {
            frame_kind::RESTRICTED if !self.is_restricted => self.is_restricted = true,
            frame_kind::SUMMARY if !self.is_defined => self.summary.extend(payload),
            frame_kind::NOTE if !self.is_defined => self.notes.push(lossy(payload)),
            frame_kind::OUT_OF_MEMORY => self.is_out_of_memory = true,
            frame_kind::DEFINED if self.is_restricted && !self.is_defined => self.is_defined = true,
            frame_kind::FAILURE if is_between_calls && self.failure.is_none() => self.failure = Some(lossy(payload)),
            frame_kind::EXAMPLE_COUNT if self.is_defined && self.example_count.is_none() => {
                let count = rest.number()? as usize;
                // The runner never sends any other number, and the worker allocates memory for this many calls.
                self.example_count = Some(count).filter(|count| (1..=MAX_EXAMPLES).contains(count));
                self.example_count?;
            }
            frame_kind::CALL if is_between_calls => {
                let index = rest.number()? as usize;
                if index >= self.example_count? || self.calls.iter().any(|call| call.index == index) {
                    return None;
                }
                let mut call = Call::unfinished(index, process_ended(String::new()));
                call.input = rest.text()?;
                while !rest.0.is_empty() {
                    let (name, is_literal, repr) = (rest.text()?, rest.flag()?, rest.text()?);
                    call.arguments.push(Argument { name, repr, is_literal });
                }
                self.calls.push(call);
            }
            frame_kind::EFFECTS if !is_between_calls => {
                let mut effects = Effects { prints: rest.flag()?, changes: Vec::new() };
                while !rest.0.is_empty() {
                    effects.changes.push(rest.text()?);
                }
                self.calls.last_mut()?.effects = effects;
            }
            frame_kind::RESULT if !is_between_calls => {
                let call = self.calls.last_mut()?;
                let [kind] = rest.bytes()?;
                call.outcome = match (kind, rest.0) {
                    (HIT_LIMIT, b"memory") => Outcome::Limit(Limit::Memory),
                    (HIT_LIMIT, b"output") => Outcome::Limit(Limit::Output),
                    (RETURNED | RAISED, _) => {
                        let (flag, first, second) = (rest.flag()?, rest.text()?, rest.text()?);
                        while !rest.0.is_empty() {
                            call.lines.push(rest.number()?);
                        }
                        if kind == RETURNED {
                            (call.is_literal, call.canonical) = (flag, second);
                            Outcome::Return(first)
                        } else {
                            Outcome::Error(RaisedError { class: first, message: second, explicit: flag })
                        }
                    }
                    _ => return None,
                };
                call.is_finished = true;
            }
            frame_kind::CANDIDATE if !self.is_defined => {
                (self.mutants.candidate, self.mutants.mutant) = (Some(rest.number()? as usize), None);
            }
            frame_kind::MUTANT if self.mutants.candidate.is_some() => {
                self.mutants.mutant = Some(rest.number()? as usize)
            }
            frame_kind::STEPS if !self.is_defined => self.mutants.steps = Some(rest.number()?),
            frame_kind::OBSERVATION if self.mutants.candidate.is_some() => {
                let is_next = |index: &usize| self.mutants.observations.last().is_none_or(|last| last.index < *index);
                let index = Some(rest.number()? as usize).filter(is_next)?;
                let status = *[Status::Returned, Status::Raised, Status::Failed].get(rest.number()? as usize)?;
                let (result, path, mut killed) = (rest.text()?, rest.text()?, Vec::new());
                while !rest.0.is_empty() {
                    killed.push(rest.number().filter(|mutant| killed.last() < Some(mutant))?);
                }
                self.mutants.observations.push(Observation { index, status, result, path, killed });
            }
            frame_kind::PRINTED if self.example_count.is_some() => self.printed.extend(payload),
            frame_kind::STDOUT => self.printed.extend(payload),
            frame_kind::STDERR => self.printed_errors.extend(payload),
            _ => return None,
        }
        Some(())
    }
}

/// How a process ended. The numbers come from `wait4` in `sandbox-init`, so the program cannot forge them.
#[derive(Clone, Debug, Default)]
pub struct ProcessExit {
    /// Why the process ended.
    pub cause: ExitCause,
    /// Wait status, as `wait4` returns it.
    pub status: i32,
    /// CPU time, user and system together.
    pub cpu_time: Duration,
    /// Wall-clock time from the arrival of the job to the end of the process.
    pub wall_time: Duration,
    /// What was wrong with the sandbox when `sandbox-init` cleaned up after the process. Empty if nothing was.
    pub anomaly: String,
}

/// All causes with their labels in metrics, in the order of the numbers that `sandbox-init` sends for them.
pub const EXIT_CAUSES: [(ExitCause, &str); 6] = [
    (ExitCause::Exited, "ended"),
    (ExitCause::CpuLimit, "cpu"),
    (ExitCause::WallLimit, "wall"),
    (ExitCause::OutputLimit, "flood"),
    (ExitCause::ClosedOutput, "silent"),
    (ExitCause::Finished, "done"),
];

impl ProcessExit {
    /// Reads the message that `sandbox-init` sends when a process has ended. `None` if the message is invalid.
    pub fn read(payload: &[u8]) -> Option<Self> {
        let mut rest = Reader(payload);
        let [cause] = rest.bytes()?;
        Some(Self {
            cause: EXIT_CAUSES.get(usize::from(cause))?.0,
            status: i32::from_le_bytes(rest.bytes()?),
            cpu_time: Duration::from_micros(u64::from_le_bytes(rest.bytes()?)),
            wall_time: Duration::from_micros(u64::from_le_bytes(rest.bytes()?)),
            anomaly: lossy(rest.0),
        })
    }

    /// Whether other work on the machine may have ended the process: the kernel killed it because memory ran out, or it
    /// got no CPU time. A SIGKILL can come from nobody else. Programs cannot send signals, and when `sandbox-init`
    /// kills a process, the cause is another one.
    pub fn may_be_machine_fault(&self) -> bool {
        self.cause == ExitCause::WallLimit || self.cause == ExitCause::Exited && self.signal() == SIGKILL
    }

    fn signal(&self) -> i32 {
        self.status & 0x7f
    }

    /// The exit status as Python's `subprocess` gives it: a negative number for a signal.
    pub fn return_code(&self) -> i32 {
        if self.signal() == 0 { self.status >> 8 & 0xff } else { -self.signal() }
    }

    /// The outcome of the call during which the process ended.
    pub fn outcome(&self) -> Outcome {
        let (signal, exit_status) = (self.signal(), self.status >> 8 & 0xff);
        match self.cause {
            ExitCause::CpuLimit | ExitCause::WallLimit => Outcome::Limit(Limit::Time),
            ExitCause::OutputLimit => Outcome::Limit(Limit::Output),
            ExitCause::Exited if signal == SIGKILL || signal == 0 && exit_status == EXIT_OUT_OF_MEMORY => {
                Outcome::Limit(Limit::Memory)
            }
            ExitCause::Exited if signal == 0 => process_ended(format!("exit status {exit_status}")),
            ExitCause::Exited => process_ended(format!("signal {signal}")),
            ExitCause::ClosedOutput | ExitCause::Finished => process_ended("stopped answering".to_owned()),
        }
    }

    /// Why the process ended, as a phrase for the detail of a rejection.
    fn describe(&self) -> String {
        match self.outcome() {
            Outcome::Limit(Limit::Time) => "time limit".to_owned(),
            Outcome::Limit(Limit::Memory) => "memory limit".to_owned(),
            Outcome::Limit(Limit::Output) => "output limit".to_owned(),
            Outcome::Error(error) => format!("the process ended: {}", error.message),
            Outcome::Return(_) => String::new(),
        }
    }
}

/// The outcome of a call whose process ended before the call did.
pub fn process_ended(message: String) -> Outcome {
    Outcome::Error(RaisedError { class: PROCESS_ENDED.to_owned(), message, explicit: false })
}

/// Reads binary data from the front. Each method returns `None` if there is not enough left.
struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    fn bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (bytes, rest) = self.0.split_first_chunk::<N>()?;
        self.0 = rest;
        Some(*bytes)
    }

    fn number(&mut self) -> Option<u32> {
        self.bytes().map(u32::from_le_bytes)
    }

    fn flag(&mut self) -> Option<bool> {
        self.bytes().map(|[byte]| byte == 1)
    }

    /// A length and as many bytes of text.
    fn text(&mut self) -> Option<String> {
        let length = self.number()? as usize;
        let (text, rest) = self.0.split_at_checked(length)?;
        self.0 = rest;
        Some(lossy(text))
    }
}

/// The program may have forged text that is not valid UTF-8.
fn lossy(bytes: &[u8]) -> String {
    str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes).into_owned(), str::to_owned)
}
