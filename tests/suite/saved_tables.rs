//! Samples that another program has saved, and what makes two samples the same.

use std::{fs, path::Path};

use serde_json::{Value, json};

use crate::{
    corpora::write,
    datasets::{INITIALS, SPREAD, TWICE, lines, names, run, samples, write_lines},
    process::{counts, expect_exit},
};

fn three_rows(folder: &Path) -> Vec<Value> {
    run(folder, "out", &[("a.py", TWICE), ("b.py", INITIALS), ("c.py", SPREAD)], "--format jsonl");
    lines(&folder.join("out/data/part-00000.jsonl"))
}

fn with(row: &Value, name: &str, cell: Value) -> Value {
    let mut row = row.clone();
    row[name] = cell;
    row
}

/// As pandas writes it.
fn csv(rows: &[Value], name: impl Fn(&str) -> String, separator: &str) -> String {
    let cell = |cell: &Value| match cell {
        Value::Null => String::new(),
        Value::Bool(is_true) => if *is_true { "True" } else { "False" }.into(),
        _ => format!("\"{}\"", cell.as_str().map_or_else(|| cell.to_string(), Into::into).replace('"', "\"\"")),
    };
    let columns = |row: &Value| row.as_object().cloned().expect("a row");
    let header = columns(&rows[0]).keys().map(|it| name(it)).collect::<Vec<_>>().join(separator);
    let lines = rows.iter().map(|row| columns(row).values().map(cell).collect::<Vec<_>>().join(separator));
    [header].into_iter().chain(lines).map(|line| line + "\r\n").collect()
}

#[test]
fn a_split_is_a_column_a_folder_or_a_key() {
    let folder = tempfile::tempdir().expect("a folder");
    let (folder, rows) = (folder.path(), three_rows(folder.path()));
    let marked = rows.iter().zip(["train", "validation", "train"]).map(|(row, split)| with(row, "Split", json!(split)));
    write_lines(&folder.join("column.jsonl"), marked);
    write(&folder.join("folders/split=train/0.json"), json!([rows[0], rows[2]]).to_string());
    write(&folder.join("folders/split=validation/0.json"), json!([rows[1]]).to_string());
    write(&folder.join("keys.json"), json!({"validation": [rows[1]], "train": [rows[0], rows[2]]}).to_string());
    for (number, table) in ["column.jsonl", "folders", "keys.json"].iter().enumerate() {
        expect_exit(0, folder, &format!("select {table} --format jsonl --out {number}"));
        let held_out = lines(&folder.join(format!("{number}/validation/part-00000.jsonl")));
        assert_eq!(held_out.iter().map(|row| &row["id"]).collect::<Vec<_>>(), ["b.py:1"], "{table}");
        assert_eq!(counts(&folder.join(number.to_string()))["samples"], 3, "{table}");
    }
}

#[test]
fn other_labels_of_splits_and_replaced_fields_stay_in_meta() {
    let folder = tempfile::tempdir().expect("a folder");
    let (folder, rows) = (folder.path(), three_rows(folder.path()));
    let marked = rows.iter().zip(["train", "holdout", "fold 1"]).map(|(row, split)| with(row, "split", json!(split)));
    write_lines(&folder.join("table.jsonl"), marked.map(|row| with(&row, "path", json!("mine"))));
    expect_exit(0, folder, "select table.jsonl --format jsonl --out chosen");
    let meta =
        |split: &str, at: usize| lines(&folder.join(format!("chosen/{split}/part-00000.jsonl")))[at]["meta"].clone();
    assert_eq!([&meta("data", 0)["split"], &meta("data", 1)["split"]], [&Value::Null, &json!("fold 1")]);
    let held_out = meta("validation", 0);
    assert_eq!([&held_out["split"], &held_out["path"], &held_out["path_before"]], ["holdout", "mine", "b.py"]);
}

#[test]
fn a_spreadsheet_keeps_its_samples_and_the_types_of_added_columns() {
    let folder = tempfile::tempdir().expect("a folder");
    let (folder, rows) = (folder.path(), three_rows(folder.path()));
    write(&folder.join("upper.csv"), csv(&rows, str::to_uppercase, ","));
    write(&folder.join("spaces.csv"), csv(&rows, str::to_owned, ", "));
    for table in ["upper", "spaces"] {
        expect_exit(0, folder, &format!("select {table}.csv --out {table}"));
        assert_eq!(samples(folder, table), samples(folder, "out"), "{table}");
    }

    let rated = rows.iter().zip([json!(false), json!(true), Value::Null]).map(|(row, keep)| with(row, "keep", keep));
    let rated: Vec<Value> = rated.map(|row| with(&row, "model", json!("mine"))).collect();
    write(&folder.join("rated.csv"), csv(&rated, str::to_owned, ","));
    expect_exit(0, folder, "select rated.csv --where meta.keep --out kept");
    assert_eq!(names(folder, "kept"), ["initials"]);
    assert_eq!(samples(folder, "kept")[0].meta["model"], "mine");

    write_lines(&folder.join("bad.jsonl"), [with(&rows[0], "lines", json!("many"))]);
    assert!(expect_exit(2, folder, "select bad.jsonl --out bad").contains("`lines` is \"many\""));
}

#[test]
fn a_merge_of_a_merge_has_each_sample_once() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "a", &[("utils.py", INITIALS)], "");
    run(folder, "b", &[("utils.py", SPREAD)], "");
    expect_exit(0, folder, "select a b --out both");
    expect_exit(0, folder, "select b both --out again");
    assert_eq!(names(folder, "again"), ["spread", "initials"]);
}

#[test]
fn a_test_item_is_no_helper_of_a_training_sample() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let code = format!("{TWICE}\n\ndef chain(n: int):\n    return [twice(n), twice(n + 1) - n]\n");
    run(folder, "out", &[("a.py", &code), ("b.py", SPREAD)], "");
    assert_eq!(names(folder, "out"), ["twice", "chain", "spread"]);
    expect_exit(0, folder, "select out --where function_name=='twice' --out test");
    expect_exit(0, folder, "select out --exclude test --out train");
    assert_eq!(names(folder, "train"), ["spread"]);
}

#[test]
fn functions_that_differ_in_an_import_are_no_twins() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let code = |name: &str| format!("from math import {name}\n\ndef third(n: int):\n    return {name}(n / 3) * 2\n");
    run(folder, "a", &[("a.py", &code("floor"))], "");
    run(folder, "b", &[("b.py", &code("ceil"))], "");
    expect_exit(0, folder, "select a --exclude b --out train");
    assert_eq!(names(folder, "train"), ["third"]);
}

#[test]
fn a_batch_has_short_ids_and_names_the_error_if_every_request_has_failed() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "out", &[("a.py", TWICE)], "");
    expect_exit(0, folder, "solve out --requests requests.jsonl --model m --attempts 2");
    let ids: Vec<Value> = lines(&folder.join("requests.jsonl")).iter().map(|row| row["custom_id"].clone()).collect();
    let is_accepted = |id: &str| id.len() <= 64 && id.chars().all(|it| it.is_ascii_alphanumeric() || it == '-');
    assert!(ids.len() == 2 && ids.iter().all(|id| id.as_str().is_some_and(is_accepted)), "{ids:?}");

    let answer = |content: &str, reason: &str| json!({"status_code": 200, "body": {"choices": [{"finish_reason": reason, "message": {"content": content}}]}});
    let refused = json!({"status_code": 400, "body": {"error": {"message": "no such parameter"}}});
    let solve = |code: i32, responses: [Value; 2]| {
        let rows = ids.iter().zip(responses).map(|(id, response)| json!({"custom_id": id, "response": response}));
        write_lines(&folder.join("answers.jsonl"), rows);
        _ = fs::remove_dir_all(folder.join("solved"));
        expect_exit(code, folder, "solve out --completions answers.jsonl --out solved")
    };
    assert!(solve(2, [refused.clone(), refused]).contains("no such parameter"));
    solve(0, [answer(TWICE, "stop"), answer("def", "content_filter")]);
    let difficulty = samples(folder, "solved").remove(0).difficulty.expect("it is solved");
    assert_eq!((difficulty.attempts, difficulty.pass_rate), (1, Some(1.0)));
}

#[test]
fn a_version_in_a_csv_cell_stays_a_text_and_stale_shards_stay_out() {
    let folder = tempfile::tempdir().expect("a folder");
    let (folder, rows) = (folder.path(), three_rows(folder.path()));
    let added = rows
        .iter()
        .zip(["1.10", "1.2", "2.0"])
        .map(|(row, it)| with(&with(row, "release", json!(it)), "score", json!(1.0)));
    write(&folder.join("saved/data-0.arrow"), csv(&added.collect::<Vec<_>>(), str::to_owned, ","));
    write(&folder.join("saved/data-1.arrow"), "left from the last time");
    write(&folder.join("saved/state.json"), json!({"_data_files": [{"filename": "data-0.arrow"}]}).to_string());
    expect_exit(0, folder, "select saved --format jsonl --out selected");
    let selected = lines(&folder.join("selected/data/part-00000.jsonl"));
    assert_eq!(
        json!([selected.len(), selected[0]["meta"]["release"], selected[0]["meta"]["score"]]),
        json!([3, "1.10", 1.0])
    );
}
