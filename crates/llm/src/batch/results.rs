//! Turns the results of a batch into stored answers and a [`BatchOutcome`].
//!
//! A *result* is one line of JSON. Its `custom_id` is the hash of a request, and it has a `response` or an `error`.
//!
//! A request is *open* until an answer to it has been stored. The *exchange folder* is the `--batch-dir`, in which the
//! user puts the files of results.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail};
use runtime::new_file::NewFile;
use serde_json::Value;

use super::{
    result_file::{ResultFile, readable_results_in, results_in},
    saved::{Batch, BatchOutcome},
    stored_answer::StoredAnswer,
};
use crate::{budget::Usage, dialect::AcceptedFields, entry_files, error::RequestError, protocol::Reply};

/// How much of an error in the results is kept for messages.
const MAX_PROBLEM_CHARS: usize = 1_000;

/// What the results that have been read so far add up to.
struct TakenResults {
    outcome: BatchOutcome,
    /// The file that gets all answers of the batch.
    packed_answers: NewFile,
}

impl Batch {
    /// Whether a result file contains an answer to a request of this batch. A request without a step only tests the
    /// provider, and does not count.
    pub(super) fn has_answer_in(&self, file: &Path) -> bool {
        let is_for_real_request = |result: &Value| {
            let request = result["custom_id"].as_str().and_then(|hash| self.requests.get(hash));
            request.is_some_and(|request| request.step.is_some())
        };
        readable_results_in(file).any(|result| is_for_real_request(&result) && reply_in(&result).is_some())
    }

    /// Reads the answers from the result files and stores them, and then saves the batch with its outcome.
    /// `other_files` belong to other batches, so only their answers count, and their errors do not.
    pub(super) fn take_results(
        &mut self,
        own_files: &[PathBuf],
        other_files: &[ResultFile],
        role: Option<&str>,
    ) -> anyhow::Result<BatchOutcome> {
        let exchanged_file = self.exchange_folder.as_ref().map(|folder| self.result_file(folder));
        let unfinished_file = exchanged_file.filter(|file| !file.is_complete());
        // `problem` says why requests have no answer. This text stays unless a result has an error.
        let mut taken = TakenResults {
            outcome: BatchOutcome { problem: "the results lack them".into(), unfinished_file, ..Default::default() },
            packed_answers: NewFile::in_folder(&self.folder)?,
        };

        for path in own_files {
            self.take_own_file(path, &mut taken)?;
        }
        for file in other_files {
            // The user may have deleted the file, which is no error.
            for result in readable_results_in(&file.path).filter(|result| reply_in(result).is_some()) {
                self.take_result(&result, &mut taken)?;
            }
        }
        let outcome = self.close(taken.outcome, role);

        // All answers must be on the disk before the outcome is. One `syncfs` does that for all their files.
        taken.packed_answers.commit_without_sync(&self.answers_path())?;
        nix::unistd::syncfs(File::open(&self.folder)?)?;
        self.save()?;

        self.delete_requests_and_downloads(own_files);
        Ok(outcome)
    }

    fn take_own_file(&mut self, path: &Path, taken: &mut TakenResults) -> anyhow::Result<()> {
        let mut has_own_result = false;
        for result in results_in(path).with_context(|| format!("reading {}", path.display()))? {
            has_own_result |= self.take_result(&result?, taken)?;
        }

        let comes_from_user = self.exchange_folder.is_some();
        if comes_from_user && !has_own_result {
            bail!("{} has no result for a request of {}; replace it", path.display(), self.name);
        }
        Ok(())
    }

    /// Takes one result. Returns false if it is no result for an open request of this batch.
    fn take_result(&mut self, result: &Value, taken: &mut TakenResults) -> anyhow::Result<bool> {
        let hash = result["custom_id"].as_str().unwrap_or_default();
        let Some(request) = self.requests.get(hash) else { return Ok(false) };
        if result["response"].is_null() && result["error"].is_null() {
            return Ok(false);
        }

        let Some(reply) = reply_in(result) else {
            record_error(hash, result, &mut taken.outcome);
            return Ok(true);
        };

        let usage = reply.usage(request.step.as_deref(), || request.estimated_tokens);
        taken.outcome.usage.add(&Usage { calls: 1, ..usage });

        let answer = StoredAnswer::new(Reply { sent: Some(request.sampling.clone()), ..reply });
        entry_files::write(&StoredAnswer::path(&self.folder, hash.parse()?), &answer)?;
        answer.pack(hash, &mut taken.packed_answers)?;

        taken.outcome.failed.remove(hash);
        self.requests.remove(hash);
        Ok(true)
    }

    /// Counts the requests that are still open as unanswered, and gives the batch its outcome.
    fn close(&mut self, mut outcome: BatchOutcome, role: Option<&str>) -> BatchOutcome {
        outcome.unanswered = self.requests.len();
        outcome.usage.retries = outcome.unanswered as u64;
        self.requests.clear();

        // If no request at all was answered, the provider is at fault and the requests are not.
        if outcome.usage.calls == 0 {
            outcome.failed.clear();
            outcome.too_long.clear();
        }

        let is_half_price = self.exchange_folder.is_none();
        outcome.usage = outcome.usage.booked(&self.name, role, is_half_price);
        self.outcome = Some(outcome.clone());
        outcome
    }

    /// Deletes only files in the run's state. Those in a `--batch-dir` stay.
    fn delete_requests_and_downloads(&self, result_files: &[PathBuf]) {
        let requests_path = self.requests_path();
        for path in result_files.iter().chain([&requests_path]) {
            if path.parent() == Some(&self.folder) {
                let _ = fs::remove_file(path); // the end of the run deletes what is left
            }
        }
    }
}

/// Records a result without an answer, and decides whether its request is at fault.
fn record_error(hash: &str, result: &Value, outcome: &mut BatchOutcome) {
    let response = &result["response"];
    let error_field = &result["error"];
    let message = if error_field.is_null() { response["body"].to_string() } else { error_field.to_string() };
    outcome.problem = message.chars().filter(|letter| !letter.is_control()).take(MAX_PROBLEM_CHARS).collect();

    let stated_status = response["status_code"].as_u64().and_then(|status| u16::try_from(status).ok());
    // This result has no answer. If it states no error status, it counts as a failure of the server, with status 500.
    let status = stated_status.filter(|status| *status >= 400).unwrap_or(500);
    let error = RequestError::of_response(status, &message, None);

    if let Some(field) = &error.unsupported_field
        && AcceptedFields::can_avoid(field)
    {
        outcome.unsupported_fields.insert(field.clone());
        return;
    }

    let has_not_run = error_field["code"] == "batch_expired" || error_field["code"] == "batch_cancelled";
    // These errors are not the request's fault, so they do not count against it.
    if has_not_run || error.is_rate_limit() || error.is_out_of_quota {
        return;
    }

    outcome.failed.insert(hash.to_owned(), status);
    if error.is_too_long {
        outcome.too_long.insert(hash.to_owned());
    }
}

fn reply_in(result: &Value) -> Option<Reply> {
    // Older versions of vLLM put the body directly into `response`.
    let response = &result["response"];
    Reply::read(response.get("body").unwrap_or(response))
}
