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

/// `start` is the beginning of `text`.
pub(crate) fn open(text: impl BufRead + Send + 'static, start: &[u8], options: &Options) -> Table {
    let (mut splitter, own) = (Splitter::new(text, start), options.clone());
    let rows = iter::once_with(move || -> Rows {
        let options = own;
        let first = splitter.next(options.max_row_bytes.saturating_mul(ROWS_IN_DOCUMENT)).transpose();
        let has_lists = |row: &Columns| !items::lists_in(row, &[], &options).is_empty();
        let has_list = |piece: &Piece| parse(&piece.bytes, &options).is_ok_and(|row| has_lists(&row));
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
                Ok(row) if let lists @ [_, ..] = &items::lists_in(&row, &[], &options)[..] => {
                    item_rows(row, lists, number, &options)
                }
                Ok(row) => vec![Row::new(number, limited(row, &options))],
                Err(error) => vec![Row::new(number, Err(error))],
            };
            return Box::new(rows.into_iter().zip(1..).flat_map(of_row).map(Ok));
        }
        let mut ahead = first.into_iter().chain(second);
        let mut lists = Vec::new();
        let next_rows = move || {
            // The limit is for each object of a list, so rows with lists may be larger.
            let max_bytes = options.max_row_bytes.saturating_mul(if lists.is_empty() { 1 } else { ROWS_IN_DOCUMENT });
            Some(match ahead.next().or_else(|| splitter.next(max_bytes).transpose())? {
                Ok(piece) => rows_of(&piece, &mut lists, &options).into_iter().map(Ok).collect(),
                Err(error) => vec![Err(error)],
            })
        };
        Box::new(iter::from_fn(next_rows).flatten())
    });
    Table::new(None, Box::new(rows.flatten()), options)
}

/// `known` has the columns whose objects have become rows in the last such row.
fn rows_of(piece: &Piece, known: &mut Vec<String>, options: &Options) -> Vec<Row> {
    let is_too_large = piece.length > options.max_row_bytes;
    let may_fit = !is_too_large || piece.is_whole() && !options.item_columns.is_empty();
    let columns = match may_fit.then(|| parse(&piece.bytes, options)) {
        Some(Ok(row)) if let lists @ [_, ..] = &items::lists_in(&row, known, options)[..] => {
            *known = lists.to_vec();
            return item_rows(row, lists, piece.number, options);
        }
        Some(columns) if !is_too_large => columns,
        _ => Err(RowError::too_large(piece.length, &piece.bytes)),
    };
    vec![Row::new(piece.number, columns)]
}

fn item_rows(mut others: Columns, lists: &[String], number: u64, options: &Options) -> Vec<Row> {
    let mut objects = Vec::new();
    for list in lists {
        if let Some(Value::Array(found)) = others.shift_remove(list) {
            objects.extend(found.into_iter().map(|object| (list, object)));
        }
    }
    let row = |((list, object), item): ((&String, Value), u64)| {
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
