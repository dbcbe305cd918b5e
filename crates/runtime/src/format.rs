//! The version of everything that is stored on disk. `docs/upgrading.md` lists the formats.

use std::fmt::Display;

use crate::error::Failure;

/// The format that this program writes. It also reads all older ones.
pub const FORMAT: u64 = 7;

/// The version of this program.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Refuses what a newer program has stored at `location`.
pub fn ensure_readable(format: u64, location: impl Display) -> Result<(), Failure> {
    if format <= FORMAT {
        return Ok(());
    }
    Err(Failure::Usage(format!(
        "{location} has format version {format}, but this program reads only up to {FORMAT}; use a newer case2code"
    )))
}
