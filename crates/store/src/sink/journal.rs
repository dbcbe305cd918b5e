//! The *journal* of a shard is a file that saves its outcomes as they arrive, until the shard is written.
//!
//! Each outcome is one line of JSON.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    fs::{self, File},
    io::{self, BufRead as _, BufReader, Write},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use records::ItemOutcome;
use runtime::{format::FORMAT, output_folder::state_file, saved_state::Journal};
use serde::Deserialize;
use serde_json::value::RawValue;

const READ_BUFFER_BYTES: usize = 1 << 20;

/// A line of a journal, as it is read back.
#[derive(Deserialize)]
struct JournalLine<'a> {
    /// The format version. It is 0 if the line names none.
    #[serde(default)]
    schema: u64,
    /// The number of the item in the run.
    index: u64,
    #[serde(borrow)]
    record: &'a RawValue,
}

/// An outcome on its way into a journal.
pub struct ArrivedOutcome<'a> {
    /// The number of the item in the run.
    pub index: u64,
    /// The outcome as JSON without line breaks.
    pub record: &'a [u8],
}

impl ArrivedOutcome<'_> {
    /// Appends the text of a [`JournalLine`]. The record is JSON already, so it is only copied.
    fn write_line(&self, text: &mut Vec<u8>) -> io::Result<()> {
        let Self { index, record } = self;
        write!(text, r#"{{"index":{index},"schema":{FORMAT},"record":"#)?;
        text.extend_from_slice(record);
        text.extend_from_slice(b"}\n");
        Ok(())
    }
}

/// A journal that takes outcomes. It keeps only the first outcome of each item.
///
/// If a run sends its requests to the model in batches, all its shards have a journal at the same time. To save file
/// descriptors and memory, this type therefore keeps no file open, and stores only one bit for each item.
pub struct ShardJournal {
    path: PathBuf,
    /// The length of the file, without the remains of a write that failed halfway.
    bytes: u64,
    first_item: u64,
    /// The items with an outcome, by their distance from `first_item`.
    finished: BitSet,
    count: u64,
    /// One more than the highest number of an item with an outcome, or 0 if the journal is empty.
    pub end: u64,
    /// Whether a model has reviewed one of the functions in the journal.
    pub has_reviews: bool,
}

impl ShardJournal {
    /// Returns the shards that have a journal, in order.
    pub fn shards_in(out: &Path) -> io::Result<Vec<u64>> {
        shards_with_state_file(out, "journal-", ".jsonl")
    }

    /// Opens or creates the journal of a shard.
    pub fn open(out: &Path, shard: u64, first_item: u64) -> anyhow::Result<Self> {
        let path = path_of(out, shard);
        let mut journal = Self {
            path: path.clone(),
            bytes: 0,
            first_item,
            finished: BitSet::default(),
            count: 0,
            end: 0,
            has_reviews: false,
        };

        let file = Journal::open(&path, |line, _| journal.restore_line(line))?;
        journal.bytes = file.bytes();
        Ok(journal)
    }

    /// Counts the outcome in a line that an earlier process has saved. Returns whether the line is valid.
    fn restore_line(&mut self, line: &[u8]) -> bool {
        let Ok(JournalLine { schema, index, record }) = serde_json::from_slice(line) else { return false };

        let is_valid = schema <= FORMAT && index >= self.first_item && ItemOutcome::read(record.get()).is_ok();
        if is_valid {
            self.count_outcome(&ArrivedOutcome { index, record: record.get().as_bytes() });
        }
        is_valid
    }

    /// Returns the number of items with an outcome.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the number of items before `end` that have an outcome.
    pub fn count_before(&self, end: u64) -> u64 {
        self.count - (end..self.end).filter(|index| self.has_outcome(*index)).count() as u64
    }

    fn has_outcome(&self, index: u64) -> bool {
        self.finished.contains(index - self.first_item)
    }

    /// Updates the counts for an outcome that is on disk, unless its item has an outcome already.
    fn count_outcome(&mut self, outcome: &ArrivedOutcome<'_>) {
        if self.has_outcome(outcome.index) {
            return;
        }

        self.finished.insert(outcome.index - self.first_item);
        self.count += 1;
        self.end = self.end.max(outcome.index + 1);
        self.has_reviews = self.has_reviews || is_reviewed(outcome.record);
    }

    /// Appends outcomes, and waits until they are on disk. Returns how many of them were new.
    ///
    /// An outcome is dropped if its item has one already, in the journal or earlier in `outcomes`.
    pub fn append(&mut self, outcomes: Vec<ArrivedOutcome<'_>>) -> io::Result<u64> {
        let mut text = Vec::new();
        let mut new_outcomes = BTreeMap::new();
        for outcome in outcomes {
            if self.has_outcome(outcome.index) {
                continue;
            }
            if let Entry::Vacant(entry) = new_outcomes.entry(outcome.index) {
                outcome.write_line(&mut text)?;
                entry.insert(outcome);
            }
        }

        if !new_outcomes.is_empty() {
            Journal::reopen(&self.path, self.bytes)?.append(&text)?;
            self.bytes += text.len() as u64;
        }

        // The counts are updated only after the write has succeeded. Otherwise a retry would drop these outcomes as
        // duplicates.
        for outcome in new_outcomes.values() {
            self.count_outcome(outcome);
        }
        Ok(new_outcomes.len() as u64)
    }

    /// Deletes the journal of a shard whose samples are written.
    pub fn remove(self) -> io::Result<()> {
        fs::remove_file(&self.path)
    }
}

/// A set of small numbers, with one bit for each.
#[derive(Default)]
struct BitSet {
    words: Vec<u64>,
}

impl BitSet {
    fn contains(&self, number: u64) -> bool {
        let (position, mask) = Self::position_and_mask(number);
        self.words.get(position).is_some_and(|word| word & mask != 0)
    }

    fn insert(&mut self, number: u64) {
        let (position, mask) = Self::position_and_mask(number);
        if self.words.len() <= position {
            self.words.resize(position + 1, 0);
        }
        self.words[position] |= mask;
    }

    fn position_and_mask(number: u64) -> (usize, u64) {
        ((number / 64) as usize, 1 << (number % 64))
    }
}

/// A journal that is open for reading. Another process may be writing it, and may delete it.
pub struct JournalFile {
    file: File,
}

/// Where a line is in its file.
struct LineSpan {
    start: u64,
    length: usize,
}

impl JournalFile {
    pub fn open(out: &Path, shard: u64) -> io::Result<Self> {
        Ok(Self { file: File::open(path_of(out, shard))? })
    }

    /// Returns the number of each item with its first outcome as JSON, in the order of the items.
    ///
    /// The outcomes are read one by one, because a shard may be larger than the memory.
    pub fn outcomes(self) -> io::Result<impl Iterator<Item = anyhow::Result<(u64, String)>> + Send> {
        let spans = self.first_line_of_each_item()?;
        Ok(spans.into_iter().map(move |(index, span)| Ok((index, self.read_record(&span)?))))
    }

    /// Returns the number of items with an outcome.
    pub fn count(&self) -> io::Result<u64> {
        Ok(self.first_line_of_each_item()?.len() as u64)
    }

    fn first_line_of_each_item(&self) -> io::Result<BTreeMap<u64, LineSpan>> {
        let mut spans = BTreeMap::new();
        let mut start = 0;
        for line in BufReader::with_capacity(READ_BUFFER_BYTES, &self.file).split(b'\n') {
            let line = line?;
            // The last line may be half written.
            if let Some((index, _)) = outcome_in(&line) {
                spans.entry(index).or_insert(LineSpan { start, length: line.len() });
            }
            start += line.len() as u64 + 1;
        }
        Ok(spans)
    }

    fn read_record(&self, span: &LineSpan) -> anyhow::Result<String> {
        let mut text = vec![0; span.length];
        self.file.read_exact_at(&mut text, span.start)?;

        let line: JournalLine<'_> = serde_json::from_slice(&text)?;
        Ok(line.record.get().to_owned())
    }
}

/// Returns the number of the item in a line of a journal, and its outcome as JSON. Returns `None` for a damaged line.
pub fn outcome_in(line: &[u8]) -> Option<(u64, &str)> {
    let JournalLine { index, record, .. } = serde_json::from_slice(line).ok()?;
    Some((index, record.get()))
}

/// Returns the shards that have a state file named `{prefix}{shard}{suffix}`, in order.
pub(super) fn shards_with_state_file(out: &Path, prefix: &str, suffix: &str) -> io::Result<Vec<u64>> {
    let shard_in_name = |name: &str| name.strip_prefix(prefix)?.strip_suffix(suffix)?.parse::<u64>().ok();

    let mut shards = Vec::new();
    for entry in fs::read_dir(state_file(out, ""))? {
        if let Some(shard) = entry?.file_name().to_str().and_then(shard_in_name) {
            shards.push(shard);
        }
    }
    shards.sort_unstable();
    Ok(shards)
}

/// Whether an outcome has a review. Searching the text is enough: JSON escapes the quotes inside a string, so the code of
/// a function cannot look like this field.
fn is_reviewed(record: &[u8]) -> bool {
    str::from_utf8(record).is_ok_and(|json| json.contains(r#""review":{"#))
}

pub fn path_of(out: &Path, shard: u64) -> PathBuf {
    state_file(out, &format!("journal-{shard:05}.jsonl"))
}
