//! Inputs that all failed go back to the writer, which repairs them before it processes new functions. Tests this with
//! both kinds of queues.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use queue::{
    Consumer, Queue, QueueName,
    consume::{Route, StageMetrics, consume},
    memory::MemoryQueue,
    rabbitmq::{BrokerSettings, RabbitQueue},
    stage::{Input, Output, Stage, StageDecision, StageError},
};
use records::{
    Function, GeneratedInputs, Generation, Rejection, RepairRequest, WriteMethod,
    message::{Address, Message, RunId},
    reason::{Reason, StageName},
};
use tokio_util::sync::CancellationToken;

use crate::broker::Broker;

const ITEMS: u64 = 120;
const DEADLINE: Duration = Duration::from_secs(900);

/// What the writer receives, and what the executor returns.
#[derive(Clone)]
enum WriteTask {
    Write(Box<Function>),
    Repair(Box<RepairRequest>),
}

impl Input for WriteTask {
    fn read(message: &Message) -> serde_json::Result<Self> {
        message.decode().map(Self::Repair).or_else(|_| message.decode().map(Self::Write))
    }

    fn function(&self) -> &Function {
        match self {
            Self::Write(function) => function,
            Self::Repair(request) => &request.inputs.function,
        }
    }
}

impl Output for WriteTask {
    fn message(&self, address: Address) -> Message {
        match self {
            Self::Write(function) => Message::new(address, function),
            Self::Repair(request) => Message::new(address, request),
        }
    }

    fn goes_back(&self) -> bool {
        matches!(self, Self::Repair(_))
    }
}

/// Writes and repairs inputs, and remembers for each call the function's id and whether it was a repair.
#[derive(Default)]
struct Writer(Mutex<Vec<(String, bool)>>);

impl Stage for Writer {
    type Input = WriteTask;
    type Output = GeneratedInputs;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, task: WriteTask, _seed: u64) -> Result<StageDecision<GeneratedInputs>, StageError> {
        let is_repair = matches!(task, WriteTask::Repair(_));
        let (function, repairs_left) = match task {
            WriteTask::Write(function) => (*function, 2),
            WriteTask::Repair(request) => (request.inputs.function, request.inputs.repairs_left - 1),
        };
        self.0.lock().expect("nobody panics in here").push((function.id.clone(), is_repair));
        Ok(StageDecision::Pass(GeneratedInputs {
            function,
            examples: String::new(),
            generation: generation(),
            repairs_left,
            wants_review: false,
        }))
    }
}

/// Requests as many repairs as the function's name says.
struct Executor;

impl Stage for Executor {
    type Input = GeneratedInputs;
    type Output = WriteTask;
    const NAME: StageName = StageName::Execute;

    async fn process(&self, inputs: GeneratedInputs, _seed: u64) -> Result<StageDecision<WriteTask>, StageError> {
        let wanted: u32 = inputs.function.name.parse().expect("a number");
        let done = StageDecision::Pass(WriteTask::Write(Box::new(inputs.function.clone())));
        let repaired = 2 - inputs.repairs_left;
        if repaired >= wanted || inputs.repairs_left == 0 {
            return Ok(done);
        }
        let request = RepairRequest { inputs, problem: "all failed".into(), keep: false };
        Ok(StageDecision::Pass(WriteTask::Repair(Box::new(request))))
    }
}

fn generation() -> Generation {
    Generation {
        model: "m".into(),
        prompt: "p".into(),
        prompt_sha256: String::new(),
        temperature: 0.0,
        top_p: 1.0,
        seed: None,
        prompt_tokens: 0,
        completion_tokens: 0,
        finish_reason: "stop".into(),
        completion: String::new(),
        method: WriteMethod::Plain.into(),
        ..Generation::default()
    }
}

/// The inputs of item `index` need `index % 4` repairs, but only two are allowed.
fn message(index: u64) -> Message {
    let function = Function {
        id: index.to_string(),
        name: (index % 4).to_string(),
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
    Message::new(Address { run_id: RunId("r".into()), seed: 0, shard: 0, index, reply_to: None }, &function)
}

/// A request to repair the inputs of item `index`.
fn repair(index: u64) -> Message {
    let function = message(index).decode::<Function>().expect("a function");
    let inputs = GeneratedInputs {
        function,
        examples: String::new(),
        generation: generation(),
        repairs_left: 1,
        wants_review: false,
    };
    Message::new(message(index).address, &RepairRequest { inputs, problem: "all failed".into(), keep: false })
}

fn metrics() -> StageMetrics {
    StageMetrics::register(&prometheus::Registry::new()).expect("a fresh registry")
}

async fn assert_every_item_gets_one_outcome(queue: impl Queue) {
    for index in 0..ITEMS {
        queue.publish(QueueName::Functions, &message(index)).await.expect("confirmed");
    }
    let (writer, stop) = (Arc::new(Writer::default()), CancellationToken::new());
    let working = [
        tokio::spawn(consume(Arc::clone(&writer), queue.clone(), Route::WRITE_INPUTS, 4, metrics(), stop.clone())),
        tokio::spawn(consume(Arc::new(Executor), queue.clone(), Route::EXECUTE, 4, metrics(), stop.clone())),
    ];
    let mut outcomes = queue.consume(QueueName::Outcomes, 10);
    let mut ended: BTreeMap<u64, u32> = BTreeMap::new();
    let all = async {
        while ended.len() < ITEMS as usize {
            let delivery = outcomes.next().await.expect("open");
            let index = delivery.message.address.index;
            *ended.entry(index).or_default() += 1;
            delivery.receipt.ack().await.expect("acknowledged");
        }
    };
    tokio::time::timeout(DEADLINE, all).await.expect("every item in time");
    stop.cancel();
    for one in working {
        one.await.expect("no panic");
    }
    assert!(ended.values().all(|times| *times == 1), "{ended:?}");
    let calls = writer.0.lock().expect("nobody panics in here").clone();
    for index in 0..ITEMS {
        let repairs = calls.iter().filter(|(id, repair)| *id == index.to_string() && *repair).count() as u64;
        assert_eq!(repairs, (index % 4).min(2), "repairs of item {index}");
        let writes = calls.iter().filter(|(id, repair)| *id == index.to_string() && !*repair).count();
        assert_eq!(writes, 1, "item {index}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_item_gets_one_outcome_within_one_process() {
    assert_every_item_gets_one_outcome(MemoryQueue::with_capacities(|_| 256)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_item_gets_one_outcome_over_a_broker() {
    let broker = Broker::shared();
    let settings = BrokerSettings::new(broker.url(), "repairs", 300);
    assert_every_item_gets_one_outcome(RabbitQueue::connect(&settings, "test").await.expect("a broker that runs"))
        .await;
}

/// Repairs are processed before functions, and also if there are no functions.
#[tokio::test]
async fn repairs_are_processed_first() {
    let queue = MemoryQueue::with_capacities(|_| 256);
    let (writer, stop) = (Arc::new(Writer::default()), CancellationToken::new());
    queue.publish(QueueName::Repairs, &repair(0)).await.expect("room");
    let working =
        tokio::spawn(consume(Arc::clone(&writer), queue.clone(), Route::WRITE_INPUTS, 1, metrics(), stop.clone()));
    let mut inputs = queue.consume(QueueName::Inputs, 10);
    let mut next = async || {
        let delivery = tokio::time::timeout(DEADLINE, inputs.next()).await.expect("inputs in time");
        let delivery = delivery.expect("open");
        delivery.receipt.ack().await.expect("acknowledged");
    };
    next().await;
    for index in 1..=20 {
        queue.publish(QueueName::Functions, &message(index)).await.expect("room");
    }
    for index in 21..=25 {
        queue.publish(QueueName::Repairs, &repair(index)).await.expect("room");
    }
    for _ in 1..=25 {
        next().await;
    }
    stop.cancel();
    working.await.expect("no panic");
    let calls = writer.0.lock().expect("nobody panics in here").clone();
    // The worker may have received a few functions before the repairs were published.
    let last_repair = calls.iter().rposition(|(_, repair)| *repair).expect("repairs");
    assert!(last_repair < 12, "{calls:?}");
}

/// Fails on every record.
struct Broken;

impl Stage for Broken {
    type Input = WriteTask;
    type Output = GeneratedInputs;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, _: WriteTask, _seed: u64) -> Result<StageDecision<GeneratedInputs>, StageError> {
        Err(StageError::Failed("it always fails".into()))
    }
}

#[tokio::test]
async fn a_repair_that_always_fails_ends_as_a_rejection() {
    let (queue, stop) = (MemoryQueue::with_capacities(|_| 16), CancellationToken::new());
    queue.publish(QueueName::Repairs, &repair(7)).await.expect("room");
    let working =
        tokio::spawn(consume(Arc::new(Broken), queue.clone(), Route::WRITE_INPUTS, 4, metrics(), stop.clone()));
    let mut outcomes = queue.consume(QueueName::Outcomes, 10);
    let outcome = tokio::time::timeout(DEADLINE, outcomes.next()).await.expect("an outcome in time").expect("open");
    let rejection: Rejection = outcome.message.decode().expect("a rejection");
    assert_eq!((&*rejection.id, rejection.reason), ("7", Reason::Poison));
    stop.cancel();
    working.await.expect("it does not panic");
}
