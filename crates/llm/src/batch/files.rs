//! Exchanges a batch through a folder: `NAME.requests.jsonl` goes in, and `NAME.results.jsonl` comes back.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::Context as _;
use runtime::{error::Failure, failpoint, print_note};

use super::{
    result_file::{QUIET_TIME, ResultFile},
    saved::Batch,
};
use crate::cache::shared_file_in;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The files of other runs that have answers for a batch, as long as nobody has been asked for them.
pub(super) fn paid_results(batch: &Batch) -> Vec<ResultFile> {
    match &batch.exchange_folder {
        Some(folder) if !request_file(batch, folder).exists() && batch.result_file(folder).bytes() == 0 => {
            batch.results_of_other_runs(folder)
        }
        _ => Vec::new(),
    }
}

fn request_file(batch: &Batch, folder: &Path) -> PathBuf {
    folder.join(format!("{}.requests.jsonl", batch.name))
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
    let (requests, results) = (request_file(batch, folder), batch.result_file(folder));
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
            if !std::mem::replace(&mut has_asked, true) || !folder.exists() {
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
