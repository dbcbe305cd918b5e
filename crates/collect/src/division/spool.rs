//! The spool keeps the items of a part on disk, so that the part reads and parses its files only once.
//!
//! It consists of numbered *segments*. Each is a file of compressed JSON Lines, with one line for each item.

use std::{
    fs::File,
    io::{BufRead, BufReader, BufWriter, Write},
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use records::{Function, Rejection, SkippedRows};
use runtime::saved_state;
use serde::{Deserialize, Serialize};

use super::mail::SentLetters;
use crate::Item;

/// This is the quickest level, because compressing must keep up with the parsers.
const COMPRESSION_LEVEL: i32 = 1;
const WRITE_BUFFER_BYTES: usize = 1 << 17;
const PROGRESS_FILE: &str = "progress.json";

/// How far a part has filled its spool. It is saved after each segment.
#[derive(Default, Serialize, Deserialize)]
pub struct SpoolProgress {
    /// Identifies the version of the program that has begun the spool.
    pub collector: String,
    /// For each segment, the number of its last item plus one.
    pub segment_ends: Vec<u64>,
    /// A summary of the files in which the hashes of these segments' items were sent to the other parts.
    pub sent: SentLetters,
    /// Whether the spool has all items of the part.
    pub is_complete: bool,
    /// The rows that were no items.
    #[serde(default)]
    pub skipped: SkippedRows,
}

impl SpoolProgress {
    /// Reads the progress of the spool in `folder`. If none is saved, the spool is empty.
    pub fn load(folder: &Path) -> anyhow::Result<Self> {
        Ok(saved_state::read_json(&folder.join(PROGRESS_FILE))?.unwrap_or_default())
    }

    pub fn save(&self, folder: &Path) -> anyhow::Result<()> {
        saved_state::replace(&folder.join(PROGRESS_FILE), &serde_json::to_vec(self)?)
    }

    /// The number of items in the spool.
    pub fn items(&self) -> u64 {
        self.segment_ends.last().copied().unwrap_or(0)
    }
}

fn path_of(folder: &Path, segment: usize) -> PathBuf {
    folder.join(format!("{segment:05}.jsonl.zst"))
}

/// Writes one segment.
pub struct SegmentWriter {
    path: PathBuf,
    file: BufWriter<zstd::Encoder<'static, File>>,
}

impl SegmentWriter {
    pub fn new(folder: &Path, segment: usize) -> anyhow::Result<Self> {
        let path = path_of(folder, segment);
        let encoder = File::create(&path)
            .and_then(|file| zstd::Encoder::new(file, COMPRESSION_LEVEL))
            .with_context(|| format!("creating {}", path.display()))?;

        Ok(Self { path, file: BufWriter::with_capacity(WRITE_BUFFER_BYTES, encoder) })
    }

    pub fn add(&mut self, item: &Item) -> anyhow::Result<()> {
        let mut write_line = || {
            serde_json::to_writer(&mut self.file, &item.outcome)?;
            self.file.write_all(b"\n")
        };
        write_line().with_context(|| format!("writing {}", self.path.display()))
    }

    /// Ends the segment, and waits until it is on disk.
    pub fn finish(self) -> anyhow::Result<()> {
        let finish = || {
            let encoder = self.file.into_inner()?;
            encoder.finish()?.sync_all()
        };
        finish().with_context(|| format!("writing {}", self.path.display()))
    }
}

/// Reads one segment.
pub struct SegmentReader {
    pub segment: usize,
    path: PathBuf,
    file: BufReader<zstd::Decoder<'static, BufReader<File>>>,
}

impl SegmentReader {
    pub fn open(folder: &Path, segment: usize) -> anyhow::Result<Self> {
        let path = path_of(folder, segment);
        let decoder =
            File::open(&path).and_then(zstd::Decoder::new).with_context(|| format!("opening {}", path.display()))?;

        Ok(Self { segment, path, file: BufReader::new(decoder) })
    }

    /// Reads the outcome of the next item. Fails at the end of the segment.
    pub fn read(&mut self) -> anyhow::Result<Result<Function, Box<Rejection>>> {
        let mut line = Vec::new();
        let outcome = self.file.read_until(b'\n', &mut line).and_then(|_| Ok(serde_json::from_slice(&line)?));

        outcome.with_context(|| format!("reading {}", self.path.display()))
    }
}
