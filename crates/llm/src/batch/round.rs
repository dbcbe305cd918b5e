//! Carries out one round. It writes the deferred requests into batches, waits for their results, and decides whether
//! another round is worthwhile.
//!
//! A round is *empty* if it brings no progress.

use std::path::PathBuf;

use futures_util::future::join_all;
use runtime::{error::Failure, failpoint, print_note};
use tokio::task::block_in_place;

use super::{
    BatchLedger, Batches, api,
    deferred::{MAX_BYTES, MAX_REQUESTS, split_into_batches},
    files,
    result_file::ResultFile,
    saved::{Batch, BatchEnding, BatchOutcome},
};
use crate::{
    batch_mode::BatchMode,
    budget::{Allowance, Usage},
    http::Endpoint,
    protocol::Request,
};

/// The run stops after this many rounds in a row without any progress.
const MAX_EMPTY_ROUNDS: u32 = 3;

/// The room that each batch leaves for a canary.
const CANARY_BYTES: u64 = 64 << 10;

/// The files that have results for the requests of a batch.
struct ArrivedResults {
    ending: BatchEnding,
    own_files: Vec<PathBuf>,
    /// The result files of other batches. Those batches may have contained some of the same requests.
    other_files: Vec<ResultFile>,
}

struct FinishedBatch {
    ending: BatchEnding,
    outcome: BatchOutcome,
}

impl Batches {
    /// See [`crate::Client::write_batches`].
    pub fn write_round(
        &self,
        allowance: &mut Allowance,
        first_steps: &[&str],
        canary_with_seed: impl Fn(u64) -> Request,
    ) -> anyhow::Result<usize> {
        let mut ledger = self.ledger.lock();
        let mut deferred = std::mem::take(&mut ledger.deferred);

        let waiting = deferred.count();
        let max_requests = ledger.max_requests_in_round.unwrap_or(usize::MAX);
        let chosen = deferred.choose(first_steps, max_requests, |tokens| allowance.take(tokens, self.price));
        if !chosen.is_empty() && chosen.len() < waiting {
            print_note!("the limits allow {} of {waiting} requests in this round", chosen.len());
        }

        // Each batch leaves room for one more request, the canary.
        for mut lines in split_into_batches(chosen, MAX_REQUESTS - 1, MAX_BYTES - CANARY_BYTES) {
            ledger.batch_count += 1;
            if ledger.needs_canary {
                let canary = canary_with_seed(ledger.batch_count);
                let line = deferred.write_line(&self.folder, &canary.hash().to_string(), canary.hash(), &canary)?;
                if allowance.take(line.max_tokens(), self.price) {
                    lines.push(line);
                }
            }

            let name_prefix = format!("{}-{:04}", self.role.unwrap_or("batch"), ledger.batch_count);
            let mode = self.mode.as_ref().unwrap_or(&BatchMode::Api);
            ledger.unfinished.push(Batch::write(&self.folder, &name_prefix, mode, &deferred, lines)?);
            failpoint::pass("batch-written");
        }
        Ok(count_requests(&ledger.unfinished))
    }

    /// See [`crate::Client::wait_for_batches`]. Calls `spend` with the usage of each batch.
    pub async fn finish_round(
        &self,
        provider: Option<&Endpoint>,
        model: &str,
        spend: impl Fn(&Usage),
    ) -> Result<(), Failure> {
        if let Some(provider) = provider {
            let undeleted = std::mem::take(&mut self.ledger.lock().undeleted);
            for mut batch in undeleted {
                api::delete_files(&mut batch, provider).await;
            }
        }

        let batches = std::mem::take(&mut self.ledger.lock().unfinished);
        if batches.is_empty() {
            return Ok(());
        }
        let requests = count_requests(&batches);

        let finishing = batches.into_iter().map(|batch| self.finish_batch(batch, provider, model, &spend));
        let finished = all_or_worst(join_all(finishing).await)?;
        self.ledger.lock().conclude_round(requests, &finished)
    }

    /// Waits for the results of one batch, and stores its answers.
    async fn finish_batch(
        &self,
        mut batch: Batch,
        provider: Option<&Endpoint>,
        model: &str,
        spend: &impl Fn(&Usage),
    ) -> Result<FinishedBatch, Failure> {
        let ArrivedResults { ending, own_files, other_files } = self.get_results(&mut batch, provider, model).await?;

        let requests = batch.requests.len();
        let mut outcome = block_in_place(|| batch.take_results(&own_files, &other_files, self.role))?;
        failpoint::pass("batch-taken");
        spend(&outcome.usage);
        self.ledger.lock().record_outcome(&outcome);

        if let Some(provider) = provider {
            outcome.problem = provider.printable(&outcome.problem);
            api::delete_files(&mut batch, provider).await;
        }

        let name = &batch.name;
        match &ending {
            BatchEnding::Done => report_outcome(name, requests, &outcome),
            BatchEnding::QueueFull => outcome.problem = "the provider's queue of batches is full".into(),
            BatchEnding::Stopped(why) => {
                let message = format!("{name} {why}; the same command sends its open requests again");
                return Err(Failure::Unavailable(message));
            }
        }
        Ok(FinishedBatch { ending, outcome })
    }

    /// Gets the results of a batch from another run, from the folder of `--batch-dir`, or from the provider.
    async fn get_results(
        &self,
        batch: &mut Batch,
        provider: Option<&Endpoint>,
        model: &str,
    ) -> Result<ArrivedResults, Failure> {
        let mut other_files = self.ledger.lock().unfinished_files.clone();

        let files_of_other_runs = block_in_place(|| files::results_of_other_runs(batch));
        if let Some(first) = files_of_other_runs.first() {
            print_note!("{}: {} has answers to the same requests", batch.name, first.path.display());
            other_files.extend(files_of_other_runs);
            return Ok(ArrivedResults { ending: BatchEnding::Done, own_files: Vec::new(), other_files });
        }

        if let Some(folder) = &batch.exchange_folder {
            let own_file = files::wait_for_results(batch, folder, model, &other_files, self.waits).await?;
            let own_files = own_file.into_iter().map(|file| file.path).collect();
            return Ok(ArrivedResults { ending: BatchEnding::Done, own_files, other_files });
        }

        let Some(provider) = provider else {
            let message = format!("a provider still has {}: go on with --batch and its --llm-url", batch.name);
            return Err(Failure::Usage(message));
        };
        let (ending, own_files) = api::wait_for_results(batch, provider, self.waits).await?;
        Ok(ArrivedResults { ending, own_files, other_files })
    }
}

impl BatchLedger {
    /// Sets the maximum number of requests in the next round. `requests` is the number in the round that has just
    /// ended. Fails if too many rounds in a row have brought no progress.
    fn conclude_round(&mut self, requests: usize, finished: &[FinishedBatch]) -> Result<(), Failure> {
        let was_queue_full = finished.iter().any(|batch| batch.ending == BatchEnding::QueueFull);
        if was_queue_full && requests > 1 {
            tracing::warn!("the provider's queue is too short for {requests} requests; sending half as many at a time");
            // One request is subtracted, because the canary comes on top of this maximum.
            self.max_requests_in_round = Some((requests / 2 - 1).max(1));

            // A round does not count as empty while a smaller one can still be tried.
            if requests > 2 {
                return Ok(());
            }
        } else {
            // The rounds grow again, because other people's batches may have filled the queue only for a while.
            self.max_requests_in_round = self.max_requests_in_round.map(|max| max.saturating_mul(2));
        }

        self.count_round(finished.iter().any(|batch| batch.outcome.has_progress()));
        if self.empty_rounds >= MAX_EMPTY_ROUNDS
            && let Some(batch) = finished.first()
        {
            let problem = &batch.outcome.problem;
            return Err(Failure::Unavailable(format!(
                "no request was answered in {MAX_EMPTY_ROUNDS} rounds of batches ({problem}); the same command tries again"
            )));
        }
        Ok(())
    }
}

fn count_requests(batches: &[Batch]) -> usize {
    batches.iter().map(|batch| batch.requests.len()).sum()
}

fn report_outcome(name: &str, requests: usize, outcome: &BatchOutcome) {
    let unanswered = outcome.unanswered;
    if unanswered == 0 {
        print_note!("{name}: every request is answered");
    } else {
        print_note!("{name}: {unanswered} of {requests} requests got no answer (for example: {})", outcome.problem);
    }
}

/// Returns all values, or else the first failure. [`Failure::Waiting`] only says that answers are still missing, so any
/// other failure takes precedence.
///
/// # Errors
/// One of the results is a failure.
pub fn all_or_worst<T>(mut results: Vec<Result<T, Failure>>) -> Result<Vec<T>, Failure> {
    results.sort_by_key(|result| matches!(result, Err(Failure::Waiting(_))));
    results.into_iter().collect()
}
