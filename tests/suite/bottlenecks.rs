//! `status` says what limits a run on a fleet.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use serde_json::{Value, json};
use testing::script::{self, Course};

use crate::{
    failover::{Fault, faulty},
    healing::scene_with,
    objects,
    process::{Running, command, wait_until},
    standing::{DEADLINE, Fleet, ONE_REQUEST_EACH},
};

/// Waits until `status --json` names this limit, and returns the status.
fn wait_for_limit(fleet: &Fleet, limit: &str) -> Value {
    let mut status = Value::Null;
    wait_until(limit, DEADLINE, || {
        status = serde_json::from_str::<Value>(&fleet.stdout("status --json")).expect("a list")[0].clone();
        status["bottleneck"]["limit"] == limit
    });
    status
}

fn start_on(fleet: &Fleet, url: &str, flags: &str) -> [Running; 3] {
    [
        fleet.worker("worker-llm", &format!("--model any --llm-url {url} {flags}")),
        fleet.worker("worker-exec", "--slots 1"),
        fleet.start(&format!("run corpus --fleet --out out {ONE_REQUEST_EACH}")),
    ]
}

#[test]
fn slow_servers_are_named_with_their_worker_and_the_longest_wait() {
    let fleet = Fleet::new(scene_with(9));
    let (url, _) = faulty(&fleet.scene, |step, _| (step == "inputs").then_some(Fault::Hang));
    let _processes = start_on(&fleet, &url, "--concurrency 2");
    wait_for_limit(&fleet, "servers");
    for text in [
        "limited by        the LLM servers",
        "longest wait      `kept_1` (000.py:1)",
        "; writer, reviewer, reader; holds",
        &format!("{url} has 2 of 2 requests"),
        "\nworker-exec       ",
    ] {
        fleet.wait_for_status("", text);
    }
}

#[test]
fn a_slow_review_test_is_named_and_goes_to_the_worker_with_the_most_capacity() {
    let fleet = Fleet::new(scene_with(1));
    let servers = [(); 3].map(|()| faulty(&fleet.scene, |step, _| (step == "test").then_some(Fault::Hang)).0);
    let _workers = Vec::from_iter(servers.iter().zip([1, 8, 1]).map(|(url, concurrency)| {
        fleet.worker("worker-llm", &format!("--model any --llm-url {url} --concurrency {concurrency}"))
    }));
    let _run = fleet.start("run corpus --fleet --out out --writer openai --review auto");

    // The plan waits for a worker-exec. So that one starts when all others have made their offers.
    wait_until("all have made their offers", DEADLINE, || {
        fleet.stdout("status").matches("works on up to").count() == 3
    });
    let _exec = fleet.worker("worker-exec", "--slots 1");

    let explanation = wait_for_limit(&fleet, "servers")["bottleneck"]["explanation"].to_string();
    assert!(explanation.contains("the review test") && explanation.contains(&servers[1]), "{explanation}");
}

#[test]
fn a_rate_limit_is_named_in_the_words_of_the_provider() {
    let fleet = Fleet::new(scene_with(200));
    let requests = Arc::new(AtomicUsize::new(0));
    let is_refused = move |step: &str| step == "inputs" && !requests.fetch_add(1, Ordering::SeqCst).is_multiple_of(20);
    let (url, _) = faulty(&fleet.scene, move |step, _| is_refused(step).then_some(Fault::RateLimit));
    let address = format!("127.0.0.1:{}", crate::broker::free_port());
    let _processes = start_on(&fleet, &url, &format!("--metrics-addr {address}"));

    let explanation = wait_for_limit(&fleet, "rate")["bottleneck"]["explanation"].to_string();
    assert!(explanation.contains("Too many tokens for your tier.") && explanation.contains(&url), "{explanation}");
    let metrics = crate::process::page(&address, "/metrics");
    let is_count = |line: &&str| line.starts_with("case2code_llm_refusals_total") && line.contains(r#"status="429""#);
    assert!(metrics.lines().filter(is_count).any(|line| !line.ends_with(" 0")), "{metrics}");
}

#[test]
fn so_is_the_limit_of_a_worker() {
    let fleet = Fleet::new(scene_with(60));
    let _processes = start_on(&fleet, &fleet.scene.url, "--requests-per-minute 6");
    let explanation = wait_for_limit(&fleet, "rate")["bottleneck"]["explanation"].to_string();
    assert!(explanation.contains("--requests-per-minute"), "{explanation}");
}

#[test]
fn busy_sandboxes_are_named_and_finish_begun_functions_first() {
    const FUNCTIONS: u32 = 300;
    let fleet = Fleet::new(scene_with(FUNCTIONS));
    let _workers = [fleet.llm_worker("--concurrency 4"), fleet.worker("worker-exec", "--slots 1")];
    let _run = fleet.start("run corpus --fleet --out out --writer openai --review on --mutants 0");

    // The run goes on while `status` is asked, so the functions are counted first.
    let is_one_done = || crate::process::journaled_outcomes(&fleet.scene.path().join("out")) > 0;
    wait_until("a function is finished", DEADLINE, is_one_done);
    let begun = fleet.scene.asked("inputs").len();
    assert!(begun < FUNCTIONS as usize / 2, "{begun} functions have begun");

    wait_for_limit(&fleet, "sandboxes");
}

#[test]
fn a_slow_input_is_named() {
    let fleet = Fleet::new(scene_with(0));
    let sources = [Course::Kept.numbered(1).source()].into_iter().chain((0..600).map(script::filler));
    let store = objects::stalling_after(sources.map(|source| format!("{}\n", json!({ "content": source }))).collect());
    let _workers = [fleet.llm_worker(""), fleet.worker("worker-exec", "--slots 1")];
    let line = fleet.line(&format!("run s3://plain/rows.jsonl --fleet --out out {ONE_REQUEST_EACH}"));
    let _run =
        Running(command(fleet.scene.path(), &line).envs(objects::environment(&store)).spawn().expect("it starts"));
    wait_for_limit(&fleet, "collector");
}
