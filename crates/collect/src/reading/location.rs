//! Says where something is in the input: for checkpoints, for ids, and for the messages of rejections.

use python::SyntaxError;
use records::{Rejection, reason::Reason};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::CollectSettings;

/// The rejection of a line or file that is too long contains this many bytes of it.
const KEPT_BYTES: usize = 200;

/// A place between two rows of the input, from which reading can go on. A Python file counts as one row.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Position {
    /// The number of the input file, from 0.
    pub file: usize,
    /// How many rows of this file have been read.
    pub rows: usize,
    /// How many rows of this file come before the group of the last row that was read. The rows of a group may use each
    /// other's code, so a resumed reader reads the whole group again.
    pub rows_before_group: usize,
    /// The number of earlier rows and Python files in the whole input. Skipped ones do not count.
    pub total: u64,
}

/// Where a piece of raw code is in the input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SourceLocation {
    /// Name of the input file, relative to the command's argument.
    pub file: String,
    /// The number of the row, from 1. `None` for a Python file.
    pub row: Option<u64>,
    /// If the row has a list of files: the position of the code in that list, from 1.
    pub item: Option<u64>,
}

impl SourceLocation {
    /// The location of a whole file.
    pub fn of_file(name: &str) -> Self {
        Self { file: name.to_owned(), row: None, item: None }
    }

    /// The id of raw code that has none of its own: `path/file.py:1`.
    pub fn id(&self) -> String {
        let item = self.item.map(|item| format!(".{item}")).unwrap_or_default();
        format!("{}:{}{item}", self.file, self.row.unwrap_or(1))
    }

    /// Prefixes `message` with the position of the row or file.
    pub fn detail(&self, message: impl std::fmt::Display) -> String {
        match self.row {
            Some(_) => format!("{}: {message}", self.id()),
            None => format!("{}: {message}", self.file),
        }
    }

    /// Prefixes `message` with the position of a line in the source code.
    pub fn detail_at(&self, line: u32, message: impl std::fmt::Display) -> String {
        match self.row {
            Some(_) => format!("{}: line {line} of the source: {message}", self.id()),
            None => format!("{}:{line}: {message}", self.file),
        }
    }

    /// Describes a syntax error. Its line is corrected by the `header_lines` that were inserted in front of the source.
    pub fn syntax_error_detail(&self, error: &SyntaxError, header_lines: u32) -> String {
        match error.line {
            Some(line) => self.detail_at(line.saturating_sub(header_lines).max(1), &error.message),
            None => self.detail(&error.message),
        }
    }

    /// Rejects the whole row or file.
    pub fn reject(&self, reason: Reason, message: impl std::fmt::Display, record: &impl Serialize) -> Box<Rejection> {
        Box::new(Rejection::new(self.id(), reason, self.detail(message), record))
    }

    /// Rejects a row or file that is too long. Its record has only the start of the content.
    pub fn reject_too_large(&self, bytes: u64, content: &[u8], settings: &CollectSettings) -> Box<Rejection> {
        let message = format!("{bytes} bytes, over --max-line-bytes {}", settings.max_line_bytes);
        let start = String::from_utf8_lossy(&content[..content.len().min(KEPT_BYTES)]);
        self.reject(Reason::TooLarge, message, &json!({"bytes": bytes, "start": start}))
    }
}
