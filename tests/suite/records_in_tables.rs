//! Tables that users bring: the records of `collect` after their own tools, and corpora that filters have damaged.

use std::{fs, path::Path, process::Command};

use serde_json::{Value, json};

use crate::{
    corpora::write,
    datasets::{lines, write_lines},
    process::{command, expect_exit},
};

const MODULE: &str = "# SPDX-License-Identifier: MIT\nimport math\n\ndef half(n):\n    \"\"\"\n    >>> half(3)\n    2\n    \"\"\"\n    \
                      return math.ceil(n / 2)\n\nclass Taxi:\n    def fare(self, km):\n        \
                      return self.base + 2 * km if km > 3 else self.base\n";

/// The records, and what the command says.
fn collect(folder: &Path, arguments: &str) -> (Vec<Value>, String) {
    let output =
        command(folder, &format!("collect {arguments} --rejected rejected.jsonl")).output().expect("it starts");
    assert!(output.status.success(), "{output:?}");
    let records = serde_json::Deserializer::from_slice(&output.stdout).into_iter().map(|line| line.expect("JSON"));
    (records.collect(), String::from_utf8_lossy(&output.stderr).into_owned())
}

fn reasons(folder: &Path) -> Vec<Value> {
    lines(&folder.join("rejected.jsonl")).into_iter().map(|rejection| rejection["reason"].clone()).collect()
}

/// Over 100 functions without calls or a licence, and then two with all that a record can have.
fn sparse_records(folder: &Path) -> Vec<Value> {
    let plain = |at| json!({ "content": format!("def step(x):\n    return x * {at} if x > {at} else x - 1\n") });
    let rich = json!({ "content": MODULE, "repo_name": "made/up", "path": "taxi.py", "license": ["MIT"] });
    write_lines(&folder.join("raw.jsonl"), (2..104).map(plain).chain([rich]));

    let (records, _) = collect(folder, "raw.jsonl --validation 0.5 --without-screens duplicate");
    assert_eq!((records.len(), &records[102]["meta"]["license"]), (104, &json!("MIT")));
    records
}

fn without(records: &[Value], columns: &[&str]) -> Vec<Value> {
    let mut records = records.to_vec();
    for record in records.iter_mut().filter_map(Value::as_object_mut) {
        record.retain(|name, _| !columns.contains(&name.as_str()));
    }
    records
}

#[test]
fn records_are_whole_without_the_columns_that_follow_from_others() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let records = sparse_records(folder);
    let again = |records: Vec<Value>| {
        write_lines(&folder.join("kept.jsonl"), records);
        collect(folder, "kept.jsonl --without-screens duplicate")
    };

    let redundant = ["name", "parameters", "meta", "calls", "extraction", "validation"];
    assert_eq!(again(without(&records, &redundant)).0, records);

    // Older records have no `packed`.
    let parts = ["name", "parameters", "context", "validation", "calls", "extraction"];
    for dropped in ["name", "parameters"] {
        let (read, _) = again(without(&records, &["packed", dropped]));
        let is_same = |(one, other): (&Value, &Value)| parts.iter().all(|part| one[part] == other[part]);
        assert!(read.len() == records.len() && read.iter().zip(&records).all(is_same), "{dropped}");
    }

    assert!(again(without(&records, &["context"])).1.contains("lacks `context`"));
    write_lines(&folder.join("kept.jsonl"), without(&records, &["code"]));
    assert!(expect_exit(2, folder, "collect kept.jsonl").contains("lacks the column `code`"));
}

#[test]
fn what_a_filter_changes_in_a_record_counts() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let mut record = sparse_records(folder).swap_remove(102);
    record["meta"]["license"] = "ISC".into();
    record["meta"]["score"] = 3.into();
    record["calls"] = json!([]);
    record["validation"] = (record["validation"] == false).into();

    write_lines(&folder.join("edited.jsonl"), [record.clone()]);
    let read = collect(folder, "edited.jsonl --licenses isc").0.remove(0);
    assert_eq!(
        (&read["meta"], &read["validation"], &read["calls"]),
        (&record["meta"], &record["validation"], &Value::Null)
    );
}

#[test]
#[ignore = "it installs pandas, polars, DuckDB and datasets"]
fn table_libraries_keep_records_whole() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let records = sparse_records(folder);
    write_lines(&folder.join("records.jsonl"), records.clone());

    let script = "
import datasets, duckdb, pandas, polars
frame = polars.read_ndjson('records.jsonl')
frame.write_ndjson('saved/polars.jsonl'), frame.write_parquet('saved/polars.parquet')
frame = pandas.read_json('records.jsonl', lines=True)
frame.to_parquet('saved/pandas.parquet'), frame.to_csv('saved/pandas.csv')
frame.to_json('saved/pandas.jsonl', orient='records', lines=True)
table = datasets.Dataset.from_json('records.jsonl', cache_dir='cache')
table.to_csv('saved/datasets.csv'), table.to_parquet('saved/datasets.parquet'), table.to_json('saved/datasets.jsonl')
for ending in ('csv', 'parquet', 'json'):
    duckdb.sql(f\"copy (from 'records.jsonl') to 'saved/duckdb.{ending}'\")
";
    fs::create_dir(folder.join("saved")).expect("a folder");
    let succeeds = |command: &mut Command| assert!(command.current_dir(folder).status().expect("it starts").success());
    succeeds(Command::new(testing::python()).args(["-m", "venv", "env"]));
    let packages = ["pandas", "polars", "duckdb", "datasets"];
    succeeds(Command::new(folder.join("env/bin/pip")).args(["install", "--quiet", "--no-compile"]).args(packages));
    succeeds(Command::new(folder.join("env/bin/python")).args(["-c", script]).env("HF_HUB_OFFLINE", "1"));

    for saved in fs::read_dir(folder.join("saved")).expect("a folder") {
        let path = saved.expect("a file").path();
        let (read, _) = collect(folder, &format!("{} --without-screens duplicate", path.display()));
        assert!(read == records, "{}: {:?}", path.display(), reasons(folder).first());
    }
}

#[test]
fn a_failed_download_is_one_rejection_wherever_it_is() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let failed = json!({ "blob_id": "a1", "text": null });
    let fetched = json!({ "blob_id": "b2", "text": "def twice(n):\n    return n * 2\n" });
    fs::create_dir(folder.join("corpus")).expect("a folder");
    write_lines(&folder.join("corpus/a.jsonl"), [failed.clone()]);
    write_lines(&folder.join("corpus/b.jsonl"), [json!({ "blob_id": "c3" }), failed, fetched]);

    assert_eq!(collect(folder, "corpus").0.len(), 1);
    assert_eq!(reasons(folder), ["unreadable"; 3]);
}

#[test]
fn reasons_are_true_and_the_start_is_short() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let half = "def half(n):\n    return n / 2\n";
    let cells = json!([{ "cell_type": "code", "source": half }]);
    let notebook = json!({ "metadata": { "language_info": { "version": "2.7.18" } }, "cells": cells });
    let files = [
        ("a.py", format!("#!/usr/bin/env python2.7\n{half}")),
        ("b.ipynb", notebook.to_string()),
        ("c.py", "DIGITS = '<KEY>'\n\ndef digit(n):\n    return DIGITS[n % 3]\n".into()),
        ("d.py", "def gap(a, b, /):\n    return a - b\n".into()),
        ("e.py", "def count(**options):\n    return len(options)\n".into()),
        ("f.py", "def joined(*parts, **options):\n    return '/'.join(parts)\n".into()),
        ("g.py", "def scaled(*, n):\n    return n * 3\n".into()),
        ("h.py", "def home(f):\n    return f.__module__ + '.'\n".into()),
        ("LICENSE.txt", "All rights reserved.".into()),
    ];
    files.iter().for_each(|(name, text)| write(&folder.join("corpus").join(name), text));
    (0..6).for_each(|number| write(&folder.join(format!("corpus/{number}.png")), ""));

    let (records, said) = collect(folder, "corpus");
    assert_eq!(Vec::from_iter(records.iter().map(|record| &record["name"])), ["joined", "scaled"]);
    let unwritable = "unwritable_parameter";
    assert_eq!(reasons(folder), ["python_2", "python_2", "redacted", unwritable, unwritable, "reads_outside"]);
    assert!(said.contains("2.png and 3 more") && !said.contains("LICENSE"), "{said}");
    assert!(said.contains("a list of subjects"), "{said}");

    expect_exit(0, folder, "run corpus --out out --writer builtin --mutants 0");
    assert_eq!(collect(folder, "corpus --without-screens python_2,redacted,duplicate").0.len(), 5);
}
