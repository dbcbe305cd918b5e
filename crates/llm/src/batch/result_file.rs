//! A file with the results of a batch, which may still be growing.

use std::{
    fs::File,
    io::{self, BufRead, BufReader},
    path::{Path, PathBuf},
    time::Duration,
};

use runtime::text;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A file that lacks results may still be written to. It is accepted as it is when it has not changed for this time.
pub(super) const QUIET_TIME: Duration = Duration::from_secs(5 * 60);

/// The file that gets the results of a batch.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ResultFile {
    pub path: PathBuf,
    /// The number of requests in the batch. A complete file has one line for each.
    requests: usize,
}

impl ResultFile {
    pub fn new(folder: &Path, batch_name: &str, requests: usize) -> Self {
        Self { path: folder.join(format!("{batch_name}.results.jsonl")), requests }
    }

    /// The size of the file, or 0 if it does not exist. Both mean the same, because `vllm run-batch` creates the file
    /// before it has any result.
    pub fn bytes(&self) -> u64 {
        self.path.metadata().map_or(0, |metadata| metadata.len())
    }

    /// Whether the file has not changed for [`QUIET_TIME`].
    pub fn is_quiet(&self) -> bool {
        let Ok(modified) = self.path.metadata().and_then(|metadata| metadata.modified()) else { return false };
        modified.elapsed().is_ok_and(|age| age >= QUIET_TIME)
    }

    pub fn is_complete(&self) -> bool {
        results_in(&self.path).is_ok_and(|results| results.count() >= self.requests)
    }
}

/// Returns the lines of a file that are JSON, and skips the others.
pub(super) fn results_in(file: &Path) -> io::Result<impl Iterator<Item = io::Result<Value>>> {
    let lines = BufReader::new(text::reader(File::open(file)?)).split(b'\n');
    Ok(lines.filter_map(|line| match line {
        Ok(bytes) => parse_line(&bytes).map(Ok),
        Err(error) => Some(Err(error)),
    }))
}

/// Like [`results_in`], but ends silently where the file cannot be read. A missing file has no results.
pub(super) fn readable_results_in(file: &Path) -> impl Iterator<Item = Value> {
    results_in(file).into_iter().flatten().map_while(Result::ok)
}

/// If several files were joined, any line may begin with a byte order mark.
fn parse_line(bytes: &[u8]) -> Option<Value> {
    serde_json::from_str(&text::decode_lossy(bytes)).ok()
}
