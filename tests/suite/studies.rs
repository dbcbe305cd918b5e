//! A researcher repeats the paper, changes it, and publishes the result.

use std::{collections::BTreeSet, fs, path::Path};

use dataset::output::read_samples;
use serde_json::Value;
use tempfile::TempDir;

use crate::process::{command, corpus, counts, expect_exit, parts, repository};

const FAST: &str = "--writer builtin --mutants 0";

/// A folder with `raw.jsonl`, and its run `out`.
fn finished(functions: usize, flags: &str) -> TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    fs::rename(corpus(folder.path(), functions), folder.path().join("raw.jsonl")).expect("a file");
    expect_exit(0, folder.path(), &format!("run raw.jsonl --out out {FAST} {flags}"));
    folder
}

fn printed(folder: &Path, line: &str) -> String {
    let output = command(folder, line).output().expect("it starts");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("a text")
}

#[test]
fn reference_prompts_vary_unless_they_are_for_a_test_set() {
    let folder = finished(70, "--profile reference");
    let samples = read_samples(&folder.path().join("out")).expect("samples");
    for mark in ["Input: ", "assert ", ">>> ", "dict("] {
        let count = samples.iter().filter(|sample| sample.prompt.contains(mark)).count();
        assert!(count > 0 && count < samples.len() * 4 / 5, "{mark}: {count}");
    }
    assert!(samples.iter().any(|sample| !sample.prompt.contains(&sample.function_name)));

    expect_exit(0, folder.path(), "assemble out --out test --profile reference --format reference --for-eval");
    let rows = fs::read_to_string(folder.path().join("test/data/part-00000.jsonl")).expect("samples");
    assert!(rows.lines().all(|row| row.contains("Input: dict(") && row.contains("Function: ")));
    let card = fs::read_to_string(folder.path().join("test/README.md")).expect("a card");
    assert!(card.contains("rename_column") && !card.contains("as they are") && !card.contains("| `completion`"));
}

#[test]
fn a_run_of_an_older_release_keeps_its_one_notation() {
    let settings = assemble::AssembleSettings { profile: runtime::profile::Profile::Reference, ..Default::default() };
    let of_test_set = assemble::AssembleSettings { for_eval: true, ..settings.clone() }.identity();
    for (rules, is_kept) in [(None, true), (Some(3), true), (Some(collect::CURRENT_RULES), false)] {
        let own = settings.for_run(&serde_json::json!({ runtime::format::ITEM_RULES: rules })).identity();
        assert_eq!(own["wording"] == of_test_set["wording"], is_kept);
    }
}

#[test]
fn the_records_of_collect_come_through_unchanged() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let code = "# SPDX-License-Identifier: MIT\nimport math\n\ndef half(n):\n    return math.ceil(n / 2)\n\n\
                def third(n):\n    return half(n) * 2 // 3\n\nthird(17)\n\n\
                class Taxi:\n    def fare(self, km):\n        return self.base + 2 * km if km > 3 else self.base\n";
    fs::write(folder.join("own.py"), code).expect("a file");
    let records = printed(folder, &format!("collect own.py {}/examples --validation 0.3", repository().display()));
    assert!(["call_site", "Taxi.fare", "\"validation\":true"].iter().all(|part| records.contains(part)));
    fs::write(folder.join("all.jsonl"), &records).expect("a file");
    assert_eq!(printed(folder, "collect all.jsonl"), records);
    assert_eq!(printed(folder, "collect all.jsonl --licenses mit").lines().count(), 3);

    expect_exit(0, folder, &format!("run all.jsonl --licenses mit --out out {FAST} --profile reference"));
    expect_exit(0, folder, "select out --format reference --out public");
    assert!(fs::read_to_string(folder.join("public/README.md")).expect("a card").contains("license:\n- mit\n"));

    let raw = serde_json::json!({ "name": "half", "code": code, "context": "Some helpers.", "meta": { "stars": 1 } });
    fs::write(folder.join("raw.jsonl"), raw.to_string()).expect("a file");
    assert_eq!(printed(folder, "collect raw.jsonl").lines().count(), 3);

    let mut edited: Value = serde_json::from_str(records.lines().next().expect("a record")).expect("JSON");
    edited["context"] = "".into();
    fs::write(folder.join("edited.jsonl"), edited.to_string()).expect("a file");
    assert_eq!(printed(folder, "collect edited.jsonl --rejected why.jsonl"), "");
    assert!(fs::read_to_string(folder.join("why.jsonl")).expect("a file").contains("undefined_global"));
}

#[test]
fn what_has_no_effect_is_named() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let corpus = corpus(folder, 3);
    fs::create_dir(folder.join("mine")).expect("a folder");
    for file in
        fs::read_dir(repository().join("prompts")).expect("a folder").flatten().filter(|file| file.path().is_file())
    {
        fs::copy(file.path(), folder.join("mine").join(file.file_name())).expect("a copy");
    }
    let said = |flags: &str| expect_exit(0, folder, &format!("run {} --out out --dry-run {flags}", corpus.display()));
    let of_copies = said("--prompts-dir mine --wording mine/samples.toml");
    assert!(!of_copies.contains("no effect") && !of_copies.contains("stays as it is"));
    fs::write(folder.join("mine/write_inputs.jinja"), "{{ program }}").expect("a file");
    fs::write(folder.join("mine/samples.toml"), "instructions = ['Write {code} {{ name }}.']").expect("a file");
    fs::write(folder.join("own.toml"), "profile = 'reference'\nshown = [4, 6]\nattempts = 3").expect("a file");
    for (flags, warning) in [
        ("--prompts-dir mine", "did you mean `write-inputs.jinja`?"),
        ("--prompts-dir mine", "samples.toml has no effect; name the wording of samples with --wording"),
        ("--wording mine/samples.toml", "{code} stays as it is"),
        ("--wording mine/samples.toml", "{ name } stays as it is"),
        ("--licenses unknown,apache2", "did you mean `Apache-2.0`?"),
        ("--keep-columns stars", "lacks the columns"),
        ("--config own.toml", "--shown has no effect with --profile reference"),
        ("--config own.toml", "keys of the settings file: attempts"),
    ] {
        assert!(said(flags).contains(warning), "{flags}: {}", said(flags));
    }
}

#[test]
fn a_refusal_first_names_the_way_that_keeps_paid_work() {
    let temporary = finished(14, "--max-functions 6 --names mask");
    let folder = temporary.path();
    let follow = |flags: &str| {
        let refusal = expect_exit(2, folder, &format!("run raw.jsonl --out out {FAST} {flags}"));
        let (free_way, _) = refusal.split_once("rm -r").expect("the last resort");
        for line in free_way.lines().filter_map(|line| line.strip_prefix("  case2code ")) {
            expect_exit(0, folder, &line.replace('\'', ""));
        }
    };
    follow("--chat");
    expect_exit(0, folder, &format!("run raw.jsonl --out chat {FAST} --max-functions 6 --names mask --chat"));
    assert_eq!(parts(&folder.join("out-2")), parts(&folder.join("chat")));
    follow("--seed 4");
    assert_ne!(parts(&folder.join("out-3")), parts(&folder.join("out")));
    for narrower in ["--max-functions 3", "--licenses mit"] {
        let refusal = expect_exit(2, folder, &format!("run raw.jsonl --out out {FAST} {narrower}"));
        assert!(refusal.contains("keeps a part") && !refusal.contains("--exclude"), "{refusal}");
    }
    expect_exit(0, folder, "assemble out --out same");
    assert_eq!(parts(&folder.join("same")), parts(&folder.join("out")));
    follow("--max-functions 99");
    let [first, new, all] =
        ["out", "out-new1", "out-all1"].map(|name| counts(&folder.join(name))["samples"].as_u64().expect("a count"));
    assert!(new > 0 && first + new == all);
}

#[test]
fn further_imports_bring_back_what_the_collector_has_rejected() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    fs::write(folder.join("a.py"), "import numpy\n\ndef spread(x):\n    return numpy.ptp(x) + 1\n").expect("a file");
    expect_exit(0, folder, &format!("run a.py --out out {FAST}"));
    assert_eq!(printed(folder, "collect a.py --exclude out --imports numpy").lines().count(), 1);
}

#[test]
fn a_selection_says_how_it_was_made_and_names_no_local_folder() {
    let temporary = finished(42, "--renderings 2 --seed 7");
    let folder = temporary.path();
    let root = folder.to_str().expect("a text");
    fs::write(folder.join("own.toml"), "instructions = ['Write it.']").expect("a file");
    expect_exit(0, folder, &format!("assemble out --out worded --renderings 2 --wording {root}/own.toml"));
    expect_exit(0, folder, "select worded --sample 0.5 --out half");
    let half = read_samples(&folder.join("half")).expect("samples");
    let functions = BTreeSet::from_iter(half.iter().map(|sample| records::Sample::function_id_of(&sample.id)));
    assert!(half.len() == 2 * functions.len() && (4..24).contains(&functions.len()), "{functions:?}");

    fs::write(folder.join("test.jsonl"), serde_json::json!(half[0]).to_string()).expect("a file");
    let line = format!("select {root}/worded {root}/half --exclude {root}/test.jsonl --out public");
    expect_exit(0, folder, &line);
    assert!(expect_exit(0, folder, &line).contains("complete already"));
    let text = |name: &str| fs::read_to_string(folder.join("public").join(name)).expect("a file");
    let own_name = root.rsplit('/').next().expect("a name");
    for name in ["README.md", "run.json", "report.html"] {
        assert!(!text(name).contains(own_name), "{name}");
    }
    for part in ["license:\n- ", "`seed = 7`", "`own_wording = true`", "`sample = 0.5`", "`builtin`", "2407.12504"] {
        assert!(text("README.md").contains(part), "{part}");
    }
}
