//! Servers and workers that half work, beside sound ones. They change no byte of the output.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use axum::{http::StatusCode, routing::get};
use serde_json::{Value, json};
use testing::script::{Course, Subject, step_of};

use crate::{
    chat,
    healing::scene_with,
    process::{FAST_TIMERS, Running, command, counts, expect_exit, parts, use_fast_timers, wait_until},
    review::Scene,
    standing::{DEADLINE, Fleet, ONE_REQUEST_EACH, json},
};

const REVIEWED: &str = "--writer openai --mutants 0";

/// What a server does in place of an answer.
#[derive(Clone, Copy)]
pub enum Fault {
    Hang,
    TooLong,
    RateLimit,
}

/// A server with the scene's model, and how many requests have met its fault. `fault_of` gets the step and the request.
pub fn faulty(
    scene: &Scene,
    fault_of: impl Fn(&str, &Value) -> Option<Fault> + Clone + Send + Sync + 'static,
) -> (String, Arc<AtomicUsize>) {
    let (complete, faults) = (Arc::clone(&scene.complete), Arc::new(AtomicUsize::new(0)));
    let counted = Arc::clone(&faults);
    let url = chat::serve(async move |body: String| {
        let request: Value = serde_json::from_str(&body).expect("JSON");
        let step = step_of(request["messages"][0]["content"].as_str().expect("a prompt"));
        let Some(fault) = fault_of(step, &request) else { return Ok(complete(body)) };

        counted.fetch_add(1, Ordering::SeqCst);
        match fault {
            Fault::Hang => std::future::pending().await,
            Fault::TooLong => Err((StatusCode::BAD_REQUEST, r#"{"error": {"code": "context_length_exceeded"}}"#)),
            Fault::RateLimit => Err((StatusCode::TOO_MANY_REQUESTS, "Too many tokens for your tier.")),
        }
    });
    (url, faults)
}

fn mixed_scene() -> Scene {
    let courses = [Course::Buggy, Course::Kept, Course::Repaired, Course::Buggy, Course::Buggy, Course::Buggy];
    Scene::scripted(courses.iter().zip(1..).map(|(course, number)| course.numbered(number).source()).collect())
}

fn assert_same_as_undisturbed(scene: &Scene, flags: &str) {
    expect_exit(0, scene.path(), &format!("run corpus --out undisturbed --model any --llm-url {} {flags}", scene.url));
    assert!(parts(&scene.path().join("out")) == parts(&scene.path().join("undisturbed")), "the bytes differ");
}

/// The faulty worker is alone until it has met its fault. The server of the sound one answers only from then on.
fn run_beside_faulty_worker(fault_of: fn(&str, &Value) -> Option<Fault>, run_flags: &str) {
    let fleet = Fleet::new(mixed_scene());
    let (url, faults) = faulty(&fleet.scene, fault_of);
    let complete = Arc::clone(&fleet.scene.complete);
    let sound = chat::serve(async move |body: String| {
        while body.contains("def ") && !body.contains("three example") && faults.load(Ordering::SeqCst) == 0 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        complete(body)
    });
    let _workers = [
        fleet.worker("worker-llm", &format!("--model any --llm-url {url} --llm-timeout 2")),
        fleet.worker("worker-llm", &format!("--model any --llm-url {sound} --concurrency 1")),
        fleet.worker("worker-exec", ""),
    ];
    fleet.wait_for_llm_workers(2);

    fleet.expect_exit(0, &format!("run corpus --fleet --out out {REVIEWED} {run_flags}"));
    assert_same_as_undisturbed(&fleet.scene, &format!("{REVIEWED} {run_flags}"));
}

#[test]
fn reviews_that_time_out_on_one_worker_go_to_another() {
    run_beside_faulty_worker(|step, _| (step == "review").then_some(Fault::Hang), "--review on");
}

#[test]
fn a_worker_without_room_for_the_token_limit_leaves_the_run_to_others() {
    run_beside_faulty_worker(
        |_, request| (request["max_tokens"].as_u64() > Some(2000)).then_some(Fault::TooLong),
        "--review on --max-tokens 4096",
    );
}

#[test]
fn a_review_test_that_one_server_refuses_is_taken_on_another() {
    let fleet = Fleet::new(scene_with(2));
    // Whichever server is asked first refuses the test from then on.
    let refusing = Arc::new(std::sync::OnceLock::new());
    let _llm_workers = [0, 1].map(|server| {
        let refusing = Arc::clone(&refusing);
        let refuses = move |step: &str| step == "test" && *refusing.get_or_init(|| server) == server;
        let (url, _) = faulty(&fleet.scene, move |step, _| refuses(step).then_some(Fault::TooLong));
        fleet.worker("worker-llm", &format!("--model any --llm-url {url}"))
    });
    let _exec = fleet.worker("worker-exec", "");
    fleet.expect_exit(0, &format!("run corpus --fleet --out out {REVIEWED}"));
    assert_eq!(counts(&fleet.scene.path().join("out"))["review"]["reviewed"], 2);
}

#[test]
fn a_review_test_without_answers_stops_the_run_and_leaves_no_grade() {
    let scene = Scene::scripted(vec![Course::Kept.numbered(1).source()]);
    let (refusing, _) = faulty(&scene, |step, _| (step == "test").then_some(Fault::TooLong));
    let line = |url: &str| format!("run corpus --out out --model any --llm-url {url} {REVIEWED}");

    let said = expect_exit(3, scene.path(), &line(&refusing));
    assert!(said.contains("the review test has got no answer"), "{said}");
    expect_exit(0, scene.path(), &line(&scene.url));
    assert_eq!(counts(&scene.path().join("out"))["review"]["reviewed"], 1);
}

#[test]
fn the_requests_of_a_function_stay_on_one_server() {
    let scene = Scene::scripted((1..=6).map(|number| Course::Kept.numbered(number).source()).collect());
    let servers_by_function = Arc::new(Mutex::new(BTreeMap::<u32, BTreeSet<usize>>::new()));
    let urls = [0, 1, 2].map(|server| {
        let seen = Arc::clone(&servers_by_function);
        let (url, _) = faulty(&scene, move |_, request| {
            let subject = Subject::named_in(request["messages"][0]["content"].as_str()?)?;
            seen.lock().expect("no panic").entry(subject.number).or_default().insert(server);
            None
        });
        url
    });

    let line = format!("run corpus --out out --model any --llm-url {} --concurrency 30 --review on", urls.join(","));
    expect_exit(0, scene.path(), &line);
    let seen = servers_by_function.lock().expect("no panic");
    assert!(seen.len() == 6 && seen.values().all(|servers| servers.len() == 1), "{seen:?}");
}

#[test]
fn what_one_server_of_a_process_refuses_goes_to_the_other() {
    let faults: [fn(&str, &Value) -> Option<Fault>; 2] = [
        |step, _| matches!(step, "review" | "test").then_some(Fault::TooLong),
        |_, request| (request["max_tokens"].as_u64() > Some(1000)).then_some(Fault::TooLong),
    ];
    for fault_of in faults {
        let scene = Scene::scripted(vec![Course::Buggy.numbered(1).source()]);
        let (small, faults) = faulty(&scene, fault_of);
        expect_exit(
            0,
            scene.path(),
            &format!("run corpus --out out --model any --llm-url {small},{} {REVIEWED}", scene.url),
        );
        assert!(faults.load(Ordering::SeqCst) > 0);
        assert_eq!(counts(&scene.path().join("out"))["rejected_by_reason"], json!({ "buggy": 1 }));
    }
}

#[test]
fn a_worker_that_dies_after_each_start_makes_no_function_poison() {
    use_fast_timers();
    let fleet = Fleet::new(scene_with(3));
    let (url, requests) = faulty(&fleet.scene, |step, _| (step == "inputs").then_some(Fault::Hang));
    let _exec = fleet.worker("worker-exec", "");
    let mut run = fleet.start(&format!("run corpus --fleet --out out {ONE_REQUEST_EACH}"));
    for _ in 0..8 {
        let before = requests.load(Ordering::SeqCst);
        let _doomed = fleet.worker("worker-llm", &format!("--model any --llm-url {url}"));
        wait_until("it has begun a request", DEADLINE, || requests.load(Ordering::SeqCst) > before);
    }

    let _sound = fleet.llm_worker("");
    assert_eq!(run.wait(DEADLINE), Some(0));
    assert_eq!(counts(&fleet.scene.path().join("out"))["accepted"], 3);
}

#[test]
fn a_worker_that_is_told_to_stop_waits_for_its_paid_answers() {
    use_fast_timers();
    let fleet = Fleet::new(scene_with(6));
    let (complete, begun) = (Arc::clone(&fleet.scene.complete), Arc::new(AtomicUsize::new(0)));
    let counted = Arc::clone(&begun);
    let url = chat::serve(async move |body: String| {
        let reply = complete(body.clone());
        if body.contains("kept_") {
            counted.fetch_add(1, Ordering::SeqCst);
            tokio::time::sleep(Duration::from_secs(40) / FAST_TIMERS).await; // other work has 25 seconds
        }
        reply
    });
    let mut old = fleet.worker("worker-llm", &format!("--model any --concurrency 2 --llm-url {url}"));
    let _exec = fleet.worker("worker-exec", "");
    let mut run = fleet.start(&format!("run corpus --fleet --out out {ONE_REQUEST_EACH}"));
    wait_until("both slots are taken", DEADLINE, || begun.load(Ordering::SeqCst) == 2);

    old.terminate();
    let _new = fleet.llm_worker("");
    assert_eq!((old.wait(DEADLINE), run.wait(DEADLINE)), (Some(0), Some(0)));
    assert_eq!((begun.load(Ordering::SeqCst), fleet.scene.asked("inputs").len()), (2, 6));
    assert_eq!(json(&fleet.scene.path().join("out/run.json"))["usage"]["steps"]["inputs"]["answers"], 6);
}

/// Like llama.cpp, it answers under any name. From its third function on, it has the model `other`, until it `is_back`.
fn swapping(scene: &Scene, lists_other: bool, is_back: &Arc<AtomicBool>) -> String {
    let (asked, is_back) = (Arc::new(AtomicUsize::new(0)), Arc::clone(is_back));
    let counted = Arc::clone(&asked);
    let loaded =
        move || if asked.load(Ordering::SeqCst) > 2 && !is_back.load(Ordering::SeqCst) { "other" } else { "coder" };

    let (complete, listed) = (Arc::clone(&scene.complete), loaded.clone());
    let answer = async move |body: String| {
        counted.fetch_add(body.contains("kept_").into(), Ordering::SeqCst);
        let mut reply: Value = serde_json::from_str(&complete(body)).expect("JSON");
        reply["model"] = loaded().into();
        reply.to_string()
    };
    let list = async move || json!({ "data": [{ "id": if lists_other { listed() } else { "coder" } }] }).to_string();
    chat::serve_app(chat::routes(answer).route("/v1/models", get(list))) + "/v1"
}

#[test]
fn the_dataset_names_each_model_that_has_answered() {
    let scene = scene_with(5);
    let url = swapping(&scene, false, &Arc::default());
    let said = expect_exit(
        0,
        scene.path(),
        &format!("run corpus --out out --llm-url {url} --concurrency 1 {ONE_REQUEST_EACH}"),
    );

    let usage = json(&scene.path().join("out/run.json"))["usage"].take();
    assert_eq!(usage["answered_by"], json!({ "coder": { "coder": 2, "other": 3 } }));
    let card = fs::read_to_string(scene.path().join("out/README.md")).expect("a card");
    assert!([said, card].iter().all(|text| text.contains("2 from `coder`, 3 from `other`")));
}

#[test]
fn a_server_that_lists_another_model_gets_no_work() {
    let scene = scene_with(5);
    let is_back = Arc::default();
    let url = swapping(&scene, true, &is_back);
    let log = scene.path().join("log");
    let mut run =
        command(scene.path(), &format!("run corpus --out out --llm-url {url} --concurrency 1 {ONE_REQUEST_EACH}"));
    let mut run = Running(run.stderr(fs::File::create(&log).expect("a file")).spawn().expect("it starts"));
    let has_noticed =
        || fs::read_to_string(&log).is_ok_and(|said| said.contains("no longer lists the model coder, but other"));
    wait_until("it notices", DEADLINE, has_noticed);

    is_back.store(true, Ordering::SeqCst);
    assert_eq!(run.wait(DEADLINE), Some(0));
    let usage = json(&scene.path().join("out/run.json"))["usage"].take();
    assert_eq!(usage["answered_by"], json!({ "coder": { "coder": 5 } }));
}

#[test]
fn a_run_pays_for_no_test_of_a_server_that_lists_another_model() {
    let fleet = Fleet::new(scene_with(1));
    let url = swapping(&fleet.scene, true, &Arc::default());
    let _worker = fleet.worker("worker-llm", &format!("--llm-url {url}"));
    let _run = fleet.start(&format!("run corpus --fleet --out out --model large {ONE_REQUEST_EACH}"));

    fleet.wait_for_status("", "it has the model coder, but the run needs large");
    assert!(!fleet.scene.asked("check").contains(&"Say yes.".to_owned()));
}

#[test]
fn a_worker_whose_server_takes_no_schemas_leaves_them_to_another() {
    use_fast_timers();
    let fleet = Fleet::with_functions(8);
    let (complete, bodies) = (Arc::clone(&fleet.scene.complete), Arc::new(Mutex::new(Vec::new())));
    let seen = Arc::clone(&bodies);
    let without_schemas = chat::serve(async move |body: String| {
        if body.contains("json_schema") {
            return Err(StatusCode::BAD_REQUEST);
        }
        seen.lock().expect("no panic").push(body.clone());
        Ok(complete(body))
    });
    let annotated = (1..=8).map(|number| Course::Kept.numbered(number).annotated_source());
    testing::script::write_files(&fleet.scene.path().join("typed"), annotated);

    let _workers = [
        fleet.llm_worker("--concurrency 1"),
        fleet.worker("worker-llm", &format!("--model any --llm-url {without_schemas}")),
        fleet.worker("worker-exec", ""),
    ];
    fleet.wait_for_llm_workers(2);
    fleet.expect_exit(0, &format!("run typed --fleet --out out --structured json {ONE_REQUEST_EACH}"));

    assert_eq!(counts(&fleet.scene.path().join("out"))["accepted"], 8);
    assert!(!bodies.lock().expect("no panic").iter().any(|body| body.contains("kept_")));
}

#[test]
fn a_server_that_fails_on_schemas_gets_no_more_of_them_and_status_names_it() {
    let fleet = Fleet::with_functions(1);
    let annotated = (1..=50).map(|number| Course::Kept.numbered(number).annotated_source());
    testing::script::write_files(&fleet.scene.path().join("typed"), annotated);

    let (complete, failures) = (Arc::clone(&fleet.scene.complete), Arc::new(AtomicUsize::new(0)));
    let counted = Arc::clone(&failures);
    let failing = chat::serve(async move |body: String| {
        if body.contains("json_schema") && body.contains("kept_") {
            counted.fetch_add(1, Ordering::SeqCst);
            return Err(StatusCode::INTERNAL_SERVER_ERROR);
        }
        Ok(complete(body))
    });
    let (complete, may_end) = (Arc::clone(&fleet.scene.complete), Arc::new(AtomicBool::new(false)));
    let is_open = Arc::clone(&may_end);
    let sound = chat::serve(async move |body: String| {
        while body.contains("kept_50") && !is_open.load(Ordering::SeqCst) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        complete(body)
    });

    let _workers = [
        fleet.worker("worker-llm", &format!("--model any --llm-url {failing},{sound} --concurrency 2")),
        fleet.worker("worker-exec", ""),
    ];
    let mut run = fleet.start(&format!("run typed --fleet --out out --structured json {ONE_REQUEST_EACH}"));
    fleet.wait_for_status("", &format!("{failing}: it does not answer requests with a JSON schema"));
    may_end.store(true, Ordering::SeqCst);

    assert_eq!(run.wait(DEADLINE), Some(0));
    assert_eq!(counts(&fleet.scene.path().join("out"))["accepted"], 50);
    assert!(failures.load(Ordering::SeqCst) <= 10, "{failures:?}");
}

#[test]
fn status_names_the_failing_server_of_a_worker_that_is_still_starting() {
    let fleet = Fleet::with_functions(1);
    let complete = Arc::clone(&fleet.scene.complete);
    let limited = chat::serve(async move |body: String| {
        let is_test_at_start = serde_json::from_str::<Value>(&body).expect("JSON")["max_tokens"] == 1;
        let refusal = (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "200")]);
        if is_test_at_start { Ok(complete(body)) } else { Err(refusal) }
    });
    // The worker starts until this server has answered the easy task.
    let complete = Arc::clone(&fleet.scene.complete);
    let slow = chat::serve(async move |body: String| {
        if body.contains("Write three example inputs") { std::future::pending().await } else { complete(body) }
    });

    let _workers = [
        fleet.worker("worker-llm", &format!("--model any --llm-url {limited},{slow}")),
        fleet.worker("worker-exec", ""),
    ];
    let _run = fleet.start(&format!("run corpus --fleet --out out --structured json {ONE_REQUEST_EACH}"));
    fleet.wait_for_status("", &format!("{limited}: the LLM server limits the rate"));
}

#[test]
fn a_weak_model_on_the_only_worker_pays_for_no_answer_twice() {
    let fleet = Fleet::with_functions(16);
    let (complete, bodies) = (Arc::clone(&fleet.scene.complete), Arc::new(Mutex::new(Vec::new())));
    let seen = Arc::clone(&bodies);
    let weak = chat::serve(async move |body: String| {
        let is_real = body.contains("kept_");
        seen.lock().expect("no panic").extend(is_real.then(|| body.clone()));
        let is_usable = !is_real || blake3::hash(body.as_bytes()).as_bytes()[0].is_multiple_of(2);
        if is_usable { complete(body) } else { chat::reply("Sure! It takes a list.") }
    });

    let _workers =
        [fleet.worker("worker-llm", &format!("--model any --llm-url {weak}")), fleet.worker("worker-exec", "")];
    fleet.expect_exit(0, &format!("run corpus --fleet --out out {ONE_REQUEST_EACH}"));

    let bodies = bodies.lock().expect("no panic");
    assert!(bodies.len() >= 16, "each function is asked about");
    assert_eq!(BTreeSet::from_iter(bodies.iter()).len(), bodies.len());
}
