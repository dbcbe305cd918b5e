//! The version of everything that is stored on disk. `docs/upgrading.md` lists the formats.

use std::fmt::Display;

use crate::error::Failure;

/// The format that this program writes. It also reads all older ones.
pub const FORMAT: u64 = 13;

/// The last format that has changed the columns of samples.
pub const COLUMN_FORMAT: u64 = 13;

/// The key under which a run's identity stores the version of the rules that turn raw code into
/// numbered items. A run without the key has version 1.
///
/// All parts of a run need the same rules, because they divide the items among them by number.
pub const ITEM_RULES: &str = "item_rules";

/// The key under which a run's identity stores the size up to which its shards grow. Without this key, all shards have
/// the same size.
pub const MAX_SHARD_SIZE: &str = "max_shard_size";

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
