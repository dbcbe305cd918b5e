//! Processes the record of one message, and decides which message follows from it and where that message goes.
//!
//! The next message is a result, a rejection, or the same record for another attempt. Nothing is published here.
//! A record that cannot be read or keeps failing is rejected as `poison`.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use records::{Rejection, message::Message, reason::Reason};
use runtime::{
    attempt::{MAX_ATTEMPTS, MAY_GO_ELSEWHERE},
    failpoint,
    log_throttle::LogThrottle,
    timers,
};
use tokio::time::{sleep, timeout_at};
use tokio_util::sync::CancellationToken;

use super::{
    attempt::{poison_rejection, run_attempt, unanswered_rejection},
    failover,
    metrics::StageMetrics,
    route::Route,
    set_aside::{self, MAX_TIMES_SET_ASIDE},
};
use crate::{
    QueueName,
    stage::{Input, Output, Stage, StageDecision, StageError},
};

/// A message that is to be published.
pub(super) struct Outgoing {
    pub to: QueueName,
    pub message: Message,
}

impl Outgoing {
    /// Creates the message that tells the sink that the record of `received` is rejected.
    fn rejection(received: &Message, rejection: &Rejection) -> Self {
        Self { to: QueueName::Outcomes, message: Message::new(received.address.clone(), rejection) }
    }
}

/// Processes the records of one loop.
pub(super) struct RecordProcessor<S> {
    pub stage: Arc<S>,
    pub route: Route,
    pub metrics: StageMetrics,
    /// Limits the warnings about an outage.
    pub log_throttle: Arc<LogThrottle>,
    /// Cancelled when the loop is told to end. After that, no record pauses or gets another attempt in this worker.
    pub finish: CancellationToken,
    /// How long a record waits for another attempt.
    pub retry_after: Duration,
}

impl<S: Stage> RecordProcessor<S> {
    /// Processes a record. If the route asks for it, failed attempts are repeated here, and not through a queue. These
    /// attempts share one deadline, because the broker waits for the acknowledgement.
    pub async fn process_with_retries(&self, message: &Message, lost_deliveries: u64) -> Outgoing {
        if message.history.times_set_aside >= MAX_TIMES_SET_ASIDE {
            let (stage, index) = (S::NAME.as_str(), message.address.index);
            let id = message.function().map(|function| function.id);
            tracing::warn!(stage, index, id, "a record keeps crashing workers");
            return self.reject_as_poison(message);
        }
        if set_aside::is_due(&message.history, lost_deliveries) {
            return self.set_aside(message);
        }

        let deadline = tokio::time::Instant::now() + timers::ATTEMPT_DEADLINE.get();
        let mut earlier_failures = message.attempt;
        let mut outgoing = self.process(message).await;

        while self.route.retries_in_worker() && !self.finish.is_cancelled() {
            // A record also goes to `retry` without a failed attempt, for example during an outage. Then its count of
            // attempts has not grown, and it is not repeated here.
            let has_failed = outgoing.to == self.route.retry && outgoing.message.attempt > earlier_failures;
            if !has_failed {
                break;
            }
            earlier_failures = outgoing.message.attempt;

            let retried = timeout_at(deadline, self.process(&outgoing.message)).await;
            match retried {
                Ok(next) => outgoing = next,
                Err(_deadline_passed) => break,
            }
        }
        outgoing
    }

    /// Makes one attempt at a record, unless the record must be rejected, or left to another worker.
    async fn process(&self, message: &Message) -> Outgoing {
        let input = match S::Input::read(message) {
            Ok(input) => input,
            Err(error) => {
                let stage = S::NAME.as_str();
                tracing::warn!(stage, %error, index = message.address.index, "cannot read a {}", message.record_type);
                return self.reject_as_poison(message);
            }
        };

        if let Some(other_queue) = self.stage.belongs_in(&input) {
            return Outgoing { to: other_queue, message: message.clone() };
        }
        let mut may_go_elsewhere = false;
        if let Some(servers) = self.stage.servers_for(&input) {
            may_go_elsewhere = failover::may_get_second_opinion(&message.history, &servers);

            if failover::passes_on(&message.history, &servers) {
                return self.pass_on_to_other_servers(message.clone()).await;
            }
            if let Some(refusal) = failover::final_refusal(&message.history, &servers) {
                return self.reject_as_unanswered(message, &input, &refusal);
            }
        }

        match MAY_GO_ELSEWHERE.scope(may_go_elsewhere, self.run_stage(message, input)).await {
            Ok(decision) => self.after_decision(message, decision),
            Err(error) => self.after_error(message, error).await,
        }
    }

    async fn run_stage(&self, message: &Message, input: S::Input) -> Result<StageDecision<S::Output>, StageError> {
        failpoint::deliver(&message.body);

        let started = Instant::now();
        let result = run_attempt(&*self.stage, input, message.address.seed).await;
        self.metrics.observe_duration(S::NAME, started.elapsed());

        if result.is_ok() {
            self.log_throttle.reset();
        }
        result
    }

    fn after_decision(&self, message: &Message, decision: StageDecision<S::Output>) -> Outgoing {
        match decision {
            StageDecision::Pass(record) => {
                self.metrics.count_done(S::NAME, record.outcome());
                let to = if record.goes_back() { self.route.back } else { self.route.to };
                Outgoing { to, message: record.message(message.address.clone()) }
            }
            StageDecision::Reject(rejection) => {
                self.metrics.count_done(S::NAME, rejection.reason.as_str());
                Outgoing::rejection(message, &rejection)
            }
        }
    }

    async fn after_error(&self, message: &Message, error: StageError) -> Outgoing {
        match error {
            StageError::Deferred => Outgoing { to: QueueName::Deferred, message: message.clone() },
            StageError::Unavailable(reason) => self.wait_for_service(message, reason).await,
            StageError::Refused(_) | StageError::Unanswered(_) => self.fail_over(message, &error),
            StageError::Failed(reason) => self.retry_or_reject(message, reason).await,
        }
    }

    /// Requeues a record that needs a service which is down. That does not count as a failed attempt.
    async fn wait_for_service(&self, message: &Message, reason: String) -> Outgoing {
        self.metrics.count_unavailable(S::NAME);

        // While the process stops, a stage may return this error for every record that it holds.
        if !self.finish.is_cancelled() && self.log_throttle.allows(&reason) {
            tracing::warn!(stage = S::NAME.as_str(), reason, "waiting for a service");
        }
        self.retry(message.clone()).await
    }

    /// Counts a failed attempt. The record gets another attempt if it has one left.
    async fn retry_or_reject(&self, message: &Message, reason: String) -> Outgoing {
        self.metrics.count_failed(S::NAME);
        tracing::warn!(stage = S::NAME.as_str(), reason, index = message.address.index, "an attempt failed");

        let failed_attempts = message.attempt + 1;
        if failed_attempts >= MAX_ATTEMPTS {
            return self.reject_as_poison(message);
        }
        self.retry(Message { attempt: failed_attempts, ..message.clone() }).await
    }

    /// Requeues a record that the LLM servers of this worker could not answer. Rejects it if no server is left to try.
    fn fail_over(&self, message: &Message, error: &StageError) -> Outgoing {
        self.metrics.count_failed(S::NAME);
        // The attempt has consumed the input, so it is read again.
        let Ok(input) = S::Input::read(message) else { return self.reject_as_poison(message) };

        // The stage is asked again too, because workers may have come and gone during the attempt.
        let servers = self.stage.servers_for(&input);
        match failover::after_failure(&message.history, servers.as_ref(), error) {
            Some(history) => Outgoing { to: self.route.retry, message: Message { history, ..message.clone() } },
            None => self.reject_as_unanswered(message, &input, error),
        }
    }

    fn reject_as_unanswered(&self, message: &Message, input: &S::Input, error: &StageError) -> Outgoing {
        let rejection = unanswered_rejection(input.function(), error);
        self.metrics.count_done(S::NAME, rejection.reason.as_str());
        Outgoing::rejection(message, &rejection)
    }

    /// Moves a record whose deliveries were lost to the isolated queue.
    fn set_aside(&self, message: &Message) -> Outgoing {
        let mut message = message.clone();
        message.history.times_set_aside += 1;
        Outgoing { to: self.route.isolated, message }
    }

    /// Requeues a record without trying it, so that a worker with other LLM servers takes it.
    async fn pass_on_to_other_servers(&self, mut message: Message) -> Outgoing {
        // The pause keeps the record from coming back at once while the other workers are busy.
        self.finish.run_until_cancelled(sleep(timers::RETRY_PAUSE.get())).await;

        message.history.passes = message.history.passes.saturating_add(1);
        Outgoing { to: self.route.retry, message }
    }

    async fn retry(&self, message: Message) -> Outgoing {
        if !self.route.has_delaying_retry_queue() {
            self.finish.run_until_cancelled(sleep(self.retry_after)).await;
        }
        Outgoing { to: self.route.retry, message }
    }

    /// Rejects a record that cannot be read, or that has no attempt left.
    fn reject_as_poison(&self, message: &Message) -> Outgoing {
        self.metrics.count_done(S::NAME, Reason::Poison.as_str());

        let rejection = match message.function() {
            Some(function) => poison_rejection(S::NAME, &function.id, &function),
            None => {
                let id = format!("item {}", message.address.index);
                poison_rejection(S::NAME, &id, &String::from_utf8_lossy(&message.body))
            }
        };
        Outgoing::rejection(message, &rejection)
    }
}
