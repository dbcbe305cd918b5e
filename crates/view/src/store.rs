//! Finds the rows of a table. Our own files are read where they are. Other rows are first copied to a temporary file.

use std::{
    collections::BTreeSet,
    io::{BufWriter, Write as _},
    ops::Range,
    path::PathBuf,
};

use dataset::input::{Columns, Condition, ConditionResult};
use memchr::memmem::Finder;
use parking_lot::Mutex;
use runtime::{error::Failure, parallel};
use serde_json::Value;
use tempfile::TempPath;

use crate::block::{Block, RowKind};

/// The rows of a table.
pub(crate) struct Store {
    blocks: Vec<Block>,
    columns: BTreeSet<String>,
    /// The columns that a search looks at.
    searched: &'static [&'static str],
    /// The last search is remembered, so that turning a page does not search again.
    last_search: Mutex<RememberedSearch>,
    /// The temporary file, if the rows were copied. Dropping this deletes it.
    _copy: Option<TempPath>,
}

#[derive(Clone, Default)]
struct RememberedSearch {
    query: String,
    /// The number of matches in each block that has been searched.
    counts: Vec<usize>,
}

/// Which rows are wanted.
pub(crate) struct Filter<'a> {
    /// A row must contain all of these words. They are in lower case.
    pub words: Vec<String>,
    pub condition: Option<&'a Condition>,
}

/// A page of the rows that a filter finds.
pub(crate) struct Matches {
    pub rows: Vec<Columns>,
    pub total: usize,
    /// Number of rows that were looked at.
    pub searched: usize,
}

impl Store {
    /// The rows of Parquet files and JSON Lines that we have written.
    pub fn of_files(files: Vec<(PathBuf, RowKind)>, searched: &'static [&'static str]) -> Result<Self, Failure> {
        let mut files = files.into_iter();
        let mut blocks = Vec::new();
        parallel::for_each_in_order(
            || files.next(),
            |(path, kind)| Block::all_in(&path, kind),
            |more| more.map(|more| blocks.extend(more)),
        )?;
        let columns = blocks.first().map(Block::columns).transpose()?.into_iter().flatten().collect();
        Ok(Self { blocks, columns, searched, last_search: Mutex::default(), _copy: None })
    }

    /// Copies rows of any origin to a temporary file, and reads them from there.
    pub fn of_rows(
        rows: impl Iterator<Item = Result<Columns, Failure>>,
        searched: &'static [&'static str],
    ) -> Result<Self, Failure> {
        let no_room = |error| Failure::Unavailable(format!("cannot write a temporary file (TMPDIR): {error}"));
        let (file, path) = tempfile::NamedTempFile::with_prefix("case2code-").map_err(no_room)?.into_parts();
        let mut file = BufWriter::new(file);

        let mut columns = BTreeSet::new();
        for row in rows {
            let row = row?;
            let new: Vec<String> = row.keys().filter(|name| !columns.contains(*name)).cloned().collect();
            columns.extend(new);
            writeln!(file, "{}", Value::Object(row)).map_err(no_room)?;
        }
        file.flush().map_err(no_room)?;
        let blocks = Block::all_in(&path, RowKind::Plain)?;
        Ok(Self { blocks, columns, searched, last_search: Mutex::default(), _copy: Some(path) })
    }

    pub fn len(&self) -> usize {
        self.blocks.iter().map(|block| block.rows).sum()
    }

    pub fn columns(&self) -> Vec<&String> {
        self.columns.iter().collect()
    }

    /// Returns the matches whose positions among all matches are in `wanted`. The search stops at the end of the block
    /// in which it reaches `max_rows` rows.
    pub fn find(&self, filter: &Filter<'_>, wanted: Range<usize>, max_rows: usize) -> Result<Matches, Failure> {
        let counts = self.counts(filter, max_rows)?;
        let mut matches = Matches { rows: Vec::new(), total: 0, searched: 0 };
        for (block, count) in self.blocks.iter().zip(counts) {
            let wanted_here =
                wanted.start.saturating_sub(matches.total)..wanted.end.saturating_sub(matches.total).min(count);
            if !wanted_here.is_empty() {
                let positions = self.find_in(block, filter)?;
                matches.rows.extend(block.whole_rows(positions.get(wanted_here).unwrap_or_default())?);
            }
            matches.total += count;
            matches.searched += block.rows;
        }
        Ok(matches)
    }

    /// The number of matches in each of the first blocks.
    fn counts(&self, filter: &Filter<'_>, max_rows: usize) -> Result<Vec<usize>, Failure> {
        if filter.is_empty() {
            return Ok(self.blocks.iter().map(|block| block.rows).collect());
        }

        let query = format!("{:?}", (&filter.words, filter.condition.map(|condition| &condition.text)));
        let last_search = self.last_search.lock().clone();
        let mut counts = if last_search.query == query { last_search.counts } else { Vec::new() };

        let mut blocks = self.first_blocks(max_rows).iter().skip(counts.len());
        parallel::for_each_in_order(
            || blocks.next(),
            |block| self.find_in(block, filter),
            |positions| positions.map(|positions| counts.push(positions.len())),
        )?;

        *self.last_search.lock() = RememberedSearch { query, counts: counts.clone() };
        Ok(counts)
    }

    /// Returns the blocks that begin within the first `max_rows` rows.
    fn first_blocks(&self, max_rows: usize) -> &[Block] {
        let mut rows_before = 0;
        for (index, block) in self.blocks.iter().enumerate() {
            if rows_before >= max_rows {
                return &self.blocks[..index];
            }
            rows_before += block.rows;
        }
        &self.blocks
    }

    /// The positions of the matches in a block.
    fn find_in(&self, block: &Block, filter: &Filter<'_>) -> Result<Vec<usize>, Failure> {
        if filter.is_empty() {
            return Ok((0..block.rows).collect());
        }
        let words: Vec<Finder<'_>> = filter.words.iter().map(Finder::new).collect();
        let searched = if words.is_empty() { &[] } else { self.searched };
        let mut names: Vec<&str> = searched.iter().copied().filter(|name| self.columns.contains(*name)).collect();
        names.extend(filter.condition.iter().flat_map(|condition| &condition.columns).map(String::as_str));

        let mut found = Vec::new();
        let mut text = String::new();
        for (position, row) in block.cells(&names)?.enumerate() {
            let row = row?;
            text.clear();
            searched.iter().filter_map(|name| row.get(*name)).for_each(|value| add_text(value, &mut text));
            if !words.iter().all(|word| word.find(text.as_bytes()).is_some()) {
                continue;
            }
            if let Some(condition) = filter.condition
                && condition.check(&row).map_err(Failure::Usage)? != ConditionResult::Met
            {
                continue;
            }
            found.push(position);
        }
        Ok(found)
    }
}

impl Filter<'_> {
    fn is_empty(&self) -> bool {
        self.words.is_empty() && self.condition.is_none()
    }
}

/// Appends all strings in a value in lower case. A tab ends each, so that a phrase does not match across two of them.
fn add_text(value: &Value, text: &mut String) {
    match value {
        Value::String(string) => text.extend([string.to_lowercase().replace('\n', " ").as_str(), "\t"]),
        Value::Array(items) => items.iter().for_each(|item| add_text(item, text)),
        Value::Object(fields) => fields.values().for_each(|field| add_text(field, text)),
        _ => {}
    }
}
