//! Sends requests to the workers of a run, or to its sink, and receives their replies.
//!
//! Replies come to a queue that the broker deletes together with the caller's connection. The caller publishes its
//! requests again after it has reconnected, and when they seem to be lost. So a worker may do the same work twice, and
//! the caller takes the first reply.

use std::{
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Instant,
};

use futures_util::StreamExt;
use lapin::{
    Channel, Connection, Consumer,
    message::Delivery,
    options::{BasicConsumeOptions, QueueBindOptions, QueueDeclareOptions},
    types::{FieldTable, ShortString},
};
use parking_lot::Mutex;
use records::{
    MessageBody,
    message::{Address, Message, RunId},
};
use runtime::{log_throttle::LogThrottle, timers};
use tokio::{
    sync::{oneshot, watch},
    task::JoinHandle,
};
use tokio_util::sync::CancellationToken;

use super::{
    RabbitQueue,
    connection::{abandon, with_timeout},
    inspect::Depth,
    processes::ProcessStatus,
    wire,
};
use crate::{Queue, QueueError, QueueName};

/// The requests that have no reply yet, by their numbers. Each sender leads to the task that waits for the reply.
type PendingRequests = Mutex<HashMap<u64, oneshot::Sender<Message>>>;

/// Sends requests and passes each reply to the task that waits for it.
pub struct Caller {
    queue: RabbitQueue,
    request_queue: QueueName,
    pending: Arc<PendingRequests>,
    next_request_number: AtomicU64,
    /// The name of the queue for replies. It is empty until that queue exists. Each time the `ReplyReader` sends a
    /// name, even the same one, all pending requests are published again.
    reply_queue: watch::Receiver<String>,
    reader_task: JoinHandle<()>,
}

impl Caller {
    /// Creates a caller that sends its requests to `request_queue`, and starts to receive replies.
    pub fn new(queue: RabbitQueue, request_queue: QueueName) -> Self {
        let (reply_queue_sender, reply_queue) = watch::channel(String::new());
        let pending = Arc::new(PendingRequests::default());

        let reader = ReplyReader {
            queue: queue.clone(),
            request_queue,
            reply_queue: reply_queue_sender,
            pending: Arc::clone(&pending),
        };
        let reader_task = tokio::spawn(reader.keep_reading());

        Self { queue, request_queue, pending, next_request_number: AtomicU64::new(0), reply_queue, reader_task }
    }

    /// Stops receiving replies. Call this before the run's queues are deleted, because the caller would declare them
    /// again.
    pub fn stop(&self) {
        self.reader_task.abort();
    }

    /// Publishes a request and waits for the reply, without a timeout. Dropping the future forgets the request.
    pub async fn call<T: MessageBody>(&self, request: &T) -> Result<Message, QueueError> {
        let number = self.next_request_number.fetch_add(1, Ordering::Relaxed);
        let (reply_sender, mut reply) = oneshot::channel();
        self.pending.lock().insert(number, reply_sender);
        let _pending = PendingRequest { all: &self.pending, number };

        let mut reply_queue = self.reply_queue.clone();
        loop {
            let reply_queue_name = reply_queue.borrow_and_update().clone();
            if !reply_queue_name.is_empty() {
                let message = Message::new(request_address(number, reply_queue_name), request);
                self.queue.publish_with_retry(self.request_queue, &message, &CancellationToken::new()).await?;
            }

            // Unless the call returns here, the request is published again.
            tokio::select! {
                Ok(reply) = &mut reply => return Ok(reply),
                changed = reply_queue.changed() => {
                    if changed.is_err() {
                        return Err(QueueError::Unavailable("nobody receives replies any more".into()));
                    }
                }
                () = tokio::time::sleep(timers::CONSUMER_TIMEOUT.get()) => {}
            }
        }
    }
}

/// Removes a request from the pending ones when its call ends, with or without a reply.
struct PendingRequest<'a> {
    all: &'a PendingRequests,
    number: u64,
}

impl Drop for PendingRequest<'_> {
    fn drop(&mut self) {
        self.all.lock().remove(&self.number);
    }
}

impl Drop for Caller {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Creates the address of a request. The reply has the same address, so its `index` tells which request it answers.
fn request_address(number: u64, reply_queue: String) -> Address {
    Address { run_id: RunId(reply_queue.clone()), seed: 0, shard: 0, index: number, reply_to: Some(reply_queue) }
}

/// The background work of a [`Caller`]: it receives the replies, and notices lost requests.
struct ReplyReader {
    queue: RabbitQueue,
    request_queue: QueueName,
    /// Sending the name of the reply queue makes the caller publish all pending requests.
    reply_queue: watch::Sender<String>,
    pending: Arc<PendingRequests>,
}

impl ReplyReader {
    /// Receives replies. Starts again when the connection breaks, or when somebody has deleted the queues of the run.
    async fn keep_reading(self) {
        loop {
            if let Err(error) = self.connect_and_read().await {
                self.queue.warn(self.request_queue, &error, "cannot receive replies; trying again until it works");
            }
            tokio::time::sleep(timers::RETRY_PAUSE.get()).await;
        }
    }

    async fn connect_and_read(&self) -> Result<(), QueueError> {
        let connection = self.queue.shared.consume_connection.get().await?;
        let result = self.read_from_new_queue(&connection).await;

        // Reading may have ended because the queues of the run were deleted. So the connection is given up, and the
        // next one declares them again.
        abandon(&connection).await;
        result
    }

    /// Makes a new reply queue and reads from it, until the broker ends the consumer or a check fails.
    async fn read_from_new_queue(&self, connection: &Connection) -> Result<(), QueueError> {
        let channel = with_timeout(connection.create_channel()).await?;
        let reply_queue = declare_reply_queue(&channel).await?;
        self.bind(&channel, &reply_queue).await?;
        let mut replies = consume_replies(&channel, &reply_queue).await?;
        self.publish_pending_requests(&reply_queue);

        let mut silent_since = Instant::now();
        let mut checks = tokio::time::interval(timers::CALL_CHECK_INTERVAL.get());
        // Workers that serve all runs connect to these queues only after they have read an announcement of the run. So
        // the first check waits, and does not warn at once that there is no worker.
        checks.reset_after(timers::ANNOUNCE_INTERVAL.get());
        let log_throttle = LogThrottle::default();

        loop {
            tokio::select! {
                next = replies.next() => {
                    let Some(Ok(delivery)) = next else { return Ok(()) };
                    silent_since = Instant::now();
                    self.hand_over(delivery);
                }
                _ = checks.tick() => {
                    // Binding again changes nothing, but it fails if somebody has deleted the queues of the run.
                    self.bind(&channel, &reply_queue).await?;
                    self.check_requests(&reply_queue, &mut silent_since, &log_throttle).await?;
                }
            }
        }
    }

    /// Binds the reply queue to the exchange on which the replies are published.
    async fn bind(&self, channel: &Channel, reply_queue: &ShortString) -> Result<(), QueueError> {
        // The sink reads the queue of outcomes, so it answers the requests that go there.
        let replier = if self.request_queue == QueueName::Outcomes { "sink" } else { "worker-exec" };
        let exchange = self.queue.topology().exchange_of(replier);

        let routing_key = reply_queue.clone();
        let options = QueueBindOptions::default();
        with_timeout(channel.queue_bind(reply_queue.clone(), exchange, routing_key, options, FieldTable::default()))
            .await
    }

    fn publish_pending_requests(&self, reply_queue: &ShortString) {
        self.reply_queue.send_replace(reply_queue.to_string());
    }

    /// Gives a reply to the task that waits for it.
    fn hand_over(&self, delivery: Delivery) {
        let reply = match wire::message(&delivery.properties, delivery.data) {
            Ok(reply) => reply,
            Err(reason) => {
                tracing::warn!(reason, "received a message that is not a reply");
                return;
            }
        };

        // Nobody waits if this is the second reply to a request that was published twice.
        let waiting_task = self.pending.lock().remove(&reply.address.index);
        if let Some(waiting_task) = waiting_task {
            let _ = waiting_task.send(reply);
        }
    }

    /// Warns if no worker takes the requests, and tells the caller to publish the requests again if they seem to be
    /// lost.
    async fn check_requests(
        &self,
        reply_queue: &ShortString,
        silent_since: &mut Instant,
        log_throttle: &LogThrottle,
    ) -> Result<(), QueueError> {
        let Depth { ready, consumers } = self.queue.depth(self.request_queue).await?;
        let has_pending_requests = !self.pending.lock().is_empty();
        if has_pending_requests && consumers == 0 && log_throttle.allows("no worker") {
            tracing::warn!(queue = %self.request_queue, waiting = ready, "no worker takes requests of this run; waiting for one");
        }

        let is_silent = has_pending_requests && ready == 0 && silent_since.elapsed() >= timers::CALL_SILENCE.get();
        if is_silent && !self.has_requests_set_aside().await? {
            tracing::info!("publishing requests without a reply again");
            self.publish_pending_requests(reply_queue);
            *silent_since = Instant::now();
        }
        Ok(())
    }

    /// Whether some request is set aside. It is not lost, and publishing it again could crash more workers.
    async fn has_requests_set_aside(&self) -> Result<bool, QueueError> {
        let isolated = QueueName::InputsIsolated;
        let is_held = |process: &ProcessStatus| process.unacknowledged.contains_key(isolated.as_str());
        Ok(self.queue.depth(isolated).await?.ready > 0 || self.queue.processes().await?.iter().any(is_held))
    }
}

/// Declares a queue that lasts as long as the connection. Returns the name that the broker has chosen for it.
async fn declare_reply_queue(channel: &Channel) -> Result<ShortString, QueueError> {
    let exclusive = QueueDeclareOptions { exclusive: true, auto_delete: true, ..QueueDeclareOptions::default() };
    let declared = with_timeout(channel.queue_declare("".into(), exclusive, FieldTable::default())).await?;
    Ok(declared.name().clone())
}

async fn consume_replies(channel: &Channel, reply_queue: &ShortString) -> Result<Consumer, QueueError> {
    let options = BasicConsumeOptions { no_ack: true, ..BasicConsumeOptions::default() };
    with_timeout(channel.basic_consume(reply_queue.clone(), "".into(), options, FieldTable::default())).await
}
