//! A connection to the broker that is opened when it is first needed and opened again after it breaks.

use std::{
    io,
    sync::{
        Arc, LazyLock,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use lapin::{Connection, ConnectionProperties, uri::AMQPUri};
use runtime::{error::Failure, timers};
use tokio::{
    runtime::{Builder, Runtime},
    sync::Mutex,
    time::timeout,
};
use tokio_util::task::AbortOnDropHandle;

use super::{
    error::{NOT_FOUND, PRECONDITION_FAILED, reply_code, to_queue_error},
    topology::Topology,
    urls::parse_urls,
};
use crate::{BoxFuture, QueueError};

/// How long [`reach_any_node`] waits for each node.
const REACH_TIMEOUT: Duration = Duration::from_secs(5);

/// A load balancer chooses a node at random. This many connections are assumed to be enough to reach each of its nodes
/// at least once.
const TRIES_BEHIND_BALANCER: usize = 8;

/// The index of the node that this process has last reached. A new connection tries that node first, so a lost node
/// costs no further timeouts.
static LAST_REACHED_NODE: AtomicUsize = AtomicUsize::new(0);

/// One connection, which reconnects when needed.
pub struct BrokerConnection {
    /// The nodes of the cluster, as listed in `--amqp-url`.
    nodes: Vec<AMQPUri>,
    /// The index of the node for the next attempt to connect, modulo the number of nodes. Each attempt increases it.
    next_node: AtomicUsize,
    /// The name under which the broker shows the connection.
    name: String,
    /// The queues that are declared each time the connection is opened. `None` if the connection belongs to no run.
    topology: Option<Topology>,
    /// The connection that was opened last, which may have broken since. `None` at first, and after [`Self::close`].
    current: Mutex<Option<Arc<Connection>>>,
}

impl BrokerConnection {
    /// Prepares a connection without opening it.
    pub fn new(urls: &str, name: String, topology: Option<Topology>) -> Result<Self, Failure> {
        let nodes = parse_urls(urls)?;
        let next_node = AtomicUsize::new(LAST_REACHED_NODE.load(Ordering::Relaxed));
        Ok(Self { nodes, next_node, name, topology, current: Mutex::default() })
    }

    /// Returns the open connection. If there is none, tries once to connect to the next node of the cluster and to
    /// declare the run's queues. When a broken connection is being replaced, all errors are
    /// [`QueueError::Unavailable`].
    ///
    /// The future is boxed so that lapin is not compiled again in each crate that awaits it.
    pub fn get(&self) -> BoxFuture<'_, Result<Arc<Connection>, QueueError>> {
        Box::pin(async {
            let mut current = self.current.lock().await;
            if let Some(connection) = &*current
                && is_open(connection)
            {
                return Ok(Arc::clone(connection));
            }

            let is_reconnecting = current.is_some();
            let connection = match self.connect_to_next_node().await {
                Ok(connection) => Arc::new(connection),
                Err(error) if is_reconnecting => return Err(QueueError::Unavailable(error.to_string())),
                Err(error) => return Err(error),
            };

            if is_reconnecting {
                tracing::info!(connection = self.name, "connected to the broker again");
            }
            *current = Some(Arc::clone(&connection));
            Ok(connection)
        })
    }

    /// Like [`Self::get`], but tries each node once.
    pub async fn get_from_any_node(&self) -> Result<Arc<Connection>, QueueError> {
        for _ in 1..self.nodes.len() {
            match self.get().await {
                Err(QueueError::Unavailable(_)) => continue,
                result => return result,
            }
        }
        // The result of the last node is returned, whatever it is.
        self.get().await
    }

    /// Returns how many new connections it takes to try each node. That may be more than there are URLs, because a URL
    /// may lead to a load balancer, which chooses a node at random.
    pub fn tries_for_all_nodes(&self) -> usize {
        self.nodes.len().max(TRIES_BEHIND_BALANCER)
    }

    /// Closes the connection once the broker has received everything that was sent on it. If this fails, the broker may
    /// have missed the last messages.
    pub async fn close(&self) -> Result<(), QueueError> {
        // The mutex `current` stays locked until the connection is closed, so that no new one is opened meanwhile.
        let mut current = self.current.lock().await;
        match current.take() {
            Some(connection) if is_open(&connection) => with_timeout(connection.close(200, "done".into())).await,
            _ => Ok(()),
        }
    }

    /// Like [`Self::close`], but ignores a failure. This is for a connection on which nothing can get lost.
    pub(crate) async fn close_unchecked(&self) {
        let _ = self.close().await;
    }

    /// Whether the connection is open now.
    pub fn is_connected(&self) -> bool {
        // `current` is locked while the connection is being opened.
        let Ok(current) = self.current.try_lock() else { return false };
        current.as_deref().is_some_and(is_open)
    }

    async fn connect_to_next_node(&self) -> Result<Connection, QueueError> {
        let node_index = self.next_node.fetch_add(1, Ordering::SeqCst) % self.nodes.len();

        match timeout(timers::BROKER_TIMEOUT.get(), self.open_and_prepare(node_index)).await {
            Ok(result) => result.map_err(|error| self.explain(&error)),
            Err(_timeout) => Err(QueueError::Unavailable("no answer in time".into())),
        }
    }

    /// Opens a connection to a node, and declares the run's queues.
    async fn open_and_prepare(&self, node_index: usize) -> lapin::Result<Connection> {
        let properties = ConnectionProperties::default().with_connection_name(self.name.as_str().into());
        let connection = open(self.nodes[node_index].clone(), properties).await?;
        LAST_REACHED_NODE.store(node_index, Ordering::Relaxed);

        if let Some(topology) = &self.topology {
            topology.declare(&connection).await?;
        }
        Ok(connection)
    }

    /// Says what an error of [`Self::open_and_prepare`] means.
    fn explain(&self, error: &lapin::Error) -> QueueError {
        match reply_code(error) {
            Some(NOT_FOUND) => match &self.topology {
                Some(topology) if topology.must_exist => QueueError::Unknown(format!(
                    "there is no run `{}` on this broker; check --run and --parts. If not all parts have begun, choose one with --part. `case2code status` lists the runs",
                    topology.exchange()
                )),
                // A node is down, or the run's queues do not exist yet.
                _ => QueueError::Unavailable(format!("{error}; if the run has begun, check --run and --parts")),
            },
            Some(PRECONDITION_FAILED) => QueueError::Refused(format!(
                "the run's queues exist with other arguments; delete them with `case2code purge`, or choose another --run: {error}"
            )),
            _ => to_queue_error(error),
        }
    }
}

fn is_open(connection: &Connection) -> bool {
    connection.status().connected()
}

/// Opens a connection on a runtime that never ends. lapin has a thread for each connection, which panics if it uses a
/// runtime that is shutting down.
async fn open(node: AMQPUri, properties: ConnectionProperties) -> lapin::Result<Connection> {
    static RUNTIME: LazyLock<io::Result<Runtime>> =
        LazyLock::new(|| Builder::new_multi_thread().worker_threads(1).thread_name("amqp").enable_all().build());
    let runtime = RUNTIME.as_ref().map_err(|error| io::Error::new(error.kind(), error.to_string()))?;

    let connecting = AbortOnDropHandle::new(runtime.spawn(Connection::connect_uri(node, properties)));
    connecting.await.map_err(io::Error::other)?
}

/// Checks whether at least one of the nodes accepts a connection. If none does, returns the error of the last node.
pub(super) async fn reach_any_node(nodes: Vec<AMQPUri>) -> Result<(), QueueError> {
    let mut last_result = Ok(());
    for node in nodes {
        last_result = match timeout(REACH_TIMEOUT, open(node, ConnectionProperties::default())).await {
            Ok(Ok(connection)) => return with_timeout(connection.close(200, "done".into())).await,
            Ok(Err(error)) => Err(to_queue_error(&error)),
            Err(_timeout) => Err(QueueError::Unavailable("no answer in time".into())),
        };
    }
    last_result
}

/// Gives up a connection on which something is wrong. The connection that replaces it declares missing queues again,
/// and may use another node.
pub async fn abandon(connection: &Connection) {
    // The broker's answer does not matter.
    let _ = timeout(Duration::from_secs(1), connection.close(200, "reconnecting".into())).await;
}

/// Waits for the broker's answer to a call, but not for ever. Every error becomes [`QueueError::Unavailable`].
pub async fn with_timeout<T>(call: impl Future<Output = lapin::Result<T>>) -> Result<T, QueueError> {
    let answer = answer_in_time(call).await?;
    answer.map_err(|error| QueueError::Unavailable(error.to_string()))
}

/// Like [`with_timeout`], but fails only if the broker does not answer in time. The caller gets the answer as it is.
pub(super) async fn answer_in_time<T>(call: impl Future<Output = T>) -> Result<T, QueueError> {
    let answer = timeout(timers::BROKER_TIMEOUT.get(), call).await;
    answer.map_err(|_timeout| {
        QueueError::Unavailable(format!("no answer within {} s", timers::BROKER_TIMEOUT.get().as_secs()))
    })
}
