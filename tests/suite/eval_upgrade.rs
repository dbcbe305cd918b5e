//! Evaluations that the releases wrote are continued and compared. Newer ones are refused.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Output},
};

use serde_json::{Value, json};

use crate::{
    eval_model::model,
    process::{program, repository},
};

fn fixtures() -> PathBuf {
    repository().join("tests/interface/evaluations")
}

fn copy(fixture: &str, to: &Path) {
    assert!(Command::new("cp").arg("-r").arg(fixtures().join(fixture)).arg(to).status().expect("cp").success());
}

fn text(out: &Path, file: &str) -> String {
    fs::read_to_string(out.join(file)).expect(file)
}

fn table(out: &Path, file: &str) -> Value {
    serde_json::from_str(&text(out, file)).expect("JSON")
}

fn set(out: &Path, file: &str, key: &str, value: Value) {
    let mut table = table(out, file);
    table[key] = value;
    fs::write(out.join(file), table.to_string()).expect(file);
}

fn eval(out: &Path, flags: &[&str], exit_code: i32) -> Output {
    let fixed = ["eval", "--data=test.jsonl", "--out"];
    let output = program("case2code").current_dir(fixtures()).args(fixed).arg(out).args(flags).output().expect("eval");
    assert_eq!(output.status.code(), Some(exit_code), "{out:?}: {}", String::from_utf8_lossy(&output.stderr));
    output
}

fn released_columns(verdicts: &str) -> Vec<Value> {
    let row = |line| {
        let mut row: serde_json::Map<_, _> = serde_json::from_str(line).expect("JSON");
        row.retain(|name, _| !["id", "reward", "outcome"].contains(&name.as_str()));
        row.into()
    };
    verdicts.lines().map(row).collect()
}

/// The releases had other intervals.
fn released_scores(summary: &Value) -> Value {
    let mut scores = summary["pass_at"].clone();
    let of_each_k = scores.as_object_mut().expect("a table").values_mut();
    for score in of_each_k.flat_map(|kinds| kinds.as_object_mut().expect("a table").values_mut()) {
        score["ci95"].take();
    }
    scores
}

fn compare(first: &Path, second: &Path) -> Output {
    program("case2code").args(["compare", "--json"]).args([first, second]).output().expect("it starts")
}

#[test]
fn evaluations_of_the_releases_continue_with_their_answers() {
    let (folder, (url, requests)) = (tempfile::tempdir().expect("a folder"), model());
    let (from_file, from_model) = (["--completions=completions.jsonl"], ["--llm-url", &url, "--n=2"]);
    let fresh = folder.path().join("fresh");
    eval(&fresh, &from_file, 0);
    for release in ["a76d395", "8f9fe95"] {
        for (kind, flags) in [("file", &from_file[..]), ("model", &from_model)] {
            for judged in [1, 3] {
                let out = folder.path().join(format!("{release}-{kind}-{judged}"));
                copy(&format!("{release}/{kind}"), &out);
                // This machine may have another version of Python.
                set(&out, ".state/identity.json", "sandbox", table(&fresh, "summary.json")["sandbox"].take());
                let (verdicts, summary) = (text(&out, "verdicts.jsonl"), table(&out, "summary.json"));
                let kept: String = text(&out, ".state/items.jsonl").split_inclusive('\n').take(judged).collect();
                fs::write(out.join(".state/items.jsonl"), &kept).expect("a journal");
                fs::remove_file(out.join("verdicts.jsonl")).expect("verdicts");
                let other = if kind == "model" { "--temperature=0.9" } else { "--timeout=1" };
                eval(&out, &[flags, &[other]].concat(), 2);
                for _ in 0..2 {
                    eval(&out, flags, 0);
                }
                if kind == "model" {
                    // The answer that the release did not get is asked for now.
                    let mut stored = released_columns(&verdicts);
                    stored.retain(|row| !row.to_string().contains("missing"));
                    let now = released_columns(&text(&out, "verdicts.jsonl"));
                    assert!(stored.iter().all(|row| now.contains(row)), "{out:?}");

                    let asked = std::mem::take(&mut *requests.lock().expect("no panic"));
                    assert_eq!(asked.len(), now.len() - stored.len(), "{out:?}");
                    continue;
                }
                let (journal, new) = (text(&out, ".state/items.jsonl"), table(&out, "summary.json"));
                assert!(journal.starts_with(&kept) && journal.lines().count() == 3, "{out:?}");
                assert_eq!(released_columns(&text(&out, "verdicts.jsonl")), released_columns(&verdicts), "{out:?}");
                assert_eq!((&new["format"], released_scores(&new)), (&json!(3), released_scores(&summary)));
            }
        }
    }
    assert_eq!(requests.lock().expect("no panic").len(), 0);
}

#[test]
fn evaluations_of_the_releases_are_compared_with_the_fields_of_the_first_release() {
    let output = compare(&fixtures().join("a76d395/file"), &fixtures().join("8f9fe95/model"));
    let new: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let old = table(&fixtures(), "a76d395/compare.json");
    for field in ["only_first", "only_second", "differs"] {
        assert_eq!(new[field], old[field]);
    }
    // That release counted the four pairs with a missing answer too.
    for (own, old) in new["paired"].as_array().expect("a list").iter().zip(old["paired"].as_array().expect("a list")) {
        assert_eq!([&own["kind"], &own["both"], &own["changed"][0]], [&old["kind"], &old["both"], &old["changed"][3]]);
        assert_eq!([&own["first"], &own["second"], &own["neither"], &new["unknown"]], [0, 1, 0, 4]);
    }
}

#[test]
fn a_newer_format_is_refused_and_kept() {
    for file in [".state/generation.json", ".state/identity.json", "summary.json"] {
        let folder = tempfile::tempdir().expect("a folder");
        let out = folder.path().join("out");
        copy("8f9fe95/model", &out);
        set(&out, file, "format", json!(4));
        fs::write(out.join(".state/items.jsonl"), "something new").expect("a journal");
        let contents = || [file, ".state/items.jsonl", "verdicts.jsonl"].map(|file| text(&out, file));
        let before = contents();
        for output in [eval(&out, &["--completions=completions.jsonl"], 2), compare(&out, &out)] {
            let message = String::from_utf8_lossy(&output.stderr);
            assert!(message.contains("evaluation format 4") && message.lines().count() == 1, "{message}");
        }
        assert_eq!(contents(), before);
    }
}
