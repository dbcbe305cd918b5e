//! What the files of a dataset look like.

use assemble::{AssembleSettings, Format};
use runtime::{format::COLUMN_FORMAT, manifest::Identity};

/// What the files in `data/` and `rejected/` look like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    /// The file format.
    pub format: Format,
    /// Whether prompts and completions are lists of messages.
    pub chat: bool,
    /// Whether samples also have the columns `output` and `messages`.
    pub legacy_columns: bool,
    /// Whether samples also have the columns of `solve`.
    pub has_difficulty: bool,
    /// The format version in which the run began. A run keeps the columns of that version, because its first shard
    /// files may have been uploaded already.
    pub first_format: u64,
}

impl Layout {
    /// Returns the layout of a new run with these settings.
    pub fn of(&AssembleSettings { format, chat, legacy_columns, .. }: &AssembleSettings) -> Self {
        Self { chat, legacy_columns, ..format.into() }
    }

    /// Returns this layout with the columns of the format version in which `run` began.
    pub fn for_run(self, run: &Identity) -> Self {
        Self { first_format: run.first_format, ..self }
    }

    /// The extension of the files' names.
    pub(crate) fn extension(self) -> &'static str {
        if self.format == Format::Parquet { "parquet" } else { "jsonl" }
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
