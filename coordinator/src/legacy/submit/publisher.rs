//! Publishes the items of a run after the run has claimed its name on the broker. The cursor is saved after each step.

use collect::{Division, Item};
use queue::{
    QueueName,
    legacy::{claim, settings_watch::SettingsWatch},
    rabbitmq::{BrokerSettings, RabbitQueue},
};
use records::message::RunOpen;
use runtime::{error::Failure, failpoint, log_throttle::LogThrottle, shutdown::unless_stopped};

use super::{CHECK_INTERVAL, Submission, cursor::SubmitCursor, remaining};
use crate::{
    items::{
        division::{self, Waiting},
        feed,
        resume::{Corpus, collector_id},
    },
    progress::{metrics::CoordinatorMetrics, run_status::last_status},
};

pub struct ItemPublisher<'a> {
    pub submission: &'a Submission<'a>,
    pub queue: &'a RabbitQueue,
    pub run: &'a RunOpen,
    pub metrics: &'a CoordinatorMetrics,
}

impl ItemPublisher<'_> {
    /// Publishes all items that are left. Meanwhile it compares settings, and reports to `case2code status`.
    pub async fn publish_and_report(
        &self,
        corpus: Corpus,
        division: Option<Division>,
        cursor: SubmitCursor,
        watch: &SettingsWatch,
    ) -> Result<(), Failure> {
        let waiting = Waiting::default();
        let work = async {
            let corpus = self.share_of(corpus, division, &waiting).await?;
            tokio::select! {
                result = self.publish_all(&corpus, cursor) => result,
                never = corpus.keep_estimating(&self.metrics.expected_items) => match never {},
            }
        };

        tokio::select! {
            result = work => result,
            never = watch.keep_comparing() => match never {},
            never = self.queue.keep_reporting("submit", || waiting.problem()) => match never {},
        }
    }

    /// Returns this part's share of the corpus if the parts divide the input files, and else the whole corpus.
    async fn share_of(&self, corpus: Corpus, division: Option<Division>, waiting: &Waiting) -> Result<Corpus, Failure> {
        let Some(division) = division else { return Ok(corpus) };

        let broker = self.submission.broker.clone();
        let find_absent = async move |parts: &[u32]| Ok(absent_parts(&broker, parts).await);
        division::divide(corpus, division, waiting.clone(), find_absent).await
    }

    async fn publish_all(&self, corpus: &Corpus, mut cursor: SubmitCursor) -> Result<(), Failure> {
        let Submission { state, settings, context, .. } = self.submission;
        let stop = &context.stop;

        // The first message makes the sink open the run. `self.run` gives both its address and its body.
        feed::publish_to_sink(self.queue, self.run, self.run, stop).await?;

        let finding_items = remaining::items(self.queue, self.run, corpus, &mut cursor, state, settings.again);
        let Some(items) = unless_stopped(stop, finding_items).await? else {
            runtime::print_note!("the sink has finished the run");
            return Ok(());
        };
        cursor.numbered_mut().collector = collector_id();
        cursor.save(state)?;

        let mut chunks = feed::collect_chunks(items);
        while let Some(chunk) = unless_stopped(stop, async { chunks.recv().await.transpose() }).await? {
            self.publish_chunk(chunk, &mut cursor).await?;
        }
        self.close_run(&mut cursor).await?;

        if let Some(line) = corpus.index.progress().skipped.line() {
            runtime::print_note!("{line}");
        }
        corpus.index.remove()?;
        runtime::print_note!("{} items submitted", cursor.submitted());
        Ok(())
    }

    async fn publish_chunk(&self, chunk: Vec<Item>, cursor: &mut SubmitCursor) -> Result<(), Failure> {
        let state = &self.submission.state;
        let stop = &self.submission.context.stop;
        let Some(end) = chunk.last().map(|item| item.index + 1) else { return Ok(()) };

        unless_stopped(stop, self.wait_for_room()).await?;
        self.metrics.count_submitted(&chunk);

        // The cursor notes the items before they are published, so that a restart knows all that may be on the broker.
        cursor.numbered_mut().extend(&chunk);
        cursor.save(state)?;

        feed::publish_chunk(self.queue, self.run, chunk, stop).await?;
        feed::close_shards(self.queue, self.run, cursor.next..end, stop).await?;

        cursor.next = end;
        failpoint::pass("cursor.before_write");
        cursor.save(state)?;
        failpoint::pass("cursor.written");
        Ok(())
    }

    /// Tells the sink that all items are published.
    async fn close_run(&self, cursor: &mut SubmitCursor) -> Result<(), Failure> {
        let state = &self.submission.state;
        cursor.numbered_mut().is_all = true;
        cursor.save(state)?;

        feed::close_run(self.queue, self.run, cursor.next, &self.submission.context.stop).await?;

        cursor.complete = true;
        Ok(cursor.save(state)?)
    }

    /// Waits until the queues together hold fewer messages than `--in-flight`.
    async fn wait_for_room(&self) -> Result<(), Failure> {
        let limit = self.submission.settings.in_flight.get();
        let log_throttle = LogThrottle::default();
        loop {
            let mut queued = 0;
            for name in [QueueName::Functions, QueueName::Inputs, QueueName::Outcomes] {
                match self.queue.depth(name).await {
                    Ok(depth) => queued += depth.ready,
                    Err(error) => {
                        if log_throttle.allows("length") {
                            tracing::warn!(%error, "could not read the lengths of the queues; trying again");
                        }
                        // A queue of unknown length counts as full.
                        queued += limit;
                    }
                }
            }

            let is_full = queued >= limit;
            self.metrics.window_full.set(is_full.into());
            if !is_full {
                return Ok(());
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}

/// Returns those of `parts` that will send nothing more to the shared index, so that waiting for them is useless.
async fn absent_parts(broker: &BrokerSettings, parts: &[u32]) -> Vec<u32> {
    let mut absent = Vec::new();
    for &part in parts {
        let broker_of_part = BrokerSettings { startup_wait: 0, part: Some(part), ..broker.clone() };
        let Ok(queue) = RabbitQueue::connect_to_existing(&broker_of_part, "submit").await else { continue };

        if has_left_shared_index(&queue).await {
            absent.push(part);
        }
        queue.close().await;
    }
    absent
}

/// Whether the `submit` of the part behind `queue` has compared its functions already, or has begun and then ended.
async fn has_left_shared_index(queue: &RabbitQueue) -> bool {
    // A sink learns the run's id only after its `submit` has compared its functions with those of the other parts. So a
    // status with an id shows that the comparison is done.
    let has_compared = last_status(queue).await.is_some_and(|status| status.run_id.is_some());
    let has_begun = claim::holder(queue).await.is_ok_and(|run| run.is_some());
    if has_compared {
        return true;
    }

    // A running `submit` holds its lock.
    has_begun && queue.is_locked("submit").await.is_ok_and(|is_locked| !is_locked)
}
