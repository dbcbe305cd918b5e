//! The same answers get the same outcomes and the same summary from every command.

use std::{fs, path::Path};

use axum::http::StatusCode;
use serde_json::{Value, json};

use crate::{
    chat,
    process::{command, expect_exit},
};

/// Each names a function, and says what the model does with it.
const NAMES: [&str; 5] = ["right", "wrong", "cut", "filtered", "refused"];

fn code(name: &str) -> String {
    format!("def {name}(x):\n    {name}_1 = x\n    return {name}_1 * 2\n")
}

fn response(name: &str) -> Value {
    let (text, reason) = match name {
        "wrong" => (code(name).replace("* 2", "* 3"), "stop"),
        "cut" => (format!("```python\n{}```\nBut wait", code(name)), "length"),
        "filtered" => ("I".into(), "content_filter"),
        _ => (code(name), "stop"),
    };
    json!({ "choices": [{ "message": { "content": text }, "finish_reason": reason }] })
}

fn write(path: &Path, rows: impl IntoIterator<Item = Value>) {
    fs::write(path, rows.into_iter().map(|row| format!("{row}\n")).collect::<String>()).expect("a file");
}

fn sample(name: &str) -> Value {
    let examples = [1, 2, 3, 4].map(|x| json!({ "input": format!("x={x}"), "output": (2 * x).to_string() }));
    json!({
        "id": name, "prompt": format!("Write <{name}>."), "completion": code(name), "function_name": name,
        "code": code(name), "examples": examples, "shown": [0],
    })
}

/// A folder with the same tasks in `samples.jsonl` and `test.jsonl`.
fn tasks() -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    write(&folder.path().join("samples.jsonl"), NAMES.map(sample));
    expect_exit(0, folder.path(), "make-test test.jsonl --from samples.jsonl");
    folder
}

fn result(folder: &Path, line: &str, out: &str) -> Value {
    expect_exit(0, folder, &format!("{line} --out {out}"));
    let (file, place) =
        if line.starts_with("solve") { ("run.json", "/counts/result") } else { ("summary.json", "/result") };
    let all: Value = serde_json::from_slice(&fs::read(folder.join(out).join(file)).expect("a file")).expect("JSON");
    all.pointer(place).expect("a result").clone()
}

fn assert_all_give(folder: &Path, lines: [String; 3], attempts: &Value) {
    let results = [0, 1, 2].map(|at| result(folder, &lines[at], &format!("out-{at}")));
    for own in &results {
        assert_eq!((&own["tasks"], &own["attempts"]), (&json!(5), attempts));
        assert_eq!([&own["scored"]["score"], &own["all"]["score"]], [1.0 / 3.0, 0.2]);
        assert_eq!([&own["scored"], &own["all"]], [&results[0]["scored"], &results[0]["all"]]);
    }
}

#[test]
fn every_command_accounts_for_every_attempt_of_a_model() {
    let url = chat::serve(async |body: String| match NAMES.into_iter().find(|it| body.contains(&format!("<{it}>"))) {
        Some("refused") => {
            (StatusCode::BAD_REQUEST, json!({ "error": { "code": "context_length_exceeded" } }).to_string())
        }
        name => (StatusCode::OK, response(name.unwrap_or("other")).to_string()),
    });
    let lines = ["eval --data test.jsonl --n", "eval --data samples.jsonl --n", "solve samples.jsonl --attempts"];
    let lines = lines.map(|line| format!("{line} 2 --model m --llm-url {url}"));
    let attempts = json!({ "right": 2, "wrong": 2, "unclear": 0, "cut_off": 2, "unanswered": 2, "refused": 2, "not_scoreable": 0 });
    let folder = tasks();
    assert_all_give(folder.path(), lines.clone(), &attempts);
    for at in [0, 1] {
        assert_eq!(result(folder.path(), &lines[at], &format!("out-{at}"))["old_answers"], 6);
    }
    let report = fs::read_to_string(folder.path().join("out-1/report.html")).expect("a report");
    assert!(report.contains("; 2 of the answers were cut off"), "{report}");
}

#[test]
fn every_command_accounts_for_every_attempt_in_a_file() {
    let folder = tasks();
    let row = |name: &&str| json!({ "id": name, "completions": [response(name), null] });
    write(&folder.path().join("answers.jsonl"), NAMES[..4].iter().map(row));
    for (at, line) in ["eval --data test.jsonl", "eval --data samples.jsonl", "solve samples.jsonl"].iter().enumerate()
    {
        let own = result(folder.path(), &format!("{line} --completions answers.jsonl"), &format!("out-{at}"));
        let attempts = json!({ "right": 1, "wrong": 1, "unclear": 0, "cut_off": 1, "unanswered": 7, "refused": 0, "not_scoreable": 0 });
        assert_eq!(own["attempts"], attempts, "{line}");
        assert_eq!([&own["scored"]["score"], &own["all"]["score"]], [1.0 / 3.0, 0.1]);
    }
}

#[test]
fn repeated_answers_do_not_make_a_difference_significant() {
    let folder = tasks();
    for (model, lost) in [("strong", ""), ("weak", "right")] {
        let answer = |name| if name == lost { "No.".into() } else { code(name) };
        write(&folder.path().join("a.jsonl"), NAMES.map(|it| json!({ "id": it, "completions": vec![answer(it); 10] })));
        result(folder.path(), &format!("eval --data test.jsonl --completions a.jsonl --model {model}"), model);
    }
    let output = command(folder.path(), "compare weak strong --json").output().expect("it starts");
    let comparison: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert_eq!(comparison["names"], json!(["weak", "strong"]));
    for kind in comparison["paired"].as_array().expect("a list") {
        assert_eq!(
            [&kind["scores"][0]["mean"], &kind["scores"][1]["mean"], &kind["difference"]["mean"]],
            [0.8, 1.0, 0.2]
        );
        assert!(kind["p"].as_f64() > Some(0.999) && kind["difference"]["low"].as_f64() < Some(0.0), "{kind}");
    }
}

#[test]
fn missing_answers_make_no_difference_between_models() {
    let folder = tasks();
    for (out, names) in [("all", &NAMES[..]), ("first", &NAMES[..2]), ("last", &NAMES[2..])] {
        write(&folder.path().join("a.jsonl"), names.iter().map(|it| json!({ "id": it, "completions": code(it) })));
        result(folder.path(), "eval --data test.jsonl --completions a.jsonl", out);
    }
    let output = command(folder.path(), "compare first all --json").output().expect("it starts");
    let comparison: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    for kind in comparison["paired"].as_array().expect("a list") {
        assert_eq!(json!([kind["functions"], kind["difference"]["mean"]]), json!([2, 0.0]));
    }
    assert!(expect_exit(2, folder.path(), "compare first last").contains("no task has a known reward in both"));
}

#[test]
fn a_summary_names_its_splits() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut samples = NAMES.map(sample);
    samples[0]["split"] = json!("validation");
    write(&folder.path().join("samples.jsonl"), samples);
    expect_exit(0, folder.path(), "select samples.jsonl --out both");
    let model = format!("--model m --llm-url {}", chat::saying(|_| code("right")));
    let one = result(folder.path(), &format!("eval --data both/validation {model}"), "one");
    assert_eq!(json!([one["split"], one["tasks"]]), json!(["validation", 1]));
    let two = result(folder.path(), &format!("eval --data both {model}"), "two");
    assert_eq!((&two["split"], &two["scored"]), (&json!("validation"), &one["scored"]));
    assert_eq!(two["by_split"]["train"]["answers"], NAMES.len() - 1);
    assert_eq!(two["training_attempts"]["unanswered"], 0);
    let compared = command(folder.path(), "compare two two --json").output().expect("it starts").stdout;
    assert_eq!(serde_json::from_slice::<Value>(&compared).expect("JSON")["paired"][0]["functions"], 1);
    let limited = result(folder.path(), &format!("eval --data both --max-items 1 {model}"), "limited");
    assert_eq!(limited["scored"], one["scored"]);
}

#[test]
fn the_variants_of_a_function_do_not_keep_each_other_out_of_a_test_set() {
    let folder = tempfile::tempdir().expect("a folder");
    let variant = |rules: u32| {
        let mut row = sample("right");
        row["id"] = json!(format!("right/variant-{rules}"));
        row["code"] = json!(format!("{}# {rules}\n", code("right")));
        (row["rules"], row["switches"]) = (json!(rules), json!({ "RULE": true }));
        row
    };
    write(&folder.path().join("variants.jsonl"), [1, 2, 3].map(variant));
    expect_exit(0, folder.path(), "make-test test.jsonl --from variants.jsonl");
    assert_eq!(fs::read_to_string(folder.path().join("test.jsonl")).expect("a file").lines().count(), 3);
}
