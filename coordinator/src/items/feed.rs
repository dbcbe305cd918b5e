//! Publishes collected items to the queues, grouped into shards. Both `run` and `submit` use it.

use std::ops::Range;

use collect::Item;
use futures_util::{StreamExt, TryStreamExt, stream};
use queue::{Queue, QueueName};
use records::{
    MessageBody,
    derive::Seed,
    message::{Address, Message, RunClosed, RunOpen, ShardClosed},
    review::Submitted,
    variants::{SwitchQuestion, SwitchRequest},
};
use runtime::{error::Failure, manifest::Identity, shutdown::CancellationToken};
use tokio::sync::mpsc;

use super::resume::Items;
use crate::sharding::Sharding;

/// Number of items that are collected and published together.
pub const CHUNK_SIZE: usize = 256;

/// A run that began in an older format has no columns for reviews, so it gets none.
const FIRST_FORMAT_WITH_REVIEWS: u64 = 4;
/// An older run has no column that could mark a mended function.
const FIRST_FORMAT_WITH_MENDING: u64 = 9;

/// Collects items on their own thread, so that parsing does not block other tasks.
pub fn collect_chunks(mut collector: Items) -> mpsc::Receiver<Result<Vec<Item>, Failure>> {
    let (sender, receiver) = mpsc::channel(4);
    tokio::task::spawn_blocking(move || {
        loop {
            let (mut items, mut failure) = (Vec::with_capacity(CHUNK_SIZE), None);
            for item in collector.by_ref().take(CHUNK_SIZE) {
                match item {
                    Ok(item) => items.push(item),
                    Err(error) => failure = Some(error),
                }
            }
            let is_last = items.len() < CHUNK_SIZE;
            // Sending fails if the run was stopped.
            let is_sent = sender.blocking_send(Ok(items)).is_ok();
            if let Some(failure) = failure {
                let _ = sender.blocking_send(Err(failure));
            }
            if is_last || !is_sent {
                return;
            }
        }
    });
    receiver
}

/// Publishes items: functions to the workers, and rejections to the sink. After an error it is safe to publish them again.
pub async fn publish_chunk<Q: Queue>(
    queue: &Q,
    run: &RunOpen,
    chunk: Vec<Item>,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    let identity = Identity::from_json(&run.identity, "the run")?;
    let reviewable = identity.first_format >= FIRST_FORMAT_WITH_REVIEWS;
    let sharding = Sharding::of_open(run);
    let messages = chunk.into_iter().map(|item| {
        let address = address(run, sharding.shard_of(item.index), item.index);
        match item.outcome {
            Ok(function) if identity.variants > 0 => {
                let (imports, count) = (identity.imports.clone(), identity.variants);
                let request = SwitchRequest {
                    function,
                    imports,
                    count,
                    generation: Default::default(),
                    question: SwitchQuestion::Write,
                };
                (QueueName::Functions, Message::new(address, &request))
            }
            Ok(function) if identity.derive > 0 => {
                let seed = Seed { function, imports: identity.imports.clone(), failed: None };
                (QueueName::Functions, Message::new(address, &seed))
            }
            Ok(mut function) => {
                function.is_mendable = identity.first_format >= FIRST_FORMAT_WITH_MENDING;
                (QueueName::Functions, Message::new(address, &Submitted { function, reviewable }))
            }
            Err(rejection) => (QueueName::Outcomes, Message::new(address, &rejection)),
        }
    });
    stream::iter(messages)
        .map(async |(to, message)| publish(queue, to, &message, stop).await)
        .buffer_unordered(CHUNK_SIZE)
        .try_collect::<()>()
        .await
}

/// Closes the full shards whose last item has one of these numbers.
pub async fn close_shards<Q: Queue>(
    queue: &Q,
    run: &RunOpen,
    items: Range<u64>,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    let sharding = Sharding::of_open(run);
    for shard in sharding.shard_of(items.start)..sharding.shard_of(items.end) {
        let closed = ShardClosed { shard, first: sharding.first_item(shard), count: sharding.size(shard), spooled: 0 };
        publish_to_sink(queue, run, &closed, stop).await?;
    }
    Ok(())
}

/// Tells the sink that all items are published. `items` is the number after the last one.
pub async fn close_run<Q: Queue>(
    queue: &Q,
    run: &RunOpen,
    items: u64,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    let sharding = Sharding::of_open(run);
    let shard = sharding.shard_of(items);
    let first = sharding.first_item(shard);
    if items > first {
        publish_to_sink(queue, run, &ShardClosed { shard, first, count: items - first, spooled: 0 }, stop).await?;
    }
    publish_to_sink(queue, run, &RunClosed { shards: sharding.count(items), items }, stop).await
}

/// Tells the sink something about the run itself, not about an item.
pub async fn publish_to_sink<Q: Queue>(
    queue: &Q,
    run: &RunOpen,
    body: &impl MessageBody,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    let message = Message::new(address(run, 0, 0), body);
    publish(queue, QueueName::Outcomes, &message, stop).await
}

fn address(run: &RunOpen, shard: u64, index: u64) -> Address {
    Address { run_id: run.run_id.clone(), seed: run.seed, shard, index, reply_to: None, workers: Vec::new() }
}

async fn publish(
    queue: &impl Queue,
    to: QueueName,
    message: &Message,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    // This tries again until it succeeds or `stop` is cancelled.
    queue.publish_with_retry(to, message, stop).await.map_err(|_| Failure::Interrupted)
}
