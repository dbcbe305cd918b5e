//! Unusual records and messages must not disturb the fleet.

use std::{fs::File, io::Write};

use lapin::{
    BasicProperties, Connection, ConnectionProperties,
    options::BasicPublishOptions,
    types::{AMQPValue, FieldTable},
};
use serde_json::{Value, json};

use crate::{
    context::{
        BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, OUTCOMES_WHEN_WORKING, Work, functions,
        wait_until_working,
    },
    process::{corpus, wait_until},
};

pub const CASES: &[Case] = &[
    Case {
        name: "crashes-its-worker",
        is_quick: true,
        broker: BrokerNeeds::Any,
        run: |context| crashing_record(context, ["exec-0", "exec-1"]),
    },
    Case {
        name: "crashes-its-writer",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| crashing_record(context, ["llm-0", "llm-1"]),
    },
    Case { name: "foreign-messages", is_quick: false, broker: BrokerNeeds::Any, run: foreign_messages },
    Case { name: "huge-records", is_quick: false, broker: BrokerNeeds::Any, run: huge_records },
];

/// A worker with a failpoint for this name aborts when it receives a record that contains it.
const CRASH_MARK: &str = "crash_the_worker";

/// A record crashes every worker that receives it. It must be rejected as poison, and all others must be processed.
fn crashing_record(context: &mut CaseContext, workers: [&str; 2]) -> Result<CaseReport, String> {
    let input = corpus(context.folder, 120);
    let text = std::fs::read_to_string(&input).expect("a corpus");
    let row = json!({"id": "crasher", "content": format!("def {CRASH_MARK}(n):\n    return n + 1\n")});
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    lines.insert(40, row.to_string());
    std::fs::write(&input, lines.join("\n") + "\n").expect("a corpus");
    let work = Work::with_builtin_writer(input);
    let expected = context.expected_output(&work);
    let failpoint = || ("CASE2CODE_FAILPOINT".to_owned(), format!("deliver:{CRASH_MARK}=1"));
    let environment = |role: &str| if workers.contains(&role) { vec![failpoint()] } else { Vec::new() };
    let mut fleet = context.start_fleet(&work, environment);
    let evidence = [Evidence::Restarts(3)];
    let report = context.finish_without_comparison(&mut fleet, "a record that crashes its worker", &evidence)?;
    expected.compare_except_poisoned(&fleet.out(), "crasher")?;
    Ok(report)
}

/// Messages that no process of the run has sent must end as dead letters.
fn foreign_messages(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::with_paused_llm(0.8);
    let expected = context.expected_output(&work);
    let mut fleet = context.start_fleet(&work, |_| Vec::new());
    wait_until_working(&fleet, OUTCOMES_WHEN_WORKING);
    let events = std::fs::read_to_string(fleet.out().join(".state/run.jsonl")).map_err(|error| error.to_string())?;
    let run_id = events.split("\"run_id\":\"").nth(1).and_then(|rest| rest.split('"').next());
    let sent = send_foreign_messages(context, run_id.ok_or("the sink does not know its run")?);
    let read_dead_letters = || -> Vec<Value> {
        let letters = context.case2code(&["dead"]).stdout;
        String::from_utf8_lossy(&letters).lines().filter_map(|letter| serde_json::from_str(letter).ok()).collect()
    };
    // Four messages wait behind the functions of the paused LLM.
    wait_until("the dead letters are there", DEADLINE, || read_dead_letters().len() >= sent - 4);
    work.resume_llm();
    let report = context.finish(&mut fleet, &expected, "foreign messages", &[])?;
    let letters = read_dead_letters();
    let reasons: Vec<String> = letters.iter().map(|letter| letter["reason"].to_string()).collect();
    let expected_reasons = ["schema 3", "belongs to run another", "unknown record type", "no header"];
    // One foreign function is valid, so a worker processes it. Its outcome may arrive after the sink has ended.
    let waiting = context.queue_status("outcomes", "ready").ok_or("the broker has no queue for outcomes")?;
    let missing = expected_reasons.iter().find(|text| !reasons.iter().any(|reason| reason.contains(**text)));
    match missing {
        None if letters.len() as u64 + waiting == sent as u64 && waiting <= 1 => Ok(report),
        _ => Err(format!("{sent} sent, {waiting} waiting, dead letters: {reasons:?}; missing: {missing:?}")),
    }
}

/// Sends invalid messages, and valid ones of another run. Returns how many.
fn send_foreign_messages(context: &CaseContext, run_id: &str) -> usize {
    let function = json!({"id": "f", "name": "f", "parameters": ["a"], "code": "def f(a):\n    return a\n",
                          "context": "", "meta": {}});
    let headers = |schema: i64, run: &str| {
        let mut headers = FieldTable::default();
        for (name, value) in [("schema", schema), ("shard", 0), ("index", 3), ("attempt", 0), ("alone", 0)] {
            headers.insert(name.into(), AMQPValue::LongLongInt(value));
        }
        headers.insert("run_id".into(), AMQPValue::LongString(run.into()));
        headers.insert("seed".into(), AMQPValue::LongString("0".into()));
        headers
    };
    let typed = |kind: &str, headers| BasicProperties::default().with_type(kind.into()).with_headers(headers);
    let mut messages = Vec::new();
    for queue in ["functions", "inputs", "outcomes"] {
        messages.push((queue, typed("function", headers(3, "another"))));
        messages.push((queue, typed("what is this", headers(1, "another"))));
        messages.push((queue, BasicProperties::default()));
    }
    // These are valid messages of another run. Only the sink knows which run it works for.
    messages.push(("functions", typed("function", headers(1, "another"))));
    messages.push(("outcomes", typed("run_open", headers(1, "another"))));
    // These claim to belong to this run, but their content does not fit their type.
    for kind in ["run_open", "run_closed", "shard_closed", "executed_function"] {
        messages.push(("outcomes", typed(kind, headers(1, run_id))));
    }
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let sent = messages.len();
    runtime.block_on(async {
        let url = context.proxy.url();
        let connection = Connection::connect(&url, ConnectionProperties::default());
        let connection = connection.await.expect("a broker");
        let channel = connection.create_channel().await.expect("a channel");
        channel.confirm_select(Default::default()).await.expect("confirms");
        for (queue, properties) in messages {
            let key = format!("{}.{queue}", context.name);
            let body = function.to_string();
            let options = BasicPublishOptions::default();
            let publish = channel.basic_publish(context.name.into(), key.into(), options, body.as_bytes(), properties);
            publish.await.expect("sent").await.expect("confirmed");
        }
        connection.close(200, "done".into()).await.expect("closed");
    });
    sent
}

/// Rows of 20 and 6 MB must be rejected as too large. One of 3 MB must pass through all stages.
fn huge_records(context: &mut CaseContext) -> Result<CaseReport, String> {
    let input = context.folder.join("huge.jsonl");
    std::fs::copy(functions(), &input).expect("the functions");
    let mut file: File = std::fs::OpenOptions::new().append(true).open(&input).expect("our own file");
    for (id, megabytes) in [("line", 20), ("function", 6), ("works", 3)] {
        let text = "x".repeat(megabytes << 20);
        let content = format!("def {id}(n):\n    if n < 0:\n        return '{text}'\n    return n\n");
        writeln!(file, "{}", json!({"id": id, "content": content})).expect("a row");
    }
    let work = Work::with_builtin_writer(input);
    let expected = context.expected_output(&work);
    let mut fleet = context.start_fleet(&work, |_| Vec::new());
    let report = context.finish(&mut fleet, &expected, "records of 20, 6 and 3 MB", &[])?;
    match expected.count_rejected("too_large") {
        2 => Ok(report),
        other => Err(format!("{other} records were rejected as too large, not 2")),
    }
}
