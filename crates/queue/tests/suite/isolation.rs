//! Messages that may crash workers are processed one at a time, and alone once a worker has died on them. This must never
//! count as a failed delivery of others.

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
    consume::{Ending, Route, Shares, StageMetrics, consume_share},
    rabbitmq::{BrokerSettings, RabbitQueue},
    stage::{Stage, StageDecision, StageError},
};
use records::{
    Function, RecordType, Rejection,
    message::{Address, Message, RunId},
    reason::{Reason, StageName},
};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use crate::{broker::Broker, rabbitmq};

const WORKERS: usize = 6;
const CONCURRENCY: usize = 32;
const RECORDS: u64 = 300;
const DEADLINE: Duration = Duration::from_secs(900);

/// Counts the records and the suspects that it is processing, and rejects one that has more company than it should.
#[derive(Default)]
struct Slow {
    records: AtomicUsize,
    suspects: AtomicUsize,
    /// How many suspects were processed beside other records.
    accompanied: AtomicUsize,
}

/// Every fourth message is a suspect, as after a fleet was killed several times.
fn is_suspect(index: u64) -> bool {
    index.is_multiple_of(4)
}

/// A worker has died on the first suspects.
const DIED_ON: u64 = 3;

impl Stage for Slow {
    type Input = Function;
    type Output = Function;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, function: Function, _seed: u64) -> Result<StageDecision<Function>, StageError> {
        let index: u64 = function.id.parse().expect("a number");
        let is_suspect = is_suspect(index);
        let before = self.records.fetch_add(1, Ordering::SeqCst);
        let other_suspects = self.suspects.fetch_add(is_suspect.into(), Ordering::SeqCst);
        tokio::time::sleep(Duration::from_millis(20)).await;
        self.suspects.fetch_sub(is_suspect.into(), Ordering::SeqCst);
        let has_company = before + self.records.fetch_sub(1, Ordering::SeqCst) > 1;
        self.accompanied.fetch_add((is_suspect && has_company).into(), Ordering::SeqCst);
        if is_suspect && (other_suspects > 0 || has_company && index < 4 * DIED_ON) {
            return Ok(Rejection::of(&function, Reason::Poison, "not alone").into());
        }
        Ok(StageDecision::Pass(function))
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
    let dying = connect().await;
    let mut suspects = dying.consume(QueueName::FunctionsIsolated, DIED_ON as u16);
    for _ in 0..DIED_ON {
        std::mem::forget(suspects.next().await);
    }
    drop(suspects);
    dying.close().await;
    let stages: Vec<Arc<Slow>> = (0..WORKERS).map(|_| Arc::default()).collect();
    let stop = CancellationToken::new();
    let mut workers = Vec::new();
    for stage in &stages {
        let metrics = StageMetrics::register(&prometheus::Registry::new()).expect("a fresh registry");
        // A worker that has just started takes no suspects.
        let share = Shares::started_at(tokio::time::Instant::now() - Duration::from_secs(60)).add("");
        let (route, ending) = (Route::WRITE_INPUTS, Ending::at(stop.clone()));
        let worked = consume_share(Arc::clone(stage), connect().await, route, CONCURRENCY, metrics, share, ending);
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
    assert!(stages.iter().any(|stage| stage.accompanied.load(Ordering::SeqCst) > 0), "suspects hold up all work");
}

/// Never finishes a record.
#[derive(Default)]
struct Stuck {
    has_begun: Notify,
}

impl Stage for Stuck {
    type Input = Function;
    type Output = Function;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, _function: Function, _seed: u64) -> Result<StageDecision<Function>, StageError> {
        self.has_begun.notify_one();
        std::future::pending().await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_busy_worker_returns_a_suspect_that_it_has_not_run_long_enough_for() {
    let broker = Broker::shared();
    let queue = rabbitmq::queue(&broker, "busy").await;
    let stage = Arc::new(Stuck::default());
    let metrics = StageMetrics::register(&prometheus::Registry::new()).expect("a fresh registry");
    let share = Shares::started_at(tokio::time::Instant::now() - Duration::from_secs(5)).add("");
    let ending = Ending::separate();
    let working = consume_share(Arc::clone(&stage), queue.clone(), Route::WRITE_INPUTS, 1, metrics, share, ending);
    let worker = tokio::spawn(working);

    queue.publish(QueueName::Functions, &message(1)).await.expect("confirmed");
    tokio::time::timeout(DEADLINE, stage.has_begun.notified()).await.expect("its only slot is in use");
    let mut suspect = message(0);
    suspect.history.crashes = 2;
    queue.publish(QueueName::FunctionsIsolated, &suspect).await.expect("confirmed");

    let returned = rabbitmq::next(&mut queue.consume(QueueName::FunctionsIsolated, 1)).await;
    assert_eq!((returned.message, returned.crashes), (suspect, 0));
    worker.abort();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_connection_is_no_crash() {
    let broker = Broker::shared();
    let survivor = rabbitmq::queue(&broker, "outage").await;
    survivor.publish(QueueName::Functions, &message(0)).await.expect("confirmed");
    let mut consumer = survivor.consume(QueueName::Functions, 1);
    let _held = rabbitmq::next(&mut consumer).await;

    let closed = broker.control(&["close_all_connections", "a test"]);
    assert!(closed.expect("rabbitmqctl").status.success());
    let after_outage = rabbitmq::next(&mut consumer).await;
    assert_eq!((after_outage.delivery_count, after_outage.crashes), (1, 0));

    // A worker that dies is still counted.
    survivor.publish_with_retry(QueueName::Repairs, &message(1), &CancellationToken::new()).await.expect("confirmed");
    let dying = rabbitmq::queue(&broker, "outage").await;
    std::mem::forget(rabbitmq::next(&mut dying.consume(QueueName::Repairs, 1)).await);
    dying.close().await;
    let after_crash = rabbitmq::next(&mut survivor.consume(QueueName::Repairs, 1)).await;
    assert_eq!((after_crash.delivery_count, after_crash.crashes), (1, 1));
}
