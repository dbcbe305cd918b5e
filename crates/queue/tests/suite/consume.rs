//! Runs a stage that fails in different ways, with the consume loop on in-memory queues and as a filter.

use std::{
    assert_matches,
    collections::BTreeMap,
    fs::File,
    sync::{Arc, Mutex},
    time::Duration,
};

use queue::{
    Consumer, Queue, QueueName,
    consume::{Route, StageMetrics, consume},
    filter,
    memory::MemoryQueue,
    stage::{Stage, StageDecision, StageError},
};
use records::{
    Function, GeneratedInputs, Generation, RecordType, Rejection, WriteMethod,
    message::{Address, Message, RunId},
    reason::{Reason, StageName},
};
use runtime::attempt::MAX_ATTEMPTS;
use runtime::error::Failure;
use tokio_util::sync::CancellationToken;

const ITEMS: u64 = 300;

/// Does what the function's name says, and counts the calls for each function.
#[derive(Default)]
struct ScriptedStage {
    calls: Mutex<BTreeMap<String, u32>>,
    outage: Option<&'static str>,
}

impl Stage for ScriptedStage {
    type Input = Function;
    type Output = GeneratedInputs;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, function: Function, _seed: u64) -> Result<StageDecision<GeneratedInputs>, StageError> {
        let calls = {
            let mut calls = self.calls.lock().expect("nobody panics in here");
            let calls = calls.entry(function.id.clone()).or_default();
            *calls += 1;
            *calls
        };
        match function.name.as_str() {
            "rejected" => Ok(Rejection::of(&function, Reason::NoExamples, "none").into()),
            "down_twice" if calls <= 2 => Err(StageError::Unavailable("down".into())),
            "fails_once" if calls == 1 => Err(StageError::Failed("once".into())),
            "fails_always" => Err(StageError::Failed("always".into())),
            "never_ends" => std::future::pending().await,
            "waits_long" if calls <= MAX_ATTEMPTS => {
                runtime::attempt::note_waiting(Duration::from_secs(600));
                std::future::pending().await
            }
            "refused" => Err(StageError::Refused("too long".into())),
            "unanswered" => Err(StageError::Unanswered("timed out".into())),
            "panics_always" => panic!("as a bug in a stage would"),
            _ => Ok(StageDecision::Pass(GeneratedInputs {
                function,
                examples: String::new(),
                generation: generation(),
                wants_review: false,
                repairs_left: 0,
            })),
        }
    }

    fn outage(&self) -> Option<String> {
        self.outage.map(str::to_owned)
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

fn function(index: u64) -> Function {
    let name = match index % 50 {
        1 => "rejected",
        2 => "down_twice",
        3 => "fails_once",
        4 => "fails_always",
        5 => "panics_always",
        7 => "refused",
        8 => "unanswered",
        9 if index < 50 => "waits_long",
        10 if index < 50 => "never_ends",
        _ => "works",
    };
    Function {
        id: format!("f{index}"),
        name: name.into(),
        parameters: vec!["a".into()],
        code: String::new(),
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta: serde_json::Map::new(),
    }
}

#[tokio::test(start_paused = true)]
async fn every_record_gets_one_outcome_however_the_stage_fails() {
    assert_one_outcome_each(0).await;
}

/// Threads need the real clock, so this leaves out the first functions, which wait for minutes.
#[tokio::test(flavor = "multi_thread")]
async fn every_record_gets_one_outcome_on_several_threads() {
    assert_one_outcome_each(50).await;
}

async fn assert_one_outcome_each(first: u64) {
    let queue = MemoryQueue::with_capacities(|_| 64);
    let stage = Arc::new(ScriptedStage::default());
    let metrics = StageMetrics::register(&prometheus::Registry::new()).expect("a fresh registry");
    let stop = CancellationToken::new();
    let worker =
        tokio::spawn(consume(Arc::clone(&stage), queue.clone(), Route::WRITE_INPUTS, 8, metrics, stop.clone()));
    let feeder = queue.clone();
    tokio::spawn(async move {
        for index in first..first + ITEMS {
            let address = Address { run_id: RunId("r".into()), seed: 0, shard: 0, index, reply_to: None };
            feeder.publish(QueueName::Functions, &Message::new(address, &function(index))).await.expect("open");
        }
    });

    let mut passed = queue.consume(QueueName::Inputs, 1);
    let mut rejected = queue.consume(QueueName::Outcomes, 1);
    let mut outcomes: BTreeMap<u64, String> = BTreeMap::new();
    while outcomes.len() < ITEMS as usize {
        let delivery = tokio::time::timeout(Duration::from_secs(2 * 3600), async {
            tokio::select! { d = passed.next() => d, d = rejected.next() => d }
        });
        let delivery = delivery.await.expect("an outcome in time").expect("open");
        let message = delivery.message;
        let outcome = match message.record_type {
            RecordType::GeneratedInputs => "pass".to_owned(),
            _ => message.decode::<Rejection>().expect("a rejection").reason.to_string(),
        };
        let before = outcomes.insert(message.address.index, outcome);
        assert!(before.is_none(), "item {} has two outcomes", message.address.index);
        delivery.receipt.ack().await.expect("acknowledged");
    }
    stop.cancel();
    worker.await.expect("no panic");

    for index in first..first + ITEMS {
        let Function { id, name, .. } = function(index);
        let calls = stage.calls.lock().expect("nobody panics in here")[&id];
        let (outcome, expected_calls) = match name.as_str() {
            "rejected" => ("no_examples", 1),
            "down_twice" => ("pass", 3),
            "fails_once" => ("pass", 2),
            "fails_always" => ("poison", MAX_ATTEMPTS),
            "panics_always" | "never_ends" => ("poison", MAX_ATTEMPTS),
            "refused" => ("request_refused", 1),
            "unanswered" => ("request_failed", MAX_ATTEMPTS),
            "waits_long" => ("pass", MAX_ATTEMPTS + 1),
            _ => ("pass", 1),
        };
        assert_eq!((outcomes[&index].as_str(), calls), (outcome, expected_calls), "{id} {name}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_retry_goes_before_new_work() {
    let of_reviewer = Route { from: &[QueueName::Reviews], ..Route::WRITE_INPUTS };
    for (route, from) in [(Route::WRITE_INPUTS, QueueName::Functions), (of_reviewer, QueueName::Reviews)] {
        let queue = MemoryQueue::with_capacities(|_| 100);
        // The first function fails once.
        for index in 3..50 {
            let address = Address { run_id: RunId("r".into()), seed: 0, shard: 0, index, reply_to: None };
            let record = Function { name: if index == 3 { "fails_once" } else { "works" }.into(), ..function(index) };
            queue.publish(from, &Message::new(address, &record)).await.expect("room");
        }
        let metrics = StageMetrics::register(&prometheus::Registry::new()).expect("new names");
        let stage = Arc::new(ScriptedStage::default());
        tokio::spawn(consume(stage, queue.clone(), route, 1, metrics, CancellationToken::new()));
        let first = queue.consume(QueueName::Inputs, 1).next().await.expect("a result");
        assert_eq!(first.message.address.index, 3, "from {from}");
    }
}

#[tokio::test(start_paused = true)]
async fn unfinished_records_are_requeued_after_a_stop() {
    let queue = MemoryQueue::with_capacities(|_| 10);
    // Without an outage, the record would have more time.
    let stage = Arc::new(ScriptedStage { outage: Some("down"), ..ScriptedStage::default() });
    let stop = CancellationToken::new();
    let metrics = StageMetrics::register(&prometheus::Registry::new()).expect("new names");
    let record = Function { name: "never_ends".into(), ..function(0) };
    let address = Address { run_id: RunId("r".into()), seed: 0, shard: 0, index: 1, reply_to: None };
    queue.publish(QueueName::Functions, &Message::new(address.clone(), &record)).await.expect("room");
    let working = consume(Arc::clone(&stage), queue.clone(), Route::WRITE_INPUTS, 4, metrics, stop.clone());
    let stopping = async {
        while stage.calls.lock().expect("nobody panics in here").is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        stop.cancel();
    };
    let (ended, ()) = tokio::join!(tokio::time::timeout(Duration::from_secs(300), working), stopping);
    ended.expect("an end after the stop");
    let mut again = queue.consume(QueueName::Repairs, 1);
    let delivery = again.next().await.expect("a requeued message");
    assert_eq!(delivery.message.address, address);
}

/// Neither a record that always fails nor a short outage of a service ends the filter.
#[tokio::test(start_paused = true)]
async fn a_filter_continues_after_a_record_that_always_fails() {
    let functions: Vec<Function> = [1, 2, 3, 4, 6].map(function).into();
    let lines: Vec<String> =
        functions.iter().map(|function| serde_json::to_string(function).expect("a record")).collect();
    let input = format!("{}\nnot JSON\n", lines.join("\n"));
    let folder = tempfile::tempdir().expect("a folder");
    let rejected = folder.path().join("rejected.jsonl");
    let mut file = File::create(&rejected).expect("a file");
    let mut output = Vec::new();
    let counts = filter::run(
        Arc::new(ScriptedStage::default()),
        input.as_bytes(),
        filter::Reading { source: "test", seed: 0, read: records::read_record, stop: CancellationToken::new() },
        2,
        &mut output,
        Some(&mut file),
    );
    assert_eq!(counts.await.expect("no error"), records::FilterCounts { passed: 3, rejected: 3 });
    let passed: Vec<GeneratedInputs> = output
        .split(|b| *b == b'\n')
        .filter(|l| !l.is_empty())
        .map(|l| serde_json::from_slice(l).expect("JSON"))
        .collect();
    assert_eq!(
        passed.iter().map(|record| record.function.name.as_str()).collect::<Vec<_>>(),
        ["down_twice", "fails_once", "works"]
    );
    let rejected = std::fs::read_to_string(&rejected).expect("a file");
    let reasons = rejected.lines().map(|line| serde_json::from_str::<Rejection>(line).expect("JSON").reason);
    assert_eq!(reasons.collect::<Vec<_>>(), [Reason::NoExamples, Reason::Poison, Reason::Unreadable]);
}

/// Finishes the first record only after all others.
struct FirstRecordLast {
    others_done: tokio::sync::watch::Sender<u64>,
}

impl Stage for FirstRecordLast {
    type Input = Function;
    type Output = Function;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, function: Function, _seed: u64) -> Result<StageDecision<Function>, StageError> {
        if function.id == "f0" {
            self.others_done.subscribe().wait_for(|done| *done == OTHERS).await.expect("the sender lives");
        } else {
            self.others_done.send_modify(|done| *done += 1);
        }
        Ok(StageDecision::Pass(function))
    }
}

const OTHERS: u64 = 7;

/// The output is still in the order of the input.
#[tokio::test]
async fn a_slow_record_does_not_block_a_filter() {
    let lines: Vec<String> =
        (0..=OTHERS).map(|index| serde_json::to_string(&function(index)).expect("a record")).collect();
    let input = lines.join("\n\n");
    let (others_done, _) = tokio::sync::watch::channel(0);
    let mut output = Vec::new();
    let working = filter::run(
        Arc::new(FirstRecordLast { others_done }),
        input.as_bytes(),
        filter::Reading { source: "test", seed: 0, read: records::read_record, stop: CancellationToken::new() },
        2,
        &mut output,
        None,
    );
    let counts = tokio::time::timeout(Duration::from_secs(300), working).await.expect("no record waits for ever");
    assert_eq!(counts.expect("no error"), records::FilterCounts { passed: OTHERS + 1, rejected: 0 });
    assert_eq!(String::from_utf8_lossy(&output).lines().collect::<Vec<_>>(), lines);
}

/// Reports an outage for the second record. The first one finishes only after that.
struct OutageAtSecondRecord {
    stop: CancellationToken,
}

impl Stage for OutageAtSecondRecord {
    type Input = Function;
    type Output = Function;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, function: Function, _seed: u64) -> Result<StageDecision<Function>, StageError> {
        if function.id == "f1" {
            self.stop.cancel();
            return Err(StageError::Unavailable("the limit is reached".into()));
        }
        self.stop.cancelled().await;
        Ok(StageDecision::Pass(function))
    }
}

/// The results of started records may have cost money, so they are written although the filter fails.
#[tokio::test]
async fn a_filter_writes_started_records_when_a_service_stays_unavailable() {
    let lines: Vec<String> = (0..9).map(|n| serde_json::to_string(&function(n)).expect("a record")).collect();
    let (input, stop, mut output) = (lines.join("\n"), CancellationToken::new(), Vec::new());
    let working = filter::run(
        Arc::new(OutageAtSecondRecord { stop: stop.clone() }),
        input.as_bytes(),
        filter::Reading { source: "test", seed: 0, read: records::read_record, stop },
        3,
        &mut output,
        None,
    );
    let ended = tokio::time::timeout(Duration::from_secs(300), working).await.expect("it ends");
    assert_matches!(&ended, Err(Failure::Unavailable(reason)) if reason == "the limit is reached");
    let written = String::from_utf8_lossy(&output);
    let written: Vec<&str> = written.lines().collect();
    assert!(written.len() >= 2 && written[0] == lines[0] && written[1] == lines[2], "{written:?}");
}
