//! Publishes the items of a run as they are admitted, and saves their outcomes. The queues lead to the stages of this
//! process, or to a fleet.
//!
//! A function is admitted when the budget and the workers allow it to begin.

mod until_filled;

use std::sync::{Arc, atomic::Ordering};

use collect::Item;
use queue::{Consumer as _, Queue, QueueName};
use records::message::{ItemKey, RunOpen};
use runtime::{
    error::Failure,
    shutdown::{CancellationToken, unless_stopped},
};
use store::{
    items::{
        item_keys,
        resume::{Corpus, Remaining},
        spooling::{self, Chunk},
    },
    sink::{BATCH_SIZE, shards::Shards},
};
use tokio::sync::{SetOnce, mpsc::Receiver};

use super::{
    admission::Admission,
    draining::drain,
    failures::{self, FailureGuard, FailurePolicy},
    feed,
};
use crate::progress::monitor::RunMonitor;

/// Finds the items that have no outcome yet. The search runs on another thread, so this function takes ownership of
/// `shards` and returns it with the result.
pub async fn remaining(
    corpus: &Corpus,
    mut shards: Shards,
    stop: &CancellationToken,
) -> Result<(Remaining, Shards), Failure> {
    let corpus = corpus.clone();
    let search = tokio::task::spawn_blocking(move || {
        let remaining = corpus.remaining(&mut shards)?;
        Ok((remaining, shards))
    });
    unless_stopped(stop, async { search.await? }).await
}

/// A callback that gets the numbers and keys of the items that were just published.
pub type OnPublished<'a> = &'a dyn Fn(&[(u64, ItemKey)]);

/// Both ends of the stages: the feed, which publishes functions, and the sink, which saves their outcomes.
pub struct ItemFlow<'a, Q> {
    pub queue: &'a Q,
    pub run: &'a RunOpen,
    pub admission: &'a Arc<Admission>,
    pub monitor: &'a RunMonitor,
    pub failure_rules: FailurePolicy,
    /// If the flow stops because most functions fail, this is set to the reason.
    pub alarm: Arc<SetOnce<String>>,
    pub on_published: Option<OnPublished<'a>>,
    /// Cancelling this token ends the stages, and with them the queue of outcomes. The flow cancels it when it ends.
    pub stop: &'a CancellationToken,
}

impl<Q: Queue> ItemFlow<'_, Q> {
    /// Works until all shards are written. `send_batches` runs whenever no further function is to be published, for now or
    /// for good. Returns [`Failure::Interrupted`] if it was stopped before the run was finished.
    pub async fn process(
        &self,
        remaining: Remaining,
        mut shards: Shards,
        send_batches: impl AsyncFn() -> Result<(), Failure>,
    ) -> Result<Shards, Failure> {
        let _ends_stages = self.stop.drop_guard_ref();
        self.monitor.begin(&shards);

        let quota = tokio::task::block_in_place(|| shards.open_quota())?;
        let first_index = shards.state().first_index();
        let mut sink = tokio::spawn(self.sink(shards));
        let feed = async {
            match &quota {
                Some(quota) => self.feed_until_filled(quota, remaining, first_index, send_batches).await?,
                None => {
                    self.feed(remaining, first_index).await?;
                    send_batches().await?;
                }
            }
            // The sink decides when the run is finished, so the feed ends only with a failure.
            std::future::pending::<Result<!, Failure>>().await
        };

        let failure = tokio::select! {
            Err(failure) = feed => failure,
            failure = self.admission.overrun() => failure,
            failure = failures::wait_for_alarm(&self.alarm) => failure,
            () = self.stop.cancelled() => Failure::Interrupted,
            shards = &mut sink => return finished_or(shards??, Failure::Interrupted),
        };

        // The sink still saves the outcomes that are on their way, and these may finish the run.
        self.stop.cancel();
        let shards = sink.await??;
        self.monitor.reached_item.store(self.admission.first_unfinished(), Ordering::Relaxed);
        finished_or(shards, failure)
    }

    /// Publishes the remaining functions. After each chunk of items, it tells the sink which shards have all their items.
    async fn feed(&self, remaining: Remaining, first_index: u64) -> Result<(), Failure> {
        let Self { queue, run, stop, .. } = *self;
        let mut chunks = spooling::in_background(remaining.chunks, self.monitor.found.clone());

        // This is the number after the last item that is accounted for.
        let mut end = remaining.end;
        feed::close_shards(queue, run, first_index..end, stop).await?;

        while let Some(Chunk { mut functions, end: chunk_end, .. }) = self.next_chunk(&mut chunks).await? {
            while !functions.is_empty() {
                let count = self.admission.admit(&functions).await?;
                self.publish(functions.drain(..count).collect()).await?;
            }

            feed::close_shards(queue, run, end..chunk_end, stop).await?;
            end = end.max(chunk_end);
        }

        self.admission.close();
        feed::close_run(queue, run, end, stop).await
    }

    async fn next_chunk(&self, chunks: &mut Receiver<Result<Chunk, Failure>>) -> Result<Option<Chunk>, Failure> {
        let chunk = chunks.recv().await.transpose().inspect_err(|failure| {
            tracing::error!(%failure, "cannot read the rest of the input; finishing what is in flight");
        })?;

        // The collector's rejections are only counted here, not published. They are already in the spool, which the
        // sink reads.
        for (reason, count) in chunk.iter().flat_map(|chunk| &chunk.spooled) {
            self.monitor.metrics.count_spooled(*reason, *count);
        }
        Ok(chunk)
    }

    async fn publish(&self, admitted: Vec<Item>) -> Result<(), Failure> {
        self.monitor.metrics.count_submitted(&admitted);

        // Publishing takes the items away, so their keys are computed before it.
        let mut keys = Vec::new();
        if self.on_published.is_some() {
            keys.extend(admitted.iter().map(|item| (item.index, item_keys::of_item(item))));
        }

        feed::publish_chunk(self.queue, self.run, admitted, self.stop).await?;
        if let Some(on_published) = self.on_published {
            on_published(&keys);
        }
        Ok(())
    }

    /// Returns the task that saves outcomes and writes shards. It borrows nothing, so that it can be spawned.
    fn sink(&self, shards: Shards) -> impl Future<Output = anyhow::Result<Shards>> + use<Q> {
        let queue = self.queue.clone();
        let monitor = self.monitor.clone();
        let admission = Arc::clone(self.admission);
        let stop = self.stop.clone();
        let rules = self.failure_rules;
        let alarm = Arc::clone(&self.alarm);

        async move {
            let outcomes = queue.consume(QueueName::Outcomes, 2 * BATCH_SIZE as u16);
            let mut guard =
                FailureGuard::new(outcomes, Arc::clone(&admission), monitor.clone(), rules, &shards, alarm)?;

            let on_saved = |item| admission.finish(item);
            let result = drain(shards, &mut guard, &monitor, on_saved, &stop).await;
            guard.retire().await;
            result
        }
    }
}

/// Returns `shards` if the run is finished, and `failure` if it is not.
fn finished_or(shards: Shards, failure: Failure) -> Result<Shards, Failure> {
    if shards.is_run_finished() { Ok(shards) } else { Err(failure) }
}
