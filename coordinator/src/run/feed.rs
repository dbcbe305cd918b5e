//! Publishes collected items to the queues.
//!
//! It also closes shards and the run: it tells the sink how many items they have, so that the sink knows when they are
//! complete.

use std::ops::Range;

use collect::Item;
use futures_util::{StreamExt, TryStreamExt, stream};
use queue::{Queue, QueueName};
use records::{
    Function, MessageBody,
    derive::Seed,
    message::{Address, Message, RunClosed, RunOpen, ShardClosed},
    review::Submitted,
    variants::{SwitchQuestion, SwitchRequest},
};
use runtime::{error::Failure, manifest::Identity, shutdown::CancellationToken};
use store::sharding::Sharding;

use crate::compat::first_format;

/// How many items are published at once.
pub const CHUNK_SIZE: usize = 256;

/// Publishes functions to the workers, and rejections to the sink. After an error it is safe to publish the items again.
pub async fn publish_chunk<Q: Queue>(
    queue: &Q,
    run: &RunOpen,
    chunk: Vec<Item>,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    let identity = Identity::from_json(&run.identity, "the run")?;
    let sharding = Sharding::of_open(run);

    let messages = chunk.into_iter().map(|item| {
        let address = address(run, sharding.shard_of(item.index), item.index);
        match item.outcome {
            Ok(function) => (QueueName::Functions, message_for_workers(function, address, &identity)),
            Err(rejection) => (QueueName::Outcomes, Message::new(address, &rejection)),
        }
    });
    stream::iter(messages)
        .map(async |(to, message)| publish(queue, to, &message, stop).await)
        .buffer_unordered(CHUNK_SIZE)
        .try_collect::<()>()
        .await
}

/// Returns the first message for a function. Its type tells the workers what the run wants from them.
fn message_for_workers(mut function: Function, address: Address, run: &Identity) -> Message {
    // With `--variants`, the model writes a new function with switches.
    if run.variants > 0 {
        let request = SwitchRequest {
            function,
            imports: run.imports.clone(),
            count: run.variants,
            generation: Default::default(),
            question: SwitchQuestion::Write,
        };
        return Message::new(address, &request);
    }

    // With `--derive`, the model writes a harder function.
    if run.derive > 0 {
        let seed = Seed { function, imports: run.imports.clone(), failed: None };
        return Message::new(address, &seed);
    }

    function.is_mendable = first_format::allows_mending(run);
    Message::new(address, &Submitted { function, reviewable: first_format::allows_reviews(run) })
}

/// Closes each full shard whose last item is among the published `items`.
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

/// Tells the sink that all items are published. `end` is the number after the last item.
pub async fn close_run<Q: Queue>(queue: &Q, run: &RunOpen, end: u64, stop: &CancellationToken) -> Result<(), Failure> {
    let sharding = Sharding::of_open(run);

    // The full shards are closed already, but the last shard may not be full.
    let shard = sharding.shard_of(end);
    let first = sharding.first_item(shard);
    if end > first {
        publish_to_sink(queue, run, &ShardClosed { shard, first, count: end - first, spooled: 0 }, stop).await?;
    }

    publish_to_sink(queue, run, &RunClosed { shards: sharding.count(end), items: end }, stop).await
}

/// Tells the sink something about the run itself, not about an item.
async fn publish_to_sink<Q: Queue>(
    queue: &Q,
    run: &RunOpen,
    body: &impl MessageBody,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    // An address needs a shard and an item, so both are 0 here.
    let message = Message::new(address(run, 0, 0), body);
    publish(queue, QueueName::Outcomes, &message, stop).await
}

fn address(run: &RunOpen, shard: u64, index: u64) -> Address {
    Address { run_id: run.run_id.clone(), seed: run.seed, shard, index, reply_to: None }
}

async fn publish(
    queue: &impl Queue,
    to: QueueName,
    message: &Message,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    // The queue tries again until it succeeds, so an error means that `stop` was cancelled.
    queue.publish_with_retry(to, message, stop).await.map_err(|_| Failure::Interrupted)
}
