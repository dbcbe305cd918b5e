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
    metrics::BrokerMetrics,
    publisher::Publisher,
    run_list::ListedRun,
    settings::{BrokerAddress, BrokerSettings},
    topology::Topology,
};
use crate::{QueueError, QueueName};

const NO_BROKER_YET: &str = "cannot use the broker yet; trying again";

impl RabbitQueue {
    /// Connects to the broker, declares the run's queues, and adds the run to the broker's list of runs. Waits up to
    /// `startup_wait` seconds for the broker. `role` is the name of the program or command, such as `worker-llm`.
    pub async fn connect(settings: &BrokerSettings, role: &str) -> Result<Self, Failure> {
        let topology = Topology::new(&settings.part_name()?);
        let queue = Self::connect_with(settings, role, topology, BrokerMetrics::unregistered()?).await?;

        queue.add_to_list().await;
        Ok(queue)
    }

    /// Like [`Self::connect`], but fails if the run does not exist, instead of creating it.
    pub async fn connect_to_existing(settings: &BrokerSettings, role: &str) -> Result<Self, Failure> {
        let mut topology = Topology::new(&settings.part_name()?);
        topology.must_exist = true;

        Self::connect_with(settings, role, topology, BrokerMetrics::unregistered()?).await
    }

    /// Like [`Self::connect`], but neither declares nor checks any queue. This is for a run that has only some of them.
    pub async fn connect_to_remains(settings: &BrokerSettings, role: &str) -> Result<Self, Failure> {
        let mut topology = Topology::new(&settings.part_name()?);
        topology.is_unchecked = true;

        Self::connect_with(settings, role, topology, BrokerMetrics::unregistered()?).await
    }

    /// Prepares all connections, and opens one of them. The others are opened when they are first used.
    pub(crate) async fn connect_with(
        settings: &BrokerSettings,
        role: &str,
        mut topology: Topology,
        metrics: BrokerMetrics,
    ) -> Result<Self, Failure> {
        // The broker's user for worker-exec may lack the right to check whether the queues exist.
        topology.may_be_unseen = role == "worker-exec";
        let prepare_connection = |purpose: &str| {
            BrokerConnection::new(&settings.address.amqp_url, format!("{role} {purpose}"), Some(topology.clone()))
        };

        // The broker may block a connection that publishes. Acknowledgements use another connection, so that they never
        // wait.
        let publish_connection = prepare_connection("publish")?;
        let consume_connection = prepare_connection("consume")?;
        open_at_startup(&consume_connection, &settings.address).await?;

        let shared = SharedQueueState {
            amqp_url: settings.address.amqp_url.clone(),
            listed: ListedRun::of(settings),
            publisher: Publisher::new(publish_connection, topology.exchange_of(role)),
            topology,
            consume_connection,
            retired_channels: Mutex::default(),
            unacknowledged: QueueName::ALL.map(|name| (name, AtomicU64::new(0))).into(),
            metrics,
            log_throttle: LogThrottle::default(),
        };
        Ok(Self { shared: Arc::new(shared) })
    }
}

/// Opens a connection. Tries again for a while if the broker is not there yet.
async fn open_at_startup(connection: &BrokerConnection, broker: &BrokerAddress) -> Result<(), Failure> {
    let started = Instant::now();
    let log_throttle = LogThrottle::default();

    while let Err(error) = connection.get_from_any_node().await {
        let max_wait = match error {
            QueueError::Unavailable(_) => Duration::from_secs(broker.startup_wait),
            QueueError::Refused(_) | QueueError::Unknown(_) | QueueError::NoReplica { .. } => Duration::ZERO,
        };
        if started.elapsed() >= max_wait {
            return Err(connection_failure(broker, error));
        }

        if log_throttle.allows("broker") {
            tracing::warn!(%error, "{NO_BROKER_YET}");
        }
        tokio::time::sleep(timers::RETRY_PAUSE.get()).await;
    }

    runtime::repeated_errors::end(NO_BROKER_YET);
    Ok(())
}
