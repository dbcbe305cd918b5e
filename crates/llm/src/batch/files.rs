//! Exchanges a batch through the folder of `--batch-dir`. We put `NAME.requests.jsonl` there, and the user's program
//! answers with `NAME.results.jsonl`.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::Context as _;
use runtime::{error::Failure, failpoint, new_file::NewFile, print_note};

use super::{
    result_file::{QUIET_TIME, ResultFile},
    saved::Batch,
};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Returns the files of other runs in the same `--batch-dir` that answer some requests of a batch. This works because
/// the id of a result is the hash of its whole request.
///
/// Returns nothing once the batch has been *handed over*, that is, once its requests have been written to that folder,
/// because its own results may then be under way.
pub(super) fn results_of_other_runs(batch: &Batch) -> Vec<ResultFile> {
    let Some(folder) = &batch.exchange_folder else { return Vec::new() };
    let is_handed_over = request_file(batch, folder).exists() || batch.result_file(folder).bytes() > 0;
    if is_handed_over {
        return Vec::new();
    }
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };

    let mut files = Vec::new();
    for entry in entries.filter_map(Result::ok) {
        let file_name = entry.file_name();
        let Some(batch_name) = file_name.to_str().and_then(|name| name.strip_suffix(".results.jsonl")) else {
            continue;
        };

        let is_of_this_run = batch.folder.join(format!("{batch_name}.json")).exists();
        if !is_of_this_run && batch.has_answer_in(&entry.path()) {
            // The number of requests in another run's batch is unknown. 0 will do, because its file is only read.
            files.push(ResultFile::new(folder, batch_name, 0));
        }
    }
    files
}

/// Puts the requests into the folder, and returns the file with their results when it is there.
///
/// `unfinished_files` are result files of earlier batches that were incomplete when they were read. If one of them
/// becomes complete and answers a request of this batch, this batch is withdrawn, and the function returns `None`. If
/// `waits` is false, it fails with [`Failure::Waiting`] instead of waiting.
pub(super) async fn wait_for_results(
    batch: &Batch,
    folder: &Path,
    model: &str,
    unfinished_files: &[ResultFile],
    waits: bool,
) -> Result<Option<ResultFile>, Failure> {
    let requests = request_file(batch, folder);
    let results = batch.result_file(folder);
    let mut watch = ResultWatch::default();
    let mut has_handed_over = false;

    loop {
        let bytes = results.bytes();
        if bytes > 0 {
            // A run that does not wait cannot watch the file grow, so it takes the file as it is.
            if !waits || watch.is_ready(&results, bytes) {
                return Ok(Some(results));
            }
        } else if watch.have_late_answers_come(batch, unfinished_files) {
            print_note!("{} is withdrawn, because the results of an earlier batch have come after all", batch.name);
            let _ = fs::remove_file(requests); // it may not have been written
            return Ok(None);
        } else {
            // If somebody has deleted the folder, the requests are written again.
            if !has_handed_over || !folder.exists() {
                hand_over(batch, model, &requests, &results.path)?;
                has_handed_over = true;
            }
            if !waits {
                return Err(Failure::Waiting(format!("the requests of this round are in {}", folder.display())));
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Remembers the sizes of the files of results, so that they are read again only after they have changed.
#[derive(Default)]
struct ResultWatch {
    own_bytes: u64,
    /// The size of all unfinished files of earlier batches together.
    earlier_bytes: u64,
    has_warned: bool,
}

impl ResultWatch {
    /// Whether the batch's own file, which has this size now, is complete or has stopped growing for good.
    fn is_ready(&mut self, results: &ResultFile, bytes: u64) -> bool {
        let has_changed = bytes != self.own_bytes;
        self.own_bytes = bytes;

        if results.is_quiet() {
            return true;
        }
        if has_changed {
            return results.is_complete();
        }

        if !self.has_warned {
            self.has_warned = true;
            let path = results.path.display();
            let minutes = QUIET_TIME.as_secs() / 60;
            print_note!("{path} lacks results; it is taken when it has not changed for {minutes} minutes");
        }
        false
    }

    /// Whether the file of an earlier batch has become complete, and answers a request of this batch.
    fn have_late_answers_come(&mut self, batch: &Batch, unfinished_files: &[ResultFile]) -> bool {
        let bytes = unfinished_files.iter().map(ResultFile::bytes).sum();
        let has_changed = bytes != self.earlier_bytes;
        self.earlier_bytes = bytes;

        has_changed && unfinished_files.iter().any(|file| file.is_complete() && batch.has_answer_in(&file.path))
    }
}

fn request_file(batch: &Batch, folder: &Path) -> PathBuf {
    folder.join(format!("{}.requests.jsonl", batch.name))
}

/// Writes the requests, and tells the user how to get their answers.
fn hand_over(batch: &Batch, model: &str, requests: &Path, results: &Path) -> anyhow::Result<()> {
    copy(&batch.requests_path(), requests).with_context(|| format!("writing {}", requests.display()))?;
    failpoint::pass("batch-sent");

    let requests = requests.to_string_lossy();
    let results = results.to_string_lossy();
    let advice = if batch.url.ends_with("/chat/completions") {
        let command = shlex::try_join(["vllm", "run-batch", "--model", model, "-i", &requests, "-o", &results])?;
        format!("To get them:\n  {command}")
    } else {
        format!(
            "vLLM answers only chat requests in a batch, so use a server for --api completion, or let a program of your own \
             read {requests} and write {results}"
        )
    };
    print_note!("{}: waiting for the answers (requests: {}). {advice}", batch.name, batch.requests.len());
    Ok(())
}

/// Copies a file. The copy appears only when it is complete.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    let mut file = NewFile::in_folder(to.parent().unwrap_or(to))?;
    io::copy(&mut File::open(from)?, &mut file)?;
    file.commit_without_sync(to)
}
