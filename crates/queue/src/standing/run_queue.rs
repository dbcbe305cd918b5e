//! The queues of one run, as a standing worker uses them. They differ from the plain queues in two ways:
//!
//! - The worker receives only the messages of the plan that it follows, and requests that expect a reply.
//! - Before a result is published, a report tells the coordinator what the results have cost.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Instant,
};

use records::{
    RecordType,
    fleet::{Announcement, Report},
    message::{Message, RunId},
};
use runtime::timers;
use serde_json::Value;
use tokio::{sync::Mutex, time::sleep};
use tokio_util::sync::CancellationToken;

use crate::{
    Consumer, Delivery, Queue, QueueError, QueueName,
    rabbitmq::{RabbitQueue, consumer::RabbitConsumer},
};

/// The queues of one run. Clones share them.
#[derive(Clone)]
pub(super) struct RunQueue {
    queue: RabbitQueue,
    /// `None` for an announcement without a plan. Nobody reads reports then.
    plan_id: Option<String>,
    report_type: RecordType,
    make_report: Arc<dyn Fn() -> Report + Send + Sync>,
    /// Locked while a report is being published. All results that finish meanwhile wait for the lock, and one further
    /// report then covers the usage of all of them.
    confirmed_report: Arc<Mutex<ConfirmedReport>>,
    /// How many reports [`Self::report_usage`] has begun. This count gives each of them its number.
    begun_reports: Arc<AtomicU64>,
}

/// What the broker has confirmed so far.
#[derive(Default)]
struct ConfirmedReport {
    /// The number of the last report that [`RunQueue::report_usage`] has finished.
    number: u64,
    /// The usage in the last confirmed report.
    usage: Value,
}

impl RunQueue {
    pub fn new(
        queue: RabbitQueue,
        run: &Announcement,
        report_type: RecordType,
        make_report: impl Fn() -> Report + Send + Sync + 'static,
    ) -> Self {
        let plan_id = if run.plan.is_some() { Some(run.plan_id.clone()) } else { None };

        Self {
            queue,
            plan_id,
            report_type,
            make_report: Arc::new(make_report),
            confirmed_report: Arc::default(),
            begun_reports: Arc::default(),
        }
    }

    /// Tries once to publish a report. A failure does no harm, because the next report repeats all that this one says.
    pub async fn publish_report(&self) -> Result<(), QueueError> {
        let mut confirmed = self.confirmed_report.lock().await;
        let report = self.current_report();

        if self.plan_id.is_some() {
            self.queue.publish(QueueName::Reports, &report.message(self.report_type)).await?;
            confirmed.usage = report.usage;
        }
        Ok(())
    }

    fn current_report(&self) -> Report {
        let holds_messages = !self.queue.held().is_empty();
        Report { is_busy: holds_messages, ..(self.make_report)() }
    }

    /// Returns once the broker has a report with all the usage up to this call.
    pub async fn report_usage(&self, stop: &CancellationToken) -> Result<(), QueueError> {
        let begun_before_this_call = self.begun_reports.load(Ordering::SeqCst);
        loop {
            match self.try_to_report_usage(begun_before_this_call).await {
                // The lock is free meanwhile, so the regular reports can notice that the queues are deleted.
                Err(error) if !stop.is_cancelled() => {
                    tracing::debug!(%error, "the broker takes no report");
                    stop.run_until_cancelled(sleep(timers::RETRY_PAUSE.get())).await;
                }
                result => return result,
            }
        }
    }

    async fn try_to_report_usage(&self, begun_before_this_call: u64) -> Result<(), QueueError> {
        let mut confirmed = self.confirmed_report.lock().await;
        if confirmed.number > begun_before_this_call {
            // While this call waited for the lock, another call made a report. The number of that report shows that the
            // report was begun after this call started, so it includes our usage.
            return Ok(());
        }

        let number = self.begun_reports.fetch_add(1, Ordering::SeqCst) + 1;
        let report = self.current_report();
        if self.plan_id.is_some() && report.usage != confirmed.usage {
            self.queue.publish(QueueName::Reports, &report.message(self.report_type)).await?;
        }

        *confirmed = ConfirmedReport { number, usage: report.usage };
        Ok(())
    }

    /// Whether this worker should process the message.
    fn is_for_this_worker(&self, message: &Message) -> bool {
        let is_request = message.address.reply_to.is_some();
        // In a run with a plan, each message has the id of its plan in place of the id of the run.
        let RunId(plan_id_of_message) = &message.address.run_id;

        is_request || self.plan_id.as_ref() == Some(plan_id_of_message)
    }

    /// Gets rid of a message that is not for this worker.
    ///
    /// If the worker has a plan, the message belongs to an earlier plan. It is dropped, because the coordinator
    /// publishes its item again. If the worker has no plan, the message is requeued for a worker that has one.
    async fn skip(self, delivery: Delivery) -> Result<(), QueueError> {
        if self.plan_id.is_none() {
            self.queue.publish(QueueName::InputsRetry, &delivery.message).await?;
        }
        delivery.receipt.ack().await
    }
}

impl Queue for RunQueue {
    type Consumer = PlanConsumer;

    async fn publish(&self, to: QueueName, message: &Message) -> Result<(), QueueError> {
        let _ = self.publish_report().await;
        self.queue.publish(to, message).await
    }

    async fn publish_with_retry(
        &self,
        to: QueueName,
        message: &Message,
        stop: &CancellationToken,
    ) -> Result<(), QueueError> {
        self.report_usage(stop).await?;
        self.queue.publish_with_retry(to, message, stop).await
    }

    fn consume(&self, from: QueueName, prefetch: u16) -> PlanConsumer {
        PlanConsumer { unfiltered: self.queue.consume(from, prefetch), run_queue: self.clone() }
    }
}

/// Receives requests, and the messages of one plan.
pub(super) struct PlanConsumer {
    unfiltered: RabbitConsumer,
    run_queue: RunQueue,
}

impl Consumer for PlanConsumer {
    async fn next(&mut self) -> Option<Delivery> {
        loop {
            let delivery = self.unfiltered.next().await?;
            if self.run_queue.is_for_this_worker(&delivery.message) {
                return Some(delivery);
            }
            tokio::spawn(self.run_queue.clone().skip(delivery));
        }
    }

    fn waiting_since(&mut self) -> Option<Instant> {
        self.unfiltered.waiting_since()
    }

    async fn retire(self) {
        self.unfiltered.retire().await;
    }
}
