//! Opens the connections of a [`RabbitQueue`].

use std::{
    sync::{Arc, atomic::AtomicU64},
    time::{Duration, Instant},
};

use runtime::{error::Failure, log_throttle::LogThrottle, timers};
use tokio::sync::Mutex;

use super::{
    RabbitQueue, SharedQueueState,
    connection::BrokerConnection,
    error::connection_failure,
    locks::{LOCK_TIMEOUT, LockedRole},
    metrics::BrokerMetrics,
    other_parts::OtherParts,
    publisher::Publisher,
    run_list::ListedRun,
    settings::BrokerSettings,
    topology::Topology,
};
use crate::{QueueError, QueueName};

const NO_BROKER_YET: &str = "cannot use the broker yet; trying again";

impl RabbitQueue {
    /// Connects to the broker and declares the run's queues. Waits up to `startup_wait` seconds for the broker. `role`
    /// is the name of the program or command, such as `worker-llm`.
    pub async fn connect(settings: &BrokerSettings, role: &str) -> Result<Self, Failure> {
        Self::connect_and_list(settings, role, None).await
    }

    /// Like [`Self::connect`], but fails with [`Failure::Usage`] if another process has the same role.
    pub async fn connect_with_lock(settings: &BrokerSettings, role: LockedRole) -> Result<Self, Failure> {
        let queue = Self::connect_and_list(settings, role.as_str(), Some(role)).await?;

        // The sink must be the only reader of the outcomes, and a `run --fleet` reads them too. That command does not
        // take the sink's lock, so it is detected as the owner of the run instead.
        if role == LockedRole::Sink && queue.has_owner().await? {
            let owner_queue = queue.topology().queue(QueueName::Owner).to_string();
            return Err(connection_failure(settings, QueueError::Taken(owner_queue)));
        }
        Ok(queue)
    }

    /// Like [`Self::connect`], but fails if the run does not exist, instead of creating it.
    pub async fn connect_to_existing(settings: &BrokerSettings, role: &str) -> Result<Self, Failure> {
        let mut topology = Topology::new(&settings.part_name()?);
        topology.must_exist = true;

        Self::connect_with(settings, role, topology, None, BrokerMetrics::unregistered()?).await
    }

    /// Connects, and adds the run to the broker's list of runs.
    async fn connect_and_list(
        settings: &BrokerSettings,
        role: &str,
        locked_role: Option<LockedRole>,
    ) -> Result<Self, Failure> {
        let topology = Topology::new(&settings.part_name()?);
        let queue = Self::connect_with(settings, role, topology, locked_role, BrokerMetrics::unregistered()?).await?;

        queue.add_to_list().await;
        Ok(queue)
    }

    /// Prepares all connections, and opens one of them. The others are opened when they are first used.
    pub(crate) async fn connect_with(
        settings: &BrokerSettings,
        role: &str,
        mut topology: Topology,
        locked_role: Option<LockedRole>,
        metrics: BrokerMetrics,
    ) -> Result<Self, Failure> {
        // The broker's user for worker-exec may lack the right to check whether the queues exist.
        topology.may_be_unseen = role == "worker-exec";
        let prepare_connection = |purpose: &str, holds_lock: bool| {
            let lock = if holds_lock { Some(topology.lock(role)) } else { None };
            BrokerConnection::new(&settings.amqp_url, format!("{role} {purpose}"), Some(topology.clone()), lock)
        };

        // The broker may block a connection that publishes. Acknowledgements use another connection, so that they never
        // wait. A program holds its lock on the connection that does its main work: the publishing one for `submit`,
        // and the consuming one for the sink.
        let is_submit = locked_role == Some(LockedRole::Submit);
        let is_sink = locked_role == Some(LockedRole::Sink);
        let publish_connection = prepare_connection("publish", is_submit)?;
        let consume_connection = prepare_connection("consume", is_sink)?;

        let working_connection = if is_submit { &publish_connection } else { &consume_connection };
        open_at_startup(working_connection, settings).await?;

        let other_parts = OtherParts::new(prepare_connection("parts", false)?);
        let shared = SharedQueueState {
            amqp_url: settings.amqp_url.clone(),
            listed: ListedRun::of(settings),
            locked_role,
            publisher: Publisher::new(publish_connection, topology.exchange_of(role)),
            topology,
            consume_connection,
            other_parts,
            retired_channels: Mutex::default(),
            unacknowledged: QueueName::ALL.map(|name| (name, AtomicU64::new(0))).into(),
            metrics,
            log_throttle: LogThrottle::default(),
        };
        Ok(Self { shared: Arc::new(shared) })
    }
}

/// Opens a connection. Tries again for a while if the broker is not there yet, or if another process holds the lock.
async fn open_at_startup(connection: &BrokerConnection, settings: &BrokerSettings) -> Result<(), Failure> {
    let started = Instant::now();
    let log_throttle = LogThrottle::default();

    while let Err(error) = connection.get_from_any_node().await {
        let max_wait = match error {
            QueueError::Unavailable(_) => Duration::from_secs(settings.startup_wait),
            QueueError::Taken(_) => LOCK_TIMEOUT,
            QueueError::Refused(_) | QueueError::Unknown(_) | QueueError::NoReplica { .. } => Duration::ZERO,
        };
        if started.elapsed() >= max_wait {
            return Err(connection_failure(settings, error));
        }

        if log_throttle.allows("broker") {
            tracing::warn!(%error, "{NO_BROKER_YET}");
        }
        tokio::time::sleep(timers::RETRY_PAUSE.get()).await;
    }

    runtime::repeated_errors::end(NO_BROKER_YET);
    Ok(())
}
