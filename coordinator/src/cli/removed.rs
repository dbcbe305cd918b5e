//! Names the replacement of a command that does not exist any more.

use clap::{
    Command,
    error::{ContextKind, ContextValue},
};
use runtime::error::Failure;

const REMOVED: [&str; 2] = ["submit", "sink"];

/// Fails if the command line calls a removed command. `program` makes the parser that has today's commands.
pub fn refuse(program: impl FnOnce() -> Command) -> Result<(), Failure> {
    let Some(word) = std::env::args_os().skip(1).find(|word| REMOVED.iter().any(|name| word == name)) else {
        return Ok(());
    };

    // The word may also be the value of a flag, such as the name of a folder.
    let Err(error) = program().try_get_matches() else { return Ok(()) };
    match error.get(ContextKind::InvalidSubcommand) {
        Some(ContextValue::String(name)) if word == name.as_str() => Err(Failure::Usage(format!(
            "`case2code run INPUT --out OUT --fleet` replaces `{name}`, and finishes a run that it has begun; see docs/upgrading.md"
        ))),
        _ => Ok(()),
    }
}
