//! Corpora in the layouts that they have on the Hub.

use std::{fs, path::Path, sync::Arc};

use parquet::{arrow::ArrowWriter, file::properties::WriterProperties};
use serde_json::{Value, json};

use crate::{
    datasets::RUN,
    process::{command, corpus, counts, expect_exit},
};

pub fn write(path: &Path, bytes: impl AsRef<[u8]>) {
    fs::create_dir_all(path.parent().expect("a folder")).and_then(|()| fs::write(path, bytes)).expect("a file");
}

pub fn json_lines(rows: &[Value]) -> String {
    rows.iter().map(|row| format!("{row}\n")).collect()
}

pub fn parquet(rows: &[Value], group_rows: usize) -> Vec<u8> {
    let schema = Arc::new(arrow_json::reader::infer_json_schema_from_iterator(rows.iter().map(Ok)).expect("a schema"));
    let properties =
        WriterProperties::builder().set_max_row_group_row_count(Some(group_rows)).set_dictionary_enabled(false);
    let mut writer = ArrowWriter::try_new(Vec::new(), Arc::clone(&schema), Some(properties.build())).expect("a writer");
    let mut decoder = arrow_json::ReaderBuilder::new(schema).build_decoder().expect("a decoder");
    decoder.serialize(rows).expect("rows of the schema");
    writer.write(&decoder.flush().expect("a batch").expect("rows")).expect("room");
    writer.into_inner().expect("room")
}

/// A row of The Stack v3. It has two functions, a file in another language, and a vendored one.
pub fn repository(k: usize) -> Value {
    let file = |path: &str, language: &str, content: String| {
        let is_vendor = path.starts_with("vendor");
        json!({"file_path": path, "language": language, "content": content, "is_vendor": is_vendor, "detected_licenses": ["MIT"], "unused": "x".repeat(5000)})
    };
    let files = [
        file("web/a.js", "JavaScript", "function f(x) { return x }".into()),
        file(
            "shop/fees.py",
            "Python",
            format!("from shop.rates import RATE\ndef fee(n):\n    return n * RATE + {k}\n"),
        ),
        file("vendor/six.py", "Python", "def six(n):\n    return 6 * n\n".into()),
        file("shop/rates.py", "Python", format!("RATE = 3\ndef rate(n):\n    return n - {k}\n")),
        file("tests/test_fees.py", "Python", "from shop.fees import fee\nassert fee(4711)\n".into()),
    ];
    json!({"repo_path": format!("acme/shop{k}"), "files": files})
}

/// The functions, the details of the rejections, and the terminal's text.
fn collect(folder: &Path, arguments: &str) -> (Vec<Value>, Vec<String>, String) {
    let output = command(folder, &format!("collect {arguments} --rejected rejected")).output().expect("it starts");
    let said = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "{arguments}: {said}");
    let rows = |bytes: &[u8]| serde_json::Deserializer::from_slice(bytes).into_iter().flatten().collect::<Vec<Value>>();
    let rejections = rows(&fs::read(folder.join("rejected")).expect("a file"));
    (
        rows(&output.stdout),
        rejections.iter().map(|it| it["detail"].as_str().unwrap_or_default().to_owned()).collect(),
        said,
    )
}

fn column(rows: &[Value], name: &str) -> Value {
    rows.iter().map(|row| row[name].clone()).collect()
}

#[test]
fn files_in_a_list_keep_their_repository() {
    let folder = tempfile::tempdir().expect("a folder");
    let rows = [repository(1), json!({"repo_path": "acme/empty", "files": []}), repository(2)];
    for bytes in
        [parquet(&rows, 2), json_lines(&rows).into(), json!({"train": rows[..2], "test": rows[2..]}).to_string().into()]
    {
        write(&folder.path().join("t"), bytes);
        // The limit is for a file, not for its repository.
        for flags in ["--max-line-bytes 6000 --licenses mit", "--content-column files.content"] {
            let (functions, rejections, said) = collect(folder.path(), &format!("t {flags}"));
            assert_eq!(column(&functions, "id"), json!(["t:1.2", "t:1.4", "t:3.2", "t:3.4"]), "{rejections:?}");
            let fee = &functions[2];
            assert_eq!(
                (&fee["meta"]["repo_name"], &fee["meta"]["path"]),
                (&json!("acme/shop2"), &json!("shop/fees.py"))
            );
            assert!(fee["context"] == "RATE = 3\n" && fee["calls"][0]["origin"] == "test", "{fee}");
            assert_eq!(rejections, ["t:1.5: no top-level def", "t:3.5: no top-level def"]);
            assert!(said.contains("2 in other languages, 2 vendored"), "{said}");
        }
    }
    assert_eq!(collect(folder.path(), "t --files all").0.len(), 5);
    expect_exit(0, folder.path(), &format!("run t {RUN} --out out"));
    assert_eq!(counts(&folder.path().join("out"))["skipped_rows"], json!({"other_language": 2, "vendored": 2}));
}

#[test]
fn all_lists_are_read_and_a_file_knows_better_than_its_repository() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = |k: u32, licence: &str| json!({"content": format!("def f(n):\n    return n + {k}\n"), "lang": "Python", "detected_licenses": [licence]});
    let rows = [
        json!({"license": "MIT", "language": "C", "files": [file(1, "MIT"), file(2, "GPL")], "tests": [file(3, "MIT")]}),
    ];
    let described = [json!({"text": "About us", "files": [file(1, "MIT")]})];
    for (rows, ids) in [(rows, json!(["t:1.1", "t:1.3"])), (described, json!(["t:1.1"]))] {
        for bytes in [parquet(&rows, 1), json_lines(&[rows[0].clone(), rows[0].clone()]).into()] {
            write(&folder.path().join("t"), bytes);
            assert_eq!(column(&collect(folder.path(), "t --licenses mit").0, "id"), ids);
        }
    }
}

#[test]
fn columns_come_from_folders_and_from_other_spellings() {
    let folder = tempfile::tempdir().expect("a folder");
    for (k, partition) in ["license=mit/language=Python", "license=gpl/language=Python", "license=mit/language=C%2B%2B"]
        .iter()
        .enumerate()
    {
        let row = json!({"code": format!("def f(n):\n    return n + {k}\n"), "Repository Name": "a/b", "metadata": {"filePath": "f", "large": 1}});
        write(&folder.path().join(format!("in/{partition}/part-0.parquet")), parquet(&[row], 1));
    }
    let (functions, rejections, said) = collect(folder.path(), "in --licenses mit");
    let meta = json!({"license": "mit", "repo_name": "a/b", "path": "f", "repo_url": "", "commit": ""});
    assert_eq!(column(&functions, "meta"), json!([meta]));
    assert!(rejections.len() == 1 && said.contains("1 in other languages"), "{rejections:?} {said}");
}

#[test]
fn a_cell_may_hold_a_notebook_or_fenced_code() {
    let folder = tempfile::tempdir().expect("a folder");
    let notebook = |language: &str| {
        let cells = ["%matplotlib inline\ndef a(n):\n    return n + 1", "print 'x'"]
            .map(|it| json!({"cell_type": "code", "source": it}));
        json!({"cells": cells, "metadata": {"language_info": {"name": language}}}).to_string()
    };
    let texts = [
        notebook("python"),
        notebook("R"),
        "Use this:\n```python\nK = 2\n```\nand\n~~~py\ndef b(n):\n    return n * K\n~~~\nIt's printing\n```\n4 8 12\n```".into(),
        "def c(n):\n    \"\"\"\n    ```python\n    def d(n): return n - 1\n    ```\n    \"\"\"\n    return n + 3\n".into(),
        "type Grams = int\ndef e(n: Grams):\n    return n + 4\n".into(),
    ];
    write(&folder.path().join("t.jsonl"), json_lines(&texts.map(|text| json!({"text": text}))));
    let (functions, rejections, said) = collect(folder.path(), "t.jsonl");
    assert_eq!(column(&functions, "name"), json!(["a", "b", "c", "e"]));
    assert!(rejections.len() == 1 && rejections[0].contains("cell 2: this is Python 2"), "{rejections:?}");
    assert!(said.contains("1 in other languages"), "{said}");
}

#[test]
fn all_splits_of_a_json_object_are_read_and_archives_are_named() {
    let folder = tempfile::tempdir().expect("a folder");
    let [a, b] = [1, 2].map(|k| format!("def f(n):\n    return n + {k}\n"));
    for splits in [
        json!({"train": [{"code": a}], "name": "x", "test": [{"code": b}]}),
        json!({"train": {"code": [a]}, "test": {"code": [b]}}),
    ] {
        write(&folder.path().join("in/t.json"), splits.to_string());
        assert_eq!(collect(folder.path(), "in").0.len(), 2, "{splits}");
    }
    let packed = std::process::Command::new("tar")
        .args(["czf", "in/code.tar.gz", "in/t.json"])
        .current_dir(folder.path())
        .status();
    assert!(packed.expect("tar").success());
    assert!(collect(folder.path(), "in").2.contains("archives (unpack them): in/code.tar.gz"));
    assert!(expect_exit(2, folder.path(), "collect in/code.tar.gz").contains("tar archive"));
}

#[test]
fn a_run_says_at_its_start_which_shard_size_keeps_its_folders_small() {
    let folder = tempfile::tempdir().expect("a folder");
    corpus(folder.path(), 20_000);
    // The run ends at its wrong Python, after it has listed the input.
    let said = |flags: &str| {
        let line = format!("run corpus.jsonl {RUN} --python /nowhere --out out {flags}");
        String::from_utf8_lossy(&command(folder.path(), &line).output().expect("it starts").stderr).into_owned()
    };
    assert!(said("--shard-size 1").contains("--shard-size 7 keeps"), "{}", said("--shard-size 1"));
    assert!(!said("--shard-size 7").contains("keeps") && !said("--shard-size 1 --max-functions 10").contains("keeps"));
}
