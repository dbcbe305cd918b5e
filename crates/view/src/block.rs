//! Divides the file of a table into *blocks*: a few thousand rows that can be read without the others.
//!
//! A row is stored in one form in the file, and is converted to the form that is shown on a page.

use std::{
    fs::File,
    io::{self, BufRead as _, BufReader, Cursor},
    ops::Range,
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    sync::Arc,
};

use dataset::input::{self, Columns, SPLIT};
use records::{Rejection, Sample};
use runtime::error::Failure;
use serde_json::{Value, json};

/// The number of rows in a block of Parquet. It is a multiple of the rows in one of our row groups.
const PARQUET_ROWS: u64 = 4_000;
/// A block of JSON Lines ends with the line that brings the block to this size.
const JSON_LINES_BYTES: u64 = 4 << 20;

/// The columns of a rejection that a page shows just as the file stores them.
const STORED_REJECTION_COLUMNS: [&str; 4] = ["id", "stage", "reason", "detail"];

/// What the rows of a file are.
#[derive(Clone, Copy)]
pub(crate) enum RowKind {
    Samples {
        is_for_validation: bool,
    },
    Rejections,
    /// Any other rows, which are shown as they are.
    Plain,
}

struct TableFile {
    path: PathBuf,
    kind: RowKind,
    /// The names of the columns. It is `None` unless the file is Parquet.
    header: Option<Vec<String>>,
}

pub(crate) struct Block {
    file: Arc<TableFile>,
    /// Rows of a Parquet file, or bytes of JSON Lines.
    range: Range<u64>,
    pub rows: usize,
}

impl Block {
    /// Returns the blocks of a file of Parquet or JSON Lines.
    pub fn all_in(path: &Path, kind: RowKind) -> Result<Vec<Self>, Failure> {
        let is_parquet = path.extension().is_some_and(|extension| extension == "parquet");
        let blocks = if is_parquet { Self::all_in_parquet(path, kind) } else { Self::all_in_lines(path, kind) };
        blocks.map_err(|error| unreadable(path, error))
    }

    /// Reads only the footer of the file.
    fn all_in_parquet(path: &Path, kind: RowKind) -> io::Result<Vec<Self>> {
        let table = tables::open_path(path, &tables::Options::new(&["id"]))?;
        let length = table.length.unwrap_or(0);
        let file = Arc::new(TableFile { path: path.to_owned(), kind, header: table.header });

        let block = |start: u64| {
            let end = length.min(start + PARQUET_ROWS);
            Self { file: Arc::clone(&file), range: start..end, rows: (end - start) as usize }
        };
        Ok((0..length).step_by(PARQUET_ROWS as usize).map(block).collect())
    }

    fn all_in_lines(path: &Path, kind: RowKind) -> io::Result<Vec<Self>> {
        let file = Arc::new(TableFile { path: path.to_owned(), kind, header: None });
        let block = |(range, rows)| Self { file: Arc::clone(&file), range, rows };
        Ok(line_ranges(path)?.into_iter().map(block).collect())
    }

    /// Returns the column names of the block's first row. For samples, it adds names from the file's header.
    pub fn columns(&self) -> Result<Vec<String>, Failure> {
        let mut names: Vec<String> = self.whole_rows(&[0])?.into_iter().flatten().map(|(name, _)| name).collect();
        if let RowKind::Samples { .. } = self.file.kind {
            let is_shown = |name: &&String| !["output", "messages"].contains(&name.as_str());
            names.extend(self.file.header.iter().flatten().filter(is_shown).cloned());
        }
        Ok(names)
    }

    /// The rows at these ascending positions, with all columns.
    pub fn whole_rows(&self, positions: &[usize]) -> Result<Vec<Columns>, Failure> {
        let (Some(&first), Some(&last)) = (positions.first(), positions.last()) else { return Ok(Vec::new()) };
        let rows = self.stored(None, first..last + 1)?.zip(first..).filter(|(_, at)| positions.contains(at));
        rows.map(|(row, _)| self.shown(row?)).collect()
    }

    /// All rows, with at least these columns.
    pub fn cells(&self, names: &[&str]) -> Result<impl Iterator<Item = Result<Columns, Failure>>, Failure> {
        let kind = self.file.kind;
        let in_header = |name: &&str| *name == SPLIT || self.file.header.iter().flatten().any(|column| column == name);
        // If the file has all these columns in the form in which they are shown, the others need not be read.
        let are_stored = match kind {
            RowKind::Samples { .. } => names.iter().all(in_header) && self.file.header.is_some(),
            RowKind::Rejections => names.iter().all(|name| STORED_REJECTION_COLUMNS.contains(name)),
            RowKind::Plain => false,
        };

        // `id` is always read, because without any column there would be no rows.
        let only = are_stored.then(|| [names, &["id"]].concat());
        Ok(self.stored(only.as_deref(), 0..self.rows)?.map(move |row| match kind {
            RowKind::Samples { is_for_validation } if are_stored => {
                let mut row = input::plain_cells(row?);
                row.insert(SPLIT.into(), input::split_name(is_for_validation).into());
                Ok(row)
            }
            _ if are_stored => row,
            _ => self.shown(row?),
        }))
    }

    /// Reads the rows at these positions as the file has them, with all columns or `only` some.
    fn stored(
        &self,
        only: Option<&[&str]>,
        positions: Range<usize>,
    ) -> Result<impl Iterator<Item = Result<Columns, Failure>> + use<'_>, Failure> {
        let path = &self.file.path;
        let options = tables::Options { reads_all: only.is_none(), ..tables::Options::new(only.unwrap_or_default()) };

        // Returns the rows, and how many of them stand before the first wanted one.
        let open = || {
            if self.file.header.is_some() {
                let rows = self.range.start + positions.start as u64..self.range.start + positions.end as u64;
                return Ok((tables::open_path(path, &tables::Options { rows: Some(rows), ..options })?, 0));
            }
            let mut lines = vec![0; (self.range.end - self.range.start) as usize];
            File::open(path)?.read_exact_at(&mut lines, self.range.start)?;
            Ok((tables::open_stream(Box::new(Cursor::new(lines)), &options)?, positions.start))
        };
        let (table, skipped) = open().map_err(|error| unreadable(path, error))?;
        Ok(table.skip(skipped).take(positions.len()).map(move |row| {
            let columns = row.map_err(|error| unreadable(path, error))?.columns;
            columns.map_err(|error| Failure::Usage(format!("{}: {error}", path.display())))
        }))
    }

    /// Converts a stored row to the form that pages display and that filter conditions are checked against.
    fn shown(&self, row: Columns) -> Result<Columns, Failure> {
        let shown = match self.file.kind {
            RowKind::Samples { is_for_validation } => {
                input::sample_of(row.into()).map(|sample| input::as_row(&Sample { is_for_validation, ..sample }))
            }
            RowKind::Rejections => shown_rejection(row, self.file.header.is_some()),
            RowKind::Plain => Ok(row),
        };
        shown.map_err(|error| Failure::Usage(format!("{}: {error}", self.file.path.display())))
    }
}

/// Converts a stored rejection to the columns that a page shows. `code`, `function_name` and `meta` come from its record.
fn shown_rejection(mut row: Columns, has_record_as_text: bool) -> anyhow::Result<Columns> {
    if has_record_as_text && let Some(text) = row.get("record").and_then(Value::as_str) {
        row["record"] = serde_json::from_str(text)?;
    }
    let rejection: Rejection = serde_json::from_value(row.into())?;
    let row = [
        ("id", json!(rejection.id)),
        ("stage", json!(rejection.stage)),
        ("reason", json!(rejection.reason)),
        ("meaning", json!(rejection.reason.describe())),
        ("detail", json!(rejection.detail)),
        ("function_name", json!(rejection.function_name().unwrap_or_default())),
        ("code", rejection.source().into()),
        ("meta", rejection.record.get("meta").cloned().unwrap_or_else(|| json!({}))),
    ];
    Ok(row.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
}

/// Divides a file at the ends of lines. Each range of bytes comes with the number of its lines that are not empty.
fn line_ranges(path: &Path) -> io::Result<Vec<(Range<u64>, usize)>> {
    let mut file = BufReader::with_capacity(1 << 20, File::open(path)?);
    let mut line = Vec::new();
    let mut ranges = Vec::new();
    let mut start = 0;
    let mut end = 0;
    let mut rows = 0;

    loop {
        line.clear();
        let bytes = file.read_until(b'\n', &mut line)?;
        end += bytes as u64;
        rows += usize::from(!line.trim_ascii().is_empty());

        let is_end_of_file = bytes == 0;
        let is_full = end - start >= JSON_LINES_BYTES;
        if rows > 0 && (is_end_of_file || is_full) {
            ranges.push((start..end, rows));
            start = end;
            rows = 0;
        }
        if is_end_of_file {
            return Ok(ranges);
        }
    }
}

fn unreadable(path: &Path, error: io::Error) -> Failure {
    Failure::Unavailable(format!("{}: {error}", path.display()))
}
