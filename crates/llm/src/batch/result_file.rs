//! A file with the results of a batch, which may still be growing.

use std::{
    fs::File,
    io::{self, BufRead, BufReader},
    path::{Path, PathBuf},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A file that lacks results may still be written to. It is taken when it has not changed for so long.
pub(super) const QUIET_TIME: Duration = Duration::from_secs(5 * 60);

/// The file that gets the results of a batch.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ResultFile {
    pub path: PathBuf,
    /// The number of requests in the batch. A complete file has one line for each.
    requests: usize,
}

impl ResultFile {
    pub fn new(folder: &Path, batch: &str, requests: usize) -> Self {
        Self { path: folder.join(format!("{batch}.results.jsonl")), requests }
    }

    /// 0 if it does not exist. `vllm run-batch` creates it before it has any result.
    pub fn bytes(&self) -> u64 {
        self.path.metadata().map_or(0, |metadata| metadata.len())
    }

    pub fn is_quiet(&self) -> bool {
        let modified = self.path.metadata().and_then(|metadata| metadata.modified());
        modified.is_ok_and(|time| time.elapsed().is_ok_and(|age| age >= QUIET_TIME))
    }

    pub fn is_complete(&self) -> bool {
        results_in(&self.path).is_ok_and(|results| results.count() >= self.requests)
    }
}

/// The lines of a file that are JSON.
pub(super) fn results_in(file: &Path) -> io::Result<impl Iterator<Item = io::Result<Value>>> {
    let parse =
        |line: Vec<u8>| serde_json::from_str(String::from_utf8_lossy(&line).trim_start_matches('\u{feff}')).ok();
    let lines = BufReader::new(File::open(file)?).split(b'\n');
    Ok(lines.filter_map(move |line| line.map(parse).transpose()))
}
