//! `run --batch` and `run --batch-dir` give the data of a direct run, and pay for each request once.

use std::{
    collections::HashSet,
    fs,
    io::Write as _,
    path::Path,
    sync::Arc,
    time::{Duration, SystemTime},
};

use dataset::output::{read_rejections, read_samples};
use records::{Sample, reason::Reason};
use serde_json::{Value, json};

use crate::{
    batch_provider::{Fate, Provider},
    process::{Running, command, crash, expect_exit, parts, wait_until},
    review::{CLEAN, Scene, fenced, review},
};

const TWICE: &str = "def twice(numbers):
    return [2 * number for number in sorted(numbers) if number > 2]
";

/// Two functions that are reviewed. The model fails the review test.
pub fn scene() -> Scene {
    Scene::new(&format!("{CLEAN}\n\n{TWICE}"), |step, prompt| match step {
        "review" if prompt.contains("`spread`") => review("1, 11-99", CLEAN),
        "review" | "test" => review("11-99", TWICE),
        _ if prompt.contains("twice") => fenced(TWICE),
        _ => fenced(CLEAN),
    })
}

fn line(provider: &Provider, flags: &str) -> String {
    format!("run code.py --out out --model any --review on --llm-url {} --batch {flags}", provider.url)
}

pub fn usage(out: &Path) -> Value {
    serde_json::from_slice::<Value>(&fs::read(out.join("run.json")).expect("run.json")).expect("JSON")["usage"].take()
}

pub fn assert_same_as_direct(scene: &Scene, flags: &str) {
    assert!(!scene.run("direct", flags).is_empty());
    assert!(parts(&scene.path().join("out")) == parts(&scene.path().join("direct")), "the data differs");
}

pub fn assert_paid_once(provider: &Provider) {
    let paid = &provider.books().paid;
    assert_eq!(paid.iter().collect::<HashSet<_>>().len(), paid.len());
}

#[test]
fn a_run_that_is_killed_at_each_step_of_each_round_pays_once() {
    let scene = scene();
    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    let line = line(&provider, "--price 1000,2000");
    for round in 1..=3 {
        for point in ["batch-written", "batch-uploaded", "batch-sent", "batch-taken"] {
            crash(scene.path(), &line, &format!("{point}=1"));
        }
        assert_eq!(provider.books().batches.len(), round);
    }
    expect_exit(0, scene.path(), &line);
    assert_paid_once(&provider);
    assert!(provider.books().files.concat().is_empty(), "the provider still has files");
    let (usage, paid) = (usage(&scene.path().join("out")), provider.books().paid.len());
    assert_eq!(usage["completion_tokens"], 900 * paid);
    // Each process has also sent one direct request to test the server.
    let direct = (usage["prompt_tokens"].as_f64().expect("tokens") - 100.0 * paid as f64) / 1000.0;
    assert!((usage["cost"].as_f64().expect("a cost") - direct - 0.95 * paid as f64).abs() < 1e-6, "{usage}");
    assert_same_as_direct(&scene, "--review on");
}

#[test]
fn a_deployment_that_takes_only_batches_gives_its_samples() {
    let scene = scene();
    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    provider.books().is_azure = true;
    expect_exit(0, scene.path(), &line(&provider, "").replace("/v1", "/openai/deployments/any?api-version=1"));
    let out = scene.path().join("out");
    assert_eq!(read_samples(&out).expect("samples").len(), 2);
    assert_eq!(usage(&out)["adaptations"], json!(["temperature is left out"]));
}

#[test]
fn failed_and_expired_requests_go_into_the_next_round() {
    let scene = scene();
    let provider = Provider::start(&scene, |batch, prompt| match batch {
        1 | 4 => Fate::Expired,
        2 | 5 if prompt.contains("twice") => Fate::Status(500),
        3 if prompt.contains("twice") => Fate::Status(429),
        _ => Fate::Answered,
    });
    expect_exit(0, scene.path(), &line(&provider, ""));
    assert_paid_once(&provider);
    assert_same_as_direct(&scene, "--review on");
}

#[test]
fn a_short_queue_gets_smaller_batches() {
    let functions =
        (2..10).map(|factor| TWICE.replace("twice", &format!("twice{factor}")).replace("2 *", &format!("{factor} *")));
    let scene = Scene::new(&functions.collect::<String>(), |_, _| String::new());
    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    provider.books().max_requests = 5;
    let flags = "--review off --writer openai --mutants 0";
    expect_exit(0, scene.path(), &line(&provider, flags).replace("--review on", ""));
    assert_eq!(provider.books().batches[0]["status"], "failed");
    let sizes = [1, 2].map(|number| provider.books().batches[number]["requests"].as_u64());
    assert!(sizes[0] < sizes[1], "the rounds do not grow again: {sizes:?}");
    assert_paid_once(&provider);
    assert_same_as_direct(&scene, flags);
}

#[test]
fn a_request_is_blamed_only_if_others_are_answered() {
    let scene = scene();
    let broken = Provider::start(&scene, |_, _| Fate::Status(400));
    assert!(expect_exit(3, scene.path(), &line(&broken, "")).contains("no request was answered in 3 rounds"));
    let choosy = Provider::start(
        &scene,
        |_, prompt| if prompt.contains("def twice") { Fate::Status(400) } else { Fate::Answered },
    );
    expect_exit(0, scene.path(), &line(&choosy, ""));
    let rejections = read_rejections(&scene.path().join("out")).expect("rejections");
    let rejected = Vec::from_iter(rejections.iter().map(|it| (it.id.as_str(), it.reason)));
    assert_eq!(rejected, [("code.py:1#7", Reason::RequestRefused)]);
}

#[test]
fn the_limit_holds_before_a_batch_is_sent_and_the_run_can_end_without_batches() {
    let scene = scene();
    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    let limited = |cost: f64| line(&provider, &format!("--price 0,2000 --max-cost {cost}"));
    expect_exit(5, scene.path(), &limited(1.0));
    assert!(provider.books().batches.is_empty(), "an answer may cost 1.024");
    expect_exit(5, scene.path(), &limited(4.0));
    let paid = provider.books().paid.len();
    assert!((1..=4).contains(&paid), "each has cost 0.9, and they are {paid}");
    expect_exit(0, scene.path(), &limited(1_000.0).replace("--batch", ""));
    assert_eq!((scene.asked("inputs").len(), provider.books().paid.len()), (2, paid));
    assert_same_as_direct(&scene, "--review on");
}

/// Runs the command to its end. `answer` gets the requests of each batch, and the path for their results.
fn run_with_files(scene: &Scene, line: &str, answer: impl Fn(&str, &Path)) {
    let mut run = Running(command(scene.path(), line).spawn().expect("it starts"));
    wait_until("the run ends", Duration::from_secs(600), || {
        for file in fs::read_dir(scene.path().join("files")).into_iter().flatten().flatten() {
            let results = file.path().display().to_string().replace(".requests.jsonl", ".results.jsonl");
            if results.ends_with(".results.jsonl") && !Path::new(&results).exists() {
                answer(&fs::read_to_string(file.path()).expect("requests"), Path::new(&results));
            }
        }
        run.0.try_wait().expect("a status").is_some()
    });
    assert_eq!(run.wait(Duration::from_secs(1)), Some(0));
}

#[test]
fn files_take_the_place_of_a_server() {
    let scene = crate::variants::scene();
    let (model, flags) = (Provider::start(&scene, |_, _| Fate::Answered), "--derive --variants 3 --review on");
    let line = format!("run code.py --out out --batch-dir files {flags}");
    assert!(expect_exit(2, scene.path(), &line).contains("--model"));
    let line = format!("{line} --model any");
    crash(scene.path(), &line, "batch-sent=1");
    run_with_files(&scene, &line, |requests, results| {
        fs::write(results, model.books().results_for(0, requests).concat()).expect("a file");
    });
    assert_paid_once(&model);
    assert_same_as_direct(&scene, flags);
}

#[test]
fn a_request_that_is_never_taken_stops_the_run() {
    let scene = scene();
    let provider =
        Provider::start(&scene, |_, prompt| if prompt == "Say yes." { Fate::Answered } else { Fate::Status(429) });
    assert!(expect_exit(3, scene.path(), &line(&provider, "")).contains("no request was answered"));
}

#[test]
fn a_server_without_a_batch_api_can_be_asked_directly_afterwards() {
    let scene = scene();
    assert!(expect_exit(3, scene.path(), &scene.line("out", "--review on --batch")).contains("no batch API"));
    assert_eq!(scene.run("out", "--review on").len(), 2);
}

#[test]
fn a_direct_writer_is_paid_once_beside_a_reviewer_with_batches() {
    let scene = scene();
    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    let run = || {
        let mut run = command(scene.path(), &scene.line("out", "--review on"));
        run.arg(format!("--reviewer=--llm-url {} --model r --batch", provider.url));
        run
    };
    assert_eq!(run().env("CASE2CODE_FAILPOINT", "batch-sent=1").status().expect("it starts").code(), None);
    assert!(expect_exit(2, scene.path(), &scene.line("out", "")).contains("different inputs or settings: reviewer"));
    assert!(run().status().expect("it starts").success());
    assert_eq!(scene.asked("inputs").len(), 2);
    assert_paid_once(&provider);
}

#[test]
fn an_old_file_that_is_cut_off_gives_its_whole_results() {
    let scene = scene();
    let model = Provider::start(&scene, |_, _| Fate::Answered);
    let line = "run code.py --out out --batch-dir files --model any --review on";
    run_with_files(&scene, line, |requests, results| {
        let is_first = model.books().paid.is_empty();
        let answered = if is_first { requests.lines().next().expect("a request") } else { requests };
        let mut file = fs::File::create(results).expect("a file");
        write!(file, "{}{{\"custom_id\": ", model.books().results_for(0, answered).concat()).expect("a file");
        file.set_modified(SystemTime::now() - Duration::from_secs(3600)).expect("a time");
    });
    assert!(usage(&scene.path().join("out"))["retries"].as_u64() > Some(0), "no result was missing");
    assert_paid_once(&model);
    assert_same_as_direct(&scene, "--review on");
}

#[test]
fn a_cancelled_batch_stops_the_run_and_its_answers_are_kept() {
    let scene = scene();
    let provider = Provider::start(&scene, |batch, prompt| match batch {
        0 if prompt.contains("def twice") => Fate::Cancelled,
        _ => Fate::Answered,
    });
    assert!(expect_exit(3, scene.path(), &line(&provider, "")).contains("was cancelled at the provider"));
    assert_eq!(provider.books().batches.len(), 1);
    assert_eq!(provider.books().paid.len(), 1);
    expect_exit(0, scene.path(), &line(&provider, ""));
    assert_paid_once(&provider);
    assert_same_as_direct(&scene, "--review on");
}

#[test]
fn a_model_without_a_server_takes_the_test_for_reviews_in_a_batch() {
    let scene = Scene::new(&format!("{CLEAN}\n\n{TWICE}"), |_, _| "?".into());
    let model = Provider::start(&scene, |_, _| Fate::Answered);
    let line = "run code.py --out out --batch-dir files --model any";
    run_with_files(&scene, line, |requests, results| {
        fs::write(results, model.books().results_for(0, requests).concat()).expect("a file");
    });
    assert!(!scene.asked("test").is_empty() && scene.asked("review").is_empty(), "it has failed the test");
    assert_paid_once(&model);
    assert_same_as_direct(&scene, "");
}

#[test]
fn a_model_that_thinks_gets_a_higher_limit_in_the_next_round() {
    let mut scene = scene();
    let plain = Arc::clone(&scene.complete);
    scene.complete = Arc::new(move |body| {
        let request: Value = serde_json::from_str(&body).expect("JSON");
        let limit = request["max_tokens"].as_u64().expect("a limit");
        if limit > 4000 || request["messages"][0]["content"] == "Say yes." {
            return plain(body);
        }
        let choice = json!({ "message": { "content": "<think>Let me see" }, "finish_reason": "length" });
        json!({ "choices": [choice], "usage": { "prompt_tokens": 100, "completion_tokens": limit } }).to_string()
    });
    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    let line = line(&provider, "");
    for _ in 0..3 {
        crash(scene.path(), &line, "batch-taken=1");
    }
    expect_exit(0, scene.path(), &line);
    assert_paid_once(&provider);
    assert!(usage(&scene.path().join("out"))["adaptations"].to_string().contains("4096"));
    let texts = |samples: Vec<Sample>| Vec::from_iter(samples.into_iter().map(|it| (it.prompt, it.completion)));
    let batched = texts(read_samples(&scene.path().join("out")).expect("samples"));
    assert_eq!(batched.len(), 2);
    assert_eq!(batched, texts(scene.run("direct", "--review on")));
}
