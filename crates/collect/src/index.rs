//! What the collector remembers of earlier rows and functions. New entries are in memory until the next checkpoint.
//!
//! Each entry has the number of the row or item that made it, and only later ones see it. So the index may be ahead of
//! a collector, which finds the same items from whichever checkpoint it starts.

mod bands;
pub(crate) mod disk;

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::Context;
use foldhash::HashMap;
use parking_lot::{Mutex, MutexGuard};
use records::SkippedRows;
use runtime::saved_state::{self, Journal};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use self::{bands::BandFilter, disk::Disk};
use crate::{Progress, location::Position};

/// A checkpoint comes after about this many items. Their entries take up to 150 MB.
const CHECKPOINT_ITEMS: u64 = 40_000;
const NUMBER_BYTES: usize = 5;
/// A resumed run reads so many saved bands at each checkpoint. Reading all at once would delay its start by minutes.
const BANDS_PER_CHECKPOINT: usize = 8_000_000;

/// A kind and a hash.
type Key = [u8; 9];

/// What a hash stands for.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    Id,
    Fingerprint,
    Shape,
    Band,
}

impl Kind {
    fn key(self, hash: u64) -> Key {
        let mut key = [self as u8; 9];
        key[1..].copy_from_slice(&hash.to_be_bytes());
        key
    }
}

/// A place between two rows or files, from which a collector can go on.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Checkpoint {
    pub position: Position,
    /// The number of the next item.
    pub items: u64,
    /// How many functions `--exclude` has left out. They have numbers in the index too, so that their copies are found.
    #[serde(default)]
    pub left_out: u64,
    pub accepted: u64,
    pub skipped: SkippedRows,
}

impl Checkpoint {
    /// The number of the next entry in the index.
    fn entries(&self) -> u64 {
        self.items + self.left_out
    }
}

/// The index of one corpus with one set of settings. Clones share it.
#[derive(Clone)]
pub struct Index(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    lists: HashMap<Key, Vec<u8>>,
    records: HashMap<u64, Vec<u8>>,
    /// `None` before the first checkpoint.
    disk: Option<Disk>,
    bands: BandFilter,
    folder: Option<PathBuf>,
    /// Dropped after `disk`.
    temporary: Option<TempDir>,
    checkpoints: Vec<Checkpoint>,
    interval: u64,
    is_removed: bool,
    progress: Progress,
}

impl Default for Index {
    /// An index that ends with the process. A large one uses a folder in `TMPDIR`.
    fn default() -> Self {
        Self(Arc::new(Mutex::new(State { interval: CHECKPOINT_ITEMS, ..State::default() })))
    }
}

impl Index {
    /// Opens the index in a folder. `owner` identifies the corpus, the settings and the program. The index of another
    /// owner is deleted, because it can be made again.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn open(folder: &Path, owner: &str) -> anyhow::Result<Self> {
        let (own, index) = (folder.join(&blake3::hash(owner.as_bytes()).to_hex()[..16]), Self::default());
        let mut state = index.lock();
        if own.join("checkpoints.jsonl").exists() {
            state.checkpoints = Journal::open_records(&own.join("checkpoints.jsonl"))?.1;
            let opened = Disk::open(&own.join("maps"));
            state.disk = Some(opened.with_context(|| format!("opening {}, which you can delete", folder.display()))?);
        } else if folder.exists() {
            fs::remove_dir_all(folder).with_context(|| format!("deleting {}", folder.display()))?;
        }
        state.folder = Some(own);
        drop(state);
        Ok(index)
    }

    /// Sets the number of items between checkpoints.
    pub fn with_interval(self, items: u64) -> Self {
        self.lock().interval = items;
        self
    }

    pub(crate) fn interval(&self) -> u64 {
        self.lock().interval
    }

    /// Whether there is a checkpoint that is not after this item.
    pub fn has_checkpoint_before(&self, item: u64) -> bool {
        self.checkpoint_before(item).items > 0
    }

    /// Deletes the index. No collector may use it afterwards.
    ///
    /// # Errors
    /// Its folder cannot be deleted.
    pub fn remove(&self) -> std::io::Result<()> {
        let mut state = self.lock();
        let folder = state.folder.take().filter(|folder| folder.exists() && state.temporary.is_none());
        *state = State { is_removed: true, ..State::default() };
        folder.as_deref().and_then(Path::parent).map_or(Ok(()), fs::remove_dir_all)
    }

    /// How far the latest collector is.
    pub fn progress(&self) -> Progress {
        self.lock().progress
    }

    pub(crate) fn set_progress(&self, progress: Progress) {
        self.lock().progress = progress;
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        // No code panics while it holds the lock.
        self.0.lock()
    }

    /// The list of a hash.
    pub(crate) fn list(&self, kind: Kind, hash: u64) -> anyhow::Result<List> {
        let (key, state) = (kind.key(hash), self.lock());
        let bytes = match (state.lists.get(&key), &state.disk) {
            (Some(bytes), _) => bytes.clone(),
            (None, Some(disk)) if state.bands.may_have(&key) => {
                disk.lists.get(key)?.map_or_else(Vec::new, |bytes| bytes.to_vec())
            }
            (None, _) => Vec::new(),
        };
        Ok(List { key, bytes })
    }

    /// Adds a number to a list, unless it has this or a later one.
    pub(crate) fn append(&self, mut list: List, number: u64) {
        if list.numbers().next_back().is_none_or(|last| last < number) {
            list.bytes.extend_from_slice(&number.to_le_bytes()[..NUMBER_BYTES]);
            self.lock().lists.insert(list.key, list.bytes);
        }
    }

    /// The number that had this hash before `number`. If there is none, `number` has it from now on.
    pub(crate) fn claim(&self, kind: Kind, hash: u64, number: u64) -> anyhow::Result<Option<u64>> {
        let list = self.list(kind, hash)?;
        let earlier = list.before(number).next();
        if earlier.is_none() {
            self.append(list, number);
        }
        Ok(earlier)
    }

    pub(crate) fn record(&self, item: u64) -> anyhow::Result<Vec<u8>> {
        let state = self.lock();
        let record = match (state.records.get(&item), &state.disk) {
            (Some(record), _) => Some(record.clone()),
            (None, Some(disk)) => disk.records.get(item.to_be_bytes())?.map(|record| record.to_vec()),
            (None, None) => None,
        };
        record.with_context(|| format!("the index lacks item {item}"))
    }

    pub(crate) fn set_record(&self, item: u64, record: Vec<u8>) {
        let mut state = self.lock();
        if state.checkpoints.last().is_none_or(|last| last.entries() <= item) {
            state.records.insert(item, record);
        }
    }

    /// The last checkpoint that is not after this item, nor after the finished functions just before it.
    pub(crate) fn checkpoint_before(&self, item: u64) -> Checkpoint {
        let is_before = |checkpoint: &&Checkpoint| checkpoint.items < item || checkpoint.entries() <= item;
        self.lock().checkpoints.iter().rfind(is_before).copied().unwrap_or_default()
    }

    /// Moves the new entries to disk and notes the checkpoint, if the last one is long enough ago.
    pub(crate) fn offer(&self, checkpoint: Checkpoint) -> anyhow::Result<()> {
        let state = &mut *self.lock();
        let last = state.checkpoints.last().map_or(0, Checkpoint::entries);
        if state.is_removed || checkpoint.entries() < last + state.interval {
            return Ok(());
        }
        let folder = match &state.folder {
            Some(folder) => folder.clone(),
            None => {
                let temporary = state.temporary.insert(TempDir::with_prefix("case2code-index-")?);
                state.folder.insert(temporary.path().to_owned()).clone()
            }
        };
        state.save(&folder, checkpoint).with_context(|| format!("writing the index to {}", folder.display()))
    }
}

impl State {
    fn save(&mut self, folder: &Path, checkpoint: Checkpoint) -> anyhow::Result<()> {
        let disk = match &mut self.disk {
            Some(disk) => disk,
            none => none.insert(Disk::open(&folder.join("maps"))?),
        };
        self.bands.catch_up(&disk.lists, BANDS_PER_CHECKPOINT)?;
        self.lists.keys().for_each(|key| self.bands.add(key));
        // Lists name records, so those come first.
        disk::add(&disk.records, self.records.drain().map(|(item, record)| (item.to_be_bytes(), record)))?;
        disk::add(&disk.lists, self.lists.drain())?;
        self.checkpoints.push(checkpoint);
        let lines = self.checkpoints.iter().map(|it| serde_json::to_string(it).map(|line| line + "\n"));
        saved_state::replace(&folder.join("checkpoints.jsonl"), lines.collect::<Result<String, _>>()?.as_bytes())
    }
}

/// The numbers that have a hash, in ascending order.
pub(crate) struct List {
    key: Key,
    bytes: Vec<u8>,
}

impl List {
    fn numbers(&self) -> impl DoubleEndedIterator<Item = u64> {
        let number = |bytes: &[u8]| bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte));
        self.bytes.chunks_exact(NUMBER_BYTES).map(number)
    }

    pub fn before(&self, number: u64) -> impl Iterator<Item = u64> {
        self.numbers().take_while(move |it| *it < number)
    }
}
