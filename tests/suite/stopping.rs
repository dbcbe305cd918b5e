//! Processes that are told to stop.

use std::{
    fs,
    os::unix::process::CommandExt as _,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use serde_json::json;

use crate::{
    broker::Broker,
    chat,
    healing::scene_with,
    process::{command, counts, use_timer_speed, wait_until},
    serve::Server,
    standing::{DEADLINE, Fleet, ONE_REQUEST_EACH, json},
};

#[test]
fn a_stopping_worker_keeps_its_answers_until_the_broker_is_back() {
    // At this speed, the worker waits for six minutes, which is longer than a broker may take to start.
    use_timer_speed(3);
    let mut fleet = Fleet { broker: Broker::start(), scene: scene_with(2) };
    let (begun, may_answer) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicBool::new(false)));

    let (complete, counted, is_open) = (Arc::clone(&fleet.scene.complete), Arc::clone(&begun), Arc::clone(&may_answer));
    let url = chat::serve(async move |body: String| {
        counted.fetch_add(body.contains("kept_").into(), Ordering::SeqCst);
        while body.contains("kept_") && !is_open.load(Ordering::SeqCst) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        complete(body)
    });
    let mut stopping = fleet.worker("worker-llm", &format!("--model any --llm-url {url}"));
    let _exec = fleet.worker("worker-exec", "");
    let mut run = fleet.start(&format!("run corpus --fleet --out out {ONE_REQUEST_EACH}"));
    wait_until("both requests are under way", DEADLINE, || begun.load(Ordering::SeqCst) == 2);

    // A restart takes longer than a worker may for any other work.
    fleet.broker.kill();
    stopping.terminate();
    may_answer.store(true, Ordering::SeqCst);
    fleet.broker.restart();

    // No other worker-llm comes, so the run can finish only with these answers.
    assert_eq!((stopping.wait(DEADLINE), run.wait(DEADLINE)), (Some(0), Some(0)));
    assert_eq!(counts(&fleet.scene.path().join("out"))["accepted"], 2);
    assert_eq!(json(&fleet.scene.path().join("out/run.json"))["usage"]["steps"]["inputs"]["answers"], 2);
}

/// The process groups of the children of a process.
fn groups_of_children(pid: u32) -> Vec<String> {
    let group_of_child = |stat: String| {
        let fields = Vec::from_iter(stat.rsplit_once(") ")?.1.split(' '));
        (fields[1] == pid.to_string()).then(|| fields[2].to_owned())
    };
    let processes = fs::read_dir("/proc").expect("Linux").flatten();
    processes.filter_map(|entry| group_of_child(fs::read_to_string(entry.path().join("stat")).ok()?)).collect()
}

#[test]
fn ctrl_c_does_not_reach_the_sandboxes() {
    let scene = scene_with(1);
    let mut serve = command(scene.path(), "");
    serve.process_group(0);
    let server = Server::start_as(serve, &["--sandbox", "process", "--slots", "1"]);
    server.post("/run_code", &json!({ "code": "print(1)", "language": "python" }).to_string());

    // A terminal sends the signal to the whole group.
    let groups = groups_of_children(server.pid());
    assert!(!groups.is_empty() && !groups.contains(&server.pid().to_string()), "{groups:?}");
}
