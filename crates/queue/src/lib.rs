//! The queues between the stages, and the two ways to run a stage.
//!
//! - [`Queue`], [`Consumer`], [`Receipt`]: what a queue can do
//! - [`QueueName`]: the queues that each run has
//! - [`memory`], [`rabbitmq`]: queues within one process and between machines
//! - [`stage`]: what a stage is
//! - [`consume`], [`filter`]: run a stage on the messages of a queue or on the lines of a file
//! - [`standing`]: the standing workers, which serve every run on their broker
//! - [`worker_process`]: what the worker programs of a fleet have in common
//!
//! `docs/glossary.md` defines the words that users know. In this crate, a *record* is a message or a line about one
//! Python function. A *loop* processes the records of one run, or of one part of a run, in a worker.

pub mod consume;
pub mod filter;
pub mod memory;
mod queue_name;
pub mod rabbitmq;
pub mod stage;
pub mod standing;
pub mod worker_process;

use std::{
    hash::{BuildHasher as _, RandomState},
    pin::Pin,
    time::{Instant, SystemTime},
};

use records::message::Message;
use runtime::timers::{self, Timer};
use tokio_util::sync::CancellationToken;

pub use self::queue_name::QueueName;

/// Why an operation on a queue failed.
#[derive(Debug, thiserror::Error)]
pub enum QueueError {
    /// The broker cannot be reached or did not answer in time. Trying again may help.
    #[error("{0}")]
    Unavailable(String),
    /// The broker refuses, and would refuse again: wrong password, missing permission, or a queue with other arguments.
    #[error("{0}")]
    Refused(String),
    /// The node of a cluster has no replica of a stream, and so cannot read it. Only an administrator can add one.
    #[error(
        "a node of the broker has no replica of the stream `{stream}`, and cannot serve the fleet. On each node that was added \
         later, run `rabbitmq-streams add_replica --vhost {virtual_host} NAME NODE` for the streams `_plans.settings` and `_runs`"
    )]
    NoReplica {
        /// The name of the stream.
        stream: String,
        /// The virtual host that it is in.
        virtual_host: String,
    },
    /// The run or one of its queues does not exist.
    #[error("{0}")]
    Unknown(String),
}

/// Returns a random id, which in practice no other call in any process returns.
pub fn unique_id() -> String {
    // Each `RandomState` has other random keys, so the hash of a constant is a random number.
    format!("{:016x}", RandomState::new().hash_one(0))
}

/// A set of queues, one for each [`QueueName`].
pub trait Queue: Clone + Send + Sync + 'static {
    /// Receives messages from one queue.
    type Consumer: Consumer;

    /// How long a record waits for another attempt.
    const RETRY_AFTER: Timer = timers::RETRY_DELAY;

    /// Publishes a message. After `Ok` the queue has stored it. After `Err` it may or may not have arrived, and
    /// publishing it again is safe.
    fn publish(&self, to: QueueName, message: &Message) -> impl Future<Output = Result<(), QueueError>> + Send;

    /// Publishes a message, and tries again until that succeeds or `stop` is cancelled.
    fn publish_with_retry(
        &self,
        to: QueueName,
        message: &Message,
        stop: &CancellationToken,
    ) -> impl Future<Output = Result<(), QueueError>> + Send;

    /// Starts to receive messages. The consumer holds at most `prefetch` messages that are not yet acknowledged or
    /// requeued.
    fn consume(&self, from: QueueName, prefetch: u16) -> Self::Consumer;
}

/// Receives messages from one queue.
pub trait Consumer: Send + 'static {
    /// Waits for the next delivery. Returns `None` only if the queue was closed on purpose and is empty, never after a
    /// lost connection. Cancelling the call loses nothing.
    fn next(&mut self) -> impl Future<Output = Option<Delivery>> + Send;

    /// When the message that [`Self::next`] would return has arrived in this process. `None` if no message waits here.
    fn waiting_since(&mut self) -> Option<Instant> {
        None
    }

    /// Stops receiving. Requeues messages that have arrived but were not returned by [`Self::next`]. Deliveries that
    /// were returned can still be acknowledged.
    fn retire(self) -> impl Future<Output = ()> + Send;
}

/// A received message.
pub struct Delivery {
    /// The message.
    pub message: Message,
    /// How many times it was delivered before without being acknowledged.
    pub delivery_count: u64,
    /// When it was published, by the clock of its publisher. `None` if that is not known.
    pub published: Option<SystemTime>,
    /// Tells the queue what became of the message.
    pub receipt: Box<dyn Receipt>,
}

/// A boxed future, which a trait needs in order to be used as `dyn`.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Tells the queue what became of one delivery. If it is dropped unused, or returns an error, the queue may deliver the
/// message again.
pub trait Receipt: Send + Sync {
    /// Whether the queue has taken the message back, as it does when a connection breaks. It then delivers it again.
    fn is_lost(&self) -> bool {
        false
    }

    /// Acknowledges the message: it is done.
    fn ack(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>>;

    /// Puts the message back into the queue.
    fn requeue(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>>;

    /// Moves the message to the queue of dead letters. This is for a message that cannot be matched to any item of the
    /// run.
    fn dead_letter(self: Box<Self>, reason: String) -> BoxFuture<'static, Result<(), QueueError>>;
}
