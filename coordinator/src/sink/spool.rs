//! Holds the collector's rejections until their shard is written.
//!
//! Collecting again gives them again. So they pass through no queue, nothing waits for the disk, and each start deletes them.
//! A shard has one file, with a zstd frame for each few hundred rejections.

use std::{
    collections::BTreeMap,
    fs::{self, File, OpenOptions},
    io::{self, BufRead as _, BufReader, ErrorKind, Write as _},
    path::{Path, PathBuf},
    sync::Arc,
};

use parking_lot::{Mutex, MutexGuard};
use records::{RawRejection, Rejection, message::ItemKey};
use runtime::{folder_guard::exit_if_lost, output_folder::state_file};

const PREFIX: &str = "rejections-";
const SUFFIX: &str = ".jsonl.zst";
/// The quickest levels are below 0.
const COMPRESSION_LEVEL: i32 = -1;

/// A line: the number of the item, its key, and the rejection.
pub type Spooled = (u64, ItemKey, RawRejection);

/// The spooled rejections of a run. Clones share them.
#[derive(Clone)]
pub struct Spool {
    out: PathBuf,
    counts: Arc<Mutex<Counts>>,
}

#[derive(Default)]
struct Counts {
    /// For each shard, the rejections in its file, and the most that it is known to have.
    by_shard: BTreeMap<u64, (u64, u64)>,
    known: u64,
}

impl Counts {
    fn raise(&mut self, shard: u64, added: u64, expected: u64) {
        let (spooled, known) = self.by_shard.entry(shard).or_default();
        *spooled += added;
        let more = expected.max(*spooled).saturating_sub(*known);
        *known += more;
        self.known += more;
    }
}

/// Rejections of one shard that are not in its file yet.
#[derive(Default)]
pub struct Lines {
    text: Vec<u8>,
    count: u64,
}

impl Lines {
    pub fn add(&mut self, index: u64, key: ItemKey, rejection: &Rejection) -> serde_json::Result<()> {
        serde_json::to_writer(&mut self.text, &(index, key, rejection))?;
        self.text.push(b'\n');
        self.count += 1;
        Ok(())
    }

    pub fn bytes(&self) -> usize {
        self.text.len()
    }
}

impl Spool {
    /// Leaves the files of an earlier process for commands that look at the run, until [`Self::clear`].
    pub fn new(out: &Path) -> Self {
        Self { out: out.to_owned(), counts: Arc::default() }
    }

    fn counts(&self) -> MutexGuard<'_, Counts> {
        self.counts.lock()
    }

    /// Deletes all files. What [`Self::expect`] was told still holds.
    pub fn clear(&self) -> io::Result<()> {
        self.counts().by_shard.values_mut().for_each(|(spooled, _)| *spooled = 0);
        shards_in(&self.out)?.into_iter().try_for_each(|shard| fs::remove_file(path_of(&self.out, shard)))
    }

    /// Like [`Self::clear`], if the items get other numbers.
    pub fn forget(&self) -> io::Result<()> {
        *self.counts() = Counts::default();
        self.clear()
    }

    /// Notes how many rejections an earlier process has found in a shard.
    pub fn expect(&self, shard: u64, count: u64) {
        self.counts().raise(shard, 0, count);
    }

    /// Number of rejections in the file of a shard.
    pub fn count(&self, shard: u64) -> u64 {
        self.counts().by_shard.get(&shard).map_or(0, |(spooled, _)| *spooled)
    }

    /// Number of rejections in unwritten shards, also of those that have to be collected again.
    pub fn known(&self) -> u64 {
        self.counts().known
    }

    /// If this fails, the file is as before.
    pub fn append(&self, shard: u64, lines: &Lines) -> io::Result<()> {
        let path = path_of(&self.out, shard);
        exit_if_lost(&path);
        let frame = zstd::bulk::compress(&lines.text, COMPRESSION_LEVEL)?;
        let mut file = OpenOptions::new().append(true).create(true).open(path)?;
        let bytes = file.metadata()?.len();
        file.write_all(&frame).or_else(|error| file.set_len(bytes).and(Err(error)))?;
        self.counts().raise(shard, lines.count, 0);
        Ok(())
    }

    /// Deletes the file of a shard that is written.
    pub fn remove(&self, shard: u64) -> io::Result<()> {
        let counts = &mut *self.counts();
        counts.known -= counts.by_shard.remove(&shard).map_or(0, |(_, known)| known);
        match fs::remove_file(path_of(&self.out, shard)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }
}

/// The shards that have a file.
pub fn shards_in(out: &Path) -> io::Result<Vec<u64>> {
    super::journal::numbers_in(out, PREFIX, SUFFIX)
}

/// The rejections of a shard in order. If the file is still being written, the last one may be an error.
pub fn read(out: &Path, shard: u64) -> io::Result<impl Iterator<Item = anyhow::Result<Spooled>> + Send + use<>> {
    let lines = BufReader::new(zstd::Decoder::new(File::open(path_of(out, shard))?)?).lines();
    Ok(lines.map(|line| Ok(serde_json::from_str(&line?)?)))
}

fn path_of(out: &Path, shard: u64) -> PathBuf {
    state_file(out, &format!("{PREFIX}{shard:05}{SUFFIX}"))
}
