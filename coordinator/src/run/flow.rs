//! Publishes the items of a run as they are admitted, and saves their outcomes. The queues lead to the stages of this
//! process, or to a fleet.

use std::sync::Arc;

use queue::{Consumer as _, Queue, QueueName};
use records::message::{ItemKey, RunOpen};
use runtime::{
    error::Failure,
    shutdown::{CancellationToken, unless_stopped},
};

use tokio::sync::SetOnce;

use super::{
    admission::Admission,
    failures::{self, FailureGuard, FailureRules},
};
use crate::{
    items::{
        feed, item_keys,
        resume::{Corpus, Remaining},
        spooling::{self, Chunk},
    },
    sink::{BATCH_SIZE, drain, monitor::RunMonitor, shards::Shards},
};

/// Finds the items that have no outcome yet.
pub async fn remaining(
    corpus: &Corpus,
    mut shards: Shards,
    stop: &CancellationToken,
) -> Result<(Remaining, Shards), Failure> {
    let corpus = corpus.clone();
    let resumed = tokio::task::spawn_blocking(move || Ok((corpus.remaining(&mut shards)?, shards)));
    unless_stopped(stop, async { resumed.await? }).await
}

pub type OnPublished<'a> = &'a dyn Fn(&[(u64, ItemKey)]);

pub struct ItemFlow<'a, Q> {
    pub queue: &'a Q,
    pub run: &'a RunOpen,
    pub admission: &'a Arc<Admission>,
    pub monitor: &'a RunMonitor,
    pub failure_rules: FailureRules,
    /// Gets the reason if the flow stops because most functions fail.
    pub alarm: Arc<SetOnce<String>>,
    /// Gets the numbers and keys of the items that were just published.
    pub on_published: Option<OnPublished<'a>>,
    /// Ends the queue of outcomes. It is cancelled when the flow ends.
    pub stop: &'a CancellationToken,
}

impl<Q: Queue> ItemFlow<'_, Q> {
    /// Works until all shards are written. `after_feed` runs once all items are published. Returns
    /// [`Failure::Interrupted`] if it was stopped before the run was finished.
    pub async fn process(
        &self,
        remaining: Remaining,
        shards: Shards,
        after_feed: impl Future<Output = Result<(), Failure>>,
    ) -> Result<Shards, Failure> {
        let _ends_stages = self.stop.drop_guard_ref();
        self.monitor.begin(&shards);
        let first_index = shards.state().first_index();
        let mut sink = tokio::spawn(self.sink(shards));
        let feed = async {
            self.feed(remaining, first_index).await?;
            after_feed.await?;
            std::future::pending::<Result<std::convert::Infallible, Failure>>().await
        };
        let failure = tokio::select! {
            Err(failure) = feed => failure,
            failure = self.admission.overrun() => failure,
            failure = failures::alarm_of(&self.alarm) => failure,
            () = self.stop.cancelled() => Failure::Interrupted,
            shards = &mut sink => return finished_or(shards??, Failure::Interrupted),
        };
        self.stop.cancel();
        finished_or(sink.await??, failure)
    }

    fn sink(&self, shards: Shards) -> impl Future<Output = anyhow::Result<Shards>> + use<Q> {
        let queue = self.queue.clone();
        let monitor = self.monitor.clone();
        let admission = Arc::clone(self.admission);
        let give_up = self.stop.clone();
        let rules = self.failure_rules;
        let alarm = Arc::clone(&self.alarm);
        async move {
            let outcomes = queue.consume(QueueName::Outcomes, 2 * BATCH_SIZE as u16);
            let mut outcomes =
                FailureGuard::new(outcomes, Arc::clone(&admission), monitor.clone(), rules, &shards, alarm)?;
            let drained = drain(shards, &queue, &mut outcomes, &monitor, |item| admission.finish(item), &give_up).await;
            outcomes.retire().await;
            drained
        }
    }

    async fn feed(&self, remaining: Remaining, first_index: u64) -> Result<(), Failure> {
        let Self { queue, run, stop, .. } = *self;
        let mut chunks = spooling::in_background(remaining.chunks, self.monitor.found.clone());
        let mut end = remaining.end;
        feed::close_shards(queue, run, first_index..end, stop).await?;
        while let Some(chunk) = chunks.recv().await {
            let Chunk { functions: mut waiting, spooled, end: chunk_end } = chunk.inspect_err(|failure| {
                tracing::error!(%failure, "cannot read the rest of the input; finishing what is in flight");
            })?;
            spooled.into_iter().for_each(|(reason, count)| self.monitor.metrics.count_spooled(reason, count));
            while !waiting.is_empty() {
                let count = self.admission.admit(&waiting).await?;
                self.monitor.metrics.count_submitted(&waiting[..count]);
                let keyed = waiting[..count].iter().filter(|_| self.on_published.is_some());
                let keys: Vec<_> = keyed.map(|item| (item.index, item_keys::of_item(item))).collect();
                feed::publish_chunk(queue, run, waiting.drain(..count).collect(), stop).await?;
                self.on_published.iter().for_each(|on_published| on_published(&keys));
            }
            feed::close_shards(queue, run, end..chunk_end, stop).await?;
            end = end.max(chunk_end);
        }
        self.admission.close();
        feed::close_run(queue, run, end, stop).await
    }
}

fn finished_or(shards: Shards, failure: Failure) -> Result<Shards, Failure> {
    if shards.is_run_finished() { Ok(shards) } else { Err(failure) }
}
