//! Tests what can be done with the saved records of a run: `assemble DIR --out DIR` and `show`.

use std::{path::Path, time::Duration};

use serde_json::json;

use crate::process::{Running, case2code, corpus, counts, parts, succeed, wait_until};

fn text(path: &Path) -> &str {
    path.to_str().expect("a plain path")
}

fn run(folder: &Path, name: &str, more: &[&str]) -> std::path::PathBuf {
    let (input, out) = (corpus(folder, 60), folder.join(name));
    let mut flags = vec!["run", text(&input), "--out", text(&out), "--writer", "builtin"];
    flags.extend(["--shard-size", "25", "--seed", "5"]);
    flags.extend(more);
    succeed(&flags);
    out
}

#[test]
fn saved_records_give_the_same_samples_again() {
    let folder = tempfile::tempdir().expect("a folder");
    let out = run(folder.path(), "out", &[]);
    let again = folder.path().join("again");
    succeed(&["assemble", text(&out), "--out", text(&again)]);
    assert_eq!(parts(&out).len(), 6);
    assert!(parts(&out) == parts(&again), "the bytes differ");
    assert_eq!(counts(&out), counts(&again));
    let twice = succeed(&["assemble", text(&out), "--out", text(&again)]);
    assert!(String::from_utf8_lossy(&twice.stderr).contains("complete already"));

    let other = folder.path().join("other");
    let flags = ["--task", "induction,deduction", "--renderings", "2", "--skip-filters", "constant_output"];
    succeed(&[&["assemble", text(&out), "--out", text(&other)], flags.as_slice()].concat());
    let (before, after) = (counts(&out), counts(&other));
    assert_eq!((&before["items"], &before["accepted"]), (&after["items"], &after["accepted"]));
    assert!(after["samples"].as_u64() > before["samples"].as_u64().map(|samples| 2 * samples), "{after}");
    let refused = case2code(&["assemble", text(&out), "--out", text(&other)]);
    let error = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(refused.status.code() == Some(2) && error.contains("renderings"), "{error}");
}

/// This also holds for the sink, which writes shards with the same code.
#[test]
fn a_shard_may_be_larger_than_the_memory() {
    const RECORDS: usize = 256;
    const RECORD_BYTES: usize = 1 << 20;
    let folder = tempfile::tempdir().expect("a folder");
    let (from, to) = (folder.path().join("from"), folder.path().join("to"));
    let outcomes = from.join("stages/outcomes");
    std::fs::create_dir_all(&outcomes).expect("a folder");
    std::fs::write(from.join("run.json"), r#"{"identity": {}}"#).expect("a file");
    let record = json!({
        "function": {"id": "f", "name": "f", "parameters": [], "code": "def f():\n    return 1\n", "context": "", "meta": {}},
        "generation": {
            "model": "", "prompt": "", "prompt_sha256": "", "temperature": 0.0, "top_p": 1.0, "seed": null,
            "prompt_tokens": 0, "completion_tokens": 0, "finish_reason": "", "completion": "x".repeat(RECORD_BYTES),
            "method": "plain",
        },
        "executions": [], "stable": null, "sandbox": {"backend": "", "python": "", "image_digest": null},
    });
    let compressed = zstd::encode_all(format!("{record}\n").as_bytes(), 1).expect("zstd");
    // Concatenated zstd files are a valid zstd file.
    std::fs::write(outcomes.join("part-00000.jsonl.zst"), compressed.repeat(RECORDS)).expect("a file");

    let mut assemble = Running::start("case2code", &["assemble", text(&from), "--out", text(&to)]);
    let (mut peak_kib, mut ended) = (0, None);
    wait_until("it ends", Duration::from_secs(300), || {
        let status = std::fs::read_to_string(format!("/proc/{}/status", assemble.0.id())).unwrap_or_default();
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB"));
        peak_kib = peak.map_or(peak_kib, |peak| peak.parse().expect("a number"));
        ended = assemble.0.try_wait().expect("a child of ours");
        ended.is_some()
    });
    assert!(ended.is_some_and(|status| status.success()));
    assert_eq!(counts(&to)["rejected"], RECORDS);
    assert!((1..RECORDS * RECORD_BYTES / 1024).contains(&peak_kib), "{peak_kib} KiB for a shard of {RECORDS} MiB");
}

#[test]
fn saved_records_can_be_used_with_the_filters() {
    let folder = tempfile::tempdir().expect("a folder");
    let out = run(folder.path(), "out", &["--format", "jsonl"]);
    let packed = std::fs::File::open(out.join("stages/outcomes/part-00000.jsonl.zst")).expect("a file");
    let saved = zstd::decode_all(packed).expect("zstd");
    assert_eq!(String::from_utf8_lossy(&saved).lines().count(), 18, "there must be one line per function");
    let outcomes = folder.path().join("outcomes.jsonl");
    std::fs::write(&outcomes, saved).expect("a file");

    let rejected = folder.path().join("rejected.jsonl");
    let seed = ["--seed", "5", "--rejected", text(&rejected)];
    let samples = succeed(&[&["assemble", text(&outcomes)], seed.as_slice()].concat()).stdout;
    assert!(samples == parts(&out)["data/part-00000.jsonl"]);
    let all = String::from_utf8_lossy(&parts(&out)["rejected/part-00000.jsonl"]).into_owned();
    let of_functions = all.lines().filter(|line| !line.contains(r#""stage":"collect""#));
    assert!(std::fs::read_to_string(&rejected).expect("a file").lines().eq(of_functions));
}

#[test]
fn show_prints_all_stages_of_an_item() {
    let folder = tempfile::tempdir().expect("a folder");
    let out = run(folder.path(), "out", &["--task", "induction,abduction"]);
    for (id, expected) in [
        ("row-1", ["--- function\ndef f1(a, b):", "--- inputs: builtin", "--- outcomes: Python", "--- prompt"]),
        ("row-0/abduction/0", ["--- function\ndef f0(text):", "lines ", "-> ", "row-0/abduction/0: "]),
        ("row-3", ["rejected by collect", "undefined_global", "undefined_3", "def f3"]),
    ] {
        let shown = String::from_utf8(succeed(&["show", text(&out), id]).stdout).expect("UTF-8");
        for part in expected {
            assert!(shown.contains(part), "`{part}` is not in:\n{shown}");
        }
    }
}
