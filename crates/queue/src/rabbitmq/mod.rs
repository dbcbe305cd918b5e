//! The queues of a fleet, implemented with RabbitMQ 3.10 to 4.x.
//!
//! - [`topology`]: the exchanges and the queues of a run
//! - [`connection`]: a connection that reconnects
//! - `error`: interprets errors by their AMQP reply codes
//! - `publisher`: publishes messages
//! - [`consumer`]: receives messages
//! - `messaging`: implements the `Queue` trait with these two
//! - [`wire`]: converts messages to AMQP properties and back
//! - [`announcements`]: the stream from which standing workers learn of runs
//! - [`ownership`]: gives a run one coordinator at a time
//! - [`run_list`]: the names of all runs that have queues. `stream` has what it shares with the announcements
//! - [`caller`]: sends requests to workers and receives the replies. [`guest`] makes and deletes the queues for that
//! - [`alarm`]: whether the broker blocks publishers
//! - [`inspect`]: functions for commands that inspect a run
//! - [`processes`]: what each process says about itself
//! - [`metrics`]: metrics of publishing and consuming
//!
//! lapin's own recovery of connections is off, because it can make a publish hang forever.
//!
//! A message is requeued by publishing it again, because some versions count a negative acknowledgement as a delivery.
//! A lock belongs to the connection that its holder works with, so lock and work end together.

pub mod alarm;
pub mod announcements;
pub mod caller;
pub mod connection;
pub mod consumer;
mod error;
pub mod guest;
pub mod inspect;
mod messaging;
pub mod metrics;
pub mod ownership;
pub mod processes;
pub(crate) mod publisher;
pub mod run_list;
mod settings;
mod stream;
pub mod topology;
pub mod wire;

use std::{
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicU64, AtomicUsize},
    },
    time::{Duration, Instant},
};

use lapin::{BasicProperties, Channel};
use runtime::{error::Failure, log_throttle::LogThrottle};
use tokio::sync::Mutex;

use self::{
    connection::{BrokerConnection, with_timeout, without_passwords},
    metrics::BrokerMetrics,
    publisher::Publisher,
    run_list::ListedRun,
    topology::Topology,
};
pub use self::{inspect::Depth, settings::BrokerSettings};
use super::{QueueError, QueueName, RETRY_PAUSE};

/// How long to wait for a lock that another connection holds. The broker needs a moment to notice that a process was
/// killed.
pub const LOCK_TIMEOUT: Duration = Duration::from_secs(8);
const NO_BROKER_YET: &str = "cannot use the broker yet; trying again";

/// The queues of one run on a broker. Clones share the connections.
#[derive(Clone)]
pub struct RabbitQueue {
    inner: Arc<Inner>,
}

struct Inner {
    amqp_url: String,
    listed: ListedRun,
    /// `None` for a process without a lock.
    locked_role: Option<LockedRole>,
    topology: Topology,
    publisher: Publisher,
    consume: BrokerConnection,
    /// For the queues of other parts, which may not exist. It is opened only in a run with parts.
    other_parts: BrokerConnection,
    /// How often it was used.
    other_part_reads: AtomicUsize,
    /// The channels of retired consumers. They stay open for a while, because some of their messages may
    /// still have to be acknowledged.
    retired: Mutex<Vec<Arc<Channel>>>,
    /// The unacknowledged messages. The metrics have those of all runs of the process together.
    held: HashMap<QueueName, AtomicU64>,
    metrics: BrokerMetrics,
    log_throttle: LogThrottle,
}

/// A role that only one process of a run can have at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockedRole {
    /// The process that publishes the items.
    Submit,
    /// The process that receives the outcomes.
    Sink,
}

impl LockedRole {
    /// The role's part of the lock's name.
    fn as_str(self) -> &'static str {
        match self {
            Self::Submit => "submit",
            Self::Sink => "sink",
        }
    }
}

impl RabbitQueue {
    /// Connects to the broker and declares the run's queues. Waits up to `startup_wait` seconds for the broker.
    pub async fn connect(settings: &BrokerSettings, role: &str) -> Result<Self, Failure> {
        Self::create(settings, role, None).await
    }

    /// Like [`Self::connect`], but fails with [`Failure::Usage`] if another process has the same role.
    pub async fn connect_with_lock(settings: &BrokerSettings, role: LockedRole) -> Result<Self, Failure> {
        let queue = Self::create(settings, role.as_str(), Some(role)).await?;
        if role == LockedRole::Sink && queue.has_owner().await? {
            let owner = queue.topology().queue(QueueName::Owner).to_string();
            return Err(connection_failure(settings, QueueError::Taken(owner)));
        }
        Ok(queue)
    }

    async fn create(settings: &BrokerSettings, role: &str, locked_role: Option<LockedRole>) -> Result<Self, Failure> {
        let topology = Topology::new(&settings.part_name()?);
        let queue = Self::connect_with(settings, role, topology, locked_role, BrokerMetrics::unregistered()?).await?;
        queue.add_to_list().await;
        Ok(queue)
    }

    /// Like [`Self::connect`], but fails if the run does not exist, instead of creating it.
    pub async fn connect_to_existing(settings: &BrokerSettings, role: &str) -> Result<Self, Failure> {
        let mut topology = Topology::new(&settings.part_name()?);
        topology.must_exist = true;
        Self::connect_with(settings, role, topology, None, BrokerMetrics::unregistered()?).await
    }

    pub(crate) async fn connect_with(
        settings: &BrokerSettings,
        role: &str,
        mut topology: Topology,
        locked_role: Option<LockedRole>,
        metrics: BrokerMetrics,
    ) -> Result<Self, Failure> {
        topology.may_be_unseen = role == "worker-exec";
        // The connection with which a role does its work also holds its lock.
        let connection = |purpose: &str, working_role: LockedRole| {
            let lock = (locked_role == Some(working_role)).then(|| topology.lock(role));
            BrokerConnection::new(&settings.amqp_url, format!("{role} {purpose}"), Some(topology.clone()), lock)
        };
        // The broker may block a connection that publishes. Acknowledgements need another one, so that they never wait.
        let (publish, consume) = (connection("publish", LockedRole::Submit)?, connection("consume", LockedRole::Sink)?);
        let first = if locked_role == Some(LockedRole::Submit) { &publish } else { &consume };
        let (begun, log_throttle) = (Instant::now(), LogThrottle::default());
        while let Err(error) = first.get_from_any_node().await {
            let timeout = match error {
                QueueError::Unavailable(_) => Duration::from_secs(settings.startup_wait),
                QueueError::Taken(_) => LOCK_TIMEOUT,
                QueueError::Refused(_) | QueueError::Unknown(_) | QueueError::NoReplica { .. } => Duration::ZERO,
            };
            if begun.elapsed() >= timeout {
                return Err(connection_failure(settings, error));
            }
            if log_throttle.allows("broker") {
                tracing::warn!(%error, "{NO_BROKER_YET}");
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        runtime::repeated_errors::end(NO_BROKER_YET);
        let other_parts =
            BrokerConnection::new(&settings.amqp_url, format!("{role} parts"), Some(topology.clone()), None)?;
        let publisher = Publisher::new(publish, topology.exchange_of(role));
        let (retired, log_throttle) = (Mutex::default(), LogThrottle::default());
        Ok(Self {
            inner: Arc::new(Inner {
                amqp_url: settings.amqp_url.clone(),
                listed: ListedRun::of(settings),
                locked_role,
                topology,
                publisher,
                consume,
                other_parts,
                other_part_reads: AtomicUsize::new(0),
                retired,
                held: QueueName::ALL.map(|name| (name, AtomicU64::new(0))).into(),
                metrics,
                log_throttle,
            }),
        })
    }

    /// Closes the connections after everything that was sent on them.
    pub async fn try_close(&self) -> Result<(), QueueError> {
        let Inner { publisher, consume, other_parts, .. } = &*self.inner;
        let (publish, consume, _) = tokio::join!(publisher.connection().close(), consume.close(), other_parts.close());
        publish.and(consume)
    }

    /// Like [`Self::try_close`], but a failure is only a warning.
    pub async fn close(&self) {
        // `submit` acknowledges nothing, and all that it has published is confirmed.
        if let Some(error) = self.try_close().await.err().filter(|_| self.inner.locked_role != Some(LockedRole::Submit))
        {
            tracing::warn!(%error, "could not acknowledge the last messages; the broker will deliver them again");
        }
    }

    /// Logs a problem with the broker, unless one was logged a moment ago. An outage affects every message and every
    /// consumer, but is worth one line.
    fn warn(&self, queue: QueueName, error: &dyn std::fmt::Display, consequence: &str) {
        if self.inner.log_throttle.allows("broker") {
            tracing::warn!(%queue, %error, "{consequence}");
        }
    }

    /// The metrics of publishing and consuming. The caller has to register them.
    pub fn metrics(&self) -> &BrokerMetrics {
        &self.inner.metrics
    }

    /// The exchanges and the queues of the run.
    pub fn topology(&self) -> &Topology {
        &self.inner.topology
    }

    /// Whether the process is connected to the broker. One of the connections is enough, because the other one may have
    /// nothing to do.
    pub fn is_connected(&self) -> bool {
        self.inner.consume.is_connected() || self.inner.publisher.connection().is_connected()
    }

    /// Opens a channel for calls that do not publish.
    pub(crate) async fn open_channel(&self) -> Result<Channel, QueueError> {
        with_timeout(self.inner.consume.get().await?.create_channel()).await
    }

    pub(crate) fn publisher(&self) -> &Publisher {
        &self.inner.publisher
    }

    pub(crate) async fn publish_bytes(
        &self,
        to: QueueName,
        body: &[u8],
        properties: BasicProperties,
    ) -> Result<(), QueueError> {
        let publish = self.inner.publisher.publish(self.topology().queue(to), true, body, properties);
        self.inner.metrics.observe(to, publish).await
    }
}

/// Checks whether the broker accepts a connection. Returns its URL without the password.
pub async fn reach(settings: &BrokerSettings) -> Result<String, Failure> {
    connection::reach(&settings.amqp_url).await?.map_err(|error| connection_failure(settings, error))?;
    Ok(without_passwords(&settings.amqp_url))
}

/// Whether the run or its part has queues.
pub async fn has_queues(settings: &BrokerSettings) -> Result<bool, Failure> {
    let mut topology = Topology::new(&settings.part_name()?);
    topology.must_exist = true;
    let broker = BrokerConnection::new(&settings.amqp_url, "status".into(), Some(topology), None)?;
    match broker.get_from_any_node().await {
        Ok(_) => Ok(broker.close().await.map(|()| true)?),
        Err(QueueError::Unknown(_)) => Ok(false),
        Err(error) => Err(connection_failure(settings, error)),
    }
}

/// Whether the deletion of the run or its part was cut short. Its exchange is deleted last.
pub async fn is_half_deleted(settings: &BrokerSettings) -> Result<bool, Failure> {
    if has_queues(settings).await? {
        return Ok(false);
    }
    let broker = BrokerConnection::new(&settings.amqp_url, "status".into(), None, None)?;
    let connection = broker.get_from_any_node().await?;
    let has_exchange = with_timeout(Topology::new(&settings.part_name()?).has_exchange(&connection)).await;
    let _ = broker.close().await; // it has sent nothing that counts
    Ok(has_exchange?)
}

/// Says which broker cannot be used, and which setting to change.
fn connection_failure(settings: &BrokerSettings, error: QueueError) -> Failure {
    let problem = match error {
        QueueError::Taken(_) => return Failure::Usage(error.to_string()),
        QueueError::Unknown(_) | QueueError::NoReplica { .. } => return Failure::Unavailable(error.to_string()),
        QueueError::Refused(_) => "the broker refuses the connection at",
        QueueError::Unavailable(_) => "no broker at",
    };
    let url = without_passwords(&settings.amqp_url);
    Failure::Unavailable(format!("{problem} {url} ({error}); set --amqp-url or AMQP_URL"))
}

impl From<QueueError> for Failure {
    fn from(error: QueueError) -> Self {
        Self::Other(error.into())
    }
}
