//! What the releases have stored opens whole, and a run survives a change of the collector.

use std::{collections::BTreeSet, fs, path::Path, process::Command};

use dataset::output::{read_rejections, read_samples};
use parquet::arrow::arrow_reader::ParquetRecordBatchReaderBuilder;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{
    process::{command, counts, crash, expect_exit, parts, repository},
    standing::Fleet,
};

const LAST_RELEASE: &str = "c9f0b18";
const OLDER_RELEASES: [&str; 11] = [
    "a76d395", "8f9fe95", "962db55", "ea1dbf7", "878960a", "f286289", "ba0f5f8", "9a3d3e8", "7c84cf7", "bdc6fd6",
    "3825c30",
];
/// The command of `releases/record`.
const RUN: &str = "run corpus --writer builtin --shard-size 4";

fn unpack(release: &str) -> TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    let archive = repository().join(format!("tests/releases/{release}.tar.gz"));
    assert!(Command::new("tar").arg("-xf").arg(archive).current_dir(&folder).status().expect("tar").success());
    for out in ["stopped", "stopped-without-stages", "mended-once", "mended-twice"] {
        let state = folder.path().join(out).join(".state/run.jsonl");
        if state.exists() {
            edit(&state, |event| fit_to_machine(&mut event["open"]));
        }
    }
    folder
}

/// The tests run with any sandbox, and any version of Python.
fn fit_to_machine(run: &mut Value) {
    let identity = run["identity"].as_object_mut().expect("a table");
    identity.remove("python");
    if let Some(sandbox) = identity.get_mut("sandbox") {
        *sandbox = json!(testing::sandbox());
    }
}

/// Edits the first JSON value of a file.
fn edit(file: &Path, change: impl FnOnce(&mut Value)) {
    let text = fs::read_to_string(file).expect("a file");
    let mut values = serde_json::Deserializer::from_str(&text).into_iter::<Value>();
    let mut first = values.next().expect("a value").expect("JSON");
    change(&mut first);
    fs::write(file, first.to_string() + &text[values.byte_offset()..]).expect("a file");
}

/// The ids in an output folder. Fails if one occurs twice.
fn ids(out: &Path) -> BTreeSet<String> {
    let samples = read_samples(out).expect("samples").into_iter().map(|sample| sample.id);
    let mut ids = BTreeSet::new();
    for id in samples.chain(read_rejections(out).expect("rejections").into_iter().map(|rejection| rejection.id)) {
        assert!(ids.insert(id.clone()), "{id} occurs twice");
    }
    ids
}

fn run_json(out: &Path) -> Value {
    serde_json::from_slice(&fs::read(out.join("run.json")).expect("run.json")).expect("JSON")
}

#[test]
fn what_the_last_release_has_stored_opens_whole_and_goes_on() {
    open_finished_run(LAST_RELEASE);
    refuse_other_settings_and_input(LAST_RELEASE);
    continue_stopped_run(LAST_RELEASE, "stopped");
}

#[test]
fn a_stopped_run_of_an_older_release_continues_with_the_same_command() {
    OLDER_RELEASES.into_iter().for_each(|release| continue_stopped_run(release, "stopped"));
}

#[test]
fn a_stopped_run_without_stages_continues_with_the_same_command() {
    ["a76d395", "878960a"].into_iter().for_each(|release| continue_stopped_run(release, "stopped-without-stages"));
}

fn continue_stopped_run(release: &str, out: &str) {
    let folder = unpack(release);
    let (finished, stopped) = (folder.path().join("finished"), folder.path().join(out));
    let before = read_samples(&stopped).expect("samples");
    expect_exit(0, folder.path(), &format!("{RUN} --out {out}"));
    assert_eq!(ids(&stopped), ids(&finished), "{release}");
    assert_eq!(counts(&stopped)["items"], counts(&finished)["items"]);
    let after = read_samples(&stopped).expect("samples");
    assert!(
        !before.is_empty() && after.len() > 2 * before.len() && before.iter().all(|row| after.contains(row)),
        "{release}"
    );
    let run = run_json(&stopped);
    let (version, answer, later_column) = match release {
        "c9f0b18" => ("0.11.0".to_owned(), "clean", "no later column"),
        "3825c30" => ("0.10.0".to_owned(), "clean", "no later column"),
        "bdc6fd6" => ("0.9.0".to_owned(), "clean", "no later column"),
        "7c84cf7" => ("0.8.0".to_owned(), "clean", "no later column"),
        "9a3d3e8" => ("0.7.0".to_owned(), "clean", "original_code"),
        "ba0f5f8" => ("0.6.0".to_owned(), "clean", "original_code"),
        "f286289" => ("0.5.0".to_owned(), "clean", "original_code"),
        "878960a" => ("0.4.0".to_owned(), "clean", "switched_code"),
        "ea1dbf7" => ("0.3.0".to_owned(), "clean", "episodes_only"),
        "962db55" => ("0.2.0".to_owned(), "no-comments", "blind_attempt"),
        _ => (format!("0.1.0 ({release})"), "no-comments", "blind_attempt"),
    };
    assert_eq!(run["versions"], json!([version, env!("CARGO_PKG_VERSION")]));
    assert_eq!(run["identity"]["answer"], answer, "{release}");
    for setting in ["collect", "shown"] {
        assert_eq!(run["identity"][setting], run_json(&finished)["identity"][setting], "{release}");
    }
    let schema = |bytes: Vec<u8>| {
        let part = ParquetRecordBatchReaderBuilder::try_new(bytes::Bytes::from(bytes)).expect("Parquet");
        format!("{:?}", part.schema().fields())
    };
    let data = parts(&stopped).into_iter().filter(|(name, _)| name.starts_with("data"));
    let schemas: Vec<_> = data.map(|(_, bytes)| schema(bytes)).collect::<BTreeSet<_>>().into_iter().collect();
    assert!(matches!(&schemas[..], [only] if !only.contains(later_column)), "{release}");
    assert!(expect_exit(0, folder.path(), &format!("{RUN} --out {out}")).contains("complete already"));
}

/// 0.8.0 has stored wrong keys for mended functions. So at its second start, it has sealed the shards.
#[test]
fn a_run_in_which_a_release_has_mended_functions_has_each_of_them_once() {
    let folder = unpack("7c84cf7");
    let url = crate::chat::saying(testing::script::answer);
    for (out, seals) in [("mended-once", 0), ("mended-twice", 1)] {
        let events = fs::read_to_string(folder.path().join(out).join(".state/run.jsonl")).expect("a state");
        assert_eq!(events.matches(r#"{"sealed""#).count(), seals);
        let before = read_samples(&folder.path().join(out)).expect("samples");
        expect_exit(0, folder.path(), &format!("run buggy.py --out {out} --model builtin --llm-url {url}"));
        let out = folder.path().join(out);
        assert_eq!(json!([ids(&out).len(), counts(&out)["review"]["mended"]]), json!([3, 3]));
        assert!(read_samples(&out).expect("samples").starts_with(&before));
    }
}

#[test]
fn flags_keep_the_meaning_that_they_had_when_the_run_began() {
    let folder = unpack("a76d395");
    let out = folder.path().join("stopped");
    let sorted = json!(["context_too_long", "identity"]);
    edit(&out.join(".state/run.jsonl"), |event| event["open"]["identity"]["skip_filters"] = sorted);
    expect_exit(0, folder.path(), &format!("{RUN} --out stopped --shown 8"));

    let identity = &run_json(&out)["identity"];
    let kept = ["shown", "skip_filters", "legacy_columns", "files"].map(|name| &identity[name]);
    assert_eq!(json!(kept), json!(["3..8", ["context_too_long", "identity"], true, "legacy"]));
}

#[test]
fn a_run_of_an_older_release_refuses_other_settings_and_other_input() {
    OLDER_RELEASES.into_iter().for_each(refuse_other_settings_and_input);
}

fn refuse_other_settings_and_input(release: &str) {
    let folder = unpack(release);
    assert!(expect_exit(2, folder.path(), &format!("{RUN} --out stopped --seed 1")).contains("seed (was 0, is 1)"));
    fs::write(folder.path().join("corpus/roman.py"), "").expect("a file");
    assert!(expect_exit(2, folder.path(), &format!("{RUN} --out stopped")).contains("settings: inputs"));
}

#[test]
fn a_finished_run_of_an_older_release_opens_whole() {
    OLDER_RELEASES.into_iter().for_each(open_finished_run);
}

fn open_finished_run(release: &str) {
    let folder = unpack(release);
    let folder = folder.path();
    assert!(expect_exit(0, folder, &format!("{RUN} --out finished")).contains("complete already"));
    for line in ["show finished", "report finished", "assemble finished --out again"] {
        expect_exit(0, folder, line);
    }
    assert_eq!(ids(&folder.join("again")), ids(&folder.join("finished")));
    let accepted = |out: &str| counts(&folder.join(out))["accepted"].as_u64().expect("a number");
    assert!(2 * accepted("again") > accepted("finished"), "{release}");
}

#[test]
fn newer_and_unknown_formats_are_refused_and_stay_as_they_are() {
    let (resume, assemble) = (format!("{RUN} --out stopped"), "assemble finished --out again");
    let edited = [
        ("stopped/.state/run.jsonl", "/open/identity/schema", resume.as_str()),
        ("finished/run.json", "/identity/schema", assemble),
        ("finished/run.json", "/identity/schema", "show finished"),
    ];
    for (file, pointer, line) in edited {
        let folder = unpack("8f9fe95");
        edit(&folder.path().join(file), |value| *value.pointer_mut(pointer).expect("a version") = json!(99));
        assert!(expect_exit(2, folder.path(), line).contains("has format version 99"), "{file}");
    }
    let appended = [
        ("stopped/.state/run.jsonl", r#"{"paused":true}"#, resume.as_str(), "unknown format"),
        ("stopped/.state/journal-00001.jsonl", r#"{"index":7,"record":{}}"#, &resume, "unknown format"),
        ("stopped/.state/journal-00001.jsonl", r#"{"schema":99,"item":7}"#, &resume, "has format version 99"),
        ("finished/stages/format.json", r#"{"schema":99}"#, assemble, "has format version 99"),
    ];
    for (file, added, line, message) in appended {
        let folder = unpack("8f9fe95");
        let file = folder.path().join(file);
        let text = format!("{}{added}\n", fs::read_to_string(&file).unwrap_or_default());
        fs::write(&file, &text).expect("a file");
        assert!(expect_exit(2, folder.path(), line).contains(message), "{added}");
        assert_eq!(fs::read_to_string(&file).expect("a file"), text);
    }
}

#[test]
fn the_datasets_of_all_releases_exclude_their_functions() {
    for release in OLDER_RELEASES.into_iter().chain([LAST_RELEASE]) {
        let folder = unpack(release);
        let folder = folder.path();
        fs::write(folder.join("corpus/new.py"), "def fee(x):\n    return x * 3 + 1\n").expect("a file");

        let output = command(folder, "collect corpus --exclude finished").output().expect("it starts");
        assert!(output.status.success(), "{release}: {output:?}");
        let records = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Value>();
        let names = Vec::from_iter(records.map(|record| record.expect("JSON")["name"].clone()));
        assert_eq!(names, [json!("fee")], "{release}");
    }
}

/// Writes rows with a function and a method each. `--collect broad` finds both, and `reference` only the function. Returns
/// the ids that `profile` gives.
fn corpus_with_methods(folder: &Path, rows: usize, profile: &str) -> BTreeSet<String> {
    let row = |k: usize| {
        // Most are rejected at once, which keeps the test short.
        let value = if k.is_multiple_of(10) { format!("n * {k} + 1") } else { format!("unknown(n, {k})") };
        let content =
            format!("def f(n):\n    return {value}\nclass C:\n    def g(self, n):\n        return 2 - {value}\n");
        format!("{}\n", json!({ "id": k.to_string(), "content": content }))
    };
    fs::write(folder.join("rows.jsonl"), (0..rows).map(row).collect::<String>()).expect("a corpus");
    let methods = (0..rows).map(|k| format!("{k}#4")).filter(|_| profile == "broad");
    (0..rows).map(|k| k.to_string()).chain(methods).collect()
}

#[test]
fn a_run_has_every_function_once_if_the_collector_finds_more_or_fewer() {
    for (before, after, flags) in [("reference", "broad", ""), ("broad", "reference", "--no-stages")] {
        let folder = tempfile::tempdir().expect("a folder");
        let (folder, out) = (folder.path(), folder.path().join("out"));
        let expected = corpus_with_methods(folder, 300, after);
        let run = format!("run rows.jsonl --writer builtin --slots 1 --out out {flags}");
        crash(folder, &format!("{run} --shard-size 16 --collect {before}"), "shard.done=2");
        let finished = ids(&out);
        edit(&out.join(".state/run.jsonl"), |event| {
            event["open"]["identity"]["collect"] = json!(after);
            // A newer version has one more setting.
            event["open"]["identity"].as_object_mut().expect("a table").remove("min_lines");
        });
        crash(folder, &run, "shards.sealed=1");
        crash(folder, &run, "shard.done=3");
        expect_exit(0, folder, &run);
        let ids = ids(&out);
        assert!(ids.is_superset(&expected) && ids.is_superset(&finished), "{before}: {ids:?}");
        assert_eq!(counts(&out)["items"], ids.len());
        assert_eq!(out.join("stages").exists(), flags.is_empty());
    }
}

#[test]
fn a_fleet_has_every_function_once_if_the_collector_finds_more_or_fewer() {
    for (before, after) in [("reference", "broad"), ("broad", "reference")] {
        let fleet = Fleet::with_functions(0);
        let (folder, out) = (fleet.scene.path(), fleet.scene.path().join("out"));
        let _workers = ["worker-llm", "worker-exec"].map(|name| fleet.worker(name, ""));
        let expected = corpus_with_methods(folder, 300, after);
        let run = fleet.line("run rows.jsonl --fleet --writer builtin --mutants 0 --out out");

        // The queues still hold functions with the numbers of the first collector.
        crash(folder, &format!("{run} --shard-size 16 --collect {before}"), "shard.done=2");
        let finished = ids(&out);
        edit(&out.join(".state/run.jsonl"), |event| event["open"]["identity"]["collect"] = json!(after));
        crash(folder, &run, "cursor.before_write=1");
        expect_exit(0, folder, &run);

        let ids = ids(&out);
        assert!(ids.is_superset(&expected) && ids.is_superset(&finished), "{before}: {ids:?}");
        assert_eq!(counts(&out)["items"], ids.len());
    }
}

/// The releases whose archives have a run in parts. Part 0 is finished, part 1 is stopped, and part 2 has only collected.
const RELEASES_IN_PARTS: [(&str, &str); 6] = [
    ("ba0f5f8", "0.6.0"),
    ("9a3d3e8", "0.7.0"),
    ("7c84cf7", "0.8.0"),
    ("bdc6fd6", "0.9.0"),
    ("3825c30", "0.10.0"),
    ("c9f0b18", "0.11.0"),
];

#[test]
fn a_run_in_parts_of_a_release_is_finished() {
    for (release, version) in RELEASES_IN_PARTS {
        finish_parts(unpack(release).path(), version);
    }
}

#[test]
fn the_parts_of_a_release_collect_again_if_their_items_are_lost() {
    for (release, version) in RELEASES_IN_PARTS {
        let folder = unpack(release);
        for part in [1, 2] {
            fs::remove_dir_all(folder.path().join(format!("work/run.part-{part}-of-3.job"))).expect("a folder");
        }
        finish_parts(folder.path(), version);
    }
}

fn finish_parts(folder: &Path, version: &str) {
    for name in ["0.json", "0.status.json", "1.status.json", "first-running.json", "0.of-3.json", "1.of-3.json"] {
        let file = folder.join("divided/parts").join(name);
        if fs::read_to_string(&file).is_ok_and(|text| text.contains("\"identity\"")) {
            edit(&file, fit_to_machine);
        }
    }
    edit(&folder.join("work/run.part-0-of-3/run.json"), fit_to_machine);
    edit(&folder.join("work/run.part-1-of-3/.state/run.jsonl"), |event| fit_to_machine(&mut event["open"]));
    let before = ["divided", "work/run.part-1-of-3"].map(|place| read_samples(&folder.join(place)).expect("samples"));

    for part in [2, 1, 0] {
        let line = format!("{RUN} --out divided --parts 3 --shared-index index --work-dir work --part {part}");
        let said = expect_exit(0, folder, &line);
        assert!(!said.contains("is not used"), "{said}");
    }

    let after = read_samples(&folder.join("divided")).expect("samples");
    assert!(before.iter().flatten().all(|sample| after.contains(sample)), "{version}");
    assert_eq!(ids(&folder.join("divided")), ids(&folder.join("finished")), "{version}");
    assert_eq!(run_json(&folder.join("divided"))["versions"], json!([version, env!("CARGO_PKG_VERSION")]));
}

/// Parts without a shared index take the shards in turn. The older collector may have had a further item in an early shard.
#[test]
fn parts_that_take_turns_go_on_only_if_their_release_has_the_same_numbers() {
    for (before, flags, goes_on) in [
        ("reference", "", true),
        ("reference", "--no-stages", true),
        ("broad", "", false),
        ("broad", "--no-stages", false),
    ] {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path();
        let expected = corpus_with_methods(folder, 36, "reference");
        let run = format!("run rows.jsonl --writer builtin --mutants 0 --shard-size 8 {flags}");
        let part = |number: u32| format!("{run} --out out --work-dir work --parts 2 --part {number}");
        expect_exit(0, folder, &format!("{} --collect {before}", part(0)));
        for file in ["0.json", "0.status.json", "0.of-2.json", "first-collecting.json", "first-running.json"] {
            edit(&folder.join("out/parts").join(file), |stored| {
                stored["identity"]["item_rules"] = json!(6);
                stored["identity"]["collect"] = json!("reference");
            });
        }

        let last_part = format!("{} --collect reference", part(1));
        if goes_on {
            expect_exit(0, folder, &last_part);
            assert_eq!(ids(&folder.join("out")), expected, "{flags}");
            continue;
        }
        assert!(expect_exit(2, folder, &last_part).contains("--exclude out"), "{flags}");
        expect_exit(0, folder, &format!("{run} --collect reference --out rest --exclude out"));
        let [first, rest] = ["out", "rest"].map(|out| ids(&folder.join(out)));
        assert!((&first | &rest).is_superset(&expected), "{flags}");
        // The collector's rejections are made again, but no function.
        assert!(["0", "10", "20", "30"].iter().all(|id| first.contains(*id) != rest.contains(*id)), "{flags}");
    }
}
