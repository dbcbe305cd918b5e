//! The stream in which coordinators announce their runs. AMQP cannot list queues, and a stream shows each message to
//! every reader.

use std::{
    collections::BTreeMap,
    convert::Infallible,
    time::{Duration, Instant},
};

use futures_util::StreamExt as _;
use lapin::{BasicProperties, options::BasicAckOptions};
use records::fleet::Announcement;
use runtime::{error::Failure, log_throttle::LogThrottle};
use tokio::{sync::watch, time::timeout};

use super::{
    connection::{BrokerConnection, with_timeout},
    publisher::Publisher,
    stream,
};
use crate::{QueueError, RETRY_PAUSE};

/// No run's name begins with `_`. The broker's user for worker-exec may read names that end in `.settings`, and cannot
/// write to them.
const STREAM: &str = "_plans.settings";
const MAX_STREAM_BYTES: i32 = 32 << 20;
/// How often a run is announced.
pub const INTERVAL: Duration = Duration::from_secs(3);
/// How far a new reader looks back.
const LOOK_BACK: &str = "10s";
/// A run that is not announced for so long has lost its coordinator.
pub const MAX_SILENCE: Duration = Duration::from_secs(30);
/// A reader waits so long for further messages, which may say that a run has ended since.
const SETTLING_TIME: Duration = Duration::from_millis(100);
/// If messages keep coming, the reader passes on what it has heard this often.
const MAX_ROUND: Duration = Duration::from_millis(500);

/// The latest announcement of a run.
#[derive(Clone, Debug, PartialEq)]
pub struct LiveRun {
    /// What it says.
    pub announcement: Announcement,
    /// When it came.
    pub heard_at: Instant,
}

/// The live runs, by the names of their queues.
pub type LiveRuns = BTreeMap<String, LiveRun>;

/// The runs by their names and by whether they have a plan, each with the time since which it counts as silent.
type Heard = BTreeMap<(String, bool), (LiveRun, Instant)>;

/// A connection to the stream.
pub struct Announcements {
    publisher: Publisher,
    may_declare: bool,
    log_throttle: LogThrottle,
}

impl Announcements {
    /// Does not connect yet.
    pub fn new(amqp_url: &str, program: &str) -> Result<Self, Failure> {
        let connection = BrokerConnection::new(amqp_url, format!("{program} plans"), None, None)?;
        let publisher = Publisher::new(connection, "".into());
        Ok(Self { publisher, may_declare: program != "worker-exec", log_throttle: LogThrottle::default() })
    }

    /// Whether the connection is open now.
    pub fn is_connected(&self) -> bool {
        self.publisher.connection().is_connected()
    }

    /// Closes the connection. The next use opens it again.
    pub async fn close(&self) {
        let _ = self.publisher.connection().close().await; // nothing on it waits for an answer
    }

    /// Announces a run once. A failure is only logged, because the next announcement follows soon.
    pub async fn announce(&self, announcement: &Announcement) {
        let body = serde_json::json!(announcement).to_string();
        let announcing = async {
            let connection = self.publisher.connection().get_from_any_node().await?;
            stream::declare(&connection, STREAM, MAX_STREAM_BYTES).await?; // the broker may have lost it
            self.publisher.publish(STREAM.into(), false, body.as_bytes(), BasicProperties::default()).await
        };
        match announcing.await {
            Err(error) if announcement.plan.is_some() && self.log_throttle.allows("announce") => {
                tracing::warn!(%error, "cannot announce the run to the workers; trying again");
            }
            _ => {}
        }
    }

    /// Keeps `live` up to date.
    pub async fn keep_reading(&self, live: &watch::Sender<LiveRuns>) -> Infallible {
        let mut heard = Heard::new();
        loop {
            if let Err(error) = self.read(&mut heard, live).await {
                match error {
                    QueueError::NoReplica { .. } if self.log_throttle.allows("replica") => {
                        tracing::warn!(%error, "cannot read the plans of runs on this node; trying the others, if any");
                    }
                    QueueError::NoReplica { .. } => {}
                    _ if self.log_throttle.allows("read") => {
                        tracing::warn!(%error, "cannot read the plans of runs; waiting for the broker, or for its first run");
                    }
                    _ => {}
                }
                tokio::time::sleep(RETRY_PAUSE).await;
                self.close().await; // a channel that met no queue is lost for good
                // During an outage, silence says nothing about a coordinator.
                heard.values_mut().for_each(|(_, silent_since)| *silent_since = Instant::now());
            }
        }
    }

    /// Returns after a long silence, because the broker may have forgotten this reader.
    async fn read(&self, heard: &mut Heard, live: &watch::Sender<LiveRuns>) -> Result<(), QueueError> {
        let connection = self.publisher.connection().get_from_any_node().await?;
        if self.may_declare {
            stream::declare(&connection, STREAM, MAX_STREAM_BYTES).await?;
        }
        let (channel, mut deliveries) = stream::consume(&connection, STREAM, LOOK_BACK).await?;
        let mut last_delivery = Instant::now();
        while last_delivery.elapsed() < MAX_SILENCE / 2 {
            let round = Instant::now();
            while round.elapsed() < MAX_ROUND
                && let Ok(delivery) = timeout(SETTLING_TIME, deliveries.next()).await
            {
                let Some(Ok(delivery)) = delivery else {
                    return Err(QueueError::Unavailable("the broker has ended the stream".into()));
                };
                last_delivery = Instant::now();
                with_timeout(delivery.acker.ack(BasicAckOptions::default())).await?;
                match serde_json::from_slice::<Announcement>(&delivery.data) {
                    Ok(announcement) => {
                        let key = (announcement.name.clone(), announcement.plan.is_some());
                        heard.insert(key, (LiveRun { announcement, heard_at: last_delivery }, last_delivery));
                    }
                    Err(error) => tracing::warn!(%error, "cannot read the announcement of a run"),
                }
            }
            heard.retain(|_, (run, silent_since)| !run.announcement.has_ended && silent_since.elapsed() < MAX_SILENCE);
            // Of two announcements with one name, that with a plan comes last and wins.
            let runs: LiveRuns = heard.iter().map(|((name, _), (run, _))| (name.clone(), run.clone())).collect();
            if *live.borrow() != runs {
                live.send_replace(runs);
            }
        }
        with_timeout(channel.close(200, "idle".into())).await
    }
}

/// Says so if a node at these URLs cannot read the stream. Workers that know only that node see no run.
pub async fn missing_replica(amqp_url: &str) -> Option<QueueError> {
    let broker = BrokerConnection::new(amqp_url, "check of replicas".into(), None, None).ok()?;
    for _ in 0..broker.tries_for_all_nodes() {
        let connection = broker.get_from_any_node().await.ok()?;
        let refusal = stream::consume(&connection, STREAM, "next").await.err();
        let _ = broker.close().await; // it has sent nothing that counts
        if matches!(refusal, Some(QueueError::NoReplica { .. })) {
            return refusal;
        }
    }
    None
}
