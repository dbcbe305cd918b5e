//! What the readers of files and of tables give to the parser.

use records::{SkippedRows, json_size};

use super::{location::SourceLocation, row::CodeOrRejection};
use crate::{CollectSettings, surroundings::repository::RepositoryPath};

/// A row counts as at least this size towards the limits on memory.
pub(crate) const MIN_ROW_BYTES: usize = 1 << 10;

/// The entries of one row or Python file. A notebook has several if some of its cells are rejected.
pub(crate) type RowEntries = Vec<RowEntry>;

/// A piece of raw code, or the note that a row was skipped.
pub(crate) enum RowEntry {
    Code(Box<LocatedCode>),
    Skipped(SkippedRows),
}

/// The raw code of a row or Python file, and where it is in the input.
#[derive(Clone, Debug)]
pub(crate) struct LocatedCode {
    pub location: SourceLocation,
    pub code: CodeOrRejection,
    /// The code's place in its repository. `None` unless functions may use code from other files.
    pub repository: Option<RepositoryPath>,
}

impl RowEntry {
    pub fn code(&self) -> Option<&CodeOrRejection> {
        match self {
            Self::Code(located) => Some(&located.code),
            Self::Skipped(_) => None,
        }
    }

    /// Returns the approximate size in memory.
    pub fn size_bytes(&self) -> usize {
        match self.code() {
            Some(Ok(raw)) => raw.content.len(),
            Some(Err(rejection)) => json_size::of_value(&rejection.record),
            None => 0,
        }
    }
}

/// Whether `--sample` selects an id. This depends on seed and id alone, so it stays the same when the input grows.
pub(crate) fn is_sampled(id: &str, settings: &CollectSettings) -> bool {
    let Some(fraction) = settings.sample else { return true };

    let mut hasher = blake3::Hasher::new();
    hasher.update(&settings.seed.to_le_bytes()).update(id.as_bytes());
    let mut bytes = [0; 8];
    hasher.finalize_xof().fill(&mut bytes);

    // 53 bits fit into a float exactly. The position is below 1, so a fraction of 1.0 selects everything.
    let position = (u64::from_le_bytes(bytes) >> 11) as f64 / (1u64 << 53) as f64;
    position < fraction
}
