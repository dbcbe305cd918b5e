//! The [`Client`], which asks one model on one or more servers. This file defines its fields and the methods that
//! report its state.
//!
//! `connect` makes a client, after `loading` has waited for servers that are still starting.
//!
//! A request then passes these modules, in this order:
//!
//! 1. `ask` looks for the reply in the cache or in memory, and stores a new reply there.
//! 2. `deciding` finds the model's [`Dialect`] before the first request. `negotiation` tries the optional fields for it.
//! 3. `thinking` raises the token limit if the model uses it up for thoughts. `untagged` helps to recognise thoughts.
//! 4. `batched` takes the request instead of a server, if the run sends batches.
//! 5. `retries` waits for a free server, and repeats the request until it is answered or every server has failed on it.
//! 6. `send` sends the request once, and counts its tokens.
//!
//! When a try goes wrong, `retries` turns to these modules:
//!
//! - `context` finds out whether the prompt and the answer fit into the model's context.
//! - `blame` finds the cause of any other failure.
//! - `replies` decides whether a reply goes to the caller.
//! - `soundness` lets other servers answer in place of one that may be broken.

mod ask;
mod batched;
mod blame;
mod connect;
mod context;
mod deciding;
mod loading;
mod negotiation;
mod replies;
mod retries;
mod send;
mod soundness;
mod thinking;
mod untagged;

use std::{
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use backon::ExponentialBuilder;
use parking_lot::Mutex;
use records::fleet::ServerLoad;
use runtime::{attempt::StageError, log_throttle::LogThrottle, timers};
use tokio::sync::OnceCell;

pub use self::{
    connect::{OTHER_MODEL, other_model},
    soundness::EasyTask,
};
use self::{context::ContextObservations, thinking::ThinkingObservations};
use crate::{
    batch::Batches,
    budget::Budget,
    cache::Cache,
    dialect::{AcceptedFields, Dialect},
    error::CallError,
    meter::UsageMeter,
    metrics::Metrics,
    pool::ServerPool,
    protocol::{Reply, Request},
    recent::RecentReplies,
};

/// A caller's function that says whether a reply is usable. With it, the client notices a broken server.
pub type Check<'a> = Option<&'a (dyn Fn(&Reply) -> bool + Sync)>;

/// Whether a reply passes a check. Without a check, every reply does.
fn passes(check: Check<'_>, reply: &Reply) -> bool {
    check.is_none_or(|is_usable| is_usable(reply))
}

/// The pauses between retries, which double. The jitter keeps requests that failed together from coming back together.
fn pauses() -> ExponentialBuilder {
    ExponentialBuilder::new().with_min_delay(timers::FIRST_REQUEST_PAUSE.get()).with_jitter()
}

/// Sends requests for one model to one or more servers.
#[derive(Debug)]
pub struct Client {
    /// Name of the model.
    pub model: String,
    /// All other requests are copies of the canary with another prompt.
    canary: Request,
    /// The canary with all optional fields. It shows which of these fields a server accepts.
    full_canary: Request,
    /// The fields that the user has removed from all requests, by setting them to `null` in `--extra-body`.
    removed_fields: Vec<String>,
    /// Set for a model that writes or reviews functions. Only such a model gets schemas and more tokens for thoughts.
    easy_task: Option<EasyTask>,

    dialect: OnceCell<Dialect>,
    /// The part of the dialect that is decided first, because the requests that find the rest need it.
    fields: OnceCell<AcceptedFields>,
    /// The part that is decided next.
    lacks_schemas: OnceCell<bool>,
    /// Where the dialect is kept for later processes.
    dialect_file: Option<PathBuf>,

    pool: ServerPool,
    /// How long the requests for one function may wait for a server that works.
    max_wait: Duration,
    is_in_fleet: bool,

    cache: Option<Cache>,
    /// See [`Self::repeating_unusable`].
    repeats_unusable: bool,
    /// The unusable replies that were stored since the last usable one.
    last_unusable: Mutex<Vec<(Request, Reply)>>,
    /// Identifies the run. Runs that share their [`crate::Servers`] also share the replies in memory. This id is part
    /// of the key, so that one run never gets another run's reply.
    account: Option<String>,
    /// Set if the run sends batches, or has sent some.
    batches: Option<Batches>,
    /// Whether the provider answers only batches, as Azure's deployments for batches do.
    takes_only_batches: AtomicBool,

    thinking: ThinkingObservations,
    context: ContextObservations,

    /// Limits the warnings about requests that a server does not answer.
    refusal_warnings: LogThrottle,
    metrics: Metrics,
    budget: Budget,
    meter: Arc<UsageMeter>,
}

impl Client {
    /// Returns a request with this prompt, and with the settings that all requests of a run share.
    pub fn request(&self, prompt: &str, seed: u64) -> Request {
        self.canary.with_prompt(prompt, seed)
    }

    /// Returns the deadline for all requests about one function. Call it when the first of them is sent.
    pub fn deadline(&self) -> Instant {
        Instant::now() + self.max_wait
    }

    /// The usage so far and its limits.
    pub fn budget(&self) -> &Budget {
        &self.budget
    }

    /// The latest replies. Without a cache, they are the only ones that the client can reuse.
    pub fn recent(&self) -> &RecentReplies {
        &self.pool.servers.recent
    }

    /// Describes how the requests that are sent differ from what the settings say.
    pub fn adaptations(&self) -> Vec<String> {
        let mut changes = self.fields_of_batches().changes();
        let Some(dialect) = self.dialect.get() else { return changes };

        if dialect.lacks_schemas {
            changes.push("response_format is left out".to_owned());
        }
        if let Some(thinking) = dialect.thinking.filter(|thinking| thinking.limit_factor > 1)
            && let Some(limit) = self.canary.limit()
        {
            changes.push(format!("--max-tokens is raised to {}", limit.saturating_mul(thinking.limit_factor)));
        }
        changes
    }

    /// How many functions the caller should work on at once. This is one and a half times the number of concurrent
    /// requests that the servers currently accept, so that the next request is always ready and the servers' limits can
    /// grow. Under a rate limit of this process, it is no more than are under way or can begin soon.
    pub fn capacity(&self) -> usize {
        if self.sends_batches() {
            return batched::CONCURRENCY * 3 / 2;
        }
        (self.pool.limit() * 3 / 2).min(self.pool.requests_within_rate())
    }

    /// If no server works, returns the reason. A run that sends batches has no outages.
    pub fn outage(&self) -> Option<String> {
        if self.sends_batches() {
            return None;
        }
        self.pool.outage()
    }

    /// The servers that fail, each with the reason.
    pub fn failing_servers(&self) -> Vec<String> {
        self.pool.failing()
    }

    /// Whether at least one server works for this client.
    pub fn has_working_server(&self) -> bool {
        self.pool.has_working_server()
    }

    /// Whether the servers have lately failed on or refused all requests of this step.
    pub fn is_too_slow_for(&self, step: &'static str) -> bool {
        self.pool.is_too_slow_for(step)
    }

    /// The load of each server.
    pub fn server_loads(&self) -> Vec<ServerLoad> {
        self.pool.loads()
    }

    /// Returns an id that is equal in all workers of a run that have the same servers. It reveals neither their
    /// addresses nor their keys.
    pub fn server_group(&self) -> String {
        let account = self.account.as_deref().unwrap_or_default();
        let hash = blake3::keyed_hash(self.pool.servers.id.as_bytes(), account.as_bytes());
        hash.to_hex()[..10].to_owned()
    }

    /// Whether this is a worker of a fleet that should leave its work to others, because none of its servers works.
    pub fn is_down(&self) -> bool {
        self.is_in_fleet && self.pool.downtime().is_some_and(|downtime| downtime > timers::MAX_DOWNTIME.get())
    }

    /// Whether the quota is used up on all servers, and this ends the run. A worker of a fleet waits instead.
    fn must_stop_for_quota(&self) -> bool {
        let is_out_of_quota = self.pool.endpoints().all(|endpoint| endpoint.is_out_of_quota.load(Ordering::Relaxed));
        is_out_of_quota && !self.is_in_fleet
    }
}

/// The error for a request that no server can take now.
fn unavailable(reason: String) -> CallError {
    CallError::Service(StageError::Unavailable(reason))
}
