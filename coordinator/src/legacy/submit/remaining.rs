//! Finds the items that a restarted `submit` has left. If the collector has changed, only the sink knows what is finished.

use std::{path::Path, time::Duration};

use queue::{
    QueueError, QueueName,
    rabbitmq::{RabbitQueue, caller::Caller},
};
use records::message::{Inventory, InventoryRequest, RunId, RunOpen};
use runtime::{error::Failure, log_throttle::LogThrottle};
use serde::Deserialize;

use super::cursor::Cursor;
use crate::items::resume::{Corpus, Items};

/// How often `submit` checks the sink's status and the length of the queues.
pub const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The first format whose sink replies to an [`InventoryRequest`].
const FORMAT_WITH_INVENTORY: u64 = 3;

/// The part of the run status that sinks of all versions publish.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct SinkProgress {
    run_id: Option<RunId>,
    format: u64,
    outcomes: u64,
    shards: Option<u64>,
    written: u64,
}

impl SinkProgress {
    /// What the sink of this run has published last. Empty if there is no such sink.
    pub async fn read(queue: &RabbitQueue, run_id: &RunId) -> Result<Self, QueueError> {
        let message = queue.peek(QueueName::Progress).await?;
        let progress = message.and_then(|message| serde_json::from_slice::<Self>(&message).ok());
        Ok(progress.filter(|progress| progress.run_id.as_ref() == Some(run_id)).unwrap_or_default())
    }

    /// Whether the last sink under this name has finished another run.
    pub async fn has_finished_another(queue: &RabbitQueue, run_id: &RunId) -> bool {
        let message = queue.peek(QueueName::Progress).await.ok().flatten().unwrap_or_default();
        serde_json::from_slice::<Self>(&message).is_ok_and(|it| it.is_finished() && it.run_id.as_ref() != Some(run_id))
    }

    /// Whether all samples are written.
    pub fn is_finished(&self) -> bool {
        self.shards == Some(self.written)
    }
}

/// Returns the items to publish, and moves the cursor to the first of them. With `again`, messages may have been lost.
/// Returns `None` if the sink finishes the run meanwhile.
pub async fn items(
    queue: &RabbitQueue,
    run: &RunOpen,
    corpus: &Corpus,
    cursor: &mut Cursor,
    state: &Path,
    again: bool,
) -> Result<Option<Items>, Failure> {
    loop {
        let start = cursor.numbered.as_ref().map_or(0, |numbered| numbered.start);
        let mut sealed = Vec::new();
        if start > 0 {
            let inventory = tokio::select! {
                inventory = inventory(queue, run, start / run.shard_size) => inventory?,
                _ = wait_for_sink(queue, run, None) => return Ok(None),
            };
            if inventory.first_shard * run.shard_size != start {
                cursor.restart_at(inventory.first_shard * run.shard_size);
            }
            sealed = inventory.items;
            runtime::print_note!("the sink has {} items of an earlier collector; submitting the others", sealed.len());
        }
        let sealed_items = sealed.len() as u64;
        if let Some(numbered) = cursor.numbered.clone() {
            if again {
                cursor.next = numbered.start;
            }
            let (next, corpus) = (cursor.next, corpus.clone());
            let items = tokio::task::spawn_blocking(move || numbered.items_from(next, &corpus, &sealed)).await??;
            if items.is_some() {
                return Ok(items);
            }
        }
        // Sealed shards drop late outcomes. Waiting for them avoids paying for their items twice.
        let outcomes = if again { 0 } else { sealed_items + cursor.next - start };
        if wait_for_sink(queue, run, Some(outcomes)).await.is_finished() {
            return Ok(None);
        }
        cursor.restart_at((cursor.end().div_ceil(run.shard_size) + 1) * run.shard_size);
        cursor.save(state)?;
    }
}

/// Waits until the sink has finished the run, or has this many outcomes and can say which.
async fn wait_for_sink(queue: &RabbitQueue, run: &RunOpen, outcomes: Option<u64>) -> SinkProgress {
    let log_throttle = LogThrottle::default();
    loop {
        let sink = SinkProgress::read(queue, &run.run_id).await.unwrap_or_default();
        if sink.is_finished() || sink.format >= FORMAT_WITH_INVENTORY && outcomes.is_some_and(|it| sink.outcomes >= it)
        {
            return sink;
        }
        if let Some(published) = outcomes.filter(|_| log_throttle.allows("waiting")) {
            tracing::warn!(
                published,
                finished = sink.outcomes,
                "another collector began this run; waiting until an upgraded sink has the items that it published \
                 (if they are lost, use --again)"
            );
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Has the sink seal its shards, and returns all their items.
async fn inventory(queue: &RabbitQueue, run: &RunOpen, first_shard: u64) -> Result<Inventory, Failure> {
    let caller = Caller::new(queue.clone(), QueueName::Outcomes);
    let mut all = Inventory { first_shard, items: Vec::new(), next_index: Some(0) };
    while let Some(from_index) = all.next_index {
        let request = InventoryRequest { run_id: run.run_id.clone(), first_shard, from_index };
        let page: Inventory = caller.call(&request).await?.decode()?;
        (all.first_shard, all.next_index) = (page.first_shard, page.next_index);
        all.items.extend(page.items);
    }
    Ok(all)
}
