//! The client's part in a run with batches.

use std::sync::atomic::Ordering;

use backon::Retryable;
use runtime::{attempt::StageError, error::Failure};
use serde_json::Value;

use super::{CallError, Client, PAUSES, Reply, Request, unavailable};
use crate::{
    batch::TEST_STEP, batch_mode::BatchMode, budget::Allowance, dialect::Dialect, error::RequestError, http::Endpoint,
};

/// So many functions look for their answers at once. They only wait for the disk.
pub(super) const CONCURRENCY: usize = 32;

/// How often the provider is asked again which fields it accepts, while it fails.
const MAX_RETRIES: usize = 3;

impl Client {
    /// Whether a request without an answer ends in [`StageError::Deferred`].
    pub fn sends_batches(&self) -> bool {
        self.batches.as_ref().is_some_and(|batches| batches.mode.is_some())
    }

    /// The server that gets the batches, if there is one.
    fn provider(&self) -> Option<&Endpoint> {
        self.pool.endpoints().next()
    }

    /// Finds out which fields the provider accepts. A batch would need hours to show that.
    pub(super) async fn check_batch_provider(&self, provider: &Endpoint) -> Result<(), RequestError> {
        let is_only_for_batches = |error: &RequestError| error.code.eq_ignore_ascii_case("OperationNotSupported");
        let may_pass =
            |error: &RequestError| !error.is_refusal() && !error.is_out_of_quota && !is_only_for_batches(error);
        let negotiate = || self.negotiate(provider);
        match negotiate.retry(PAUSES.with_factor(3.0).with_max_times(MAX_RETRIES)).when(may_pass).await {
            Err(error) if is_only_for_batches(&error) => self.takes_only_batches.store(true, Ordering::Relaxed),
            Err(error) if !may_pass(&error) => return Err(error),
            _ => {}
        }
        Ok(())
    }

    /// Whether a batch has answered this request.
    pub async fn is_answered_in_batch(&self, request: &Request) -> bool {
        let Some(batches) = &self.batches else { return false };
        matches!(batches.answer(request).await, Some(Ok(_)))
    }

    /// The answer from an earlier batch, or else the note that it will be in the next one. `None` if a server is to be asked.
    pub(super) async fn ask_batches(&self, request: &Request) -> Option<Result<Reply, CallError>> {
        let batches = self.batches.as_ref()?;
        if let Some(result) = batches.answer(request).await {
            return Some(result);
        }
        // The few requests that test the model hold up all others.
        let is_test = request.step.is_none_or(|step| step == TEST_STEP);
        if *batches.mode.as_ref()? == BatchMode::Api && is_test && !self.takes_only_batches.load(Ordering::Relaxed) {
            return None;
        }
        Some(Err(match batches.defer(request, &self.as_sent(request)) {
            Ok(()) => CallError::Service(StageError::Deferred),
            Err(error) => unavailable(format!("cannot save a request for the next batch: {error}")),
        }))
    }

    fn as_sent(&self, request: &Request) -> Request {
        self.dialect_of_batches().apply(request, &self.removed_fields)
    }

    /// What the provider accepts, by its direct answers and by the results of earlier batches.
    pub(super) fn dialect_of_batches(&self) -> Dialect {
        let mut dialect = self.provider().map(Endpoint::dialect).unwrap_or_default();
        for field in self.batches.iter().flat_map(|batches| batches.unsupported_fields()) {
            dialect.avoid(&field);
        }
        dialect
    }

    /// Writes batches with as many deferred requests as the allowance pays for, and returns their number. The others are
    /// forgotten. Requests of the `first_steps` come last, so that begun work is finished first.
    ///
    /// # Errors
    /// The files cannot be written.
    pub fn write_batches(&self, allowance: &mut Allowance, first_steps: &[&str]) -> Result<usize, Failure> {
        let Some(batches) = &self.batches else { return Ok(0) };
        let dialect = self.dialect_of_batches();
        let canary = |seed: u64| {
            let mut canary = self.canary.clone();
            canary.body.insert("seed".into(), Value::from(seed));
            dialect.apply(&canary, &self.removed_fields)
        };
        Ok(batches.write_round(allowance, first_steps, canary)?)
    }

    /// Sends the written batches, also those of an earlier process, and waits for their answers.
    ///
    /// # Errors
    /// The provider refuses or cancels a batch, or has answered no request for several rounds. With `--no-wait`,
    /// [`Failure::Waiting`] says that answers are missing.
    pub async fn wait_for_batches(&self) -> Result<(), Failure> {
        let Some(batches) = &self.batches else { return Ok(()) };
        let place = self.provider().map_or("batch-dir", |endpoint| &endpoint.url);
        batches.finish_round(self.provider(), &self.model, |usage| self.meter.spend(place, usage)).await
    }
}
