//! Has requests answered in batches: by a provider's API, or through files for `vllm run-batch`.
//!
//! A request without an answer is *deferred*. When no function can go on, a *round* writes all deferred requests into
//! batches, and stores their answers. The functions then ask again. Each step of a batch is saved before the next one
//! begins, so a killed run finds its batches again.
//!
//! - `deferred`: the requests for the next round
//! - `saved`: what is saved of a batch, and how its results are read
//! - `api`, `files`: the two ways to get these results

mod api;
mod deferred;
mod files;
mod result_file;
mod saved;

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    path::PathBuf,
};

use futures_util::future::join_all;
use parking_lot::{Mutex, MutexGuard};
use runtime::{error::Failure, failpoint, print_note};

pub use self::deferred::write_request_files;
pub(crate) use self::saved::StoredAnswer;
use self::{
    deferred::{DeferredRequests, MAX_BYTES, MAX_REQUESTS},
    result_file::ResultFile,
    saved::{Batch, Ending, Outcome},
};
use crate::{
    batch_mode::BatchMode,
    budget::{Allowance, Budget, Usage},
    cache,
    error::{CallError, RequestError},
    http::Endpoint,
    price::Price,
    protocol::{Reply, Request},
    settings::LlmSettings,
};

/// The folder of each role in a run's state begins so.
pub(crate) const FOLDER_PREFIX: &str = "batches-";

/// The step of requests that test a model.
pub const TEST_STEP: &str = "exam";

/// How often a request may be refused, or fail, in batches in which others are answered.
const MAX_REFUSALS: u32 = 2;
const MAX_FAILURES: u32 = 3;

/// After so many rounds in a row without any answer, the run stops.
const MAX_EMPTY_ROUNDS: u32 = 3;

/// The batches of one model in one run.
#[derive(Debug)]
pub(crate) struct Batches {
    /// `None` if the run goes on without batches, and only uses the earlier ones.
    pub mode: Option<BatchMode>,
    /// Whether the process waits for results.
    waits: bool,
    role: Option<&'static str>,
    price: Option<Price>,
    folder: PathBuf,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    deferred: DeferredRequests,
    unfinished: Vec<Batch>,
    /// Finished batches whose files the provider still has.
    undeleted: Vec<Batch>,
    /// Number of all batches so far.
    count: u64,
    /// For the hash of a request: how often it has failed, and its last status.
    failures: HashMap<String, (u32, u16)>,
    /// The hashes of those that do not fit into the model's context.
    too_long: HashSet<String>,
    unsupported_fields: BTreeSet<String>,
    /// The files that lacked results when they were taken.
    unfinished_files: Vec<ResultFile>,
    /// Whether a request has gone without an answer. Each batch then has a harmless one, to show who is at fault.
    needs_canary: bool,
    empty_rounds: u32,
    /// Set after the provider's queue was too short for a round. It doubles after each round that fits.
    max_round: Option<usize>,
}

impl State {
    fn note(&mut self, outcome: &Outcome) {
        self.needs_canary |= outcome.unanswered > 0;
        self.too_long.extend(outcome.too_long.iter().cloned());
        self.unsupported_fields.extend(outcome.unsupported_fields.iter().cloned());
        self.unfinished_files.extend(outcome.unfinished_file.clone());
        for (hash, status) in &outcome.failed {
            let failure = self.failures.entry(hash.clone()).or_default();
            *failure = (failure.0 + 1, *status);
        }
    }
}

impl Batches {
    /// `None` if the run neither sends batches nor has sent any.
    pub fn open(settings: &LlmSettings, budget: &Budget) -> Result<Option<Self>, Failure> {
        let role = settings.role_name();
        let folder =
            settings.state.as_ref().map(|state| state.join(format!("{FOLDER_PREFIX}{}", role.unwrap_or("main"))));
        let Some(folder) = folder.filter(|folder| settings.batch.is_some() || folder.exists()) else { return Ok(None) };
        let (mut state, counted) = (State::default(), budget.total().accounts);
        let batches = Batch::all_in(&folder)?;
        Batch::unpack_answers(&folder, &batches)?;
        Batch::pack_answers(&folder, &batches)?;
        for mut batch in batches {
            if let Some(BatchMode::Files(named)) = &settings.batch {
                batch.move_to(named)?;
            }
            state.count += 1;
            match &batch.outcome {
                Some(outcome) => {
                    state.note(outcome);
                    // The process may have been killed before it saved its usage.
                    if !counted.contains_key(&batch.name) {
                        budget.spend(&outcome.usage);
                    }
                    // A script that starts one process for each round must also come to an end.
                    if settings.leaves_batches {
                        state.empty_rounds = if outcome.has_progress() { 0 } else { state.empty_rounds + 1 };
                    }
                    if !batch.stored_files.is_empty() {
                        state.undeleted.push(batch);
                    }
                }
                // No provider has it. Its requests are deferred again, under today's flags and limits.
                None if batch.exchange_folder.is_none() && batch.file.is_none() => batch.discard(),
                None => state.unfinished.push(batch),
            }
        }
        Ok(Some(Self {
            mode: settings.batch.clone(),
            waits: !settings.leaves_batches,
            role,
            price: settings.billed_price()?,
            folder,
            state: state.into(),
        }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // No code panics while it holds the lock.
        self.state.lock()
    }

    /// What the batches so far say about a request. `None` if it has to be sent, perhaps once more.
    pub async fn answer(&self, request: &Request) -> Option<Result<Reply, CallError>> {
        let hash = request.hash();
        if let Some(stored) = cache::read::<StoredAnswer>(&StoredAnswer::path(&self.folder, hash)).await {
            return Some(Ok(stored.into_reply()));
        }
        let (times, status) = *self.state().failures.get(hash.to_hex().as_str())?;
        if self.state().too_long.contains(hash.to_hex().as_str()) {
            return Some(Err(RequestError::too_long(status).blamed_on_request()));
        }
        let error = RequestError::of_response(status, "", None);
        let max_times = if error.is_refusal() { MAX_REFUSALS } else { MAX_FAILURES };
        (times >= max_times).then(|| Err(error.blamed_on_request()))
    }

    /// The fields that the provider has refused in a batch.
    pub fn unsupported_fields(&self) -> BTreeSet<String> {
        self.state().unsupported_fields.clone()
    }

    /// Keeps a request for the next round. `sent` is its form for the server.
    pub fn defer(&self, request: &Request, sent: &Request) -> std::io::Result<()> {
        self.state().deferred.add(&self.folder, request.hash(), sent)
    }

    /// See [`crate::Client::write_batches`].
    pub fn write_round(
        &self,
        allowance: &mut Allowance,
        first_steps: &[&str],
        canary: impl Fn(u64) -> Request,
    ) -> anyhow::Result<usize> {
        let state = &mut *self.state();
        let mut deferred = std::mem::take(&mut state.deferred);
        let max_requests = state.max_round.unwrap_or(usize::MAX);
        let waiting = deferred.count();
        let chosen = deferred.choose(first_steps, max_requests, |tokens| allowance.take(tokens, self.price));
        if (1..waiting).contains(&chosen.len()) {
            print_note!("the limits allow {} of {waiting} requests in this round", chosen.len());
        }
        // The canary needs room too.
        for mut lines in deferred::split(chosen, MAX_REQUESTS - 1, MAX_BYTES - (64 << 10)) {
            state.count += 1;
            if state.needs_canary {
                let canary = canary(state.count);
                let line = deferred.append(&self.folder, &canary.hash().to_string(), canary.hash(), &canary)?;
                lines.extend(allowance.take(line.max_tokens(), self.price).then_some(line));
            }
            let prefix = format!("{}-{:04}", self.role.unwrap_or("batch"), state.count);
            let mode = self.mode.as_ref().unwrap_or(&BatchMode::Api);
            state.unfinished.push(Batch::write(&self.folder, &prefix, mode, &deferred, lines)?);
            failpoint::pass("batch-written");
        }
        Ok(state.unfinished.iter().map(|batch| batch.requests.len()).sum())
    }

    /// See [`crate::Client::wait_for_batches`].
    pub async fn finish_round(
        &self,
        provider: Option<&Endpoint>,
        model: &str,
        spend: impl Fn(&Usage),
    ) -> Result<(), Failure> {
        if let Some(provider) = provider {
            let undeleted = std::mem::take(&mut self.state().undeleted);
            for mut batch in undeleted {
                api::delete_files(&mut batch, provider).await;
            }
        }
        let batches = std::mem::take(&mut self.state().unfinished);
        if batches.is_empty() {
            return Ok(());
        }
        let requests: usize = batches.iter().map(|batch| batch.requests.len()).sum();
        let results = join_all(batches.into_iter().map(|batch| self.finish(batch, provider, model, &spend))).await;
        let results = all_or_worst(results)?;
        let state = &mut *self.state();
        if requests > 1 && results.iter().any(|(ending, _)| *ending == Ending::QueueFull) {
            tracing::warn!("the provider's queue is too short for {requests} requests; sending half as many at a time");
            state.max_round = Some(requests / 2 - usize::from(requests > 3)).filter(|max| *max > 0);
            if requests > 2 {
                return Ok(());
            }
        } else {
            // Other people's batches may have filled the queue.
            state.max_round = state.max_round.map(|max| max.saturating_mul(2));
        }
        let is_empty = !results.iter().any(|(_, outcome)| outcome.has_progress());
        state.empty_rounds = if is_empty { state.empty_rounds + 1 } else { 0 };
        match results.iter().find(|_| state.empty_rounds >= MAX_EMPTY_ROUNDS) {
            Some((_, Outcome { problem, .. })) => Err(Failure::Unavailable(format!(
                "no request was answered in {MAX_EMPTY_ROUNDS} rounds of batches ({problem}); the same command tries again"
            ))),
            None => Ok(()),
        }
    }

    async fn finish(
        &self,
        mut batch: Batch,
        provider: Option<&Endpoint>,
        model: &str,
        spend: &impl Fn(&Usage),
    ) -> Result<(Ending, Outcome), Failure> {
        let mut earlier = self.state().unfinished_files.clone();
        let paid = tokio::task::block_in_place(|| files::paid_results(&batch));
        let (ending, results) = match (batch.exchange_folder.clone(), provider) {
            _ if !paid.is_empty() => {
                print_note!("{}: {} has answers to the same requests", batch.name, paid[0].path.display());
                earlier.extend(paid);
                (Ending::Done, Vec::new())
            }
            (Some(folder), _) => {
                let file = files::wait_for_results(&batch, &folder, model, &earlier, self.waits).await?;
                (Ending::Done, Vec::from_iter(file.map(|file| file.path)))
            }
            (None, Some(provider)) => api::wait_for_results(&mut batch, provider, self.waits).await?,
            (None, None) => {
                let message = format!("a provider still has {}: go on with --batch and its --llm-url", batch.name);
                return Err(Failure::Usage(message));
            }
        };
        let (name, requests) = (batch.name.clone(), batch.requests.len());
        let mut outcome = tokio::task::block_in_place(|| batch.finish(&results, &earlier, self.role))?;
        failpoint::pass("batch-taken");
        spend(&outcome.usage);
        self.state().note(&outcome);
        if let Some(provider) = provider {
            outcome.problem = provider.printable(&outcome.problem);
            api::delete_files(&mut batch, provider).await;
        }
        match (&ending, outcome.unanswered) {
            (Ending::Stopped(why), _) => {
                return Err(Failure::Unavailable(format!(
                    "{name} {why}; the same command sends its open requests again"
                )));
            }
            (Ending::QueueFull, _) => outcome.problem = "the provider's queue of batches is full".into(),
            (Ending::Done, 0) => print_note!("{name}: every request is answered"),
            (Ending::Done, open) => {
                print_note!("{name}: {open} of {requests} requests got no answer (for example: {})", outcome.problem)
            }
        }
        Ok((ending, outcome))
    }
}

/// All values, or else the first failure. That answers are still missing counts last.
///
/// # Errors
/// One of the results is a failure.
pub fn all_or_worst<T>(mut results: Vec<Result<T, Failure>>) -> Result<Vec<T>, Failure> {
    results.sort_by_key(|result| matches!(result, Err(Failure::Waiting(_))));
    results.into_iter().collect()
}
