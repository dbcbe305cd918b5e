//! The queues of a run, as its coordinator uses them. Only functions and their outcomes pass through the broker, and the
//! coordinator keeps a copy of each function until its outcome is on disk.

use std::{
    collections::BTreeMap,
    convert::Infallible,
    sync::Arc,
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use parking_lot::{Mutex, MutexGuard};
use queue::{
    Consumer, Delivery, Queue, QueueError, QueueName,
    memory::{MemoryConsumer, MemoryQueue},
    rabbitmq::{RabbitQueue, consumer::RabbitConsumer, ownership::Ownership},
    standing::REPORT_INTERVAL,
};
use records::message::{Message, RunId};
use runtime::{error::Failure, shutdown::CancellationToken};

use super::{cursor::Cursor, link::Link};
use crate::{progress::run_status::OldestFunction, run::admission::Admission, sink::BATCH_SIZE};

/// Functions are lost if no queue and no worker has had any for so long.
const MIN_IDLE_TIME: Duration = REPORT_INTERVAL.saturating_mul(3);
/// In a busy run, a function is lost if it has been under way for so long, while so many backlogs of later ones have
/// finished. All later shards with reviews would wait for it. Each further attempt gets twice the time.
const MIN_STRAGGLER_TIME: Duration = Duration::from_secs(30 * 60);
const STRAGGLER_BACKLOGS: usize = 3;
/// A run in which nothing finishes declares its queues again at least this often.
const MAX_DECLARE_INTERVAL: Duration = Duration::from_secs(120);

/// A function under way.
struct Begun {
    message: Message,
    since: Instant,
    /// From when on it may count as a straggler.
    due: Instant,
    next_wait: Duration,
}

#[derive(Clone)]
pub struct Transport {
    broker: RabbitQueue,
    ownership: Arc<Ownership>,
    /// For the messages that close shards.
    local: MemoryQueue,
    run_id: RunId,
    plan_id: RunId,
    /// An earlier process has published the functions below this number.
    published_below: u64,
    admission: Arc<Admission>,
    copies: Arc<Mutex<BTreeMap<u64, Begun>>>,
    /// Cancelled by an outcome of a worker that follows no plan.
    intrusion: CancellationToken,
    stop: CancellationToken,
}

impl Transport {
    pub fn new(
        link: &Link<'_>,
        run_id: RunId,
        cursor: &Cursor,
        admission: Arc<Admission>,
        stop: CancellationToken,
    ) -> Self {
        Self {
            broker: link.queue.clone(),
            ownership: Arc::clone(link.ownership),
            local: MemoryQueue::with_capacities(|_| 2 * BATCH_SIZE),
            run_id,
            plan_id: RunId(cursor.plan_id.clone()),
            published_below: cursor.next,
            admission,
            copies: Arc::default(),
            intrusion: CancellationToken::new(),
            stop,
        }
    }

    fn copies(&self) -> MutexGuard<'_, BTreeMap<u64, Begun>> {
        self.copies.lock()
    }

    /// The function that has been under way longest.
    pub fn oldest(&self) -> Option<OldestFunction> {
        let copies = self.copies();
        let copy = copies.get(&self.admission.first_unfinished())?;
        let function = copy.message.function()?;
        Some(OldestFunction { id: function.id, name: function.name, seconds: copy.since.elapsed().as_secs() })
    }

    /// Waits until a worker with `--run` has taken work. Its settings may be other than the plan's.
    pub async fn intrusion(&self) -> Failure {
        self.intrusion.cancelled().await;
        let name = self.broker.topology().exchange();
        Failure::Usage(format!(
            "a worker with --run takes the work of `{name}`, but reads no plan; start it without --run"
        ))
    }

    /// Publishes functions again that the broker has lost, or that have become dead letters.
    pub async fn keep_replacing_lost(&self, link: &Link<'_>) -> Infallible {
        let mut max_idle_time = MIN_IDLE_TIME;
        let mut last_activity = Instant::now();
        let mut last_intact = Instant::now();
        let mut declare_after = MIN_IDLE_TIME;
        let mut tokens = 0;
        loop {
            tokio::time::sleep(REPORT_INTERVAL / 2).await;
            let finished = self.copies().extract_if(.., |item, _| !self.admission.is_under_way(*item)).count();
            let tokens_before = std::mem::replace(&mut tokens, link.budget.total().tokens());
            let is_active = finished > 0 || tokens > tokens_before || link.roster().is_busy();
            if is_active || self.admission.is_idle() || !self.are_queues_empty().await {
                last_activity = Instant::now();
            }
            if finished > 0 {
                max_idle_time = MIN_IDLE_TIME;
                declare_after = MIN_IDLE_TIME;
                last_intact = Instant::now();
            }
            // Standing workers declare nothing, so they would wait for ever for a queue or a binding that was deleted.
            if last_intact.elapsed() >= declare_after {
                let _ = self.broker.declare().await; // the consumers log an outage
                declare_after = MAX_DECLARE_INTERVAL.min(2 * declare_after);
                last_intact = Instant::now();
            }
            if last_activity.elapsed() >= max_idle_time {
                let lost = self.copies().values().map(|copy| copy.message.clone()).collect();
                self.publish_again(lost).await;
                last_activity = Instant::now();
                max_idle_time *= 2; // the same fault may lose them again, and each attempt costs tokens
            }
            self.publish_again(self.stragglers()).await;
        }
    }

    fn stragglers(&self) -> Vec<Message> {
        let (mut copies, mut stragglers) = (self.copies(), Vec::new());
        for item in self.admission.overtaken_by(STRAGGLER_BACKLOGS) {
            if let Some(copy) = copies.get_mut(&item).filter(|copy| copy.due <= Instant::now()) {
                copy.due = Instant::now() + copy.next_wait;
                copy.next_wait *= 2;
                stragglers.push(copy.message.clone());
            }
        }
        stragglers
    }

    async fn publish_again(&self, lost: Vec<Message>) {
        if !lost.is_empty() {
            tracing::warn!(functions = lost.len(), "the broker has lost functions; publishing them again");
            join_all(lost.iter().map(|copy| self.broker.publish_with_retry(QueueName::Functions, copy, &self.stop)))
                .await;
        }
    }

    async fn are_queues_empty(&self) -> bool {
        for name in QueueName::ALL.into_iter().filter(|name| name.holds_work() && *name != QueueName::Dead) {
            if !self.broker.depth(name).await.is_ok_and(|depth| depth.ready == 0) {
                return false;
            }
        }
        self.broker.held().is_empty()
    }
}

impl Queue for Transport {
    type Consumer = Outcomes;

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
            return self.local.publish(to, message).await;
        }
        let item = message.address.index;
        let mut message = message.clone();
        message.address.run_id = self.plan_id.clone();
        if item >= self.published_below && self.admission.is_under_way(item) {
            self.broker.publish_with_retry(to, &message, stop).await?;
        }
        // The outcome of an earlier process's function may have gone with its work folder.
        let wait = if item < self.published_below { Duration::ZERO } else { MIN_STRAGGLER_TIME };
        let since = Instant::now();
        self.copies().insert(item, Begun { message, since, due: since + wait, next_wait: 2 * MIN_STRAGGLER_TIME });
        Ok(())
    }

    fn consume(&self, from: QueueName, prefetch: u16) -> Outcomes {
        Outcomes {
            local: self.local.consume(from, prefetch),
            of_workers: self.broker.consume(from, prefetch),
            transport: self.clone(),
        }
    }
}

/// Receives the messages for the sink, until the run is stopped.
pub struct Outcomes {
    local: MemoryConsumer,
    of_workers: RabbitConsumer,
    transport: Transport,
}

impl Consumer for Outcomes {
    async fn next(&mut self) -> Option<Delivery> {
        loop {
            let mut delivery = tokio::select! {
                biased;
                delivery = self.local.next() => return delivery,
                () = self.transport.stop.cancelled() => return None,
                delivery = self.of_workers.next() => delivery?,
            };
            let address = &mut delivery.message.address;
            if address.run_id == self.transport.plan_id {
                if address.workers.is_empty() {
                    address.run_id = self.transport.run_id.clone();
                    return Some(delivery);
                }
                self.transport.intrusion.cancel();
            }
            // Its item gets an outcome under this plan. But it may belong to a process that has taken the run over.
            let ownership = Arc::clone(&self.transport.ownership);
            tokio::spawn(self.transport.stop.clone().run_until_cancelled_owned(async move {
                ownership.held().await;
                delivery.receipt.ack().await
            }));
        }
    }

    async fn retire(self) {
        self.of_workers.retire().await;
    }
}
