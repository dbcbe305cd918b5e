//! Asks a [`ModelDescription`] for answers that will be scored, as `eval` and `solve` do. Each answer is saved in an
//! [`AnswerStore`] as soon as it arrives, so that none is paid for twice.

mod answer_store;

use std::{
    cell::{Cell, RefCell},
    sync::Once,
    time::Duration,
};

use runtime::{
    attempt::{MAX_ATTEMPTS, StageError},
    error::Failure,
    log_throttle::LogThrottle,
};
use tokio::sync::{Mutex, Notify};

pub use self::answer_store::AnswerStore;
use crate::{
    answer::Answer,
    budget::Budget,
    client::Client,
    error::CallError,
    metrics::Metrics,
    protocol::{Reply, Request, request_seed},
    settings::LlmSettings,
};

/// How often a waiting request checks whether the servers take more requests now.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A model whose answers are scored.
pub struct ModelDescription {
    client: Client,
    budget: Budget,
    seed: u64,
    /// Requests queue up for this lock, first come, first served. They do not wait in the client, where a long wait
    /// would look like an outage.
    queue: Mutex<()>,
    in_flight: Cell<usize>,
    request_ended: Notify,
    /// Set once no server works. No further request is sent then.
    outage: RefCell<Option<String>>,
    refusal_warnings: LogThrottle,
    /// How many final answers came from what earlier processes had put into an [`AnswerStore`].
    reused_answers: Cell<u64>,
    /// The cache hits that the budget had counted before this process began.
    earlier_cache_hits: u64,
}

impl ModelDescription {
    /// Connects to the servers. The token limit never rises, because scores are comparable only under the same limit.
    ///
    /// # Errors
    /// A setting is wrong, or no server can be used.
    pub async fn connect(
        settings: &LlmSettings,
        metrics: &Metrics,
        budget: Budget,
        seed: u64,
    ) -> Result<Self, Failure> {
        Ok(Self {
            client: Client::connect(settings, metrics, &budget).await?,
            earlier_cache_hits: budget.total().cache_hits,
            budget,
            seed,
            queue: Mutex::default(),
            in_flight: Cell::default(),
            request_ended: Notify::new(),
            outage: RefCell::default(),
            refusal_warnings: LogThrottle::default(),
            reused_answers: Cell::default(),
        })
    }

    /// The name of the model.
    pub fn name(&self) -> &str {
        &self.client.model
    }

    /// How many answers an earlier process had stored or cached, so that the servers were not asked.
    pub fn old_answers(&self) -> u64 {
        self.reused_answers.get() + self.budget.total().cache_hits - self.earlier_cache_hits
    }

    /// Returns a request with this prompt. `attempt` is an id from which the request's seed is derived, so different
    /// ids give different seeds.
    pub fn request(&self, prompt: &str, attempt: &str) -> Request {
        self.client.request(prompt, request_seed(self.seed, attempt))
    }

    /// Returns the answer that is stored under `key`, or else a new one. Returns `None` if the server always fails on
    /// this request. That is not stored, so a later process asks again.
    ///
    /// # Errors
    /// No server works, the budget is spent, or the answer cannot be stored.
    pub async fn ask(&self, request: &Request, key: &str, store: &AnswerStore) -> Result<Option<Answer>, Failure> {
        if let Some(stored) = store.get(key)? {
            // A conversation counts as one reused answer, so only its last turn is counted. Turns that call a tool, or
            // that the server's content filter has stopped, are skipped.
            let is_last_turn = stored.tool_calls.is_empty() && !stored.is_filtered;
            if is_last_turn && store.is_from_earlier_process(key) {
                self.reused_answers.update(|count| count + 1);
            }
            return Ok(Some(stored));
        }

        let answer = self.ask_in_turn(request).await?;

        // A refusal is not stored, because a server with a larger context may answer later.
        if let Some(answer) = answer.as_ref().filter(|answer| !answer.is_refused) {
            store.put(key, answer)?;
        }
        Ok(answer)
    }

    /// Waits until the client has room for another request, and then asks the servers.
    async fn ask_in_turn(&self, request: &Request) -> Result<Option<Answer>, Failure> {
        let first_in_queue = self.queue.lock().await;
        while self.in_flight.get() >= self.client.capacity() {
            let _ = tokio::time::timeout(POLL_INTERVAL, self.request_ended.notified()).await;
        }
        drop(first_in_queue);

        if let Some(reason) = self.outage.borrow().clone() {
            return Err(Failure::Unavailable(reason));
        }

        self.in_flight.update(|count| count + 1);
        let result = self.ask_servers(request).await;
        self.in_flight.update(|count| count - 1);
        self.request_ended.notify_one();

        if let Err(Failure::Unavailable(reason)) = &result {
            self.outage.replace(Some(reason.clone()));
        }
        result
    }

    async fn ask_servers(&self, request: &Request) -> Result<Option<Answer>, Failure> {
        let mut attempt = 1;
        loop {
            match self.client.ask(request, None, self.client.deadline()).await {
                Ok(reply) => return Ok(Some(answer_of(reply))),
                Err(CallError::Withheld(reply)) => {
                    return Ok(Some(reply.map_or_else(refused_answer, |reply| answer_of(*reply))));
                }
                Err(CallError::Failed(_)) if attempt < MAX_ATTEMPTS => attempt += 1,
                Err(CallError::Failed(reason)) => {
                    tracing::warn!(reason, "got no answer from the model; it counts as unanswered");
                    return Ok(None);
                }
                Err(CallError::Refused(reason) | CallError::ContextFull(reason) | CallError::OnlyThoughts(reason)) => {
                    if self.refusal_warnings.allows(&reason) {
                        tracing::warn!(reason, "the server refuses a request");
                    }
                    return Ok(Some(refused_answer()));
                }
                // The client reports a spent budget like an outage, so the budget's own failure takes precedence.
                Err(CallError::Service(StageError::Unavailable(reason))) => {
                    return Err(self.budget.failure().unwrap_or(Failure::Unavailable(reason)));
                }
                Err(error) => return Err(anyhow::anyhow!(StageError::from(error)).into()),
            }
        }
    }
}

fn answer_of(reply: Reply) -> Answer {
    if reply.has_only_thoughts() {
        static WARNING: Once = Once::new();
        WARNING.call_once(|| {
            tracing::warn!("thinking used all tokens, so an answer counts as cut off: raise --max-tokens")
        });
    }

    let is_cut_off = !reply.is_complete();
    // Any early end other than the token limit counts as the work of a content filter.
    let is_filtered = is_cut_off && reply.finish_reason != "length";
    let Reply { text, reasoning, tool_calls, .. } = reply;
    Answer { text, reasoning, is_cut_off, is_filtered, is_refused: false, tool_calls }
}

/// The empty answer that stands for a refused request. It is also marked as cut off and as filtered.
fn refused_answer() -> Answer {
    Answer { is_cut_off: true, is_filtered: true, is_refused: true, ..Answer::default() }
}
