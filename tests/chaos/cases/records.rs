//! Unusual records and messages must not disturb the fleet.

use std::{fs, io::Write, time::Duration};

use dataset::output::read_rejections;
use lapin::{
    BasicProperties, Connection, ConnectionProperties,
    options::BasicPublishOptions,
    types::{AMQPValue, FieldTable},
};
use serde_json::{Value, json};
use testing::script::Course;

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence},
    fleet::{Fleet, FleetPlan},
    oracle::expected_output,
    process::wait_until,
    proxy::NetworkCondition,
    work::{Job, Work},
};

pub const CASES: &[Case] = &[
    Case {
        name: "crashes-its-worker",
        is_quick: true,
        broker: BrokerNeeds::VirtualHost,
        run: |context| crashing_record(context, ["exec-0", "exec-1"], ONCE_MENDED),
    },
    Case {
        name: "crashes-its-writer",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| crashing_record(context, ["llm-0", "llm-1"], AS_COLLECTED),
    },
    Case {
        name: "crashes-its-reviewer",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| crashing_record(context, ["llm-0", "llm-1"], ONCE_MENDED),
    },
    Case { name: "crashes-before-confirms", is_quick: false, broker: BrokerNeeds::Any, run: crashes_before_confirms },
    Case { name: "foreign-messages", is_quick: false, broker: BrokerNeeds::Any, run: foreign_messages },
    Case { name: "huge-records", is_quick: false, broker: BrokerNeeds::Any, run: huge_records },
];

/// Workers restart all the time here. On a busy machine, faster timers would leave them too little time to connect.
const TIMER_SPEED: u32 = 4;

const AS_COLLECTED: &str = r#"deliver:"name":"mended_99"=1"#;
const ONCE_MENDED: &str = r#"deliver:"original":{"function":{"id":"000.py:1","name":"mended_99"=1"#;

/// A function crashes every worker that receives it. It must be rejected as poison with the code that was
/// collected, and all others must be processed.
fn crashing_record(
    context: &mut CaseContext,
    workers: [&str; 2],
    failpoint: &'static str,
) -> Result<CaseReport, String> {
    let crasher = Course::Mended.numbered(99);
    let subjects =
        [crasher, Course::Kept.numbered(10), Course::Rewritten.numbered(11), Course::Questioned.numbered(12)];
    let work = Work { job: Job::of(subjects.map(|subject| subject.source()).into()), ..Work::usual() };
    let plan = FleetPlan::new(&work, context.name, &context.proxy.url(), context.folder).with_timer_speed(TIMER_SPEED);
    let mut fleet = Fleet::start(plan, &workers);
    workers.iter().for_each(|role| fleet.start_with_failpoint(role, failpoint));
    let evidence = [Evidence::Restarts(3)];
    let report = context.finish_without_comparison(&mut fleet, &work, "a record that crashes its worker", &evidence)?;
    expected_output(&work, &work.job).compare_except_poisoned(&fleet.out(), "000.py:1")?;
    assert_eq!(read_rejections(&fleet.out()).expect("rejections")[0].source(), crasher.source());
    let names_crasher = |line: &str| line.contains("keeps crashing workers") && line.contains("000.py:1");
    assert!(workers.iter().any(|role| fleet.log(role).lines().any(names_crasher)), "no log names the function");
    Ok(report)
}

/// The broker confirms so late that workers die between publishing a record and acknowledging it. That makes copies of
/// the killer. If they multiply, the run never ends.
fn crashes_before_confirms(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.proxy.set_condition(NetworkCondition::LateConfirms(Duration::from_millis(500)));
    crashing_record(context, ["llm-0", "llm-1"], AS_COLLECTED)
}

/// Messages that no process of the run has sent must end as dead letters. The two of another plan are dropped.
fn foreign_messages(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("foreign messages", &[], |context, fleet, _| {
        let cursor = fs::read(fleet.out().join(".state/published.json")).expect("a cursor");
        let cursor: Value = serde_json::from_slice(&cursor).expect("JSON");
        let sent = send_foreign_messages(context, cursor["plan_id"].as_str().expect("an id"));
        wait_for_dead_letters(context, sent - 2);
    })
}

/// Waits until `dead` lists so many foreign messages, and returns its output.
pub fn wait_for_dead_letters(context: &CaseContext, count: usize) -> String {
    let mut letters = String::new();
    wait_until("the dead letters are there", DEADLINE, || {
        letters = String::from_utf8_lossy(&context.case2code("dead").stdout).into_owned();
        letters.lines().count() == count
    });
    assert!(
        ["schema 3", "unknown record type", "no header"].iter().all(|reason| letters.contains(reason)),
        "{letters}"
    );
    letters
}

/// Sends invalid messages, and valid ones of another run. Returns how many.
pub fn send_foreign_messages(context: &CaseContext, run_id: &str) -> usize {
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
    messages.push(("outcomes", typed("run_closed", headers(1, "another"))));
    // These claim to belong to this run, but their content does not fit their type.
    for kind in ["run_closed", "shard_closed", "executed_function"] {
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
    let mut file = fs::File::create(&input).expect("our own file");
    for (id, megabytes) in [("line", 20), ("function", 6), ("works", 3)] {
        let text = "x".repeat(megabytes << 20);
        let content = format!("def {id}(n):\n    if n < 0:\n        return '{text}'\n    return n\n");
        writeln!(file, "{}", json!({"id": id, "content": content})).expect("a row");
    }
    let job = Job { input, shard_size: 2, flags: "--writer builtin --max-code-chars 8388608" };
    let work = Work { job, ..Work::usual() };
    let mut fleet = context.start_fleet(&work, &[]);
    let report = context.finish(&mut fleet, &work, "records of 20, 6 and 3 MB", &[])?;
    match expected_output(&work, &work.job).count_rejected("too_large") {
        2 => Ok(report),
        other => Err(format!("{other} records were rejected as too large, not 2")),
    }
}
