//! What the client does in a run with batches.
//!
//! In such a run, a request without an answer is not sent but deferred. The caller then calls `write_batches` and
//! `wait_for_batches`, and repeats the request.

use std::sync::atomic::Ordering;

use backon::Retryable;
use runtime::{attempt::StageError, error::Failure};
use serde_json::Value;

use super::{CallError, Client, Reply, Request, pauses, unavailable};
use crate::{
    batch::{Batches, TEST_STEP},
    batch_mode::BatchMode,
    budget::Allowance,
    dialect::AcceptedFields,
    error::RequestError,
    http::Endpoint,
};

/// How many Python functions are worked on at once in a run with batches. Their answers are looked up on disk, so the
/// work waits only for the disk.
pub(super) const CONCURRENCY: usize = 32;

/// How often a failing provider is asked again which fields it accepts.
const MAX_RETRIES: usize = 3;

impl Client {
    /// Whether a request without an answer ends in [`StageError::Deferred`].
    pub fn sends_batches(&self) -> bool {
        self.batches.as_ref().is_some_and(|batches| batches.mode.is_some())
    }

    /// Whether even the requests that test the model have to wait for a batch.
    pub(super) fn sends_only_batches(&self) -> bool {
        let mode = self.batches.as_ref().and_then(|batches| batches.mode.as_ref());
        mode.is_some_and(|mode| *mode != BatchMode::Api || self.takes_only_batches.load(Ordering::Relaxed))
    }

    /// Returns the result of a request from an earlier batch, or else defers the request. Returns `None` if the caller
    /// should send the request to a server directly.
    pub(super) async fn ask_batches(&self, request: &Request) -> Option<Result<Reply, CallError>> {
        let batches = self.batches.as_ref()?;
        if let Some(result) = batches.answer(request).await {
            return Some(result);
        }
        batches.mode.as_ref()?;

        // All other requests wait for the few that test the model, so these are sent directly where that is possible.
        let is_test = request.step.is_none_or(|step| step == TEST_STEP);
        if is_test && !self.sends_only_batches() {
            return None;
        }

        let adapted = self.fields_of_batches().apply(request, &self.removed_fields);
        let error = match batches.defer(request, &adapted) {
            Ok(()) => CallError::Service(StageError::Deferred),
            Err(error) => unavailable(format!("cannot save a request for the next batch: {error}")),
        };
        Some(Err(error))
    }

    /// Writes batches with as many deferred requests as the allowance pays for, and returns the number of requests in
    /// all unfinished batches. The other deferred requests are forgotten.
    ///
    /// `first_steps` are the steps with which the work on a Python function begins. Their requests are chosen last, so
    /// that work which is already under way is finished first.
    ///
    /// # Errors
    /// The files cannot be written.
    pub fn write_batches(&self, allowance: &mut Allowance, first_steps: &[&str]) -> Result<usize, Failure> {
        let Some(batches) = &self.batches else { return Ok(0) };

        let fields = self.fields_of_batches();
        let canary_with_seed = |seed: u64| {
            let mut canary = self.canary.clone();
            canary.body.insert("seed".into(), Value::from(seed));
            fields.apply(&canary, &self.removed_fields)
        };
        Ok(batches.write_round(allowance, first_steps, canary_with_seed)?)
    }

    /// Sends the written batches, also those of an earlier process, and waits for their answers.
    ///
    /// # Errors
    /// The provider refuses or cancels a batch, or has answered no request for several rounds. With `--no-wait`,
    /// [`Failure::Waiting`] says that answers are missing.
    pub async fn wait_for_batches(&self) -> Result<(), Failure> {
        let Some(batches) = &self.batches else { return Ok(()) };

        let endpoint_label = self.provider().map_or("batch-dir", |endpoint| &endpoint.url);
        batches.finish_round(self.provider(), &self.model, |usage| self.meter.spend(endpoint_label, usage)).await
    }

    /// Finds out with direct requests which fields the provider accepts. A batch would need hours to show that.
    pub(super) async fn check_batch_provider(&self, provider: &Endpoint) -> Result<(), RequestError> {
        let negotiate = || self.negotiate(provider);
        let pauses = pauses().with_factor(3.0).with_max_times(MAX_RETRIES);
        let Err(error) = negotiate.retry(pauses).when(is_temporary).await else { return Ok(()) };

        if says_only_batches(&error) {
            self.takes_only_batches.store(true, Ordering::Relaxed);
            return Ok(());
        }
        // A provider that only fails for now passes the check, as a busy server does.
        if is_temporary(&error) { Ok(()) } else { Err(error) }
    }

    /// The form of requests that the provider accepts, judging by its direct answers and by earlier batches.
    pub(super) fn fields_of_batches(&self) -> AcceptedFields {
        let mut fields = self.fields();
        for field in self.batches.iter().flat_map(Batches::unsupported_fields) {
            fields.avoid(&field);
        }
        fields
    }

    /// The server that gets the batches. There is none with `--batch-dir`.
    fn provider(&self) -> Option<&Endpoint> {
        self.pool.endpoints().next()
    }
}

/// Whether the provider says that it answers no direct requests, as Azure's deployments for batches do.
fn says_only_batches(error: &RequestError) -> bool {
    error.code.eq_ignore_ascii_case("OperationNotSupported")
}

fn is_temporary(error: &RequestError) -> bool {
    !error.is_refusal() && !error.is_out_of_quota && !says_only_batches(error)
}
