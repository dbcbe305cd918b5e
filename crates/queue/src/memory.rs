//! The queues of `case2code run`, within one process.
//!
//! Their messages are lost if the process dies. The next run then collects all unfinished items again.

use std::{
    collections::{HashMap, VecDeque},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use parking_lot::Mutex;
use records::message::Message;
use runtime::timers::{self, Timer};
use tokio::sync::{Semaphore, watch};
use tokio_util::sync::CancellationToken;

use super::{BoxFuture, Consumer, Delivery, Queue, QueueError, QueueName, Receipt};

/// All queues of one run. Clones share them.
#[derive(Clone)]
pub struct MemoryQueue {
    channels: Arc<HashMap<QueueName, Arc<MemoryChannel>>>,
    /// The number of messages that are published and not yet acknowledged. Messages for the sink do not count.
    messages_in_work: watch::Sender<usize>,
}

/// One of the queues.
struct MemoryChannel {
    waiting: Mutex<VecDeque<Message>>,
    /// Has one permit for each waiting message. It is closed when the queue is closed.
    ready: Semaphore,
    /// Has one permit for each message that may still be added. A message takes up space until it is acknowledged.
    free_space: Semaphore,
    /// The number of messages above the capacity. A message for another attempt is added even if the queue is full.
    messages_over_capacity: AtomicUsize,
    /// The counter that all queues share. `None` in the queue of the sink, whose messages do not count.
    messages_in_work: Option<watch::Sender<usize>>,
}

impl MemoryChannel {
    fn new(capacity: usize, messages_in_work: Option<watch::Sender<usize>>) -> Self {
        Self {
            waiting: Mutex::default(),
            ready: Semaphore::new(0),
            free_space: Semaphore::new(capacity),
            messages_over_capacity: AtomicUsize::new(0),
            messages_in_work,
        }
    }

    /// Appends a message. The caller must have reserved space for the message already.
    fn push(&self, message: Message) {
        self.waiting.lock().push_back(message);
        self.ready.add_permits(1);
    }

    /// Takes the space for one message. Waits while the queue is full.
    async fn take_space(&self) {
        if let Ok(permit) = self.free_space.acquire().await {
            permit.forget();
        }
    }

    /// Takes the space for one message at once, even if the queue then exceeds its capacity.
    fn take_space_without_waiting(&self) {
        match self.free_space.try_acquire() {
            Ok(permit) => permit.forget(),
            Err(_) => {
                self.messages_over_capacity.fetch_add(1, Ordering::SeqCst);
            }
        }
    }

    /// Gives up the space of one message. No space becomes free while the queue exceeds its capacity.
    fn release_space(&self) {
        let decrement = |count: usize| count.checked_sub(1);
        let decremented = self.messages_over_capacity.try_update(Ordering::SeqCst, Ordering::SeqCst, decrement);

        let was_within_capacity = decremented.is_err();
        if was_within_capacity {
            self.free_space.add_permits(1);
        }
    }

    fn count_published(&self) {
        if let Some(messages_in_work) = &self.messages_in_work {
            messages_in_work.send_modify(|count| *count += 1);
        }
    }

    fn count_acknowledged(&self) {
        if let Some(messages_in_work) = &self.messages_in_work {
            messages_in_work.send_modify(|count| *count -= 1);
        }
    }
}

impl MemoryQueue {
    /// Creates the queues. Those for functions, inputs and outcomes hold at most `capacity` messages each,
    /// unacknowledged ones included.
    ///
    /// The other queues have no limit. Requests to repair inputs go back to an earlier stage. If their queue had a
    /// limit, two stages could each wait for space in the queue of the other.
    pub fn with_capacities(capacity: impl Fn(QueueName) -> usize) -> Self {
        let messages_in_work = watch::Sender::new(0);

        let mut channels = HashMap::new();
        for name in QueueName::ALL.into_iter().chain([QueueName::Deferred]) {
            let is_bounded = matches!(name, QueueName::Functions | QueueName::Inputs | QueueName::Outcomes);
            let max_messages = if is_bounded { capacity(name).max(1) } else { Semaphore::MAX_PERMITS };
            let counter = if name == QueueName::Outcomes { None } else { Some(messages_in_work.clone()) };
            channels.insert(name, Arc::new(MemoryChannel::new(max_messages, counter)));
        }

        Self { channels: Arc::new(channels), messages_in_work }
    }

    /// Waits until all messages are acknowledged, except those for the sink.
    pub async fn wait_until_idle(&self) {
        // Waiting fails only if all senders are dropped, and `self` has one.
        let _ = self.messages_in_work.subscribe().wait_for(|count| *count == 0).await;
    }

    /// Closes a queue. Consumers receive the messages that are left, then `None`.
    pub fn close(&self, name: QueueName) {
        self.channels[&name].ready.close();
    }

    /// Adds a message that needs another attempt to the queue of inputs, after a delay.
    fn retry_input_later(&self, message: Message) {
        let channel = Arc::clone(&self.channels[&QueueName::Inputs]);
        channel.count_published();

        // The message replaces one from the same queue, which is acknowledged only after this call. So waiting for
        // space could block for ever.
        channel.take_space_without_waiting();
        tokio::spawn(async move {
            tokio::time::sleep(Self::RETRY_AFTER.get()).await;
            channel.push(message);
        });
    }
}

impl Queue for MemoryQueue {
    type Consumer = MemoryConsumer;

    const RETRY_AFTER: Timer = timers::RETRY_PAUSE;

    async fn publish(&self, to: QueueName, message: &Message) -> Result<(), QueueError> {
        let message = message.clone();
        if to == QueueName::InputsRetry {
            self.retry_input_later(message);
            return Ok(());
        }

        let channel = &self.channels[&to];
        channel.count_published();
        channel.take_space().await;
        channel.push(message);
        Ok(())
    }

    async fn publish_with_retry(
        &self,
        to: QueueName,
        message: &Message,
        _stop: &CancellationToken,
    ) -> Result<(), QueueError> {
        // Publishing in memory never fails, so there is nothing to retry.
        self.publish(to, message).await
    }

    fn consume(&self, from: QueueName, _prefetch: u16) -> MemoryConsumer {
        MemoryConsumer { channel: Arc::clone(&self.channels[&from]) }
    }
}

/// Receives the messages of one queue.
pub struct MemoryConsumer {
    channel: Arc<MemoryChannel>,
}

impl Consumer for MemoryConsumer {
    async fn next(&mut self) -> Option<Delivery> {
        // A closed queue gives no permits, but its remaining messages are still delivered.
        if let Ok(permit) = self.channel.ready.acquire().await {
            permit.forget();
        }
        let message = self.channel.waiting.lock().pop_front()?;

        let receipt = MemoryReceipt { channel: Arc::clone(&self.channel), message: Some(message.clone()) };
        Some(Delivery { message, delivery_count: 0, published: None, receipt: Box::new(receipt) })
    }

    async fn retire(self) {
        // `next` returns every message that it takes, so there is nothing to requeue.
    }
}

/// Requeues its message when it is dropped, unless the message was acknowledged.
struct MemoryReceipt {
    channel: Arc<MemoryChannel>,
    /// `None` after the message was acknowledged.
    message: Option<Message>,
}

impl Drop for MemoryReceipt {
    fn drop(&mut self) {
        if let Some(message) = self.message.take() {
            self.channel.push(message);
        }
    }
}

impl Receipt for MemoryReceipt {
    fn ack(mut self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        self.message = None;
        self.channel.count_acknowledged();
        self.channel.release_space();
        Box::pin(async { Ok(()) })
    }

    fn requeue(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        // Dropping `self` requeues the message.
        Box::pin(async { Ok(()) })
    }

    fn dead_letter(self: Box<Self>, _reason: String) -> BoxFuture<'static, Result<(), QueueError>> {
        // No message in memory belongs to an unknown item, because all come from the same process.
        self.ack()
    }
}
