//! What the files of a dataset look like.

use assemble::{AssembleSettings, Format};
use runtime::{format::COLUMN_FORMAT, manifest::Identity};

/// What the files in `data/` and `rejected/` look like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    /// Their format.
    pub format: Format,
    /// Whether prompts and completions are lists of messages.
    pub chat: bool,
    /// Whether samples also have the columns `output` and `messages`.
    pub legacy_columns: bool,
    /// Whether samples also have the columns of `solve`.
    pub has_difficulty: bool,
    /// The format version in which the run began. It keeps the columns of that version, because its first parts may be
    /// uploaded already.
    pub first_format: u64,
}

impl Layout {
    /// The files of a new run with these settings.
    pub fn of(&AssembleSettings { format, chat, legacy_columns, .. }: &AssembleSettings) -> Self {
        Self { chat, legacy_columns, ..format.into() }
    }

    /// The same with the columns of this run.
    pub fn for_run(self, run: &Identity) -> Self {
        Self { first_format: run.first_format, ..self }
    }
}

impl From<Format> for Layout {
    fn from(format: Format) -> Self {
        Self { format, chat: false, legacy_columns: false, has_difficulty: false, first_format: COLUMN_FORMAT }
    }
}

impl Default for Layout {
    fn default() -> Self {
        Format::default().into()
    }
}
