//! Functions that no server could answer: how they are counted and tried again, and when they stop a run.

use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
};

use axum::http::StatusCode;
use dataset::output::{read_rejections, read_samples};
use records::reason::Reason;
use serde_json::json;
use testing::script::{Course, Subject};

use crate::{
    chat,
    failover::{Fault, faulty},
    healing::scene_with,
    process::{counts, expect_exit, use_fast_timers},
    review::Scene,
    standing::{Fleet, ONE_REQUEST_EACH},
};

/// A server that has this fault for the functions from number `first` on, until it `is_mended`.
fn failing_from(scene: &Scene, first: u32, fault: Fault, is_mended: &Arc<AtomicBool>) -> String {
    let is_mended = Arc::clone(is_mended);
    let fault_of = move |_: &str, request: &serde_json::Value| {
        let subject = Subject::named_in(request["messages"][0]["content"].as_str()?)?;
        (subject.number >= first && !is_mended.load(Ordering::SeqCst)).then_some(fault)
    };
    faulty(scene, fault_of).0
}

#[test]
fn a_run_with_exclude_tries_failed_functions_again() {
    // Older manifests do not mark failed functions.
    for has_marks in [true, false] {
        let (scene, is_mended) = (scene_with(5), Arc::default());
        let url = failing_from(&scene, 3, Fault::TooLong, &is_mended);
        let line = format!("run corpus --out out --model any --llm-url {url} {ONE_REQUEST_EACH} --max-functions 4");
        let said = expect_exit(0, scene.path(), &line);
        assert!(said.contains("2  failed, and may be good functions: 2 request_refused"), "{said}");
        let report = fs::read_to_string(scene.path().join("out/report.html")).expect("a report");
        assert!(report.contains("2 functions failed.") && report.contains("step-failed"));

        if !has_marks {
            let manifest = scene.path().join("out/stages/manifests/part-00000.bin");
            let mut bytes = fs::read(&manifest).expect("a manifest");
            let mark = br#","has_failed":true"#;
            while let Some(start) = bytes.windows(mark.len()).position(|window| window == mark) {
                bytes.drain(start..start + mark.len());
            }
            fs::write(manifest, bytes).expect("a file");
        }
        is_mended.store(true, Ordering::SeqCst);
        let again = line.replace("--out out", "--out new --exclude out").replace("functions 4", "functions 2");
        expect_exit(0, scene.path(), &again);
        assert_eq!(read_samples(&scene.path().join("new")).expect("samples").len(), 2);
        assert_eq!(scene.asked("inputs").len(), 4);
    }
}

#[test]
fn a_second_run_ends_normally_although_all_its_functions_fail_again() {
    let scene = scene_with(75);
    let is_third = |request: &serde_json::Value| {
        Subject::named_in(&request["messages"].to_string().replace("\\n", " "))
            .is_some_and(|subject| subject.number % 3 == 0)
    };
    let (url, _) = faulty(&scene, move |_, request| is_third(request).then_some(Fault::TooLong));
    let run = format!("run corpus --model any --llm-url {url} {ONE_REQUEST_EACH}");
    expect_exit(0, scene.path(), &format!("{run} --out out"));

    for line in [format!("{run} --exclude out --out new"), format!("retry out --llm-url {url} --out retried")] {
        expect_exit(0, scene.path(), &line);
        let out = scene.path().join(line.rsplit(' ').next().expect("a folder"));
        assert_eq!(counts(&out)["rejected_by_reason"], json!({ "request_refused": 25 }));
    }
}

#[test]
fn a_run_in_which_most_functions_fail_stops_and_leaves_them_open() {
    let (scene, is_mended) = (scene_with(24), Arc::default());
    let url = failing_from(&scene, 3, Fault::TooLong, &is_mended);
    let line = format!("run corpus --out out --model any --llm-url {url} {ONE_REQUEST_EACH} --shard-size 4");
    for _start in 0..2 {
        let said = expect_exit(3, scene.path(), &line);
        assert!(said.contains("most recent functions have failed") && said.contains("context length"), "{said}");
    }
    is_mended.store(true, Ordering::SeqCst);
    expect_exit(0, scene.path(), &line);
    assert_eq!(counts(&scene.path().join("out"))["accepted"], 24);
}

#[test]
fn so_does_a_run_on_a_fleet() {
    let (fleet, is_mended) = (Fleet::new(scene_with(24)), Arc::default());
    let url = failing_from(&fleet.scene, 3, Fault::TooLong, &is_mended);
    let _workers =
        [fleet.worker("worker-llm", &format!("--model any --llm-url {url}")), fleet.worker("worker-exec", "")];
    let line = format!("run corpus --fleet --out out {ONE_REQUEST_EACH} --shard-size 4");
    assert!(fleet.expect_exit(3, &line).contains("most recent functions have failed"));
    is_mended.store(true, Ordering::SeqCst);
    fleet.expect_exit(0, &line);
    assert_eq!(counts(&fleet.scene.path().join("out"))["accepted"], 24);
}

#[test]
fn a_function_without_a_verdict_has_failed_unless_the_user_keeps_it() {
    let scene = Scene::new(&Course::Unreviewed.numbered(1).source(), |_, prompt| testing::script::answer(prompt));
    assert!(scene.run("out", "--review on").is_empty());
    assert_eq!(read_rejections(&scene.path().join("out")).expect("rejections")[0].reason, Reason::Unreviewed);

    expect_exit(0, scene.path(), "assemble out --out kept --skip-filters unreviewed");
    let [sample] = &read_samples(&scene.path().join("kept")).expect("samples")[..] else { panic!("no sample") };
    assert!(!sample.traits.reviewed);
}

#[test]
fn a_request_that_always_meets_a_rate_limit_fails_while_others_are_answered() {
    use_fast_timers();
    let scene = scene_with(3);
    let url = failing_from(&scene, 3, Fault::RateLimit, &Arc::default());
    let said =
        expect_exit(0, scene.path(), &format!("run corpus --out out --model any --llm-url {url} {ONE_REQUEST_EACH}"));
    assert!(said.contains("Too many tokens for your tier."), "{said}");
    assert_eq!(counts(&scene.path().join("out"))["rejected_by_reason"], json!({ "request_refused": 1 }));
}

#[test]
fn a_server_that_refuses_everything_ends_the_run_in_its_own_words() {
    use_fast_timers();
    let run_until_refused = |status: StatusCode| {
        let scene = scene_with(4);
        let (complete, asked) = (Arc::clone(&scene.complete), Arc::new(AtomicUsize::new(0)));
        let url = chat::serve(async move |body: String| {
            match asked.fetch_add(body.contains("kept_").into(), Ordering::SeqCst) {
                0 => Ok(complete(body)),
                _ => Err((status, "No more this month.")),
            }
        });
        let line = |url: &str| format!("run corpus --out out --model any --llm-url {url} {ONE_REQUEST_EACH}");
        let said = expect_exit(3, scene.path(), &line(&url));
        assert!(said.lines().last().is_some_and(|error| error.contains("No more this month.")), "{said}");
        expect_exit(0, scene.path(), &line(&scene.url));
        assert_eq!(counts(&scene.path().join("out"))["accepted"], 4);
    };
    std::thread::scope(|scope| {
        for status in [StatusCode::BAD_REQUEST, StatusCode::NOT_FOUND, StatusCode::TOO_MANY_REQUESTS] {
            scope.spawn(move || run_until_refused(status));
        }
    });
}

#[test]
fn status_counts_a_failure_while_its_shard_is_open() {
    let fleet = Fleet::new(scene_with(3));
    let fault_of =
        |_: &str, request: &serde_json::Value| match Subject::named_in(request["messages"][0]["content"].as_str()?)?
            .number
        {
            1 => Some(Fault::Hang),
            2 => Some(Fault::TooLong),
            _ => None,
        };
    let (url, _) = faulty(&fleet.scene, fault_of);
    let _workers =
        [fleet.worker("worker-llm", &format!("--llm-url {url} --model any")), fleet.worker("worker-exec", "")];
    let _run = fleet.start(&format!("run corpus --fleet --out out {ONE_REQUEST_EACH}"));
    fleet.wait_for_status("", "failed functions  1, which");
    fleet.wait_for_status("", "More servers would not help");
}
