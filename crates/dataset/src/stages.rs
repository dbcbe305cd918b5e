//! Keeps the complete records of a run in `OUT/stages/outcomes/`, so that samples can be made again without a model or a
//! sandbox. There is one file of compressed JSON Lines for each shard, with a line for each function. Stored files may
//! also hold rejections of the collector.

use std::{
    fs::File,
    io::{self, BufRead, BufReader, Write},
    path::{Path, PathBuf},
};

use anyhow::Context;
use runtime::{format, new_file::NewFile, output_folder::numbered_files, saved_state};
use serde_json::{Value, json};

use crate::output::closed_file::{self, ClosedFile};

/// The folder in the output that holds the records and their format version.
pub const FOLDER: &str = "stages";

/// The folder of the records.
pub const OUTCOMES: &str = "stages/outcomes";

/// The file that has the format version. It may be missing.
const FORMAT_FILE: &str = "format.json";

/// Writes the records of one shard.
pub struct StageWriter {
    path: PathBuf,
    encoder: zstd::Encoder<'static, NewFile>,
}

impl StageWriter {
    /// Creates the file under a temporary name.
    pub fn new(out: &Path, shard: u64) -> anyhow::Result<Self> {
        let path = out.join(OUTCOMES).join(format!("part-{shard:05}.jsonl.zst"));
        let encoder = zstd::Encoder::new(closed_file::create(&path)?, zstd::DEFAULT_COMPRESSION_LEVEL)?;
        write_format_version(out)?;
        Ok(Self { path, encoder })
    }

    /// Adds the outcome of the next function, as JSON.
    pub fn add(&mut self, outcome: &str) -> io::Result<()> {
        self.encoder.write_all(outcome.as_bytes())?;
        self.encoder.write_all(b"\n")
    }

    /// Completes the file, which the caller still has to commit.
    pub fn close(self) -> anyhow::Result<ClosedFile> {
        ClosedFile::new(self.path, Some(self.encoder.finish()?))
    }
}

/// Writes the current format version into `stages/`, unless the file already has it.
pub fn write_format_version(out: &Path) -> anyhow::Result<()> {
    let path = out.join(FOLDER).join(FORMAT_FILE);
    let current = json!({ "schema": format::FORMAT });

    let saved = saved_state::read_json::<Value>(&path)?;
    if saved.as_ref() != Some(&current) {
        saved_state::replace(&path, format!("{current}\n").as_bytes())?;
    }
    Ok(())
}

/// Returns the files of the records with the numbers of their shards, in order. The list is empty if the run has kept no
/// records. Fails if the records have a newer format than this release can read.
pub fn outcome_parts(out: &Path) -> anyhow::Result<Vec<(u64, PathBuf)>> {
    let folder = out.join(FOLDER);
    let version = saved_state::read_json::<Value>(&folder.join(FORMAT_FILE))?.unwrap_or_default();
    format::ensure_readable(version["schema"].as_u64().unwrap_or(0), folder.display())?;

    numbered_files(&out.join(OUTCOMES), &["jsonl.zst"])
}

/// The outcomes in one of the [`outcome_parts`], in order and as JSON. The iterator reads one line at a time.
pub fn records(shard_file: &Path) -> anyhow::Result<impl Iterator<Item = anyhow::Result<String>> + use<>> {
    let reading = format!("reading {}", shard_file.display());
    let file = File::open(shard_file).and_then(zstd::Decoder::new).with_context(|| reading.clone())?;
    Ok(BufReader::new(file).lines().map(move |line| line.with_context(|| reading.clone())))
}
