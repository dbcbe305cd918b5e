//! Keeps the rows of a table in a temporary file. They lie in blocks, and in a block by columns. So a query reads only the
//! columns that it names, and memory holds only where they are.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::File,
    os::unix::fs::FileExt as _,
    sync::atomic::{AtomicU64, Ordering},
};

use dataset::input::{Columns, Condition, Verdict};
use memchr::memmem::Finder;
use runtime::{error::Failure, parallel};
use serde_json::Value;

const BLOCK_ROWS: usize = 256;
const BLOCK_BYTES: usize = 4 << 20;

/// The rows of one file.
pub(crate) type Rows = Box<dyn Iterator<Item = Result<Columns, Failure>>>;

/// Where some bytes are in the file. They have one line for each row of a block.
#[derive(Clone, Copy)]
struct Span {
    start: u64,
    length: usize,
}

struct Block {
    rows: usize,
    /// What a search looks at, in lower case.
    text: Span,
    /// The values as JSON. A line is empty, or missing at the end, if its row has no value.
    columns: BTreeMap<String, Span>,
}

/// The rows of a table.
pub(crate) struct Store {
    file: File,
    end: AtomicU64,
    blocks: Vec<Block>,
}

/// Where a row is: its block, and its position there.
pub(crate) type Place = (usize, usize);

impl Store {
    /// Reads files on all cores. A search looks at the columns `searched`. `count` is told how many rows were added.
    pub fn load<F: Send>(
        files: Vec<F>,
        read: impl Fn(F) -> Rows + Sync,
        searched: &[&str],
        mut count: impl FnMut(usize),
    ) -> Result<Self, Failure> {
        let no_room = |error| Failure::Unavailable(format!("cannot make a temporary file (TMPDIR): {error}"));
        let store = Self { file: tempfile::tempfile().map_err(no_room)?, end: AtomicU64::new(0), blocks: Vec::new() };
        let (mut files, mut blocks) = (files.into_iter(), Vec::new());
        let write_all = |file| {
            let (mut rows, mut blocks) = (read(file).peekable(), Vec::new());
            while rows.peek().is_some() {
                blocks.push(store.write_block(&mut rows, searched)?);
            }
            Ok(blocks)
        };
        parallel::for_each_in_order(
            || files.next(),
            write_all,
            |written: Result<Vec<Block>, Failure>| {
                written.map(|written| blocks.extend(written.into_iter().inspect(|block| count(block.rows))))
            },
        )?;
        Ok(Self { blocks, ..store })
    }

    fn write_block(
        &self,
        rows: impl Iterator<Item = Result<Columns, Failure>>,
        searched: &[&str],
    ) -> Result<Block, Failure> {
        let (mut count, mut text) = (0, String::new());
        // The bytes of each column, and the number of its lines.
        let mut columns: BTreeMap<String, (Vec<u8>, usize)> = BTreeMap::new();
        for row in rows {
            let row = row?;
            searched.iter().filter_map(|name| row.get(*name)).for_each(|value| add_text(value, &mut text));
            text.push('\n');
            for (name, value) in row {
                let (bytes, lines) = columns.entry(name).or_default();
                bytes.resize(bytes.len() + count - *lines, b'\n');
                serde_json::to_writer(&mut *bytes, &value)?;
                bytes.push(b'\n');
                *lines = count + 1;
            }
            count += 1;
            if count == BLOCK_ROWS || text.len() > BLOCK_BYTES {
                break;
            }
        }
        let columns = columns.into_iter().map(|(name, (bytes, _))| Ok((name, self.write(&bytes)?)));
        Ok(Block { rows: count, text: self.write(text.as_bytes())?, columns: columns.collect::<Result<_, Failure>>()? })
    }

    fn write(&self, bytes: &[u8]) -> Result<Span, Failure> {
        let start = self.end.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        let no_room = |error| Failure::Unavailable(format!("cannot write a temporary file (TMPDIR): {error}"));
        self.file.write_all_at(bytes, start).map_err(no_room)?;
        Ok(Span { start, length: bytes.len() })
    }

    fn read(&self, Span { start, length }: Span) -> Result<Vec<u8>, Failure> {
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, start)?;
        Ok(bytes)
    }

    pub fn len(&self) -> usize {
        self.blocks.iter().map(|block| block.rows).sum()
    }

    pub fn columns(&self) -> Vec<&String> {
        self.blocks.iter().flat_map(|block| block.columns.keys()).collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Finds the rows that contain all words and meet the condition. Returns their number, and those at the `wanted`
    /// positions among them.
    pub fn find(
        &self,
        words: &[String],
        condition: Option<&Condition>,
        wanted: std::ops::Range<usize>,
    ) -> Result<(usize, Vec<Place>), Failure> {
        let words: Vec<Finder<'_>> = words.iter().map(Finder::new).collect();
        let (mut blocks, mut total, mut places) = (self.blocks.iter().enumerate(), 0, Vec::new());
        parallel::for_each_in_order(
            || blocks.next(),
            |(at, block)| Ok((at, self.find_in(block, &words, condition)?)),
            |found: Result<_, Failure>| {
                let (block, rows) = found?;
                let numbered = rows.iter().zip(total..).filter(|(_, position)| wanted.contains(position));
                places.extend(numbered.map(|(row, _)| (block, *row)));
                total += rows.len();
                Ok::<_, Failure>(())
            },
        )?;
        Ok((total, places))
    }

    fn find_in(
        &self,
        block: &Block,
        words: &[Finder<'_>],
        condition: Option<&Condition>,
    ) -> Result<Vec<usize>, Failure> {
        let mut rows: Vec<usize> = (0..block.rows).collect();
        if !words.is_empty() {
            let text = self.read(block.text)?;
            let lines = lines(&text);
            rows.retain(|row| words.iter().all(|word| word.find(lines[*row]).is_some()));
        }
        let Some(condition) = condition.filter(|_| !rows.is_empty()) else { return Ok(rows) };
        let cells = self.cells(block, &rows, |name| condition.columns.contains(name))?;
        let mut found = Vec::new();
        for (row, cells) in rows.into_iter().zip(cells) {
            if condition.check(&cells).map_err(Failure::Usage)? == Verdict::Met {
                found.push(row);
            }
        }
        Ok(found)
    }

    fn cells(
        &self,
        block: &Block,
        rows: &[usize],
        is_wanted: impl Fn(&String) -> bool,
    ) -> Result<Vec<Columns>, Failure> {
        let mut cells = vec![Columns::new(); rows.len()];
        for (name, span) in block.columns.iter().filter(|(name, _)| is_wanted(name)) {
            let bytes = self.read(*span)?;
            let lines = lines(&bytes);
            for (row, cells) in rows.iter().zip(&mut cells) {
                if let Some(line) = lines.get(*row).filter(|line| !line.is_empty()) {
                    cells.insert(name.clone(), serde_json::from_slice(line)?);
                }
            }
        }
        Ok(cells)
    }

    /// The rows at these places.
    pub fn rows(&self, places: &[Place]) -> Result<Vec<Columns>, Failure> {
        let mut rows = Vec::new();
        for places in places.chunk_by(|a, b| a.0 == b.0) {
            let positions: Vec<usize> = places.iter().map(|place| place.1).collect();
            rows.extend(self.cells(&self.blocks[places[0].0], &positions, |_| true)?);
        }
        Ok(rows)
    }
}

fn lines(bytes: &[u8]) -> Vec<&[u8]> {
    let mut start = 0;
    memchr::memchr_iter(b'\n', bytes).map(|end| &bytes[std::mem::replace(&mut start, end + 1)..end]).collect()
}

fn add_text(value: &Value, text: &mut String) {
    match value {
        Value::String(own) => text.extend([own.to_lowercase().replace('\n', " ").as_str(), "\t"]),
        Value::Array(items) => items.iter().for_each(|item| add_text(item, text)),
        Value::Object(fields) => fields.values().for_each(|field| add_text(field, text)),
        _ => {}
    }
}
