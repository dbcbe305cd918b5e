//! The queues of a worker with `--run`. Its results name its settings, because no plan does.
//!
//! The sink stores these settings, so the run remembers them over restarts.

use std::{borrow::Cow, sync::Arc};

use records::message::Message;
use tokio_util::sync::CancellationToken;

use crate::{
    Queue, QueueError, QueueName,
    rabbitmq::{RabbitQueue, consumer::RabbitConsumer},
};

#[derive(Clone)]
pub(crate) struct StampedQueue {
    pub queue: RabbitQueue,
    /// The settings of this worker, as JSON.
    pub stamp: Arc<str>,
}

impl StampedQueue {
    fn stamped<'a>(&self, to: QueueName, message: &'a Message) -> Cow<'a, Message> {
        let is_passed_on = to.is_of_role() || to == QueueName::Functions;
        let is_result = !is_passed_on && message.attempt == 0 && message.address.reply_to.is_none();
        let mut message = Cow::Borrowed(message);
        if is_result && !message.address.workers.iter().any(|stamp| **stamp == *self.stamp) {
            message.to_mut().address.workers.push(self.stamp.to_string());
        }
        message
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
