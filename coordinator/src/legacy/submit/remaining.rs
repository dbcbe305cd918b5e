//! Finds the items that a restarted `submit` has left to publish.
//!
//! Usually these are the items after the cursor. But if the collector now finds other items, only the sink knows which
//! are finished. `submit` then asks the sink to seal its shards and list their items (see [`inventory`]). The other
//! items get new numbers, from a shard that has never been used.

use std::path::Path;

use queue::rabbitmq::RabbitQueue;
use records::message::{ItemKey, RunOpen};
use runtime::{error::Failure, log_throttle::LogThrottle};

use super::{CHECK_INTERVAL, cursor::SubmitCursor, sink_progress::SinkProgress};
use crate::{
    items::resume::{Corpus, Items},
    legacy::inventory,
};

/// Returns the items to publish, and moves the cursor to the first of them. Returns `None` if the sink finishes the run
/// meanwhile.
///
/// `again` is the flag `--again`, which says that published messages may have been lost.
pub async fn items(
    queue: &RabbitQueue,
    run: &RunOpen,
    corpus: &Corpus,
    cursor: &mut SubmitCursor,
    state: &Path,
    again: bool,
) -> Result<Option<Items>, Failure> {
    loop {
        let start = cursor.start();
        let Some(sealed) = sealed_items(queue, run, cursor).await? else { return Ok(None) };
        let sealed_count = sealed.len() as u64;

        if let Some(items) = items_with_same_numbers(corpus, cursor, sealed, again).await? {
            return Ok(Some(items));
        }

        // The collector has changed, so the shards must be sealed. A sealed shard drops late outcomes, whose items would
        // be paid for twice. So this first waits for the outcomes of all published items, unless those may be lost.
        let outcomes_to_await = if again { 0 } else { sealed_count + cursor.next - start };
        if wait_until_sink_can_seal(queue, run, outcomes_to_await).await.is_finished() {
            return Ok(None);
        }

        // In the next round of the loop, the sink is asked to seal all shards before `first_new_shard`.
        let first_new_shard = cursor.end().div_ceil(run.shard_size) + 1;
        cursor.restart_at(first_new_shard * run.shard_size);
        cursor.save(state)?;
    }
}

/// Asks the sink to seal the shards before the start of the cursor, and returns their items. Returns `None` if the sink
/// finishes the run instead of replying.
async fn sealed_items(
    queue: &RabbitQueue,
    run: &RunOpen,
    cursor: &mut SubmitCursor,
) -> Result<Option<Vec<ItemKey>>, Failure> {
    let start = cursor.start();
    if start == 0 {
        return Ok(Some(Vec::new()));
    }

    let inventory = tokio::select! {
        reply = inventory::request(queue, run, start / run.shard_size) => reply?,
        () = wait_until_sink_has_finished(queue, run) => return Ok(None),
    };

    // The sink may have sealed more shards than it was asked to.
    let start_in_sink = inventory.first_shard * run.shard_size;
    if start_in_sink != start {
        cursor.restart_at(start_in_sink);
    }

    runtime::print_note!("the sink has {} items of an earlier collector; submitting the others", inventory.items.len());
    Ok(Some(inventory.items))
}

/// Returns the items from the cursor on, if the collector still finds the same items that were numbered before.
/// Otherwise, returns `None`.
async fn items_with_same_numbers(
    corpus: &Corpus,
    cursor: &mut SubmitCursor,
    sealed: Vec<ItemKey>,
    again: bool,
) -> Result<Option<Items>, Failure> {
    let Some(numbered) = cursor.numbered.clone() else { return Ok(None) };
    if again {
        cursor.next = numbered.start;
    }

    let next = cursor.next;
    let corpus = corpus.clone();
    tokio::task::spawn_blocking(move || numbered.items_from(next, &corpus, &sealed)).await?
}

async fn wait_until_sink_has_finished(queue: &RabbitQueue, run: &RunOpen) {
    loop {
        let sink = SinkProgress::read(queue, &run.run_id).await.unwrap_or_default();
        if sink.is_finished() {
            return;
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Waits until the sink has outcomes for all `published` items and can list them, or until it has finished the run.
async fn wait_until_sink_can_seal(queue: &RabbitQueue, run: &RunOpen, published: u64) -> SinkProgress {
    let log_throttle = LogThrottle::default();
    loop {
        let sink = SinkProgress::read(queue, &run.run_id).await.unwrap_or_default();
        let can_seal = sink.can_list_items() && sink.outcomes >= published;
        if can_seal || sink.is_finished() {
            return sink;
        }

        if log_throttle.allows("waiting") {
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
