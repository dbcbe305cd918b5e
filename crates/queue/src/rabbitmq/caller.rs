//! Sends requests to the workers or the sink of a run and receives their replies.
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
    time::{Duration, Instant},
};

use futures_util::StreamExt;
use lapin::{
    Connection,
    options::{BasicConsumeOptions, QueueBindOptions, QueueDeclareOptions},
    types::FieldTable,
};
use parking_lot::{Mutex, MutexGuard};
use records::{
    MessageBody,
    message::{Address, Message, RunId},
};
use runtime::log_throttle::LogThrottle;
use tokio::{
    sync::{oneshot, watch},
    task::JoinHandle,
};
use tokio_util::sync::CancellationToken;

use super::{
    RabbitQueue, announcements,
    connection::{abandon, with_timeout},
    inspect::Depth,
    wire,
};
use crate::{Queue, QueueError, QueueName, RETRY_PAUSE};

/// How often the caller checks that no request got lost.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// Requests seem to be lost if none waits for a worker and no reply has arrived for this long.
const SILENCE: Duration = Duration::from_secs(20);
/// A single request is published again after this long, even if other requests get replies.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// Sends requests and passes each reply to the task that waits for it.
pub struct Caller {
    queue: RabbitQueue,
    to: QueueName,
    pending: Arc<Pending>,
    next_request: AtomicU64,
    /// The queue for replies. Whenever this is sent, even with the same name, all requests are published again.
    reply_queue: watch::Receiver<String>,
    reader: JoinHandle<()>,
}

/// The requests without a reply, by number. The senders wake the tasks that wait.
#[derive(Default)]
struct Pending(Mutex<HashMap<u64, oneshot::Sender<Message>>>);

impl Pending {
    fn lock(&self) -> MutexGuard<'_, HashMap<u64, oneshot::Sender<Message>>> {
        // The map is consistent even if a thread panicked while it held the lock.
        self.0.lock()
    }
}

impl Caller {
    /// Starts to receive replies to requests on the queue `to`.
    pub fn new(queue: RabbitQueue, to: QueueName) -> Self {
        let (sender, reply_queue) = watch::channel(String::new());
        let pending = Arc::new(Pending::default());
        let reader = tokio::spawn(read_replies(queue.clone(), to, sender, Arc::clone(&pending)));
        Self { queue, to, pending, next_request: AtomicU64::new(0), reply_queue, reader }
    }

    /// Receives no further reply. Otherwise it would declare deleted queues again.
    pub fn stop(&self) {
        self.reader.abort();
    }

    /// Publishes a request and waits for the reply, without a timeout.
    pub async fn call<T: MessageBody>(&self, request: &T) -> Result<Message, QueueError> {
        let index = self.next_request.fetch_add(1, Ordering::Relaxed);
        let (sender, mut reply) = oneshot::channel();
        self.pending.lock().insert(index, sender);
        let mut reply_queue = self.reply_queue.clone();
        loop {
            let name = reply_queue.borrow_and_update().clone();
            if !name.is_empty() {
                let address = Address {
                    run_id: RunId(name.clone()),
                    seed: 0,
                    shard: 0,
                    index,
                    reply_to: Some(name),
                    workers: Vec::new(),
                };
                let message = Message::new(address, request);
                self.queue.publish_with_retry(self.to, &message, &CancellationToken::new()).await?;
            }
            tokio::select! {
                Ok(reply) = &mut reply => return Ok(reply),
                changed = reply_queue.changed() => if changed.is_err() {
                    return Err(QueueError::Unavailable("nobody receives replies any more".into()));
                },
                () = tokio::time::sleep(REQUEST_TIMEOUT) => {}
            }
        }
    }
}

impl Drop for Caller {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Receives replies. Starts again when the connection breaks, or when somebody has deleted the queues of the run.
async fn read_replies(queue: RabbitQueue, to: QueueName, names: watch::Sender<String>, pending: Arc<Pending>) {
    loop {
        let result = match queue.inner.consume.get().await {
            Ok(connection) => {
                let result = read_from_new_queue(&queue, &connection, to, &names, &pending).await;
                abandon(&connection).await; // the next one declares the queues of the run again
                result
            }
            Err(error) => Err(error),
        };
        if let Err(error) = result {
            queue.warn(to, &error, "cannot receive replies; trying again until it works");
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

async fn read_from_new_queue(
    queue: &RabbitQueue,
    connection: &Connection,
    to: QueueName,
    names: &watch::Sender<String>,
    pending: &Pending,
) -> Result<(), QueueError> {
    let channel = with_timeout(connection.create_channel()).await?;
    let exclusive = QueueDeclareOptions { exclusive: true, auto_delete: true, ..QueueDeclareOptions::default() };
    let declared = with_timeout(channel.queue_declare("".into(), exclusive, FieldTable::default())).await?;
    let name = declared.name().clone();
    let replier = if to == QueueName::Outcomes { "sink" } else { "worker-exec" };
    // Binding again does nothing, unless somebody has deleted the queues of the run.
    let bind = || {
        let (exchange, options) = (queue.topology().exchange_of(replier), QueueBindOptions::default());
        with_timeout(channel.queue_bind(name.clone(), exchange, name.clone(), options, FieldTable::default()))
    };
    bind().await?;
    let options = BasicConsumeOptions { no_ack: true, ..BasicConsumeOptions::default() };
    let consumer = channel.basic_consume(name.clone(), "".into(), options, FieldTable::default());
    let mut replies = with_timeout(consumer).await?;
    names.send_replace(name.to_string());
    let (mut last_reply, mut checks) = (Instant::now(), tokio::time::interval(CHECK_INTERVAL));
    checks.reset_after(announcements::INTERVAL); // standing workers need a moment to come
    let no_worker = LogThrottle::default();
    loop {
        tokio::select! {
            delivery = replies.next() => {
                let Some(Ok(delivery)) = delivery else { return Ok(()) };
                last_reply = Instant::now();
                match wire::message(&delivery.properties, delivery.data) {
                    // There is no sender if this is the second reply to a request that was published twice.
                    Ok(reply) => _ = pending.lock().remove(&reply.address.index).map(|sender| sender.send(reply).is_ok()),
                    Err(reason) => tracing::warn!(reason, "received a message that is not a reply"),
                }
            }
            _ = checks.tick() => {
                bind().await?;
                let Depth { ready, consumers } = queue.depth(to).await?;
                let is_waiting = !pending.lock().is_empty();
                if is_waiting && consumers == 0 && no_worker.allows("no worker") {
                    tracing::warn!(queue = %to, waiting = ready, "no worker takes requests of this run; waiting for one");
                }
                // The suspect of a crash waits until a worker has lasted a while. A copy of it would crash that worker first.
                if to == QueueName::Inputs && queue.depth(QueueName::InputsIsolated).await?.ready > 0 {
                    last_reply = Instant::now();
                }
                if is_waiting && ready == 0 && last_reply.elapsed() >= SILENCE {
                    tracing::info!("publishing requests without a reply again");
                    names.send_replace(name.to_string());
                    last_reply = Instant::now();
                }
            }
        }
    }
}
