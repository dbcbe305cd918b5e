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

use crate::block::{Block, Kind};

/// The rows of a table.
pub(crate) struct Store {
    blocks: Vec<Block>,
    columns: BTreeSet<String>,
    /// The columns that a search looks at.
    searched: &'static [&'static str],
    /// The last query, and its number of matches in each of the first blocks. So turning a page does not search again.
    last: Mutex<(String, Vec<usize>)>,
    _copy: Option<TempPath>,
}

/// Which rows are wanted.
pub(crate) struct Filter<'a> {
    /// In lower case.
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
    pub fn of_files(files: Vec<(PathBuf, Kind)>, searched: &'static [&'static str]) -> Result<Self, Failure> {
        let (mut files, mut blocks) = (files.into_iter(), Vec::new());
        parallel::for_each_in_order(
            || files.next(),
            |(path, kind)| Block::all_in(&path, kind),
            |more| more.map(|more| blocks.extend(more)),
        )?;
        let columns = blocks.first().map(Block::columns).transpose()?.into_iter().flatten().collect();
        Ok(Self { blocks, columns, searched, last: Mutex::default(), _copy: None })
    }

    /// Copies any rows.
    pub fn of_rows(
        rows: impl Iterator<Item = Result<Columns, Failure>>,
        searched: &'static [&'static str],
    ) -> Result<Self, Failure> {
        let no_room = |error| Failure::Unavailable(format!("cannot write a temporary file (TMPDIR): {error}"));
        let (file, path) = tempfile::NamedTempFile::with_prefix("case2code-").map_err(no_room)?.into_parts();
        let (mut file, mut columns) = (BufWriter::new(file), BTreeSet::new());
        for row in rows {
            let row = row?;
            let new: Vec<String> = row.keys().filter(|name| !columns.contains(*name)).cloned().collect();
            columns.extend(new);
            writeln!(file, "{}", Value::Object(row)).map_err(no_room)?;
        }
        file.flush().map_err(no_room)?;
        let blocks = Block::all_in(&path, Kind::Plain)?;
        Ok(Self { blocks, columns, searched, last: Mutex::default(), _copy: Some(path) })
    }

    pub fn len(&self) -> usize {
        self.blocks.iter().map(|block| block.rows).sum()
    }

    pub fn columns(&self) -> Vec<&String> {
        self.columns.iter().collect()
    }

    /// The matches at the `wanted` positions. A search ends with the block in which it has seen `max_rows`.
    pub fn find(&self, filter: &Filter<'_>, wanted: Range<usize>, max_rows: usize) -> Result<Matches, Failure> {
        let counts = self.counts(filter, max_rows)?;
        let mut matches = Matches { rows: Vec::new(), total: 0, searched: 0 };
        for (block, count) in self.blocks.iter().zip(counts) {
            let own = wanted.start.saturating_sub(matches.total)..wanted.end.saturating_sub(matches.total).min(count);
            if !own.is_empty() {
                let positions = self.find_in(block, filter)?;
                matches.rows.extend(block.whole_rows(positions.get(own).unwrap_or_default())?);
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
        let last = || self.last.lock();
        let query = format!("{:?}", (&filter.words, filter.condition.map(|it| &it.text)));
        let mut counts = Some(last().clone()).filter(|(text, _)| *text == query).map(|it| it.1).unwrap_or_default();
        let rows_before = self.blocks.iter().scan(0, |rows, block| Some(std::mem::replace(rows, *rows + block.rows)));
        let mut blocks =
            self.blocks.iter().take(rows_before.take_while(|rows| *rows < max_rows).count()).skip(counts.len());
        parallel::for_each_in_order(
            || blocks.next(),
            |block| self.find_in(block, filter),
            |positions| positions.map(|positions| counts.push(positions.len())),
        )?;
        *last() = (query, counts.clone());
        Ok(counts)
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
        let (mut found, mut text) = (Vec::new(), String::new());
        for (position, row) in block.cells(&names)?.enumerate() {
            let row = row?;
            text.clear();
            searched.iter().filter_map(|name| row.get(*name)).for_each(|value| add_text(value, &mut text));
            if !words.iter().all(|word| word.find(text.as_bytes()).is_some()) {
                continue;
            }
            let verdict =
                filter.condition.map(|condition| condition.check(&row)).transpose().map_err(Failure::Usage)?;
            found.extend(verdict.is_none_or(|verdict| verdict == ConditionResult::Met).then_some(position));
        }
        Ok(found)
    }
}

impl Filter<'_> {
    fn is_empty(&self) -> bool {
        self.words.is_empty() && self.condition.is_none()
    }
}

fn add_text(value: &Value, text: &mut String) {
    match value {
        Value::String(own) => text.extend([own.to_lowercase().replace('\n', " ").as_str(), "\t"]),
        Value::Array(items) => items.iter().for_each(|item| add_text(item, text)),
        Value::Object(fields) => fields.values().for_each(|field| add_text(field, text)),
        _ => {}
    }
}
