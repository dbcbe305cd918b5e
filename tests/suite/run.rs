//! Tests `case2code run` and the filters as processes, with the builtin writer.

use std::{path::Path, time::Duration};

use crate::process::{Running, case2code, corpus, counts, journaled_outcomes, parts, program, succeed, wait_until};

const DEADLINE: Duration = Duration::from_secs(900);

fn run_flags<'a>(input: &'a Path, out: &'a Path, more: &[&'a str]) -> Vec<&'a str> {
    let text = |path: &'a Path| path.to_str().expect("a plain path");
    let mut flags = vec!["run", text(input), "--out", text(out), "--writer", "builtin"];
    flags.extend(["--format", "jsonl", "--shard-size", "40"]);
    flags.extend(more);
    flags
}

#[test]
fn every_item_is_accounted_for() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, out) = (corpus(folder.path(), 210), folder.path().join("out"));
    succeed(&run_flags(&input, &out, &[]));
    let counts = counts(&out);
    assert_eq!(counts["items"], 210);
    let sum = counts["accepted"].as_u64().expect("a number") + counts["rejected"].as_u64().expect("a number");
    assert_eq!(sum, 210, "{counts}");
    assert_eq!(counts["rejected_by_reason"]["no_return"], 30);
    assert_eq!(counts["rejected_by_reason"]["undefined_global"], 30);
    assert!(counts["accepted"].as_u64() > Some(60), "{counts}");
    assert!(!out.join(".state").exists(), "the state of a finished run must be deleted");
    let again = succeed(&run_flags(&input, &out, &[]));
    assert!(String::from_utf8_lossy(&again.stderr).contains("complete already"));
}

#[test]
fn an_output_folder_inside_the_input_folder_is_not_read() {
    for pattern in ["", "*"] {
        let folder = tempfile::tempdir().expect("a folder");
        corpus(folder.path(), 20);
        let (input, out) = (folder.path().join(pattern), folder.path().join("out"));
        let flags = run_flags(&input, &out, &["--slots", "1"]);
        let mut run = Running::start("case2code", &flags);
        wait_until("outcomes on disk", DEADLINE, || journaled_outcomes(&out) > 0 || out.join("run.json").exists());
        run.0.kill().expect("a child of ours");
        run.0.wait().expect("it ends");
        succeed(&flags);
        assert_eq!(counts(&out)["items"], 20);
        assert!(String::from_utf8_lossy(&succeed(&flags).stderr).contains("complete already"));
    }
}

/// If an input file disappears, the run fails, but it must first save what is in flight.
#[test]
fn a_run_saves_what_is_in_flight_when_its_input_disappears() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, out) = (folder.path().join("input"), folder.path().join("out"));
    std::fs::create_dir(&input).expect("a folder");
    // More files than the collector reads ahead. Most are rejected at once. `--collect broad` would read all
    // of them first, for their calls.
    for k in 0..5000 {
        let code = if k < 100 { format!("def f(a):\n    return a + {k}\n") } else { format!("def f(a):\n    {k}\n") };
        std::fs::write(input.join(format!("{k:04}.py")), code).expect("a file");
    }
    let mut run = Running::start("case2code", &run_flags(&input, &out, &["--slots", "1", "--collect", "closure"]));
    let begun = || std::fs::metadata(out.join(".state/run.jsonl")).is_ok_and(|file| file.len() > 0);
    wait_until("the run has begun", DEADLINE, begun);
    std::fs::remove_file(input.join("4999.py")).expect("it is there");
    assert_eq!(run.wait(DEADLINE), Some(3));
    assert!(journaled_outcomes(&out) + parts(&out).len() > 0);
}

#[test]
fn a_killed_run_can_be_resumed_to_the_same_bytes() {
    let folder = tempfile::tempdir().expect("a folder");
    let input = corpus(folder.path(), 210);
    let (undisturbed, killed) = (folder.path().join("undisturbed"), folder.path().join("killed"));
    succeed(&run_flags(&input, &undisturbed, &["--slots", "8"]));
    for at_least in [1, 20] {
        let mut run = Running::start("case2code", &run_flags(&input, &killed, &["--slots", "1"]));
        wait_until("outcomes on disk", DEADLINE, || {
            journaled_outcomes(&killed) >= at_least || killed.join("run.json").exists()
        });
        run.0.kill().expect("it runs");
        run.0.wait().expect("it ends");
    }
    // A power cut may leave an incomplete line.
    let journal = std::fs::read_dir(killed.join(".state")).expect("state").flatten().map(|entry| entry.path());
    if let Some(journal) = journal.into_iter().find(|path| path.to_string_lossy().contains("journal-")) {
        let mut bytes = std::fs::read(&journal).expect("a journal");
        bytes.extend_from_slice(br#"{"index":3,"type":"exec"#);
        std::fs::write(&journal, bytes).expect("a journal");
    }
    succeed(&run_flags(&input, &killed, &["--slots", "2"]));
    assert_eq!(parts(&undisturbed).len(), 12);
    assert!(parts(&undisturbed) == parts(&killed), "the bytes differ");
}

#[test]
fn a_run_stopped_by_a_signal_can_be_resumed() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, out) = (corpus(folder.path(), 210), folder.path().join("out"));
    let mut run = Running::start("case2code", &run_flags(&input, &out, &["--slots", "1"]));
    wait_until("outcomes on disk", DEADLINE, || journaled_outcomes(&out) > 0);
    run.terminate();
    assert_eq!(run.wait(Duration::from_secs(300)), Some(130));
    succeed(&run_flags(&input, &out, &[]));
    assert_eq!(counts(&out)["items"], 210);
}

#[test]
fn a_folder_with_another_run_is_refused_with_the_difference() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, out) = (corpus(folder.path(), 20), folder.path().join("out"));
    succeed(&run_flags(&input, &out, &[]));
    let other = case2code(&run_flags(&input, &out, &["--seed", "9"]));
    let error = String::from_utf8_lossy(&other.stderr).into_owned();
    assert_eq!(other.status.code(), Some(2), "{error}");
    assert!(error.contains("seed (was 0, is 9)"), "{error}");
}

/// clap checks only flags. Values from the environment must be checked as well.
#[test]
fn a_shard_size_of_zero_in_the_environment_is_refused() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, out) = (corpus(folder.path(), 2), folder.path().join("out"));
    for dry in [&[][..], &["--dry-run"]] {
        let mut run = program("case2code");
        run.arg("run").arg(&input).arg("--out").arg(&out).args(["--writer", "builtin"]).args(dry);
        let output = run.env("CASE2CODE_SHARD_SIZE", "0").output().expect("it starts");
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.code() == Some(2) && error.contains("--shard-size"), "{dry:?}: {error}");
    }
}

#[test]
fn the_stages_as_filters_give_the_same_samples_as_a_run() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, out) = (corpus(folder.path(), 70), folder.path().join("out"));
    succeed(&run_flags(&input, &out, &[]));
    let step = |name: &str| folder.path().join(name).to_str().expect("a plain path").to_owned();
    let write = |name: &str, output: std::process::Output| {
        std::fs::write(step(name), output.stdout).expect("a file");
    };
    write("functions", succeed(&["collect", input.to_str().expect("plain")]));
    write("inputs", succeed(&["write-inputs", "--writer", "builtin", &step("functions")]));
    write("outcomes", succeed(&["execute", &step("inputs")]));
    let samples = succeed(&["assemble", &step("outcomes")]).stdout;
    let run: Vec<u8> =
        parts(&out).into_iter().filter(|(name, _)| name.starts_with("data/")).flat_map(|(_, b)| b).collect();
    assert!(samples == run, "the filters and the run gave different samples");
    assert!(!run.is_empty());
}

#[test]
fn errors_name_the_setting_and_have_the_right_exit_code() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, out) = (corpus(folder.path(), 5), folder.path().join("out"));
    let (input, out) = (input.to_str().expect("plain"), out.to_str().expect("plain"));
    let cases: &[(&[&str], i32, &str)] = &[
        (&["run", "/nowhere.jsonl", "--out", out, "--writer", "builtin"], 3, "/nowhere.jsonl"),
        (&["run", input, "--out", out, "--writer", "builtin", "--python", "/no/python"], 3, "--python"),
        (
            &["run", input, "--out", out, "--fleet", "--amqp-url", "amqp://127.0.0.1:1", "--startup-wait", "1"],
            3,
            "AMQP_URL",
        ),
        (&["run", input, "--out", out, "--fleet", "--run", "amq.x"], 2, "--run"),
        (&["purge"], 2, "--run"),
        (&["run", input, "--out", out, "--writer", "builtin", "--shown", "0"], 2, "--shown"),
        (&["run", input, "--out", "examples", "--writer", "builtin"], 2, "--out"),
        (&["run", input, "--out", out, "--max-cost", "1"], 2, "--price"),
        (&["run", input, "--out", out, "--price", "1"], 2, "--price"),
        (&["show", "/nowhere"], 3, "/nowhere"),
        (&["run", input], 2, "--out"),
        (&["run", input, "--out", out, "--config", "/nowhere.toml"], 2, "/nowhere.toml"),
    ];
    for (arguments, code, setting) in cases {
        let output = case2code(arguments);
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(*code), "{arguments:?}: {error}");
        assert!(error.contains(setting), "{arguments:?} should name {setting}: {error}");
    }
}

#[test]
fn a_removed_command_names_its_replacement_in_one_line() {
    for line in ["submit corpus --run demo", "--config none.toml sink --out out", "help sink"] {
        let output = case2code(&Vec::from_iter(line.split(' ')));
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{line}: {error}");
        assert!(error.contains("run INPUT --out OUT --fleet") && error.lines().count() == 1, "{line}: {error}");
    }

    let error = case2code(&["show", "sink"]).stderr;
    assert!(!String::from_utf8_lossy(&error).contains("replaces"), "a folder may have the name of a removed command");
}
