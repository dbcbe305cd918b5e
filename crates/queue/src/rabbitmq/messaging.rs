//! Implements the [`Queue`] trait for RabbitMQ.

use records::message::Message;
use runtime::timers;
use tokio_util::sync::CancellationToken;

use super::{RabbitQueue, consumer::RabbitConsumer, publisher::IfUnroutable, wire};
use crate::{Queue, QueueError, QueueName};

impl Queue for RabbitQueue {
    type Consumer = RabbitConsumer;

    async fn publish(&self, to: QueueName, message: &Message) -> Result<(), QueueError> {
        let (properties, body) = wire::encode(message);

        // The outcome of a request is its reply, and goes to the caller instead of the sink.
        let is_outcome = to == QueueName::Outcomes && !message.record_type.is_control();
        if is_outcome && let Some(reply_queue) = &message.address.reply_to {
            // If the queue for the reply does not exist, the caller has ended and nobody needs the reply.
            return self.publisher().publish(reply_queue.as_str().into(), IfUnroutable::Drop, &body, properties).await;
        }

        self.publish_bytes(to, &body, properties).await
    }

    async fn publish_with_retry(
        &self,
        to: QueueName,
        message: &Message,
        stop: &CancellationToken,
    ) -> Result<(), QueueError> {
        loop {
            match self.publish(to, message).await {
                Err(error) if !stop.is_cancelled() => {
                    self.warn(to, &error, "the broker takes no messages; trying again until it does");
                    let _ = tokio::time::timeout(timers::RETRY_PAUSE.get(), stop.cancelled()).await;
                }
                result => return result,
            }
        }
    }

    fn consume(&self, from: QueueName, prefetch: u16) -> RabbitConsumer {
        RabbitConsumer::new(self.clone(), from, prefetch)
    }
}
