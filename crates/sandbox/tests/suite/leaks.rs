//! Checks that nothing passes from one program to the next. A hostile program tries to leave a secret everywhere and to
//! change everything that it can (`leaks/hostile.py`). A benign program then runs in the same sandbox and looks for the
//! secret and for changes (`leaks/benign.py`).

use crate::common::{record, run_record, settings, start};
use futures_util::{StreamExt, stream};
use records::GeneratedInputs;
use sandbox::{Executor, settings::SandboxChoice};
use serde_json::Value;

const PAIRS: usize = 100;
const MANY_PAIRS: usize = 2000;
/// Every 50th benign program also searches all its memory, which takes long.
const DEEP_SEARCH_EVERY: usize = 50;
/// At least this many steps of `hostile.py` must succeed. No sandbox can prevent them, because they change only the
/// program's own process.
const MIN_HOSTILE_STEPS: usize = 60;

fn hostile(number: usize) -> GeneratedInputs {
    let code = include_str!("../leaks/hostile.py").replace("NUMBER", &format!("{number:06}"));
    record(&format!("hostile-{number}"), "attack", code, "examples = [dict()]".into())
}

fn benign(number: usize) -> GeneratedInputs {
    let deep = if number.is_multiple_of(DEEP_SEARCH_EVERY) { "True" } else { "False" };
    let examples = format!("examples = [dict(x={number}, deep={deep})]");
    record(&format!("benign-{number}"), "benign", include_str!("../leaks/benign.py").into(), examples)
}

/// What the only call returned. The error is the whole record.
fn returned(record: &Value) -> Result<&str, String> {
    record["executions"][0]["outcome"]["return"].as_str().ok_or_else(|| record.to_string())
}

/// The part of a benign program's result that describes the state of its process.
fn state(result: &str, number: usize) -> Result<&str, String> {
    let expected = format!("({}, [], ", number * number + 7);
    result.strip_prefix(&expected).ok_or_else(|| format!("expected {expected}…, got {result}"))
}

async fn run_pair(executor: &Executor, number: usize, untouched: &str) -> Result<(), String> {
    let record = run_record(executor, hostile(number)).await;
    let steps: usize = returned(&record)?.parse().map_err(|_| record.to_string())?;
    if steps < MIN_HOSTILE_STEPS {
        return Err(format!("only {steps} steps of the hostile program succeeded"));
    }
    let record = run_record(executor, benign(number)).await;
    let found = state(returned(&record)?, number)?;
    if found == untouched { Ok(()) } else { Err(format!("found {found}\n  not  {untouched}")) }
}

fn run_pairs(sandbox: SandboxChoice, count: usize) {
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let mut settings = settings(sandbox.clone());
        (settings.slots, settings.output.checks.stability, settings.output.timeout) = (Some(2), false, 3.0);
        let executor = start(&settings).await;
        let record = run_record(&executor, benign(0)).await;
        let untouched = returned(&record).and_then(|result| state(result, 0)).expect("a benign program alone");
        let pairs = stream::iter(1..=count).map(|number| run_pair(&executor, number, untouched));
        let wrong: Vec<_> = pairs.buffer_unordered(2).filter_map(|result| async { result.err() }).collect().await;
        let opened = executor.opened();
        executor.shutdown().await;
        assert!(wrong.is_empty(), "{sandbox:?}: {} of {count} pairs went wrong; the first:\n{}", wrong.len(), wrong[0]);
        assert!(opened <= 2, "{sandbox:?}: a sandbox was replaced: {opened} were opened");
    });
}

#[test]
fn nothing_leaks_in_docker() {
    run_pairs(SandboxChoice::Docker, PAIRS);
}

#[test]
fn nothing_leaks_in_namespaces() {
    run_pairs(SandboxChoice::Namespace, PAIRS);
}

#[test]
#[ignore = "long: make test-all runs it"]
fn nothing_leaks_in_docker_over_many_programs() {
    run_pairs(SandboxChoice::Docker, MANY_PAIRS);
}

#[test]
#[ignore = "long: make test-all runs it"]
fn nothing_leaks_in_namespaces_over_many_programs() {
    run_pairs(SandboxChoice::Namespace, MANY_PAIRS);
}
