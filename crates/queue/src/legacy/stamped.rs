//! The queues of a worker with `--run`. The worker *stamps* each result with its settings, because its run has no plan
//! that would say what they are.
//!
//! The sink stores these settings, so the run remembers them over restarts.

use std::{borrow::Cow, sync::Arc};

use records::message::Message;
use tokio_util::sync::CancellationToken;

use crate::{
    Queue, QueueError, QueueName,
    rabbitmq::{RabbitQueue, consumer::RabbitConsumer},
};

/// Queues that add a stamp to each result that is published.
#[derive(Clone)]
pub(crate) struct StampedQueue {
    pub queue: RabbitQueue,
    /// The settings of this worker, as JSON.
    pub stamp: Arc<str>,
}

impl StampedQueue {
    /// Returns the message with this worker's stamp, unless it is no result or has the stamp already.
    fn stamped<'a>(&self, to: QueueName, message: &'a Message) -> Cow<'a, Message> {
        let is_left_to_other_role = to.is_of_role() || to == QueueName::Functions;
        let has_failed = message.attempt > 0;
        let is_request_or_reply = message.address.reply_to.is_some();
        let is_result = !is_left_to_other_role && !has_failed && !is_request_or_reply;

        if !is_result || self.has_stamped(message) {
            return Cow::Borrowed(message);
        }

        let mut stamped = message.clone();
        stamped.address.workers.push(self.stamp.to_string());
        Cow::Owned(stamped)
    }

    fn has_stamped(&self, message: &Message) -> bool {
        message.address.workers.iter().any(|stamp| stamp.as_str() == &*self.stamp)
    }
}

impl Queue for StampedQueue {
    type Consumer = RabbitConsumer;

    async fn publish(&self, to: QueueName, message: &Message) -> Result<(), QueueError> {
        self.queue.publish(to, &self.stamped(to, message)).await
    }

    async fn publish_with_retry(
        &self,
        to: QueueName,
        message: &Message,
        stop: &CancellationToken,
    ) -> Result<(), QueueError> {
        self.queue.publish_with_retry(to, &self.stamped(to, message), stop).await
    }

    fn consume(&self, from: QueueName, prefetch: u16) -> RabbitConsumer {
        self.queue.consume(from, prefetch)
    }
}
