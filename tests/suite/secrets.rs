//! A made-up key is in no file of an output, wherever the corpus names it and repeats it.

use std::{fs, path::Path};

use basics::random::Random;
use serde_json::json;

use crate::{
    corpora::write,
    datasets::write_lines,
    process::{counts, expect_exit},
};

const FLAGS: &str = "--writer builtin --mutants 0 --format jsonl --licenses mit --max-line-bytes 3000";
const MIT: &str = "# SPDX-License-Identifier: MIT\n";
const GPL: &str = "# SPDX-License-Identifier: GPL-3.0\n";

/// A path and a text, in which `§` stands for the key and `¤` for a number.
type File = (&'static str, String);

fn notebook(cells: &[&str]) -> String {
    let cells = Vec::from_iter(cells.iter().map(|cell| json!({ "cell_type": "code", "source": [cell] })));
    json!({ "nbformat": 4, "metadata": {}, "cells": cells }).to_string()
}

fn naming_files() -> Vec<File> {
    let named = "API_KEY = '§'\n";
    let passed = "def sign(api_key, n):\n    print(api_key, n)\n\nsign('§', 3)\n";
    vec![
        ("settings.py", format!("{MIT}{named}")),
        ("unlicensed.py", format!("{GPL}{named}")),
        ("broken.py", format!("{MIT}{named}(")),
        ("old.py", format!("#!/usr/bin/python2\n{MIT}{named}")),
        ("passing.py", format!("{MIT}{passed}")),
        ("unlicensed_passing.py", format!("{GPL}{passed}")),
        ("setup.ipynb", notebook(&[MIT, "API_KEY = '§' +"])),
        ("large.py", format!("{MIT}{}{named}", "x = 1\n".repeat(600))),
    ]
}

fn repeating_files() -> Vec<Vec<File>> {
    let function = "def tag(n: int):\n    return '§'[: n % 7] + str(n * ¤)\n";
    let hide = "def hide(text: str, keep: int):\n    return text[:keep] + '*' * (len(text) % ¤)\n";
    let test = "from text import hide\n\ndef test_hide():\n    assert hide('§', 2)\n";
    vec![
        vec![("tag.py", format!("{MIT}{function}"))],
        vec![("tool/tag.py", format!("{MIT}{function}")), ("tool/tests/test_tag.py", format!("{MIT}x = 1\n"))],
        vec![("text.py", format!("{MIT}{hide}")), ("test_text.py", format!("{MIT}{test}"))],
        vec![("script.py", format!("{GPL}print('§')\n"))],
        vec![("typo.py", format!("{MIT}print('§'\n"))],
        vec![("copy.py", format!("{MIT}print('§')\n\ndef same(n: int):\n    return n * 2 + 7\n"))],
        vec![("try.ipynb", notebook(&[MIT, function, "print('§'"]))],
    ]
}

/// A project for each pair of a place that names a key and one that repeats it. Returns the files and the keys.
fn projects(random: &mut Random) -> (Vec<(String, &'static str, String)>, Vec<String>) {
    let (mut files, mut keys) = (Vec::new(), Vec::new());
    for naming in naming_files() {
        for repeating in repeating_files() {
            let piece = |_| format!("{}{}", random.pick(&["Zq", "kM", "Vb", "rT", "Lw"]), random.between(10, 99));
            let key = String::from_iter((0..5).map(piece));
            let number = (keys.len() + 2).to_string();

            let mut project = Vec::from_iter(repeating.into_iter().chain([naming.clone()]));
            random.shuffle(&mut project);
            let filled =
                |(path, text): File| (format!("p{number}"), path, text.replace('§', &key).replace('¤', &number));
            files.extend(project.into_iter().map(filled));
            keys.push(key);
        }
    }
    (files, keys)
}

fn assert_has_no_key(folder: &Path, keys: &[String]) {
    for path in fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path()) {
        if path.is_dir() {
            assert_has_no_key(&path, keys);
            continue;
        }
        let bytes = fs::read(&path).expect("a file");
        let text = String::from_utf8_lossy(&zstd::decode_all(&bytes[..]).unwrap_or(bytes)).into_owned();
        for key in keys {
            let line = text.lines().find(|line| line.contains(key));
            assert!(line.is_none(), "{}: {:.600}", path.display(), line.unwrap_or_default());
        }
    }
}

#[test]
fn no_key_of_a_folder_reaches_the_output() {
    let folder = tempfile::tempdir().expect("a folder");
    let (files, keys) = projects(&mut Random::of("folders"));
    for (project, path, text) in files {
        write(&folder.path().join("corpus").join(project).join(path), text);
    }

    expect_exit(0, folder.path(), &format!("run corpus --out out {FLAGS} --max-functions 20"));
    let counts = counts(&folder.path().join("out"));
    assert!(counts["samples"] != 0 && counts["rejected_by_reason"]["secret"] == 3 * 8, "{counts}");
    assert_has_no_key(&folder.path().join("out"), &keys);
}

#[test]
fn no_key_of_a_table_reaches_the_output() {
    let folder = tempfile::tempdir().expect("a folder");
    let (mut files, mut keys) = projects(&mut Random::of("rows"));
    // Such a row is never read whole, and the broken cells of a row count only for that row.
    let unread = Vec::from_iter(files.iter().filter(|file| ["large.py", "setup.ipynb"].contains(&file.1)).cloned());
    files.retain(|file| unread.iter().all(|other| other.0 != file.0) && file.1 != "try.ipynb");
    let row = |(project, path, text)| json!({ "repo_name": project, "path": path, "content": text });

    keys.push("Qw73eR19tY44uI08".to_owned());
    let alone = "def sign(api_key: str, n: int):\n    return api_key[:n]\n\ndef short(x: int):\n    return sign('§', x % 5) * 2\n";
    let alone = json!({ "license": "mit", "content": alone.replace('§', keys.last().expect("a key")) });
    // A rejected row of another repository separates nothing.
    let foreign = || ("other".to_owned(), "other.py", GPL.to_owned());
    let rows = files.into_iter().flat_map(|file| [file, foreign()]).map(row);
    write_lines(&folder.path().join("rows.jsonl"), rows.chain([alone]));

    expect_exit(0, folder.path(), &format!("run rows.jsonl --out out {FLAGS}"));
    let counts = counts(&folder.path().join("out"));
    assert!(counts["samples"] != 0 && counts["rejected_by_reason"]["secret"] == 2 * 6 + 1, "{counts}");
    assert_has_no_key(&folder.path().join("out"), &keys);
}
