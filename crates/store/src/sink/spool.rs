//! The *spool* holds the collector's rejections on disk until their shard is written.
//!
//! Collecting the input again gives the same rejections at no cost. So the rejections do not go through a queue, their
//! files are not synced to disk, and the files are deleted each time the run starts. A shard has one file, with a zstd
//! frame for every few hundred rejections.

use std::{
    collections::BTreeMap,
    fs::{self, File, OpenOptions},
    io::{self, BufRead as _, BufReader, ErrorKind, Write as _},
    path::{Path, PathBuf},
    sync::Arc,
};

use parking_lot::Mutex;
use records::{RawRejection, Rejection, message::ItemKey};
use runtime::{folder_guard::exit_if_lost, output_folder::state_file};

use super::journal::shards_with_state_file;

const PREFIX: &str = "rejections-";
const SUFFIX: &str = ".jsonl.zst";
/// The quickest levels of zstd are below 0.
const COMPRESSION_LEVEL: i32 = -1;

/// A line of a spool file: the number of the item, its key, and the rejection.
pub type SpooledRejection = (u64, ItemKey, RawRejection);

/// The spooled rejections of a run. Clones share them.
#[derive(Clone)]
pub struct Spool {
    out: PathBuf,
    counts: Arc<Mutex<SpoolCounts>>,
}

#[derive(Default)]
struct SpoolCounts {
    by_shard: BTreeMap<u64, ShardRejections>,
    /// The sum of [`ShardRejections::known`] over all shards.
    total_known: u64,
}

#[derive(Default)]
struct ShardRejections {
    /// The number of rejections in the shard's file.
    in_file: u64,
    /// The number of rejections that the shard is known to have. After a restart, they are not all in the file yet.
    known: u64,
}

impl SpoolCounts {
    fn add_to_file(&mut self, shard: u64, added: u64) {
        let rejections = self.by_shard.entry(shard).or_default();
        rejections.in_file += added;

        let in_file = rejections.in_file;
        self.raise_known(shard, in_file);
    }

    /// Notes that a shard has at least `count` rejections.
    fn raise_known(&mut self, shard: u64, count: u64) {
        let rejections = self.by_shard.entry(shard).or_default();
        let increase = count.saturating_sub(rejections.known);
        rejections.known += increase;
        self.total_known += increase;
    }
}

/// Rejections of one shard that are not in its file yet.
#[derive(Default)]
pub struct RejectionLines {
    text: Vec<u8>,
    count: u64,
}

impl RejectionLines {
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
    /// Creates an empty spool. The files of an earlier process stay until [`Self::clear`], so that commands that look at
    /// the run can still read them.
    pub fn new(out: &Path) -> Self {
        Self { out: out.to_owned(), counts: Arc::default() }
    }

    /// Deletes all files, but remembers how many rejections each shard is known to have.
    pub fn clear(&self) -> io::Result<()> {
        for rejections in self.counts.lock().by_shard.values_mut() {
            rejections.in_file = 0;
        }

        for shard in shards_in(&self.out)? {
            fs::remove_file(path_of(&self.out, shard))?;
        }
        Ok(())
    }

    /// Deletes all files and all counts. This is needed when the items get other numbers.
    pub fn forget(&self) -> io::Result<()> {
        *self.counts.lock() = SpoolCounts::default();
        self.clear()
    }

    /// Notes how many rejections an earlier process has found in a shard.
    pub fn expect(&self, shard: u64, count: u64) {
        self.counts.lock().raise_known(shard, count);
    }

    /// Returns the number of rejections in the file of a shard.
    pub fn count(&self, shard: u64) -> u64 {
        self.counts.lock().by_shard.get(&shard).map_or(0, |rejections| rejections.in_file)
    }

    /// Returns the number of rejections in unwritten shards, including those that have to be collected again.
    pub fn known(&self) -> u64 {
        self.counts.lock().total_known
    }

    /// Appends rejections to the file of a shard. If this fails, the file is as it was before.
    pub fn append(&self, shard: u64, lines: &RejectionLines) -> io::Result<()> {
        let path = path_of(&self.out, shard);
        exit_if_lost(&path);

        let frame = zstd::bulk::compress(&lines.text, COMPRESSION_LEVEL)?;
        let mut file = OpenOptions::new().append(true).create(true).open(path)?;
        let length_before = file.metadata()?.len();
        if let Err(error) = file.write_all(&frame) {
            file.set_len(length_before)?;
            return Err(error);
        }

        self.counts.lock().add_to_file(shard, lines.count);
        Ok(())
    }

    /// Deletes the file and the counts of a shard that is written.
    pub fn remove(&self, shard: u64) -> io::Result<()> {
        let mut counts = self.counts.lock();
        if let Some(rejections) = counts.by_shard.remove(&shard) {
            counts.total_known -= rejections.known;
        }

        match fs::remove_file(path_of(&self.out, shard)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }
}

/// Returns the shards that have a spool file, in order.
pub fn shards_in(out: &Path) -> io::Result<Vec<u64>> {
    shards_with_state_file(out, PREFIX, SUFFIX)
}

/// Reads the rejections of a shard in order. If the file is still being written, the last result may be an error.
pub fn read(
    out: &Path,
    shard: u64,
) -> io::Result<impl Iterator<Item = anyhow::Result<SpooledRejection>> + Send + use<>> {
    let file = File::open(path_of(out, shard))?;
    let lines = BufReader::new(zstd::Decoder::new(file)?).lines();
    Ok(lines.map(|line| Ok(serde_json::from_str(&line?)?)))
}

fn path_of(out: &Path, shard: u64) -> PathBuf {
    state_file(out, &format!("{PREFIX}{shard:05}{SUFFIX}"))
}
