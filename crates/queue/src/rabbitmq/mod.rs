//! The queues of a fleet, implemented with RabbitMQ 3.10 to 4.x. [`RabbitQueue`] stands for the queues of one run. Its
//! methods are spread over several of the modules below.
//!
//! Connecting:
//!
//! - `settings` and `urls`: which broker to use, and which run on it
//! - [`connection`]: a connection that reconnects
//! - `connect`: opens the connections of a [`RabbitQueue`]
//! - [`topology`]: the exchanges and the queues of a run. `compat` deletes those of older releases
//! - `lifecycle`: declares and deletes the queues of a run
//! - `error`: interprets errors by their AMQP reply codes
//!
//! Messages:
//!
//! - `publisher`: publishes messages
//! - [`consumer`]: receives messages, and `receipt` acknowledges them
//! - `messaging`: implements the `Queue` trait with the publisher and the consumer
//! - [`wire`]: converts messages to AMQP properties and back
//! - [`caller`]: sends requests to workers and receives the replies. [`guest`] makes and deletes the queues for that
//! - [`metrics`]: metrics of publishing and consuming
//!
//! Coordination:
//!
//! - [`announcements`]: the stream from which standing workers learn of runs
//! - [`run_list`]: the stream with the names of all runs that have queues
//! - `stream`: declares and reads these two streams
//! - [`ownership`]: gives a run one coordinator at a time
//!
//! Inspecting:
//!
//! - `probes`: whether a broker can be reached, and whether a run exists on it
//! - [`inspect`]: looks into queues without removing their messages
//! - [`dead_letters`]: lists the messages that no process could use
//! - [`processes`]: the status of each process
//! - [`alarm`]: whether the broker blocks publishers
//!
//! The AMQP library, lapin, can recover connections by itself. That feature is disabled, because it can make a call to
//! publish hang for ever.

pub mod alarm;
pub mod announcements;
pub mod caller;
mod compat;
mod connect;
pub mod connection;
pub mod consumer;
pub mod dead_letters;
mod error;
pub mod guest;
pub mod inspect;
mod lifecycle;
mod messaging;
pub mod metrics;
pub mod ownership;
mod probes;
pub mod processes;
pub(crate) mod publisher;
mod receipt;
pub mod run_list;
mod settings;
mod stream;
pub mod topology;
mod urls;
pub mod wire;

use std::{
    collections::HashMap,
    sync::{Arc, atomic::AtomicU64},
};

use lapin::{BasicProperties, Channel};
use runtime::{error::Failure, log_throttle::LogThrottle};
use tokio::sync::Mutex;

use self::{
    connection::{BrokerConnection, with_timeout},
    metrics::BrokerMetrics,
    publisher::{IfUnroutable, Publisher},
    run_list::ListedRun,
    topology::Topology,
};
pub use self::{
    inspect::Depth,
    probes::{has_queues, is_half_deleted, reach},
    settings::{BrokerAddress, BrokerSettings},
};
use super::{QueueError, QueueName};

/// The queues of one run on a broker. Clones share the connections.
#[derive(Clone)]
pub struct RabbitQueue {
    shared: Arc<SharedQueueState>,
}

/// What the clones of a [`RabbitQueue`] share.
struct SharedQueueState {
    amqp_url: String,
    /// This run's entry in the broker's list of runs.
    listed: ListedRun,
    topology: Topology,
    /// Has the connection for publishing.
    publisher: Publisher,
    /// The connection for everything except publishing.
    consume_connection: BrokerConnection,
    /// The channels of retired consumers. They stay open for a while, because some of their messages may still have to
    /// be acknowledged.
    retired_channels: Mutex<Vec<Arc<Channel>>>,
    /// How many messages of each queue are received and not yet acknowledged. The metrics cannot tell that, because
    /// they add up all runs of the process.
    unacknowledged: HashMap<QueueName, AtomicU64>,
    metrics: BrokerMetrics,
    log_throttle: LogThrottle,
}

impl RabbitQueue {
    /// Closes the connections once the broker has received everything that was sent on them.
    pub async fn try_close(&self) -> Result<(), QueueError> {
        let SharedQueueState { publisher, consume_connection, .. } = &*self.shared;
        let (publish_closed, consume_closed) = tokio::join!(publisher.connection().close(), consume_connection.close());

        publish_closed.and(consume_closed)
    }

    /// Like [`Self::try_close`], but a failure is only a warning.
    pub async fn close(&self) {
        if let Err(error) = self.try_close().await {
            tracing::warn!(%error, "could not acknowledge the last messages; the broker will deliver them again");
        }
    }

    /// Logs a problem with the broker, unless one was logged a moment ago. An outage affects every message and every
    /// consumer, but is worth one line.
    fn warn(&self, queue: QueueName, error: &dyn std::fmt::Display, consequence: &str) {
        if self.shared.log_throttle.allows("broker") {
            tracing::warn!(%queue, %error, "{consequence}");
        }
    }

    /// The metrics of publishing and consuming. The caller has to register them.
    pub fn metrics(&self) -> &BrokerMetrics {
        &self.shared.metrics
    }

    /// The exchanges and the queues of the run.
    pub fn topology(&self) -> &Topology {
        &self.shared.topology
    }

    /// Whether the process is connected to the broker. One of the connections is enough, because the other one may have
    /// nothing to do.
    pub fn is_connected(&self) -> bool {
        self.shared.consume_connection.is_connected() || self.shared.publisher.connection().is_connected()
    }

    /// Opens a channel for calls that do not publish.
    pub(crate) async fn open_channel(&self) -> Result<Channel, QueueError> {
        with_timeout(self.shared.consume_connection.get().await?.create_channel()).await
    }

    pub(crate) fn publisher(&self) -> &Publisher {
        &self.shared.publisher
    }

    /// Publishes a message that is encoded already, and counts it in the metrics.
    pub(crate) async fn publish_bytes(
        &self,
        to: QueueName,
        body: &[u8],
        properties: BasicProperties,
    ) -> Result<(), QueueError> {
        let publish = self.shared.publisher.publish(self.topology().queue(to), IfUnroutable::Fail, body, properties);
        self.shared.metrics.observe(to, publish).await
    }
}

impl From<QueueError> for Failure {
    fn from(error: QueueError) -> Self {
        Self::Other(error.into())
    }
}
