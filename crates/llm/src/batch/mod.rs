//! Gets the answers to requests in batches, either from a provider's API or through files for `vllm run-batch`.
//!
//! A request without an answer is *deferred*. When the work on every Python function is waiting for such a request, a
//! *round* writes all deferred requests into batches, waits for their results, and stores the answers. The work on each
//! function then repeats its request, and finds the stored answer. Each step of a batch is saved before the next one
//! begins, so a killed run finds its batches again.
//!
//! - `deferred` keeps the requests for the next round.
//! - `round` writes the batches of a round, and waits for them.
//! - `saved` has what is saved of a batch.
//! - `api` and `files` are the two ways to get the results of a batch, and `result_file` reads a file of them.
//! - `results` turns the results into answers, and `stored_answer` keeps these on disk.

mod api;
mod deferred;
mod files;
mod result_file;
mod results;
mod round;
pub(crate) mod saved;
pub(crate) mod stored_answer;

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    path::PathBuf,
};

use parking_lot::Mutex;
use runtime::error::Failure;

use self::{
    deferred::DeferredRequests,
    result_file::ResultFile,
    saved::{Batch, BatchOutcome},
    stored_answer::StoredAnswer,
};
pub use self::{deferred::write_request_files, round::all_or_worst};
use crate::{
    batch_mode::BatchMode,
    budget::Budget,
    compat, entry_files,
    error::{CallError, RequestError},
    price::Price,
    protocol::{Reply, Request},
    settings::LlmSettings,
};

/// In a run's state, each model has a folder for its batches. The folder's name is this prefix followed by the model's
/// role.
pub(crate) const FOLDER_PREFIX: &str = "batches-";

/// The step of the requests that test a model.
pub const TEST_STEP: &str = "exam";

/// A request is given up after it was refused in this many batches. A batch counts only if some other request in it was
/// answered.
const MAX_REFUSALS: u32 = 2;
/// The same for a request whose last error is no refusal, such as an error of the server.
const MAX_FAILURES: u32 = 3;

/// The batches of one model in one run.
#[derive(Debug)]
pub(crate) struct Batches {
    /// `None` if the run goes on without batches, and only uses the answers of earlier ones.
    pub mode: Option<BatchMode>,
    /// Whether the process waits for results. With `--no-wait`, it ends instead.
    waits: bool,
    role: Option<&'static str>,
    price: Option<Price>,
    folder: PathBuf,
    ledger: Mutex<BatchLedger>,
}

/// The work that is still open, and what the finished batches have shown.
#[derive(Debug, Default)]
struct BatchLedger {
    deferred: DeferredRequests,
    unfinished: Vec<Batch>,
    /// Finished batches whose files the provider still has.
    undeleted: Vec<Batch>,
    /// The number of all batches so far.
    batch_count: u64,

    /// The requests that have failed, by their hashes.
    failures: HashMap<String, RequestFailures>,
    /// The hashes of the requests that do not fit into the model's context.
    too_long: HashSet<String>,
    unsupported_fields: BTreeSet<String>,
    /// The files of earlier batches that lacked some results when they were read.
    unfinished_files: Vec<ResultFile>,
    /// Set once a request has gone without an answer. Each later batch then has a canary, whose answer shows that the
    /// provider is not at fault.
    needs_canary: bool,

    /// How many rounds in a row have brought no progress.
    empty_rounds: u32,
    /// Set after the provider's queue had no room for all requests of a round. The limit doubles after each round that
    /// fits.
    max_requests_in_round: Option<usize>,
}

#[derive(Clone, Copy, Debug, Default)]
struct RequestFailures {
    count: u32,
    last_status: u16,
}

impl Batches {
    /// Reads the batches in the run's state. Returns `None` if the run neither sends batches nor has sent any.
    pub fn open(settings: &LlmSettings, budget: &Budget) -> Result<Option<Self>, Failure> {
        let Some(state_folder) = &settings.state else { return Ok(None) };
        let role = settings.role_name();
        let folder = state_folder.join(format!("{FOLDER_PREFIX}{}", role.unwrap_or("main")));
        if settings.batch.is_none() && !folder.exists() {
            return Ok(None);
        }

        let batches = Batch::all_in(&folder)?;
        stored_answer::unpack_if_missing(&folder, &batches)?;
        compat::pack_answers_of_old_batches(&folder, &batches)?;
        let ledger = BatchLedger::restore(batches, settings, budget)?;

        Ok(Some(Self {
            mode: settings.batch.clone(),
            waits: !settings.leaves_batches,
            role,
            price: settings.billed_price()?,
            folder,
            ledger: ledger.into(),
        }))
    }

    /// Returns the answer to a request, or the error with which it is given up. Returns `None` if it has to be sent,
    /// perhaps once more.
    pub async fn answer(&self, request: &Request) -> Option<Result<Reply, CallError>> {
        let hash = request.hash();
        if let Some(stored) = entry_files::read::<StoredAnswer>(&StoredAnswer::path(&self.folder, hash)).await {
            return Some(Ok(stored.into_reply()));
        }

        let error = self.ledger.lock().final_error(&hash.to_hex())?;
        Some(Err(error.blamed_on_request()))
    }

    /// The fields that the provider has refused in a batch.
    pub fn unsupported_fields(&self) -> BTreeSet<String> {
        self.ledger.lock().unsupported_fields.clone()
    }

    /// Keeps a request for the next round. `adapted` is the form in which the server gets it.
    pub fn defer(&self, request: &Request, adapted: &Request) -> std::io::Result<()> {
        self.ledger.lock().deferred.add(&self.folder, request.hash(), adapted)
    }
}

impl BatchLedger {
    /// Rebuilds the ledger from the batches of earlier processes.
    fn restore(batches: Vec<Batch>, settings: &LlmSettings, budget: &Budget) -> std::io::Result<Self> {
        let counted_accounts = budget.total().accounts;
        let mut ledger = Self::default();

        for mut batch in batches {
            if let Some(BatchMode::Files(exchange_folder)) = &settings.batch {
                batch.move_to(exchange_folder)?;
            }
            ledger.batch_count += 1;

            let Some(outcome) = &batch.outcome else {
                ledger.resume_or_discard(batch);
                continue;
            };
            ledger.record_outcome(outcome);
            // The usage of a batch is booked on an account with the batch's name. If there is no such account, the
            // earlier process was killed before it saved its usage, so the batch is counted now.
            if !counted_accounts.contains_key(&batch.name) {
                budget.spend(&outcome.usage);
            }
            // With `--no-wait`, a script starts one process for each round. Such a run must also stop after several
            // empty rounds, so those of earlier processes are counted.
            if settings.leaves_batches {
                ledger.count_round(outcome.has_progress());
            }
            if !batch.stored_files.is_empty() {
                ledger.undeleted.push(batch);
            }
        }
        Ok(ledger)
    }

    /// Takes up a batch that an earlier process has not finished.
    fn resume_or_discard(&mut self, batch: Batch) {
        let was_never_uploaded = batch.exchange_folder.is_none() && batch.file.is_none();
        if was_never_uploaded {
            // Its requests will be deferred again, under the flags and limits of this process.
            batch.discard();
        } else {
            self.unfinished.push(batch);
        }
    }

    fn record_outcome(&mut self, outcome: &BatchOutcome) {
        self.needs_canary |= outcome.unanswered > 0;
        self.too_long.extend(outcome.too_long.iter().cloned());
        self.unsupported_fields.extend(outcome.unsupported_fields.iter().cloned());
        self.unfinished_files.extend(outcome.unfinished_file.clone());

        for (hash, status) in &outcome.failed {
            let failures = self.failures.entry(hash.clone()).or_default();
            failures.count += 1;
            failures.last_status = *status;
        }
    }

    fn count_round(&mut self, has_progress: bool) {
        self.empty_rounds = if has_progress { 0 } else { self.empty_rounds + 1 };
    }

    /// If the request with this hash is not worth sending again, returns the reason.
    fn final_error(&self, hash: &str) -> Option<RequestError> {
        let failures = self.failures.get(hash)?;
        if self.too_long.contains(hash) {
            return Some(RequestError::too_long(failures.last_status));
        }

        let error = RequestError::of_response(failures.last_status, "", None);
        let max_count = if error.is_refusal() { MAX_REFUSALS } else { MAX_FAILURES };
        if failures.count >= max_count { Some(error) } else { None }
    }
}
