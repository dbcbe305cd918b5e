//! Asks a model for answers, compares two evaluations, and builds a test set from samples.

use std::{
    collections::BTreeSet,
    fs,
    path::Path,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{extract::State, http::StatusCode, routing};
use serde_json::{Value, json};

use crate::{
    chat,
    process::{Running, case2code, expect_exit, program, succeed, wait_until},
};

/// The requests that the model has received, in order.
type Requests = Arc<Mutex<Vec<Value>>>;

const RIGHT: &str = "<think>hm</think>```python\ndef double(x):\n    return x * 2\n```";
const CUT: &str = "```python\ndef double(x):\n    return x *";
const WRONG: &str = "```python\ndef double(x):\n    return x + 2\n```";

/// Starts a server with a model that gives right, wrong and incomplete answers. Returns its URL.
pub fn model() -> (String, Requests) {
    let requests = Requests::default();
    let app = chat::routes(answer)
        .route("/v1/models", routing::get(|| async { json!({ "data": [{ "id": "half" }] }).to_string() }))
        .with_state(Arc::clone(&requests));
    (chat::serve_app(app) + "/v1", requests)
}

async fn answer(State(requests): State<Requests>, body: String) -> String {
    let request: Value = serde_json::from_str(&body).expect("JSON");
    let prompt = request["messages"][0]["content"].as_str().unwrap_or_default();
    let (text, reason) = match prompt {
        _ if prompt.contains("item 0") => (RIGHT, "stop"),
        _ if prompt.contains("item 1") => (WRONG, "stop"),
        _ if prompt.contains("item 2") => (CUT, "length"),
        _ => ("yes", "stop"),
    };
    if request["max_tokens"] != 1 {
        let count = {
            let mut requests = requests.lock().expect("nobody panics while holding it");
            requests.push(request.clone());
            requests.len()
        };
        if prompt.contains("answered once") && count > 1 {
            return std::future::pending().await;
        }
    }
    let message = json!({ "role": "assistant", "content": text });
    json!({ "choices": [{ "index": 0, "message": message, "finish_reason": reason }] }).to_string()
}

/// Writes a test set with three items. Returns its path.
fn test_set(folder: &Path) -> String {
    let item = |at: usize| {
        json!({
            "id": format!("item-{at}"),
            "prompt": format!("This is item {at}."),
            "func_name": "double",
            "example_str": "examples = [dict(x=1), dict(x=5)]",
            "example_outputs": [{ "return": "\"2\"" }, { "return": "\"10\"" }],
            "choosed_example_idx": [0],
            "code": "def double(x):\n    return x * 2\n",
        })
    };
    let path = folder.join("test.jsonl");
    fs::write(&path, (0..3).map(|at| item(at).to_string() + "\n").collect::<String>()).expect("a file");
    path.display().to_string()
}

fn rows(path: &Path) -> Vec<Value> {
    let text = fs::read_to_string(path).expect("it was written");
    text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

#[test]
fn an_item_that_does_not_fit_into_the_context_is_not_scored() {
    let folder = tempfile::tempdir().expect("a folder");
    let complete = async |body: String| match body.contains("item 1") {
        true => (StatusCode::BAD_REQUEST, json!({ "error": { "code": "context_length_exceeded" } }).to_string()),
        false => (StatusCode::OK, chat::reply(RIGHT)),
    };
    let url = chat::serve(complete);
    let line = format!("eval --data {} --out out --model m --llm-url {url}", test_set(folder.path()));
    assert!(expect_exit(0, folder.path(), &line).contains("prompts of 1 of 3 items"));
    let verdicts: Vec<_> =
        rows(&folder.path().join("out/verdicts.jsonl")).iter().map(|row| row["outcome"].clone()).collect();
    assert_eq!(verdicts, ["right", "right", "refused"]);
}

#[test]
fn a_failed_request_lowers_no_score_and_is_asked_again() {
    crate::process::use_fast_timers();
    let folder = tempfile::tempdir().expect("a folder");
    let (is_broken, requests) = (Arc::new(Mutex::new(true)), Arc::new(Mutex::new(0)));
    let (fails, counted) = (Arc::clone(&is_broken), Arc::clone(&requests));
    let url = chat::serve(async move |body: String| {
        if body.contains("item 1") && *fails.lock().expect("no panic") {
            return Err(StatusCode::INTERNAL_SERVER_ERROR);
        }
        *counted.lock().expect("no panic") += u32::from(body.contains("item "));
        Ok(chat::reply(RIGHT))
    });
    let line = format!("eval --data {} --out out --model m --llm-url {url}", test_set(folder.path()));
    let eval = || {
        let printed = crate::process::command(folder.path(), &line).output().expect("it starts").stdout;
        let summary = crate::standing::json(&folder.path().join("out/summary.json"));
        assert_eq!(summary["pass_at"]["1"]["clean"]["unbiased"], 1.0, "{summary:#}");
        (String::from_utf8_lossy(&printed).contains("incomplete"), summary["items"].clone())
    };

    assert_eq!(eval(), (true, json!(2)));
    *is_broken.lock().expect("no panic") = false;
    assert_eq!(eval(), (false, json!(3)));
    assert_eq!(*requests.lock().expect("no panic"), 3);
}

#[test]
fn a_repeated_evaluation_keeps_its_limit_and_its_usage() {
    let folder = tempfile::tempdir().expect("a folder");
    let (data, (url, requests)) = (test_set(folder.path()), model());
    let line = format!("eval --data {data} --out out --llm-url {url} --n 8 --concurrency 1");
    let count = || requests.lock().expect("no panic").len();

    expect_exit(5, folder.path(), &format!("{line} --max-tokens-total 200"));
    let at_limit = count();
    expect_exit(5, folder.path(), &line);
    assert_eq!(count(), at_limit);

    expect_exit(0, folder.path(), &format!("{line} {}", crate::process::HIGH_LIMIT));
    assert_eq!(count(), 24);
}

#[test]
fn a_model_is_asked_only_once_for_each_answer() {
    let folder = tempfile::tempdir().expect("a folder");
    let (data, (url, requests)) = (test_set(folder.path()), model());
    let out = folder.path().join("out");
    let out_text = out.display().to_string();
    let eval = |more: &[&str]| -> Vec<String> {
        let fixed = ["eval", "--data", &data, "--llm-url", &url];
        fixed.iter().chain(more).map(|text| (*text).to_owned()).collect()
    };
    let table = succeed(&eval(&["--out", &out_text, "--n", "2"])).stdout;
    let table = String::from_utf8_lossy(&table);
    assert!(table.contains("3 items, 6 completions") && table.contains("pass@2"), "{table}");
    let verdicts: Vec<_> = rows(&out.join("verdicts.jsonl")).iter().map(|row| row["raw"].clone()).collect();
    assert_eq!(verdicts, ["correct", "correct", "wrong", "wrong", "truncated", "truncated"]);
    let completions = rows(&out.join("completions.jsonl"));
    assert_eq!(completions[0]["completions"], RIGHT.trim_start_matches("<think>hm</think>"));
    assert!(completions[4]["completions"].as_str().is_some_and(|text| text.ends_with("x *<|NONSTOP|>")));
    let count = || requests.lock().expect("nobody panics while holding it").len();
    assert_eq!(count(), 6);
    {
        let requests = requests.lock().expect("nobody panics while holding it");
        let prompt = requests[0]["messages"][0]["content"].as_str().expect("text");
        assert!(prompt.contains("This is item") && prompt.contains("defines the function `double`"), "{prompt}");
        let mut seeds: Vec<_> = requests.iter().map(|request| request["seed"].as_u64()).collect();
        seeds.sort_unstable();
        seeds.dedup();
        assert_eq!(seeds.len(), 6, "two requests have the same seed");
    }

    // After a crash, only the answers that are missing in the journal may be requested again.
    let before = fs::read(out.join("verdicts.jsonl")).expect("verdicts");
    for journal in ["completions.jsonl", "items.jsonl"] {
        let path = out.join(".state").join(journal);
        let text = fs::read(&path).expect("a journal");
        let third = text.iter().enumerate().filter(|(_, byte)| **byte == b'\n').nth(2).expect("three lines").0;
        fs::write(&path, &text[..third]).expect("a journal");
    }
    fs::remove_file(out.join("verdicts.jsonl")).expect("verdicts");
    succeed(&eval(&["--out", &out_text, "--n", "2"]));
    assert_eq!(fs::read(out.join("verdicts.jsonl")).expect("verdicts"), before);
    assert_eq!(count(), 10, "two of the six answers were in the journal");

    // An evaluation cannot be resumed with other settings.
    let other = case2code(&eval(&["--out", &out_text, "--n", "2", "--temperature", "0.9"]));
    let message = String::from_utf8_lossy(&other.stderr);
    assert_eq!(other.status.code(), Some(2));
    assert!(message.contains("temperature (was 0.2, is 0.9)"), "{message}");

    // With the template `plain` the model gets exactly the item's prompt.
    let plain = folder.path().join("plain");
    succeed(&eval(&["--out", &plain.display().to_string(), "--prompt", "plain"]));
    let last = requests.lock().expect("nobody panics while holding it").pop().expect("a request");
    let prompt = last["messages"][0]["content"].as_str().expect("text");
    assert!(["This is item 0.", "This is item 1.", "This is item 2."].contains(&prompt), "{prompt}");

    // If another process uses the folder, the model must not be asked.
    let busy = folder.path().join("busy");
    fs::create_dir_all(busy.join(".state")).expect("a folder");
    let lock = fs::File::create(busy.join(".state/lock")).expect("a file");
    lock.try_lock().expect("nobody has it");
    let count_before = count();
    let refused = case2code(&eval(&["--out", &busy.display().to_string()]));
    assert_eq!(
        (refused.status.code(), count()),
        (Some(2), count_before),
        "{}",
        String::from_utf8_lossy(&refused.stderr)
    );

    // The saved answers give the same verdicts when they are scored as a file.
    let again = folder.path().join("again");
    let file = out.join("completions.jsonl").display().to_string();
    succeed(&eval(&["--out", &again.display().to_string(), "--completions", &file]));
    assert_eq!(fs::read(again.join("verdicts.jsonl")).expect("verdicts"), before);
}

#[test]
fn flags_choose_items_scores_and_template() {
    let folder = tempfile::tempdir().expect("a folder");
    let (data, (url, requests)) = (test_set(folder.path()), model());
    let eval = |flags: &str| {
        let fixed = ["eval", "--data", &data, "--llm-url", &url, "--out=out", "--prompts-dir=."];
        let output = program("case2code").current_dir(&folder).args(fixed).args(flags.split(' ')).output();
        output.expect("it starts").status.code()
    };
    fs::write(folder.path().join("own.jinja"), "{{ func_name }}: {{ prompt }}").expect("a template");
    fs::write(folder.path().join("empty.jinja"), "Guess.").expect("a template");
    for wrong in ["--k=0", "--k=2", "--max-items=0", "--prompt=empty", "--prompt=unknown"] {
        assert_eq!(eval(wrong), Some(2), "{wrong}");
    }
    assert_eq!(eval("--prompt=own --n=4 --k=3 --max-items=2"), Some(0));
    let requests = requests.lock().expect("no panic");
    assert_eq!(requests.len(), 8);
    assert!(requests.iter().any(|request| request["messages"][0]["content"] == "double: This is item 1."));
    let summary = fs::read(folder.path().join("out/summary.json")).expect("a summary");
    let summary: Value = serde_json::from_slice(&summary).expect("JSON");
    let score = &summary["pass_at"]["3"]["raw"];
    assert_eq!((&score["items"], &summary["pass_at"]["1"]), (&json!(2), &Value::Null));
}

#[test]
fn with_a_sandbox_a_test_set_has_only_samples_that_reproduce() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name).display().to_string();
    let (out, file) = (path("out"), path("samples.jsonl"));
    let flags = ["--writer=builtin", "--format=jsonl", "--parse-threads=1"];
    succeed(&[&["run", "examples/strings.py", "--out", &out][..], &flags].concat());
    let part = fs::read_dir(path("out/data")).expect("data").flatten().next().expect("a part");
    let mut samples = rows(&part.path());
    let report: Value = serde_json::from_slice(&succeed(&["report", &out, "--json"]).stdout).expect("JSON");
    assert_eq!(report["distributions"]["samples"], samples.len());
    samples[0]["examples"][0]["output"] = json!("'never returned'");
    fs::write(&file, samples.iter().map(|sample| format!("{sample}\n")).collect::<String>()).expect("a file");
    let make = |name: &str, flag: &str| {
        let mut command = program("case2code");
        command.args(["make-test", &path(name), "--from", &file, "--held-out=0", flag]);
        assert!(command.env_remove("CASE2CODE_SANDBOX").status().expect("it starts").success());
        rows(path(name).as_ref())
    };
    let unchecked = make("unchecked", "--seed=0");
    assert_eq!(unchecked[0]["id"], samples[0]["id"]);
    assert_eq!(make("checked", &format!("--sandbox={}", testing::sandbox())), unchecked[1..]);
}

#[test]
fn each_answer_is_saved_as_soon_as_it_arrives() {
    let folder = tempfile::tempdir().expect("a folder");
    let (data, (url, _)) = (test_set(folder.path()), model());
    let items = fs::read_to_string(&data).expect("a test set");
    fs::write(&data, items.replace("This is item 0.", "This is answered once.")).expect("a test set");
    let out = folder.path().join("out");
    let flags = ["eval", "--data", &data, "--llm-url", &url, "--n", "2", "--concurrency", "1", "--out"];
    let _eval = Running::start("case2code", &[&flags[..], &[&out.display().to_string()]].concat());
    let journal = out.join(".state/completions.jsonl");
    wait_until("one answer on disk", Duration::from_secs(300), || journal.exists() && rows(&journal).len() == 1);
}

#[test]
fn two_evaluations_are_compared() {
    let folder = tempfile::tempdir().expect("a folder");
    let data = test_set(folder.path());
    let evaluate = |name: &str, answers: [&str; 3], further: &[&str]| {
        let file = folder.path().join(format!("{name}.jsonl"));
        let row = |(at, text): (usize, &&str)| json!({ "gen_answer_id": format!("item-{at}"), "completions": text });
        let text: String = answers.iter().enumerate().map(|pair| row(pair).to_string() + "\n").collect();
        fs::write(&file, text).expect("a file");
        let out = folder.path().join(name).display().to_string();
        let file = file.display().to_string();
        let flags = ["eval", "--data", &data, "--completions", &file, "--out", &out];
        succeed(&[&flags[..], further].concat());
        out
    };
    let (a, b) = (evaluate("a", [RIGHT, WRONG, WRONG], &[]), evaluate("b", [RIGHT, RIGHT, WRONG], &[]));
    let text = String::from_utf8_lossy(&succeed(&["compare", &a, &b]).stdout).into_owned();
    assert!(text.contains("McNemar") && text.contains("only B is right (clean): item-1 #0"), "{text}");
    assert!(!text.contains("conditions differ"), "{text}");
    let c = evaluate("c", [RIGHT, RIGHT, WRONG], &["--timeout", "1.5"]);
    let text = String::from_utf8_lossy(&succeed(&["compare", &a, &c]).stdout).into_owned();
    assert!(text.contains("the conditions differ: timeout_s (was 3.0, is 1.5)"), "{text}");
    let nothing = case2code(&["compare", &a, &folder.path().join("none").display().to_string()]);
    assert_eq!(nothing.status.code(), Some(2));
    assert_eq!(case2code(&["report", &a]).status.code(), Some(2), "`report` accepted an evaluation");
}

#[test]
fn a_test_set_from_samples_can_be_evaluated() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name).display().to_string();
    let (samples, test, twice) = (path("samples"), path("test.jsonl"), path("twice.jsonl"));
    let sandbox = ["--sandbox", testing::sandbox()];
    let run = ["run", "examples", "examples/functions.jsonl", "--writer", "builtin", "--out", &samples];
    succeed(&[&run[..], &sandbox].concat());
    let make = |out: &str| ["make-test", out, "--from", &samples, "--n", "9"].map(str::to_owned);
    let stdout = succeed(&make(&test)).stdout;
    let items = rows(Path::new(&test));
    assert_eq!(items.len(), 9, "{}", String::from_utf8_lossy(&stdout));
    succeed(&make(&twice));
    assert_eq!(fs::read(&test).expect("a set"), fs::read(&twice).expect("a set"));
    assert_eq!(case2code(&make(&twice)).status.code(), Some(2), "an existing file was overwritten");
    assert_eq!(fs::read(&test).expect("a set"), fs::read(&twice).expect("a set"));
    // Several samples of the same function must give exactly one item.
    let (several, of_several) = (path("several"), path("of_several.jsonl"));
    succeed(&["assemble", &samples, "--out", &several, "--task", "deduction,induction", "--renderings", "2"]);
    succeed(&["make-test", &of_several, "--from", &several, "--n", "9"]);
    let of_several = rows(Path::new(&of_several));
    let codes: BTreeSet<_> = of_several.iter().map(|row| row["code"].as_str()).collect();
    assert_eq!((of_several.len(), codes.len()), (9, 9));
    let lengths: Vec<_> =
        items.iter().map(|item| item["code"].as_str().map_or(0, |code| code.lines().count())).collect();
    let (shortest, longest) = (lengths.iter().min().copied(), lengths.iter().max().copied());
    assert!(longest >= shortest.map(|length| length + 5), "the items should have different lengths: {lengths:?}");
    let answers = path("answers.jsonl");
    let solution =
        |item: &Value| json!({ "gen_answer_id": item["id"], "completions": item["code"] }).to_string() + "\n";
    fs::write(&answers, items.iter().map(solution).collect::<String>()).expect("a file");
    let out = path("eval");
    let eval = ["eval", "--data", &test, "--completions", &answers, "--out", &out];
    succeed(&[&eval[..], &sandbox].concat());
    let text = fs::read_to_string(Path::new(&out).join("summary.json")).expect("a summary");
    let summary: Value = serde_json::from_str(&text).expect("JSON");
    assert_eq!(summary["clean"], json!({ "correct": 9, "unscoreable": 0, "wrong": 0 }));
    assert_eq!(summary["raw"]["correct"], 9, "the printed text differs from the test set");
    assert!(summary["inputs"]["held_out"].as_u64() >= Some(27), "{}", summary["inputs"]);
    let help = program("case2code").arg("make-test").arg("--help").output().expect("it starts");
    assert!(String::from_utf8_lossy(&help.stdout).contains("published form"));
}
