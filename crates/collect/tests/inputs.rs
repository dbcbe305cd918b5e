//! Which files of a corpus are read, what is said about the others, and which ids their functions get.

use std::{fs, path::Path};

use collect::{CollectSettings, Collector, Files, Listing};
use records::{Function, UnreadFiles};
use serde_json::json;

type TestResult<T = ()> = Result<T, Box<dyn std::error::Error>>;

const POINTER: &str = "version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 1\n";

fn code(number: usize) -> String {
    format!("def f(a):\n    return a + {number}\n")
}

fn row(number: usize) -> String {
    format!("{}\n", json!({"content": code(number)}))
}

fn folder(files: &[(&str, &str)]) -> TestResult<tempfile::TempDir> {
    let folder = tempfile::tempdir()?;
    for (name, content) in files {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().ok_or("no folder")?)?;
        fs::write(path, content)?;
    }
    Ok(folder)
}

/// The functions, and the lines about files that were not read.
fn collect(path: &Path, settings: &CollectSettings) -> TestResult<(Vec<Function>, String)> {
    let Listing { inputs, skipped, .. } = Listing::of(&[path.to_owned()], settings)?;
    let (mut functions, mut unread) = (Vec::new(), UnreadFiles::default());
    for item in Collector::from_inputs(inputs, settings)? {
        item?.outcome.map_or_else(|rejection| unread.add(&rejection), |function| functions.push(function));
    }
    Ok((functions, skipped.lines().chain(unread.lines()).collect::<Vec<_>>().join("\n")))
}

fn ids(path: &Path, settings: &CollectSettings) -> TestResult<Vec<String>> {
    Ok(collect(path, settings)?.0.into_iter().map(|function| function.id).collect())
}

#[test]
fn a_project_is_read_without_its_environments() -> TestResult {
    let project = folder(&[
        ("app.py", &code(1)),
        ("OLD.PY", &code(2)),
        ("env/pyvenv.cfg", ""),
        ("env/lib/a.py", &code(3)),
        (".hidden/a.py", &code(4)),
        (".gitignore", "generated/\n"),
        ("generated/a.py", &code(5)),
        ("rows.jsonl", &row(6)),
    ])?;
    let settings = |files| CollectSettings { files, ..CollectSettings::default() };
    assert_eq!(ids(project.path(), &settings(Files::Project))?, ["OLD.PY:1", "app.py:1"]);
    let notes = collect(project.path(), &settings(Files::Project))?.1;
    assert!(["/env", "/.hidden", "/generated", "/rows.jsonl"].iter().all(|name| notes.contains(name)), "{notes}");
    for named in ["env", ".hidden", "generated"] {
        assert_eq!(ids(&project.path().join(named), &settings(Files::Project))?.len(), 1, "{named}");
    }
    assert_eq!(ids(project.path(), &settings(Files::All))?.len(), 5);
    assert_eq!(ids(project.path(), &settings(Files::Legacy))?.len(), 4);
    Ok(())
}

#[test]
fn tables_are_found_by_their_content_and_bad_ones_are_named() -> TestResult {
    let corpus = folder(&[
        (".gitignore", "*"),
        ("README.md", "code\nis here\n"),
        ("a.CSV", &format!("Text\n\"{}\"\n", code(1))),
        ("b.json", &format!("[{},{{\"content\": \"de", row(2))),
        ("dataset_info.json", r#"{"features": {"content": {"dtype": "string"}}, "license": ""}"#),
        ("empty.jsonl", ""),
        ("part-0", &row(3)),
        ("part-1.parquet", POINTER),
    ])?;
    let (functions, notes) = collect(corpus.path(), &CollectSettings::default())?;
    assert!(functions.iter().map(|it| &it.id).eq(["a.CSV:1", "b.json:1", "part-0:1"]), "{functions:?}");
    for words in [
        "README.md",
        "empty.jsonl",
        "dataset_info.json",
        "b.json:2: the file is damaged",
        "part-1.parquet:1: it is a Git LFS",
    ] {
        assert!(notes.contains(words), "{notes}");
    }
    Ok(())
}

#[test]
fn an_input_with_nothing_readable_is_an_error() -> TestResult {
    let cases = [
        ("a.py", POINTER, "git lfs pull"),
        ("a.parquet", POINTER, "git lfs pull"),
        ("a.ipynb", "{", "not a notebook"),
        ("a.jsonl", r#"{"body": "", "stars": 1}"#, "only body, stars; leave this file out, or set --content-column"),
    ];
    for (name, content, words) in cases {
        let failure = collect(folder(&[(name, content)])?.path(), &CollectSettings::default()).err().ok_or(name)?;
        assert!(failure.to_string().contains(words), "{failure}");
    }
    Ok(())
}

#[test]
fn the_code_cells_of_a_notebook_are_one_module() -> TestResult {
    let cell = |kind: &str, source: &str| json!({"cell_type": kind, "source": source.split_inclusive('\n').collect::<Vec<_>>()});
    let cells = [
        cell("code", "%pip install x\nimport math"),
        cell("markdown", &code(1)),
        cell("code", "def broken(:"),
        cell("code", "def f(a):\n    return math.floor(a) + 1"),
    ];
    let corpus = folder(&[("a.ipynb", &json!({"cells": cells}).to_string())])?;
    let items: Vec<_> =
        Collector::new(&[corpus.path().into()], &CollectSettings::default())?.collect::<Result<_, _>>()?;
    let [function, broken] = &items[..] else { return Err(format!("{items:?}").into()) };
    assert!(function.outcome.as_ref().is_ok_and(|function| function.context == "import math\n"), "{function:?}");
    assert!(broken.outcome.as_ref().is_err_and(|rejection| rejection.id == "a.ipynb:cell-3"), "{broken:?}");
    Ok(())
}

#[test]
fn nested_licences_and_methods_in_rows_are_read() -> TestResult {
    let row = |license| json!({"text": "def f(self, a):\n        return a + 1\n", "metadata": {"license": license}});
    let corpus = folder(&[("a.jsonl", &format!("{}\n{}\n", row("gpl"), row("mit")))])?;
    let settings = CollectSettings { licenses: vec!["mit".into()], ..CollectSettings::default() };
    let [function] = &collect(corpus.path(), &settings)?.0[..] else { return Err("not one function".into()) };
    assert_eq!((&*function.id, &function.code, &function.meta["license"]), ("a.jsonl:2", &code(1), &json!("mit")));
    Ok(())
}

#[test]
fn ids_do_not_collide_between_files() -> TestResult {
    let row = |number| json!({"id": 0, "content": code(number)}).to_string();
    let corpus = folder(&[("a.jsonl", &row(1)), ("b.jsonl", &row(2))])?;
    assert_eq!(ids(corpus.path(), &CollectSettings::default())?, ["0", "0@b.jsonl:1"]);
    Ok(())
}

#[test]
fn exclude_keeps_other_code_with_the_same_id() -> TestResult {
    let sample = |id: &str, number| format!("{}\n", json!({"id": id, "code": code(number).replace("f(", "func(")}));
    let first = folder(&[("data/part-00000.jsonl", &(sample("train.jsonl:1", 1) + &sample("train.jsonl:2", 2)))])?;
    let corpus = folder(&[("train.jsonl", &(row(1) + &row(3)))])?;
    let excluding = |out: &Path| CollectSettings { exclude: vec![out.into()], ..CollectSettings::default() };
    let [new] = &ids(corpus.path(), &excluding(first.path()))?[..] else { return Err("not one function".into()) };
    assert!(new.starts_with("train.jsonl:2@"), "{new}");
    let second = folder(&[("data/part-00000.jsonl", &sample(new, 3))])?;
    assert_eq!(ids(corpus.path(), &excluding(second.path()))?, ["train.jsonl:1"]);
    let with_constant = |number| format!("K = {number}\ndef f(a):\n    return a + K\n");
    let third = folder(&[("data/part-00000.jsonl", &json!({"id": "a.py:1", "code": with_constant(1)}).to_string())])?;
    for (number, count) in [(1, 0), (2, 1)] {
        assert_eq!(ids(folder(&[("a.py", &with_constant(number))])?.path(), &excluding(third.path()))?.len(), count);
    }
    Ok(())
}
