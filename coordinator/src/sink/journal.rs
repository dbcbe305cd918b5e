//! A journal saves the outcomes of a shard until it is complete.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    fs::{self, File},
    io::{self, BufRead as _, BufReader, Write},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use records::ItemOutcome;
use runtime::{
    format::FORMAT,
    output_folder::{OutputFolder, state_file},
    saved_state::Journal,
};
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

/// Outcomes as JSON.
pub type Records = Box<dyn Iterator<Item = anyhow::Result<String>> + Send>;

/// The outcomes of a shard that have arrived. It has one outcome of each item.
pub struct ShardJournal {
    path: PathBuf,
    journal: Journal,
    /// The start and length of each item's line in the file.
    lines: BTreeMap<u64, (u64, usize)>,
    /// The number of outcomes for each set of settings.
    pub by_worker: BTreeMap<usize, u64>,
    /// Whether a model has reviewed one of its functions.
    pub has_reviews: bool,
}

impl ShardJournal {
    /// The shards that have a journal.
    pub fn shards_in(out: &Path) -> io::Result<Vec<u64>> {
        let mut shards = Vec::new();
        for entry in fs::read_dir(state_file(out, ""))? {
            let name = entry?.file_name();
            let number = name.to_str().and_then(|name| name.strip_prefix("journal-")?.strip_suffix(".jsonl"));
            shards.extend(number.and_then(|number| number.parse::<u64>().ok()));
        }
        Ok(shards)
    }

    /// Opens or creates the journal of a shard.
    pub fn open(folder: &OutputFolder, shard: u64) -> anyhow::Result<Self> {
        let path = path_of(folder.path(), shard);
        let (mut lines, mut by_worker) = (BTreeMap::new(), BTreeMap::new());
        let mut has_reviews = false;
        let journal = Journal::open(&path, |line, start| match serde_json::from_slice::<Line<'_>>(line) {
            Ok(Line { schema, index, workers, record })
                if schema <= FORMAT && ItemOutcome::read(record.get()).is_ok() =>
            {
                if let Entry::Vacant(entry) = lines.entry(index) {
                    entry.insert((start, line.len()));
                    has_reviews = has_reviews || is_reviewed(record.get().as_bytes());
                    workers.into_iter().for_each(|worker| *by_worker.entry(worker).or_default() += 1);
                }
                true
            }
            _ => false,
        })?;
        Ok(Self { path, journal, lines, by_worker, has_reviews })
    }

    /// The numbers of the items with an outcome.
    pub fn items(&self) -> impl ExactSizeIterator<Item = u64> {
        self.lines.keys().copied()
    }

    /// Appends outcomes as JSON without line breaks, and waits until they are on disk. Drops those of items that have
    /// one already. Returns how many were new.
    pub fn append<'a>(&mut self, outcomes: impl Iterator<Item = (u64, Vec<usize>, &'a [u8])>) -> io::Result<usize> {
        let (mut text, mut new, mut counted) = (Vec::new(), BTreeMap::new(), Vec::new());
        for (index, workers, record) in outcomes.filter(|(index, ..)| !self.lines.contains_key(index)) {
            if let Entry::Vacant(entry) = new.entry(index) {
                let start = text.len();
                write!(text, r#"{{"index":{index},"schema":{FORMAT},"workers":{workers:?},"record":"#)?;
                counted.extend(workers);
                self.has_reviews = self.has_reviews || is_reviewed(record);
                text.extend_from_slice(record);
                text.extend_from_slice(b"}\n");
                entry.insert((self.journal.bytes() + start as u64, text.len() - start));
            }
        }
        if !new.is_empty() {
            self.journal.append(&text)?;
        }
        counted.into_iter().for_each(|worker| *self.by_worker.entry(worker).or_default() += 1);
        let count = new.len();
        self.lines.append(&mut new);
        Ok(count)
    }

    /// The outcomes in the order of the items. They are read one by one, as a shard may be larger than the memory.
    pub fn records(&self) -> io::Result<Records> {
        Ok(read_lines(File::open(&self.path)?, self.lines.values().copied().collect()))
    }

    /// Like [`Self::records`], for a journal that another process may be writing. It changes nothing.
    pub fn peek(out: &Path, shard: u64) -> io::Result<Records> {
        let file = File::open(path_of(out, shard))?;
        let mut lines = BTreeMap::new();
        let mut start = 0;
        for line in BufReader::new(&file).split(b'\n') {
            let line = line?;
            // The last line may be half written.
            if let Ok(Line { index, .. }) = serde_json::from_slice(&line) {
                lines.entry(index).or_insert((start, line.len()));
            }
            start += line.len() as u64 + 1;
        }
        Ok(read_lines(file, lines.into_values().collect()))
    }

    /// Deletes the journal of a shard whose samples are written.
    pub fn remove(self) -> io::Result<()> {
        fs::remove_file(&self.path)
    }
}

/// A quote inside a JSON string is escaped, so no code can look like this field.
fn is_reviewed(record: &[u8]) -> bool {
    str::from_utf8(record).is_ok_and(|json| json.contains(r#""review":{"#))
}

fn path_of(out: &Path, shard: u64) -> PathBuf {
    state_file(out, &format!("journal-{shard:05}.jsonl"))
}

/// The records in the lines with these starts and lengths.
fn read_lines(file: File, lines: Vec<(u64, usize)>) -> Records {
    Box::new(lines.into_iter().map(move |(start, length)| {
        let mut line = vec![0; length];
        file.read_exact_at(&mut line, start)?;
        Ok(serde_json::from_slice::<Line<'_>>(&line)?.record.get().to_owned())
    }))
}
