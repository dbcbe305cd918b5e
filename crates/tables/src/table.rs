//! A table and its rows, whatever the format.

use std::{
    io,
    ops::Range,
    sync::{Arc, OnceLock},
};

use serde_json::Value;

use crate::columns::{self, Columns};

/// The ranges of bytes that will be read of a Parquet file, sorted by their start. They are set when the file is
/// opened.
pub type ReadPlan = Arc<OnceLock<Vec<Range<u64>>>>;

/// What the caller needs of a table.
#[derive(Clone, Debug)]
pub struct Options {
    /// The columns that the caller uses. They are found whatever their letter case, and `a.b` is the field `b` of the
    /// column `a`. Other columns may be left out.
    pub columns: Vec<String>,
    /// Whether the other columns are read too.
    pub reads_all: bool,
    /// A row may have none of these columns itself, but a list of objects that have one. Each of those objects then
    /// becomes a row. It also gets the other columns of the original row.
    pub item_columns: Vec<String>,
    /// Groups of columns that mean the same. If an item has a column of a group, it gets none of that group from its
    /// row.
    pub synonyms: Vec<Vec<&'static str>>,
    /// Values for the rows that lack these columns.
    pub constants: Columns,
    /// For Parquet, only the rows in this 0-based range are read. The first row that is read is reported as row
    /// number 1.
    pub rows: Option<Range<u64>>,
    /// The Parquet reader notes here which bytes it will read, so that a remote file can fetch just those.
    pub plan: Option<ReadPlan>,
    /// The columns that hold lists. CSV has these as text, which is then parsed.
    pub list_columns: &'static [&'static str],
    /// Parquet and Arrow give the cells of this column as the text of JSON, as CSV does. That is quicker for a caller that
    /// parses them into its own types.
    pub unparsed_column: Option<&'static str>,
    /// A larger row is reported as [`RowError::TooLarge`].
    pub max_row_bytes: u64,
    /// Whether a lone surrogate in JSON is replaced by U+FFFD. Otherwise a row that contains one is invalid.
    pub repairs_text: bool,
}

impl Options {
    /// Reads these columns, from rows of up to 256 MiB.
    pub fn new(columns: &[&str]) -> Self {
        Self {
            columns: columns.iter().map(|&name| name.to_owned()).collect(),
            reads_all: false,
            item_columns: Vec::new(),
            synonyms: Vec::new(),
            constants: Columns::new(),
            rows: None,
            plan: None,
            list_columns: &[],
            unparsed_column: None,
            max_row_bytes: 256 << 20,
            repairs_text: true,
        }
    }
}

/// One row of a table.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// The line in JSON Lines, and in other formats the position among the rows. Both start at 1.
    pub number: u64,
    /// If the row was made of an item of a list, the position of that item, from 1. See [`Options::item_columns`].
    pub item: Option<u64>,
    /// Its values, or why they cannot be read. The rows after a bad one are still read.
    pub columns: Result<Columns, RowError>,
}

impl Row {
    pub(crate) fn new(number: u64, columns: Result<Columns, RowError>) -> Self {
        Self { number, item: None, columns }
    }
}

/// Why a single row cannot be read.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the variants describe their fields")]
pub enum RowError {
    /// The row has `bytes` bytes. `start` is its beginning.
    TooLarge { bytes: u64, start: Vec<u8> },
    /// `message` says what is wrong with `content`.
    Invalid { message: String, content: Value },
}

impl RowError {
    /// The number of leading bytes that are kept of a row that is too large.
    const START_BYTES: usize = 200;

    pub(crate) fn too_large(bytes: u64, content: &[u8]) -> Self {
        Self::TooLarge { bytes, start: content[..content.len().min(Self::START_BYTES)].to_vec() }
    }

    pub(crate) fn invalid(message: String, content: &[u8]) -> Self {
        Self::Invalid { message, content: String::from_utf8_lossy(content).into() }
    }
}

impl std::fmt::Display for RowError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::TooLarge { bytes, .. } => write!(f, "the row is too large: {bytes} bytes"),
            Self::Invalid { message, .. } => f.write_str(message),
        }
    }
}

pub(crate) type Rows = Box<dyn Iterator<Item = io::Result<Row>> + Send>;

/// An open table. It iterates over its rows, and ends after an error.
pub struct Table {
    /// The names of all columns, if the format lists them. JSON does not.
    pub header: Option<Vec<String>>,
    /// Whether the columns have types, as in Parquet and Arrow.
    pub is_typed: bool,
    /// The number of the last row, if the format tells it.
    pub length: Option<u64>,
    /// See [`Options::constants`].
    pub(crate) constants: Columns,
    /// The rows as the file has them.
    pub(crate) rows: Rows,
    /// See [`Options::columns`].
    pub(crate) wanted: Vec<String>,
}

impl Table {
    pub(crate) fn new(header: Option<Vec<String>>, rows: Rows, options: &Options) -> Self {
        Self {
            header,
            is_typed: false,
            length: None,
            constants: options.constants.clone(),
            rows,
            wanted: options.columns.clone(),
        }
    }

    /// Whether the header or the constants have the column `name`, or a column that may have it as a field.
    pub fn lists(&self, name: &str) -> bool {
        let mut known_columns = self.header.iter().flatten().chain(self.constants.keys());
        known_columns.any(|column| columns::holds(column, name))
    }

    /// Adds the constants to a row, and the wanted columns under the names that the caller uses.
    fn complete(&self, row: &mut Columns) {
        for (name, value) in &self.constants {
            columns::fill_in(row, name, value.clone());
        }
        columns::add_wanted(row, &self.wanted);
    }
}

impl Iterator for Table {
    type Item = io::Result<Row>;

    fn next(&mut self) -> Option<Self::Item> {
        let mut row = match self.rows.next()? {
            Ok(row) => row,
            Err(error) => {
                self.rows = Box::new(std::iter::empty());
                return Some(Err(error));
            }
        };

        if let Ok(columns) = &mut row.columns {
            self.complete(columns);
        }
        Some(Ok(row))
    }
}
