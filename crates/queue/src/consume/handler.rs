//! Takes one message from its delivery to its acknowledgement: passes its record to the processor, publishes the
//! result, and acknowledges the message. If a message comes again after its result was published, the work is not
//! repeated.
//!
//! A *loop* takes the messages of one run from the queues of a stage. A *suspect* is a record that may have crashed
//! workers. Suspects wait in a separate queue, the *isolated* queue.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
    sync::Arc,
    time::Instant,
};

use records::message::{Message, RetryHistory};
use runtime::{log_throttle::LogThrottle, timers};
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio_util::sync::CancellationToken;

use super::{
    ending::Ending,
    metrics::StageMetrics,
    processor::{CrashHistory, Outgoing, RecordProcessor},
    route::Route,
    suspects::crashes_of,
};
use crate::{Delivery, Queue, Receipt, stage::Stage};

/// When the result of a message was published. `None` if the message has no result yet.
type PublishedAt = Option<Instant>;

/// Handles the messages of one loop. All tasks of that loop share it.
pub(super) struct MessageHandler<S, Q> {
    processor: RecordProcessor<S>,
    queue: Q,
    route: Route,
    metrics: StageMetrics,
    /// Limits the warnings about an outage. The processor uses the same one.
    log_throttle: Arc<LogThrottle>,
    ending: Ending,
    /// When this is cancelled, unfinished records are requeued.
    requeue_unfinished: CancellationToken,
    /// The messages that are being processed or could not be acknowledged, by their hash. After an outage, the queue
    /// delivers these messages again. An entry is locked while its message is being handled.
    unacknowledged: Mutex<HashMap<u64, Arc<Mutex<PublishedAt>>>>,
    hasher: RandomState,
}

impl<S: Stage, Q: Queue> MessageHandler<S, Q> {
    pub fn new(stage: Arc<S>, queue: Q, route: Route, metrics: StageMetrics, ending: Ending) -> Self {
        let log_throttle = Arc::new(LogThrottle::default());
        let processor = RecordProcessor {
            stage,
            route,
            metrics: metrics.clone(),
            log_throttle: Arc::clone(&log_throttle),
            finish: ending.finish.clone(),
            retry_after: Q::RETRY_AFTER.get(),
        };

        Self {
            processor,
            queue,
            route,
            metrics,
            log_throttle,
            ending,
            requeue_unfinished: CancellationToken::new(),
            unacknowledged: Mutex::default(),
            hasher: RandomState::new(),
        }
    }

    /// Processes a message, publishes what follows from it, and then acknowledges it. `is_suspect` says that the
    /// message came from the isolated queue, because it may crash workers.
    pub async fn handle(&self, delivery: Delivery, is_suspect: bool) {
        let crash_history = CrashHistory::of(&delivery, is_suspect);
        let Delivery { message, delivery_count, published, receipt, .. } = delivery;
        let _in_flight = self.metrics.count_received(S::NAME, published);

        let message_hash = self.hasher.hash_one(&message);
        let mut result_published_at = self.lock_message(message_hash).await;
        let has_recent_result =
            result_published_at.is_some_and(|time| time.elapsed() < timers::REDELIVERY_WINDOW.get());
        // Only a redelivery may skip the work. A known message with a delivery count of 0 is a new copy, which somebody
        // has published because the result got lost, so it is processed again.
        let only_needs_acknowledgement = has_recent_result && delivery_count > 0;

        if !only_needs_acknowledgement {
            let outgoing = self.process_or_requeue(&message, crash_history).await;
            if !self.try_publish(&outgoing).await {
                return;
            }
            // A requeued record has no result yet, so it must be processed when it comes again.
            *result_published_at = if self.is_requeued(&message, &outgoing) { None } else { Some(Instant::now()) };
        }

        self.acknowledge(receipt, message_hash).await;
    }

    /// Leaves a suspect to other workers. The new message remembers how many workers have died with it.
    pub async fn requeue_suspect(&self, delivery: Delivery) {
        let history = RetryHistory { crashes: crashes_of(&delivery), ..delivery.message.history };
        let message = Message { history, ..delivery.message };

        if self.queue.publish_with_retry(self.route.isolated, &message, &self.ending.finish).await.is_ok() {
            // If the acknowledgement fails, the record is processed twice, which changes no result.
            let _ = delivery.receipt.ack().await;
        }
    }

    /// Interrupts all running calls of [`Self::handle`]. Each call then requeues its record.
    pub fn requeue_unfinished(&self) {
        self.requeue_unfinished.cancel();
    }

    /// Locks the entry of a message. Waits if another task is handling the same message.
    async fn lock_message(&self, message_hash: u64) -> OwnedMutexGuard<PublishedAt> {
        let entry = Arc::clone(self.unacknowledged.lock().await.entry(message_hash).or_default());
        entry.lock_owned().await
    }

    async fn process_or_requeue(&self, message: &Message, crash_history: CrashHistory) -> Outgoing {
        tokio::select! {
            outgoing = self.processor.process_with_retries(message, crash_history) => outgoing,
            () = self.requeue_unfinished.cancelled() => Outgoing { to: self.route.retry, message: message.clone() },
        }
    }

    /// Tries to publish until it succeeds or `ending.hurry` is cancelled, which asks the loop to shut down quickly.
    /// Returns whether the message was published.
    async fn try_publish(&self, outgoing: &Outgoing) -> bool {
        let published = self.queue.publish_with_retry(outgoing.to, &outgoing.message, &self.ending.hurry).await;
        if let Err(error) = &published
            && self.log_throttle.allows("publish")
        {
            let stage = S::NAME.as_str();
            tracing::warn!(stage, %error, "could not publish results; the queue will deliver their records again");
        }
        published.is_ok()
    }

    /// Whether `outgoing` is not a result, but the received record on its way to another attempt.
    fn is_requeued(&self, received: &Message, outgoing: &Outgoing) -> bool {
        let returns_to_this_stage = outgoing.to == self.route.retry || outgoing.to == self.route.isolated;
        returns_to_this_stage && outgoing.message.body == received.body
    }

    async fn acknowledge(&self, receipt: Box<dyn Receipt>, message_hash: u64) {
        match receipt.ack().await {
            Ok(()) => {
                self.unacknowledged.lock().await.remove(&message_hash);
            }
            // When a connection breaks, this happens to all messages that the worker holds. The queue has logged why.
            Err(error) => {
                let stage = S::NAME.as_str();
                tracing::debug!(stage, %error, "could not acknowledge a message; the queue will deliver it again");
            }
        }
    }
}
