//! Sends the pings of a circuit.
//!
//! A ping has only a model, a prompt and a token limit, so the settings of a run cannot make it fail.

use std::{
    hash::{BuildHasher as _, RandomState},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use runtime::timers;
use tokio::time::timeout;

use super::{
    ServedModel,
    breaker::PingResult,
    listing::{ListingHistory, ModelListing},
};
use crate::{
    budget::Usage,
    dialect::AcceptedFields,
    error::RequestError,
    http::Endpoint,
    meter::UsageMeter,
    metrics::Metrics,
    protocol::{Reply, Request},
    rate_limiter::Reservation,
};

/// The token limit of a ping. Some providers refuse a lower one.
const PING_TOKENS: u64 = 16;

/// Sends the probes for one model to one server.
#[derive(Debug)]
pub(crate) struct Prober {
    endpoint: Endpoint,
    /// Whether the server has last taken the token limit as `max_completion_tokens`.
    renames_limit: AtomicBool,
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
            renames_limit: false.into(),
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

    /// Sends a probe. If the server refuses it, sends it again with the token limit in a field of another name. The API
    /// has two names for that field, and some servers accept only one.
    async fn send(
        &self,
        model: &ServedModel,
        request: &Request,
        reservation: Reservation,
        patience: Duration,
    ) -> Result<Reply, RequestError> {
        let dialect =
            AcceptedFields { renames_limit: self.renames_limit.load(Ordering::Relaxed), ..Default::default() };
        let refusal = match self.send_in_dialect(&dialect, model, request, reservation, patience).await {
            Err(error) if error.is_about_body() && !error.is_too_long => error,
            result => return result,
        };

        let other_dialect = AcceptedFields { renames_limit: !dialect.renames_limit, ..dialect };
        let reservation = self.endpoint.reserve(request).await;
        let Ok(reply) = self.send_in_dialect(&other_dialect, model, request, reservation, patience).await else {
            return Err(refusal);
        };
        self.renames_limit.store(other_dialect.renames_limit, Ordering::Relaxed);
        Ok(reply)
    }

    async fn send_in_dialect(
        &self,
        dialect: &AcceptedFields,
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

/// Each probe has a random number in its prompt or seed. A gateway with a cache would answer a repeated request even while the
/// server behind it fails.
pub(crate) fn random_number() -> u64 {
    RandomState::new().hash_one(0) % 1_000_000
}
