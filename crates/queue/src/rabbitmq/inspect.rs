//! Looks into the queues of a run without removing their messages. The status of the run is also kept in a queue.
//!
//! AMQP has no way to just look at a message. So a reader takes messages, and never acknowledges them. Until it gives
//! them back, the broker shows these messages to no other process.

use std::{
    collections::BTreeMap,
    sync::atomic::Ordering,
    time::{Duration, UNIX_EPOCH},
};

use lapin::{
    BasicProperties,
    message::Delivery,
    options::{BasicGetOptions, QueueDeclareOptions},
    types::FieldTable,
};
use serde::Serialize;

use super::{RabbitQueue, connection::with_timeout};
use crate::{QueueError, QueueName};

/// The pauses before a queue that seems empty is read again.
const REREAD_PAUSES_MS: [u64; 3] = [20, 60, 120];

/// The length of a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Depth {
    /// Messages that wait for a consumer.
    pub ready: u32,
    /// Number of consumers.
    pub consumers: u32,
}

impl RabbitQueue {
    /// Returns the number of waiting messages and of consumers of a queue.
    pub async fn depth(&self, name: QueueName) -> Result<Depth, QueueError> {
        let channel = self.open_channel().await?;

        // A passive declaration creates nothing, and is answered with these numbers.
        let passive = QueueDeclareOptions { passive: true, ..QueueDeclareOptions::default() };
        let queue =
            with_timeout(channel.queue_declare(self.topology().queue(name), passive, FieldTable::default())).await?;

        with_timeout(channel.close(200, "done".into())).await?;
        Ok(Depth { ready: queue.message_count(), consumers: queue.consumer_count() })
    }

    /// Whether a `run --fleet` owns the run, or is waiting to own it.
    pub async fn has_owner(&self) -> Result<bool, QueueError> {
        Ok(self.depth(QueueName::Owner).await?.consumers > 0)
    }

    /// Returns how many records of this run the process has received and not yet acknowledged, by the name of their
    /// queue. Queues without such records are left out.
    pub fn held(&self) -> BTreeMap<String, u64> {
        let mut counts = BTreeMap::new();
        for (name, counter) in &self.shared.unacknowledged {
            let count = counter.load(Ordering::Relaxed);
            if name.holds_work() && count > 0 {
                counts.insert(name.to_string(), count);
            }
        }
        counts
    }

    /// Publishes the run status to the queue `.progress`, where it replaces the previous one.
    pub async fn tell(&self, run_status: &[u8]) -> Result<(), QueueError> {
        let now_unix_s = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        self.publish_bytes(QueueName::Progress, run_status, BasicProperties::default().with_timestamp(now_unix_s)).await
    }

    /// Returns the latest run status. With it comes the time at which it was published, in seconds since 1970, if the
    /// message has that time.
    pub async fn run_status(&self) -> Result<Option<(Vec<u8>, Option<u64>)>, QueueError> {
        let message = self.first_message(QueueName::Progress).await?;
        Ok(message.map(|message| (message.data, *message.properties.timestamp())))
    }

    /// Returns the first message of a queue. A queue that seems empty is read several times, because another process
    /// might be reading the queue's only message at that moment, which hides the message.
    async fn first_message(&self, name: QueueName) -> Result<Option<Delivery>, QueueError> {
        for pause_ms in REREAD_PAUSES_MS {
            if let Some(message) = self.read(name, 1).await?.pop() {
                return Ok(Some(message));
            }
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        }
        Ok(self.read(name, 1).await?.pop())
    }

    /// Returns up to `limit` messages of one of the run's queues. They stay in the queue.
    pub(crate) async fn read(&self, name: QueueName, limit: usize) -> Result<Vec<Delivery>, QueueError> {
        let channel = self.open_channel().await?;
        let mut messages = Vec::new();
        while messages.len() < limit {
            match with_timeout(channel.basic_get(self.topology().queue(name), BasicGetOptions::default())).await? {
                Some(message) => messages.push(message.delivery),
                None => break,
            }
        }

        // Closing the channel puts the messages back into the queue.
        with_timeout(channel.close(200, "done".into())).await?;
        Ok(messages)
    }
}
