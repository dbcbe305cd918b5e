//! The queues of one run, as a standing worker uses them. It takes only messages of its plan, and reports what a result
//! has cost before it publishes that result.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use records::{
    RecordType,
    fleet::{Announcement, Report},
    message::Message,
};
use serde_json::Value;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use crate::{
    Consumer, Delivery, Queue, QueueError, QueueName,
    rabbitmq::{RabbitQueue, consumer::RabbitConsumer},
};

#[derive(Clone)]
pub(super) struct RunQueue {
    queue: RabbitQueue,
    /// `None` without a plan. Nobody reads reports then.
    plan_id: Option<String>,
    record_type: RecordType,
    make_report: Arc<dyn Fn() -> Report + Send + Sync>,
    /// It is locked while a report is published, so results that come together share the next report.
    reported_usage: Arc<Mutex<Reported>>,
    begun_reports: Arc<AtomicU64>,
}

/// The last report that the broker has confirmed.
#[derive(Default)]
struct Reported {
    number: u64,
    usage: Value,
}

impl RunQueue {
    pub fn new(
        queue: RabbitQueue,
        run: &Announcement,
        record_type: RecordType,
        make_report: impl Fn() -> Report + Send + Sync + 'static,
    ) -> Self {
        let plan_id = run.plan.is_some().then(|| run.plan_id.clone());
        Self {
            queue,
            plan_id,
            record_type,
            make_report: Arc::new(make_report),
            reported_usage: Arc::default(),
            begun_reports: Arc::default(),
        }
    }

    /// A failure does no harm, because the next report has all of this one.
    pub async fn report(&self) -> Result<(), QueueError> {
        let mut reported = self.reported_usage.lock().await;
        let report = self.current_report();
        if self.plan_id.is_some() {
            self.queue.publish(QueueName::Reports, &report.message(self.record_type)).await?;
            reported.usage = report.usage;
        }
        Ok(())
    }

    fn current_report(&self) -> Report {
        Report { is_busy: !self.queue.held().is_empty(), ..(self.make_report)() }
    }

    /// Returns once the broker has a report with all the usage up to this call.
    async fn report_usage(&self, stop: &CancellationToken) -> Result<(), QueueError> {
        let begun_before = self.begun_reports.load(Ordering::SeqCst);
        let mut reported = self.reported_usage.lock().await;
        if reported.number > begun_before {
            return Ok(());
        }
        let number = self.begun_reports.fetch_add(1, Ordering::SeqCst) + 1;
        let report = self.current_report();
        if report.usage != reported.usage {
            self.queue.publish_with_retry(QueueName::Reports, &report.message(self.record_type), stop).await?;
        }
        *reported = Reported { number, usage: report.usage };
        Ok(())
    }

    /// A message of an earlier plan is dropped, because the coordinator publishes its item again. Without a plan, the
    /// message waits for a worker that has one.
    async fn pass_over(self, delivery: Delivery) -> Result<(), QueueError> {
        if self.plan_id.is_none() {
            self.queue.publish(QueueName::InputsRetry, &delivery.message).await?;
        }
        delivery.receipt.ack().await
    }
}

impl Queue for RunQueue {
    type Consumer = PlanConsumer;

    async fn publish(&self, to: QueueName, message: &Message) -> Result<(), QueueError> {
        let _ = self.report().await;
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
        PlanConsumer { all: self.queue.consume(from, prefetch), run: self.clone() }
    }
}

/// Receives requests, and the messages of one plan.
pub(super) struct PlanConsumer {
    all: RabbitConsumer,
    run: RunQueue,
}

impl Consumer for PlanConsumer {
    async fn next(&mut self) -> Option<Delivery> {
        loop {
            let delivery = self.all.next().await?;
            let address = &delivery.message.address;
            if address.reply_to.is_some() || self.run.plan_id.as_ref() == Some(&address.run_id.0) {
                return Some(delivery);
            }
            tokio::spawn(self.run.clone().pass_over(delivery));
        }
    }

    async fn retire(self) {
        self.all.retire().await;
    }
}
