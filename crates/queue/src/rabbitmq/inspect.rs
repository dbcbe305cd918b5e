//! Functions for commands that inspect a run: reading messages without removing them, checking locks, deleting queues.

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use lapin::{
    BasicProperties, Channel,
    message::{BasicGetMessage, Delivery},
    options::{BasicGetOptions, QueueDeclareOptions},
    types::{FieldTable, ShortString},
};
use records::message::Message;
use serde::Serialize;

use super::{
    RabbitQueue,
    connection::{BrokerConnection, with_timeout},
    error::reply_code,
    run_list::{self, ListedRun},
    topology::Topology,
    wire,
};
use crate::{QueueError, QueueName};

/// The length of a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Depth {
    /// Messages that wait for a consumer.
    pub ready: u32,
    /// Number of consumers.
    pub consumers: u32,
}

/// A message of the queue `.dead`.
#[derive(Clone, Debug, Serialize)]
pub struct DeadLetter {
    /// Why it became a dead letter.
    pub reason: String,
    /// The record type that it names, if any.
    pub record_type: Option<String>,
    /// The run that it belongs to, if it says so.
    pub run_id: Option<String>,
    /// The shard that it belongs to, if it says so.
    pub shard: Option<u64>,
    /// The item that it belongs to, if it says so.
    pub index: Option<u64>,
    /// Length of the body in bytes.
    pub bytes: usize,
    /// The beginning of the body.
    pub body: String,
}

/// How many characters of a body are shown.
const SHOWN_CHARS: usize = 120;

/// A connection has 2,047 channel numbers, and lapin takes them in turn. A number whose channel has met a missing queue
/// never works again. So the connection for other parts is renewed before a number comes up a second time.
const READS_PER_CONNECTION: usize = 1_000;

impl RabbitQueue {
    /// Returns the number of waiting messages and of consumers of a queue.
    pub async fn depth(&self, name: QueueName) -> Result<Depth, QueueError> {
        let channel = self.open_channel().await?;
        let passive = QueueDeclareOptions { passive: true, ..QueueDeclareOptions::default() };
        let queue = channel.queue_declare(self.topology().queue(name), passive, FieldTable::default());
        let unless_missing = async {
            match queue.await {
                Err(error) if name.may_be_missing() && reply_code(&error) == Some(404) => Ok(None),
                queue => queue.map(Some),
            }
        };
        let Some(queue) = with_timeout(unless_missing).await? else { return Ok(Depth { ready: 0, consumers: 0 }) };
        with_timeout(channel.close(200, "done".into())).await?;
        Ok(Depth { ready: queue.message_count(), consumers: queue.consumer_count() })
    }

    /// The messages of this run that this process has received and not yet acknowledged, by queue.
    pub fn held(&self) -> BTreeMap<String, u64> {
        let count = |(name, count): (&QueueName, &AtomicU64)| (name.to_string(), count.load(Ordering::Relaxed));
        let of_work = self.inner.held.iter().filter(|(name, _)| name.holds_work());
        of_work.map(count).filter(|(_, count)| *count > 0).collect()
    }

    /// Returns the body of the first message in a queue. The message stays there.
    pub async fn peek(&self, name: QueueName) -> Result<Option<Vec<u8>>, QueueError> {
        Ok(self.first(name).await?.map(|message| message.data))
    }

    /// A message is hidden while another process reads it. So an empty queue is read again.
    async fn first(&self, name: QueueName) -> Result<Option<Delivery>, QueueError> {
        for pause_ms in [20, 60, 120] {
            if let Some(message) = self.read(name, 1).await?.pop() {
                return Ok(Some(message));
            }
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        }
        Ok(self.read(name, 1).await?.pop())
    }

    /// Returns up to `limit` dead letters, the oldest first. They stay in their queue.
    pub async fn dead(&self, limit: usize) -> Result<Vec<DeadLetter>, QueueError> {
        Ok(self.read(QueueName::Dead, limit).await?.into_iter().map(to_dead_letter).collect())
    }

    pub(crate) async fn read(&self, name: QueueName, limit: usize) -> Result<Vec<Delivery>, QueueError> {
        Ok(self.read_queue(self.topology().queue(name), limit).await?.into_iter().map(|it| it.delivery).collect())
    }

    pub(crate) async fn read_queue(&self, name: ShortString, limit: usize) -> Result<Vec<BasicGetMessage>, QueueError> {
        read_and_close(self.open_channel().await?, name, limit).await
    }

    /// Returns the message with which `submit` has reserved this name of a run or part. `None` if it has not yet.
    ///
    /// # Errors
    /// It has no queues, because it has not begun or is finished. That does not disturb the work of this process.
    pub async fn claim_of(&self, part_name: &str) -> Result<Option<Vec<u8>>, QueueError> {
        let connection = &self.inner.other_parts;
        if self.inner.other_part_reads.fetch_add(1, Ordering::Relaxed).is_multiple_of(READS_PER_CONNECTION) {
            connection.close().await?;
        }
        let channel = with_timeout(connection.get().await?.create_channel()).await?;
        let mut messages = read_and_close(channel, Topology::new(part_name).queue(QueueName::Run), 1).await?;
        Ok(messages.pop().map(|message| message.delivery.data))
    }

    /// Publishes the run status to the queue `.progress`, where it replaces the previous one.
    pub async fn tell(&self, run_status: &[u8]) -> Result<(), QueueError> {
        let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        self.publish_bytes(QueueName::Progress, run_status, BasicProperties::default().with_timestamp(now)).await
    }

    /// Returns the latest run status, and when it was published, in seconds since 1970, if it says so.
    pub async fn run_status(&self) -> Result<Option<(Vec<u8>, Option<u64>)>, QueueError> {
        Ok(self.first(QueueName::Progress).await?.map(|message| (message.data, *message.properties.timestamp())))
    }

    /// Whether a `run --fleet` owns the run, or waits to.
    pub async fn has_owner(&self) -> Result<bool, QueueError> {
        Ok(self.depth(QueueName::Owner).await?.consumers > 0)
    }

    /// Whether a process holds the lock of `role` (`submit` or `sink`). `run --fleet` of 0.8.0 holds that of the sink.
    pub async fn is_locked(&self, role: &str) -> Result<bool, QueueError> {
        // A channel that meets no queue is lost for good, so it must not be one of a connection that works.
        let broker = BrokerConnection::new(&self.inner.amqp_url, "locks".into(), None, None);
        let broker = broker.map_err(|error| QueueError::Refused(error.to_string()))?;
        let channel = with_timeout(broker.get_from_any_node().await?.create_channel()).await?;
        let is_locked = self.is_locked_on(&channel, role).await;
        let _ = broker.close().await; // it has sent nothing that counts
        is_locked
    }

    async fn is_locked_on(&self, channel: &Channel, role: &str) -> Result<bool, QueueError> {
        let passive = QueueDeclareOptions { passive: true, ..QueueDeclareOptions::default() };
        let name = self.topology().lock(role).into();
        match channel.queue_declare(name, passive, FieldTable::default()).await {
            Ok(_) => Ok(true),
            Err(error) => match reply_code(&error) {
                Some(404) => Ok(false), // not found
                Some(405) => Ok(true),  // locked
                _ => Err(QueueError::Unavailable(error.to_string())),
            },
        }
    }

    /// Declares the run's exchanges, queues and bindings again. Those that exist stay as they are.
    pub async fn declare(&self) -> Result<(), QueueError> {
        let connection = self.inner.consume.get().await?;
        with_timeout(self.topology().declare(&connection)).await
    }

    /// Deletes the run's exchanges and queues with all messages.
    pub async fn delete(&self) -> Result<(), QueueError> {
        let channel = self.open_channel().await?;
        with_timeout(self.topology().delete(&channel)).await?;
        run_list::record(&self.inner.amqp_url, self.listed(), false).await;
        Ok(())
    }

    /// The name of the run and the number of its part.
    pub fn listed(&self) -> &ListedRun {
        &self.inner.listed
    }

    /// Lets `status` find the run.
    pub async fn add_to_list(&self) {
        run_list::record(&self.inner.amqp_url, self.listed(), true).await;
    }
}

pub(crate) async fn read_and_close(
    channel: Channel,
    name: ShortString,
    limit: usize,
) -> Result<Vec<BasicGetMessage>, QueueError> {
    let mut messages = Vec::new();
    let get = || with_timeout(channel.basic_get(name.clone(), BasicGetOptions::default()));
    while messages.len() < limit
        && let Some(message) = get().await?
    {
        messages.push(message);
    }
    // Unacknowledged messages go back to the queue when the channel closes.
    with_timeout(channel.close(200, "done".into())).await?;
    Ok(messages)
}

fn to_dead_letter(Delivery { properties, data, .. }: Delivery) -> DeadLetter {
    let (bytes, message) = (data.len(), wire::message(&properties, data.clone()).ok());
    let body =
        String::from_utf8_lossy(message.as_ref().map_or(&data, |it| &it.body)).chars().take(SHOWN_CHARS).collect();
    let address = message.map(|Message { address, .. }| address);
    DeadLetter {
        reason: wire::reason(&properties),
        record_type: properties.kind().as_ref().map(ToString::to_string),
        run_id: address.as_ref().map(|address| address.run_id.0.clone()),
        shard: address.as_ref().map(|address| address.shard),
        index: address.as_ref().map(|address| address.index),
        bytes,
        body,
    }
}
