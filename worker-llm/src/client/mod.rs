//! Sends requests to the servers, with a concurrency limit and retries.
//!
//! - `pool`: which server gets a request, and `concurrency`: how many it gets at once
//! - [`Client::ask`]: whether the request or the server is at fault when a request fails
//! - `http` and `protocol`: one request to one server
//! - `cache`: keeps answers on disk, and `recent` in memory

mod cache;
mod concurrency;
mod http;
mod pool;
mod protocol;
mod recent;

use std::{
    hash::{BuildHasher, RandomState},
    time::{Duration, Instant},
};

use queue::{consume::ATTEMPT_DEADLINE, stage::StageError};
use runtime::error::Failure;
use serde_json::{Value, json};

use crate::{
    budget::{Budget, Usage},
    metrics::Metrics,
    settings::WriterSettings,
};

pub use protocol::{Choice, Reply, Request};

use cache::Cache;
use http::{Endpoint, RequestError, Timeouts};
use pool::{Lease, Pool};
use recent::RecentReplies;

/// How long requests for one function may wait for a server that works, and maximum time for an answer. Both together
/// end before the worker's own deadline, which would count as a failure of the function.
pub const MAX_WAIT: Duration = Duration::from_secs(ATTEMPT_DEADLINE.as_secs() / 2 - 60);

/// How often a request can fail on a server that works, until the client gives up.
const MAX_FAILURES: u32 = 6;

/// An attempt that fails after this time is not repeated if the next one would end after the deadline.
const SLOW_FAILURE: Duration = Duration::from_secs(60);

/// Pause before the first retry. It doubles each time.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
const MAX_PAUSE: Duration = Duration::from_secs(5);

const CANARY_TIMEOUT: Duration = Duration::from_secs(30);

/// Timeout for the test request at the start. A busy server may take longer, which is no reason to fail.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(3);

/// Why a request got no answer.
#[derive(Debug)]
pub enum CallError {
    /// The server works, but refuses this request. The text says how, without times or addresses.
    Refused(String),
    /// No server works ([`StageError::Unavailable`]), or a server works but fails on this request
    /// ([`StageError::Failed`]).
    Service(StageError),
}

/// Sends requests for one model to one or more servers.
#[derive(Debug)]
pub struct Client {
    /// Name of the model.
    pub model: String,
    /// A request with a harmless prompt, to find out whether a server works.
    canary: Request,
    pool: Pool,
    max_wait: Duration,
    cache: Option<Cache>,
    /// Used without a cache.
    recent: RecentReplies,
    metrics: Metrics,
    budget: Budget,
}

impl Client {
    /// Connects to the servers and finds the model: `--model`, or the only one that the first server has.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if no server can be used, [`Failure::Usage`] for a wrong setting.
    pub async fn connect(settings: &WriterSettings, metrics: &Metrics, budget: &Budget) -> Result<Self, Failure> {
        let key = std::env::var("OPENAI_API_KEY").ok().map(|key| key.trim().to_owned()).filter(|key| !key.is_empty());
        let timeout = |seconds| Duration::from_secs(seconds).min(MAX_WAIT);
        let timeouts = Timeouts {
            connect: timeout(settings.llm_connect_timeout),
            first_byte: timeout(settings.llm_first_byte_timeout.unwrap_or(settings.llm_timeout)),
            answer: timeout(settings.llm_timeout),
        };
        let endpoint = |url: &String| Endpoint::new(url, key.clone(), timeouts);
        let endpoints = settings.llm_url.iter().map(endpoint).collect::<Result<Vec<_>, _>>()?;
        // Until the first of them answers, none works as far as we know.
        endpoints.iter().for_each(|endpoint| metrics.resting.with_label_values(&[&endpoint.url]).set(1));
        let cache = settings.cache.as_deref().map(Cache::open).transpose()?;
        let model = choose_model(&endpoints, settings.model.clone()).await?;
        let price = settings.price()?;
        endpoints.iter().for_each(|endpoint| metrics.initialize(&model, &endpoint.url, price));
        let client = Self {
            canary: Request::canary(settings, &model)?,
            pool: Pool::new(endpoints, settings.fixed_concurrency()?, metrics),
            max_wait: settings.max_wait.unwrap_or(MAX_WAIT),
            cache,
            recent: RecentReplies::default(),
            metrics: metrics.clone(),
            budget: budget.clone(),
            model,
        };
        // The test request would be the only call of a run that finds all its answers in the cache.
        if client.cache.is_none() && !budget.exhausted().is_cancelled() {
            client.check_servers().await?;
        }
        Ok(client)
    }

    /// Sends a short test request to every server, because some list their models even with a wrong API key. A busy or
    /// failing server passes.
    async fn check_servers(&self) -> Result<(), Failure> {
        let mut request = self.canary.clone();
        request.body.insert("max_tokens".into(), Value::from(1));
        for endpoint in self.pool.endpoints() {
            if let Ok(Err(error)) = tokio::time::timeout(STARTUP_TIMEOUT, self.send(endpoint, &request)).await
                && error.is_refusal()
            {
                return Err(Failure::Unavailable(error.to_string()));
            }
        }
        Ok(())
    }

    /// How many functions keep the servers busy at the moment: one and a half times as many as they take at once. So the
    /// next one is always at hand, and the servers' limits can grow.
    pub fn capacity(&self) -> usize {
        let limit = self.pool.limit();
        limit + limit / 2
    }

    /// Says why if no server works.
    pub fn outage(&self) -> Option<String> {
        self.pool.outage()
    }

    /// A request with this prompt, and with the settings that all requests of a run share.
    pub fn request(&self, prompt: &str, seed: u64) -> Request {
        self.canary.with_prompt(prompt, seed)
    }

    /// The deadline for all requests for one function, of which the first is sent now.
    pub fn deadline(&self) -> Instant {
        Instant::now() + self.max_wait
    }

    /// Whether the servers accept JSON schemas.
    ///
    /// # Errors
    /// No server works.
    pub async fn accepts_schemas(&self, deadline: Instant) -> Result<bool, StageError> {
        let mut canary = self.canary.clone();
        canary.set_schema(&json!({
            "type": "object",
            "properties": { "answer": { "type": "string", "enum": ["yes"] } },
            "required": ["answer"],
            "additionalProperties": false,
        }));
        match self.ask(&canary, deadline).await {
            Ok(_) => Ok(true),
            // Some servers fail on a schema instead of refusing it.
            Err(CallError::Refused(_) | CallError::Service(StageError::Failed(_))) => Ok(false),
            Err(CallError::Service(error)) => Err(error),
        }
    }

    /// Returns the answer to a request, from the cache, from memory or from a server.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn ask(&self, request: &Request, deadline: Instant) -> Result<Reply, CallError> {
        let known = match &self.cache {
            Some(cache) => {
                let reply = cache.get(request).await;
                self.metrics.cache.with_label_values(&[if reply.is_some() { "hit" } else { "miss" }]).inc();
                reply
            }
            None => self.recent.get(request),
        };
        if let Some(reply) = known {
            self.budget.spend(&Usage { cache_hits: 1, ..Usage::default() });
            return Ok(reply);
        }
        let reply = self.ask_servers(request, deadline).await?;
        match &self.cache {
            Some(cache) => cache.put(request, &reply).await,
            None => self.recent.put(request, &reply),
        }
        Ok(reply)
    }

    /// Sends a request until it is answered.
    ///
    /// After each failure, the same server gets the *canary*, a request with a harmless prompt. If the server answers
    /// it, the request is at fault, and after several such failures the client gives up. Otherwise the server is at
    /// fault, and gets no requests for some seconds. Rate limits never count against the request.
    async fn ask_servers(&self, request: &Request, deadline: Instant) -> Result<Reply, CallError> {
        let (mut failures, mut next_pause) = (0, FIRST_PAUSE);
        let mut last_error = "every LLM server is busy or fails".to_owned();
        let mut waiting_since = Instant::now();
        loop {
            let lease = match tokio::time::timeout_at(deadline.into(), self.pool.lease()).await {
                Ok(lease) if Instant::now() < deadline => lease,
                // The function starts again later. Its answers so far are known then.
                _ => return Err(unavailable(last_error)),
            };
            self.record(lease.endpoint(), &Usage::waited(waiting_since.elapsed()));
            // The budget may have been used up while this request waited.
            if let Some(reason) = self.budget.why() {
                return Err(unavailable(reason));
            }
            let sent = Instant::now();
            let error = match self.send(lease.endpoint(), request).await {
                Ok(reply) if !reply.is_empty(request) || self.is_server_working(&lease, sent).await => {
                    lease.record_answer(sent);
                    return Ok(reply);
                }
                Ok(_) => RequestError::new("the LLM server gives empty answers"),
                Err(error) => error,
            };
            waiting_since = Instant::now();
            if error.is_rate_limit() {
                lease.record_rate_limit(error.retry_after);
            } else if self.is_server_working(&lease, sent).await {
                failures += 1;
                // A quick failure after a long wait for a free server says nothing about the request.
                let is_slow = !error.is_refusal() && sent.elapsed() >= SLOW_FAILURE;
                let is_too_slow = is_slow && Instant::now() + sent.elapsed() >= deadline;
                if failures == MAX_FAILURES || is_too_slow {
                    return Err(error.blamed_on_request(failures));
                }
            }
            self.record(lease.endpoint(), &Usage { retries: 1, ..Usage::default() });
            drop(lease);
            last_error = error.to_string();
            // After a rate limit, the server itself rests, and another one may be free.
            let pause = error.retry_after.filter(|_| !error.is_rate_limit()).unwrap_or(next_pause);
            let pause = tokio::time::sleep(pause);
            if tokio::time::timeout_at(deadline.into(), pause).await.is_err() {
                return Err(unavailable(last_error));
            }
            next_pause = (next_pause * 2).min(MAX_PAUSE);
        }
    }

    /// Finds out whether a server works that failed on a request sent at `failed`. It does if it answers the canary or a
    /// later request; a busy one may take long for the canary. Otherwise the server rests.
    async fn is_server_working(&self, lease: &Lease<'_>, failed: Instant) -> bool {
        if lease.is_resting() {
            return false;
        }
        let sent = Instant::now();
        // A gateway with a cache would answer the same canary even while the server behind it fails.
        let mut canary = self.canary.clone();
        canary.body.insert("seed".into(), Value::from(RandomState::new().hash_one(sent) >> 33));
        let answer = tokio::select! {
            answer = tokio::time::timeout(CANARY_TIMEOUT, self.send(lease.endpoint(), &canary)) => answer,
            () = lease.wait_for_answer_to_request_after(failed) => return true,
        };
        let error = match answer {
            Ok(Ok(reply)) if reply.is_empty(&canary) => "it gives empty answers".to_owned(),
            Ok(Ok(_)) => {
                lease.record_answer(sent);
                return true;
            }
            Ok(Err(error)) => error.to_string(),
            Err(_) => "timed out".to_owned(),
        };
        lease.rest(&error);
        false
    }

    /// Sends a request once.
    async fn send(&self, endpoint: &Endpoint, request: &Request) -> Result<Reply, RequestError> {
        self.record(endpoint, &Usage { calls: 1, ..Usage::default() });
        let sent = Instant::now();
        let (reply, first_byte) = endpoint.send(request).await?;
        self.metrics.first_byte_s.with_label_values(&[&endpoint.url]).observe(first_byte.as_secs_f64());
        self.metrics.answer_s.with_label_values(&[&endpoint.url]).observe(sent.elapsed().as_secs_f64());
        self.record(endpoint, &reply.usage(request));
        Ok(reply)
    }

    /// Counts usage for the limits of the run and for Prometheus.
    fn record(&self, endpoint: &Endpoint, usage: &Usage) {
        self.budget.spend(usage);
        self.metrics.record(&self.model, &endpoint.url, usage);
    }
}

fn unavailable(reason: String) -> CallError {
    CallError::Service(StageError::Unavailable(reason))
}

/// Returns `wanted`, or the only model that the first server has. Servers that cannot be reached are skipped.
async fn choose_model(endpoints: &[Endpoint], wanted: Option<String>) -> Result<String, Failure> {
    let mut failure = Failure::Usage(
        "no LLM server: give --llm-url URL, set OPENAI_BASE_URL, or use --writer builtin, which needs no model".into(),
    );
    for endpoint in endpoints {
        let models = match endpoint.models().await {
            Ok(models) => models.unwrap_or_default(),
            Err(error) => {
                let url = &endpoint.url;
                failure =
                    Failure::Unavailable(format!("cannot use the LLM server at {url} ({error}); check --llm-url"));
                continue;
            }
        };
        let listed = models.join(", ");
        return match (wanted, &models[..]) {
            (Some(wanted), []) => Ok(wanted),
            (Some(wanted), _) if models.contains(&wanted) => Ok(wanted),
            (None, [only]) => Ok(only.clone()),
            (None, []) => Err(Failure::Usage(
                "the LLM server lists no models: name the model with --model, and check that --llm-url ends with /v1"
                    .into(),
            )),
            _ => Err(Failure::Usage(format!("choose a model that the LLM server has with --model: {listed}"))),
        };
    }
    Err(failure)
}
