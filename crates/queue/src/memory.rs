//! The queues of `case2code run`, within one process. If it dies, the next run collects all unfinished items again.

use std::{
    collections::{HashMap, VecDeque},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use records::message::Message;
use tokio::sync::{Semaphore, watch};
use tokio_util::sync::CancellationToken;

use super::{BoxFuture, Consumer, Delivery, Queue, QueueError, QueueName, Receipt};

/// All queues of one run. Clones share them.
#[derive(Clone)]
pub struct MemoryQueue {
    channels: Arc<HashMap<QueueName, Arc<Channel>>>,
    /// Number of messages that are published and not yet acknowledged, without those for the sink.
    in_work: watch::Sender<usize>,
}

struct Channel {
    waiting: Mutex<VecDeque<Message>>,
    /// Has one permit for each waiting message. Closed together with the queue.
    ready: Semaphore,
    /// Has one permit for each message that may still be added. Waiting and unacknowledged messages use one each.
    free: Semaphore,
    /// Number of messages above the limit. Those for another attempt are added even if the queue is full.
    excess: AtomicUsize,
    /// Set if its messages count as work.
    in_work: Option<watch::Sender<usize>>,
}

impl Channel {
    fn add(&self, message: Message) {
        // The queue is consistent even if a thread panicked while it held the lock.
        self.waiting.lock().push_back(message);
        self.ready.add_permits(1);
    }
}

impl MemoryQueue {
    /// Creates queues for at most `capacity` messages each, unacknowledged ones included. The queues for repairs and
    /// dead letters have no limit: repairs go back to an earlier stage, and two full queues could block each other.
    pub fn with_capacities(capacity: impl Fn(QueueName) -> usize) -> Self {
        let in_work = watch::Sender::new(0);
        let channel = |name: QueueName| {
            let is_bounded = matches!(name, QueueName::Functions | QueueName::Inputs | QueueName::Outcomes);
            let free = if is_bounded { capacity(name).max(1) } else { Semaphore::MAX_PERMITS };
            let channel = Channel {
                waiting: Mutex::default(),
                ready: Semaphore::new(0),
                free: Semaphore::new(free),
                excess: AtomicUsize::new(0),
                in_work: (name != QueueName::Outcomes).then(|| in_work.clone()),
            };
            (name, Arc::new(channel))
        };
        let channels = Arc::new(QueueName::ALL.into_iter().chain([QueueName::Deferred]).map(channel).collect());
        Self { channels, in_work }
    }

    /// Waits until all messages are acknowledged, except those for the sink.
    pub async fn wait_until_idle(&self) {
        let _ = self.in_work.subscribe().wait_for(|count| *count == 0).await; // `self` has a sender
    }

    /// Closes a queue. Consumers receive the messages that are left, then `None`.
    pub fn close(&self, name: QueueName) {
        self.channels[&name].ready.close();
    }
}

impl Queue for MemoryQueue {
    type Consumer = MemoryConsumer;

    const RETRY_AFTER: Duration = Duration::from_secs(1);

    async fn publish(&self, to: QueueName, message: &Message) -> Result<(), QueueError> {
        // Messages for another attempt are added to the original queue, after a delay.
        let name = if to == QueueName::InputsRetry { QueueName::Inputs } else { to };
        let (channel, message) = (Arc::clone(&self.channels[&name]), message.clone());
        channel.in_work.iter().for_each(|count| count.send_modify(|count| *count += 1));
        if name == to {
            if let Ok(permit) = channel.free.acquire().await {
                permit.forget();
            }
            channel.add(message);
            return Ok(());
        }
        // The message replaces one from the same queue, which is acknowledged only after this call. Waiting for its
        // space would block forever.
        match channel.free.try_acquire() {
            Ok(permit) => permit.forget(),
            Err(_) => _ = channel.excess.fetch_add(1, Ordering::SeqCst),
        }
        tokio::spawn(async move {
            tokio::time::sleep(Self::RETRY_AFTER).await;
            channel.add(message);
        });
        Ok(())
    }

    async fn publish_with_retry(
        &self,
        to: QueueName,
        message: &Message,
        _stop: &CancellationToken,
    ) -> Result<(), QueueError> {
        self.publish(to, message).await // never fails
    }

    fn consume(&self, from: QueueName, _prefetch: u16) -> MemoryConsumer {
        MemoryConsumer(Arc::clone(&self.channels[&from]))
    }
}

/// Receives the messages of one queue.
pub struct MemoryConsumer(Arc<Channel>);

impl Consumer for MemoryConsumer {
    async fn next(&mut self) -> Option<Delivery> {
        if let Ok(permit) = self.0.ready.acquire().await {
            permit.forget();
        }
        let message = self.0.waiting.lock().pop_front()?;
        let receipt = MemoryReceipt { channel: Arc::clone(&self.0), message: Some(message.clone()) };
        Some(Delivery { message, delivery_count: 0, published: None, receipt: Box::new(receipt) })
    }

    async fn retire(self) {
        // `next` returns every message that it takes, so there is nothing to requeue.
    }
}

struct MemoryReceipt {
    channel: Arc<Channel>,
    /// None after it was acknowledged.
    message: Option<Message>,
}

impl Drop for MemoryReceipt {
    fn drop(&mut self) {
        if let Some(message) = self.message.take() {
            self.channel.add(message);
        }
    }
}

impl Receipt for MemoryReceipt {
    fn ack(mut self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        self.message = None;
        self.channel.in_work.iter().for_each(|count| count.send_modify(|count| *count -= 1));
        let excess = &self.channel.excess;
        if excess.fetch_update(Ordering::SeqCst, Ordering::SeqCst, |excess| excess.checked_sub(1)).is_err() {
            self.channel.free.add_permits(1);
        }
        Box::pin(async { Ok(()) })
    }

    fn requeue(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        Box::pin(async { Ok(()) }) // the message is requeued when `self` is dropped
    }

    fn dead_letter(self: Box<Self>, _reason: String) -> BoxFuture<'static, Result<(), QueueError>> {
        self.ack() // never needed, because all messages come from the same process
    }
}
