//! Sends the probes of a circuit.
//!
//! Pings and tests have only a model, a prompt and a token limit, so the settings of a run cannot make them fail.

use std::{
    hash::{BuildHasher as _, RandomState},
    sync::{
        Arc, Weak,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use runtime::timers;
use tokio::time::{sleep, timeout};

use super::{
    ServedModel,
    breaker::{PingResult, TestResult},
    listing::{ListingHistory, ModelListing},
};
use crate::{
    budget::Usage,
    dialect::RequestDialect,
    error::RequestError,
    http::Endpoint,
    meter::UsageMeter,
    metrics::Metrics,
    protocol::{Reply, Request},
    rate_limiter::Reservation,
    settings::Api,
};

/// The token limit of a ping. Some providers refuse a lower one.
const PING_TOKENS: u64 = 16;

/// The possible token limits of a test. A model that thinks needs the highest, and a small context needs the lowest.
const TEST_LIMITS: [u64; 3] = [128, 1_024, 4_096];
const USUAL_LIMIT_INDEX: usize = 1;
/// How much of a wrong answer appears in messages.
const MAX_SHOWN_CHARS: usize = 40;

/// A task that nearly every model solves.
#[derive(Clone, Copy, Debug)]
pub struct EasyTask {
    /// Makes a prompt with this number in it, so that no cache has the answer.
    pub prompt: fn(Api, u64) -> String,
    /// The JSON schema of an answer.
    pub schema: fn() -> serde_json::Value,
    /// Whether a reply makes sense.
    pub is_solved: fn(Api, &Reply) -> bool,
}

/// Sends the probes for one model to one server.
#[derive(Debug)]
pub(crate) struct Prober {
    endpoint: Endpoint,
    /// The position in [`TEST_LIMITS`] that the next test uses.
    limit_index: AtomicUsize,
    listings: tokio::sync::Mutex<ListingHistory>,
    /// The meter of the client that has last needed a probe. That client's run pays for the probes.
    payer: Mutex<Weak<UsageMeter>>,
    /// Counts the probes that no run pays for.
    metrics: Metrics,
}

impl Prober {
    pub fn new(endpoint: Endpoint, metrics: Metrics) -> Self {
        Self {
            endpoint,
            limit_index: USUAL_LIMIT_INDEX.into(),
            listings: tokio::sync::Mutex::default(),
            payer: Mutex::default(),
            metrics,
        }
    }

    pub fn url(&self) -> &str {
        &self.endpoint.url
    }

    /// Charges the next probes to this meter, which counts the token usage of one client.
    pub fn charge_to(&self, meter: &Arc<UsageMeter>) {
        *self.payer.lock() = Arc::downgrade(meter);
    }

    pub(super) async fn written_tokens(&self) -> Option<usize> {
        self.endpoint.written_tokens().await
    }

    /// Reads the server's list of models.
    pub(super) async fn listing_of(&self, model: &ServedModel) -> ModelListing {
        self.listings.lock().await.read(&self.endpoint, &model.name).await
    }

    /// Returns what the server's list says about the model of a reply. `name` is the name in that reply.
    pub(super) async fn listing_for_reply(&self, model: &ServedModel, name: Option<&str>) -> ModelListing {
        self.listings.lock().await.for_reply(&self.endpoint, &model.name, name).await
    }

    /// Returns a ping once the rate limits allow it. That wait must not count as silence of the server.
    pub(super) async fn prepare_ping(&self, model: &ServedModel) -> (Request, Reservation) {
        let request = Request::plain(model.api, &model.name, &format!("Say yes. ({})", random_number()), PING_TOKENS);
        let reservation = self.endpoint.reserve(&request).await;
        (request, reservation)
    }

    pub(super) async fn ping(&self, model: &ServedModel, request: Request, reservation: Reservation) -> PingResult {
        let max_time = timers::MAX_PING_TIME.get();
        let Ok(result) = timeout(max_time, self.send(model, &request, reservation, max_time)).await else {
            return PingResult::Silent;
        };

        // The meter lives as long as its client. If it is gone, the last run that needed this model has ended.
        let has_clients = self.payer.lock().strong_count() > 0;
        let reply = match result {
            Ok(reply) => reply,
            Err(error) => return ping_result_of_error(&error, has_clients),
        };
        if reply.is_empty(&request) {
            return PingResult::Failed("it gives empty answers".into());
        }

        // llama.cpp answers under any name, so an answer does not show that the server still has the model. That
        // matters only while a run uses the model.
        if has_clients && let ModelListing::Replaced(listed) = self.listing_of(model).await {
            return PingResult::OtherModel(format!("it no longer lists the model {}, but {listed}", model.name));
        }
        PingResult::Answered
    }

    /// Asks the model to solve the easy task. If the token limit turns out to be too low or too high, asks once more
    /// with the next higher or lower limit. `patience` is the timeout of each request.
    pub(super) async fn test(&self, model: &ServedModel, patience: Duration) -> TestResult {
        let Some(task) = model.easy_task.get() else { return TestResult::Refused };

        let mut has_changed_limit = false;
        loop {
            let index = self.limit_index.load(Ordering::Relaxed);
            let can_raise_limit = !has_changed_limit && index + 1 < TEST_LIMITS.len();
            let can_lower_limit = !has_changed_limit && index > 0;

            let prompt = (task.prompt)(model.api, random_number());
            let request = Request::plain(model.api, &model.name, &prompt, TEST_LIMITS[index]);
            let reservation = self.endpoint.reserve(&request).await;
            let better_index = match self.send(model, &request, reservation, patience).await {
                Ok(reply) if (task.is_solved)(model.api, &reply) => return TestResult::Passed,
                Ok(reply) if reply.has_only_thoughts() && can_raise_limit => index + 1,
                Ok(reply) => return TestResult::Failed(self.describe_nonsense(&reply)),
                Err(error) if error.is_too_long && can_lower_limit => index - 1,
                Err(error) if error.is_rate_limit() => {
                    sleep(2 * timers::FIRST_PROBE_PAUSE.get()).await;
                    return TestResult::Postponed;
                }
                Err(error) => return test_result_of_error(&error),
            };

            self.limit_index.store(better_index, Ordering::Relaxed);
            has_changed_limit = true;
        }
    }

    pub fn describe_nonsense(&self, reply: &Reply) -> String {
        let start: String = self.endpoint.printable(&reply.text).chars().take(MAX_SHOWN_CHARS).collect();
        format!("it answers with nonsense, even for a very simple function: {start:?}")
    }

    /// Sends a probe. If the server refuses it, sends it again with the token limit in a field of another name. The API
    /// has two names for that field, and some servers accept only one.
    async fn send(
        &self,
        model: &ServedModel,
        request: &Request,
        reservation: Reservation,
        patience: Duration,
    ) -> Result<Reply, RequestError> {
        let dialect = self.endpoint.dialect();
        let refusal = match self.send_in_dialect(&dialect, model, request, reservation, patience).await {
            Err(error) if error.is_about_body() && !error.is_too_long => error,
            result => return result,
        };

        let other_dialect = RequestDialect { renames_limit: !dialect.renames_limit, ..dialect };
        let reservation = self.endpoint.reserve(request).await;
        let Ok(reply) = self.send_in_dialect(&other_dialect, model, request, reservation, patience).await else {
            return Err(refusal);
        };
        self.endpoint.set_dialect(other_dialect);
        Ok(reply)
    }

    async fn send_in_dialect(
        &self,
        dialect: &RequestDialect,
        model: &ServedModel,
        request: &Request,
        reservation: Reservation,
        patience: Duration,
    ) -> Result<Reply, RequestError> {
        let payer = self.payer.lock().clone();
        let record_usage = |usage: &Usage| match payer.upgrade() {
            Some(meter) => meter.record(self.url(), usage),
            None => self.metrics.record(&model.name, self.url(), usage),
        };

        record_usage(&Usage { calls: 1, ..Usage::default() });
        let (reply, _) =
            self.endpoint.send(&dialect.apply(request, &[]), reservation, |_usual_timeout| patience).await?;
        record_usage(&reply.usage(None, || request.estimated_tokens()));
        Ok(reply)
    }
}

fn ping_result_of_error(error: &RequestError, has_clients: bool) -> PingResult {
    // The server may have switched to another model for good. That is no fault until a run needs this model again.
    let lacks_unused_model = error.may_be_about_model() && !has_clients;

    if error.is_about_body() || error.is_rate_limit() || lacks_unused_model {
        PingResult::Alive
    } else if error.is_about_account() {
        PingResult::NoAccount(error.to_string())
    } else {
        PingResult::Failed(error.to_string())
    }
}

fn test_result_of_error(error: &RequestError) -> TestResult {
    if error.may_be_about_model() {
        TestResult::Refused
    } else if error.is_about_account() {
        TestResult::NoAccount(error.to_string())
    } else if error.is_unreachable {
        TestResult::Unreachable(error.to_string())
    } else {
        TestResult::Failed(error.to_string())
    }
}

/// Each probe has a random number in its prompt. A gateway with a cache would answer a repeated prompt even while the
/// server behind it fails.
pub(crate) fn random_number() -> u64 {
    RandomState::new().hash_one(0) % 1_000_000
}
