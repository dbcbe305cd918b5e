//! Reads JSON Lines, lists of rows, and the other layouts that `json.dump` and pandas write.
//!
//! Module `split` cuts text into *pieces*, each of which is the unparsed text of one JSON value. A piece is mostly one
//! row. But it can also be a row with a list of items, each of which becomes a row, or a `document` that holds the
//! whole table.

mod document;
mod repair;
mod split;

use std::{
    collections::VecDeque,
    io::{self, BufRead},
    iter,
};

pub use repair::replace_lone_surrogates;
use serde_json::Value;

use self::split::{JsonPiece, Splitter};
use crate::{Columns, Options, Row, RowError, Table, items, table::Rows, type_name};

/// The size limit for a piece that might hold many rows, as a multiple of the limit for one row.
const LARGE_PIECE_FACTOR: u64 = 16;

/// `start` is the beginning of `text`.
pub(crate) fn open(text: impl BufRead + Send + 'static, start: &[u8], options: &Options) -> Table {
    let reader = JsonReader {
        splitter: Splitter::new(text, start),
        options: options.clone(),
        pieces_ahead: VecDeque::new(),
        item_lists: Vec::new(),
    };

    // Nothing is read until the caller asks for the first row.
    let rows = iter::once_with(move || reader.into_rows()).flatten();
    Table::new(None, Box::new(rows), options)
}

struct JsonReader<R> {
    splitter: Splitter<R>,
    options: Options,
    /// The first two pieces. They are read ahead, to see whether the file has only one.
    pieces_ahead: VecDeque<io::Result<JsonPiece>>,
    /// The names of the list columns that were expanded into rows most recently.
    item_lists: Vec<String>,
}

impl<R: BufRead + Send + 'static> JsonReader<R> {
    fn into_rows(mut self) -> Rows {
        self.read_ahead();

        if let Some(values) = self.values_of_document() {
            let options = self.options;
            let rows =
                values.into_iter().zip(1..).flat_map(move |(value, number)| rows_of_value(value, number, &options));
            return Box::new(rows.map(Ok));
        }
        Box::new(iter::from_fn(move || self.rows_of_next_piece()).flatten())
    }

    fn read_ahead(&mut self) {
        // The first piece may be a whole table.
        let Some(first) = self.next_piece(LARGE_PIECE_FACTOR) else { return };

        // A row with a list of items may be large too. If the first row has one, the second probably does.
        let second = match &first {
            Ok(piece) if self.has_items(piece) => self.next_piece(LARGE_PIECE_FACTOR),
            Ok(_) => self.next_piece(1),
            Err(_) => None,
        };
        self.pieces_ahead.push_back(first);
        self.pieces_ahead.extend(second);
    }

    /// Reads the next piece, with a size limit of `factor` times the limit for one row.
    fn next_piece(&mut self, factor: u64) -> Option<io::Result<JsonPiece>> {
        self.splitter.next(self.options.max_row_bytes.saturating_mul(factor)).transpose()
    }

    fn has_items(&self, piece: &JsonPiece) -> bool {
        let options = &self.options;
        !options.item_columns.is_empty()
            && parse(&piece.bytes, options).is_ok_and(|row| !items::lists_in(&row, &[], options).is_empty())
    }

    /// If the file is one object that holds a whole table, returns the rows in it.
    fn values_of_document(&self) -> Option<Vec<Value>> {
        if self.pieces_ahead.len() != 1 || self.splitter.is_list() {
            return None;
        }

        let piece = self.pieces_ahead[0].as_ref().ok().filter(|piece| piece.is_whole())?;
        let object = parse(&piece.bytes, &self.options).ok()?;
        document::rows(object, &self.options)
    }

    /// Returns `None` at the end of the file.
    fn rows_of_next_piece(&mut self) -> Option<Vec<io::Result<Row>>> {
        // The limit on the size is for each item, so a row with a list of items may be larger.
        let factor = if self.item_lists.is_empty() { 1 } else { LARGE_PIECE_FACTOR };
        let piece = self.pieces_ahead.pop_front().or_else(|| self.next_piece(factor))?;

        Some(match piece {
            Ok(piece) => self.rows_of_piece(&piece).into_iter().map(Ok).collect(),
            Err(error) => vec![Err(error)],
        })
    }

    fn rows_of_piece(&mut self, piece: &JsonPiece) -> Vec<Row> {
        let options = &self.options;
        let too_large = || vec![Row::new(piece.number, Err(RowError::too_large(piece.length, &piece.bytes)))];

        let is_too_large = piece.length > options.max_row_bytes;
        let may_have_items = piece.is_whole() && !options.item_columns.is_empty();
        if is_too_large && !may_have_items {
            return too_large();
        }

        let mut columns = parse(&piece.bytes, options);
        if let Ok(row) = &mut columns {
            let lists = items::lists_in(row, &self.item_lists, options);
            if !lists.is_empty() {
                self.item_lists = lists;
                return item_rows(row, &self.item_lists, piece.number, options);
            }
        }

        if is_too_large { too_large() } else { vec![Row::new(piece.number, columns)] }
    }
}

/// Converts one row of a document. It becomes several rows if it has items.
fn rows_of_value(value: Value, number: u64, options: &Options) -> Vec<Row> {
    let mut row = match as_columns(value) {
        Ok(row) => row,
        Err(error) => return vec![Row::new(number, Err(error))],
    };

    let lists = items::lists_in(&row, &[], options);
    if lists.is_empty() {
        return vec![Row::new(number, check_size(row, options))];
    }
    item_rows(&mut row, &lists, number, options)
}

/// Takes the `lists` out of a row, and makes a row of each of their items.
fn item_rows(row: &mut Columns, lists: &[String], number: u64, options: &Options) -> Vec<Row> {
    let mut items_with_list = Vec::new();
    for list in lists {
        if let Some(Value::Array(items)) = row.shift_remove(list) {
            items_with_list.extend(items.into_iter().map(|item| (item, list)));
        }
    }

    let mut rows = Vec::new();
    for (position, (item, list)) in (1..).zip(items_with_list) {
        let item = as_columns(item).and_then(|item| check_size(item, options));
        let columns = item.map(|item| items::joined(row, list, item, options));
        rows.push(Row { number, item: Some(position), columns });
    }
    rows
}

/// Checks the size of a row that was only a part of a piece.
fn check_size(row: Columns, options: &Options) -> Result<Columns, RowError> {
    let text = serde_json::to_vec(&row).unwrap_or_default();
    let bytes = text.len() as u64;

    if bytes > options.max_row_bytes { Err(RowError::too_large(bytes, &text)) } else { Ok(row) }
}

fn parse(bytes: &[u8], options: &Options) -> Result<Columns, RowError> {
    let text = std::str::from_utf8(bytes)
        .map_err(|error| RowError::invalid(format!("not UTF-8 at byte {}", error.valid_up_to()), bytes))?;

    // If the repaired text is no JSON either, the error in the original text is reported.
    let parsed = serde_json::from_str(text).or_else(|error| parse_repaired(bytes, options).ok_or(error));
    match parsed {
        Ok(value) => as_columns(value),
        Err(error) => {
            // The parser counts lines from the start of the row, so "line 1" would mislead.
            let message = error.to_string().replace(" at line 1 column", " at column");
            Err(RowError::invalid(format!("not JSON: {message}"), bytes))
        }
    }
}

fn parse_repaired(bytes: &[u8], options: &Options) -> Option<Value> {
    let mut repaired = repair::replace_non_finite(bytes);
    if options.repairs_text {
        repaired = replace_lone_surrogates(&repaired).unwrap_or(repaired);
    }

    serde_json::from_slice(&repaired).ok()
}

fn as_columns(row: Value) -> Result<Columns, RowError> {
    match row {
        Value::Object(columns) => Ok(columns),
        content => {
            Err(RowError::Invalid { message: format!("the row is {}, not an object", type_name(&content)), content })
        }
    }
}
