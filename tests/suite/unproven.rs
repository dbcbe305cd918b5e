//! A server that has given no usable answer decides nothing.

use std::{
    fs,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use axum::{http::StatusCode, routing::get};
use serde_json::Value;

use crate::{
    chat,
    healing::scene_with,
    process::{Running, command, counts, expect_exit, use_fast_timers, wait_until},
    review::Scene,
    standing::{DEADLINE, Fleet, ONE_REQUEST_EACH},
};

const NONSENSE: &str = "!!!!!!!!";

/// The text of all files below a folder.
fn contents(folder: &Path) -> String {
    let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    paths
        .map(|path| if path.is_dir() { contents(&path) } else { fs::read_to_string(path).unwrap_or_default() })
        .collect()
}

#[test]
fn a_run_stops_if_no_server_makes_sense_and_keeps_none_of_the_answers() {
    use_fast_timers();
    let scene = scene_with(3);
    let broken = chat::saying(|_| NONSENSE.into());
    let line = |url: &str| format!("run corpus --out out --model any --llm-url {url} --mutants 0 --cache cache");

    let said = expect_exit(3, scene.path(), &line(&broken));
    assert!(said.lines().last().is_some_and(|error| error.contains(&broken) && error.contains(NONSENSE)), "{said}");
    assert!(!contents(&scene.path().join("cache")).contains(NONSENSE));

    expect_exit(0, scene.path(), &line(&scene.url));
    assert_eq!(counts(&scene.path().join("out"))["review"]["reviewed"], 3);
}

#[test]
fn beside_a_sound_server_a_broken_one_gets_the_easy_requests_once() {
    use_fast_timers();
    let scene = scene_with(12);
    let [real_requests, easy_requests_with_schema] = [(); 2].map(|()| Arc::new(AtomicUsize::new(0)));

    let (real, easy) = (Arc::clone(&real_requests), Arc::clone(&easy_requests_with_schema));
    let broken = chat::serve(async move |body: String| {
        let is_real = body.contains("kept_");
        real.fetch_add(is_real.into(), Ordering::SeqCst);
        easy.fetch_add((!is_real && body.contains("response_format")).into(), Ordering::SeqCst);
        chat::reply(NONSENSE)
    });

    // The sound server holds its answers back, so that functions keep coming to the broken one.
    let complete = Arc::clone(&scene.complete);
    let sound = chat::serve(async move |body: String| {
        while body.contains("kept_") && real_requests.load(Ordering::SeqCst) < 8 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        complete(body)
    });

    let line =
        format!("run corpus --out out --model any --llm-url {broken},{sound} --concurrency 2 {ONE_REQUEST_EACH}");
    expect_exit(0, scene.path(), &line);
    assert_eq!(counts(&scene.path().join("out"))["accepted"], 12);
    assert_eq!(easy_requests_with_schema.load(Ordering::SeqCst), 4 + 1, "one finds the dialect");
}

/// A server that answers 503 until it `has_loaded`.
fn loading(scene: &Scene, has_loaded: &Arc<AtomicBool>) -> String {
    let (complete, has_loaded) = (Arc::clone(&scene.complete), Arc::clone(has_loaded));
    let is_ready =
        move || if has_loaded.load(Ordering::SeqCst) { Ok(()) } else { Err(StatusCode::SERVICE_UNAVAILABLE) };

    let is_ready_to_list = is_ready.clone();
    let list = async move || is_ready_to_list().map(|()| r#"{"data": [{"id": "any"}]}"#);
    let answer = async move |body: String| is_ready().map(|()| complete(body));
    chat::serve_app(chat::routes(answer).route("/v1/models", get(list))) + "/v1"
}

#[test]
fn the_review_test_waits_for_a_server_that_loads_beside_a_broken_one() {
    use_fast_timers();
    let scene = scene_with(3);
    let (nonsense_count, has_loaded) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicBool::new(false)));
    let counted = Arc::clone(&nonsense_count);
    let broken = chat::saying(move |_| {
        counted.fetch_add(1, Ordering::SeqCst);
        NONSENSE.into()
    });

    let line =
        format!("run corpus --out out --model any --llm-url {broken},{} --mutants 0", loading(&scene, &has_loaded));
    let mut run = Running(command(scene.path(), &line).spawn().expect("it starts"));
    wait_until("the broken server has had its chances", DEADLINE, || nonsense_count.load(Ordering::SeqCst) > 25);
    has_loaded.store(true, Ordering::SeqCst);

    assert_eq!(run.wait(DEADLINE), Some(0));
    assert_eq!(counts(&scene.path().join("out"))["review"]["reviewed"], 3);
}

#[test]
fn a_fleet_waits_for_a_server_that_loads_for_longer_than_the_startup_wait() {
    let fleet = Fleet::new(scene_with(3));
    let has_loaded = Arc::default();
    let urls = [chat::saying(|_| NONSENSE.into()), loading(&fleet.scene, &has_loaded)];
    let _workers = urls.each_ref().map(|url| fleet.worker("worker-llm", &format!("--model any --llm-url {url}")));
    let _exec = fleet.worker("worker-exec", "");
    fleet.wait_for_llm_workers(2);

    let log = fleet.scene.path().join("log");
    let mut run =
        command(fleet.scene.path(), &fleet.line("run corpus --fleet --out out --mutants 0 --startup-wait 10"));
    let begun = Instant::now();
    let mut run = Running(run.stderr(fs::File::create(&log).expect("a file")).spawn().expect("it starts"));
    fleet.wait_for_status("", &format!("an LLM server fails: {}", urls[1]));
    wait_until("the startup wait is over", DEADLINE, || begun.elapsed().as_secs() > 15);
    has_loaded.store(true, Ordering::SeqCst);

    assert_eq!(run.wait(DEADLINE), Some(0), "{}", fs::read_to_string(&log).unwrap_or_default());
    assert_eq!(counts(&fleet.scene.path().join("out"))["review"]["reviewed"], 3);
}

/// Makes each entry below a folder look as if an older release had cached it.
fn remove_marks(folder: &Path) {
    for path in fs::read_dir(folder).expect("a folder").flatten().map(|entry| entry.path()) {
        if path.is_dir() {
            remove_marks(&path);
            continue;
        }
        let mut entry: Value = serde_json::from_slice(&fs::read(&path).expect("a file")).expect("JSON");
        entry.as_object_mut().expect("an object").remove("is_models_fault");
        fs::write(path, entry.to_string()).expect("a file");
    }
}

#[test]
fn an_unusable_answer_in_an_older_cache_is_asked_again_once() {
    let scene = scene_with(2);
    let (complete, refusals) = (Arc::clone(&scene.complete), Arc::new(AtomicUsize::new(0)));
    let counted = Arc::clone(&refusals);
    let url = chat::serve(async move |body: String| {
        counted.fetch_add(body.contains("kept_2").into(), Ordering::SeqCst);
        if body.contains("kept_2") { chat::reply("I am not sure.") } else { complete(body) }
    });
    let requests_of_run = |out: &str| {
        let line = format!("run corpus --out {out} --model any --llm-url {url} --cache cache {ONE_REQUEST_EACH}");
        expect_exit(0, scene.path(), &line);
        refusals.swap(0, Ordering::SeqCst)
    };

    let at_first = requests_of_run("first");
    remove_marks(&scene.path().join("cache"));

    assert!(at_first > 0);
    assert_eq!([requests_of_run("second"), requests_of_run("third")], [at_first, 0]);
    assert_eq!(scene.asked("inputs").len(), 1);
}
