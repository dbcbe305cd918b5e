//! The client's part in a run with batches.

use runtime::{attempt::StageError, error::Failure};
use serde_json::Value;

use super::{CallError, Client, Reply, Request, unavailable};
use crate::{
    batch::{BatchMode, TEST_STEP},
    budget::Allowance,
    http::Endpoint,
};

/// So many functions look for their answers at once. They only wait for the disk.
pub(super) const CONCURRENCY: usize = 32;

/// The canary of a batch only has to be accepted.
const CANARY_TOKENS: u64 = 16;

impl Client {
    /// Whether a request without an answer ends in [`StageError::Deferred`].
    pub fn sends_batches(&self) -> bool {
        self.batches.as_ref().is_some_and(|batches| batches.mode.is_some())
    }

    /// The server that gets the batches, if there is one.
    fn provider(&self) -> Option<&Endpoint> {
        self.pool.endpoints().next()
    }

    /// The answer from an earlier batch, or else the note that it will be in the next one. `None` if a server is to be asked.
    pub(super) async fn ask_batches(&self, request: &Request) -> Option<Result<Reply, CallError>> {
        let batches = self.batches.as_ref()?;
        if let Some(result) = batches.answer(request).await {
            return Some(result);
        }
        // The few requests that test the model hold up all others.
        let is_test = request.step.is_none_or(|step| step == TEST_STEP);
        if *batches.mode.as_ref()? == BatchMode::Api && is_test {
            return None;
        }
        Some(Err(match batches.defer(request, &self.as_sent(request)) {
            Ok(()) => CallError::Service(StageError::Deferred),
            Err(error) => unavailable(format!("cannot save a request for the next batch: {error}")),
        }))
    }

    fn as_sent(&self, request: &Request) -> Request {
        self.provider().map(Endpoint::dialect).unwrap_or_default().apply(request, &self.removed_fields)
    }

    /// Writes batches with as many deferred requests as the allowance pays for, and returns their number. The others are
    /// forgotten. Requests of the `first_steps` come last, so that begun work is finished first.
    ///
    /// # Errors
    /// The files cannot be written.
    pub fn write_batches(&self, allowance: &mut Allowance, first_steps: &[&str]) -> Result<usize, Failure> {
        let Some(batches) = &self.batches else { return Ok(0) };
        let canary = |seed: u64| {
            let mut canary = self.canary.clone();
            canary.body.insert("seed".into(), Value::from(seed));
            canary.change_limit(|limit| limit.min(CANARY_TOKENS));
            self.as_sent(&canary)
        };
        Ok(batches.write_round(allowance, first_steps, canary)?)
    }

    /// Sends the written batches, also those of an earlier process, and waits for their answers.
    ///
    /// # Errors
    /// The provider refuses or cancels a batch, or has answered no request for several rounds.
    pub async fn wait_for_batches(&self) -> Result<(), Failure> {
        let Some(batches) = &self.batches else { return Ok(()) };
        let place = self.provider().map_or("batch-dir", |endpoint| &endpoint.url);
        batches.finish_round(self.provider(), &self.model, |usage| self.spend(place, usage)).await
    }
}
