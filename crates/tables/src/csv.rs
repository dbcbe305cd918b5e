//! Reads the rows of CSV.

use std::{
    io::{self, BufRead, ErrorKind},
    iter, mem,
};

use csv_core::{ReadFieldResult, Reader, ReaderBuilder};
use serde_json::Value;

use crate::{Columns, Options, Row, RowError, Table, list_or_object};

/// How a file is laid out.
#[derive(Clone, Copy)]
pub(crate) struct Dialect {
    pub separator: u8,
    /// Whether spaces after a separator belong to the separator.
    pub skips_spaces: bool,
    /// The size of all that stands above the header, such as a title.
    pub title_bytes: usize,
}

pub(crate) fn open(mut text: impl BufRead + Send + 'static, dialect: Dialect, options: &Options) -> io::Result<Table> {
    let max_bytes = options.max_row_bytes;
    let list_columns = options.list_columns;

    text.read_exact(&mut vec![0; dialect.title_bytes])?;
    let mut reader = CsvReader::new(text, dialect, max_bytes);
    let names = reader.next_row()?.map(|row| row.names()).unwrap_or_default();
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
pub(crate) struct CsvRow {
    /// If the row is over the limit, these are only its first fields.
    pub fields: Vec<Vec<u8>>,
    /// The bytes of all fields and separators, including those that were not kept.
    length: u64,
}

impl CsvRow {
    fn is_blank(&self) -> bool {
        self.width() == 0
    }

    /// The number of fields, without the empty ones at the end.
    pub fn width(&self) -> usize {
        self.fields.iter().rposition(|field| !field.trim_ascii().is_empty()).map_or(0, |last| last + 1)
    }

    /// Whether the row is written like `a, b, c`.
    pub fn has_spaces_after_separators(&self) -> bool {
        self.width() > 1 && self.fields[1..self.width()].iter().all(|field| field.starts_with(b" "))
    }

    /// Reads the row as a header.
    pub fn names(&self) -> Vec<String> {
        self.fields.iter().map(|field| String::from_utf8_lossy(field).trim().to_owned()).collect()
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

pub(crate) struct CsvReader<R> {
    /// What has not been read yet.
    pub text: R,
    parser: Reader,
    /// Roughly the most bytes of one row that are kept in memory.
    max_bytes: u64,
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
    pub fn new(text: R, dialect: Dialect, max_bytes: u64) -> Self {
        let parser = ReaderBuilder::new().delimiter(dialect.separator).build();
        Self { text, parser, max_bytes, skips_spaces: dialect.skips_spaces }
    }

    /// Reads the next row that is not blank.
    pub fn next_row(&mut self) -> io::Result<Option<CsvRow>> {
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
