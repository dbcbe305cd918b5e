//! The names of the runs that have queues. AMQP cannot list queues, so a stream records when they are made and deleted.
//!
//! The stream keeps about the last 25,000 runs. An entry is only a hint: the queues themselves say whether a run exists.

use std::{collections::BTreeMap, time::Duration};

use futures_util::StreamExt as _;
use lapin::{BasicProperties, Connection, message::Delivery, options::BasicAckOptions, types::AMQPValue};
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use super::{
    connection::{BrokerConnection, with_timeout},
    publisher::Publisher,
    settings::BrokerSettings,
    stream,
};
use crate::QueueError;

/// No run's name begins with `_`.
const STREAM: &str = "_runs";
const MAX_STREAM_BYTES: i32 = 8 << 20;
/// No process waits longer for an entry, because a run works without one.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// The stream is empty if nothing comes for so long.
const FIRST_TIMEOUT: Duration = Duration::from_secs(5);
/// The last entries come together.
const SETTLING_TIME: Duration = Duration::from_millis(100);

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

#[derive(Serialize, Deserialize)]
struct Entry {
    #[serde(flatten)]
    listed: ListedRun,
    has_queues: bool,
}

impl ListedRun {
    /// The run or part that these settings name.
    pub fn of(settings: &BrokerSettings) -> Self {
        Self { run: settings.run.clone().unwrap_or_default(), parts: settings.parts, part: settings.part.unwrap_or(0) }
    }

    /// The settings for its queues on this broker.
    pub fn on(&self, amqp_url: &str) -> BrokerSettings {
        BrokerSettings {
            parts: self.parts,
            part: Some(self.part),
            ..BrokerSettings::new(amqp_url.into(), &self.run, 0)
        }
    }

    /// The command that deletes its queues.
    pub fn purge_command(&self) -> String {
        match self.parts {
            1 => format!("case2code purge --run {} --yes", self.run),
            parts => format!("case2code purge --run {} --parts {parts} --part {} --yes", self.run, self.part),
        }
    }
}

fn connection_to(amqp_url: &str) -> Result<BrokerConnection, QueueError> {
    BrokerConnection::new(amqp_url, "list of runs".into(), None, None).map_err(|it| QueueError::Refused(it.to_string()))
}

/// Records that a run's queues were made or deleted. A failure is only logged.
pub(super) async fn record(amqp_url: &str, listed: &ListedRun, has_queues: bool) {
    let body = serde_json::json!(Entry { listed: listed.clone(), has_queues }).to_string();
    let writing = async {
        let publisher = Publisher::new(connection_to(amqp_url)?, "".into());
        stream::declare(&*publisher.connection().get_from_any_node().await?, STREAM, MAX_STREAM_BYTES).await?;
        publisher.publish(STREAM.into(), false, body.as_bytes(), BasicProperties::default()).await?;
        publisher.connection().close().await
    };
    if let Ok(Err(error)) = timeout(WRITE_TIMEOUT, writing).await {
        tracing::debug!(%error, "cannot write to the list of runs");
    }
}

/// The runs whose queues were made, and not deleted since.
pub async fn read(amqp_url: &str) -> Result<Vec<ListedRun>, QueueError> {
    let broker = connection_to(amqp_url)?;
    let mut tries_left = broker.tries_for_all_nodes();
    let entries = loop {
        let entries = read_entries(&*broker.get_from_any_node().await?).await;
        let _ = broker.close().await; // it has sent nothing that counts
        tries_left -= 1;
        if tries_left == 0 || !matches!(entries, Err(QueueError::NoReplica { .. })) {
            break entries;
        }
        sleep(SETTLING_TIME * 4).await; // the replica of a restarted node may still be starting
    };
    Ok(entries?.into_iter().filter(|(_, has_queues)| *has_queues).map(|(listed, _)| listed).collect())
}

async fn read_entries(connection: &Connection) -> Result<BTreeMap<ListedRun, bool>, QueueError> {
    let mut entries = BTreeMap::new();
    if !stream::exists(connection, STREAM).await? {
        return Ok(entries);
    }
    // A stream does not say where it ends. Its last entries do.
    let (_channel, mut last_entries) = stream::consume(connection, STREAM, "last").await?;
    let Ok(Some(Ok(near_end))) = timeout(FIRST_TIMEOUT, last_entries.next()).await else { return Ok(entries) };
    let (_channel, mut all_entries) = stream::consume(connection, STREAM, "first").await?;
    let mut is_near_end = false;
    loop {
        let patience = if is_near_end { SETTLING_TIME } else { 6 * FIRST_TIMEOUT };
        let delivery = match timeout(patience, all_entries.next()).await {
            Ok(Some(Ok(delivery))) => delivery,
            Err(_) if is_near_end => return Ok(entries),
            _ => return Err(QueueError::Unavailable("the broker has not sent the whole list of runs".into())),
        };
        with_timeout(delivery.acker.ack(BasicAckOptions::default())).await?;
        is_near_end = offset_of(&delivery) >= offset_of(&near_end);
        // A process of another version may write something else. That is ignored.
        if let Ok(Entry { listed, has_queues }) = serde_json::from_slice(&delivery.data) {
            entries.insert(listed, has_queues);
        }
    }
}

fn offset_of(delivery: &Delivery) -> Option<i64> {
    match delivery.properties.headers().as_ref()?.inner().get("x-stream-offset")? {
        AMQPValue::LongLongInt(offset) => Some(*offset),
        _ => None,
    }
}
