//! Lists the runs that have queues. AMQP cannot list queues, so a stream gets an entry whenever the queues of a run are
//! made or deleted.
//!
//! The stream keeps about the last 25,000 runs. An entry is only a hint: the queues themselves say whether a run
//! exists.

use std::{collections::BTreeSet, time::Duration};

use futures_util::StreamExt as _;
use lapin::{BasicProperties, Connection, Consumer, message::Delivery, options::BasicAckOptions, types::AMQPValue};
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use super::{
    connection::{BrokerConnection, with_timeout},
    publisher::{IfUnroutable, Publisher},
    settings::BrokerSettings,
    stream,
};
use crate::QueueError;

/// The name of the stream. It cannot clash with the queue of a run, because no run's name begins with `_`.
const STREAM: &str = "_runs";
const MAX_STREAM_BYTES: i32 = 8 << 20;

/// How long a process tries to write an entry. It need not try longer, because a run works without an entry.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// The stream counts as empty if a new reader receives nothing for this long.
const EMPTY_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a reader waits for an entry that is known to exist.
const ENTRY_TIMEOUT: Duration = Duration::from_secs(30);

/// Near the end of the stream, the remaining entries come together. So a pause of this length means that all have come.
const SETTLING_TIME: Duration = Duration::from_millis(100);

/// The pause after a node had no replica of the stream. The replica of a restarted node may still be starting.
const REPLICA_PAUSE: Duration = Duration::from_millis(400);

/// A run, or one of its parts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ListedRun {
    /// The name of the whole run.
    pub run: String,
    /// The number of its parts.
    pub parts: u32,
    /// The number of this part, from 0.
    pub part: u32,
}

/// A message of the stream. The latest entry of a run is the one that counts.
#[derive(Serialize, Deserialize)]
struct RunListEntry {
    #[serde(flatten)]
    listed: ListedRun,
    has_queues: bool,
}

impl ListedRun {
    /// Returns the run, or the part of a run, that is selected in `settings`.
    pub fn of(settings: &BrokerSettings) -> Self {
        Self { run: settings.run.clone().unwrap_or_default(), parts: settings.parts, part: settings.part.unwrap_or(0) }
    }

    /// Returns the settings with which to reach this run's queues on the broker at `amqp_url`.
    pub fn on(&self, amqp_url: &str) -> BrokerSettings {
        BrokerSettings {
            parts: self.parts,
            part: Some(self.part),
            ..BrokerSettings::new(amqp_url.into(), &self.run, 0)
        }
    }

    /// Returns the command that deletes this run's queues.
    pub fn purge_command(&self) -> String {
        match self.parts {
            1 => format!("case2code purge --run {} --yes", self.run),
            parts => format!("case2code purge --run {} --parts {parts} --part {} --yes", self.run, self.part),
        }
    }
}

/// Records that the queues of a run were made. A failure is only logged.
pub(super) async fn add(amqp_url: &str, listed: &ListedRun) {
    record(amqp_url, RunListEntry { listed: listed.clone(), has_queues: true }).await;
}

/// Records that the queues of a run were deleted. A failure is only logged.
pub(super) async fn remove(amqp_url: &str, listed: &ListedRun) {
    record(amqp_url, RunListEntry { listed: listed.clone(), has_queues: false }).await;
}

async fn record(amqp_url: &str, entry: RunListEntry) {
    let Ok(written) = timeout(WRITE_TIMEOUT, write_entry(amqp_url, entry)).await else { return };
    if let Err(error) = written {
        tracing::debug!(%error, "cannot write to the list of runs");
    }
}

async fn write_entry(amqp_url: &str, entry: RunListEntry) -> Result<(), QueueError> {
    let body = serde_json::json!(entry).to_string();
    let publisher = Publisher::on_default_exchange(connection_to(amqp_url)?);

    let connection = publisher.connection().get_from_any_node().await?;
    stream::declare(&connection, STREAM, MAX_STREAM_BYTES).await?;
    publisher.publish(STREAM.into(), IfUnroutable::Drop, body.as_bytes(), BasicProperties::default()).await?;

    publisher.connection().close().await
}

/// Returns the runs whose queues were made, and not deleted since. If a node has no replica of the stream, the other
/// nodes are tried.
pub async fn read(amqp_url: &str) -> Result<Vec<ListedRun>, QueueError> {
    let broker = connection_to(amqp_url)?;
    let mut tries_left = broker.tries_for_all_nodes();

    loop {
        let result = read_from_node(&*broker.get_from_any_node().await?).await;
        // After this, the next connection goes to the next node.
        broker.close_unchecked().await;
        tries_left -= 1;

        match result {
            Ok(runs) => return Ok(runs.into_iter().collect()),
            Err(QueueError::NoReplica { .. }) if tries_left > 0 => sleep(REPLICA_PAUSE).await,
            Err(error) => return Err(error),
        }
    }
}

async fn read_from_node(connection: &Connection) -> Result<BTreeSet<ListedRun>, QueueError> {
    if !stream::exists(connection, STREAM).await? {
        return Ok(BTreeSet::new());
    }

    // A stream does not tell a reader where it ends. So a first consumer fetches one of the last entries, only to learn
    // its offset. A second consumer then reads from the start, and knows by that offset when it is near the end.
    let (_end_channel, mut last_entries) = stream::consume(connection, STREAM, "last").await?;
    let first_received = timeout(EMPTY_TIMEOUT, last_entries.next()).await.ok().flatten();
    let Some(Ok(entry_near_end)) = first_received else { return Ok(BTreeSet::new()) };

    let (_channel, mut all_entries) = stream::consume(connection, STREAM, "first").await?;
    replay(&mut all_entries, offset_of(&entry_near_end)).await
}

/// Applies the entries in their order. Reading ends once an entry at or after `offset_near_end` has arrived and no
/// further entry follows within `SETTLING_TIME`. Returns the runs that have queues.
async fn replay(entries: &mut Consumer, offset_near_end: Option<i64>) -> Result<BTreeSet<ListedRun>, QueueError> {
    let incomplete = || QueueError::Unavailable("the broker has not sent the whole list of runs".into());
    let mut runs = BTreeSet::new();
    let mut is_near_end = false;

    loop {
        let max_wait = if is_near_end { SETTLING_TIME } else { ENTRY_TIMEOUT };
        let Ok(next) = timeout(max_wait, entries.next()).await else {
            return if is_near_end { Ok(runs) } else { Err(incomplete()) };
        };
        let Some(Ok(delivery)) = next else { return Err(incomplete()) };

        with_timeout(delivery.acker.ack(BasicAckOptions::default())).await?;
        is_near_end = offset_of(&delivery) >= offset_near_end;

        // A process of another version may write something else. That is ignored.
        let Ok(entry) = serde_json::from_slice::<RunListEntry>(&delivery.data) else { continue };
        if entry.has_queues {
            runs.insert(entry.listed);
        } else {
            runs.remove(&entry.listed);
        }
    }
}

fn connection_to(amqp_url: &str) -> Result<BrokerConnection, QueueError> {
    BrokerConnection::new(amqp_url, "list of runs".into(), None).map_err(|error| QueueError::Refused(error.to_string()))
}

/// Returns the position of an entry in the stream.
fn offset_of(delivery: &Delivery) -> Option<i64> {
    match delivery.properties.headers().as_ref()?.inner().get("x-stream-offset")? {
        AMQPValue::LongLongInt(offset) => Some(*offset),
        _ => None,
    }
}
