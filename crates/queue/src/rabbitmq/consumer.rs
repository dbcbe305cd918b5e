//! Receives messages from a queue of the broker. After an outage it starts to consume again.

use std::{ops::ControlFlow, sync::Arc, time::Instant};

use futures_util::{FutureExt, StreamExt, future::join_all};
use lapin::{
    Channel, Connection,
    message::Delivery as RabbitDelivery,
    options::{BasicCancelOptions, BasicConsumeOptions, BasicQosOptions},
    types::FieldTable,
};
use records::message::Message;
use runtime::timers;
use tokio::{
    sync::mpsc::{self, error::SendError},
    task::JoinHandle,
};

use super::{
    RabbitQueue,
    connection::{abandon, answer_in_time, with_timeout},
    receipt::RabbitReceipt,
    wire,
};
use crate::{Consumer, Delivery, QueueError, QueueName, Receipt};

/// Receives messages from one queue.
pub struct RabbitConsumer {
    arrivals: mpsc::Receiver<Arrival>,
    /// The message that was first in `arrivals`, once somebody has asked for its time.
    first: Option<Arrival>,
    /// Talks to the broker and fills `arrivals`. It is a task of its own, so that cancelling `next` does not
    /// interrupt a call to the broker.
    task: JoinHandle<()>,
}

struct Arrival {
    delivery: Delivery,
    time: Instant,
}

impl RabbitConsumer {
    /// Starts to receive messages. At most `prefetch` of them are unacknowledged at a time.
    pub fn new(queue: RabbitQueue, from: QueueName, prefetch: u16) -> Self {
        let prefetch = prefetch.max(1);
        let (sender, arrivals) = mpsc::channel(prefetch.into());
        Self { arrivals, first: None, task: tokio::spawn(keep_receiving(queue, from, prefetch, sender)) }
    }
}

impl Consumer for RabbitConsumer {
    async fn next(&mut self) -> Option<Delivery> {
        let arrival = match self.first.take() {
            Some(first) => first,
            None => self.arrivals.recv().await?,
        };
        Some(arrival.delivery)
    }

    fn waiting_since(&mut self) -> Option<Instant> {
        if self.first.is_none() {
            self.first = self.arrivals.try_recv().ok();
        }
        self.first.as_ref().map(|arrival| arrival.time)
    }

    async fn retire(mut self) {
        // Closing the receiver tells the task to end.
        self.arrivals.close();

        let mut requeueing = Vec::new();
        while let Some(delivery) = self.next().await {
            requeueing.push(requeue(delivery.receipt));
        }
        join_all(requeueing).await;

        let _ = self.task.await;
    }
}

/// Forwards the messages of a queue to `sender` until the consumer is retired. Subscribes again whenever a subscription
/// has ended.
async fn keep_receiving(queue: RabbitQueue, from: QueueName, prefetch: u16, sender: mpsc::Sender<Arrival>) {
    while !sender.is_closed() {
        // Connecting takes long during an outage. Unlike subscribing, it is safe to interrupt.
        let connected = tokio::select! {
            connected = queue.shared.consume_connection.get() => connected,
            () = sender.closed() => return,
        };
        let subscribed = match connected {
            Ok(connection) => Subscription::start(&queue, from, prefetch, connection).await,
            Err(error) => Err(error),
        };

        match subscribed {
            Ok(subscription) => subscription.forward_all(&sender).await,
            Err(error) => {
                queue.warn(from, &error, "the broker sends no messages; trying again until it does");
                tokio::time::sleep(timers::RETRY_PAUSE.get()).await;
            }
        }
    }
}

/// A channel on which the broker sends us the messages of a queue.
struct Subscription<'a> {
    queue: &'a RabbitQueue,
    from: QueueName,
    stream: lapin::Consumer,
    /// The receipt of each unacknowledged message has a reference to the channel.
    channel: Arc<Channel>,
    connection: Arc<Connection>,
}

impl<'a> Subscription<'a> {
    /// Starts to consume. This must not be interrupted, or the broker would send messages to a consumer that nobody
    /// reads.
    async fn start(
        queue: &'a RabbitQueue,
        from: QueueName,
        prefetch: u16,
        connection: Arc<Connection>,
    ) -> Result<Self, QueueError> {
        let subscribing = async {
            let channel = Arc::new(connection.create_channel().await?);
            channel.basic_qos(prefetch, BasicQosOptions::default()).await?;

            let name = queue.topology().queue(from);
            let stream =
                channel.basic_consume(name, "".into(), BasicConsumeOptions::default(), FieldTable::default()).await?;
            Ok::<_, lapin::Error>((channel, stream))
        };

        match answer_in_time(subscribing).await {
            Ok(answer) => {
                let (channel, stream) = answer.map_err(|error| QueueError::Unavailable(error.to_string()))?;
                Ok(Self { queue, from, stream, channel, connection })
            }
            Err(timeout) => {
                // The broker may still start the consumer, which nobody would read.
                abandon(&connection).await;
                Err(timeout)
            }
        }
    }

    /// Forwards messages until the subscription ends or the consumer is retired.
    async fn forward_all(mut self, sender: &mpsc::Sender<Arrival>) {
        loop {
            let waited = tokio::select! {
                waited = tokio::time::timeout(timers::CONSUMER_IDLE_TIMEOUT.get(), self.stream.next()) => waited,
                () = sender.closed() => break,
            };

            let Ok(next) = waited else {
                // Nothing has come for `timers::CONSUMER_IDLE_TIMEOUT`. The subscription ends so that the caller starts
                // a new one, but only if no message is still being processed, because acknowledging such a message
                // needs this channel.
                if has_no_receipts(&self.channel) {
                    let _ = with_timeout(self.channel.close(200, "idle".into())).await;
                    return;
                }
                continue;
            };

            match next {
                Some(Ok(delivery)) => self.forward(delivery, sender).await,
                Some(Err(error)) => return self.give_up(error.to_string()).await,
                None => return self.give_up("no reason given".to_owned()).await,
            }
        }

        if self.cancel().await.is_continue() {
            self.retire_channel().await;
        }
    }

    /// Forwards one message, or moves it to the dead letters if it cannot be used.
    async fn forward(&self, delivery: RabbitDelivery, sender: &mpsc::Sender<Arrival>) {
        let receipt = self.receipt_for(delivery);
        let message = match self.read(&receipt.delivery) {
            Ok(message) => message,
            Err(reason) => return dead_letter(receipt, reason).await,
        };

        let delivery_count = wire::delivery_count(&receipt.delivery);
        let published = wire::published(&receipt.delivery.properties);

        let delivery = Delivery { message, delivery_count, published, receipt };
        if let Err(SendError(unsent)) = sender.send(Arrival { delivery, time: Instant::now() }).await {
            requeue(unsent.delivery.receipt).await;
        }
    }

    fn receipt_for(&self, delivery: RabbitDelivery) -> Box<RabbitReceipt> {
        Box::new(RabbitReceipt::new(self.queue.clone(), self.from, delivery, Arc::clone(&self.channel)))
    }

    /// Reads a message. The error says why it becomes a dead letter.
    fn read(&self, delivery: &RabbitDelivery) -> Result<Message, String> {
        let message = wire::message(&delivery.properties, delivery.data.clone())?;

        if message.record_type.is_control() && delivery.exchange == self.queue.topology().worker_exec_exchange() {
            return Err("worker-exec must not publish control messages".to_owned());
        }
        Ok(message)
    }

    /// Gives up the connection after the broker has ended the subscription.
    async fn give_up(&self, reason: String) {
        self.queue.warn(self.from, &reason, "the broker ended the consumer");
        abandon(&self.connection).await;
    }

    /// Tells the broker to send no more messages, and requeues those that have arrived meanwhile. If the broker does
    /// not answer, this gives up the whole connection and returns `Break`.
    async fn cancel(&mut self) -> ControlFlow<()> {
        let cancelling = self.channel.basic_cancel(self.stream.tag(), BasicCancelOptions::default());
        let Ok(answer) = answer_in_time(cancelling).await else {
            abandon(&self.connection).await;
            return ControlFlow::Break(());
        };

        // After an error the channel is closed, so the broker delivers its messages again by itself.
        if answer.is_ok() {
            self.requeue_arrived().await;
        }
        ControlFlow::Continue(())
    }

    /// Requeues the messages in the stream. None arrives after the broker has confirmed the cancellation.
    async fn requeue_arrived(&mut self) {
        let mut requeueing = Vec::new();
        while let Some(Ok(delivery)) = self.stream.next().now_or_never().flatten() {
            requeueing.push(requeue(self.receipt_for(delivery)));
        }
        join_all(requeueing).await;
    }

    /// Keeps the channel open, so that its messages can still be acknowledged. Such a channel is *retired*. Also closes
    /// the channels that were retired earlier and have no unacknowledged message left.
    async fn retire_channel(&self) {
        let mut retired_channels = self.queue.shared.retired_channels.lock().await;

        // The lock is held meanwhile, because lapin ends the whole connection if two channels are closed at the same
        // time.
        for unused in retired_channels.extract_if(.., |channel| has_no_receipts(channel)) {
            let _ = with_timeout(unused.close(200, "retired".into())).await;
        }
        retired_channels.push(Arc::clone(&self.channel));
    }
}

/// Whether all messages of a channel are acknowledged or requeued, so that only the caller refers to the channel.
fn has_no_receipts(channel: &Arc<Channel>) -> bool {
    Arc::strong_count(channel) == 1
}

async fn requeue(receipt: Box<dyn Receipt>) {
    if let Err(error) = receipt.requeue().await {
        tracing::debug!(%error, "could not requeue a message; the broker will deliver it again");
    }
}

async fn dead_letter(receipt: Box<RabbitReceipt>, reason: String) {
    if let Err(error) = receipt.dead_letter(reason).await {
        tracing::warn!(%error, "could not move a message to the dead letters; it will come again");
    }
}
