//! Copies of a record that is set aside are merged, so that a record which kills workers cannot multiply.

use std::{collections::HashSet, sync::Arc};

use queue::{
    BoxFuture, Consumer, Delivery, Queue, QueueError, QueueName, Receipt,
    consume::{MAX_TIMES_SET_ASIDE, Route, StageMetrics, consume},
    memory::{MemoryConsumer, MemoryQueue},
};
use records::{
    RecordType,
    message::{Message, RunId},
};
use runtime::timers;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::set_aside::{PassingStage, message};

/// What a fault does to a delivery from a queue.
type Fault = fn(QueueName, &mut Delivery);

const NO_FAULT: Fault = |_, _| ();

#[derive(Clone)]
struct FaultyQueue(MemoryQueue, Fault);

impl Queue for FaultyQueue {
    type Consumer = FaultyConsumer;

    async fn publish(&self, to: QueueName, message: &Message) -> Result<(), QueueError> {
        self.0.publish(to, message).await
    }

    async fn publish_with_retry(
        &self,
        to: QueueName,
        message: &Message,
        _stop: &CancellationToken,
    ) -> Result<(), QueueError> {
        self.0.publish(to, message).await
    }

    fn consume(&self, from: QueueName, prefetch: u16) -> FaultyConsumer {
        FaultyConsumer { consumer: self.0.consume(from, prefetch), from, fault: self.1 }
    }
}

struct FaultyConsumer {
    consumer: MemoryConsumer,
    from: QueueName,
    fault: Fault,
}

impl Consumer for FaultyConsumer {
    async fn next(&mut self) -> Option<Delivery> {
        let mut delivery = self.consumer.next().await?;
        (self.fault)(self.from, &mut delivery);
        Some(delivery)
    }

    async fn retire(self) {}
}

/// The receipt of a message that another worker has received meanwhile.
struct LostReceipt;

impl Receipt for LostReceipt {
    fn is_lost(&self) -> bool {
        true
    }

    fn ack(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        Box::pin(async { Err(QueueError::Unavailable("the channel was closed".into())) })
    }

    fn requeue(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        self.ack()
    }

    fn dead_letter(self: Box<Self>, _reason: String) -> BoxFuture<'static, Result<(), QueueError>> {
        self.ack()
    }
}

fn copy(times_set_aside: u32) -> Message {
    let mut record = message(0);
    record.history.times_set_aside = times_set_aside;
    record
}

/// Creates queues in which `records` are set aside.
async fn queue_with(records: &[Message]) -> MemoryQueue {
    let queue = MemoryQueue::with_capacities(|_| 1_000);
    for record in records {
        queue.publish(QueueName::FunctionsIsolated, record).await.expect("room");
    }
    queue
}

fn start_worker(queue: &MemoryQueue, route: Route, fault: Fault) {
    let metrics = StageMetrics::register(&prometheus::Registry::new()).expect("a fresh registry");
    let queue = FaultyQueue(queue.clone(), fault);
    tokio::spawn(consume(Arc::new(PassingStage), queue, route, 1, metrics, CancellationToken::new()));
}

/// Takes messages from a queue until no more come.
async fn drain(queue: &MemoryQueue, from: QueueName) -> Vec<Message> {
    let mut consumer = queue.consume(from, 1_000);
    let mut messages = Vec::new();
    while let Ok(Some(delivery)) = timeout(2 * timers::MAX_SET_ASIDE_DELAY.get(), consumer.next()).await {
        messages.push(delivery.message);
        delivery.receipt.ack().await.expect("acknowledged");
    }
    messages
}

/// Sets `records` aside, and returns those that a worker then sends back to their stage.
async fn returned_from(records: &[Message], fault: Fault) -> Vec<Message> {
    let queue = queue_with(records).await;
    let route = Route { from: &[QueueName::Functions], ..Route::WRITE_INPUTS };
    start_worker(&queue, route, fault);
    drain(&queue, route.retry).await
}

#[tokio::test(start_paused = true)]
async fn only_the_copy_that_was_set_aside_most_often_returns() {
    assert_eq!(returned_from(&[3, 7, 7, 5].map(copy), NO_FAULT).await, [copy(7)]);
}

#[tokio::test(start_paused = true)]
async fn records_that_only_resemble_each_other_all_return() {
    let mut records = [0; 5].map(message);
    records[1].address.index = 1;
    records[2].address.run_id = RunId("another".into());
    records[3].address.reply_to = Some("a caller".into());
    records[4].body = message(1).body;

    assert_eq!(HashSet::from_iter(returned_from(&records, NO_FAULT).await), HashSet::from(records));
}

#[tokio::test(start_paused = true)]
async fn a_copy_whose_connection_is_lost_removes_no_other() {
    let lose_first_copy: Fault = |_, delivery| {
        if delivery.message == copy(7) {
            tokio::spawn(std::mem::replace(&mut delivery.receipt, Box::new(LostReceipt)).ack());
        }
    };

    assert_eq!(returned_from(&[copy(7), copy(1)], lose_first_copy).await, [copy(1)]);
}

#[tokio::test(start_paused = true)]
async fn a_rejected_record_leaves_no_copy_behind() {
    // The record has killed the worker that returned it, before that worker could acknowledge it.
    let killer = copy(MAX_TIMES_SET_ASIDE - 1);
    let queue = queue_with(std::slice::from_ref(&killer)).await;
    queue.publish(QueueName::Functions, &killer).await.expect("room");
    let count_death: Fault = |from, delivery| delivery.delivery_count = u64::from(from == QueueName::Functions);

    start_worker(&queue, Route::WRITE_INPUTS, count_death);

    let outcomes = drain(&queue, QueueName::Outcomes).await;
    assert_eq!(outcomes.iter().map(|outcome| outcome.record_type).collect::<Vec<_>>(), [RecordType::Rejection]);
    assert_eq!(drain(&queue, QueueName::Inputs).await, [], "a copy was processed");
}
