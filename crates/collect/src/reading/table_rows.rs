//! Turns the rows of a table into raw code.
//!
//! With `--blobs`, the code of a row is a blob that must be downloaded. Rows are then read ahead, so that many
//! downloads run at once.

use std::{collections::VecDeque, io, iter, sync::Arc};

use records::{Rejection, SkippedRows, reason::Reason};
use runtime::error::Failure;
use serde_json::json;
use tables::Columns;

use super::{
    blobs::{self, BlobFetcher, PendingBlob},
    collected,
    columns::remove_path_of_table,
    entry::{LocatedCode, RowEntries, RowEntry, is_sampled},
    language::{self, ONE_IN_OTHER_LANGUAGE},
    location::SourceLocation,
    notebook,
    row::{self, CodeOrRejection},
};
use crate::{CollectSettings, Input, listing::probe};

/// This many blobs are fetched at once at the start of a table. They are few, in case the run needs only a few rows.
const FIRST_BLOBS_AT_ONCE: usize = 16;
/// Each time this many rows have been read, the number of concurrent downloads grows by one, up to
/// [`MAX_BLOBS_AT_ONCE`].
const ROWS_PER_FURTHER_BLOB: usize = 4;
const MAX_BLOBS_AT_ONCE: usize = 128;

type RawRows = Box<dyn Iterator<Item = io::Result<tables::Row>> + Send>;

/// A row that has been read ahead.
enum RowAhead {
    Ready(SourceLocation, CodeOrRejection),
    WaitingForBlob(SourceLocation, Columns, PendingBlob),
    Skipped(SkippedRows),
}

/// Iterates over the rows of a table. If the table is damaged, one rejection stands for the rest of it.
pub(crate) struct TableRows {
    input: Input,
    settings: Arc<CollectSettings>,
    rows: RawRows,
    /// The location of the row that was read last.
    location: SourceLocation,
    /// `None` without `--blobs`.
    blobs: Option<BlobFetcher>,
    ahead: VecDeque<Result<RowAhead, Failure>>,
    rows_returned: usize,
}

impl Iterator for TableRows {
    type Item = Result<RowEntries, Failure>;

    fn next(&mut self) -> Option<Self::Item> {
        // Nothing is read ahead beyond a failure.
        while self.ahead.len() < self.rows_at_once() && self.ahead.back().is_none_or(Result::is_ok) {
            let Some(row) = self.read_ahead().transpose() else { break };
            self.ahead.push_back(row);
        }

        self.rows_returned += 1;
        let row = self.ahead.pop_front()?;
        Some(row.and_then(|row| self.finish(row)))
    }
}

impl TableRows {
    /// Opens a table, and passes over its first `rows_done` rows. `is_at_start` says that reading begins with the first row
    /// of the whole corpus.
    pub fn open(
        input: Input,
        settings: Arc<CollectSettings>,
        rows_done: usize,
        is_at_start: bool,
    ) -> Result<Self, Failure> {
        // An error in opening is handled like an error in the first row.
        let mut rows = open_rows(&input, &settings).unwrap_or_else(|error| Box::new(iter::once(Err(error))));

        let mut location = SourceLocation { row: Some(0), ..SourceLocation::of_file(&input.name) };
        for row in rows.by_ref().take(rows_done) {
            match row {
                Ok(row) => location.row = Some(row.number),
                Err(error) if tables::is_damage(&error) => input.check()?,
                Err(error) => return Err(input.unavailable(&error)),
            }
        }

        let blobs = BlobFetcher::new(&settings, is_at_start)?;
        Ok(Self { input, settings, rows, location, blobs, ahead: VecDeque::new(), rows_returned: 0 })
    }

    fn rows_at_once(&self) -> usize {
        if self.blobs.is_none() {
            return 1;
        }
        (FIRST_BLOBS_AT_ONCE + self.rows_returned / ROWS_PER_FURTHER_BLOB).min(MAX_BLOBS_AT_ONCE)
    }

    /// Reads the next row, and requests its blob if it needs one. Returns `None` at the end of the table.
    fn read_ahead(&mut self) -> Result<Option<RowAhead>, Failure> {
        let Some(row) = self.rows.next() else {
            self.input.check()?;
            return Ok(None);
        };
        let row = match row {
            Ok(row) => row,
            Err(error) => return self.reject_rest(&error).map(Some),
        };

        self.location.row = Some(row.number);
        self.location.item = row.item;
        match row.columns {
            Ok(columns) => self.start_row(columns).map(Some),
            Err(error) => Ok(Some(self.ready(row::parse(Err(error), &self.location, &self.settings)))),
        }
    }

    fn start_row(&self, mut columns: Columns) -> Result<RowAhead, Failure> {
        let Self { settings, location, .. } = self;
        remove_path_of_table(&mut columns);
        if let Some(skipped) = language::skip_of(&columns, settings) {
            return Ok(RowAhead::Skipped(skipped));
        }

        let Some((fetcher, blob_id)) = self.blobs.as_ref().zip(blobs::id_in(&columns, settings)) else {
            return Ok(self.ready(row::parse(Ok(columns), location, settings)));
        };

        // The row is first parsed with empty code. If it is left out for its licence or by `--sample`, it needs no blob.
        match parse_with_content(columns.clone(), String::new(), location, settings) {
            Ok(raw) if is_sampled(&raw.id, settings) => {
                let blob = fetcher.request(blob_id, &columns)?;
                Ok(RowAhead::WaitingForBlob(location.clone(), columns, blob))
            }
            left_out => Ok(self.ready(left_out)),
        }
    }

    /// Rejects the rest of a damaged table. Any error other than damaged content ends the run.
    fn reject_rest(&mut self, error: &io::Error) -> Result<RowAhead, Failure> {
        self.input.check()?;
        if !tables::is_damage(error) {
            return Err(self.input.unavailable(error));
        }

        let message = match error.kind() {
            io::ErrorKind::Unsupported => error.to_string(),
            _ => format!("the file is damaged, so the rest of it is skipped: {error}"),
        };
        // The rejection names the row after the last one that could be read.
        self.location.row = self.location.row.map(|row| row + 1);
        self.location.item = None;
        Ok(self.ready(Err(self.location.reject(Reason::Unreadable, message, &json!(null)))))
    }

    fn ready(&self, code: CodeOrRejection) -> RowAhead {
        RowAhead::Ready(self.location.clone(), code)
    }

    /// Returns the entries of a row, after its blob has arrived.
    fn finish(&mut self, row: RowAhead) -> Result<RowEntries, Failure> {
        match row {
            RowAhead::Skipped(skipped) => Ok(vec![RowEntry::Skipped(skipped)]),
            RowAhead::Ready(location, code) => Ok(entries_of(code, &location, &self.settings)),
            RowAhead::WaitingForBlob(location, columns, blob) => {
                let fetcher = self.blobs.as_mut().expect("it has requested the blob");
                let code = match fetcher.content(blob)? {
                    Ok(content) => parse_with_content(columns, content, &location, &self.settings),
                    Err((reason, message)) => reject_for_blob(columns, reason, &message, &location, &self.settings),
                };
                Ok(entries_of(code, &location, &self.settings))
            }
        }
    }
}

fn open_rows(input: &Input, settings: &CollectSettings) -> io::Result<RawRows> {
    let table = input.open_table(settings)?;
    if table.is_typed && !probe::lists_content_or_blob_id(&table, settings) {
        let message = format!("the file has no column `{}`, so none of its rows is read", settings.content_column);
        return Err(io::Error::new(io::ErrorKind::Unsupported, message));
    }
    Ok(with_warning_of_lost_columns(table, settings))
}

/// Returns the rows of a table. First warns if they are records of `collect` that have lost columns.
fn with_warning_of_lost_columns(table: tables::Table, settings: &CollectSettings) -> RawRows {
    if !collected::are_read(settings) {
        return Box::new(table);
    }
    if table.header.is_some() {
        collected::warn_of_lost_columns(|name| table.lists(name));
        return Box::new(table);
    }

    // Without a header, the first row shows which columns there are.
    let mut rows = table.peekable();
    if let Some(Ok(first_row)) = rows.peek()
        && let Ok(columns) = &first_row.columns
    {
        collected::warn_of_lost_columns(|name| columns.contains_key(name));
    }
    Box::new(rows)
}

/// Parses a row as if it had this code.
fn parse_with_content(
    mut columns: Columns,
    content: String,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> CodeOrRejection {
    columns.insert(settings.content_column.clone(), content.into());
    row::parse(Ok(columns), location, settings)
}

/// Rejects a row whose blob cannot be used. The rejection has the row with empty code.
fn reject_for_blob(
    columns: Columns,
    reason: Reason,
    message: &str,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> CodeOrRejection {
    let raw = parse_with_content(columns, String::new(), location, settings)?;
    Err(Box::new(Rejection::new(&raw.id, reason, location.detail(message), &raw)))
}

/// Makes the entries for the code of a row. There may be several if that code is a notebook.
fn entries_of(code: CodeOrRejection, location: &SourceLocation, settings: &CollectSettings) -> RowEntries {
    let entry_of = |code| RowEntry::Code(Box::new(LocatedCode { location: location.clone(), code, repository: None }));
    let Ok(raw) = code else { return vec![entry_of(code)] };

    match notebook::unwrapped(raw, location, settings) {
        Some(codes) => codes.into_iter().map(entry_of).collect(),
        None => vec![RowEntry::Skipped(ONE_IN_OTHER_LANGUAGE)],
    }
}
