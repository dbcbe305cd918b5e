//! The life of runs on a fleet that they share: how they stop, go on, get in each other's way, and show in `status`.

use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use axum::http::StatusCode;
use serde_json::{Value, json};
use testing::script::Course;

use crate::{
    broker::Broker,
    chat,
    healing::{breaking_after, scene_with},
    process::{HIGH_LIMIT, command, counts, page, wait_until},
    review::Scene,
    standing::{DEADLINE, Fleet, ONE_REQUEST_EACH, json},
};

/// A server that holds back its answers about functions until it is opened.
#[derive(Clone, Default)]
struct Gate {
    is_open: Arc<AtomicBool>,
    begun: Arc<AtomicUsize>,
}

impl Gate {
    fn serve(&self, scene: &Scene) -> String {
        let (gate, complete) = (self.clone(), Arc::clone(&scene.complete));
        chat::serve(async move |body: String| {
            gate.begun.fetch_add(body.contains("kept_").into(), Ordering::SeqCst);
            while body.contains("kept_") && !gate.is_open.load(Ordering::SeqCst) {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            complete(body)
        })
    }

    fn begun(&self) -> usize {
        self.begun.load(Ordering::SeqCst)
    }
}

impl Fleet {
    pub fn stdout(&self, line: &str) -> String {
        let output = command(self.scene.path(), &self.line(line)).output().expect("it starts");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    fn listed(&self) -> Vec<Value> {
        serde_json::from_str(&self.stdout("status --json")).expect("a list")
    }

    /// The queue of functions of the only run.
    fn functions(&self) -> Value {
        self.listed()[0]["queues"][0].take()
    }

    fn wait_until_left(&self) {
        wait_until("the workers have left", DEADLINE, || self.functions()["consumers"] == 0);
    }

    /// Leaves a stopped run with 6 functions, of which 2 are paid for.
    fn stop_run(&self, line: &str, signal: i32) -> [crate::process::Running; 2] {
        let gate = Gate::default();
        let llm =
            self.worker("worker-llm", &format!("--model any --concurrency 2 --llm-url {}", gate.serve(&self.scene)));
        let workers = [llm, self.worker("worker-exec", "")];
        let mut run = self.start(line);
        wait_until("both slots are taken", DEADLINE, || gate.begun() == 2);
        run.signal(signal);
        run.wait(DEADLINE);
        wait_until("the others are given back", DEADLINE, || {
            let queues = self.listed()[0]["queues"].take();
            queues.as_array().into_iter().flatten().filter_map(|queue| queue["ready"].as_u64()).sum::<u64>() == 4
        });
        gate.is_open.store(true, Ordering::SeqCst);
        self.wait_until_left();
        assert_eq!(gate.begun(), 2, "a request has begun after the stop");
        workers
    }

    fn assert_paid_once(&self, out: &str) {
        assert_eq!(self.scene.asked("inputs").len(), 6);
        assert_eq!(json(&self.scene.path().join(out).join("run.json"))["usage"]["steps"]["inputs"]["answers"], 6);
    }
}

#[test]
fn a_killed_run_stops_the_spending_and_status_says_how_it_goes_on() {
    let fleet = Fleet::new(scene_with(6));
    let _workers = fleet.stop_run(&format!("run corpus --fleet --out out {ONE_REQUEST_EACH}"), libc::SIGKILL);
    let listed = fleet.stdout("status");
    assert!(listed.contains("silent") && listed.contains("case2code purge --run out-"), "{listed}");
    assert!(!listed.contains("guest:guest"), "{listed}");
    let run = fleet.listed().remove(0);
    let (_, line) =
        run["sink"]["fleet"]["command"].as_str().and_then(|it| it.split_once("&& case2code ")).expect("a command");
    fleet.expect_exit(0, line);
    fleet.assert_paid_once("out");
    assert_eq!(fleet.listed(), [Value::Null; 0]);
}

#[test]
fn queued_work_survives_another_build_and_another_patch_release_of_python() {
    let fleet = Fleet::new(scene_with(6));
    let line = format!("run corpus --fleet --out out {ONE_REQUEST_EACH}");
    let _workers = fleet.stop_run(&line, libc::SIGINT);
    assert_eq!(fleet.listed()[0]["state"], "stopped");
    let folder = fleet.scene.path();
    let plan = json(&folder.join("out/.state/plan.json"))["execution"].take();
    let [minor, exact] = ["python", "first_python"].map(|name| plan[name].as_str().expect("a version"));
    assert!(minor.matches('.').count() == 1 && exact.starts_with(&format!("{minor}.")), "{plan}");
    for file in fs::read_dir(folder.join("out/.state")).expect("the state").flatten() {
        if let Ok(text) = fs::read_to_string(file.path()) {
            fs::write(file.path(), text.replace(&format!("\"{exact}\""), &format!("\"{minor}.999\""))).expect("a file");
        }
    }
    let other_build = folder.join("case2code");
    fs::copy(env!("CARGO_BIN_EXE_case2code"), &other_build).expect("a copy");
    let copy = fs::OpenOptions::new().append(true).open(&other_build).expect("the copy");
    copy.set_len(copy.metadata().expect("its size").len() + 1).expect("a longer file");
    drop(copy);
    let mut run = std::process::Command::new(other_build);
    let run = run.current_dir(folder).args(fleet.line(&line).split_whitespace()).output().expect("it starts");
    assert!(run.status.success(), "{}", String::from_utf8_lossy(&run.stderr));
    fleet.assert_paid_once("out");
    assert_eq!(json(&folder.join("out/run.json"))["identity"]["python"], format!("{minor}.999"));
}

#[test]
fn queued_work_is_published_again_if_its_items_are_other_ones() {
    let fleet = Fleet::new(scene_with(6));
    let line = format!("run corpus --fleet --out out {ONE_REQUEST_EACH}");
    let _workers = fleet.stop_run(&line, libc::SIGINT);
    let file = fleet.scene.path().join("out/.state/published.json");
    let mut cursor = json(&file);
    cursor["digests"]["0"] = 1.into();
    fs::write(file, cursor.to_string()).expect("a file");
    assert!(fleet.expect_exit(0, &line).contains("they are published again"));
    assert_eq!(counts(&fleet.scene.path().join("out"))["accepted"], 6);
}

/// Another folder under the same path stands for another machine.
#[test]
fn a_run_with_the_same_path_leaves_the_queues_of_another_alone() {
    for name in ["", "--run chosen"] {
        let fleet = Fleet::new(scene_with(6));
        let path = |name: &str| fleet.scene.path().join(name);
        let line = format!("run corpus --fleet --out data/out {name} {ONE_REQUEST_EACH}");
        let _workers = fleet.stop_run(&line, libc::SIGINT);
        fs::rename(path("data"), path("first")).expect("a folder");
        let said = fleet.expect_exit(if name.is_empty() { 0 } else { 2 }, &line.replace("openai", "builtin"));
        assert!(!said.contains("has left its queues"), "{said}");
        fs::remove_dir_all(path("data")).and_then(|()| fs::rename(path("first"), path("data"))).expect("a folder");
        fleet.expect_exit(0, &line);
        fleet.assert_paid_once("data/out");
    }
}

#[test]
fn a_new_start_takes_over_or_names_the_queues_of_a_deleted_output() {
    for name in ["", "--run chosen"] {
        let fleet = Fleet::new(scene_with(6));
        let line = format!("run corpus --fleet --out out {name} {ONE_REQUEST_EACH}");
        let _workers = fleet.stop_run(&line, libc::SIGINT);
        let purge = fleet.listed()[0]["purge_command"].as_str().expect("a command").to_owned();
        fs::remove_dir_all(fleet.scene.path().join("out")).expect("the output");
        assert_eq!(fleet.expect_exit(0, &line).contains(&purge), name.is_empty());
        if name.is_empty() {
            fleet.expect_exit(0, purge.trim_start_matches("case2code "));
        }
        assert_eq!(fleet.listed(), [Value::Null; 0]);
    }
}

#[test]
fn a_run_whose_deletion_was_cut_short_is_listed_and_can_be_removed() {
    let fleet = Fleet::new(scene_with(6));
    let _workers = fleet.stop_run(&format!("run corpus --fleet --run cut --out out {ONE_REQUEST_EACH}"), libc::SIGINT);
    assert!(fleet.broker.control(&["delete_queue", "cut.functions"]).expect("it starts").status.success());
    assert!(fleet.stdout("status").contains("case2code purge --run cut --yes"));
    fleet.expect_exit(0, "purge --run cut --yes --force");
    let queues = fleet.broker.control(&["list_queues", "name"]).expect("it starts").stdout;
    assert!(!String::from_utf8_lossy(&queues).contains("cut."), "{}", String::from_utf8_lossy(&queues));
    assert_eq!(fleet.listed(), [Value::Null; 0]);
}

#[test]
fn a_budget_holds_when_functions_become_dear() {
    const DEAR: u64 = 13_000;
    let fleet = Fleet::new(scene_with(300));
    let (answers, tokens) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicUsize::new(0)));
    let (complete, spent) = (Arc::clone(&fleet.scene.complete), Arc::clone(&tokens));
    let url = chat::serve(async move |body: String| {
        let mut reply: Value = serde_json::from_str(&complete(body)).expect("JSON");
        let cost = if answers.fetch_add(1, Ordering::SeqCst) < 60 { 1_000 } else { DEAR };
        spent.fetch_add(cost as usize, Ordering::SeqCst);
        reply["usage"] = json!({ "prompt_tokens": cost });
        reply.to_string()
    });
    let flags = format!("--model any --concurrency 2 --llm-url {url}");
    let _workers =
        [fleet.worker("worker-llm", &flags), fleet.worker("worker-llm", &flags), fleet.worker("worker-exec", "")];
    let said =
        fleet.expect_exit(5, &format!("run corpus --fleet --out out {ONE_REQUEST_EACH} --max-tokens-total 200000"));
    let spent = tokens.load(Ordering::SeqCst) as u64;
    // The run may end before 110% of its limit, if all functions under way are finished by then.
    assert!((200_000..=220_000 + 4 * DEAR).contains(&spent), "{spent}");
    assert!(said.contains(&format!("used {spent} tokens")), "{spent}: {said}");

    // A run keeps its queues, and is listed, only if it has unfinished functions.
    let states = Vec::from_iter(fleet.listed().into_iter().map(|run| run["state"].clone()));
    if said.contains("functions stay on the broker") {
        assert_eq!(states, ["out_of_budget"]);
    } else {
        assert!(states.is_empty(), "{states:?}");
    }
}

#[test]
fn the_review_test_stops_at_the_limit_and_is_counted() {
    let fleet = Fleet::new(scene_with(2));
    let _workers = [fleet.llm_worker("--concurrency 1"), fleet.worker("worker-exec", "")];
    let line = "run corpus --fleet --out out --writer openai --mutants 0";
    let said = fleet.expect_exit(5, &format!("{line} --max-tokens-total 2000"));
    let [tests, checks, probes] = ["test", "check", "probe"].map(|step| fleet.scene.asked(step).len());
    assert!(
        tests == 2 && said.contains(&format!("used {} tokens", 2_000 + 100 * (checks + probes))),
        "{tests}: {said}"
    );
    fleet.expect_exit(0, &format!("{line} {HIGH_LIMIT}"));
    assert_eq!(fleet.scene.asked("test").len(), 15);
}

#[test]
fn a_second_coordinator_with_a_copy_of_the_output_is_refused() {
    let fleet = Fleet::new(scene_with(2));
    let line = format!("run corpus --fleet {ONE_REQUEST_EACH}");
    let _first = fleet.start(&format!("{line} --out out --startup-wait 900"));
    fleet.wait_for_status("", "running");
    let copied = std::process::Command::new("cp").current_dir(fleet.scene.path()).args(["-a", "out", "copy"]).status();
    assert!(copied.expect("it starts").success());
    let said = fleet.expect_exit(2, &format!("{line} --out copy --startup-wait 1"));
    assert!(said.contains("another process works on this run") && !said.contains("takes no messages"), "{said}");
}

#[test]
fn a_worker_recovers_without_a_run_and_one_run_cannot_take_its_server_away() {
    let fleet = Fleet::new(scene_with(3));
    let (is_down, complete) = (Arc::new(AtomicBool::new(true)), Arc::clone(&fleet.scene.complete));
    let fails = Arc::clone(&is_down);
    let url = chat::serve(async move |body: String| match fails.load(Ordering::SeqCst) || body.contains("top_k") {
        true => Err((StatusCode::INTERNAL_SERVER_ERROR, "the engine has died")),
        false => Ok(complete(body)),
    });
    let address = format!("127.0.0.1:{}", crate::broker::free_port());
    let flags = format!("--model any --llm-url {url} --metrics-addr {address}");
    let _workers = [fleet.worker("worker-llm", &flags), fleet.worker("worker-exec", "")];
    let is_ready = || page(&address, "/readyz").contains("200 OK");
    wait_until("the worker is ready", DEADLINE, is_ready);
    let mut first = fleet.start(&format!("run corpus --fleet --out first {ONE_REQUEST_EACH}"));
    wait_until("it is not ready", DEADLINE, || !is_ready());
    first.signal(libc::SIGINT);
    first.wait(DEADLINE);
    // Without a dialect the run has begun no function, so it leaves nothing on the broker.
    wait_until("the run is gone", DEADLINE, || fleet.listed().is_empty());
    is_down.store(false, Ordering::SeqCst);
    wait_until("it is ready again", DEADLINE, is_ready);

    let _doomed = fleet.start(&format!(
        r#"run corpus --fleet --run doomed --out doomed {ONE_REQUEST_EACH} --extra-body {{"top_k":1}}"#
    ));
    fleet.wait_for_status("--run doomed", "the engine has died");
    let said = fleet.expect_exit(0, &format!("run corpus --fleet --out sound {ONE_REQUEST_EACH}"));
    assert!(is_ready() && !said.contains("fails"), "{said}");
    assert_eq!(counts(&fleet.scene.path().join("sound"))["accepted"], 3);
    let status = fleet.stdout("status --run doomed");
    assert!(status.contains("outcomes          0 so far"), "its functions are not to blame: {status}");
}

#[test]
fn a_worker_that_starts_on_a_broken_server_neither_takes_the_review_test_nor_costs_a_function() {
    let fleet =
        Fleet::new(Scene::scripted(vec![Course::Mended.numbered(1).source(), Course::Kept.numbered(2).source()]));
    let broken = chat::saying(|_| "!!!!!!!!".into());
    let flags = format!("--model any --llm-url {broken}");
    let _workers =
        [fleet.worker("worker-llm", &flags), fleet.llm_worker("--concurrency 1"), fleet.worker("worker-exec", "")];
    // The sound worker must be there before a run begins.
    fleet.expect_exit(0, "run corpus --fleet --out warm --writer builtin");
    fleet.expect_exit(0, "run corpus --fleet --out out --writer openai --mutants 0");
    let counts = counts(&fleet.scene.path().join("out"));
    assert!(counts["accepted"] == 2 && counts["review"]["accepted_unreviewed"] == 0, "{counts}");
}

#[test]
fn a_worker_keeps_no_nonsense_of_a_server_that_was_broken_from_the_start() {
    let fleet = Fleet::new(scene_with(12));
    let is_mended = Arc::default();
    let flags = format!("--model any --llm-url {}", breaking_after(&fleet.scene, 0, &is_mended));
    let _workers = [fleet.worker("worker-llm", &flags), fleet.worker("worker-exec", "")];
    let line = format!("run corpus --fleet --out out {ONE_REQUEST_EACH}");
    assert!(fleet.expect_exit(3, &line).contains("no usable answer"));
    fleet.wait_until_left();
    is_mended.store(true, Ordering::SeqCst);
    fleet.expect_exit(0, &line);
    assert_eq!(counts(&fleet.scene.path().join("out"))["accepted"], 12);
}

#[test]
fn status_says_that_reviews_are_off_and_that_the_broker_is_blocked() {
    let fails_test =
        |step: &str, prompt: &str| if step == "test" { "?".into() } else { testing::script::answer(prompt) };
    let fleet = Fleet { broker: Broker::start(), scene: Scene::new("", fails_test) };
    crate::histories::write_corpus(&fleet.scene.path().join("corpus"), &[1, 2, 3, 4, 5, 6]);
    assert_eq!(fleet.stdout("status"), "no run has queues on this broker\n");
    let _workers = fleet.stop_run("run corpus --fleet --out out --writer openai --repair 0", libc::SIGINT);
    let listed = fleet.stdout("status");
    assert!(listed.contains("is not asked to judge bugs") && !listed.contains("blocks"), "{listed}");
    assert!(fleet.broker.control(&["set_vm_memory_high_watermark", "0.00001"]).expect("it starts").status.success());
    fleet.wait_for_status("", "the broker blocks all publishers");
}

#[test]
fn eval_and_solve_leave_no_queues() {
    let fleet = Fleet::new(scene_with(2));
    let folder = fleet.scene.path();
    crate::process::expect_exit(0, folder, "run corpus --out samples --writer builtin");
    let model = format!("--run asked --model any --llm-url {}", fleet.scene.url);
    let mut stopped = fleet.start(&format!("eval --data samples --out stopped {model}"));
    fleet.wait_for_status("", "RUN asked");
    stopped.terminate();
    assert_eq!(stopped.wait(DEADLINE), Some(130));
    assert_eq!(fleet.listed(), [Value::Null; 0]);
    let _worker = fleet.worker("worker-exec", "");
    let commands = [
        format!("eval --data samples --out scores {model}"),
        format!("solve samples --out solved --attempts 1 {model}"),
    ];
    for mut running in commands.map(|line| fleet.start(&line)) {
        assert_eq!(running.wait(DEADLINE), Some(0));
    }
    let queues = fleet.broker.control(&["list_queues", "name"]).expect("it starts").stdout;
    assert!(!String::from_utf8_lossy(&queues).contains("asked"), "{}", String::from_utf8_lossy(&queues));
}
