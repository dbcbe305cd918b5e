//! `run --parts`: jobs without a broker, of which no two run at the same time.

use std::{fs, path::Path, time::Duration};

use serde_json::{Value, json};

use crate::{
    batches::{scene, usage},
    process::{Running, command, corpus, counts, crash, expect_exit, parts, wait_until},
};

fn status(folder: &Path) -> Value {
    let output = command(folder, "status out --json").output().expect("it starts");
    serde_json::from_slice(&output.stdout).unwrap_or_default()
}

#[test]
fn parts_that_are_killed_or_repeated_write_the_files_of_a_whole_run() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let rows = fs::read_to_string(corpus(folder, 14)).expect("a corpus");
    fs::write(folder.join("corpus.jsonl"), rows.repeat(2)).expect("a corpus");
    let run = "run corpus.jsonl --shard-size 4 --validation 0.4 --writer builtin --mutants 5";
    let part = |number: u32| format!("{run} --out out --parts 3 --part {number}");
    expect_exit(0, folder, &format!("{run} --out whole"));

    assert!(expect_exit(2, folder, &part(3)).contains("must be below --parts 3"));
    expect_exit(0, folder, &part(2));
    assert_eq!(status(folder)["missing"], json!([0, 1]));
    assert!(expect_exit(0, folder, "select out --out chosen").contains("is unfinished"));
    for other in ["--seed 1", "--timeout 2"] {
        let refusal = expect_exit(2, folder, &format!("{} {other}", part(0)));
        assert!(refusal.contains("part 2 was begun with different inputs or settings"), "{refusal}");
    }
    crash(folder, &part(0), "shard.done=1");
    assert!(expect_exit(0, folder, &format!("{} --work-dir elsewhere", part(2))).contains("complete already"));
    expect_exit(0, folder, &part(1));
    assert_eq!(status(folder)["complete"], false);
    assert!(expect_exit(0, folder, &part(0)).contains("all 3 parts are finished"));

    assert!(parts(&folder.join("whole")) == parts(&folder.join("out")), "the files differ");
    assert_eq!(counts(&folder.join("whole")), counts(&folder.join("out")));
    assert_eq!(json!([status(folder)["complete"], status(folder)["missing"]]), json!([true, []]));
}

#[test]
fn parts_collect_first_and_then_wait_for_nobody() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let rows = fs::read_to_string(corpus(folder, 7)).expect("a corpus");
    let rows = rows + "{\"content\": \"int x;\", \"language\": \"C\"}\n";
    for name in ["a.jsonl", "b.jsonl"] {
        fs::write(folder.join(name), &rows).expect("a corpus");
    }
    let (collect, execute) = ("run a.jsonl b.jsonl --shard-size 4", "--writer builtin --mutants 5");
    let part =
        |number: u32, more: &str| format!("{collect} --out out --parts 2 --part {number} --shared-index index {more}");
    expect_exit(0, folder, &format!("{collect} --out whole {execute}"));

    let mut early = Running(command(folder, &part(1, execute)).spawn().expect("it starts"));
    wait_until("it has begun", Duration::from_secs(600), || status(folder)["parts"][1]["stage"] == "collecting");
    assert!(expect_exit(2, folder, &part(1, execute)).contains("another process"));
    early.terminate();
    assert_eq!(early.wait(Duration::from_secs(600)), Some(130));
    assert_eq!(status(folder)["parts"][1]["stage"], "stopped");

    assert!(expect_exit(0, folder, &part(1, "--collect-only")).contains("1 other parts are not yet"));
    let elsewhere = part(0, "--collect-only").replace("-index index", "-index other");
    assert!(expect_exit(2, folder, &elsewhere).contains("shared_index (was"));
    assert!(expect_exit(0, folder, &part(0, "--collect-only")).contains("all parts are collected"));
    expect_exit(0, folder, &part(0, execute));
    expect_exit(0, folder, &part(1, execute));
    let (whole, divided) = (counts(&folder.join("whole")), counts(&folder.join("out")));
    for name in ["items", "rejected_by_reason", "samples", "skipped_rows"] {
        assert_eq!(whole[name], divided[name], "{name}");
    }
    assert_eq!(
        json!([divided["rejected_by_reason"]["duplicate"], divided["skipped_rows"]["other_language"]]),
        json!([5, 2])
    );
}

#[test]
fn a_part_leaves_the_uploads_of_other_parts_alone() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    corpus(folder, 2);
    let part = |number: u32| {
        format!("run corpus.jsonl --shard-size 1 --writer builtin --mutants 0 --out out --parts 2 --part {number}")
    };
    let under_way =
        ["out/stages/format.json#1", "out/stages/outcomes/part-00001.jsonl.zst#1"].map(|name| folder.join(name));
    fs::create_dir_all(folder.join("out/stages/outcomes")).expect("a folder");
    under_way.iter().for_each(|file| fs::write(file, "half").expect("a file"));
    expect_exit(0, folder, &part(0));
    assert!(under_way.iter().all(|file| file.exists()));

    // A part of another release writes another text.
    fs::write(folder.join("out/stages/format.json"), r#"{"schema":8}"#).expect("a file");
    assert_eq!(status(folder)["missing"], json!([1]));
    expect_exit(0, folder, &part(1));
}

#[test]
fn the_usage_of_all_parts_is_added_up() {
    let scene = scene();
    let flags = "--review on --shard-size 1 --price 0,1000";
    scene.run("whole", flags);
    for part in 0..2 {
        expect_exit(0, scene.path(), &scene.line("out", &format!("{flags} --parts 2 --part {part}")));
    }
    let [whole, divided] = ["whole", "out"].map(|name| usage(&scene.path().join(name)));
    assert_eq!(whole["steps"], divided["steps"]);
    let [whole, divided] = [whole, divided].map(|usage| usage["cost"].as_f64().expect("a cost"));
    assert!(whole > 0.0 && (whole - divided).abs() < 1e-9, "{whole} {divided}");
}

#[test]
fn a_dry_run_of_a_sample_estimates_the_whole_input() {
    let folder = tempfile::tempdir().expect("a folder");
    corpus(folder.path(), 700);
    let calls = |flags: &str| {
        let line = format!("run corpus.jsonl --out out --dry-run --writer openai {flags}");
        let text = String::from_utf8(command(folder.path(), &line).output().expect("it starts").stdout).expect("text");
        assert!(text.contains("\nCPU hours") && text.contains("\ndisk in GB"), "{text}");
        let last = text.lines().rfind(|line| line.starts_with("calls ")).expect("a table");
        last.split_whitespace().nth(1).and_then(|likely| likely.parse::<f64>().ok()).expect("a number")
    };
    let whole = calls("");
    for sample in ["--sample 0.25", "--max-functions 50", "--sample 0.5 --max-functions 50"] {
        assert!((0.8..1.25).contains(&(calls(sample) / whole)), "{sample}: {} of {whole}", calls(sample));
    }
}
