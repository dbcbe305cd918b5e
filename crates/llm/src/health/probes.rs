//! The requests that test a server. They have only a model, a prompt and a token limit, so no run can make them fail.

use std::{
    hash::{BuildHasher as _, RandomState},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use tokio::time::{sleep, timeout};

use super::{
    Model,
    breaker::{Ping, Test},
};
use crate::{
    budget::Usage,
    dialect::Dialect,
    error::RequestError,
    http::Endpoint,
    meter::Meter,
    metrics::Metrics,
    protocol::{Reply, Request},
    settings::Api,
};

/// Some providers refuse a lower limit.
const PING_TOKENS: u64 = 16;
/// A server that takes longer for a ping gets no work, until it does answer.
pub(super) const PING_PATIENCE: Duration = Duration::from_secs(15);
const MAX_PING_TIME: Duration = Duration::from_secs(180);

/// The token limit of a test. It rises for a model that thinks, and falls for a small context.
const TEST_TOKENS: [u64; 3] = [128, 1_024, 4_096];
const USUAL_TEST: u64 = 1;
const RATE_LIMIT_PAUSE: Duration = Duration::from_secs(2);
/// How much of a wrong answer appears in messages.
const MAX_SHOWN_CHARS: usize = 40;

/// A task that nearly every model solves.
#[derive(Clone, Copy, Debug)]
pub struct EasyTask {
    /// Makes a prompt with this number in it, so that no cache has the answer.
    pub prompt: fn(Api, u64) -> String,
    /// Whether a reply makes sense.
    pub is_solved: fn(Api, &Reply) -> bool,
}

/// What a server's list says about a model.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Listing {
    /// It has the model, or has never had it.
    Unchanged,
    /// It had the model, and now has these.
    Replaced(String),
    /// It had the model, and cannot be read now.
    Unknown,
}

/// Sends the probes of one circuit.
#[derive(Debug)]
pub(crate) struct Prober {
    endpoint: Endpoint,
    /// The position in [`TEST_TOKENS`].
    test_size: AtomicU64,
    /// Whether the server has ever listed the model. Some answer under names that they never list.
    has_listed_model: AtomicBool,
    /// The client that has last needed a probe. Its run pays.
    payer: Mutex<Weak<Meter>>,
    /// Counts the probes that no run pays for.
    metrics: Metrics,
}

impl Prober {
    pub fn new(endpoint: Endpoint, metrics: Metrics) -> Self {
        Self {
            endpoint,
            test_size: USUAL_TEST.into(),
            has_listed_model: false.into(),
            payer: Mutex::default(),
            metrics,
        }
    }

    pub fn url(&self) -> &str {
        &self.endpoint.url
    }

    pub fn charge_to(&self, meter: &Arc<Meter>) {
        *self.payer.lock() = Arc::downgrade(meter);
    }

    pub(super) async fn written_tokens(&self) -> Option<usize> {
        self.endpoint.written_tokens().await
    }

    /// Finds out whether the server has stopped listing the model.
    pub(super) async fn listing_of(&self, model: &Model) -> Listing {
        let listed = self.endpoint.models().await.ok().flatten().unwrap_or_default();
        let names = Vec::from_iter(listed.into_iter().map(|listed| listed.name));
        let is_listed = names.contains(&model.name);
        match self.has_listed_model.fetch_or(is_listed, Ordering::Relaxed) {
            true if names.is_empty() => Listing::Unknown,
            true if !is_listed => Listing::Replaced(self.endpoint.printable(&names.join(", "))),
            _ => Listing::Unchanged,
        }
    }

    pub(super) async fn ping(&self, model: &Model) -> Ping {
        let request = Request::plain(model.api, &model.name, &format!("Say yes. ({})", random_number()), PING_TOKENS);
        let Ok(result) = timeout(MAX_PING_TIME, self.send(model, &request, MAX_PING_TIME)).await else {
            return Ping::Silent;
        };
        let has_clients = self.payer.lock().strong_count() > 0;
        match result {
            Ok(reply) if reply.is_empty(&request) => Ping::Failed("it gives empty answers".into()),
            // llama.cpp answers under any name.
            Ok(_) if has_clients && let Listing::Replaced(listed) = self.listing_of(model).await => {
                Ping::OtherModel(format!("it no longer lists the model {}, but {listed}", model.name))
            }
            Ok(_) => Ping::Answered,
            Err(error) if error.is_about_body() || error.is_rate_limit() => Ping::Alive,
            // The server may have another model for good. The next run that needs this one finds out.
            Err(error) if error.may_be_about_model() && !has_clients => Ping::Alive,
            Err(error) if error.is_about_account() => Ping::NoAccount(error.to_string()),
            Err(error) => Ping::Failed(error.to_string()),
        }
    }

    pub(super) async fn test(&self, model: &Model, patience: Duration) -> Test {
        let Some(task) = model.easy_task.get() else { return Test::Refused };
        let mut has_resized = false;
        loop {
            let size = self.test_size.load(Ordering::Relaxed) as usize;
            let prompt = (task.prompt)(model.api, random_number());
            let request = Request::plain(model.api, &model.name, &prompt, TEST_TOKENS[size]);
            let better_size = match self.send(model, &request, patience).await {
                Ok(reply) if (task.is_solved)(model.api, &reply) => return Test::Passed,
                Ok(reply) if reply.has_only_thoughts() && size + 1 < TEST_TOKENS.len() && !has_resized => size + 1,
                Ok(reply) => {
                    let start: String = self.endpoint.printable(&reply.text).chars().take(MAX_SHOWN_CHARS).collect();
                    return Test::Failed(format!(
                        "it answers with nonsense, even for a very simple function: {start:?}"
                    ));
                }
                Err(error) if error.is_too_long && size > 0 && !has_resized => size - 1,
                Err(error) if error.is_rate_limit() => {
                    sleep(RATE_LIMIT_PAUSE).await;
                    return Test::Postponed;
                }
                Err(error) if error.may_be_about_model() => return Test::Refused,
                Err(error) if error.is_about_account() => return Test::NoAccount(error.to_string()),
                Err(error) if error.is_unreachable => return Test::Unreachable(error.to_string()),
                Err(error) => return Test::Failed(error.to_string()),
            };
            self.test_size.store(better_size as u64, Ordering::Relaxed);
            has_resized = true;
        }
    }

    /// The token limit has two names, and some servers take only one of them.
    async fn send(&self, model: &Model, request: &Request, patience: Duration) -> Result<Reply, RequestError> {
        let dialect = self.endpoint.dialect();
        let error = match self.send_in(&dialect, model, request, patience).await {
            Err(error) if error.is_about_body() && !error.is_too_long => error,
            result => return result,
        };
        let other = Dialect { renames_limit: !dialect.renames_limit, ..dialect };
        let reply = self.send_in(&other, model, request, patience).await.map_err(|_| error)?;
        self.endpoint.set_dialect(other);
        Ok(reply)
    }

    async fn send_in(
        &self,
        dialect: &Dialect,
        model: &Model,
        request: &Request,
        patience: Duration,
    ) -> Result<Reply, RequestError> {
        self.endpoint.wait_out_pause().await;
        let payer = self.payer.lock().clone();
        let record = |usage: &Usage| match payer.upgrade() {
            Some(meter) => meter.record(self.url(), usage),
            None => self.metrics.record(&model.name, self.url(), usage),
        };
        record(&Usage { calls: 1, ..Usage::default() });
        let (reply, _) = self.endpoint.send(&dialect.apply(request, &[]), |_| patience).await?;
        record(&reply.usage(None, || request.estimated_tokens()));
        Ok(reply)
    }
}

/// A gateway with a cache would answer the same prompt even while the server behind it fails.
fn random_number() -> u64 {
    RandomState::new().hash_one(0) % 1_000_000
}
