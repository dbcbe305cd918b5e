//! Failures that end a process. Each has an exit code and a message of one line, which names the setting to change.

use std::process::ExitCode;

use basics::usage::UsageError;

/// Why a process ends before its work is done.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// Wrong usage: a flag, a file or a value. Exit code 2.
    #[error("{0}")]
    Usage(String),
    /// An output holds another run, or state that this command cannot continue. Exit code 2.
    #[error("{problem}. {advice}")]
    Conflict {
        /// What is in the way.
        problem: String,
        /// The sentence that says how to go on.
        advice: String,
    },
    /// An input or a service is not available. Exit code 3.
    #[error("{0}")]
    Unavailable(String),
    /// Stopped by a signal with work left. Running the same command again resumes it. Exit code 130.
    #[error("stopped; run the same command again to continue where it left off")]
    Interrupted,
    /// Stopped by a signal with work left. The text says how to continue. Exit code 130.
    #[error("stopped; {0}")]
    Stopped(&'static str),
    /// A filter was stopped by a signal before it had read its whole input. Exit code 130.
    #[error("stopped before the end of the input; the results of all records read so far are written")]
    InputCut,
    /// The limit for tokens or cost was reached, and work may be left. The text names the flag that set the limit. Exit
    /// code 5.
    #[error("{0}")]
    Limit(String),
    /// The process has done what it can until answers come, and was told not to wait for them. Exit code 4.
    #[error("{0}; run the same command again when they are answered")]
    Waiting(String),
    /// Anything else. Exit code 1.
    #[error("{0:#}")]
    Other(#[from] anyhow::Error),
}

/// Lets `?` turn each of these error types into [`Failure::Other`].
macro_rules! other_failures {
    ($($error:ty),+) => {
        $(impl From<$error> for Failure {
            fn from(error: $error) -> Self {
                Self::Other(error.into())
            }
        })+
    };
}

other_failures!(std::io::Error, serde_json::Error, prometheus::Error, tokio::task::JoinError);

impl From<UsageError> for Failure {
    fn from(UsageError(message): UsageError) -> Self {
        Self::Usage(message)
    }
}

impl Failure {
    /// The exit code of the process.
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Usage(_) | Self::Conflict { .. } => 2,
            Self::Unavailable(_) => 3,
            Self::Interrupted | Self::Stopped(_) | Self::InputCut => 130,
            Self::Waiting(_) => 4,
            Self::Limit(_) => 5,
            Self::Other(error) if error.is::<UsageError>() => 2,
            // A `Failure` that has been wrapped in an `anyhow::Error` keeps its exit code.
            Self::Other(error) => error.downcast_ref().map_or(1, Self::exit_code),
        }
    }
}

/// Makes the result of a command the exit code of `main`, and prints a failure to stderr.
pub fn exit(result: Result<(), Failure>) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            let kind = if matches!(failure, Failure::Waiting(_)) { "paused" } else { "error" };
            crate::print_note!("{kind}: {failure}");
            ExitCode::from(failure.exit_code())
        }
    }
}
