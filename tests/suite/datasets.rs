//! What can be done with a finished dataset: `select`, `make-test`, `show`, `assemble`, and `solve` on a table.

use std::{collections::BTreeSet, fs, path::Path};

use dataset::output::read_samples;
use records::Sample;
use serde_json::{Value, json};

use crate::process::{command, corpus, counts, crash, expect_exit, parts};

pub const RUN: &str = "--writer builtin";
pub const TWICE: &str = "def twice(n: int):\n    return n * 2 + 7\n";
const TWIN: &str = "def double(value: int):\n    total = value + 3\n    total += value\n    return total + 4\n";
pub const INITIALS: &str = "def initials(name):\n    return '.'.join(word[0].upper() for word in name.split())\n";
pub const SPREAD: &str =
    "def spread(numbers):\n    if not numbers:\n        return 0\n    return max(numbers) - min(numbers)\n";

/// Runs on these files. The output is in `folder/name`.
pub fn run(folder: &Path, name: &str, files: &[(&str, &str)], flags: &str) {
    fs::create_dir(folder.join(format!("{name}-code"))).expect("a folder");
    for (file, code) in files {
        fs::write(folder.join(format!("{name}-code/{file}")), code).expect("a file");
    }
    expect_exit(0, folder, &format!("run {name}-code {RUN} --out {name} {flags}"));
}

pub fn samples(folder: &Path, name: &str) -> Vec<Sample> {
    read_samples(&folder.join(name)).expect("samples")
}

pub fn names(folder: &Path, name: &str) -> Vec<String> {
    samples(folder, name).into_iter().map(|sample| sample.function_name).collect()
}

fn removed(folder: &Path, name: &str) -> Vec<Value> {
    counts(&folder.join(name))["removed"].as_array().expect("a list").iter().map(|it| it["rows"].clone()).collect()
}

fn stdout(folder: &Path, line: &str) -> String {
    let output = command(folder, line).output().expect("it starts");
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

pub fn lines(file: &Path) -> Vec<Value> {
    fs::read_to_string(file).expect("a file").lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

pub fn write_lines(file: &Path, rows: impl IntoIterator<Item = Value>) {
    fs::write(file, rows.into_iter().map(|row| format!("{row}\n")).collect::<String>()).expect("a file");
}

#[test]
fn merged_runs_have_distinct_ids_and_splits_without_twins() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "a", &[("twin.py", TWIN), ("utils.py", INITIALS)], "--renderings 2");
    run(folder, "b", &[("twice.py", TWICE), ("utils.py", SPREAD)], "--format jsonl --chat --validation 1");
    expect_exit(0, folder, "select a b a/data --out all");
    let all = samples(folder, "all");
    let ids: Vec<&str> = all.iter().map(|sample| sample.id.as_str()).collect();
    assert_eq!(ids, ["utils.py:1/induction/0", "utils.py:1/induction/1", "twice.py:1", "utils.py:1@2"]);
    assert_eq!(removed(folder, "all"), [4, 2], "twins of the validation split, and repeated samples");
    assert_eq!(counts(&folder.join("all"))["validation"], 2);
    assert_eq!(all[..2], samples(folder, "a")[2..]);
    assert!(all[3].prompt.ends_with('\n') && all[3].meta["path"] == "utils.py");
    assert!(fs::read_to_string(folder.join("all/README.md")).expect("a card").contains("path: validation/*"));

    assert!(expect_exit(0, folder, "select a b a/data --out all").contains("complete already"));
    assert!(expect_exit(2, folder, "select a --out all").contains("inputs"));
    assert!(expect_exit(2, folder, "select all --out a").contains("not from `select`"));
    assert!(expect_exit(2, folder, &format!("run a-code {RUN} --out all")).contains("output of `select`"));
    crash(folder, "select a b a/data --out again", "part.renamed=1");
    expect_exit(0, folder, "select a b a/data --out again");
    assert_eq!(parts(&folder.join("again")), parts(&folder.join("all")));
}

#[test]
fn each_condition_says_how_many_rows_it_has_removed() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "out", &[("a.py", TWICE), ("b.py", TWIN), ("c.py", INITIALS), ("d.py", SPREAD)], "");
    write_lines(&folder.join("bench.jsonl"), [json!({"code": SPREAD.replace("numbers", "xs")})]);
    let flags = "--where meta.path!='c.py' --decontaminate bench.jsonl --max-per-behaviour 1";
    let said = expect_exit(0, folder, &format!("select out {flags} --format reference --out few"));
    assert!(said.contains("4 samples = 1 kept") && said.contains("1  --max-per-behaviour 1"), "{said}");
    assert_eq!(removed(folder, "few"), [1, 1, 1]);
    assert_eq!(lines(&folder.join("few/data/part-00000.jsonl"))[0]["id"], "a.py:1");

    // A test set of an older release has no behaviours.
    write_lines(&folder.join("test.jsonl"), [json!({"id": "c.py:1", "code": TWICE})]);
    expect_exit(0, folder, "select out --exclude test.jsonl --out train");
    assert_eq!(
        (names(folder, "train"), removed(folder, "train")),
        (vec!["initials".into(), "spread".into()], vec![1.into(); 2])
    );
    expect_exit(0, folder, "select out --exclude train --out rest");
    assert_eq!(names(folder, "rest"), ["twice", "double"]);
    expect_exit(0, folder, "select out --where lines>99 --out none");
    expect_exit(0, folder, "report none");
    assert!(expect_exit(2, folder, "select out --where line>4 --out new").contains("no column `line`"));
    assert!(expect_exit(3, folder, "select missing --out new").contains("no such file"));
    assert!(expect_exit(2, folder, "select bench.jsonl --out new").contains("bench.jsonl:1: not a sample"));
    assert!(!folder.join("new").exists());
}

#[test]
fn a_saved_table_is_solved_and_another_range_needs_no_model() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "out", &[("a.py", TWICE), ("c.py", INITIALS), ("d.py", SPREAD)], "--format jsonl");
    // As pandas writes CSV, with its index and a column of the user.
    let script = "import csv, json, sys\nrows = [json.loads(line) for line in open('out/data/part-00000.jsonl')]\n\
                  table = csv.writer(open('hard.csv', 'w', newline=''))\ntable.writerow(['', *rows[0], 'score'])\n\
                  table.writerows([at, *dict(row, lines=float(row['lines'])).values(), 'x' * at] for at, row in enumerate(rows))";
    assert!(
        std::process::Command::new("python3")
            .args(["-c", script])
            .current_dir(folder)
            .status()
            .expect("Python")
            .success()
    );
    expect_exit(0, folder, "select hard.csv --out copy");
    let mut expected = samples(folder, "out");
    expected.iter_mut().zip(0..).skip(1).for_each(|(it, at)| _ = it.meta.insert("score".into(), "x".repeat(at).into()));
    assert_eq!(samples(folder, "copy"), expected);
    expect_exit(0, folder, "select hard.csv --where score=='xx' --out one");
    assert_eq!(names(folder, "one"), ["spread"]);

    let answers =
        [(0, TWICE), (0, "no"), (1, INITIALS)].map(|(at, text)| json!({"id": expected[at].id, "completion": text}));
    write_lines(&folder.join("answers.jsonl"), answers);
    let solve = "--completions answers.jsonl --no-improve --pass-rate 0.1..0.9";
    expect_exit(0, folder, &format!("solve hard.csv {solve} --out solved"));
    let said = expect_exit(0, folder, "select solved --where pass_rate>0.9 --out nothing");
    assert!(said.contains("add the input solved/rejected") && names(folder, "nothing").is_empty(), "{said}");
    let said = expect_exit(0, folder, "select solved solved/rejected --where pass_rate>0.9 --format jsonl --out easy");
    assert!(said.contains("(1 have no value"), "{said}");
    assert_eq!(names(folder, "easy"), ["initials"]);
    let sft = lines(&folder.join("easy/sft/train/part-00000.jsonl"));
    assert!(sft.len() == 1 && sft[0]["id"] == "c.py:1" && !folder.join("easy/dpo").exists());
    assert!(expect_exit(0, folder, "select out solved --out mixed").contains("1 repeated samples had a pass rate"));

    let rows = lines(&folder.join("out/data/part-00000.jsonl"));
    write_lines(&folder.join("twice.jsonl"), rows.iter().chain(&rows).cloned());
    assert!(
        expect_exit(2, folder, &format!("solve twice.jsonl {solve} --out new")).contains("two samples have the id")
    );
    let said = expect_exit(2, folder, "eval --data twice.jsonl --completions answers.jsonl --out new");
    assert!(said.contains("two samples have the id"), "{said}");
}

#[test]
fn a_test_set_does_not_leak() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "train", &[("a.py", TWICE), ("c.py", INITIALS)], "--format jsonl");
    run(folder, "held", &[("b.py", TWIN), ("d.py", SPREAD)], "--format jsonl");
    fs::rename(folder.join("held/data"), folder.join("train/validation")).expect("a move");
    for (test, from) in [("1.jsonl", "train"), ("2.jsonl", "train/validation")] {
        assert!(
            stdout(folder, &format!("make-test {test} --from {from}")).contains("1 of the 2 samples of the validation")
        );
        assert_eq!(lines(&folder.join(test))[0]["func_name"], "spread", "the other has a twin");
    }
    let said = stdout(folder, "make-test 3.jsonl --from train/data --n 1");
    expect_exit(0, folder, said.split_once("case2code").expect("a command").1);
    let (left, item) = (names(folder, "TRAIN"), &lines(&folder.join("3.jsonl"))[0]);
    assert!(left.len() == 1 && item["func_name"] != left[0]);
}

#[test]
fn assemble_takes_its_own_output_and_brings_back_no_deleted_sample() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    corpus(folder, 14);
    expect_exit(0, folder, &format!("run corpus.jsonl {RUN} --format jsonl --out out"));
    let part = folder.join("out/data/part-00000.jsonl");
    write_lines(&part, lines(&part).into_iter().skip(2));
    assert!(expect_exit(0, folder, "assemble out --out second").contains("2 functions were deleted"));
    fs::write(folder.join("words.toml"), "instructions = ['Guess it.']\n[order]\nheader = 0.0\n").expect("a file");
    expect_exit(0, folder, "assemble second --wording words.toml --out third");
    assert_eq!(names(folder, "third"), names(folder, "out"));
    assert!(samples(folder, "third").iter().all(|sample| sample.prompt.contains("Guess it.")));
    expect_exit(0, folder, "select out --out selected");
    for from in ["selected", "out/data", "out/data/part-00000.jsonl"] {
        assert!(expect_exit(2, folder, &format!("assemble {from} --out new")).contains("stages/"), "{from}");
    }
}

#[test]
fn show_takes_an_id_a_name_or_a_file() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "out", &[("a.py", &format!("{TWICE}def greet(x):\n    print(x)\n")), ("data.py", SPREAD)], "");
    let whole = stdout(folder, "show out a.py:1#1");
    assert!(whole.contains("--- outcomes") && whole.contains("--- prompt"), "{whole}");
    assert_eq!(stdout(folder, "show out twice"), whole);
    assert!(stdout(folder, "show out greet").contains("rejected by collect"));
    let listed = stdout(folder, "show out out-code/a.py");
    let ids: BTreeSet<_> = listed.lines().filter_map(|line| line.split(' ').next_back()).collect();
    assert_eq!(ids, ["a.py:1#1", "a.py:1#3"].into());
    assert!(stdout(folder, "show out/data/part-00000.parquet data.py").contains("def spread"));
    expect_exit(2, folder, "show out nobody");
}
