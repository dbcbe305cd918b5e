//! The loop that takes messages from the queues of a stage, and starts a task for each of them.
//!
//! A *suspect* is a record that may crash workers. The module `suspects` explains how such records are treated.
//!
//! A loop can be told to end in two ways. After `ending.finish`, it takes no more messages and waits for the records
//! that have started. After `ending.hurry`, it waits for those records only for a grace period. A worker may run
//! several loops, and one loop can *reserve* the worker to process a suspect alone.

use std::{ops::ControlFlow, pin::pin, sync::Arc, time::Duration};

use runtime::timers;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::TaskTracker;

use super::{
    ending::Ending,
    handler::MessageHandler,
    intake::{Intake, ReceivedMessage},
    metrics::StageMetrics,
    route::Route,
    share::{Share, WorkPermit},
    suspects,
};
use crate::{Delivery, Queue, stage::Stage};

/// The longest time that the loop waits for a message or for a free slot, before it looks at the stage again. If a loop
/// is accepting only suspects and none has come for this long, the loop starts to accept ordinary records too.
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
            let must_pause = self.stage.is_down() || self.share.is_worker_reserved();
            if must_pause && self.pause().await.is_break() {
                break;
            }

            let capacity = self.current_capacity();
            self.intake.resize(capacity, self.concurrency, self.share.worker_uptime()).await;

            if self.share.records_in_work() >= capacity.into() {
                self.wait_for_free_slot().await;
            } else if self.take_next_message().await.is_break() {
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

    /// Leaves all messages to other workers, until no suspect has reserved the worker and the stage is up. Returns
    /// `Break` if the loop is told to end meanwhile.
    async fn pause(&mut self) -> ControlFlow<()> {
        self.intake.retire_all().await;

        let finish = &self.ending.finish;
        finish.run_until_cancelled(self.share.wait_while_worker_is_reserved()).await;
        match finish.run_until_cancelled(wait_until_up(&*self.stage)).await {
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

    /// Waits a moment for a free slot. A suspect that comes meanwhile does not wait for one. Otherwise a worker could
    /// hold a suspect that it has not been running long enough for, and its crash would count against that suspect.
    async fn wait_for_free_slot(&mut self) {
        tokio::select! {
            () = self.share.wait_for_finished_record() => {}
            () = sleep(POLL_INTERVAL) => {}
            () = self.ending.finish.cancelled() => {}
            Some(suspect) = self.intake.next_suspect() => self.start_record(suspect).await,
        }
    }

    /// Waits a moment for a message, and starts its record. Returns `Break` if the loop must end.
    async fn take_next_message(&mut self) -> ControlFlow<()> {
        let waiting = timeout(POLL_INTERVAL, self.intake.next());
        let Some(waited) = self.ending.finish.run_until_cancelled(waiting).await else {
            return ControlFlow::Break(());
        };

        match waited {
            Ok(Some(received)) => self.start_record(received).await,
            // A queue is closed and empty.
            Ok(None) => return ControlFlow::Break(()),
            // No message has come, so no suspect is waiting, and ordinary records need not be held back any longer.
            Err(_timeout) => self.intake.take_all_records(),
        }
        ControlFlow::Continue(())
    }

    async fn start_record(&mut self, received: ReceivedMessage) {
        if !received.is_suspect {
            return self.start_beside_others(received).await;
        }

        let min_uptime = suspects::min_uptime_for(&received.delivery);
        if self.share.worker_uptime() < min_uptime {
            self.intake.postpone_suspects(min_uptime).await;
            return self.handler.requeue_suspect(received.delivery).await;
        }

        if suspects::crashes_of(&received.delivery) > 0 {
            self.process_alone(received.delivery).await;
        } else {
            // No worker has died with this suspect since it was isolated. The record probably did not cause the earlier
            // crashes, because a crash is counted against all records that the worker holds. So the suspect is
            // processed together with other records.
            self.intake.take_all_records();
            self.start_beside_others(received).await;
        }
    }

    /// Starts a record that may run together with other records. Requeues it if the loop is told to end first.
    async fn start_beside_others(&mut self, received: ReceivedMessage) {
        match self.ending.finish.run_until_cancelled(self.share.begin_record()).await {
            Some(permit) => self.spawn_handler(received, permit),
            // A suspect is published anew, with its count of crashes. If its delivery were just dropped, some versions
            // of RabbitMQ would count one more delivery, which for a suspect means one more crash.
            None if received.is_suspect => self.handler.requeue_suspect(received.delivery).await,
            None => _ = received.delivery.receipt.requeue().await,
        }
    }

    /// Processes a suspect while the worker processes nothing else, so that a crash shows that the suspect caused it.
    async fn process_alone(&mut self, delivery: Delivery) {
        let Some(permit) = self.reserve_worker().await else {
            return self.handler.requeue_suspect(delivery).await;
        };

        // If the suspect crashed this process, all messages that the process holds would count as delivered once more.
        // So the waiting ones are requeued first.
        self.intake.take_only_suspects().await;
        if self.share.has_other_loops() {
            // The other loops notice the reservation during this time, and requeue their waiting messages too.
            sleep(2 * POLL_INTERVAL).await;
        }

        self.spawn_handler(ReceivedMessage { delivery, is_suspect: true }, permit);
        self.ending.finish.run_until_cancelled(self.share.wait_while_worker_is_reserved()).await;
    }

    /// Waits until no loop of the worker processes a record. Returns `None` if another loop has reserved the worker, or
    /// if this loop is told to end first.
    async fn reserve_worker(&mut self) -> Option<WorkPermit> {
        let reservation = self.share.try_reserve_worker()?;
        self.ending.finish.run_until_cancelled(self.share.begin_record_alone(reservation)).await
    }

    fn spawn_handler(&self, received: ReceivedMessage, permit: WorkPermit) {
        let handler = Arc::clone(&self.handler);
        self.tasks.spawn(async move {
            handler.handle(received.delivery, received.is_suspect).await;
            drop(permit);
        });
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
