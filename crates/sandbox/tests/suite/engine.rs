//! Tests the docker backend while the engine fails. Every case in `tests/engine/` runs the example `execute` through a
//! proxy that can cut, delay and swallow the connections to a real engine. Whatever happens, each outcome must be
//! right, no record may be rejected, and no container may be left on the engine.
//!
//! To run only these tests, use `cargo test --workspace --test suite --example execute engine::`. The variable
//! `ONLY` selects the cases whose names contain its value.
//!
//! A case can contain:
//!
//! - `events`: what happens during the run, in this order. Each event starts once `after` outcomes have been read, and
//!   lasts `for_s` seconds or until stderr contains the text `until`. `do` is one of `kill_one`, `remove_all`,
//!   `refuse`, `freeze`, `swallow`, `restore`, `terminate` and `kill`.
//! - `before`: the state of the proxy at the start
//! - `flags`: flags of `execute`
//! - `exit`: the expected exit code. The default is 0, and null means that a signal ends the process.
//! - `says`: texts that stderr must contain
//! - `at_most`: the largest number of containers at the same time

use std::{fs, path::Path, time::Duration};

use crate::engine_support::{Proxy, Run, containers, engine, holds_within, outcome, remove};
use serde_json::Value;

/// A case fails if it waits longer than this for anything.
const DEADLINE: Duration = Duration::from_secs(900);
const RECORDS: usize = 200;

/// Runs a case and returns a list of everything that went wrong.
async fn run_case(name: &str, case: &Value) -> Vec<String> {
    let engine = engine();
    let proxy = Proxy::start().await;
    proxy.set(case["before"].as_str().unwrap_or("restore"));
    let flags = case["flags"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let mut run = Run::start(&proxy, flags, RECORDS);
    let events = case["events"].as_array().cloned().unwrap_or_default();
    for event in &events {
        let after = event["after"].as_u64().unwrap_or(0) as usize;
        run.until(&format!("{name}: {after} outcomes"), DEADLINE, |run| run.outcomes().len() >= after).await;
        let stderr_length = run.stderr().len();
        match event["do"].as_str().expect("an event does something") {
            "kill_one" => run.kill_one(&engine).await,
            "remove_all" => remove(&engine, containers(&engine, run.pid).await).await,
            "terminate" => run.signal(nix::sys::signal::Signal::SIGTERM),
            "kill" => run.signal(nix::sys::signal::Signal::SIGKILL),
            mode => proxy.set(mode),
        }
        if let Some(seconds) = event["for_s"].as_u64() {
            tokio::time::sleep(Duration::from_secs(seconds)).await; // the length of the event
        }
        if let Some(text) = event["until"].as_str() {
            run.until(&format!("{name}: {text}"), DEADLINE, |run| run.stderr()[stderr_length..].contains(text)).await;
        }
    }
    let status = run.ended(DEADLINE).await;
    let expected_exit = case.get("exit").map_or(Some(0), |code| code.as_i64().map(|code| code as i32));
    let (outcomes, stderr) = (run.outcomes(), run.stderr());
    let mut wrong = Vec::new();
    match status {
        None => wrong.push(format!("it did not end within {DEADLINE:?}")),
        Some(status) if status.code() != expected_exit => wrong.push(format!("exit {status}")),
        Some(_) => {}
    }
    if expected_exit == Some(0) && outcomes.len() != RECORDS {
        wrong.push(format!("{} of {RECORDS} outcomes", outcomes.len()));
    }
    // A run that was stopped early may lack outcomes, but the others must still be in order.
    if !outcomes.is_sorted_by(|(before, _), (after, _)| before < after) {
        wrong.push("the outcomes are not in the order of the input, or some came twice".into());
    }
    let differ = outcomes.iter().filter(|(number, got)| *got != outcome(*number));
    wrong.extend(differ.map(|(number, got)| format!("record {number}: {got} in place of {}", outcome(*number))));
    if !run.rejected().is_empty() {
        wrong.push(format!("rejected: {}", run.rejected()));
    }
    for text in case["says"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        if !stderr.contains(text) {
            wrong.push(format!("stderr does not contain `{text}`"));
        }
    }
    let (most, at_most) = (run.most_containers(), case["at_most"].as_u64().unwrap_or(u64::MAX));
    if most > at_most {
        wrong.push(format!("{most} containers at once, not at most {at_most}"));
    }
    // A process that was killed, or could not reach the engine, cannot clean up. Its containers must still end.
    let removes_them = matches!(expected_exit, Some(0 | 130)) && !stderr.contains("the containers end by themselves");
    let gone = holds_within(if removes_them { Duration::ZERO } else { DEADLINE }, async || {
        containers(&engine, run.pid).await.is_empty()
    })
    .await;
    if !gone {
        wrong.push(format!("left on the engine: {:?}", containers(&engine, run.pid).await));
    }
    println!("{name}: {} outcomes, at most {most} containers, {:?}", outcomes.len(), run.begun.elapsed());
    if !wrong.is_empty() {
        wrong.push(format!("stderr:\n{stderr}"));
    }
    wrong
}

/// The cases that find the most errors. CI runs only these.
const SHORT_LIST: [&str; 3] = ["engine_cut", "kill_one", "terminated"];

#[tokio::test(flavor = "multi_thread")]
async fn most_important_cases() {
    run_cases(|name| SHORT_LIST.contains(&name)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: make test-all runs it"]
async fn other_cases() {
    run_cases(|name| !SHORT_LIST.contains(&name)).await;
}

async fn run_cases(is_wanted: impl Fn(&str) -> bool) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/engine");
    let only = std::env::var("ONLY").unwrap_or_default();
    let mut cases: Vec<_> = fs::read_dir(folder).expect("cases").flatten().map(|entry| entry.path()).collect();
    cases.retain(|path| path.extension().is_some_and(|extension| extension == "json"));
    cases.sort();
    assert!(cases.len() >= 12, "cases are missing");
    let mut report = String::new();
    for path in cases {
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        if !name.contains(&only) || !is_wanted(&name) {
            continue;
        }
        let case = serde_json::from_slice(&fs::read(&path).expect("a case")).expect("JSON");
        for wrong in run_case(&name, &case).await {
            report.push_str(&format!("{name}: {wrong}\n"));
        }
    }
    assert!(report.is_empty(), "{report}");
}
