//! `run --batch-dir --no-wait`: a script takes turns between the run and the program that answers.

use std::{fs, path::PathBuf, sync::Arc};

use dataset::output::read_rejections;
use serde_json::json;

use crate::{
    batch_provider::{Fate, Provider},
    batches::{assert_same_as_direct, scene},
    process::{command, expect_exit},
    review::Scene,
};

const RUN: &str = "run code.py --out out --batch-dir files --no-wait --model any";

/// The requests of the round that has no results yet, and the file for them.
fn open_round(scene: &Scene) -> (String, PathBuf) {
    let files = fs::read_dir(scene.path().join("files")).expect("a folder").flatten();
    let requests = files.map(|file| file.path().display().to_string()).filter(|it| it.ends_with(".requests.jsonl"));
    let last = requests.max().expect("a round");
    (fs::read_to_string(&last).expect("requests"), last.replace(".requests.", ".results.").into())
}

/// Returns the last exit code and the number of rounds.
fn alternate(scene: &Scene, model: &Provider, flags: &str) -> (Option<i32>, usize) {
    for rounds in 0..10 {
        let code = command(scene.path(), &format!("{RUN} {flags}")).status().expect("it starts").code();
        if code != Some(4) {
            return (code, rounds);
        }
        let (requests, results) = open_round(scene);
        fs::write(results, model.books().results_for(0, &requests).concat()).expect("a file");
    }
    panic!("the run does not end");
}

#[test]
fn the_test_of_the_model_costs_no_round() {
    // This model rejects every function of the test.
    let mut scene = scene();
    let usual = Arc::clone(&scene.complete);
    scene.complete = Arc::new(move |body| match body.contains("You judge") {
        true => crate::chat::reply("verdict: buggy\nreason: No.\nmask: no\ndrop: none"),
        false => usual(body),
    });
    let model = Provider::start(&scene, |_, _| Fate::Answered);
    let rounds = ["inputs and the test", "further calls", "generator", "rewrite"];
    assert_eq!(alternate(&scene, &model, "--writer openai"), (Some(0), rounds.len()));
    assert_same_as_direct(&scene, "--writer openai");
}

#[test]
fn a_script_ends_if_no_request_is_ever_answered() {
    let scene = scene();
    let model = Provider::start(&scene, |_, _| Fate::Status(500));
    assert_eq!(alternate(&scene, &model, "--review off --writer openai"), (Some(3), 3));
}

#[test]
fn results_that_come_late_count() {
    let (scene, line) = (scene(), format!("{RUN} --review off --writer openai"));
    let model = Provider::start(&scene, |_, _| Fate::Answered);
    expect_exit(4, scene.path(), &line);
    let (requests, results) = open_round(&scene);
    fs::write(&results, "").expect("a file");
    assert!(expect_exit(4, scene.path(), &line).contains("vllm run-batch --model any -i"));

    let all = model.books().results_for(0, &requests).concat();
    fs::write(&results, all.lines().next().expect("a result")).expect("a file");
    expect_exit(4, scene.path(), &line);
    assert_ne!(open_round(&scene).1, results);
    fs::write(&results, all).expect("a file");
    assert!(expect_exit(0, scene.path(), &line).contains("is withdrawn"));
    assert_same_as_direct(&scene, "--review off --writer openai");
}

#[test]
fn a_prompt_that_is_too_long_is_not_sent_again() {
    let scene = scene();
    let model = Provider::start(&scene, |_, prompt| match prompt.contains("def twice") {
        true => Fate::Error(json!({ "param": "input_tokens" })),
        false => Fate::Answered,
    });
    assert_eq!(alternate(&scene, &model, "--review off --writer openai"), (Some(0), 1));
    let rejected = read_rejections(&scene.path().join("out")).expect("rejections");
    assert!(rejected.iter().any(|it| it.detail.contains("maximum context length")), "{rejected:?}");
}

#[test]
fn plain_completions_get_no_command_for_vllm() {
    let scene = scene();
    let said = expect_exit(4, scene.path(), &format!("{RUN} --api completion"));
    assert!(!said.contains("vllm run-batch") && said.contains("only chat requests"), "{said}");
}
