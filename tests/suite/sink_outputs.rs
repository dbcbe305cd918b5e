//! What the command `sink` has stored opens whole, and `run --fleet` finishes it. `releases/record-sink` made the archive.

use std::{collections::BTreeSet, fs, path::Path, process::Command};

use dataset::output::{read_rejections, read_samples};
use serde_json::{Value, json};

use crate::{
    process::{command, counts, expect_exit, repository},
    standing::Fleet,
};

const RUN: &str = "run corpus --fleet --writer builtin --shard-size 3";

fn unpacked() -> Fleet {
    let fleet = Fleet::with_functions(0);
    let _ = fs::remove_dir_all(fleet.scene.path().join("corpus"));
    let archive = repository().join("tests/releases/c9f0b18-sink.tar.gz");
    assert!(
        Command::new("tar").arg("-xf").arg(archive).current_dir(fleet.scene.path()).status().expect("tar").success()
    );
    fleet
}

/// The ids in an output folder. Fails if one occurs twice.
fn ids(out: &Path) -> BTreeSet<String> {
    let samples = read_samples(out).expect("samples").into_iter().map(|sample| sample.id);
    let rejections = read_rejections(out).expect("rejections").into_iter().map(|rejection| rejection.id);
    let all: Vec<String> = samples.chain(rejections).collect();

    let ids = BTreeSet::from_iter(all.iter().cloned());
    assert_eq!(ids.len(), all.len(), "an id occurs twice");
    ids
}

fn read_json(file: &Path) -> Value {
    serde_json::from_slice(&fs::read(file).expect("a file")).expect("JSON")
}

/// Counts the items of a stopped sink that are in a written shard or in a journal.
fn saved_outcomes(folder: &Path) -> u64 {
    let lines_of = |path: &Path| -> Vec<Value> {
        let text = fs::read_to_string(path).unwrap_or_default();
        text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
    };
    let events = lines_of(&folder.join(".state/run.jsonl"));
    let outcomes_of = |shard: u64| match events.iter().find(|event| event["done"]["shard"] == shard) {
        Some(event) => event["done"]["items"].as_u64().expect("a count"),
        None => lines_of(&folder.join(format!(".state/journal-{shard:05}.jsonl"))).len() as u64,
    };
    (0..20).map(outcomes_of).sum()
}

#[test]
fn the_finished_output_of_a_sink_opens_whole() {
    let fleet = unpacked();
    let folder = fleet.scene.path();

    assert!(fleet.expect_exit(0, &format!("{RUN} --out finished")).contains("complete already"));
    for line in ["show finished", "report finished", "status finished", "assemble finished --out again"] {
        expect_exit(0, folder, line);
    }
    assert_eq!(ids(&folder.join("again")), ids(&folder.join("finished")));
    let workers = |out: &str| read_json(&folder.join(out).join("run.json"))["workers"].take();
    assert!(workers("finished")[0]["functions"].as_u64() > Some(0));
    assert_eq!(workers("again"), workers("finished"));
}

#[test]
fn a_fleet_finishes_the_run_of_a_stopped_sink() {
    let fleet = unpacked();
    let _workers = ["worker-llm", "worker-exec"].map(|name| fleet.worker(name, ""));
    let out = fleet.scene.path().join("stopped");
    let (samples_before, outcomes_before) = (read_samples(&out).expect("samples"), saved_outcomes(&out));

    assert!(fleet.expect_exit(2, &format!("{RUN} --out stopped --renderings 2")).contains("renderings (was 1"));
    // `submit` had the size of the shards, and only the workers knew the writer.
    let said = fleet.expect_exit(0, "run corpus --fleet --out stopped --run stopped");
    assert!(said.contains("--shard-size=3") && said.contains("--writer=builtin"), "{said}");

    assert_eq!(ids(&out), ids(&fleet.scene.path().join("finished")));
    let samples = read_samples(&out).expect("samples");
    assert!(!samples_before.is_empty() && samples_before.iter().all(|sample| samples.contains(sample)));
    let run = read_json(&out.join("run.json"));
    assert_eq!(run["last_process"]["outcomes_resumed"], outcomes_before);
    assert_eq!(run["versions"], json!(["0.11.0", env!("CARGO_PKG_VERSION")]));
}

#[test]
fn a_fleet_finishes_the_parts_of_stopped_sinks() {
    let fleet = unpacked();
    let _workers = ["worker-llm", "worker-exec"].map(|name| fleet.worker(name, ""));
    let folder = fleet.scene.path();

    for (name, flags) in [("divided", ""), ("shared", "--shared-index index")] {
        let outcomes_before = saved_outcomes(&folder.join(format!("work-{name}/{name}.part-1-of-3")));
        let places =
            |part: u32| format!("--out {name} --run {name} --work-dir work-{name} --parts 3 --part {part} {flags}");
        let status = command(folder, &format!("status {name}")).output().expect("it starts");
        assert!(String::from_utf8_lossy(&status.stdout).contains("missing parts: 1,2"), "{status:?}");

        // A part that no sink has begun needs the settings of the others, and the stopped part has its own.
        let without_size = RUN.replace("--shard-size 3", "");
        assert!(fleet.expect_exit(2, &format!("{without_size} {}", places(2))).contains("shard_size (was 3"));
        fleet.expect_exit(0, &format!("{RUN} {}", places(2)));
        fleet.expect_exit(0, &format!("{without_size} {}", places(1)));
        fleet.expect_exit(0, &format!("{RUN} {}", places(0)));

        let out = folder.join(name);
        assert_eq!(ids(&out), ids(&folder.join("finished")), "{name}");
        assert_eq!(counts(&out)["items"], counts(&folder.join("finished"))["items"], "{name}");
        let resumed = read_json(&out.join("parts/1.json"))["last_process"]["outcomes_resumed"].take();
        assert_eq!(resumed, outcomes_before, "{name}: outcomes in the sink's work folder were made again");
    }
}
