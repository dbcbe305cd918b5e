//! The loop of the sink. To drain the queue, the loop takes a batch of messages from the queue, saves them, and only
//! then acknowledges them.
//!
//! Complete shards are assembled meanwhile by a background thread, one shard at a time.
//!
//! A shard is complete once each of its items has an outcome.

use std::{mem, sync::atomic::Ordering, time::Duration};

use anyhow::Context;
use dataset::shard::ShardSummary;
use futures_util::future::join_all;
use queue::{Consumer, Delivery, Receipt};
use runtime::shutdown::CancellationToken;
use store::sink::{BATCH_SIZE, change::Change, shards::Shards, state::RunState};
use tokio::task::JoinSet;

use crate::progress::monitor::RunMonitor;

/// How long a batch that is not full waits for another message.
const BATCH_TIMEOUT: Duration = Duration::from_millis(20);

/// The sink takes no messages while this many complete shards wait to be written.
const MAX_COMPLETE_SHARDS: usize = 4;

/// The delay before a failed write is tried again.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Takes messages until the run is finished or the queue is closed.
///
/// `on_saved` gets the number of each item whose outcome is on disk. While the disk is full, this function waits. It
/// fails with the disk's error once `give_up` is cancelled.
pub async fn drain(
    mut shards: Shards,
    consumer: &mut impl Consumer,
    monitor: &RunMonitor,
    on_saved: impl Fn(u64),
    give_up: &CancellationToken,
) -> anyhow::Result<Shards> {
    let mut sink = SinkLoop { monitor, give_up, unsaved: Vec::new(), assembly: JoinSet::new() };

    // The first batch is empty, because an earlier process may have left a shard that is complete but not written.
    let mut next_batch = Some(Vec::new());
    while let Some(deliveries) = next_batch {
        let batch = sink.read_batch(deliveries, shards.state()).await;
        shards = sink.save_changes(shards).await?;
        batch.items.into_iter().for_each(&on_saved);
        sink.start_next_assembly(&shards);

        acknowledge(batch.accepted).await;

        monitor.update(&shards);
        if shards.is_run_finished() {
            return Ok(shards);
        }

        next_batch = sink.wait_for_work(consumer, shards.backlog()).await?;
    }

    sink.write_complete_shards(shards).await
}

/// What the loop keeps from one batch to the next.
struct SinkLoop<'a> {
    monitor: &'a RunMonitor,
    give_up: &'a CancellationToken,
    /// The changes that are not on disk yet, in order.
    unsaved: Vec<Change>,
    /// The task that writes the files of a shard. There is at most one.
    assembly: JoinSet<anyhow::Result<ShardSummary>>,
}

/// What remains to be done for a batch of messages once its changes are saved.
#[derive(Default)]
struct ReadBatch {
    /// The numbers of the items whose outcomes are in the batch.
    items: Vec<u64>,
    /// The messages to acknowledge.
    accepted: Vec<Box<dyn Receipt>>,
}

impl SinkLoop<'_> {
    /// Turns messages into unsaved changes. A message that does not belong to the run becomes a dead letter, and moves
    /// to a separate queue.
    async fn read_batch(&mut self, deliveries: Vec<Delivery>, state: &RunState) -> ReadBatch {
        let mut batch = ReadBatch::default();
        for Delivery { message, receipt, .. } in deliveries {
            let change = match Change::read(&message, state) {
                Ok(change) => change,
                Err(reason) => {
                    dead_letter(receipt, reason, self.monitor).await;
                    continue;
                }
            };

            if let Change::Outcome { index, .. } = change {
                batch.items.push(index);
            }
            self.unsaved.push(change);
            batch.accepted.push(receipt);
        }
        batch
    }

    /// Writes the unsaved changes to disk. Retries after a disk error until `give_up` is cancelled.
    async fn save_changes(&mut self, mut shards: Shards) -> anyhow::Result<Shards> {
        let mut changes = mem::take(&mut self.unsaved);
        loop {
            // The blocking thread owns the shards and the changes while it works, and then hands them back.
            let saving = tokio::task::spawn_blocking(move || {
                let result = shards.save(&changes);
                (shards, changes, result)
            });
            let result;
            (shards, changes, result) = saving.await.context("writing to disk")?;

            self.monitor.has_disk_failure.store(result.is_err(), Ordering::Relaxed);
            let Err(error) = result else { return Ok(shards) };
            if self.give_up.is_cancelled() || !is_disk_error(&error) {
                return Err(error);
            }

            self.monitor.metrics.disk_errors.inc();
            tracing::error!(
                error = format!("{error:#}"),
                folder = %shards.folder().path().display(),
                "cannot write to disk; trying again until it works, and acknowledging no messages until then"
            );
            tokio::select! {
                () = tokio::time::sleep(RETRY_DELAY) => {}
                () = self.give_up.cancelled() => {}
            }
        }
    }

    /// Begins to write the next complete shard in the background, unless a shard is being written already.
    fn start_next_assembly(&mut self, shards: &Shards) {
        if !self.assembly.is_empty() {
            return;
        }

        // An error in the preparation becomes the result of the task, so that it is handled like an error in the writing.
        if let Some(prepared) = shards.next_assembly().transpose() {
            self.assembly.spawn_blocking(|| {
                let write_shard = prepared?;
                write_shard()
            });
        }
    }

    /// Waits for the shard that is being written, if there is one, and adds the result to the unsaved changes.
    async fn wait_for_assembly(&mut self) -> anyhow::Result<()> {
        let Some(joined) = self.assembly.join_next().await else { return Ok(()) };

        let change = match joined? {
            Ok(summary) => Change::Assembled(Box::new(summary)),
            // The error is dropped, because `WriteComplete` makes `save_changes` write the shard again. If the error
            // repeats there, that method retries a disk error and returns any other.
            Err(_) => Change::WriteComplete,
        };
        self.unsaved.push(change);
        Ok(())
    }

    /// Waits for the next batch of messages. Returns `None` if the queue is closed.
    ///
    /// The batch is empty if the assembly of a shard ends first. `backlog` is the number of shards that wait to be written.
    async fn wait_for_work(
        &mut self,
        consumer: &mut impl Consumer,
        backlog: usize,
    ) -> anyhow::Result<Option<Vec<Delivery>>> {
        let is_assembling = !self.assembly.is_empty();
        tokio::select! {
            biased;
            result = self.wait_for_assembly(), if is_assembling => {
                result?;
                Ok(Some(Vec::new()))
            }
            delivery = consumer.next(), if backlog < MAX_COMPLETE_SHARDS => match delivery {
                Some(first) => Ok(Some(fill_batch(first, consumer).await)),
                None => Ok(None),
            },
        }
    }

    /// Writes all shards that are complete. This is the last step after the queue was closed.
    async fn write_complete_shards(&mut self, shards: Shards) -> anyhow::Result<Shards> {
        self.wait_for_assembly().await?;
        self.unsaved.push(Change::WriteComplete);

        let shards = self.save_changes(shards).await?;
        self.monitor.update(&shards);
        Ok(shards)
    }
}

/// Adds messages to the `first` one, until the batch is full or no message comes in time.
async fn fill_batch(first: Delivery, consumer: &mut impl Consumer) -> Vec<Delivery> {
    let mut batch = vec![first];
    while batch.len() < BATCH_SIZE {
        let Ok(Some(delivery)) = tokio::time::timeout(BATCH_TIMEOUT, consumer.next()).await else { break };
        batch.push(delivery);
    }
    batch
}

async fn acknowledge(receipts: Vec<Box<dyn Receipt>>) {
    let results = join_all(receipts.into_iter().map(Receipt::ack)).await;
    if let Some(error) = results.into_iter().find_map(Result::err) {
        tracing::warn!(%error, "could not acknowledge messages; they will come again and be dropped as duplicates");
    }
}

async fn dead_letter(receipt: Box<dyn Receipt>, reason: String, monitor: &RunMonitor) {
    monitor.metrics.dead_letters.inc();
    if let Err(error) = receipt.dead_letter(reason).await {
        tracing::warn!(%error, "could not move a message to the dead letters; it will come again");
    }
}

/// Whether the disk caused an error, for example by being full. Only such errors are worth a retry.
fn is_disk_error(error: &anyhow::Error) -> bool {
    error.chain().any(|cause| cause.is::<std::io::Error>() || cause.is::<parquet::errors::ParquetError>())
}
