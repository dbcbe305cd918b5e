//! Messages that may crash workers are processed alone, and this must never count as a failed delivery of others.

use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use queue::{
    Consumer, Queue, QueueName,
    consume::{Route, StageMetrics, consume},
    rabbitmq::{BrokerSettings, RabbitQueue},
    stage::{Stage, StageError, Verdict},
};
use records::{
    Function, RecordType, Rejection,
    message::{Address, Message, RunId},
    reason::{Reason, StageName},
};
use tokio_util::sync::CancellationToken;

use crate::broker::Broker;

const WORKERS: usize = 6;
const CONCURRENCY: usize = 32;
const RECORDS: u64 = 300;
const DEADLINE: Duration = Duration::from_secs(900);

/// Counts the records that it is processing, and rejects a suspect that is not alone.
#[derive(Default)]
struct Slow(AtomicUsize);

/// Every fourth message is to be processed alone, as after a fleet was killed several times.
fn is_suspect(index: u64) -> bool {
    index.is_multiple_of(4)
}

impl Stage for Slow {
    type Input = Function;
    type Output = Function;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, function: Function, _seed: u64) -> Result<Verdict<Function>, StageError> {
        let before = self.0.fetch_add(1, Ordering::SeqCst);
        tokio::time::sleep(Duration::from_millis(20)).await;
        let after = self.0.fetch_sub(1, Ordering::SeqCst) - 1;
        if is_suspect(function.id.parse().expect("a number")) && before + after > 0 {
            return Ok(Rejection::of(&function, Reason::Poison, "not alone").into());
        }
        Ok(Verdict::Pass(function))
    }
}

fn message(index: u64) -> Message {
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
        calls: Vec::new(),
        meta: serde_json::Map::new(),
    };
    let address = Address { run_id: RunId("r".into()), seed: 0, shard: 0, index, reply_to: None, workers: Vec::new() };
    Message::new(address, &function)
}

#[tokio::test(flavor = "multi_thread")]
async fn no_record_is_rejected_because_others_are_processed_alone() {
    let broker = Broker::shared();
    let settings = BrokerSettings::new(broker.url(), "isolation", 300);
    let connect = || async { RabbitQueue::connect(&settings, "test").await.expect("a broker that runs") };
    let queue = connect().await;
    for index in 0..RECORDS {
        let to = if is_suspect(index) { QueueName::FunctionsIsolated } else { QueueName::Functions };
        queue.publish(to, &message(index)).await.expect("confirmed");
    }
    let stop = CancellationToken::new();
    let mut workers = Vec::new();
    for _ in 0..WORKERS {
        let metrics = StageMetrics::register(&prometheus::Registry::new()).expect("a fresh registry");
        let worked = consume(
            Arc::new(Slow::default()),
            connect().await,
            Route::WRITE_INPUTS,
            CONCURRENCY,
            metrics,
            stop.clone(),
        );
        workers.push(tokio::spawn(worked));
    }
    let mut passed = queue.consume(QueueName::Inputs, 100);
    let mut rejected = queue.consume(QueueName::Outcomes, 100);
    let mut seen = BTreeSet::new();
    let all = async {
        while seen.len() < RECORDS as usize {
            let delivery = tokio::select! { d = passed.next() => d, d = rejected.next() => d };
            let delivery = delivery.expect("open");
            let message = delivery.message;
            assert_ne!(message.record_type, RecordType::Rejection, "{} was rejected", message.address.index);
            seen.insert(message.address.index);
            delivery.receipt.ack().await.expect("acknowledged");
        }
    };
    tokio::time::timeout(DEADLINE, all).await.expect("every record in time");
    stop.cancel();
    for worker in workers {
        worker.await.expect("no panic");
    }
}
