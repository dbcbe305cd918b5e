//! What the operator of a fleet sees and does: probes, metrics, `status`, `purge`, and stopping a process.

use std::{
    fs::{self, File},
    io::{BufRead, BufReader},
    process::Stdio,
    time::Duration,
};

use serde_json::Value;

use crate::{
    broker::free_port,
    process::{Running, command, corpus, counts, handles_sigterm, page, program, wait_until},
    standing::{DEADLINE, Fleet},
};

const RUN: &str = "run corpus.jsonl --fleet --run watched --out out --writer builtin --mutants 0";

fn fleet_with_rows(count: usize) -> Fleet {
    let fleet = Fleet::with_functions(0);
    corpus(fleet.scene.path(), count);
    fleet
}

fn free_address() -> String {
    format!("127.0.0.1:{}", free_port())
}

fn wait_for_page(address: &str, path: &str, text: &str) {
    wait_until(&format!("{path} says: {text}"), DEADLINE, || page(address, path).contains(text));
}

#[test]
fn a_worker_can_be_stopped_while_it_starts() {
    for name in ["worker-llm", "worker-exec"] {
        let address = free_address();
        let mut worker = Running::start(name, &["--amqp-url", "amqp://127.0.0.1:1/%2f", "--metrics-addr", &address]);
        wait_for_page(&address, "/livez", "200 OK");
        worker.terminate();
        assert_eq!(worker.wait(DEADLINE), Some(0), "{name}");
    }
}

#[test]
fn a_stop_just_after_the_start_prints_no_panic() {
    let fleet = fleet_with_rows(7);
    let log = fleet.scene.path().join("log");
    for (delay_ms, (name, line)) in (0..40).zip([("worker-llm", ""), ("case2code", RUN)].into_iter().cycle()) {
        let mut start = program(name);
        start.args(fleet.line(line).split_whitespace()).current_dir(fleet.scene.path());
        let mut process = Running(start.stderr(File::create(&log).expect("a file")).spawn().expect("it starts"));

        wait_until("it handles signals", DEADLINE, || handles_sigterm(process.0.id()));
        std::thread::sleep(Duration::from_millis(delay_ms)); // each stop meets another step of connecting
        process.terminate();
        process.wait(DEADLINE);

        let said = fs::read_to_string(&log).expect("a log");
        assert!(!said.contains("panicked"), "{said}");
    }
}

#[test]
fn the_status_says_what_keeps_a_run_from_going_on() {
    let fleet = fleet_with_rows(2);
    let (llm_url, address) = (format!("http://{}/v1", free_address()), free_address());
    let _run = fleet.start("run corpus.jsonl --fleet --run stuck --out out");
    let _writer = fleet.worker("worker-llm", &format!("--llm-url {llm_url} --metrics-addr {address}"));

    fleet.wait_for_status("--run stuck", &llm_url);
    fleet.wait_for_status("--run stuck", "no worker-exec");
    // The alert for this is LlmAllDown.
    wait_for_page(&address, "/metrics", &format!(r#"case2code_llm_resting{{endpoint="{llm_url}",run="_standing"}} 1"#));
}

#[test]
fn a_fleet_can_be_watched() {
    let fleet = fleet_with_rows(2);
    let mut run = fleet.start(RUN);
    fleet.wait_for_status("--run watched", "running");

    let mut watch = command(fleet.scene.path(), &fleet.line("status --watch --json --run watched"));
    let mut watch = Running(watch.stdout(Stdio::piped()).spawn().expect("it starts"));
    let mut lines = BufReader::new(watch.0.stdout.take().expect("a pipe")).lines();
    wait_until("the status has the sink's counts", DEADLINE, || {
        let status: Value = serde_json::from_str(&lines.next().expect("a line").expect("text")).expect("JSON");
        let sink = &status["sink"];
        sink["outcomes"] == 0 && sink["told_unix_s"].is_u64() && sink["rate_per_s"].is_f64()
    });
    watch.terminate();
    assert_eq!(watch.wait(DEADLINE), Some(0));
    assert!(fleet.expect_exit(0, "dead --run watched").contains("no dead letters"));

    let address = free_address();
    let _writer = fleet.worker("worker-llm", "");
    let _executor = fleet.worker("worker-exec", &format!("--slots=1 --sandbox-programs=1 --metrics-addr {address}"));
    assert_eq!(run.wait(DEADLINE), Some(0));

    let sum = |name: &str| -> f64 {
        let answer = page(&address, "/metrics");
        let series = answer.lines().filter(|line| line.starts_with(&format!("case2code_{name}{{")));
        series.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).reduce(|a, b| a + b).expect(name)
    };
    wait_until("no record is in flight", DEADLINE, || sum("stage_in_flight") == 0.0);
    for name in ["stage_received_total", "exec_outcomes_total", "exec_cpu_seconds_total"] {
        assert!(sum(name) > 0.0, "{name}");
    }
    assert_eq!(sum("stage_queue_wait_seconds_count"), sum("stage_received_total"));
    assert_eq!((sum("exec_sandboxes_opened_total"), sum("exec_sandboxes")), (sum("exec_programs_total"), 0.0));
}

#[test]
fn purge_spares_a_live_run_and_needs_a_confirmation() {
    let fleet = fleet_with_rows(2);
    fleet.expect_exit(3, "status --run watched");
    let mut run = fleet.start(RUN);
    fleet.wait_for_status("--run watched", "running");
    assert!(fleet.expect_exit(2, "purge --run watched --yes").contains("still work"));

    run.0.kill().expect("it runs");
    fleet.wait_for_status("--run watched", "the run is stopped");
    assert!(fleet.expect_exit(2, "purge --run watched").contains("--yes"));
    fleet.expect_exit(0, "purge --run watched --yes");
    fleet.expect_exit(3, "status --run watched");
}

#[test]
fn a_coordinator_that_cannot_write_says_so_and_is_not_ready() {
    let (fleet, address) = (fleet_with_rows(7), free_address());
    let mut run = fleet.start(&format!("{RUN} --metrics-addr {address}"));
    fleet.wait_for_status("--run watched", "running");

    // A file is in the place of a folder. That fails as a full disk does, and needs no rights to mount one.
    let obstacle = fleet.scene.path().join("out/rejected");
    fs::write(&obstacle, "").expect("a file");
    let _workers = ["worker-llm", "worker-exec"].map(|name| fleet.worker(name, ""));
    fleet.wait_for_status("--run watched", "logs again and again: cannot write to disk");
    fleet.wait_for_status("--run watched", "out/rejected/part-00000.parquet");
    wait_for_page(&address, "/readyz", "503");
    wait_for_page(&address, "/metrics", r#"case2code_process_problems{run="watched"} 1"#);

    fs::remove_file(obstacle).expect("a file");
    wait_until("the run is finished", DEADLINE, || {
        page(&address, "/metrics");
        run.0.try_wait().expect("a child of ours").is_some()
    });
    assert_eq!(counts(&fleet.scene.path().join("out"))["items"], 7);
}

#[test]
fn a_restarted_coordinator_stays_ready_with_the_metrics_of_its_finished_run() {
    let (fleet, address) = (fleet_with_rows(3), free_address());
    let _workers = ["worker-llm", "worker-exec"].map(|name| fleet.worker(name, ""));
    fleet.expect_exit(0, RUN);
    let samples = counts(&fleet.scene.path().join("out"))["samples"].as_u64().expect("a count");

    let mut staying = fleet.start(&format!("{RUN} --stay --metrics-addr {address}"));
    for (name, count) in [("items", 3), ("outcomes_total", 3), ("samples_total", samples)] {
        wait_for_page(&address, "/metrics", &format!("case2code_sink_{name}{{run=\"watched\"}} {count}\n"));
    }
    wait_for_page(&address, "/readyz", "200 OK");
    staying.terminate();
    assert_eq!(staying.wait(DEADLINE), Some(0));
}
