//! A fleet of real processes with a real broker writes the same bytes as a run in one process.

use std::{
    io::{BufRead, BufReader, Read, Write},
    time::Duration,
};

use crate::{
    broker::Broker,
    process::{Running, case2code, corpus, counts, journaled_outcomes, parts, program, succeed, wait_until},
};

const DEADLINE: Duration = Duration::from_secs(900);

/// The metrics of the process at this address.
pub fn scrape(address: &str) -> String {
    let mut answer = String::new();
    let mut connection = std::net::TcpStream::connect(address).expect("the process serves metrics");
    connection.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").expect("a request");
    connection.read_to_string(&mut answer).expect("an answer");
    answer
}

#[test]
fn a_worker_can_be_stopped_while_it_starts() {
    let no_broker = ["--run", "early", "--amqp-url", "amqp://127.0.0.1:1/%2f", "--startup-wait", "60"];
    for (name, flags) in [("worker-llm", ["--writer", "builtin"]), ("worker-exec", ["--sandbox", testing::sandbox()])] {
        let address = format!("127.0.0.1:{}", crate::broker::free_port());
        let mut worker = Running::start(name, &[&flags[..], &no_broker, &["--metrics-addr", &address]].concat());
        wait_until("it listens", DEADLINE, || std::net::TcpStream::connect(&address).is_ok());
        worker.terminate();
        assert_eq!(worker.wait(DEADLINE), Some(0), "{name}");
    }
}

/// The sink is healthy, but `submit` got a wrong path, and there is no LLM server.
#[test]
fn the_status_says_what_keeps_a_run_from_going_on() {
    let broker = Broker::shared();
    let folder = tempfile::tempdir().expect("a folder");
    let text = |name: &str| folder.path().join(name).to_str().expect("a plain path").to_owned();
    let (url, out, input, state) = (broker.url(), text("out"), text("typo.jsonl"), text("state"));
    let run = ["--run", "stuck", "--amqp-url", &url];
    let _sink = Running::start("case2code", &[&["sink", "--out", &out][..], &run].concat());
    let submit = case2code(&[&["submit", &input, "--state", &state][..], &run].concat());
    assert!(!submit.status.success(), "there is no such input");
    let llm = format!("http://127.0.0.1:{}/v1", crate::broker::free_port());
    let metrics = format!("127.0.0.1:{}", crate::broker::free_port());
    let flags = ["--llm-url", &llm, "--metrics-addr", &metrics];
    let _writer = Running::start("worker-llm", &[&flags[..], &run].concat());

    let problems = || {
        let status = case2code(&[&["status", "--json"][..], &run].concat());
        let status: serde_json::Value = serde_json::from_slice(&status.stdout).unwrap_or_default();
        status["problems"].as_array().cloned().unwrap_or_default()
    };
    let expected = [
        format!("worker-llm cannot work: cannot use the LLM server at {llm} (connection failed); check --llm-url"),
        "not all items are submitted, and no `submit` is connected to the broker: its log says why".to_owned(),
    ];
    wait_until("the status names both problems", DEADLINE, || problems() == expected);
    // The alert for this is LlmAllDown.
    let answer = scrape(&metrics);
    let resting = format!("case2code_llm_resting{{endpoint=\"{llm}\",run=\"stuck\"}} 1");
    assert!(answer.contains(&resting), "{answer}");
}

#[test]
fn a_fleet_can_be_watched() {
    let (broker, folder) = (Broker::shared(), tempfile::tempdir().expect("a folder"));
    let text = |name: &str| folder.path().join(name).display().to_string();
    let (url, address) = (broker.url(), format!("127.0.0.1:{}", crate::broker::free_port()));
    let run = ["--run", "watched", "--amqp-url", &url];
    corpus(folder.path(), 2);
    succeed(&[&["submit", &text("corpus.jsonl"), "--state", &text("state")][..], &run].concat());
    let watch = program("case2code")
        .args(["status", "--watch", "--json"])
        .args(run)
        .stdout(std::process::Stdio::piped())
        .spawn();
    let mut watch = Running(watch.expect("it starts"));
    let mut lines = BufReader::new(watch.0.stdout.take().expect("a pipe")).lines().map_while(Result::ok);
    let mut status = || serde_json::from_str::<serde_json::Value>(&lines.next().expect("a line")).expect("JSON");
    assert!(status()["sink"].is_null());

    let _writer = Running::start("worker-llm", &[&["--writer=builtin"][..], &run].concat());
    let flags = ["--slots=1", "--sandbox-programs=1", "--metrics-addr", &address];
    let _executor = Running::start("worker-exec", &[&flags[..], &run].concat());
    succeed(&[&["sink", "--out", &text("out")][..], &run].concat());
    wait_until("the status shows the end", DEADLINE, || {
        let sink = status()["sink"].take();
        sink["outcomes"] == 2 && sink["told_unix_s"].is_u64() && sink["rate_per_s"].is_f64()
    });
    watch.terminate();
    assert_eq!(watch.wait(DEADLINE), Some(0));
    assert_eq!(succeed(&[&["dead", "--json"][..], &run].concat()).stdout, b"[]\n");

    let sum = |name: &str| -> f64 {
        let (mut answer, mut connection) = (String::new(), std::net::TcpStream::connect(&address).expect("metrics"));
        connection.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").expect("a request");
        connection.read_to_string(&mut answer).expect("an answer");
        let series = answer.lines().filter(|line| line.starts_with(&format!("case2code_{name}{{")));
        series.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).reduce(|a, b| a + b).expect(name)
    };
    wait_until("no record is in flight", DEADLINE, || sum("stage_in_flight") == 0.0);
    for name in ["stage_received_total", "stage_slots", "exec_outcomes_total", "exec_cpu_seconds_total"] {
        assert!(sum(name) > 0.0, "{name}");
    }
    assert_eq!(sum("stage_queue_wait_seconds_count"), sum("stage_received_total"));
    assert_eq!((sum("exec_sandboxes_opened_total"), sum("exec_sandboxes")), (sum("exec_programs_total"), 0.0));
}

#[test]
fn a_fleet_writes_the_same_bytes_as_one_process() {
    let broker = Broker::shared();
    let folder = tempfile::tempdir().expect("a folder");
    let text = |name: &str| folder.path().join(name).to_str().expect("a plain path").to_owned();
    let input = corpus(folder.path(), 210);
    let input = input.to_str().expect("a plain path");
    let (alone, fleet, state, url) = (text("alone"), text("fleet"), text("state"), broker.url());
    let shard = ["--shard-size", "40"];
    let alone_flags = ["run", input, "--out", &alone, "--writer", "builtin", "--sandbox", testing::sandbox()];
    succeed(&[&alone_flags[..], &shard].concat());

    let run = ["--run", "test", "--amqp-url", &url];
    let submit_flags = [&["submit", input, "--state", &state][..], &run, &shard].concat();
    let exec_flags = [&["--sandbox", testing::sandbox(), "--slots", "1"][..], &run].concat();
    let upload = format!("file://{}", text("uploaded/test"));
    let sink_flags = [&["sink", "--out", &upload, "--work-dir", &fleet][..], &run].concat();
    let fleet = text("fleet/test");
    let status = case2code(&[&["status"][..], &run].concat());
    assert_eq!(status.status.code(), Some(3), "the run must not exist yet");

    succeed(&submit_flags);
    let elsewhere = text("elsewhere");
    let other = [&["submit", input, "--state", &elsewhere][..], &run].concat();
    let refused = case2code(&other);
    assert_eq!(refused.status.code(), Some(2), "a second submission under the same name was accepted");
    let writers = [0, 1].map(|_| Running::start("worker-llm", &[&["--writer", "builtin"][..], &run].concat()));
    let mut first_exec = Running::start("worker-exec", &exec_flags);
    let second_exec = Running::start("worker-exec", &exec_flags);
    let mut sink = Running::start("case2code", &sink_flags);

    // One worker and the sink are killed while they work.
    wait_until("outcomes on disk", DEADLINE, || {
        journaled_outcomes(fleet.as_ref()) > 30 || folder.path().join("fleet/test/run.json").exists()
    });
    first_exec.0.kill().expect("it runs");
    sink.0.kill().expect("it runs");
    sink.0.wait().expect("it ends");
    // With --stay, a process must not end when everything is done, and must then be ready at every start.
    let address = format!("127.0.0.1:{}", crate::broker::free_port());
    for flags in [&sink_flags, &sink_flags, &submit_flags] {
        let staying = [&flags[..], &["--stay", "--metrics-addr", &address]].concat();
        let mut process = Running::start("case2code", &staying);
        wait_until("the run is complete", DEADLINE, || {
            let run = std::fs::read_to_string(folder.path().join("fleet/test/run.json")).unwrap_or_default();
            let ready = program("case2code").arg("probe").env("CASE2CODE_METRICS_ADDR", &address).status();
            run.contains("\"complete\": true") && ready.expect("it starts").success()
        });
        assert!(process.0.try_wait().expect("a child of ours").is_none(), "{staying:?} ended");
        process.terminate();
        assert_eq!(process.wait(DEADLINE), Some(0));
    }
    let mut sink = Running::start("case2code", &sink_flags);
    assert_eq!(sink.wait(DEADLINE), Some(0));

    let uploaded = folder.path().join("uploaded/test");
    assert!(parts(alone.as_ref()) == parts(&uploaded), "{} and {}", counts(alone.as_ref()), counts(&uploaded));
    assert_eq!((parts(&uploaded).len(), parts(fleet.as_ref()).len()), (12, 0));
    let other_run = case2code(&["sink", "--out", &upload, "--work-dir", &text("fleet"), "--run", "other"]);
    assert_eq!(other_run.status.code(), Some(2), "another run may not use the same place");
    succeed(&submit_flags); // does nothing, because everything is submitted already
    let status = succeed(&[&["status", "--json"][..], &run].concat());
    let status: serde_json::Value = serde_json::from_slice(&status.stdout).expect("JSON");
    assert_eq!(status["sink"]["outcomes"], 210);
    assert_eq!(status["sink"]["written"], 6);
    assert_eq!(status["seconds_left"], 0.0);
    for queue in status["queues"].as_array().expect("a list of queues") {
        assert_eq!(queue["ready"], 0, "{queue}");
    }
    let purge = [&["purge"][..], &run].concat();
    assert_eq!(case2code(&purge).status.code(), Some(2), "a run was purged while workers were using it");
    let [mut first_writer, mut second_writer] = writers;
    for worker in [&first_writer, &second_writer, &second_exec] {
        worker.terminate();
    }
    let mut second_exec = second_exec;
    assert_eq!(first_writer.wait(DEADLINE), Some(0));
    assert_eq!(second_writer.wait(DEADLINE), Some(0));
    assert_eq!(second_exec.wait(DEADLINE), Some(0));

    let dead = succeed(&[&["dead"][..], &run].concat());
    assert_eq!(String::from_utf8_lossy(&dead.stdout), "", "there are dead letters");
    assert_eq!(case2code(&purge).status.code(), Some(2), "a run was purged without a confirmation");
    succeed(&[&purge[..], &["--yes"]].concat());
    assert_eq!(case2code(&[&["status"][..], &run].concat()).status.code(), Some(3), "the run still exists");
}

#[test]
fn a_restarted_sink_has_the_metrics_of_its_finished_run() {
    let folder = tempfile::tempdir().expect("a folder");
    let text = |name: &str| folder.path().join(name).display().to_string();
    corpus(folder.path(), 3);
    succeed(&["run", &text("corpus.jsonl"), "--out", &text("out"), "--writer=builtin"]);
    let address = format!("127.0.0.1:{}", crate::broker::free_port());
    let flags = ["--run=ended", "--amqp-url", &Broker::shared().url(), "--stay", "--metrics-addr", &address];
    let _sink = Running::start("case2code", &[&["sink", "--out", &text("out")][..], &flags].concat());
    let samples = counts(&folder.path().join("out"))["samples"].as_u64().filter(|count| *count > 0).expect("samples");
    wait_until("the metrics have the counts", DEADLINE, || {
        let answer = crate::process::page(&address, "/metrics");
        let expected = [("items", 3), ("outcomes_total", 3), ("samples_total", samples)];
        expected
            .iter()
            .all(|(name, count)| answer.contains(&format!("case2code_sink_{name}{{run=\"ended\"}} {count}\n")))
    });
}
