//! A connection to the broker that is opened when it is first needed and opened again after it breaks.

use std::{
    io,
    sync::{
        Arc, LazyLock,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use lapin::{Connection, ConnectionProperties, options::QueueDeclareOptions, types::FieldTable, uri::AMQPUri};
use runtime::error::Failure;
use tokio::{
    runtime::{Builder, Runtime},
    sync::Mutex,
};
use tokio_util::task::AbortOnDropHandle;

use super::{
    error::{reply_code, to_queue_error},
    topology::Topology,
};
use crate::{BoxFuture, QueueError};

/// How long to wait for the broker's answer to a call.
const BROKER_TIMEOUT: Duration = Duration::from_secs(30);

/// How long to wait until the broker accepts a connection.
const CONNECT_TIMEOUT_MS: u64 = 10_000;

/// Interval of heartbeats. A connection counts as lost after two missed heartbeats.
const HEARTBEAT_S: u16 = 15;

const TRIES_BEHIND_BALANCER: usize = 8;

/// The node that this process has last reached. A new connection tries it first, so a lost node costs no further timeouts.
static LAST_REACHED: AtomicUsize = AtomicUsize::new(0);

/// One connection, which reconnects when needed.
pub struct BrokerConnection {
    /// The nodes of the cluster, as listed in `--amqp-url`.
    nodes: Vec<AMQPUri>,
    /// Counts attempts to connect. Each attempt uses the next node.
    attempts: AtomicUsize,
    name: String,
    /// `None` if the connection belongs to no run.
    topology: Option<Topology>,
    /// The lock that this connection has to hold, if any.
    lock: Option<String>,
    current: Mutex<Option<Arc<Connection>>>,
}

impl BrokerConnection {
    /// Prepares a connection without opening it. It can only be opened if the `lock` is free.
    pub fn new(urls: &str, name: String, topology: Option<Topology>, lock: Option<String>) -> Result<Self, Failure> {
        let nodes = parse_urls(urls)?;
        let attempts = AtomicUsize::new(LAST_REACHED.load(Ordering::Relaxed));
        Ok(Self { nodes, attempts, name, topology, lock, current: Mutex::default() })
    }

    /// Returns the open connection. If there is none, tries once to connect to the next node of the cluster and to
    /// declare the run's queues. After the first connection, all errors are [`QueueError::Unavailable`].
    ///
    /// The future is boxed. Otherwise, lapin would be compiled again in each crate that awaits it.
    pub fn get(&self) -> BoxFuture<'_, Result<Arc<Connection>, QueueError>> {
        Box::pin(async {
            let mut current = self.current.lock().await;
            if let Some(connection) = current.as_ref().filter(|connection| connection.status().connected()) {
                return Ok(Arc::clone(connection));
            }
            match self.connect().await {
                Ok(connection) => {
                    if current.is_some() {
                        tracing::info!(connection = self.name, "connected to the broker again");
                    }
                    Ok(Arc::clone(current.insert(Arc::new(connection))))
                }
                Err(error) if current.is_some() => Err(QueueError::Unavailable(error.to_string())),
                Err(error) => Err(error),
            }
        })
    }

    /// Like [`Self::get`], but tries each node once.
    pub async fn get_from_any_node(&self) -> Result<Arc<Connection>, QueueError> {
        for _ in 1..self.nodes.len() {
            match self.get().await {
                Err(QueueError::Unavailable(_)) => {}
                result => return result,
            }
        }
        self.get().await
    }

    /// How many new connections it takes to try each node. One URL may lead to a load balancer, which chooses by chance.
    pub fn tries_for_all_nodes(&self) -> usize {
        self.nodes.len().max(TRIES_BEHIND_BALANCER)
    }

    /// Closes the connection after everything that was sent on it. If this fails, the broker may have missed the last
    /// messages.
    pub async fn close(&self) -> Result<(), QueueError> {
        match self.current.lock().await.take().filter(|connection| connection.status().connected()) {
            Some(connection) => with_timeout(connection.close(200, "done".into())).await,
            None => Ok(()),
        }
    }

    /// Whether the connection is open now.
    pub fn is_connected(&self) -> bool {
        // It is locked while it is being opened.
        self.current.try_lock().is_ok_and(|current| current.as_ref().is_some_and(|open| open.status().connected()))
    }

    async fn connect(&self) -> Result<Connection, QueueError> {
        let node = self.attempts.fetch_add(1, Ordering::SeqCst) % self.nodes.len();
        let properties = ConnectionProperties::default().with_connection_name(self.name.as_str().into());
        let connect = async {
            let connection = open(self.nodes[node].clone(), properties).await?;
            LAST_REACHED.store(node, Ordering::Relaxed);
            if let Some(topology) = &self.topology {
                topology.declare(&connection).await?;
            }
            if let Some(lock) = &self.lock {
                // A lock is an exclusive queue, which the broker deletes together with the connection. The process does
                // its work on the same connection, so it never works without the lock.
                let exclusive = QueueDeclareOptions { exclusive: true, ..QueueDeclareOptions::default() };
                let channel = connection.create_channel().await?;
                channel.queue_declare(lock.as_str().into(), exclusive, FieldTable::default()).await?;
                channel.close(200, "locked".into()).await?;
            }
            Ok(connection)
        };
        let error: lapin::Error = match tokio::time::timeout(BROKER_TIMEOUT, connect).await {
            Ok(Ok(connection)) => return Ok(connection),
            Ok(Err(error)) => error,
            Err(_) => return Err(QueueError::Unavailable("no answer in time".into())),
        };
        // If the run need not exist, 404 means that a node is down or that the run's queues do not exist yet.
        Err(match reply_code(&error) {
            Some(404) if let Some(topology) = self.topology.as_ref().filter(|topology| topology.must_exist) => {
                QueueError::Unknown(format!(
                    "there is no run `{}` on this broker; check --run and --parts. If not all parts have begun, choose one with --part. `case2code status` lists the runs",
                    topology.exchange()
                ))
            }
            Some(404) => QueueError::Unavailable(format!("{error}; if the run has begun, check --run and --parts")),
            Some(405) => QueueError::Taken(self.lock.clone().unwrap_or_default()),
            _ => to_queue_error(&error),
        })
    }
}

/// Opens a connection on a runtime that never ends. lapin has a thread for each connection, which panics if it uses a
/// runtime that is shutting down.
async fn open(node: AMQPUri, properties: ConnectionProperties) -> lapin::Result<Connection> {
    static RUNTIME: LazyLock<io::Result<Runtime>> =
        LazyLock::new(|| Builder::new_multi_thread().worker_threads(1).thread_name("amqp").enable_all().build());
    let runtime = RUNTIME.as_ref().map_err(|error| io::Error::new(error.kind(), error.to_string()))?;
    AbortOnDropHandle::new(runtime.spawn(Connection::connect_uri(node, properties))).await.map_err(io::Error::other)?
}

/// Checks whether at least one node accepts a connection. The outer error is about an invalid URL.
pub async fn reach(urls: &str) -> Result<Result<(), QueueError>, Failure> {
    let mut last = Ok(());
    for node in parse_urls(urls)? {
        let connect = open(node, ConnectionProperties::default());
        last = match tokio::time::timeout(Duration::from_secs(5), connect).await {
            Ok(Ok(connection)) => return Ok(with_timeout(connection.close(200, "done".into())).await),
            Ok(Err(error)) => Err(to_queue_error(&error)),
            Err(_) => Err(QueueError::Unavailable("no answer in time".into())),
        };
    }
    Ok(last)
}

/// Gives up a connection on which something is wrong. The next one declares missing queues again, and may use another
/// node.
pub async fn abandon(connection: &Connection) {
    // The broker's answer does not matter.
    let _ = tokio::time::timeout(Duration::from_secs(1), connection.close(200, "reconnecting".into())).await;
}

/// Waits for the broker's answer to a call, but not for ever.
pub async fn with_timeout<T>(call: impl Future<Output = lapin::Result<T>>) -> Result<T, QueueError> {
    match tokio::time::timeout(BROKER_TIMEOUT, call).await {
        Ok(answer) => answer.map_err(|error| QueueError::Unavailable(error.to_string())),
        Err(_) => Err(QueueError::Unavailable(format!("no answer within {} s", BROKER_TIMEOUT.as_secs()))),
    }
}

/// Splits a comma-separated list of URLs. Only a comma before a new `amqp` URL separates, because a password may
/// contain commas.
fn split_urls(urls: &str) -> impl Iterator<Item = String> {
    urls.split(",amqp").enumerate().map(|(k, url)| if k == 0 { url.to_owned() } else { format!("amqp{url}") })
}

fn parse_urls(urls: &str) -> Result<Vec<AMQPUri>, Failure> {
    let parse = |url: String| {
        // `amqp://a@b/c:d@host` is a valid URL, but its host is `b`. The user has forgotten to encode the first @.
        let after_host = url.split_once("://").and_then(|(_, rest)| rest.split_once('/'));
        let parsed = match after_host {
            Some((_, path)) if path.contains('@') => Err("there is an @ after the host".to_owned()),
            _ => url.parse::<AMQPUri>(),
        };
        let mut uri = parsed.map_err(|error| {
            let hint =
                "in user and password, write %2F for /, %40 for @, %3A for :, %23 for #, %3F for ? and %25 for %";
            Failure::Usage(format!("--amqp-url {}: {error} ({hint})", without_passwords(&url)))
        })?;
        if uri.vhost.is_empty() {
            uri.vhost = "/".into(); // most clients take amqp://host/ for the default virtual host
        }
        uri.query.heartbeat.get_or_insert(HEARTBEAT_S);
        uri.query.connection_timeout.get_or_insert(CONNECT_TIMEOUT_MS);
        Ok(uri)
    };
    split_urls(urls).map(parse).collect()
}

/// Removes user names and passwords from a list of URLs, so that it can be shown.
pub fn without_passwords(urls: &str) -> String {
    let shown = split_urls(urls).map(|url| match (url.split_once("://"), url.rsplit_once('@')) {
        (Some((scheme, _)), Some((_, host))) => format!("{scheme}://{host}"),
        _ => url,
    });
    shown.collect::<Vec<_>>().join(",")
}
