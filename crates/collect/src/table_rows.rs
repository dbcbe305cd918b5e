//! Turns the rows of a table into raw code.

use std::{collections::VecDeque, io, sync::Arc};

use records::{SkippedRows, reason::Reason};
use runtime::error::Failure;
use serde_json::json;
use tables::Columns;

use super::{
    CollectSettings, Input,
    blobs::{self, Blobs, PendingBlob},
    collected,
    entry::{Entry, LocatedCode, is_sampled},
    language::{self, OTHER_LANGUAGE},
    location::SourceLocation,
    notebook, probe,
    row::{self, Code},
};

/// So many blobs are fetched at once. There are fewer at first, in case the run needs only a few.
const BLOBS_AT_ONCE: usize = 128;
const FIRST_BLOBS_AT_ONCE: usize = 16;

/// A row that has been read ahead.
enum Step {
    Ready(SourceLocation, Code),
    Waiting(SourceLocation, Columns, PendingBlob),
    Skipped(SkippedRows),
}

/// Iterates over the rows of a table, each as its entries. If the table is damaged, one rejection stands for the rest.
pub(super) struct TableRows {
    input: Input,
    settings: Arc<CollectSettings>,
    rows: Box<dyn Iterator<Item = io::Result<tables::Row>> + Send>,
    location: SourceLocation,
    blobs: Option<Blobs>,
    ahead: VecDeque<Result<Step, Failure>>,
    count: usize,
}

impl TableRows {
    /// Leaves out the first `done` rows.
    pub fn open(input: Input, settings: Arc<CollectSettings>, done: usize, is_at_start: bool) -> Result<Self, Failure> {
        let failing = |error| Box::new(std::iter::once(Err(error)));
        let mut rows: Box<dyn Iterator<Item = _> + Send> = match input.open_table(&settings) {
            Ok(table) if table.is_typed && !probe::has_source(&table, &settings) => failing(io::Error::new(
                io::ErrorKind::Unsupported,
                format!("the file has no column `{}`, so none of its rows is read", settings.content_column),
            )),
            Ok(table) => with_check_of_columns(table, &settings),
            Err(error) => failing(error),
        };
        let mut location = SourceLocation { row: Some(0), ..SourceLocation::of_file(&input.name) };
        for row in rows.by_ref().take(done) {
            match row {
                Ok(row) => location.row = Some(row.number),
                Err(error) if tables::is_damage(&error) => input.check()?,
                Err(error) => return Err(input.unavailable(&error)),
            }
        }
        let blobs = Blobs::new(&settings, is_at_start)?;
        Ok(Self { input, settings, rows, location, blobs, ahead: VecDeque::new(), count: 0 })
    }

    fn read(&mut self) -> Result<Option<Step>, Failure> {
        let Self { input, settings, location, .. } = self;
        let row = match self.rows.next() {
            None => return input.check().map(|()| None),
            Some(Ok(row)) => row,
            Some(Err(error)) => {
                input.check()?;
                let message = match error.kind() {
                    _ if !tables::is_damage(&error) => return Err(input.unavailable(&error)),
                    io::ErrorKind::Unsupported => error.to_string(),
                    _ => format!("the file is damaged, so the rest of it is skipped: {error}"),
                };
                (location.row, location.item) = (location.row.map(|row| row + 1), None);
                return Ok(Some(Step::Ready(
                    location.clone(),
                    Err(location.reject(Reason::Unreadable, message, &json!(null))),
                )));
            }
        };
        (location.row, location.item) = (Some(row.number), row.item);
        let columns = match row.columns {
            Ok(columns) if let Some(skipped) = language::skip_of(&columns, settings) => {
                return Ok(Some(Step::Skipped(skipped)));
            }
            Ok(columns) => columns,
            error => return Ok(Some(Step::Ready(location.clone(), row::parse(error, location, settings)))),
        };
        let Some((blobs, id)) = self.blobs.as_ref().zip(blobs::id_in(&columns, settings)) else {
            return Ok(Some(Step::Ready(location.clone(), row::parse(Ok(columns), location, settings))));
        };
        // A row that is left out for its licence or by `--sample` needs no blob.
        Ok(Some(match with_content(columns.clone(), String::new(), location, settings) {
            Ok(raw) if is_sampled(&raw.id, settings) => {
                let blob = blobs.request(id, &columns)?;
                Step::Waiting(location.clone(), columns, blob)
            }
            code => Step::Ready(location.clone(), code),
        }))
    }

    fn finish(&mut self, step: Step) -> Result<Vec<Entry>, Failure> {
        let (location, code) = match (step, &mut self.blobs) {
            (Step::Skipped(skipped), _) => return Ok(vec![Entry::Skipped(skipped)]),
            (Step::Ready(location, code), _) => (location, code),
            (Step::Waiting(location, columns, blob), blobs) => {
                let code = match blobs.as_mut().expect("it has requested the blob").content(blob)? {
                    Ok(content) => with_content(columns, content, &location, &self.settings),
                    Err((reason, message)) => {
                        with_content(columns, String::new(), &location, &self.settings).and_then(|raw| {
                            Err(Box::new(records::Rejection::new(&raw.id, reason, location.detail(message), &raw)))
                        })
                    }
                };
                (location, code)
            }
        };
        let codes = match code {
            Ok(raw) => notebook::unwrapped(raw, &location, &self.settings),
            rejected => Some(vec![rejected]),
        };
        let entry = |code| Entry::Code(Box::new(LocatedCode { location: location.clone(), code, repository: None }));
        Ok(codes.map_or_else(|| vec![Entry::Skipped(OTHER_LANGUAGE)], |codes| codes.into_iter().map(entry).collect()))
    }
}

/// The rows of a table, after a warning if it is one of damaged records. Without a header, its first row stands for it.
fn with_check_of_columns(
    table: tables::Table,
    settings: &CollectSettings,
) -> Box<dyn Iterator<Item = io::Result<tables::Row>> + Send> {
    if !collected::are_read(settings) {
        return Box::new(table);
    }
    if table.header.is_some() {
        collected::warn_of_lost_columns(|name| table.lists(name));
        return Box::new(table);
    }

    let mut rows = table.peekable();
    if let Some(Ok(tables::Row { columns: Ok(columns), .. })) = rows.peek() {
        collected::warn_of_lost_columns(|name| columns.contains_key(name));
    }
    Box::new(rows)
}

fn with_content(mut row: Columns, content: String, location: &SourceLocation, settings: &CollectSettings) -> Code {
    row.insert(settings.content_column.clone(), content.into());
    row::parse(Ok(row), location, settings)
}

impl Iterator for TableRows {
    type Item = Result<Vec<Entry>, Failure>;

    fn next(&mut self) -> Option<Self::Item> {
        let window = self.blobs.as_ref().map_or(1, |_| (FIRST_BLOBS_AT_ONCE + self.count / 4).min(BLOBS_AT_ONCE));
        while self.ahead.len() < window
            && self.ahead.back().is_none_or(Result::is_ok)
            && let Some(step) = self.read().transpose()
        {
            self.ahead.push_back(step);
        }
        self.count += 1;
        Some(self.ahead.pop_front()?.and_then(|step| self.finish(step)))
    }
}
