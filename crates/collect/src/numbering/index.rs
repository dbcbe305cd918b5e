//! What the collector remembers of earlier rows and functions.
//!
//! The index has two maps. For each hash, it has a list of the numbers of the rows or items with that hash. For the
//! number of an item, it can have a record, which is bytes of the caller's choice. New entries stay in memory until the
//! next checkpoint moves them to `disk`.
//!
//! Each entry has the number of the row or item that made it, and only later rows and items see it. So it does no harm
//! if the index already has entries beyond a collector's position, and the collector finds the same items from
//! whichever checkpoint it starts.

mod bands;
pub(crate) mod disk;

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::Context;
use foldhash::HashMap;
use parking_lot::Mutex;
use records::SkippedRows;
use runtime::saved_state::{self, Journal};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use self::{bands::BandFilter, disk::DiskMaps};
use crate::{Progress, reading::location::Position};

/// A checkpoint comes after about this many items. Their entries take up to 150 MB.
const CHECKPOINT_ITEMS: u64 = 40_000;
/// The size of each number in a list.
const NUMBER_BYTES: usize = 5;
/// At each checkpoint, a resumed run loads this many saved bands into its [`BandFilter`]. Loading all of them at once
/// would delay its start by minutes.
const BANDS_PER_CHECKPOINT: usize = 8_000_000;
const CHECKPOINTS_FILE: &str = "checkpoints.jsonl";
const MAPS_FOLDER: &str = "maps";

/// The key of a list: one byte for the [`Kind`], and then the hash.
type ListKey = [u8; 9];

/// What a hash stands for.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    /// An id, which must be unique.
    Id,
    /// The code of a function with its context. Duplicates have the same one.
    Fingerprint,
    /// A function without its names, numbers and texts. Equal shapes belong in the same split of `--validation`.
    Shape,
    /// A band of a function's MinHash signature.
    Band,
}

impl Kind {
    fn key(self, hash: u64) -> ListKey {
        let mut key = [0; 9];
        key[0] = self as u8;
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
pub struct Index {
    state: Arc<Mutex<IndexState>>,
}

#[derive(Default)]
struct IndexState {
    /// The lists that have changed since the last checkpoint.
    lists: HashMap<ListKey, Vec<u8>>,
    /// The records that are new since the last checkpoint.
    records: HashMap<u64, Vec<u8>>,
    /// `None` before the first checkpoint.
    disk: Option<DiskMaps>,
    bands: BandFilter,
    /// Where the index is saved. An index that was not opened in a folder gets a temporary one at its first checkpoint.
    folder: Option<PathBuf>,
    /// Deletes the temporary folder. This field stands after `disk`, so that the maps are closed first.
    temporary: Option<TempDir>,
    checkpoints: Vec<Checkpoint>,
    /// The number of items between checkpoints.
    interval: u64,
    is_removed: bool,
    progress: Progress,
}

impl Default for Index {
    /// Creates an index that ends with the process. If it grows large, it uses a folder in `TMPDIR`.
    fn default() -> Self {
        Self::of_state(IndexState { interval: CHECKPOINT_ITEMS, ..IndexState::default() })
    }
}

impl Index {
    fn of_state(state: IndexState) -> Self {
        Self { state: Arc::new(Mutex::new(state)) }
    }

    /// Opens the index in a folder. `owner` identifies the corpus, the settings and the program. If the folder has the
    /// index of another owner, that index is deleted, because it can be made again.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn open(folder: &Path, owner: &str) -> anyhow::Result<Self> {
        let owner_folder = folder.join(&blake3::hash(owner.as_bytes()).to_hex()[..16]);
        let checkpoints_file = owner_folder.join(CHECKPOINTS_FILE);
        let mut state = IndexState { interval: CHECKPOINT_ITEMS, ..IndexState::default() };

        if checkpoints_file.exists() {
            let (_, checkpoints) = Journal::open_records(&checkpoints_file)?;
            state.checkpoints = checkpoints;

            let disk = DiskMaps::open(&owner_folder.join(MAPS_FOLDER))
                .with_context(|| format!("opening {}, which you can delete", folder.display()))?;
            state.disk = Some(disk);
        } else if folder.exists() {
            fs::remove_dir_all(folder).with_context(|| format!("deleting {}", folder.display()))?;
        }

        state.folder = Some(owner_folder);
        Ok(Self::of_state(state))
    }

    /// Sets the number of items between checkpoints.
    pub fn with_interval(self, items: u64) -> Self {
        self.state.lock().interval = items;
        self
    }

    pub(crate) fn interval(&self) -> u64 {
        self.state.lock().interval
    }

    /// Deletes the index. No collector may use it afterwards.
    ///
    /// # Errors
    /// Its folder cannot be deleted.
    pub fn remove(&self) -> std::io::Result<()> {
        let mut state = self.state.lock();
        let owner_folder = state.folder.take().filter(|folder| folder.exists());
        let is_temporary = state.temporary.is_some();

        // This closes the maps, and deletes a temporary folder.
        *state = IndexState { is_removed: true, ..IndexState::default() };

        // The parent is the folder that `open` was given.
        if !is_temporary && let Some(folder) = owner_folder.as_deref().and_then(Path::parent) {
            fs::remove_dir_all(folder)?;
        }
        Ok(())
    }

    /// How far the latest collector is.
    pub fn progress(&self) -> Progress {
        self.state.lock().progress
    }

    pub(crate) fn set_progress(&self, progress: Progress) {
        self.state.lock().progress = progress;
    }

    /// Returns a copy of the list of a hash. It is empty if the hash is new.
    pub(crate) fn list(&self, kind: Kind, hash: u64) -> anyhow::Result<List> {
        let key = kind.key(hash);
        let state = self.state.lock();

        if let Some(bytes) = state.lists.get(&key) {
            return Ok(List { key, bytes: bytes.clone() });
        }
        if let Some(disk) = &state.disk
            && state.bands.may_have(&key)
            && let Some(bytes) = disk.lists.get(key)?
        {
            return Ok(List { key, bytes: bytes.to_vec() });
        }
        Ok(List { key, bytes: Vec::new() })
    }

    /// Adds a number to a list and stores the list, unless it already has this number or a later one.
    pub(crate) fn append(&self, mut list: List, number: u64) {
        let is_new = list.numbers().next_back().is_none_or(|last| last < number);
        if is_new {
            list.bytes.extend_from_slice(&number.to_le_bytes()[..NUMBER_BYTES]);
            self.state.lock().lists.insert(list.key, list.bytes);
        }
    }

    /// Returns the first number before `number` that has this hash. If there is none, this adds `number` to the list of
    /// the hash.
    pub(crate) fn find_or_add(&self, kind: Kind, hash: u64, number: u64) -> anyhow::Result<Option<u64>> {
        let list = self.list(kind, hash)?;
        let earlier = list.before(number).next();

        if earlier.is_none() {
            self.append(list, number);
        }
        Ok(earlier)
    }

    /// Returns the record of an item. Fails if the item has none.
    pub(crate) fn record(&self, item: u64) -> anyhow::Result<Vec<u8>> {
        let state = self.state.lock();

        if let Some(record) = state.records.get(&item) {
            return Ok(record.clone());
        }
        if let Some(disk) = &state.disk
            && let Some(record) = disk.records.get(item.to_be_bytes())?
        {
            return Ok(record.to_vec());
        }
        anyhow::bail!("the index lacks item {item}")
    }

    /// Stores the record of an item, unless a checkpoint has already saved it.
    pub(crate) fn set_record(&self, item: u64, record: Vec<u8>) {
        let mut state = self.state.lock();
        let is_saved = state.checkpoints.last().is_some_and(|last| item < last.entries());

        if !is_saved {
            state.records.insert(item, record);
        }
    }

    /// Returns the last checkpoint from which a collector finds this item, and also the functions that `--exclude`
    /// leaves out right before it. Without such a checkpoint, this is the start of the input.
    pub(crate) fn checkpoint_before(&self, item: u64) -> Checkpoint {
        // A checkpoint whose next item is below `item` is always early enough. A checkpoint whose next item is exactly
        // `item` may already be past some of the excluded functions. Such a checkpoint is used only if no function has
        // been excluded before it, in which case `entries()` equals `items`.
        let is_early_enough = |checkpoint: &&Checkpoint| checkpoint.items < item || checkpoint.entries() <= item;

        self.state.lock().checkpoints.iter().rfind(is_early_enough).copied().unwrap_or_default()
    }

    /// Moves the new entries to disk and saves this checkpoint, if enough entries were made since the last one.
    pub(crate) fn offer(&self, checkpoint: Checkpoint) -> anyhow::Result<()> {
        let mut state = self.state.lock();
        let saved_entries = state.checkpoints.last().map_or(0, Checkpoint::entries);
        if state.is_removed || checkpoint.entries() < saved_entries + state.interval {
            return Ok(());
        }

        let folder = state.ensure_folder()?;
        state.save(&folder, checkpoint).with_context(|| format!("writing the index to {}", folder.display()))
    }
}

impl IndexState {
    /// Returns the folder of the index. If there is none yet, a temporary folder is created.
    fn ensure_folder(&mut self) -> std::io::Result<PathBuf> {
        if let Some(folder) = &self.folder {
            return Ok(folder.clone());
        }

        let temporary = TempDir::with_prefix("case2code-index-")?;
        let folder = temporary.path().to_owned();
        self.temporary = Some(temporary);
        self.folder = Some(folder.clone());
        Ok(folder)
    }

    /// Moves all entries from memory to disk, and then adds the checkpoint to the file of checkpoints.
    fn save(&mut self, folder: &Path, checkpoint: Checkpoint) -> anyhow::Result<()> {
        let disk = match &mut self.disk {
            Some(disk) => disk,
            None => self.disk.insert(DiskMaps::open(&folder.join(MAPS_FOLDER))?),
        };

        self.bands.catch_up(&disk.lists, BANDS_PER_CHECKPOINT)?;
        for key in self.lists.keys() {
            self.bands.add(key);
        }

        // The numbers in lists refer to records, so the records are written first.
        disk::add(&disk.records, self.records.drain().map(|(item, record)| (item.to_be_bytes(), record)))?;
        disk::add(&disk.lists, self.lists.drain())?;

        self.checkpoints.push(checkpoint);
        let mut lines = String::new();
        for checkpoint in &self.checkpoints {
            lines += &serde_json::to_string(checkpoint)?;
            lines.push('\n');
        }
        saved_state::replace(&folder.join(CHECKPOINTS_FILE), lines.as_bytes())
    }
}

/// The numbers of the rows or items that have a hash, in ascending order.
pub(crate) struct List {
    key: ListKey,
    /// [`NUMBER_BYTES`] for each number, in little-endian order.
    bytes: Vec<u8>,
}

impl List {
    fn numbers(&self) -> impl DoubleEndedIterator<Item = u64> {
        let read_number =
            |bytes: &[u8; NUMBER_BYTES]| bytes.iter().rev().fold(0, |number, byte| (number << 8) | u64::from(*byte));
        self.bytes.as_chunks().0.iter().map(read_number)
    }

    /// The numbers in the list that are smaller than `limit`.
    pub fn before(&self, limit: u64) -> impl Iterator<Item = u64> {
        self.numbers().take_while(move |number| *number < limit)
    }
}
