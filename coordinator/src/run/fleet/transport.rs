//! The queues of a run on a fleet, as its coordinator uses them.
//!
//! Only functions and their outcomes pass through the broker. The coordinator keeps a copy of each function until its outcome
//! is on disk, and publishes the copy if the function is lost.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use parking_lot::Mutex;
use queue::{
    Consumer, Delivery, Queue, QueueError, QueueName,
    memory::{MemoryConsumer, MemoryQueue},
    rabbitmq::{RabbitQueue, consumer::RabbitConsumer, ownership::Ownership},
};
use records::message::{Message, RunId};
use runtime::{backoff::Backoff, shutdown::CancellationToken, timers};
use store::{run_status::OldestFunction, sink::BATCH_SIZE};

use super::{cursor::Cursor, link::FleetLink};
use crate::run::admission::Admission;

/// How many later functions must have overtaken a straggler, as a multiple of the most functions that may be under way
/// at once. See [`Admission::overtaken_by`].
const STRAGGLER_BACKLOGS: usize = 3;

/// Carries the functions of a run to the workers, and their outcomes back.
#[derive(Clone)]
pub struct FleetTransport {
    broker: RabbitQueue,
    ownership: Arc<Ownership>,
    /// The in-memory queue for the coordinator's messages to its own sink. Those messages close shards.
    local_queue: MemoryQueue,
    run_id: RunId,
    /// On the broker, messages have this id in place of `run_id`.
    plan_id: RunId,
    /// An earlier process has published the functions below this number.
    published_below: u64,
    admission: Arc<Admission>,
    /// The copies of the functions under way, by their item numbers.
    copies: Arc<Mutex<BTreeMap<u64, FunctionCopy>>>,
    stop: CancellationToken,
}

struct FunctionCopy {
    message: Message,
    begun_at: Instant,
    /// From this time on, the function may count as a straggler.
    overdue_at: Instant,
    /// How much time the function gets each time that it is published again.
    backoff: Backoff,
}

impl FleetTransport {
    pub fn new(
        link: &FleetLink<'_>,
        run_id: RunId,
        cursor: &Cursor,
        admission: Arc<Admission>,
        stop: CancellationToken,
    ) -> Self {
        Self {
            broker: link.queue.clone(),
            ownership: Arc::clone(link.ownership),
            local_queue: MemoryQueue::with_capacities(|_| 2 * BATCH_SIZE),
            run_id,
            plan_id: RunId(cursor.plan_id.clone()),
            published_below: cursor.next,
            admission,
            copies: Arc::default(),
            stop,
        }
    }

    /// The function that has been under way longest.
    pub fn oldest(&self) -> Option<OldestFunction> {
        let copies = self.copies.lock();
        let copy = copies.get(&self.admission.first_unfinished())?;
        let function = copy.message.function()?;
        Some(OldestFunction { id: function.id, name: function.name, seconds: copy.begun_at.elapsed().as_secs() })
    }

    /// Republishes the functions that the broker has lost or has moved to its dead-letter queue.
    pub async fn keep_replacing_lost(&self, link: &FleetLink<'_>) -> ! {
        let pause = timers::REPORT_INTERVAL.get() / 2;
        let mut idle_timer = BackoffTimer::up_to(Duration::MAX);
        let mut declare_timer = BackoffTimer::up_to(timers::MAX_DECLARE_INTERVAL.get());
        let mut steps_before = BTreeMap::new();

        loop {
            tokio::time::sleep(pause).await;
            idle_timer.waited += pause;
            declare_timer.waited += pause;

            let have_some_finished = self.drop_copies_of_finished() > 0;
            // `steps` leaves out the tokens that test a server. A `worker-llm` spends some at each start, even when
            // the run is idle.
            let steps = link.budget.total().steps;
            let are_workers_active = have_some_finished || steps != steps_before || link.roster().is_busy();
            steps_before = steps;

            if are_workers_active || self.admission.is_idle() || !self.are_queues_empty().await {
                idle_timer.repeat_wait();
            }
            if have_some_finished {
                idle_timer = BackoffTimer::up_to(Duration::MAX);
                declare_timer = BackoffTimer::up_to(timers::MAX_DECLARE_INTERVAL.get());
            }

            // Declare the queues and bindings again, in case one was deleted. The workers never declare them, and would
            // wait for ever.
            if declare_timer.has_expired() {
                // The consumers log an outage, so the error is not logged here.
                let _ = self.broker.declare().await;
                declare_timer.wait_longer();
            }

            if idle_timer.has_expired() {
                let all_under_way = self.copies.lock().values().map(|copy| copy.message.clone()).collect();
                self.publish_again(all_under_way).await;
                // The same fault may lose the functions again, and each attempt costs tokens.
                idle_timer.wait_longer();
            }

            self.publish_again(self.take_stragglers()).await;
        }
    }

    /// Returns the number of dropped copies.
    fn drop_copies_of_finished(&self) -> usize {
        let mut copies = self.copies.lock();
        let count_before = copies.len();
        copies.retain(|item, _| self.admission.is_under_way(*item));
        count_before - copies.len()
    }

    /// Returns the messages of the stragglers, and gives each straggler the time for its next attempt.
    fn take_stragglers(&self) -> Vec<Message> {
        let mut copies = self.copies.lock();
        let mut stragglers = Vec::new();

        for item in self.admission.overtaken_by(STRAGGLER_BACKLOGS) {
            if let Some(copy) = copies.get_mut(&item)
                && copy.overdue_at <= Instant::now()
            {
                copy.overdue_at = Instant::now() + copy.backoff.next_pause();
                stragglers.push(copy.message.clone());
            }
        }
        stragglers
    }

    async fn publish_again(&self, lost: Vec<Message>) {
        if lost.is_empty() {
            return;
        }

        tracing::warn!(functions = lost.len(), "the broker has lost functions; publishing them again");
        let publishing =
            lost.iter().map(|message| self.broker.publish_with_retry(QueueName::Functions, message, &self.stop));
        join_all(publishing).await;
    }

    /// Whether it is certain that no message waits in a queue of the stages, and that this process holds none.
    async fn are_queues_empty(&self) -> bool {
        for name in QueueName::ALL.into_iter().filter(|name| name.holds_work() && *name != QueueName::Dead) {
            let is_empty = self.broker.depth(name).await.is_ok_and(|depth| depth.ready == 0);
            if !is_empty {
                return false;
            }
        }
        self.broker.held().is_empty()
    }
}

/// Says when a remedy is due. The wait grows each time that the remedy does not help.
struct BackoffTimer {
    /// The sum of the pauses between checks. Calls to a slow broker do not count, because nobody watches the workers
    /// meanwhile.
    waited: Duration,
    wait: Duration,
    backoff: Backoff,
}

impl BackoffTimer {
    /// Starts a timer with the shortest wait.
    fn up_to(longest_wait: Duration) -> Self {
        let mut backoff = Backoff::new(timers::LOST_WHEN_IDLE.get(), longest_wait);
        Self { waited: Duration::ZERO, wait: backoff.next_pause(), backoff }
    }

    /// Begins the next wait, which is longer.
    fn wait_longer(&mut self) {
        self.wait = self.backoff.next_pause();
        self.repeat_wait();
    }

    /// Lets the current wait begin again.
    fn repeat_wait(&mut self) {
        self.waited = Duration::ZERO;
    }

    fn has_expired(&self) -> bool {
        self.waited >= self.wait
    }
}

impl Queue for FleetTransport {
    type Consumer = OutcomeConsumer;

    async fn publish(&self, to: QueueName, message: &Message) -> Result<(), QueueError> {
        self.publish_with_retry(to, message, &self.stop).await
    }

    async fn publish_with_retry(
        &self,
        to: QueueName,
        message: &Message,
        stop: &CancellationToken,
    ) -> Result<(), QueueError> {
        if to == QueueName::Outcomes {
            return self.local_queue.publish(to, message).await;
        }

        let item = message.address.index;
        let mut message = message.clone();
        message.address.run_id = self.plan_id.clone();

        let was_published_before = item < self.published_below;
        // An admitted function is not under way if its outcome has come already. It is then not published.
        if !was_published_before && self.admission.is_under_way(item) {
            self.broker.publish_with_retry(to, &message, stop).await?;
        }

        // A function of an earlier process is overdue at once, because its outcome may have been lost with a work folder.
        let wait = if was_published_before { Duration::ZERO } else { timers::LOST_WHEN_OVERTAKEN.get() };
        let begun_at = Instant::now();
        let copy = FunctionCopy {
            message,
            begun_at,
            overdue_at: begun_at + wait,
            backoff: Backoff::new(2 * timers::LOST_WHEN_OVERTAKEN.get(), Duration::MAX),
        };
        self.copies.lock().insert(item, copy);
        Ok(())
    }

    fn consume(&self, from: QueueName, prefetch: u16) -> OutcomeConsumer {
        OutcomeConsumer {
            from_coordinator: self.local_queue.consume(from, prefetch),
            from_workers: self.broker.consume(from, prefetch),
            transport: self.clone(),
        }
    }
}

/// Receives the messages for the sink, until the run is stopped.
pub struct OutcomeConsumer {
    from_coordinator: MemoryConsumer,
    from_workers: RabbitConsumer,
    transport: FleetTransport,
}

impl Consumer for OutcomeConsumer {
    async fn next(&mut self) -> Option<Delivery> {
        loop {
            let mut delivery = tokio::select! {
                biased;
                delivery = self.from_coordinator.next() => return delivery,
                () = self.transport.stop.cancelled() => return None,
                delivery = self.from_workers.next() => delivery?,
            };

            let address = &mut delivery.message.address;
            if address.run_id == self.transport.plan_id {
                address.run_id = self.transport.run_id.clone();
                return Some(delivery);
            }
            self.discard(delivery);
        }
    }

    async fn retire(self) {
        self.from_workers.retire().await;
    }
}

impl OutcomeConsumer {
    /// Drops an outcome that was not made under the current plan. Its item will get another outcome.
    ///
    /// The message is acknowledged only while this process is the owner, because it may be meant for a process that has taken
    /// the run over.
    fn discard(&self, delivery: Delivery) {
        let ownership = Arc::clone(&self.transport.ownership);
        let acknowledge = async move {
            ownership.held().await;
            delivery.receipt.ack().await
        };
        tokio::spawn(self.transport.stop.clone().run_until_cancelled_owned(acknowledge));
    }
}
