//! A few thousand rows of a table, which can be read without the others.

use std::{
    fs::File,
    io::{self, BufRead as _, BufReader, Cursor},
    ops::Range,
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    sync::Arc,
};

use dataset::input::{self, Columns, SPLIT};
use records::Rejection;
use runtime::error::Failure;
use serde_json::{Value, json};

/// A multiple of the rows in one of our row groups.
const PARQUET_ROWS: u64 = 4_000;
const MAX_LINE_BYTES: u64 = 4 << 20;

/// The columns of a rejection that its table has as they are shown.
const STORED_REJECTION_COLUMNS: [&str; 4] = ["id", "stage", "reason", "detail"];

/// What the rows of a file are.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    Samples {
        is_for_validation: bool,
    },
    Rejections,
    /// They are shown as they are.
    Plain,
}

struct Source {
    path: PathBuf,
    kind: Kind,
    /// Its columns. Only Parquet has them.
    header: Option<Vec<String>>,
}

pub(crate) struct Block {
    source: Arc<Source>,
    /// Rows of a Parquet file, or bytes of JSON Lines.
    range: Range<u64>,
    pub rows: usize,
}

impl Block {
    /// The blocks of a file of Parquet or JSON Lines. This reads only the footer of the first.
    pub fn all_in(path: &Path, kind: Kind) -> Result<Vec<Self>, Failure> {
        let unreadable = |error| unreadable(path, error);
        let source = |header| Arc::new(Source { path: path.to_owned(), kind, header });
        if path.extension().is_none_or(|extension| extension != "parquet") {
            let (source, ranges) = (source(None), line_ranges(path).map_err(unreadable)?);
            return Ok(ranges
                .into_iter()
                .map(|(range, rows)| Self { source: Arc::clone(&source), range, rows })
                .collect());
        }
        let table = tables::open_path(path, &tables::Options::new(&["id"])).map_err(unreadable)?;
        let (length, source) = (table.length.unwrap_or(0), source(table.header));
        let block = |start: u64| {
            let end = length.min(start + PARQUET_ROWS);
            Self { source: Arc::clone(&source), range: start..end, rows: (end - start) as usize }
        };
        Ok((0..length).step_by(PARQUET_ROWS as usize).map(block).collect())
    }

    /// The names of the columns, as far as its first row and its header show them.
    pub fn columns(&self) -> Result<Vec<String>, Failure> {
        let mut names: Vec<String> = self.whole_rows(&[0])?.into_iter().flatten().map(|(name, _)| name).collect();
        if let Kind::Samples { .. } = self.source.kind {
            let is_shown = |name: &&String| !["output", "messages"].contains(&name.as_str());
            names.extend(self.source.header.iter().flatten().filter(is_shown).cloned());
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
        let kind = self.source.kind;
        let in_header = |name: &&str| *name == SPLIT || self.source.header.iter().flatten().any(|it| it == name);
        let are_stored = match kind {
            Kind::Samples { .. } => names.iter().all(in_header) && self.source.header.is_some(),
            Kind::Rejections => names.iter().all(|name| STORED_REJECTION_COLUMNS.contains(name)),
            Kind::Plain => false,
        };
        // Without any column, there would be no rows.
        let only = are_stored.then(|| [names, &["id"]].concat());
        Ok(self.stored(only.as_deref(), 0..self.rows)?.map(move |row| match kind {
            Kind::Samples { is_for_validation } if are_stored => {
                let mut row = input::plain_cells(row?);
                row.insert(SPLIT.into(), input::split_name(is_for_validation).into());
                Ok(row)
            }
            _ if are_stored => row,
            _ => self.shown(row?),
        }))
    }

    fn stored(
        &self,
        only: Option<&[&str]>,
        positions: Range<usize>,
    ) -> Result<impl Iterator<Item = Result<Columns, Failure>> + use<'_>, Failure> {
        let path = &self.source.path;
        let options = tables::Options { reads_all: only.is_none(), ..tables::Options::new(only.unwrap_or_default()) };
        let open = || {
            if self.source.header.is_some() {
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

    /// A stored row as pages and conditions see it.
    fn shown(&self, row: Columns) -> Result<Columns, Failure> {
        let shown = match self.source.kind {
            Kind::Samples { is_for_validation } => {
                input::sample_of(row.into()).map(|sample| input::as_row(&sample, is_for_validation))
            }
            Kind::Rejections => shown_rejection(row, self.source.header.is_some()),
            Kind::Plain => Ok(row),
        };
        shown.map_err(|error| Failure::Usage(format!("{}: {error}", self.source.path.display())))
    }
}

/// The record of a rejection gives the columns `code`, `function_name` and `meta`.
fn shown_rejection(mut row: Columns, has_record_as_text: bool) -> anyhow::Result<Columns> {
    if let Some(text) = row.get("record").and_then(Value::as_str).filter(|_| has_record_as_text) {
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

/// Divides a file at the ends of lines. Each range comes with the number of its lines that are not empty.
fn line_ranges(path: &Path) -> io::Result<Vec<(Range<u64>, usize)>> {
    let (mut file, mut line) = (BufReader::with_capacity(1 << 20, File::open(path)?), Vec::new());
    let (mut ranges, mut start, mut end, mut rows) = (Vec::new(), 0, 0, 0);
    loop {
        line.clear();
        let bytes = file.read_until(b'\n', &mut line)?;
        end += bytes as u64;
        rows += usize::from(!line.trim_ascii().is_empty());
        if rows > 0 && (bytes == 0 || end - start >= MAX_LINE_BYTES) {
            ranges.push((start..end, std::mem::take(&mut rows)));
            start = end;
        }
        if bytes == 0 {
            return Ok(ranges);
        }
    }
}

fn unreadable(path: &Path, error: io::Error) -> Failure {
    Failure::Unavailable(format!("{}: {error}", path.display()))
}
