//! Counts the rows of a corpus that are skipped before they become items.

use std::{fmt, ops::AddAssign};

use serde::{Deserialize, Serialize};

/// The number of skipped rows, by cause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SkippedRows {
    /// Rows whose code is not Python.
    pub other_language: u64,
    /// Rows that the corpus marks as copies of other projects' files.
    pub vendored: u64,
}

impl SkippedRows {
    /// Whether no row was skipped.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The line for a summary, if there is something to say.
    pub fn line(&self) -> Option<String> {
        (!self.is_empty()).then(|| self.to_string())
    }
}

impl AddAssign for SkippedRows {
    fn add_assign(&mut self, other: Self) {
        self.other_language += other.other_language;
        self.vendored += other.vendored;
    }
}

impl fmt::Display for SkippedRows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hint = if self.vendored > 0 { " (--files all reads these)" } else { "" };
        write!(f, "skipped rows: {} in other languages, {} vendored{hint}", self.other_language, self.vendored)
    }
}
