//! Exchanges a batch through a folder: `NAME.requests.jsonl` goes in, and `NAME.results.jsonl` comes back.

use std::{
    fs::{self, File},
    io::{self, BufRead, BufReader},
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::Context as _;
use runtime::{error::Failure, failpoint, print_note};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::saved::Batch;
use crate::cache::shared_file_in;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A file that lacks results may still be written to. It is taken when it has not changed for so long.
const QUIET_TIME: Duration = Duration::from_secs(5 * 60);

/// The file that gets the results of a batch.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ResultFile {
    pub path: PathBuf,
    /// The number of lines that it has when it is complete.
    requests: usize,
}

impl ResultFile {
    pub fn of(batch: &Batch, folder: &Path) -> Self {
        Self { path: folder.join(format!("{}.results.jsonl", batch.name)), requests: batch.requests.len() }
    }

    /// 0 if it does not exist. `vllm run-batch` creates it before it has any result.
    fn bytes(&self) -> u64 {
        self.path.metadata().map_or(0, |metadata| metadata.len())
    }

    fn is_quiet(&self) -> bool {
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

/// Puts the requests into the folder, and returns the file with their results when it is there.
///
/// The `unfinished` files of earlier batches may get their missing results after all. Then this batch is withdrawn, and
/// has no file.
pub(super) async fn wait_for_results(
    batch: &Batch,
    folder: &Path,
    model: &str,
    unfinished: &[ResultFile],
    waits: bool,
) -> Result<Option<ResultFile>, Failure> {
    let (requests, results) = (folder.join(format!("{}.requests.jsonl", batch.name)), ResultFile::of(batch, folder));
    let (mut known_bytes, mut known_late_bytes) = (0, 0);
    let (mut has_asked, mut has_warned) = (false, false);
    loop {
        let bytes = results.bytes();
        if bytes > 0 {
            let has_grown = std::mem::replace(&mut known_bytes, bytes) != bytes;
            if !waits || results.is_quiet() || has_grown && results.is_complete() {
                return Ok(Some(results));
            }
            if !has_grown && !std::mem::replace(&mut has_warned, true) {
                let (path, minutes) = (results.path.display(), QUIET_TIME.as_secs() / 60);
                print_note!("{path} lacks results; it is taken when it has not changed for {minutes} minutes");
            }
        } else {
            let late_bytes = unfinished.iter().map(ResultFile::bytes).sum();
            let has_grown = std::mem::replace(&mut known_late_bytes, late_bytes) != late_bytes;
            if has_grown && unfinished.iter().any(|file| file.is_complete() && batch.has_answer_in(&file.path)) {
                print_note!("{} is withdrawn, because the results of an earlier batch have come after all", batch.name);
                let _ = fs::remove_file(requests); // it may not have been written
                return Ok(None);
            }
            if !std::mem::replace(&mut has_asked, true) {
                ask(batch, model, &requests, &results.path)?;
            }
            if !waits {
                return Err(Failure::Waiting(format!("the requests of this round are in {}", folder.display())));
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Writes the requests, and says how to answer them.
fn ask(batch: &Batch, model: &str, requests: &Path, results: &Path) -> anyhow::Result<()> {
    copy(&batch.path("requests.jsonl"), requests).with_context(|| format!("writing {}", requests.display()))?;
    failpoint::pass("batch-sent");
    let (requests, results) = (requests.to_string_lossy(), results.to_string_lossy());
    let how = if batch.url.ends_with("/chat/completions") {
        let command = shlex::try_join(["vllm", "run-batch", "--model", model, "-i", &requests, "-o", &results])?;
        format!("To get them:\n  {command}")
    } else {
        format!(
            "vLLM answers only chat requests in a batch, so use a server for --api completion, or let a program of your own \
             read {requests} and write {results}"
        )
    };
    print_note!("{}: waiting for the answers (requests: {}). {how}", batch.name, batch.requests.len());
    Ok(())
}

/// The copy appears only when it is complete.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    let mut file = shared_file_in(to.parent().unwrap_or(to))?;
    io::copy(&mut File::open(from)?, &mut file)?;
    file.persist(to)?;
    Ok(())
}
