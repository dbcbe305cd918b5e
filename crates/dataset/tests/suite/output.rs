//! Tests of the files in an output folder: parts, dataset card and report.

use std::{
    fs,
    path::{Path, PathBuf},
};

use assemble::{AssembleSettings, Assembler};
use dataset::{
    output::{
        Format, Layout, ShardFileWriter, card,
        counts::{RunCounts, RunManifest},
        credits::Credits,
        read_rejections, read_samples, report,
        table_files::TableFiles,
    },
    shard::{Screen, Screened, ShardEntry, Target, write_parts},
};
use records::{Rejection, Sample, reason::Reason};
use serde_json::{Value, json};

const FORMATS: [(Format, &str); 2] = [(Format::Parquet, "parquet"), (Format::Jsonl, "jsonl")];

/// Makes samples that cover the special cases of each column: empty lists, nulls and unusual characters.
fn sample(n: usize) -> Sample {
    let value = json!({
        "id": format!("a.py:{n}"),
        "task": "induction",
        "prompt": format!("Nul \u{0}, quote \", <script>alert({n})</script>, é 🦀\n"),
        "completion": "```python\ndef f(a):\n    return a\n```",
        "function_name": "f",
        "code": "def f(a):\n    return a\n",
        "given": "A = 1\n".repeat(n % 2),
        "examples": if n.is_multiple_of(3) {
            json!([])
        } else {
            json!([{"input": "a=1", "output": "", "origin": "test"}, {"input": "a=2", "output": null, "error": "E: x"}])
        },
        "shown": if n.is_multiple_of(3) { json!([]) } else { json!([1, 0]) },
        "parameters": if n.is_multiple_of(4) { json!([]) } else { json!(["a", "b_1"]) },
        "lines": n,
        "branches": 2,
        "coverage": if n.is_multiple_of(5) { json!(null) } else { json!(0.3333) },
        "distinct_outputs": 3,
        "top_output_share": 0.1,
        "error_share": 1.0,
        "meta": if n.is_multiple_of(2) { json!({}) } else { json!({"stars": n, "tags": ["b", null]}) },
        "provenance": {"z": 1, "a": {"model": "m"}},
    });
    serde_json::from_value(value).expect("the fields of a sample")
}

fn rejections() -> Vec<Rejection> {
    vec![
        Rejection::new("b.jsonl:1", Reason::Unreadable, "not JSON", &"{<b>"),
        Rejection::new("b.py:2", Reason::UndefinedGlobal, "reads `g`", &json!({"code": "def g(): ...", "meta": {}})),
        Rejection::new("b.py:3", Reason::OnlyNone, "", &Value::Null),
    ]
}

fn write(format: Format, out: &Path, shard: u64, samples: &[Sample], rejections: &[Rejection]) -> anyhow::Result<()> {
    let (mut data, mut rejected) = (
        ShardFileWriter::new(&out.join("data"), shard, format.into())?,
        ShardFileWriter::new(&out.join("rejected"), shard, format.into())?,
    );
    samples.iter().try_for_each(|row| data.add(row.clone()))?;
    rejections.iter().try_for_each(|row| rejected.add(row.clone()))?;
    data.finish()?;
    rejected.finish()
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
    let mut names: Vec<_> = entries.map(|entry| PathBuf::from(entry.expect("an entry").file_name())).collect();
    names.sort();
    names
}

#[test]
fn the_reference_format_has_three_fields() {
    let out = tempfile::tempdir().expect("a folder");
    write(Format::Reference, out.path(), 0, &[sample(0)], &rejections()).expect("a part");
    let text = fs::read_to_string(out.path().join("data/part-00000.jsonl")).expect("a part");
    let row: Value = serde_json::from_str(&text).expect("one line");
    let Sample { id, prompt, completion, .. } = sample(0);
    assert_eq!(row, json!({ "id": id, "prompt": prompt, "output": completion }));
    assert_eq!(read_rejections(out.path()).expect("rejections"), rejections());
}

#[test]
fn chat_samples_contain_messages() {
    for (format, _) in FORMATS {
        let out = tempfile::tempdir().expect("a folder");
        let data = out.path().join("data");
        let mut part =
            ShardFileWriter::new(&data, 0, Layout { format, chat: true, ..Layout::default() }).expect("a folder");
        part.add(sample(1)).and_then(|()| part.finish()).expect("a part");
        let prompt = sample(1).prompt.trim_end().to_owned();
        if format == Format::Jsonl {
            let text = fs::read_to_string(data.join("part-00000.jsonl")).expect("a part");
            let row: Value = serde_json::from_str(&text).expect("one line");
            assert_eq!(row["prompt"], json!([{ "role": "user", "content": prompt }]));
            assert_eq!(row["completion"], json!([{ "role": "assistant", "content": sample(1).completion }]));
        }
        assert_eq!(read_samples(out.path()).expect("samples"), [Sample { prompt, ..sample(1) }], "{format:?}");
    }
}

#[test]
fn the_card_finds_the_largest_of_many_repositories() {
    let out = tempfile::tempdir().expect("a folder");
    let row = |repository: usize, license| json!({ "id": "", "meta": { "repo_name": format!("r{repository}"), "license": license } });
    let mut rows = Vec::from_iter((0..30_000).map(|repository| row(repository, "MIT")));
    rows.extend([row(29_999, "MIT"), row(29_999, "Zlib"), row(25_000, "MIT")]);
    fs::create_dir(out.path().join("data")).expect("a folder");
    fs::write(out.path().join("data/part-00000.jsonl"), String::from_iter(rows.iter().map(|row| format!("{row}\n"))))
        .expect("a part");
    let card =
        card::render(Some(&run()), &["data"], &Credits::in_folder(out.path()).expect("credits")).expect("a card");
    assert!(card.contains("| r29999 |  | MIT; Zlib | 3 |\n| r25000 |  | MIT | 2 |\n| r0 |"), "{card}");
    assert!(card.contains("| MIT | 30002 |") && card.contains("the 200 of 30000"), "{card}");
}

struct NoScreen;

impl Screen for NoScreen {
    fn objection(&mut self, _: Screened) -> anyhow::Result<Option<(Reason, String)>> {
        Ok(None)
    }

    fn written(&mut self, _: &'static str, _: Result<&[Sample], &Rejection>) -> anyhow::Result<()> {
        Ok(())
    }
}

#[test]
fn functions_for_validation_have_a_folder_of_their_own() {
    let executed = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/assemble/kept/executed.jsonl");
    let executed = fs::read_to_string(executed).expect("a case");
    let mut records = executed.lines().enumerate().map(|(index, line)| {
        let mut record: Value = serde_json::from_str(line)?;
        record["function"]["validation"] = (index == 1).into();
        Ok(ShardEntry::Outcome(record.to_string()))
    });
    let out = tempfile::tempdir().expect("a folder");
    let target = Target { out: out.path(), shard: 0, layout: Format::Jsonl.into(), keep_stages: false };
    let skip_filters = ["trivial", "not_inferable", "weak_tests"].map(String::from).into();
    let settings = AssembleSettings { format: Format::Jsonl, skip_filters, ..AssembleSettings::default() };
    let assembler = Assembler::new(&settings, 7).expect("valid settings");
    for file in write_parts(target, &mut records, &assembler, &mut NoScreen).expect("parts").files {
        file.commit().expect("a name");
    }
    let count = |folder: &str| {
        fs::read_to_string(out.path().join(folder).join("part-00000.jsonl")).expect("a part").lines().count()
    };
    assert_eq!((count("data"), count("validation")), (executed.lines().count() - 1, 1));
    assert_eq!(read_samples(out.path()).expect("samples").len(), executed.lines().count());
    let card = card::render(Some(&run()), &["data", "validation"], &Default::default()).expect("a card");
    assert!(card.contains("    path: data/*\n  - split: validation\n    path: validation/*\n"), "{card}");
}

#[test]
fn parts_are_read_in_the_order_of_their_shards() {
    for (format, _) in FORMATS {
        let out = tempfile::tempdir().expect("a folder");
        let samples: Vec<Sample> = (0..2_500).map(sample).collect();
        write(format, out.path(), 100_000, &samples[2_400..], &rejections()[1..]).expect("a part");
        write(format, out.path(), 2, &samples[..2_400], &rejections()[..1]).expect("a part");
        assert_eq!(read_samples(out.path()).expect("samples"), samples, "{format:?}");
        assert_eq!(read_rejections(out.path()).expect("rejections"), rejections(), "{format:?}");
    }
}

#[test]
fn the_same_rows_give_the_same_bytes() {
    for (format, extension) in FORMATS {
        let write = || {
            let out = tempfile::tempdir().expect("a folder");
            let samples: Vec<Sample> = (0..1_500).map(sample).collect();
            write(format, out.path(), 0, &samples, &rejections()).expect("a part");
            ["data", "rejected"].map(|folder| {
                fs::read(out.path().join(folder).join(format!("part-00000.{extension}"))).expect("the part")
            })
        };
        assert!(write() == write(), "{format:?}");
    }
}

#[test]
fn an_empty_part_is_not_written_and_an_older_one_is_deleted() {
    for (format, extension) in FORMATS {
        let out = tempfile::tempdir().expect("a folder");
        write(format, out.path(), 0, &[], &[]).expect("no parts");
        assert!(files(out.path()).is_empty(), "{format:?}");
        write(format, out.path(), 0, &[sample(0)], &rejections()).expect("both parts");
        write(format, out.path(), 0, &[sample(0)], &[]).expect("one part");
        assert_eq!(files(&out.path().join("data")), [PathBuf::from(format!("part-00000.{extension}"))]);
        assert!(files(&out.path().join("rejected")).is_empty(), "{format:?}");
    }
}

#[test]
fn unfinished_parts_of_a_killed_process_are_ignored_and_deleted() {
    for (format, extension) in FORMATS {
        let out = tempfile::tempdir().expect("a folder");
        for folder in ["data", "rejected"] {
            fs::create_dir(out.path().join(folder)).expect("a folder");
            fs::write(out.path().join(folder).join(format!(".part-00007.{extension}.tmp")), "half").expect("a file");
        }
        assert_eq!(read_samples(out.path()).expect("samples"), [], "{format:?}");
        write(format, out.path(), 7, &[sample(1)], &[]).expect("a part");
        assert_eq!(files(&out.path().join("data")), [PathBuf::from(format!("part-00007.{extension}"))]);
        assert!(files(&out.path().join("rejected")).is_empty(), "{format:?}");
    }
}

#[test]
fn the_error_names_a_part_that_cannot_be_read() {
    for (_, extension) in FORMATS {
        let out = tempfile::tempdir().expect("a folder");
        fs::create_dir(out.path().join("data")).expect("a folder");
        fs::write(out.path().join("data").join(format!("part-00003.{extension}")), "{\n").expect("a file");
        let error = format!("{:#}", read_samples(out.path()).expect_err("the part is invalid"));
        assert!(error.contains(&format!("part-00003.{extension}")), "{error}");
    }
}

fn run() -> RunManifest {
    let run = json!({
        "complete": true,
        "version": "0.1.0",
        "identity": {"seed": 1, "model": "<m>", "reviewable": true, "first_format": runtime::format::COLUMN_FORMAT},
        "counts": {
            "items": 43, "accepted": 40, "rejected": 3, "samples": 40,
            "rejected_by_stage": {"collect": 2, "write-inputs": 0, "execute": 0, "assemble": 1},
            "rejected_by_reason": {"unreadable": 1, "undefined_global": 1, "only_none": 1},
            "prompt_tokens": 1200, "completion_tokens": 3400,
        },
        "last_process": {"seconds": 12.5},
    });
    serde_json::from_value(run).expect("a manifest")
}

#[test]
fn the_card_has_both_configurations_and_every_column() {
    let mut descriptions = Vec::new();
    for run in [None, Some(&run())] {
        let card = card::render(run, &["data", "rejected"], &Default::default()).expect("a card");
        let header = card.strip_prefix("---\n").and_then(|rest| rest.split_once("\n---\n")).expect("a header").0;
        let lines = header.lines().skip_while(|line| *line != "configs:");
        let (described, configs): (Vec<&str>, Vec<&str>) = lines.partition(|line| line.starts_with("  description: "));
        descriptions.push(described.concat());
        let expected = "configs:|- config_name: samples|  default: true|  data_files:|  - split: train|    path: data/*|\
                        - config_name: rejected|  data_files:|  - split: train|    path: rejected/*";
        assert_eq!(configs.join("|"), expected);
        for fields in [serde_json::to_value(sample(1)), serde_json::to_value(&rejections()[0])] {
            for name in fields.expect("a record").as_object().expect("fields").keys() {
                assert!(card.contains(&format!("| `{name}` |")), "no column {name}");
            }
        }
        assert_eq!(card.contains("The run is not finished"), run.is_none());
    }
    assert_ne!(descriptions[0], descriptions[1], "the cache of `datasets` would confuse the two");
}

#[test]
fn the_report_shows_counts_reasons_and_rows_and_escapes_them() {
    let out = tempfile::tempdir().expect("a folder");
    let samples: Vec<Sample> = (0..140).map(sample).collect();
    write(Format::Parquet, out.path(), 0, &samples, &rejections()).expect("parts");
    let html = report::render(&run(), &TableFiles::in_folder(out.path()).expect("tables")).expect("a page");
    assert_eq!(html.matches("class=\"sample\"").count(), 50);
    assert_eq!(html.matches("class=\"rejection\"").count(), 3);
    for reason in [Reason::Unreadable, Reason::UndefinedGlobal, Reason::OnlyNone] {
        assert!(html.contains(reason.as_str()), "{reason}");
    }
    assert!(html.contains("40 samples from 41 functions") && html.contains("4,600 tokens"), "{html}");
    assert!(html.contains("An older release finished 41 functions") && !html.contains("Their tokens"), "{html}");
    for text in ["<script", "{<b>", "http://", "https://", "src=", "url("] {
        assert!(!html.contains(text), "{text} in the page");
    }
    assert_eq!(html, report::render(&run(), &TableFiles::in_folder(out.path()).expect("tables")).expect("a page"));
}

#[test]
fn the_report_says_what_is_wrong_and_has_readable_numbers() {
    let out = tempfile::tempdir().expect("a folder");
    write(Format::Jsonl, out.path(), 0, &[sample(1)], &[]).expect("parts");
    let page_with = |reason: Reason, count: u64| {
        let mut run = run();
        run.usage = json!({"calls": 9, "prompt_tokens": 7_000_000_000_u64, "completion_tokens": 5, "cost": 12_345.678});
        run.counts.items = 2_000_000;
        run.counts.review.reviewed = 40;
        run.counts.rejected_by_reason = [(reason, count)].into();
        report::render(&run, &TableFiles::in_folder(out.path()).expect("tables")).expect("a page")
    };

    let fine = page_with(Reason::ExamplesFailed, 3);
    for text in ["from 1,999,998 functions", "12,345.68", "7,000,000,005 tokens", "No function failed"] {
        assert!(fine.contains(text), "{text}: {fine}");
    }
    for (reason, text) in [
        (Reason::ExamplesFailed, "inputs for 500,000 functions were unusable"),
        (Reason::RequestFailed, "500,000 functions failed"),
        (Reason::Unreadable, "of the input could not be read"),
        (Reason::AnswerMismatch, "failed its own examples"),
    ] {
        let page = page_with(reason, 500_000);
        assert!(page.contains(text) && !page.contains("No function failed"), "{reason}");
    }
}

#[test]
fn the_report_opens_with_the_result_orders_reasons_and_omits_zero_costs() {
    let out = tempfile::tempdir().expect("a folder");
    write(Format::Jsonl, out.path(), 0, &[Sample { shown: vec![1], ..sample(1) }], &rejections()).expect("parts");
    let mut run = run();
    assert!(
        report::render(&run, &TableFiles::in_folder(out.path()).expect("tables")).expect("a page").contains("tokens")
    );
    run.usage = json!({"calls": 0, "prompt_tokens": 0});
    let rejected_by_reason = [(Reason::Unreadable, 1), (Reason::OnlyNone, 2)].into();
    run.counts = RunCounts { rejected_by_reason, ..RunCounts::default() };
    let html = report::render(&run, &TableFiles::in_folder(out.path()).expect("tables")).expect("a page");
    let order = [
        "What did I get?",
        "Where did the other functions go?",
        "What to do next",
        "Held-out tests",
        "# test",
        ">50.0%<",
        "<code>only_none",
        "<code>unreadable",
    ];
    assert!(order.map(|text| html.find(text).expect(text)).is_sorted(), "{html}");
    assert!(html.contains("No tokens") && !html.contains("Tokens"), "{html}");
}

#[test]
fn the_card_declares_the_types_of_json_lines() {
    for (format, samples, rejected) in [("jsonl", true, true), ("reference", false, true), ("parquet", false, false)] {
        let run = RunManifest::new(run().identity.with(json!({"format": format})).expect("settings"), run().counts);
        let card = card::render(Some(&run), &["data", "rejected"], &Default::default()).expect("a card");
        assert_eq!(card.contains(r#"{"name":"error","dtype":"string"}"#), samples, "{card}");
        assert_eq!(card.contains(r#"{"name":"record","dtype":"json"}"#), rejected, "{card}");
    }
}
