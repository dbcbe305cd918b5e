//! Reads CSV, with any of the usual separators.
//!
//! The names of the wanted columns help to find the header row.

use std::{
    cmp::Reverse,
    io::{self, BufRead, ErrorKind},
    iter, mem,
};

use csv_core::{ReadFieldResult, Reader, ReaderBuilder};
use serde_json::Value;

use crate::{Columns, Options, Row, RowError, Table, columns::is_wanted, list_or_object};

const SEPARATORS: [u8; 4] = *b",;\t|";
/// The header must be among this many rows. Spreadsheets may have a title above it.
const MAX_TITLE_ROWS: usize = 10;

/// How a file is laid out.
#[derive(Clone, Copy)]
pub(crate) struct Dialect {
    separator: u8,
    /// The number of rows above the header.
    title_rows: usize,
}

/// Ranks a candidate for the header: one row, read with one separator. Ranks compare field by field, from the top.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct HeaderRank {
    has_wanted_column: bool,
    /// An earlier row is better.
    row: Reverse<usize>,
    wanted_columns: usize,
    all_columns: usize,
}

impl Dialect {
    /// Finds the header in the start of a file. Returns `None` if the file does not look like CSV.
    pub fn of(start: &[u8], options: &Options) -> Option<Self> {
        let is_json_lines =
            start.split(|byte| *byte == b'\n').take(MAX_TITLE_ROWS).any(|line| line.starts_with(b"{\""));
        // Without this check, any one-line text file would be accepted as a table with a header and no rows.
        let has_several_lines = start.trim_ascii().iter().any(|byte| b"\r\n".contains(byte));
        let accepts_any_first_row = has_several_lines && !is_json_lines;

        let mut best: Option<(HeaderRank, Self)> = None;
        for separator in SEPARATORS {
            let mut reader = CsvReader::new(start, separator, u64::MAX);
            for title_rows in 0..MAX_TITLE_ROWS {
                let Ok(Some(row)) = reader.next_row() else { break };
                let rank = row.rank_as_header(title_rows, options);

                let may_be_header = rank.has_wanted_column || (title_rows == 0 && accepts_any_first_row);
                if may_be_header && best.is_none_or(|(best_rank, _)| rank > best_rank) {
                    best = Some((rank, Self { separator, title_rows }));
                }
            }
        }
        best.map(|(_, dialect)| dialect)
    }
}

pub(crate) fn open(text: impl BufRead + Send + 'static, dialect: Dialect, options: &Options) -> io::Result<Table> {
    let max_bytes = options.max_row_bytes;
    let list_columns = options.list_columns;
    let mut reader = CsvReader::new(text, dialect.separator, max_bytes);

    // Reads past the title rows. The last row that the loop reads is the header.
    let mut names = Vec::new();
    for _ in 0..=dialect.title_rows {
        let Some(row) = reader.next_row()? else { break };
        names = row.names();
        reader.skips_spaces = row.has_spaces_after_separators();
    }
    let header = names.clone();

    let csv_rows = iter::from_fn(move || reader.next_row().transpose());
    let rows = csv_rows.zip(1..).map(move |(row, number)| {
        let row = row?;
        if row.length > max_bytes {
            return Ok(Row::new(number, Err(RowError::too_large(row.length, &row.fields.concat()))));
        }
        Ok(Row::new(number, row.columns(&names, list_columns)))
    });
    Ok(Table::new(Some(header), Box::new(rows), options))
}

/// The fields of one row, without their quotes.
#[derive(Default)]
struct CsvRow {
    /// If the row is over the limit, these are only its first fields.
    fields: Vec<Vec<u8>>,
    /// The bytes of all fields and separators, including those that were not kept.
    length: u64,
}

impl CsvRow {
    fn is_blank(&self) -> bool {
        self.fields.iter().all(|field| field.trim_ascii().is_empty())
    }

    /// Whether the row is written like `a, b, c`.
    fn has_spaces_after_separators(&self) -> bool {
        self.fields.len() > 1 && self.fields[1..].iter().all(|field| field.starts_with(b" "))
    }

    /// Reads the row as a header.
    fn names(&self) -> Vec<String> {
        self.fields.iter().map(|field| String::from_utf8_lossy(field).trim().to_owned()).collect()
    }

    fn rank_as_header(&self, rows_above: usize, options: &Options) -> HeaderRank {
        let wanted_columns = self.names().iter().filter(|name| is_wanted(name, &options.columns)).count();

        HeaderRank {
            has_wanted_column: wanted_columns > 0,
            row: Reverse(rows_above),
            wanted_columns,
            all_columns: self.fields.len(),
        }
    }

    /// Pairs the fields with the `names` of the header. Empty fields are left out.
    fn columns(&self, names: &[String], list_columns: &[&str]) -> Result<Columns, RowError> {
        let invalid = |message: String| RowError::invalid(message, &self.fields.join(&b","[..]));
        if self.fields.iter().skip(names.len()).any(|field| !field.is_empty()) {
            return Err(invalid(format!("{} fields, but the header has {}", self.fields.len(), names.len())));
        }

        let mut columns = Columns::new();
        for (name, field) in names.iter().zip(&self.fields).filter(|(_, field)| !field.is_empty()) {
            let text = std::str::from_utf8(field)
                .map_err(|_| invalid(format!("column `{name}` is not UTF-8; save the file as UTF-8")))?;

            let holds_lists = list_columns.iter().any(|list| list.eq_ignore_ascii_case(name));
            let list = if holds_lists { list_or_object(text).filter(Value::is_array) } else { None };
            columns.entry(name).or_insert(list.unwrap_or_else(|| text.into()));
        }
        Ok(columns)
    }
}

struct CsvReader<R> {
    text: R,
    parser: Reader,
    /// Roughly the most bytes of one row that are kept in memory.
    max_bytes: u64,
    /// Whether spaces after a separator belong to the separator.
    skips_spaces: bool,
}

/// What ends the piece of a field that the parser has read.
enum PieceEnd {
    /// The field goes on in the next piece.
    BufferEnd,
    Separator,
    RowEnd,
    FileEnd,
}

impl<R: BufRead> CsvReader<R> {
    fn new(text: R, separator: u8, max_bytes: u64) -> Self {
        Self { text, parser: ReaderBuilder::new().delimiter(separator).build(), max_bytes, skips_spaces: false }
    }

    /// Reads the next row that is not blank.
    fn next_row(&mut self) -> io::Result<Option<CsvRow>> {
        while let Some(row) = self.next_row_or_blank()? {
            if !row.is_blank() {
                return Ok(Some(row));
            }
        }
        Ok(None)
    }

    fn next_row_or_blank(&mut self) -> io::Result<Option<CsvRow>> {
        let mut row = CsvRow::default();
        let mut field = Vec::new();
        let mut piece = [0; 4096];

        loop {
            let (length, end) = self.read_piece(&mut piece)?;
            let is_kept = row.length <= self.max_bytes;
            if is_kept {
                field.extend_from_slice(&piece[..length]);
            }
            row.length += length as u64;

            match end {
                PieceEnd::BufferEnd => {}
                PieceEnd::Separator => {
                    if is_kept {
                        row.fields.push(mem::take(&mut field));
                    }
                    row.length += 1;
                    self.skip_spaces()?;
                }
                PieceEnd::RowEnd => {
                    // If the row is over the limit, `field` may have the start of the field that has crossed it.
                    if is_kept || !field.is_empty() {
                        row.fields.push(field);
                    }
                    return Ok(Some(row));
                }
                PieceEnd::FileEnd => return Ok(None),
            }
        }
    }

    /// Reads as much of a field as the buffers allow into `piece`. Returns the number of bytes, and what has ended
    /// them.
    fn read_piece(&mut self, piece: &mut [u8]) -> io::Result<(usize, PieceEnd)> {
        let buffer = self.text.fill_buf()?;
        let is_at_end = buffer.is_empty();

        // At the end of the file, the parser gets a line end. That ends the last row, unless a quote is still open. In
        // that case, the parser writes the line end into the field.
        let input = if is_at_end { b"\n" } else { buffer };
        let (result, used, written) = self.parser.read_field(input, piece);
        if !is_at_end {
            self.text.consume(used);
        }

        let end = match result {
            ReadFieldResult::Field { record_end: false } => PieceEnd::Separator,
            ReadFieldResult::Field { record_end: true } => PieceEnd::RowEnd,
            _ if !is_at_end => PieceEnd::BufferEnd,
            _ if written == 0 => PieceEnd::FileEnd,
            _ => return Err(io::Error::new(ErrorKind::UnexpectedEof, "it ends inside a quoted field")),
        };
        Ok((written, end))
    }

    fn skip_spaces(&mut self) -> io::Result<()> {
        while self.skips_spaces && self.text.fill_buf()?.starts_with(b" ") {
            self.text.consume(1);
        }
        Ok(())
    }
}
