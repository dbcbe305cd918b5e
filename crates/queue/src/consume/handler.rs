//! Takes one message from its delivery to its acknowledgement: passes its record to the processor, publishes the
//! result, and acknowledges the message. If a message comes again after its result was published, the work is not
//! repeated.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
    sync::Arc,
    time::Instant,
};

use records::message::Message;
use runtime::{log_throttle::LogThrottle, timers};
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio_util::sync::CancellationToken;

use super::{
    ending::Ending,
    metrics::StageMetrics,
    processor::{Outgoing, RecordProcessor},
    route::Route,
};
use crate::{Delivery, Queue, Receipt, stage::Stage};

/// When the result of a message was published. `None` if the message has no result yet.
type PublishedAt = Option<Instant>;

fn is_recent(published_at: PublishedAt) -> bool {
    published_at.is_some_and(|time| time.elapsed() < timers::REDELIVERY_WINDOW.get())
}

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

    /// Processes a message, publishes what follows from it, and then acknowledges it.
    pub async fn handle(&self, delivery: Delivery) {
        let Delivery { message, delivery_count, published, receipt } = delivery;
        let message_hash = self.hasher.hash_one(&message);
        if receipt.is_lost() {
            return;
        }

        let _in_flight = self.metrics.count_received(S::NAME, published);
        let mut result_published_at = self.lock_message(message_hash).await;
        // Only a redelivery may skip the work. A known message with a delivery count of 0 is a new copy, which somebody
        // has published because the result got lost, so it is processed again.
        let only_needs_acknowledgement = is_recent(*result_published_at) && delivery_count > 0;

        if !only_needs_acknowledgement {
            let outgoing = self.process_or_requeue(&message, delivery_count).await;
            let is_result = !self.is_requeued(&message, &outgoing);

            // The queue has requeued a lost message already, and a copy would be paid for as well.
            if !is_result && receipt.is_lost() || !self.try_publish(&outgoing, is_result).await {
                return;
            }
            // A requeued record has no result yet, so it must be processed when it comes again.
            *result_published_at = is_result.then(Instant::now);
        }

        self.acknowledge(receipt, message_hash).await;
    }

    /// Returns how many messages have a recent result, but could not be acknowledged.
    pub async fn unacknowledged_results(&self) -> usize {
        let entries = self.unacknowledged.lock().await;
        entries.values().filter(|entry| entry.try_lock().is_ok_and(|published_at| is_recent(*published_at))).count()
    }

    /// Acknowledges a message if its result is published already. Otherwise returns the delivery.
    pub async fn acknowledge_if_done(&self, delivery: Delivery) -> Option<Delivery> {
        let message_hash = self.hasher.hash_one(&delivery.message);
        if delivery.delivery_count == 0 || !is_recent(*self.lock_message(message_hash).await) {
            return Some(delivery);
        }

        self.acknowledge(delivery.receipt, message_hash).await;
        None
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

    async fn process_or_requeue(&self, message: &Message, lost_deliveries: u64) -> Outgoing {
        tokio::select! {
            outgoing = self.processor.process_with_retries(message, lost_deliveries) => outgoing,
            () = self.requeue_unfinished.cancelled() => Outgoing { to: self.route.retry, message: message.clone() },
        }
    }

    /// Tries to publish until it succeeds or the loop must end. A result may be paid for, so it waits longer than a
    /// requeued record. Returns whether the message was published.
    async fn try_publish(&self, outgoing: &Outgoing, is_result: bool) -> bool {
        let give_up = if is_result { &self.ending.abandon } else { &self.ending.hurry };
        let published = self.queue.publish_with_retry(outgoing.to, &outgoing.message, give_up).await;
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
