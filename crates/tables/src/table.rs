//! A table and its rows, whatever the format.

use std::{
    io,
    ops::Range,
    sync::{Arc, OnceLock},
};

use serde_json::Value;

use crate::columns::{self, Columns};

/// Ranges of bytes, sorted by their start.
pub type ReadPlan = Arc<OnceLock<Vec<Range<u64>>>>;

/// What the caller needs of a table.
#[derive(Clone, Debug)]
pub struct Options {
    /// The columns that are used. They are found whatever their letter case, and `a.b` is the field `b` of the column
    /// `a`. Other columns may be left out.
    pub columns: Vec<String>,
    /// Whether the other columns are read too.
    pub reads_all: bool,
    /// If a row has none of these columns, but a list of objects that have one, each object becomes a row. It also gets the
    /// other columns of the row.
    pub item_columns: Vec<String>,
    /// Groups of columns that mean the same. If an object has one of a group, those of its row do not count.
    pub synonyms: Vec<Vec<&'static str>>,
    /// Values for the rows that lack these columns.
    pub constants: Columns,
    /// Of a Parquet file, only these rows are read. They are counted from 0, and numbered as if there were no others.
    pub rows: Option<Range<u64>>,
    /// Is told which bytes of a Parquet file will be read.
    pub plan: Option<ReadPlan>,
    /// The columns that hold lists. CSV has these as text.
    pub list_columns: &'static [&'static str],
    /// A larger row is reported as [`RowError::TooLarge`].
    pub max_row_bytes: u64,
    /// Whether half of a surrogate pair in JSON becomes U+FFFD. Otherwise, its row is invalid.
    pub repairs_text: bool,
}

impl Options {
    /// Reads these columns, from rows of up to 256 MiB.
    pub fn new(columns: &[&str]) -> Self {
        let columns = columns.iter().map(|&name| name.to_owned()).collect();
        Self {
            columns,
            reads_all: false,
            item_columns: Vec::new(),
            synonyms: Vec::new(),
            constants: Columns::new(),
            rows: None,
            plan: None,
            list_columns: &[],
            max_row_bytes: 256 << 20,
            repairs_text: true,
        }
    }
}

/// One row of a table.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// The line in JSON Lines, or else the position among the rows. Both start at 1.
    pub number: u64,
    /// Its position in the list that it comes from, from 1. See [`Options::item_columns`].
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
    /// This much is kept of a row that is too large.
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
    pub(crate) constants: Columns,
    pub(crate) rows: Rows,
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

    /// Whether the header has a column that can hold `name`.
    pub fn lists(&self, name: &str) -> bool {
        self.header.iter().flatten().chain(self.constants.keys()).any(|column| columns::holds(column, name))
    }
}

impl Iterator for Table {
    type Item = io::Result<Row>;

    fn next(&mut self) -> Option<Self::Item> {
        let mut row = self.rows.next()?;
        match &mut row {
            Ok(Row { columns: Ok(columns), .. }) => {
                for (name, value) in &self.constants {
                    columns.entry(name).or_insert_with(|| value.clone());
                }
                columns::add_wanted(columns, &self.wanted);
            }
            Ok(_) => {}
            Err(_) => self.rows = Box::new(std::iter::empty()),
        }
        Some(row)
    }
}
