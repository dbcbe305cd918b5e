//! A record whose deliveries are lost is set aside for a while, and fails only if that keeps happening.

use std::{collections::BTreeSet, sync::Arc};

use queue::{
    Consumer as _, Queue as _, QueueName,
    consume::{MAX_TIMES_SET_ASIDE, Route, StageMetrics, consume},
    memory::MemoryQueue,
    stage::{Stage, StageDecision, StageError},
};
use records::{
    Function, RecordType,
    message::{Address, Message, RunId},
    reason::StageName,
};
use runtime::timers;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::{broker::Broker, rabbitmq};

pub struct PassingStage;

impl Stage for PassingStage {
    type Input = Function;
    type Output = Function;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, function: Function, _seed: u64) -> Result<StageDecision<Function>, StageError> {
        Ok(StageDecision::Pass(function))
    }
}

pub fn message(index: u64) -> Message {
    let function = Function {
        id: index.to_string(),
        name: "f".into(),
        parameters: Vec::new(),
        code: String::new(),
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta: serde_json::Map::new(),
    };
    let address = Address { run_id: RunId("r".into()), seed: 0, shard: 0, index, reply_to: None };
    Message::new(address, &function)
}

/// Lets `deaths` workers die on a record, and returns the message that a sound worker then sends to the queue `to`.
async fn result_after(deaths: u32, times_set_aside: u32, to: QueueName) -> Message {
    let broker = Broker::shared();
    let queue = rabbitmq::queue(&broker, "aside").await;
    let mut record = message(0);
    record.history.times_set_aside = times_set_aside;
    queue.publish(QueueName::Functions, &record).await.expect("confirmed");

    for _ in 0..deaths {
        let dying = rabbitmq::queue(&broker, "aside").await;
        std::mem::forget(rabbitmq::next(&mut dying.consume(QueueName::Functions, 1)).await);
        dying.close().await;
    }

    let route = Route::WRITE_INPUTS;
    let metrics = StageMetrics::register(&prometheus::Registry::new()).expect("a fresh registry");
    let worker =
        tokio::spawn(consume(Arc::new(PassingStage), queue.clone(), route, 1, metrics, CancellationToken::new()));

    let result = rabbitmq::next(&mut queue.consume(to, 1)).await.message;
    worker.abort();
    result
}

#[tokio::test(flavor = "multi_thread")]
async fn one_lost_delivery_changes_nothing() {
    let result = result_after(1, 0, QueueName::Inputs).await;
    assert_eq!(result.record_type, RecordType::Function);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_record_that_keeps_losing_deliveries_is_rejected() {
    let result = result_after(1, MAX_TIMES_SET_ASIDE - 1, QueueName::Outcomes).await;
    assert_eq!(result.record_type, RecordType::Rejection);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_record_that_was_often_set_aside_still_gets_its_attempt() {
    let result = result_after(0, MAX_TIMES_SET_ASIDE - 1, QueueName::Inputs).await;
    assert_eq!(result.record_type, RecordType::Function);
    assert_eq!(result.history.times_set_aside, 0, "the next step counts anew");
}

#[tokio::test(start_paused = true)]
async fn a_busy_worker_returns_all_records_that_are_set_aside_soon_but_not_together() {
    let queue = MemoryQueue::with_capacities(|_| 1_000);
    for index in 0..500 {
        queue.publish(QueueName::FunctionsIsolated, &message(index)).await.expect("room");
    }

    let route = Route { from: &[QueueName::Functions], ..Route::WRITE_INPUTS };
    let metrics = StageMetrics::register(&prometheus::Registry::new()).expect("a fresh registry");
    let begun = Instant::now();
    tokio::spawn(consume(Arc::new(PassingStage), queue.clone(), route, 1, metrics, CancellationToken::new()));

    let mut returned = queue.consume(route.retry, 1_000);
    let mut seconds = BTreeSet::new();
    for _ in 0..500 {
        returned.next().await.expect("open").receipt.ack().await.expect("acknowledged");
        seconds.insert(begun.elapsed().as_secs());
    }
    assert!(seconds.len() > 10 && begun.elapsed() <= 2 * timers::MAX_SET_ASIDE_DELAY.get(), "{seconds:?}");
}
