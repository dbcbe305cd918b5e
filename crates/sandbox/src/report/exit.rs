//! How the process of a program has ended, and what that means for the call that was under way.

use std::time::Duration;

use nix::libc::SIGKILL;
use records::{Limit, Outcome, PROCESS_ENDED, RaisedError};

use super::payload::{PayloadReader, lossy_text};
use crate::protocol::{EXIT_OUT_OF_MEMORY, ExitCause};

/// How a process ended. The numbers come from `wait4` in `sandbox-init`, the supervisor of the sandbox, so the
/// program cannot forge them.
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
        let mut reader = PayloadReader::new(payload);
        let (cause, _label) = *EXIT_CAUSES.get(usize::from(reader.byte()?))?;

        Some(Self {
            cause,
            status: i32::from_le_bytes(reader.bytes()?),
            cpu_time: Duration::from_micros(u64::from_le_bytes(reader.bytes()?)),
            wall_time: Duration::from_micros(u64::from_le_bytes(reader.bytes()?)),
            anomaly: lossy_text(reader.rest()),
        })
    }

    /// Whether other work on the machine may have ended the process: the process got no CPU time, or the kernel killed it
    /// because memory ran out.
    pub fn may_be_machine_fault(&self) -> bool {
        // Programs cannot send signals, and if `sandbox-init` kills a process, the cause is not `Exited`. So this SIGKILL
        // can come only from the kernel.
        let is_killed_by_kernel = self.cause == ExitCause::Exited && self.signal() == Some(SIGKILL);
        self.cause == ExitCause::WallLimit || is_killed_by_kernel
    }

    /// The signal that has ended the process, if any. It is in the lowest 7 bits of the wait status.
    fn signal(&self) -> Option<i32> {
        match self.status & 0x7f {
            0 => None,
            signal => Some(signal),
        }
    }

    /// The exit status. It is meaningful only if the process was not ended by a signal. It is in the second byte of
    /// the wait status.
    fn exit_status(&self) -> i32 {
        (self.status >> 8) & 0xff
    }

    /// The exit status as Python's `subprocess` gives it: a negative number for a signal.
    pub fn return_code(&self) -> i32 {
        match self.signal() {
            Some(signal) => -signal,
            None => self.exit_status(),
        }
    }

    /// The outcome of the call during which the process ended.
    pub fn outcome(&self) -> Outcome {
        match self.cause {
            ExitCause::CpuLimit | ExitCause::WallLimit => Outcome::Limit(Limit::Time),
            ExitCause::OutputLimit => Outcome::Limit(Limit::Output),
            ExitCause::Exited => match self.signal() {
                Some(SIGKILL) => Outcome::Limit(Limit::Memory),
                Some(signal) => process_ended(format!("signal {signal}")),
                None if self.exit_status() == EXIT_OUT_OF_MEMORY => Outcome::Limit(Limit::Memory),
                None => process_ended(format!("exit status {}", self.exit_status())),
            },
            ExitCause::ClosedOutput | ExitCause::Finished => process_ended("stopped answering".to_owned()),
        }
    }

    /// Why the process ended, as a phrase for the detail of a rejection.
    pub(super) fn describe(&self) -> String {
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
