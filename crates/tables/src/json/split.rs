//! Cuts JSON text into rows without parsing it, so that a bad or huge row does not affect the others.

use std::io::{self, BufRead, ErrorKind, Read};

use basics::text::BYTE_ORDER_MARK;

/// The text of one row.
pub(super) struct JsonPiece {
    /// The line in JSON Lines, and in other layouts the position among the pieces. Both start at 1.
    pub number: u64,
    /// If the row is over the limit, this is only its start.
    pub bytes: Vec<u8>,
    /// The full size of the row.
    pub length: u64,
}

impl JsonPiece {
    pub fn is_whole(&self) -> bool {
        self.bytes.len() as u64 == self.length
    }

    fn push(&mut self, byte: u8, max_bytes: u64) {
        self.length += 1;
        if self.length <= max_bytes {
            self.bytes.push(byte);
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
enum JsonLayout {
    /// Each line is a row.
    Lines { line_end: u8 },
    /// Pretty-printed rows come one after another, and each spans several lines.
    Indented,
    /// The rows are in a list.
    List,
}

impl JsonLayout {
    fn of(start: &[u8]) -> Self {
        let line_end = if start.contains(&b'\r') && !start.contains(&b'\n') { b'\r' } else { b'\n' };
        let start = start.trim_ascii_start();

        if let [b'[', inside @ ..] = start
            && matches!(inside.trim_ascii_start(), [b'{' | b']', ..])
        {
            return Self::List;
        }

        let mut lines = start.split(|byte| *byte == line_end);
        let first_line = lines.next().unwrap_or_default().trim_ascii();
        let second_line = lines.next().unwrap_or_default();
        let is_open_object = first_line.starts_with(b"{") && !first_line.ends_with(b"}");
        if first_line == b"{" || (is_open_object && second_line.starts_with(b" ")) {
            return Self::Indented;
        }

        Self::Lines { line_end }
    }
}

pub(super) struct Splitter<R> {
    text: R,
    layout: JsonLayout,
    /// The number of the last line or piece.
    number: u64,
    /// Finds the end of each row in the layouts `Indented` and `List`.
    scanner: ValueScanner,
}

impl<R: BufRead> Splitter<R> {
    /// `start` is the beginning of `text`.
    pub fn new(text: R, start: &[u8]) -> Self {
        let layout = JsonLayout::of(start);
        let scanner = ValueScanner { expects_list: layout == JsonLayout::List, ..ValueScanner::default() };

        Self { text, layout, number: 0, scanner }
    }

    pub fn is_list(&self) -> bool {
        self.layout == JsonLayout::List
    }

    /// Reads the next row, and keeps at most about `max_bytes` of it.
    pub fn next(&mut self, max_bytes: u64) -> io::Result<Option<JsonPiece>> {
        match self.layout {
            JsonLayout::Lines { line_end } => self.next_line(line_end, max_bytes),
            JsonLayout::Indented | JsonLayout::List => self.next_value(max_bytes),
        }
    }

    /// Reads the next line that is not blank.
    fn next_line(&mut self, line_end: u8, max_bytes: u64) -> io::Result<Option<JsonPiece>> {
        loop {
            self.number += 1;
            let mut bytes = Vec::new();
            self.text.by_ref().take(max_bytes.saturating_add(1)).read_until(line_end, &mut bytes)?;
            if bytes.is_empty() {
                return Ok(None);
            }

            let mut skipped_bytes = 0;
            if bytes.last() == Some(&line_end) {
                bytes.pop();
            } else if bytes.len() as u64 > max_bytes {
                // The line is over the limit, so its rest is skipped. The line end does not count toward its length.
                skipped_bytes = self.text.skip_until(line_end)?.saturating_sub(1);
            }

            // If several files were joined, each may have had a byte order mark.
            if bytes.starts_with(BYTE_ORDER_MARK.as_bytes()) {
                bytes.drain(..BYTE_ORDER_MARK.len());
            }

            if !bytes.trim_ascii().is_empty() {
                let length = bytes.len() as u64 + skipped_bytes as u64;
                return Ok(Some(JsonPiece { number: self.number, bytes, length }));
            }
        }
    }

    /// Reads the next value, by following its brackets and quotes.
    fn next_value(&mut self, max_bytes: u64) -> io::Result<Option<JsonPiece>> {
        let mut piece = JsonPiece { number: self.number + 1, bytes: Vec::new(), length: 0 };

        loop {
            let buffer = self.text.fill_buf()?;
            if buffer.is_empty() {
                if self.scanner.is_in_list || self.scanner.depth > 0 {
                    return Err(io::Error::new(ErrorKind::UnexpectedEof, "the JSON text is cut off"));
                }
                break;
            }

            let end = self.scanner.scan(buffer, &mut piece, max_bytes);
            let used = end.unwrap_or(buffer.len());
            self.text.consume(used);
            if end.is_some() {
                break;
            }
        }

        self.number += 1;
        Ok(if piece.length == 0 { None } else { Some(piece) })
    }
}

/// Follows the brackets and quotes of JSON text, to find where each value ends.
#[derive(Default)]
struct ValueScanner {
    /// Whether the values are in a list, whose own brackets belong to no value.
    expects_list: bool,
    /// Whether that list has begun and not ended.
    is_in_list: bool,
    /// The number of open brackets in the current value.
    depth: u64,
    is_in_string: bool,
    /// Whether the last byte was a backslash in a string.
    is_escaped: bool,
}

impl ValueScanner {
    /// Adds bytes to `piece` until its value ends. Returns the position of that end, or `None` if the value goes on
    /// after the buffer.
    fn scan(&mut self, buffer: &[u8], piece: &mut JsonPiece, max_bytes: u64) -> Option<usize> {
        for (position, &byte) in buffer.iter().enumerate() {
            if self.depth == 0 && !self.is_in_string {
                let is_separator = byte.is_ascii_whitespace() || byte == b',';

                // A value without brackets, such as a number, ends before a separator or the end of the list.
                if piece.length > 0 && (is_separator || byte == b']') {
                    return Some(position);
                }
                if is_separator {
                    continue;
                }
                if self.is_bracket_of_list(byte) {
                    self.is_in_list = !self.is_in_list;
                    continue;
                }
            }

            piece.push(byte, max_bytes);
            self.follow(byte);

            let has_closed_value = matches!(byte, b'}' | b']') && self.depth == 0 && !self.is_in_string;
            if has_closed_value {
                return Some(position + 1);
            }
        }
        None
    }

    /// Whether a byte outside of all values opens or closes the list of rows.
    fn is_bracket_of_list(&self, byte: u8) -> bool {
        let bracket = if self.is_in_list { b']' } else { b'[' };
        self.expects_list && byte == bracket
    }

    /// Updates the state for a byte of a value.
    fn follow(&mut self, byte: u8) {
        match byte {
            _ if self.is_escaped => self.is_escaped = false,
            b'\\' if self.is_in_string => self.is_escaped = true,
            b'"' => self.is_in_string = !self.is_in_string,
            _ if self.is_in_string => {}
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
    }
}
