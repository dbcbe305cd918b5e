//! Lists the dead letters of a run.

use lapin::message::Delivery;
use serde::Serialize;

use super::{RabbitQueue, wire};
use crate::{QueueError, QueueName};

/// How many characters of a body are shown.
const SHOWN_CHARS: usize = 120;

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

impl RabbitQueue {
    /// Returns up to `limit` dead letters, the oldest first. They stay in their queue.
    pub async fn dead(&self, limit: usize) -> Result<Vec<DeadLetter>, QueueError> {
        let deliveries = self.read(QueueName::Dead, limit).await?;
        Ok(deliveries.iter().map(to_dead_letter).collect())
    }
}

fn to_dead_letter(delivery: &Delivery) -> DeadLetter {
    let Delivery { properties, data, .. } = delivery;
    let message = wire::message(properties, data.clone()).ok();
    let address = message.as_ref().map(|message| &message.address);

    // The body of a readable message is decompressed. Any other body is shown as it came.
    let body = message.as_ref().map_or(data, |message| &message.body);

    DeadLetter {
        reason: wire::dead_letter_reason(properties),
        record_type: properties.kind().as_ref().map(ToString::to_string),
        run_id: address.map(|address| address.run_id.0.clone()),
        shard: address.map(|address| address.shard),
        index: address.map(|address| address.index),
        bytes: data.len(),
        body: String::from_utf8_lossy(body).chars().take(SHOWN_CHARS).collect(),
    }
}
