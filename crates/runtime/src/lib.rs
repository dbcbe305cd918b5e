//! What all programs of the project need to run as a process.
//!
//! - [`settings`]: flags, environment variables and settings file
//! - [`command`]: the context of a command, and its output for the user
//! - [`error`]: failures that end a process, and their exit codes
//! - [`attempt`]: failures that concern one record
//! - [`timers`]: the timeouts and intervals of the fleet
//! - [`backoff`]: pauses that grow after each failure
//! - [`shutdown`]: stopping by signal
//! - [`permit`]: the permission to begin paid requests
//! - [`telemetry`]: logs, metrics and health endpoints. `scrapes` waits for the last scrape, and `new_counters` start
//!   at 0
//! - [`log_throttle`]: logs a repeated warning at most every 30 seconds
//! - [`repeated_errors`]: notices the errors that are logged again and again
//! - [`descriptors`]: raises the limit of open files
//! - [`lock_file`]: keeps a second process away from a folder
//! - [`folder_guard`]: ends a process whose folder has been deleted
//! - [`output_folder`]: opens, locks, resumes and finishes the output of a command
//! - [`manifest`]: the identity of a run, and its `run.json`
//! - [`mod@format`]: the version of the stored files. `compat` converts what older releases have stored
//! - [`new_file`]: replaces a file in one step
//! - [`saved_state`]: what a stopped process needs to continue
//! - [`progress`]: a progress bar. `pace` estimates its time left
//! - [`human`]: writes times and counts for people
//! - [`tls`]: the cryptography of HTTP clients
//! - [`failpoint`]: lets tests abort a process

pub mod attempt;
pub mod backoff;
pub mod command;
mod compat;
pub mod descriptors;
pub mod error;
pub mod failpoint;
pub mod folder_guard;
pub mod format;
pub mod human;
pub mod lock_file;
pub mod log_throttle;
pub mod manifest;
mod new_counters;
pub mod new_file;
pub mod output_folder;
mod pace;
pub mod permit;
pub mod progress;
pub mod repeated_errors;
pub mod saved_state;
mod scrapes;
pub mod settings;
pub mod shutdown;
pub mod telemetry;
pub mod timers;
pub mod tls;

pub use basics::{parallel, profile, random, text, usage};

/// Prints a line to stderr. Does nothing if nobody reads stderr any more, where `eprintln!` would panic.
#[macro_export]
macro_rules! print_note {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        let _ = writeln!(std::io::stderr(), $($text)*);
    }};
}
