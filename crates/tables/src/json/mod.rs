//! Reads JSON Lines, lists of rows, and the other layouts that `json.dump` and pandas write.

mod document;
mod repair;
mod split;

use std::{io::BufRead, iter};

pub use repair::replace_lone_surrogates;
use serde_json::Value;

use self::split::{Piece, Splitter};
use crate::{Columns, Options, Row, RowError, Table, items, table::Rows, type_name};

/// A file that is one object may hold a whole table. It is read at once, up to this many times the size of a row.
const ROWS_IN_DOCUMENT: u64 = 16;

/// An empty list of this name gives no row, even if no row before has shown what it holds.
const USUAL_LIST: &str = "files";

/// `start` is the beginning of `text`.
pub(crate) fn open(text: impl BufRead + Send + 'static, start: &[u8], options: &Options) -> Table {
    let (mut splitter, own) = (Splitter::new(text, start), options.clone());
    let rows = iter::once_with(move || -> Rows {
        let options = own;
        let first = splitter.next(options.max_row_bytes.saturating_mul(ROWS_IN_DOCUMENT)).transpose();
        let has_list = |piece: &Piece| {
            parse(&piece.bytes, &options).is_ok_and(|row| items::list_in(&row, USUAL_LIST, &options).is_some())
        };
        let second = first.as_ref().and_then(|first| first.as_ref().ok()).and_then(|first| {
            let rows = if !options.item_columns.is_empty() && has_list(first) { ROWS_IN_DOCUMENT } else { 1 };
            splitter.next(options.max_row_bytes.saturating_mul(rows)).transpose()
        });
        if let (Some(Ok(only)), None, false) = (&first, &second, splitter.is_list())
            && only.is_whole()
            && let Ok(object) = parse(&only.bytes, &options)
            && let Some(rows) = document::rows(object, &options)
        {
            let of_row = move |(row, number): (Value, u64)| match as_columns(row) {
                Ok(row) if let Some(list) = items::list_in(&row, USUAL_LIST, &options) => {
                    item_rows(row, &list, number, &options)
                }
                Ok(row) => vec![Row::new(number, limited(row, &options))],
                Err(error) => vec![Row::new(number, Err(error))],
            };
            return Box::new(rows.into_iter().zip(1..).flat_map(of_row).map(Ok));
        }
        let mut ahead = first.into_iter().chain(second);
        let mut list = None::<String>;
        let next_rows = move || {
            // The limit is for each object of a list, so rows with lists may be larger.
            let max_bytes = options.max_row_bytes.saturating_mul(if list.is_some() { ROWS_IN_DOCUMENT } else { 1 });
            Some(match ahead.next().or_else(|| splitter.next(max_bytes).transpose())? {
                Ok(piece) => rows_of(&piece, &mut list, &options).into_iter().map(Ok).collect(),
                Err(error) => vec![Err(error)],
            })
        };
        Box::new(iter::from_fn(next_rows).flatten())
    });
    Table::new(None, Box::new(rows.flatten()), options)
}

/// `list` is the column whose objects have become rows so far.
fn rows_of(piece: &Piece, list: &mut Option<String>, options: &Options) -> Vec<Row> {
    let is_too_large = piece.length > options.max_row_bytes;
    let may_fit = !is_too_large || piece.is_whole() && !options.item_columns.is_empty();
    let columns = match may_fit.then(|| parse(&piece.bytes, options)) {
        Some(Ok(row)) if let Some(found) = items::list_in(&row, list.as_deref().unwrap_or(USUAL_LIST), options) => {
            return item_rows(row, list.insert(found), piece.number, options);
        }
        Some(columns) if !is_too_large => columns,
        _ => Err(RowError::too_large(piece.length, &piece.bytes)),
    };
    vec![Row::new(piece.number, columns)]
}

fn item_rows(mut others: Columns, list: &str, number: u64, options: &Options) -> Vec<Row> {
    let Some(Value::Array(objects)) = others.shift_remove(list) else { return Vec::new() };
    let row = |(object, item)| {
        let columns = as_columns(object).and_then(|object| limited(object, options));
        Row { number, item: Some(item), columns: columns.map(|object| items::joined(&others, list, object, options)) }
    };
    objects.into_iter().zip(1..).map(row).collect()
}

/// Checks the size of a row that is a part of a larger text.
fn limited(row: Columns, options: &Options) -> Result<Columns, RowError> {
    let text = serde_json::to_vec(&row).unwrap_or_default();
    if text.len() as u64 > options.max_row_bytes { Err(RowError::too_large(text.len() as u64, &text)) } else { Ok(row) }
}

fn parse(bytes: &[u8], options: &Options) -> Result<Columns, RowError> {
    let text = std::str::from_utf8(bytes)
        .map_err(|error| RowError::invalid(format!("not UTF-8 at byte {}", error.valid_up_to()), bytes))?;
    let row = serde_json::from_str(text).or_else(|error| {
        let repaired = repair::replace_non_finite(bytes);
        let repaired = options.repairs_text.then(|| replace_lone_surrogates(&repaired)).flatten().unwrap_or(repaired);
        serde_json::from_slice(&repaired).map_err(|_| error)
    });
    as_columns(row.map_err(|error| {
        // The parser counts lines from the start of the row.
        let message = error.to_string().replace(" at line 1 column", " at column");
        RowError::invalid(format!("not JSON: {message}"), bytes)
    })?)
}

fn as_columns(row: Value) -> Result<Columns, RowError> {
    match row {
        Value::Object(columns) => Ok(columns),
        content => {
            Err(RowError::Invalid { message: format!("the row is {}, not an object", type_name(&content)), content })
        }
    }
}
