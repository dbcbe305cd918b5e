//! A journal saves the outcomes of a shard until it is complete.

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

/// A line of a journal, as it is read back.
#[derive(Deserialize)]
struct Line<'a> {
    /// The format version. It may be missing.
    #[serde(default)]
    schema: u64,
    /// The number of the item in the run.
    index: u64,
    /// The numbers of the settings of its workers.
    #[serde(default)]
    workers: Vec<usize>,
    #[serde(borrow)]
    record: &'a RawValue,
}

/// The outcomes of a shard that have arrived. It has one outcome of each item.
///
/// With batches, all shards of a run are open. So this holds no open file, and one bit for each item.
pub struct ShardJournal {
    path: PathBuf,
    /// Length of the file without a write that failed halfway.
    bytes: u64,
    first_item: u64,
    has_outcome: Vec<u64>,
    count: u64,
    /// The number after the last item with an outcome.
    pub end: u64,
    /// The number of outcomes for each set of settings.
    pub by_worker: BTreeMap<usize, u64>,
    /// Whether a model has reviewed one of its functions.
    pub has_reviews: bool,
}

impl ShardJournal {
    /// The shards that have a journal.
    pub fn shards_in(out: &Path) -> io::Result<Vec<u64>> {
        numbers_in(out, "journal-", ".jsonl")
    }

    /// Opens or creates the journal of a shard.
    pub fn open(out: &Path, shard: u64, first_item: u64) -> anyhow::Result<Self> {
        let path = path_of(out, shard);
        let mut own = Self {
            path: path.clone(),
            bytes: 0,
            first_item,
            has_outcome: Vec::new(),
            count: 0,
            end: 0,
            by_worker: BTreeMap::new(),
            has_reviews: false,
        };
        let journal = Journal::open(&path, |line, _| match serde_json::from_slice::<Line<'_>>(line) {
            Ok(Line { schema, index, workers, record })
                if schema <= FORMAT && index >= first_item && ItemOutcome::read(record.get()).is_ok() =>
            {
                own.note(index, &workers, record.get().as_bytes());
                true
            }
            _ => false,
        })?;
        Ok(Self { bytes: journal.bytes(), ..own })
    }

    /// Number of items with an outcome.
    pub fn count(&self) -> u64 {
        self.count
    }

    fn place_of(&self, item: u64) -> (usize, u64) {
        let offset = item - self.first_item;
        ((offset / 64) as usize, 1 << (offset % 64))
    }

    fn has(&self, item: u64) -> bool {
        let (word, bit) = self.place_of(item);
        self.has_outcome.get(word).is_some_and(|word| word & bit != 0)
    }

    fn note(&mut self, item: u64, workers: &[usize], record: &[u8]) {
        if self.has(item) {
            return;
        }
        let (word, bit) = self.place_of(item);
        self.has_outcome.resize(self.has_outcome.len().max(word + 1), 0);
        self.has_outcome[word] |= bit;
        self.count += 1;
        self.end = self.end.max(item + 1);
        self.has_reviews = self.has_reviews || is_reviewed(record);
        workers.iter().for_each(|worker| *self.by_worker.entry(*worker).or_default() += 1);
    }

    /// Appends outcomes as JSON without line breaks, and waits until they are on disk. Drops those of items that have
    /// one already. Returns how many were new.
    pub fn append<'a>(&mut self, outcomes: impl Iterator<Item = (u64, Vec<usize>, &'a [u8])>) -> io::Result<u64> {
        let (mut text, mut new) = (Vec::new(), BTreeMap::new());
        for (index, workers, record) in outcomes.filter(|(index, ..)| !self.has(*index)) {
            if let Entry::Vacant(entry) = new.entry(index) {
                write!(text, r#"{{"index":{index},"schema":{FORMAT},"workers":{workers:?},"record":"#)?;
                text.extend_from_slice(record);
                text.extend_from_slice(b"}\n");
                entry.insert((workers, record));
            }
        }
        if !new.is_empty() {
            Journal::reopen(&self.path, self.bytes)?.append(&text)?;
            self.bytes += text.len() as u64;
        }
        new.iter().for_each(|(index, (workers, record))| self.note(*index, workers, record));
        Ok(new.len() as u64)
    }

    /// Deletes the journal of a shard whose samples are written.
    pub fn remove(self) -> io::Result<()> {
        fs::remove_file(&self.path)
    }
}

/// A journal that is open for reading. Another process may be writing it, and may delete it.
pub struct JournalFile(File);

impl JournalFile {
    pub fn open(out: &Path, shard: u64) -> io::Result<Self> {
        File::open(path_of(out, shard)).map(Self)
    }

    /// The first outcome of each item as JSON, in the order of their numbers. They are read one by one, as a shard may be
    /// larger than the memory.
    pub fn outcomes(self) -> io::Result<impl Iterator<Item = anyhow::Result<(u64, String)>> + Send> {
        let (Self(file), mut places, mut start) = (self, BTreeMap::new(), 0);
        for line in BufReader::with_capacity(1 << 20, &file).split(b'\n') {
            let line = line?;
            // The last line may be half written.
            if let Some((index, _)) = outcome_in(&line) {
                places.entry(index).or_insert((start, line.len()));
            }
            start += line.len() as u64 + 1;
        }
        Ok(places.into_iter().map(move |(index, (start, length))| {
            let mut line = vec![0; length];
            file.read_exact_at(&mut line, start)?;
            Ok((index, serde_json::from_slice::<Line<'_>>(&line)?.record.get().to_owned()))
        }))
    }
}

/// The number of the item in a line of a journal, and its outcome. `None` if the line is damaged.
pub fn outcome_in(line: &[u8]) -> Option<(u64, &str)> {
    let Line { index, record, .. } = serde_json::from_slice(line).ok()?;
    Some((index, record.get()))
}

/// The numbers in the names of some files in the state, in order.
pub(super) fn numbers_in(out: &Path, prefix: &str, suffix: &str) -> io::Result<Vec<u64>> {
    let mut numbers = Vec::new();
    for entry in fs::read_dir(state_file(out, ""))? {
        let name = entry?.file_name();
        let number = name.to_str().and_then(|name| name.strip_prefix(prefix)?.strip_suffix(suffix));
        numbers.extend(number.and_then(|number| number.parse::<u64>().ok()));
    }
    numbers.sort_unstable();
    Ok(numbers)
}

/// A quote inside a JSON string is escaped, so no code can look like this field.
fn is_reviewed(record: &[u8]) -> bool {
    str::from_utf8(record).is_ok_and(|json| json.contains(r#""review":{"#))
}

pub fn path_of(out: &Path, shard: u64) -> PathBuf {
    state_file(out, &format!("journal-{shard:05}.jsonl"))
}
