//! The stream in which coordinators announce their runs. AMQP cannot list queues, and a stream shows each message to
//! every reader.

use std::{
    collections::BTreeMap,
    convert::Infallible,
    time::{Duration, Instant},
};

use futures_util::StreamExt as _;
use lapin::{
    BasicProperties, Connection,
    options::{BasicAckOptions, BasicConsumeOptions, BasicQosOptions, QueueDeclareOptions},
    types::{AMQPValue, FieldTable},
};
use records::fleet::Announcement;
use runtime::{error::Failure, log_throttle::LogThrottle};
use tokio::{sync::watch, time::timeout};

use super::{
    RabbitQueue,
    connection::{BrokerConnection, with_timeout},
    publisher::Publisher,
};
use crate::{QueueError, RETRY_PAUSE, legacy::claim};

/// No run's name begins with `_`. The broker's user for worker-exec may read names that end in `.settings`, and cannot
/// write to them.
const STREAM: &str = "_plans.settings";
const MAX_STREAM_BYTES: i32 = 32 << 20;
/// How often a run is announced.
pub const INTERVAL: Duration = Duration::from_secs(3);
/// How far a new reader looks back.
const LOOK_BACK: &str = "10s";
/// A run that is not announced for so long has lost its coordinator.
const MAX_SILENCE: Duration = Duration::from_secs(30);
/// A reader waits so long for further messages, which may say that a run has ended since.
const SETTLING_TIME: Duration = Duration::from_millis(100);

/// The live runs, by the names of their queues.
pub type LiveRuns = BTreeMap<String, Announcement>;

/// The latest announcements, by their names and by whether they have a plan.
type Heard = BTreeMap<(String, bool), (Announcement, Instant)>;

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
            declare(&*self.publisher.connection().get().await?).await?; // the broker may have lost it
            self.publisher.publish(STREAM.into(), false, body.as_bytes(), BasicProperties::default()).await
        };
        match announcing.await {
            Err(error) if announcement.plan.is_some() && self.log_throttle.allows("announce") => {
                tracing::warn!(%error, "cannot announce the run to the workers; trying again");
            }
            _ => {}
        }
    }

    /// Asks the standing worker-exec to answer the requests in these queues.
    pub async fn keep_inviting(self, queue: RabbitQueue) -> Infallible {
        let name = queue.topology().exchange().to_string();
        let announcement = Announcement { run: name.clone(), name, ..Announcement::default() };
        loop {
            // A run of `submit` has workers of its own.
            if matches!(claim::is_claimed(&queue).await, Ok(false)) {
                self.announce(&announcement).await;
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Keeps `live` up to date.
    pub async fn keep_reading(&self, live: &watch::Sender<LiveRuns>) -> Infallible {
        let mut heard = Heard::new();
        loop {
            if let Err(error) = self.read(&mut heard, live).await {
                if self.log_throttle.allows("read") {
                    tracing::warn!(%error, "cannot read the plans of runs; waiting for the broker, or for its first run");
                }
                tokio::time::sleep(RETRY_PAUSE).await;
                self.close().await; // a channel that met no queue is lost for good
                // During an outage, silence says nothing about a coordinator.
                heard.values_mut().for_each(|(_, heard_at)| *heard_at = Instant::now());
            }
        }
    }

    /// Returns after a long silence, because the broker may have forgotten this reader.
    async fn read(&self, heard: &mut Heard, live: &watch::Sender<LiveRuns>) -> Result<(), QueueError> {
        let connection = self.publisher.connection().get().await?;
        if self.may_declare {
            declare(&connection).await?;
        }
        let channel = with_timeout(connection.create_channel()).await?;
        with_timeout(channel.basic_qos(1_000, BasicQosOptions::default())).await?;
        let mut arguments = FieldTable::default();
        arguments.insert("x-stream-offset".into(), AMQPValue::LongString(LOOK_BACK.into()));
        let consuming = channel.basic_consume(STREAM.into(), "".into(), BasicConsumeOptions::default(), arguments);
        let mut deliveries = with_timeout(consuming).await?;
        let mut last_delivery = Instant::now();
        while last_delivery.elapsed() < MAX_SILENCE / 2 {
            let round = Instant::now();
            while round.elapsed() < RETRY_PAUSE
                && let Ok(delivery) = timeout(SETTLING_TIME, deliveries.next()).await
            {
                let Some(Ok(delivery)) = delivery else {
                    return Err(QueueError::Unavailable("the broker has ended the stream".into()));
                };
                last_delivery = Instant::now();
                with_timeout(delivery.acker.ack(BasicAckOptions::default())).await?;
                match serde_json::from_slice::<Announcement>(&delivery.data) {
                    Ok(run) => _ = heard.insert((run.name.clone(), run.plan.is_some()), (run, last_delivery)),
                    Err(error) => tracing::warn!(%error, "cannot read the announcement of a run"),
                }
            }
            heard.retain(|_, (run, heard_at)| !run.has_ended && heard_at.elapsed() < MAX_SILENCE);
            // Of two announcements with one name, that with a plan comes last and wins.
            let runs: LiveRuns = heard.values().map(|(run, _)| (run.name.clone(), run.clone())).collect();
            if *live.borrow() != runs {
                live.send_replace(runs);
            }
        }
        with_timeout(channel.close(200, "idle".into())).await
    }
}

async fn declare(connection: &Connection) -> Result<(), QueueError> {
    let channel = with_timeout(connection.create_channel()).await?;
    let mut arguments = FieldTable::default();
    arguments.insert("x-queue-type".into(), AMQPValue::LongString("stream".into()));
    arguments.insert("x-max-length-bytes".into(), AMQPValue::LongInt(MAX_STREAM_BYTES));
    arguments.insert("x-stream-max-segment-size-bytes".into(), AMQPValue::LongInt(MAX_STREAM_BYTES / 8));
    let durable = QueueDeclareOptions { durable: true, ..QueueDeclareOptions::default() };
    with_timeout(channel.queue_declare(STREAM.into(), durable, arguments)).await?;
    with_timeout(channel.close(200, "declared".into())).await
}
