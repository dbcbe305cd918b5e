//! Keeps the items of a part on disk, so that its files are read and parsed only once.
//!
//! Each segment is a file of compressed JSON Lines.

use std::{
    fs::File,
    io::{BufRead, BufReader, BufWriter, Write},
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use records::{Function, Rejection};

use crate::Item;

/// The quickest level. Compressing must keep up with the parsers.
const COMPRESSION_LEVEL: i32 = 1;

fn path_of(folder: &Path, segment: usize) -> PathBuf {
    folder.join(format!("{segment:05}.jsonl.zst"))
}

pub struct SegmentWriter {
    path: PathBuf,
    file: BufWriter<zstd::Encoder<'static, File>>,
}

impl SegmentWriter {
    pub fn new(folder: &Path, segment: usize) -> anyhow::Result<Self> {
        let path = path_of(folder, segment);
        let encoder = File::create(&path).and_then(|file| zstd::Encoder::new(file, COMPRESSION_LEVEL));
        let encoder = encoder.with_context(|| format!("creating {}", path.display()))?;
        Ok(Self { path, file: BufWriter::with_capacity(1 << 17, encoder) })
    }

    pub fn add(&mut self, item: &Item) -> anyhow::Result<()> {
        let written = serde_json::to_writer(&mut self.file, &item.outcome).map_err(Into::into);
        written.and_then(|()| self.file.write_all(b"\n")).with_context(|| format!("writing {}", self.path.display()))
    }

    /// Waits until the segment is on disk.
    pub fn finish(self) -> anyhow::Result<()> {
        let finish = || self.file.into_inner()?.finish()?.sync_all();
        finish().with_context(|| format!("writing {}", self.path.display()))
    }
}

/// The outcomes of one segment.
pub struct SegmentReader {
    path: PathBuf,
    file: BufReader<zstd::Decoder<'static, BufReader<File>>>,
}

impl SegmentReader {
    pub fn open(folder: &Path, segment: usize) -> anyhow::Result<Self> {
        let path = path_of(folder, segment);
        let decoder = File::open(&path).and_then(zstd::Decoder::new);
        Ok(Self { file: BufReader::new(decoder.with_context(|| format!("opening {}", path.display()))?), path })
    }

    /// The next outcome. It is an error if there is none.
    pub fn read(&mut self) -> anyhow::Result<Result<Function, Box<Rejection>>> {
        let mut line = Vec::new();
        let read = self.file.read_until(b'\n', &mut line).and_then(|_| Ok(serde_json::from_slice(&line)?));
        read.with_context(|| format!("reading {}", self.path.display()))
    }
}
