use python::SyntaxError;
use records::{Rejection, reason::Reason};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::CollectSettings;

/// A place in the input.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Position {
    /// The number of the file.
    pub file: usize,
    /// How many of its rows come before.
    pub rows: usize,
    /// How many of these come before the repository of the last one. Reading starts again there, because the rows of a
    /// repository need each other.
    pub rows_before_group: usize,
    /// The number of earlier rows and Python files in the whole input. Skipped ones do not count.
    pub total: u64,
}

/// The rejection of a line or file that is too long contains this many bytes of it.
const KEPT_BYTES: usize = 200;

/// Where a piece of raw code is in the input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct SourceLocation {
    /// Name of the input file, relative to the command's argument.
    pub file: String,
    /// Line of the row, from 1. None for a Python file.
    pub row: Option<u64>,
    /// Its position in the row, from 1, if that has a list of files.
    pub item: Option<u64>,
}

impl SourceLocation {
    /// A whole file.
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

    /// Describes a syntax error. `header_lines` were inserted in front of the source.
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
