//! Reads how far the sink is, from the status that it publishes on the broker.

use queue::{QueueError, QueueName, rabbitmq::RabbitQueue};
use records::message::RunId;
use serde::Deserialize;

/// The first format whose sink replies to a request for its inventory.
const FORMAT_WITH_INVENTORY: u64 = 3;

/// The part of the run status that sinks of all versions publish.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct SinkProgress {
    run_id: Option<RunId>,
    format: u64,
    /// The number of items that the sink has finished.
    pub outcomes: u64,
    /// The number of shards of the run. `None` until all items are submitted.
    shards: Option<u64>,
    /// The number of written shards.
    written: u64,
}

impl SinkProgress {
    /// Returns what the sink of this run has published last, or the default if there is no such sink.
    pub async fn read(queue: &RabbitQueue, run_id: &RunId) -> Result<Self, QueueError> {
        match Self::read_of_any_run(queue).await? {
            Some(progress) if progress.is_of(run_id) => Ok(progress),
            _ => Ok(Self::default()),
        }
    }

    /// Whether the last sink under this name has finished a run other than `run_id`.
    pub async fn has_finished_another(queue: &RabbitQueue, run_id: &RunId) -> bool {
        let Ok(Some(progress)) = Self::read_of_any_run(queue).await else { return false };
        progress.is_finished() && !progress.is_of(run_id)
    }

    async fn read_of_any_run(queue: &RabbitQueue) -> Result<Option<Self>, QueueError> {
        let message = queue.peek(QueueName::Progress).await?;
        Ok(message.and_then(|message| serde_json::from_slice(&message).ok()))
    }

    fn is_of(&self, run_id: &RunId) -> bool {
        self.run_id.as_ref() == Some(run_id)
    }

    /// Whether all samples are written.
    pub fn is_finished(&self) -> bool {
        self.shards == Some(self.written)
    }

    /// Whether the sink is new enough to say which items it has finished.
    pub fn can_list_items(&self) -> bool {
        self.format >= FORMAT_WITH_INVENTORY
    }
}
