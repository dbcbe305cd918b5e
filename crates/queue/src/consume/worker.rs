//! Processes one message, from its delivery to its acknowledgement.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
    panic::AssertUnwindSafe,
    sync::Arc,
    time::{Duration, Instant},
};

use futures_util::FutureExt;
use records::{
    Function, Rejection,
    message::{Message, RetryHistory},
    reason::{Reason, StageName},
};
use runtime::{
    attempt::{ATTEMPT_DEADLINE, MAX_ATTEMPTS, within_deadline},
    failpoint,
    log_throttle::LogThrottle,
};
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use super::{ending::Ending, failover, intake::crashes_of, metrics::StageMetrics, route::Route};
use crate::{
    Delivery, Queue, QueueName, RETRY_PAUSE,
    stage::{Input, Output, ServerChoice, Stage, StageDecision, StageError},
};

/// A message that could not be acknowledged is expected again within this time. Later it may be another one: `submit
/// --again` publishes the same messages once more because their results got lost.
const REDELIVERY_WINDOW: Duration = Duration::from_secs(10 * 60);

/// What all messages of one loop share.
pub(super) struct Worker<S, Q> {
    stage: Arc<S>,
    queue: Q,
    route: Route,
    metrics: StageMetrics,
    /// Limits the warnings about an outage.
    log_throttle: LogThrottle,
    ending: Ending,
    /// When cancelled, unfinished records are requeued.
    pub requeue_unfinished: CancellationToken,
    /// The messages that are being processed or could not be acknowledged, by their hash, and when their results were
    /// published. After an outage the queue delivers these messages again, and their work is not repeated.
    unacknowledged: Mutex<HashMap<u64, Arc<Mutex<Option<Instant>>>>>,
    hasher: RandomState,
}

impl<S: Stage, Q: Queue> Worker<S, Q> {
    pub fn new(stage: Arc<S>, queue: Q, route: Route, metrics: StageMetrics, ending: Ending) -> Self {
        Self {
            stage,
            queue,
            route,
            metrics,
            log_throttle: LogThrottle::default(),
            ending,
            requeue_unfinished: CancellationToken::new(),
            unacknowledged: Mutex::default(),
            hasher: RandomState::new(),
        }
    }

    /// Processes a message, publishes what follows from it, and then acknowledges it.
    pub async fn handle(&self, delivery: Delivery, is_isolated: bool) {
        let stage = S::NAME.as_str();
        let crashes = if is_isolated { crashes_of(&delivery).into() } else { delivery.delivery_count };
        let Delivery { message, delivery_count, published, receipt } = delivery;
        let _in_flight = self.metrics.receive(S::NAME, published);
        let hash = self.hasher.hash_one(&message);
        let published_at = Arc::clone(self.unacknowledged.lock().await.entry(hash).or_default());
        // Waits if the same message is being processed already.
        let mut published_at = published_at.lock_owned().await;
        let is_published = published_at.is_some_and(|at| at.elapsed() < REDELIVERY_WINDOW);
        // If it was not delivered before, somebody has published it again because the result got lost.
        if !is_published || delivery_count == 0 {
            let (to, next) = tokio::select! {
                next = self.process_with_retries(&message, crashes, is_isolated) => next,
                () = self.requeue_unfinished.cancelled() => (self.route.retry, message.clone()),
            };
            if let Err(error) = self.queue.publish_with_retry(to, &next, &self.ending.hurry).await {
                if self.log_throttle.allows("publish") {
                    tracing::warn!(stage, %error, "could not publish results; the queue will deliver their records again");
                }
                return;
            }
            let comes_again = [self.route.retry, self.route.isolated].contains(&to) && next.body == message.body;
            *published_at = (!comes_again).then(Instant::now);
        }
        match receipt.ack().await {
            Ok(()) => _ = self.unacknowledged.lock().await.remove(&hash),
            // The queue has logged why. This happens to all messages that a worker holds when a connection breaks.
            Err(error) => {
                tracing::debug!(stage, %error, "could not acknowledge a message; the queue will deliver it again")
            }
        }
    }

    /// Leaves an isolated record to other workers. The new message remembers how many have died on it.
    pub async fn requeue_suspect(&self, delivery: Delivery) {
        let history = RetryHistory { crashes: crashes_of(&delivery), ..delivery.message.history };
        let message = Message { history, ..delivery.message };
        if self.queue.publish_with_retry(self.route.isolated, &message, &self.ending.finish).await.is_ok() {
            let _ = delivery.receipt.ack().await; // otherwise it is processed twice, which changes no result
        }
    }

    /// Repeats failed attempts at once if the route asks for that. All of them share one deadline, because the broker
    /// waits for the acknowledgement.
    async fn process_with_retries(&self, message: &Message, crashes: u64, is_isolated: bool) -> (QueueName, Message) {
        let deadline = tokio::time::Instant::now() + ATTEMPT_DEADLINE;
        let mut attempt = message.attempt;
        let (mut to, mut next) = self.process(message, crashes, is_isolated).await;
        while self.route.retries_in_worker() && !self.ending.finish.is_cancelled() {
            let has_failed = to == self.route.retry && next.attempt > attempt;
            if !has_failed {
                break;
            }
            attempt = next.attempt;
            let retried = tokio::time::timeout_at(deadline, self.process(&next, crashes, is_isolated)).await;
            let Ok(retried) = retried else { break };
            (to, next) = retried;
        }
        (to, next)
    }

    /// Processes a record. Returns the message that follows from it, and the queue for that message.
    async fn process(&self, message: &Message, crashes: u64, is_isolated: bool) -> (QueueName, Message) {
        let stage = S::NAME.as_str();
        if crashes >= u64::from(MAX_ATTEMPTS) {
            return if is_isolated { self.reject(message) } else { (self.route.isolated, message.clone()) };
        }
        let input = match S::Input::read(message) {
            Ok(input) => input,
            Err(error) => {
                tracing::warn!(stage, %error, index = message.address.index, "cannot read a {}", message.record_type);
                return self.reject(message);
            }
        };
        if let Some(queue) = self.stage.belongs_in(&input) {
            // An isolated record has crashed other workers. It must not go back and forth for ever.
            let attempt = message.attempt + u32::from(is_isolated);
            return if attempt >= MAX_ATTEMPTS {
                self.reject(message)
            } else {
                (queue, Message { attempt, ..message.clone() })
            };
        }
        if self.stage.servers_for(&input).is_some_and(|servers| failover::passes_on(&message.history, &servers)) {
            return self.pass_on(message.clone()).await;
        }

        failpoint::deliver(&message.body);
        let started = Instant::now();
        let result = attempt(&*self.stage, input, message.address.seed).await;
        self.metrics.duration.with_label_values(&[stage]).observe(started.elapsed().as_secs_f64());
        if result.is_ok() {
            self.log_throttle.reset();
        }
        let done = |outcome| self.metrics.done.with_label_values(&[stage, outcome]).inc();
        let address = message.address.clone();
        match result {
            Ok(StageDecision::Pass(record)) => {
                done(record.outcome());
                (if record.goes_back() { self.route.back } else { self.route.to }, record.message(address))
            }
            Ok(StageDecision::Reject(rejection)) => {
                done(rejection.reason.as_str());
                (QueueName::Outcomes, Message::new(address, &rejection))
            }
            Err(StageError::Deferred) => (QueueName::Deferred, message.clone()),
            Err(StageError::Unavailable(reason)) => {
                self.metrics.failed.with_label_values(&[stage, "unavailable"]).inc();
                // While the process stops, a stage may return this error for every record that it holds.
                if !self.ending.finish.is_cancelled() && self.log_throttle.allows(&reason) {
                    tracing::warn!(stage, reason, "waiting for a service");
                }
                self.retry(message.clone()).await
            }
            Err(error @ (StageError::Refused(_) | StageError::Unanswered(_))) => self.fail_over(message, &error),
            Err(StageError::Failed(reason)) => {
                self.metrics.failed.with_label_values(&[stage, "failed"]).inc();
                tracing::warn!(stage, reason, index = address.index, "an attempt failed");
                let attempt = message.attempt + 1;
                if attempt >= MAX_ATTEMPTS {
                    return self.reject(message);
                }
                self.retry(Message { attempt, ..message.clone() }).await
            }
        }
    }

    /// Sends a record that the servers of this worker cannot answer to others, or else lets its function fail.
    fn fail_over(&self, message: &Message, error: &StageError) -> (QueueName, Message) {
        let stage = S::NAME.as_str();
        self.metrics.failed.with_label_values(&[stage, "failed"]).inc();
        let Ok(input) = S::Input::read(message) else { return self.reject(message) };

        // Workers may have come and gone during the attempt.
        let servers: Option<ServerChoice> = self.stage.servers_for(&input);
        let is_refusal = matches!(error, StageError::Refused(_));
        if let Some(history) = failover::after_failure(&message.history, servers.as_ref(), is_refusal) {
            return (self.route.retry, Message { history, ..message.clone() });
        }

        let rejection = unanswered(input.function(), error);
        self.metrics.done.with_label_values(&[stage, rejection.reason.as_str()]).inc();
        (QueueName::Outcomes, Message::new(message.address.clone(), &rejection))
    }

    /// The pause keeps the record from coming back at once while the other workers are busy.
    async fn pass_on(&self, mut message: Message) -> (QueueName, Message) {
        self.ending.finish.run_until_cancelled(tokio::time::sleep(RETRY_PAUSE)).await;
        message.history.passes = message.history.passes.saturating_add(1);
        (self.route.retry, message)
    }

    async fn retry(&self, message: Message) -> (QueueName, Message) {
        if self.route.retry == self.route.back {
            self.ending.finish.run_until_cancelled(tokio::time::sleep(Q::RETRY_AFTER)).await;
        }
        (self.route.retry, message)
    }

    /// Returns the rejection of a record for which no attempts are left.
    fn reject(&self, message: &Message) -> (QueueName, Message) {
        self.metrics.done.with_label_values(&[S::NAME.as_str(), Reason::Poison.as_str()]).inc();
        let rejection = match message.function() {
            Some(function) => poison(S::NAME, &function.id, &function),
            None => {
                poison(S::NAME, &format!("item {}", message.address.index), &String::from_utf8_lossy(&message.body))
            }
        };
        (QueueName::Outcomes, Message::new(message.address.clone(), &rejection))
    }
}

/// Runs a stage once. A panic or a timeout counts as a failed attempt.
pub async fn attempt<S: Stage>(stage: &S, input: S::Input, seed: u64) -> Result<StageDecision<S::Output>, StageError> {
    let work = async {
        stage.prepare(&input).await?;
        within_deadline(stage.process(input, seed)).await?
    };
    let result = AssertUnwindSafe(work).catch_unwind().await;
    result.unwrap_or_else(|_| Err(StageError::Failed("the stage panicked".into())))
}

/// Creates the rejection of a function whose request no server has answered.
pub fn unanswered(function: &Function, error: &StageError) -> Rejection {
    let reason = if matches!(error, StageError::Refused(_)) { Reason::RequestRefused } else { Reason::RequestFailed };
    Rejection::of(function, reason, error.to_string())
}

/// Creates the rejection of a record for which no attempts are left.
pub fn poison(stage: StageName, id: &str, record: &impl serde::Serialize) -> Rejection {
    let detail = format!("no attempt at `{stage}` succeeded");
    Rejection { stage, ..Rejection::new(id, Reason::Poison, detail, record) }
}
