//! An output folder never mixes the files of two commands, and one bad record does not stop it.

use std::fs;

use dataset::output::{read_rejections, read_samples};
use records::reason::{Reason, StageName};
use serde_json::json;

use crate::process::{command, corpus, counts, crash, expect_exit, parts};

const RUN: &str = "run corpus.jsonl --writer builtin --mutants 10";

/// A folder with a finished run `out` of seven shards.
fn finished_run() -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    corpus(folder.path(), 14);
    expect_exit(0, folder.path(), &format!("{RUN} --shard-size 2 --validation 0.5 --out out"));
    folder
}

#[test]
fn a_killed_assemble_leaves_nothing_in_the_output_of_the_next() {
    let folder = finished_run();
    let folder = folder.path();
    expect_exit(0, folder, &format!("{RUN} --out one-shard"));
    for (case, next) in ["out --format jsonl", "one-shard"].into_iter().enumerate() {
        let (mixed, fresh) = (format!("mixed-{case}"), format!("fresh-{case}"));
        crash(folder, &format!("assemble out --out {mixed}"), "part.before_rename=6");
        expect_exit(0, folder, &format!("assemble {next} --out {mixed}"));
        expect_exit(0, folder, &format!("assemble {next} --out {fresh}"));
        assert!(parts(&folder.join(&mixed)) == parts(&folder.join(&fresh)), "{next}");
        let card = |out: &str| fs::read_to_string(folder.join(out).join("README.md")).expect("a card");
        assert_eq!(card(&mixed), card(&fresh));
    }
}

#[test]
fn the_folder_of_a_killed_command_is_refused_by_all_others() {
    let folder = finished_run();
    let folder = folder.path();
    let answer = |sample: records::Sample| format!("{}\n", json!({ "id": sample.id, "completion": sample.completion }));
    let answers: String = read_samples(&folder.join("out")).expect("samples").into_iter().map(answer).collect();
    fs::write(folder.join("answers.jsonl"), answers).expect("a file");
    let evaluations = crate::process::repository().join("tests/interface/evaluations");
    for file in ["test.jsonl", "completions.jsonl"] {
        fs::copy(evaluations.join(file), folder.join(file)).expect("a file");
    }
    let solve = "solve out --completions answers.jsonl --no-improve";
    let eval = "eval --data test.jsonl --completions completions.jsonl";
    // Each command, where it is killed, and settings that it must refuse afterwards.
    let commands = [
        (&*format!("{RUN} --shard-size 2"), "shard.done=2", &["--format jsonl", "--max-functions 2"][..]),
        ("assemble out", "part.renamed=2", &[]),
        (solve, "solve.part_done=1", &["--format jsonl", "--timeout 1"]),
        (eval, "journal.synced=1", &["--max-items 2", "--timeout 1"]),
    ];
    for (number, (killed, failpoint, other_settings)) in commands.into_iter().enumerate() {
        let out = format!("killed-{number}");
        crash(folder, &format!("{killed} --out {out}"), failpoint);
        let before = parts(&folder.join(&out));
        let others = commands.iter().map(|(line, ..)| line.to_string()).filter(|line| line != killed);
        for line in others.chain(other_settings.iter().map(|setting| format!("{killed} {setting}"))) {
            expect_exit(2, folder, &format!("{line} --out {out}"));
        }
        assert!(parts(&folder.join(&out)) == before, "{killed}");
        expect_exit(0, folder, &format!("{killed} --out {out}"));
    }
}

#[test]
fn a_panic_while_assembling_rejects_one_function() {
    let folder = finished_run();
    let folder = folder.path();
    let samples = read_samples(&folder.join("out")).expect("samples");
    let id = &samples[0].id;
    let panicking = |line: &str| {
        let output =
            command(folder, line).env("CASE2CODE_FAILPOINT", format!("panic:{id}=1")).output().expect("it starts");
        assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    };
    panicking(&format!("{RUN} --shard-size 2 --validation 0.5 --out run"));
    panicking("assemble out --out assembled");
    assert!(parts(&folder.join("run")) == parts(&folder.join("assembled")));
    assert_eq!(read_samples(&folder.join("run")).expect("samples"), samples[1..]);
    assert_eq!(counts(&folder.join("run"))["items"], 14);
    let rejections = read_rejections(&folder.join("run")).expect("rejections");
    let rejection = rejections.iter().find(|rejection| rejection.id == *id).expect("a rejection");
    assert_eq!((rejection.stage, rejection.reason), (StageName::Assemble, Reason::Poison));

    let shards = dataset::stages::outcome_parts(&folder.join("out")).expect("records").into_iter();
    let records = shards.flat_map(|(_, part)| zstd::decode_all(fs::File::open(part).expect("a file")).expect("zstd"));
    fs::write(folder.join("records.jsonl"), records.collect::<Vec<u8>>()).expect("a file");
    panicking("assemble records.jsonl --rejected rejected.jsonl");
    assert!(fs::read_to_string(folder.join("rejected.jsonl")).expect("a file").contains(&json!(rejection).to_string()));
}
