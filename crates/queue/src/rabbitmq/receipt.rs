//! Tells the broker what became of a message that it has delivered.

use std::sync::{Arc, atomic::Ordering};

use lapin::{
    Channel,
    message::Delivery as RabbitDelivery,
    options::{BasicAckOptions, BasicNackOptions},
};
use runtime::failpoint;

use super::{RabbitQueue, connection::with_timeout, wire};
use crate::{BoxFuture, QueueError, QueueName, Receipt};

/// Acknowledges or requeues one message of the broker. The message counts as unacknowledged until this is dropped.
pub(super) struct RabbitReceipt {
    queue: RabbitQueue,
    from: QueueName,
    pub delivery: RabbitDelivery,
    /// The consumer closes its channel only when no receipt refers to it any more.
    channel: Arc<Channel>,
}

impl RabbitReceipt {
    pub fn new(queue: RabbitQueue, from: QueueName, delivery: RabbitDelivery, channel: Arc<Channel>) -> Self {
        queue.metrics().unacknowledged.with_label_values(&[from.as_str()]).inc();
        queue.shared.unacknowledged[&from].fetch_add(1, Ordering::Relaxed);

        Self { queue, from, delivery, channel }
    }
}

impl Drop for RabbitReceipt {
    fn drop(&mut self) {
        self.queue.metrics().unacknowledged.with_label_values(&[self.from.as_str()]).dec();
        self.queue.shared.unacknowledged[&self.from].fetch_sub(1, Ordering::Relaxed);

        // If the receipt was not used, the broker gets the message back. It would otherwise keep the message from all
        // consumers until the connection ends.
        let acker = self.delivery.acker.clone();
        if acker.usable() {
            tokio::spawn(async move { acker.nack(BasicNackOptions { requeue: true, multiple: false }).await });
        }
    }
}

impl Receipt for RabbitReceipt {
    fn is_lost(&self) -> bool {
        !self.channel.status().connected()
    }

    fn ack(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        Box::pin(async move {
            failpoint::pass("ack.before");
            let is_sent = with_timeout(self.delivery.acker.ack(BasicAckOptions::default())).await?;
            failpoint::pass("ack.after");

            if is_sent { Ok(()) } else { Err(QueueError::Unavailable("the channel was closed".into())) }
        })
    }

    /// Publishes the message again and acknowledges the old one. Some versions of RabbitMQ count a negative
    /// acknowledgement as a delivery, and a record with many deliveries is set aside.
    fn requeue(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        Box::pin(async move {
            if self.is_lost() {
                return Ok(());
            }

            let properties = wire::copy_properties(&self.delivery.properties, None);
            self.queue.publish_bytes(self.from, &self.delivery.data, properties).await?;
            self.ack().await
        })
    }

    fn dead_letter(self: Box<Self>, reason: String) -> BoxFuture<'static, Result<(), QueueError>> {
        Box::pin(async move {
            tracing::warn!(reason, "moving a message to the dead letters");
            let properties = wire::copy_properties(&self.delivery.properties, Some(&reason));
            self.queue.publish_bytes(QueueName::Dead, &self.delivery.data, properties).await?;
            self.ack().await
        })
    }
}
