//! Cuts JSON text into rows without parsing it, so that a bad or huge row costs only itself.

use std::io::{self, BufRead, ErrorKind, Read};

/// The text of one row.
pub(super) struct Piece {
    pub number: u64,
    /// Only the start, if the row is over the limit.
    pub bytes: Vec<u8>,
    pub length: u64,
}

impl Piece {
    pub fn is_whole(&self) -> bool {
        self.bytes.len() as u64 == self.length
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Layout {
    /// A row on each line, which ends with this byte.
    Lines(u8),
    /// Rows of several lines each, one after another.
    Indented,
    /// Rows in a list.
    List,
}

pub(super) struct Splitter<R> {
    text: R,
    layout: Layout,
    number: u64,
    is_in_list: bool,
}

impl<R: BufRead> Splitter<R> {
    /// `start` is the beginning of `text`.
    pub fn new(text: R, start: &[u8]) -> Self {
        let line_end = if start.contains(&b'\r') && !start.contains(&b'\n') { b'\r' } else { b'\n' };
        let mut lines = start.trim_ascii_start().split(|byte| *byte == line_end);
        let (first, second) = (lines.next().unwrap_or_default().trim_ascii(), lines.next().unwrap_or_default());
        let layout = match start.trim_ascii_start() {
            [b'[', rest @ ..] if matches!(rest.trim_ascii_start(), [b'{' | b']', ..]) => Layout::List,
            [b'{', ..] if first == b"{" || !first.ends_with(b"}") && second.starts_with(b" ") => Layout::Indented,
            _ => Layout::Lines(line_end),
        };
        Self { text, layout, number: 0, is_in_list: false }
    }

    pub fn is_list(&self) -> bool {
        self.layout == Layout::List
    }

    /// Reads the next row, and keeps at most about `max_bytes` of it.
    pub fn next(&mut self, max_bytes: u64) -> io::Result<Option<Piece>> {
        match self.layout {
            Layout::Lines(end) => self.next_line(end, max_bytes),
            _ => self.next_value(max_bytes),
        }
    }

    fn next_line(&mut self, end: u8, max_bytes: u64) -> io::Result<Option<Piece>> {
        loop {
            self.number += 1;
            let mut bytes = Vec::new();
            let mut length = self.text.by_ref().take(max_bytes.saturating_add(1)).read_until(end, &mut bytes)? as u64;
            if length == 0 {
                return Ok(None);
            }
            if bytes.pop_if(|byte| *byte == end).is_some() {
                length -= 1;
            } else if length > max_bytes {
                length += self.text.skip_until(end)?.saturating_sub(1) as u64;
            }
            // Each of several joined files may have had a byte order mark.
            if bytes.starts_with(b"\xef\xbb\xbf") {
                bytes.drain(..3);
                length -= 3;
            }
            if !bytes.trim_ascii().is_empty() {
                return Ok(Some(Piece { number: self.number, bytes, length }));
            }
        }
    }

    fn next_value(&mut self, max_bytes: u64) -> io::Result<Option<Piece>> {
        let mut piece = Piece { number: self.number + 1, bytes: Vec::new(), length: 0 };
        let (mut depth, mut is_in_text, mut is_escaped, mut is_done) = (0u64, false, false, false);
        while !is_done {
            let buffer = self.text.fill_buf()?;
            if buffer.is_empty() {
                if self.is_in_list || depth > 0 {
                    return Err(io::Error::new(ErrorKind::UnexpectedEof, "the JSON text is cut off"));
                }
                break;
            }
            let mut used = 0;
            for &byte in buffer {
                let is_outside = depth == 0 && !is_in_text;
                if is_outside && (byte.is_ascii_whitespace() || matches!(byte, b',' | b']')) && piece.length > 0 {
                    is_done = true;
                    break;
                }
                used += 1;
                match byte {
                    _ if is_escaped => is_escaped = false,
                    b'\\' if is_in_text => is_escaped = true,
                    b'"' => is_in_text = !is_in_text,
                    _ if is_in_text => {}
                    b'[' | b']' if is_outside && self.layout == Layout::List && self.is_in_list == (byte == b']') => {
                        self.is_in_list = byte == b'[';
                        continue;
                    }
                    _ if is_outside && (byte.is_ascii_whitespace() || byte == b',') => continue,
                    b'{' | b'[' => depth += 1,
                    b'}' | b']' => (depth, is_done) = (depth.saturating_sub(1), depth <= 1),
                    _ => {}
                }
                piece.length += 1;
                piece.bytes.extend((piece.length <= max_bytes).then_some(byte));
                if is_done {
                    break;
                }
            }
            self.text.consume(used);
        }
        self.number += 1;
        Ok(Some(piece).filter(|piece| piece.length > 0))
    }
}
