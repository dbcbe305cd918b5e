//! Receives messages from a queue of the broker. After an outage it starts to consume again.

use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use futures_util::{FutureExt, StreamExt, future::join_all};
use lapin::{
    Channel, Connection,
    message::Delivery as RabbitDelivery,
    options::{BasicAckOptions, BasicCancelOptions, BasicConsumeOptions, BasicNackOptions, BasicQosOptions},
    types::FieldTable,
};
use records::message::Message;
use runtime::failpoint;
use tokio::{sync::mpsc, task::JoinHandle};

use super::{
    RabbitQueue,
    connection::{abandon, with_timeout},
    wire,
};
use crate::{BoxFuture, Consumer, Delivery, QueueError, QueueName, RETRY_PAUSE, Receipt};

/// A consumer that holds no message and receives none for this long is replaced by a new one. When the leader of a
/// queue changes, the broker may silently forget a consumer, or believe that it holds messages which never arrived.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// Receives messages from one queue.
pub struct RabbitConsumer {
    deliveries: mpsc::Receiver<Delivery>,
    /// Receives from the broker, so that nothing interrupts a call to it.
    task: JoinHandle<()>,
}

impl RabbitConsumer {
    /// Starts to receive messages.
    pub fn new(queue: RabbitQueue, from: QueueName, prefetch: u16) -> Self {
        let prefetch = prefetch.max(1);
        let (to, deliveries) = mpsc::channel(prefetch.into());
        Self { deliveries, task: tokio::spawn(receive(queue, from, prefetch, to)) }
    }
}

impl Consumer for RabbitConsumer {
    async fn next(&mut self) -> Option<Delivery> {
        self.deliveries.recv().await
    }

    async fn retire(mut self) {
        self.deliveries.close();
        let mut requeued = Vec::new();
        while let Some(delivery) = self.deliveries.recv().await {
            requeued.push(requeue(delivery.receipt));
        }
        join_all(requeued).await;
        let _ = self.task.await;
    }
}

/// Passes on the messages of a queue until the receiver is closed.
async fn receive(queue: RabbitQueue, from: QueueName, prefetch: u16, to: mpsc::Sender<Delivery>) {
    while !to.is_closed() {
        // During an outage, this takes long. Only this part may be interrupted.
        let connection = tokio::select! {
            connection = queue.inner.consume.get() => connection,
            () = to.closed() => return,
        };
        let subscribed = async { subscribe(&queue, from, prefetch, connection?).await };
        match subscribed.await {
            Ok(subscription) => pass_on(&queue, from, subscription, &to).await,
            Err(error) => {
                queue.warn(from, &error, "the broker sends no messages; trying again until it does");
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
    }
}

/// A channel on which the broker sends us the messages of a queue.
struct Subscription {
    connection: Arc<Connection>,
    channel: Arc<Channel>,
    stream: lapin::Consumer,
}

/// Starts to consume. Nothing may interrupt this: the broker would send messages to a consumer that nobody reads.
async fn subscribe(
    queue: &RabbitQueue,
    from: QueueName,
    prefetch: u16,
    connection: Arc<Connection>,
) -> Result<Subscription, QueueError> {
    let subscribing = async {
        let channel = Arc::new(connection.create_channel().await?);
        channel.basic_qos(prefetch, BasicQosOptions::default()).await?;
        let (name, options) = (queue.topology().queue(from), BasicConsumeOptions::default());
        let stream = channel.basic_consume(name, "".into(), options, FieldTable::default()).await?;
        Ok::<_, lapin::Error>((channel, stream))
    };
    match with_timeout(async { Ok(subscribing.await) }).await {
        Ok(Ok((channel, stream))) => Ok(Subscription { connection, channel, stream }),
        Ok(Err(error)) => Err(QueueError::Unavailable(error.to_string())),
        // The broker may still start the consumer.
        Err(error) => {
            abandon(&connection).await;
            Err(error)
        }
    }
}

/// Passes on messages until the subscription ends or is no longer needed.
async fn pass_on(queue: &RabbitQueue, from: QueueName, subscription: Subscription, to: &mpsc::Sender<Delivery>) {
    let Subscription { connection, channel, mut stream } = subscription;
    let receipt = |delivery| {
        queue.metrics().unacknowledged.with_label_values(&[from.as_str()]).inc();
        queue.inner.held[&from].fetch_add(1, Ordering::Relaxed);
        Box::new(RabbitReceipt { queue: queue.clone(), from, delivery, _channel: Arc::clone(&channel) })
    };
    loop {
        let next = tokio::select! {
            next = tokio::time::timeout(IDLE_TIMEOUT, stream.next()) => next,
            () = to.closed() => break,
        };
        match next {
            Ok(Some(Ok(delivery))) => {
                let receipt = receipt(delivery);
                match read(queue, &receipt.delivery) {
                    Ok(message) => {
                        let delivery_count = wire::delivery_count(&receipt.delivery);
                        let published = wire::published(&receipt.delivery.properties);
                        let delivery = Delivery { message, delivery_count, published, receipt };
                        if let Err(unsent) = to.send(delivery).await {
                            requeue(unsent.0.receipt).await;
                        }
                    }
                    Err(reason) => {
                        if let Err(error) = receipt.dead_letter(reason).await {
                            tracing::warn!(%error, "could not move a message to the dead letters; it will come again");
                        }
                    }
                }
            }
            Ok(end) => {
                let error = end.and_then(Result::err).map_or_else(|| "no reason given".to_owned(), |e| e.to_string());
                queue.warn(from, &error, "the broker ended the consumer");
                return abandon(&connection).await;
            }
            // Each message that this consumer holds has a reference to the channel.
            Err(_) if Arc::strong_count(&channel) == 1 => {
                let _ = with_timeout(channel.close(200, "idle".into())).await;
                return;
            }
            Err(_) => {}
        }
    }
    let cancelling = channel.basic_cancel(stream.tag(), BasicCancelOptions::default());
    match with_timeout(async { Ok(cancelling.await) }).await {
        Ok(Ok(())) => {
            // After the broker's answer no further message arrives. Those that came before it are in the stream.
            let mut requeued = Vec::new();
            while let Some(Some(Ok(delivery))) = stream.next().now_or_never() {
                requeued.push(requeue(receipt(delivery)));
            }
            join_all(requeued).await;
        }
        // The channel is closed, so the broker delivers its messages again.
        Ok(Err(_)) => {}
        Err(_) => return abandon(&connection).await,
    }
    let mut retired = queue.inner.retired.lock().await;
    // lapin ends the whole connection if two channels are closed at the same time.
    for unused in retired.extract_if(.., |channel| Arc::strong_count(channel) == 1) {
        let _ = with_timeout(unused.close(200, "retired".into())).await;
    }
    retired.push(Arc::clone(&channel));
}

/// Reads a message. The error says why it becomes a dead letter.
fn read(queue: &RabbitQueue, delivery: &RabbitDelivery) -> Result<Message, String> {
    let message = wire::message(&delivery.properties, delivery.data.clone())?;
    if message.record_type.is_control() && delivery.exchange == queue.topology().worker_exec_exchange() {
        return Err("worker-exec must not publish control messages".to_owned());
    }
    Ok(message)
}

async fn requeue(receipt: Box<dyn Receipt>) {
    if let Err(error) = receipt.requeue().await {
        tracing::debug!(%error, "could not requeue a message; the broker will deliver it again");
    }
}

/// Acknowledges or requeues one message of the broker.
struct RabbitReceipt {
    queue: RabbitQueue,
    from: QueueName,
    delivery: RabbitDelivery,
    _channel: Arc<Channel>,
}

impl Drop for RabbitReceipt {
    fn drop(&mut self) {
        self.queue.metrics().unacknowledged.with_label_values(&[self.from.as_str()]).dec();
        self.queue.inner.held[&self.from].fetch_sub(1, Ordering::Relaxed);
        let acker = self.delivery.acker.clone();
        if acker.usable() {
            // Without this, the message would be blocked until the connection ends.
            tokio::spawn(async move { acker.nack(BasicNackOptions { requeue: true, multiple: false }).await });
        }
    }
}

impl Receipt for RabbitReceipt {
    fn ack(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        Box::pin(async move {
            failpoint::pass("ack.before");
            let is_sent = with_timeout(self.delivery.acker.ack(BasicAckOptions::default())).await?;
            failpoint::pass("ack.after");
            if is_sent { Ok(()) } else { Err(QueueError::Unavailable("the channel was closed".into())) }
        })
    }

    /// Publishes the message again and acknowledges the old one. Some versions of RabbitMQ count a negative
    /// acknowledgement as a delivery, and a record with many deliveries is suspected of crashing workers.
    fn requeue(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        Box::pin(async move {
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
