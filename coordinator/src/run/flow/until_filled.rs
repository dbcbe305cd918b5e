//! The feed of a run with `--max-samples`. It begins only the functions that the [`Quota`] probably needs, and closes a
//! shard only once it is known how many of its items belong to the run.

use std::{cell::Cell, time::Duration};

use collect::Item;
use queue::Queue;
use runtime::error::Failure;
use store::{
    items::{
        resume::Remaining,
        spooling::{self, Chunk},
    },
    sink::quota::{Quota, QuotaProgress},
};
use tokio::time::sleep;

use super::ItemFlow;
use crate::run::feed;

const COUNT_INTERVAL: Duration = Duration::from_millis(20);

impl<Q: Queue> ItemFlow<'_, Q> {
    /// Publishes functions until the quota is filled or the input ends, and closes the run there.
    pub(super) async fn feed_until_filled(
        &self,
        quota: &Quota,
        remaining: Remaining,
        first_index: u64,
        send_batches: impl AsyncFn() -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let input_end = Cell::new(None);
        let closed_below = Cell::new(first_index);

        let publishing = async {
            input_end.set(Some(self.publish_needed(quota, remaining, &send_batches).await?));
            // The held failures are judged once nothing is under way, so a quota that is filled by then must be known.
            if self.count(quota)?.cut.is_none() {
                self.admission.close();
            }
            send_batches().await
        };
        let has_end =
            |progress: &QuotaProgress| progress.cut.or(input_end.get().filter(|end| progress.complete_below >= *end));
        let end = tokio::select! {
            // The function that fills the quota may also spend the budget.
            Err(failure) = publishing => match (&failure, self.count(quota)?.cut) {
                (Failure::Limit(_), Some(cut)) => cut,
                _ => return Err(failure),
            },
            end = self.close_shards_until(quota, &closed_below, has_end) => end?,
        };

        // This lets the held failures before the cut be saved.
        if self.count(quota)?.cut.is_some() {
            self.admission.note_filled();
        }
        self.close_shards_until(quota, &closed_below, |progress| (progress.complete_below >= end).then_some(end))
            .await?;
        feed::close_run(self.queue, self.run, end, self.stop).await
    }

    /// Returns the number after the last item of the input. Once the quota is filled, it waits for ever instead.
    async fn publish_needed(
        &self,
        quota: &Quota,
        remaining: Remaining,
        send_batches: &impl AsyncFn() -> Result<(), Failure>,
    ) -> Result<u64, Failure> {
        let mut chunks = spooling::in_background(remaining.chunks, self.monitor.found.clone());
        let mut end = remaining.end;

        while let Some(Chunk { mut functions, end: chunk_end, .. }) = self.next_chunk(&mut chunks).await? {
            while let Some(first) = functions.first() {
                quota.pass(first.index);
                self.count(quota)?;

                let needed = quota.needed(functions.iter().map(|item| item.index));
                if needed == 0 {
                    send_batches().await?;
                    sleep(COUNT_INTERVAL).await;
                    continue;
                }

                let count = self.admission.admit(&functions[..needed]).await?;
                let admitted: Vec<Item> = functions.drain(..count).collect();
                quota.begin(admitted.iter().map(|item| item.index));
                quota.pass(admitted[count - 1].index + 1);
                self.publish(admitted).await?;
            }
            quota.pass(chunk_end);
            end = end.max(chunk_end);
        }

        quota.pass(end);
        Ok(end)
    }

    /// Closes the complete shards, until `end_at` returns the end of the run.
    async fn close_shards_until(
        &self,
        quota: &Quota,
        closed_below: &Cell<u64>,
        end_at: impl Fn(&QuotaProgress) -> Option<u64>,
    ) -> Result<u64, Failure> {
        loop {
            let progress = self.count(quota)?;
            let newly_complete = closed_below.replace(progress.complete_below)..progress.complete_below;
            feed::close_shards(self.queue, self.run, newly_complete, self.stop).await?;

            if let Some(end) = end_at(&progress) {
                return Ok(end);
            }
            sleep(COUNT_INTERVAL).await;
        }
    }

    fn count(&self, quota: &Quota) -> anyhow::Result<QuotaProgress> {
        quota.count(|item| self.admission.is_under_way(item))
    }
}
