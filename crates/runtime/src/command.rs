//! What the commands of all crates share: their context, and their output for the user.

use std::{io::Write, path::Path};

use crate::{error::Failure, shutdown::CancellationToken, telemetry::Telemetry};

/// What a command gets besides its own flags.
pub struct Context {
    /// The metrics and the health endpoints.
    pub telemetry: Telemetry,
    /// Cancelled when the process gets a signal to stop.
    pub stop: CancellationToken,
}

/// Prints text to stdout.
pub fn print(text: &str) -> Result<(), Failure> {
    Ok(std::io::stdout().write_all(text.as_bytes()).map_err(anyhow::Error::from)?)
}

/// A path as a user would type it in a shell.
pub fn shell_word(path: &Path) -> String {
    let quoter = shlex::Quoter::new().allow_nul(true);
    quoter.quote(&path.to_string_lossy()).expect("only a NUL byte could be refused").into_owned()
}
