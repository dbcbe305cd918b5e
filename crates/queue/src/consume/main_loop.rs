//! The loop that takes messages from the queues of a stage, and starts a task for each of them.
//! [`Ending`] says how the loop ends.

use std::{ops::ControlFlow, pin::pin, sync::Arc, time::Duration};

use futures_util::future::join_all;
use runtime::timers;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::TaskTracker;

use super::{
    ending::Ending, handler::MessageHandler, intake::Intake, metrics::StageMetrics, route::Route, share::Share,
};
use crate::{Queue, stage::Stage};

/// The longest time that the loop waits for a message or for a free slot, before it looks at the stage again.
const POLL_INTERVAL: Duration = Duration::from_millis(300);

/// The loop for one run, or for one part of a run.
pub(super) struct MainLoop<S, Q: Queue> {
    handler: Arc<MessageHandler<S, Q>>,
    intake: Intake<Q>,
    /// Has one task for each record that is being processed.
    tasks: TaskTracker,
    ending: Ending,
    share: Share,
    metrics: StageMetrics,
    /// The most records that the loop processes at once.
    concurrency: u16,
    stage: Arc<S>,
}

impl<S: Stage, Q: Queue> MainLoop<S, Q> {
    pub fn new(
        stage: Arc<S>,
        queue: Q,
        route: Route,
        concurrency: usize,
        metrics: StageMetrics,
        share: Share,
        ending: Ending,
    ) -> Self {
        let concurrency = u16::try_from(concurrency.max(1)).unwrap_or(u16::MAX);
        let intake = Intake::new(queue.clone(), route);
        let handler = Arc::new(MessageHandler::new(Arc::clone(&stage), queue, route, metrics.clone(), ending.clone()));

        Self { handler, intake, tasks: TaskTracker::new(), ending, share, metrics, concurrency, stage }
    }

    /// Takes messages until the loop is told to end, or until one of its queues is closed and empty.
    pub async fn take_messages_until_end(&mut self) {
        while !self.ending.finish.is_cancelled() {
            if self.stage.is_down() && self.pause().await.is_break() {
                break;
            }

            let capacity = self.current_capacity();
            self.intake.shrink(capacity).await;
            if self.share.records_in_work() >= capacity.into() {
                self.wait_for_free_slot().await;
                continue;
            }

            self.intake.grow(capacity, self.concurrency);
            if self.take_next_message().await.is_break() {
                break;
            }
        }
    }

    /// Requeues the waiting messages, and waits for the records that have started. If the loop is told to hurry, these
    /// records have a grace period, and are then requeued too.
    pub async fn finish_or_requeue_started_records(&mut self) {
        self.intake.retire_all().await;
        self.tasks.close();

        let mut all_done = pin!(self.tasks.wait());
        tokio::select! {
            () = &mut all_done => {}
            () = wait_for_end_of_grace(&self.ending, &*self.stage) => {
                tracing::info!(stage = S::NAME.as_str(), "requeueing unfinished records");
                self.handler.requeue_unfinished();
                all_done.await;
            }
        }
    }

    /// After an outage of the broker, an ending loop may have published results whose messages it could not
    /// acknowledge. This takes those messages once more, so that the next worker does not pay for them again.
    pub async fn acknowledge_redelivered_results(&mut self) {
        let count = u16::try_from(self.handler.unacknowledged_results().await).unwrap_or(u16::MAX);
        if count == 0 || self.ending.abandon.is_cancelled() {
            return;
        }

        self.intake.grow(count, count);
        let mut others = Vec::new();
        while self.handler.unacknowledged_results().await > 0
            && let Ok(Some(delivery)) = timeout(timers::RETRY_DELAY.get(), self.intake.next()).await
        {
            others.extend(self.handler.acknowledge_if_done(delivery).await);
        }

        self.intake.retire_all().await;
        join_all(others.into_iter().map(|delivery| delivery.receipt.requeue())).await;
    }

    /// Leaves all messages to other workers until the stage is up. Returns `Break` if the loop is told to end
    /// meanwhile.
    async fn pause(&mut self) -> ControlFlow<()> {
        self.intake.retire_all().await;

        match self.ending.finish.run_until_cancelled(wait_until_up(&*self.stage)).await {
            Some(()) => ControlFlow::Continue(()),
            None => ControlFlow::Break(()),
        }
    }

    /// Returns how many records this loop may process at once now. Also updates the metric of the stage's slots.
    fn current_capacity(&self) -> u16 {
        let concurrency = usize::from(self.concurrency);
        self.metrics.set_slots(S::NAME, self.stage.concurrency().min(concurrency));

        let worker_capacity = self.stage.capacity().clamp(1, concurrency);
        self.share.limit(worker_capacity) as u16
    }

    /// Waits a moment for a free slot.
    async fn wait_for_free_slot(&mut self) {
        let waiting = timeout(POLL_INTERVAL, self.share.wait_for_finished_record());
        self.ending.finish.run_until_cancelled(waiting).await;
    }

    /// Waits a moment for a message, and starts its record. Returns `Break` if the loop must end.
    async fn take_next_message(&mut self) -> ControlFlow<()> {
        let waiting = timeout(POLL_INTERVAL, self.intake.next());
        let delivery = match self.ending.finish.run_until_cancelled(waiting).await {
            Some(Ok(Some(delivery))) => delivery,
            Some(Err(_timeout)) => return ControlFlow::Continue(()),
            // A queue is closed and empty, or the loop is told to end.
            Some(Ok(None)) | None => return ControlFlow::Break(()),
        };

        let permit = self.share.begin_record();
        let handler = Arc::clone(&self.handler);
        self.tasks.spawn(async move {
            handler.handle(delivery).await;
            drop(permit);
        });
        ControlFlow::Continue(())
    }
}

async fn wait_until_up(stage: &impl Stage) {
    while stage.is_down() {
        sleep(POLL_INTERVAL).await;
    }
}

/// Waits until the loop is told to hurry, and then until the grace period of its unfinished records is over.
async fn wait_for_end_of_grace(ending: &Ending, stage: &impl Stage) {
    ending.hurry.cancelled().await;

    let grace_start = Instant::now();
    let mut last_seen_working = grace_start;
    while grace_start.elapsed() < timers::SHUTDOWN_GRACE.get()
        && last_seen_working.elapsed() < timers::GRACE_DURING_OUTAGE.get()
    {
        sleep(POLL_INTERVAL).await;
        if stage.outage().is_none() {
            last_seen_working = Instant::now();
        }
    }
}
