//! Runs in parts: each `submit` collects everything, or with `--shared-index` only its own files.

use std::{fs, time::Duration};

use crate::{
    broker::Broker,
    process::{Running, case2code, command, corpus, counts, crash, expect_exit, parts, succeed, wait_until},
};

const DEADLINE: Duration = Duration::from_secs(900);

#[test]
fn three_parts_write_the_same_bytes_as_one() {
    let (broker, folder) = (Broker::shared(), tempfile::tempdir().expect("a folder"));
    let text = |name: &str| folder.path().join(name).display().to_string();
    let rows = fs::read_to_string(corpus(folder.path(), 56)).expect("a corpus");
    // The duplicates are in other parts than their originals.
    fs::write(text("corpus.jsonl"), rows.repeat(2)).expect("a corpus");
    let (input, alone, out, work, url) = (text("corpus.jsonl"), text("alone"), text("out"), text("work"), broker.url());
    let collect = [&input, "--shard-size", "10", "--validation", "0.4", "--near-duplicates", "0.9"];
    succeed(&[&["run", "--out", &alone, "--writer", "builtin"][..], &collect].concat());

    let run = ["--run", "split", "--parts", "3", "--amqp-url", &url];
    assert_eq!(case2code(&[&["sink", "--out", &out][..], &run].concat()).status.code(), Some(2), "no --part");
    let _writer = Running::start("worker-llm", &[&["--writer", "builtin"][..], &run].concat());
    let _executor = Running::start("worker-exec", &[&["--sandbox", testing::sandbox()][..], &run].concat());
    for part in ["2", "0", "1"] {
        assert!(!folder.path().join("out/run.json").exists(), "the run is complete without part {part}");
        succeed(&[&["submit", "--part", part, "--state", &text(part)][..], &collect, &run].concat());
        let sink = [&["sink", "--part", part, "--out", &out, "--work-dir", &work][..], &run].concat();
        if part == "1" {
            // The last part notices that a file of a finished one is lost.
            let (file, moved) = (text("out/stages/outcomes/part-00002.jsonl.zst"), text("moved"));
            fs::rename(&file, &moved).expect("a file of part 2");
            assert_eq!(Running::start("case2code", &sink).wait(DEADLINE), Some(3));
            assert!(!folder.path().join("out/run.json").exists());
            fs::rename(moved, file).expect("a file");
        }
        assert_eq!(Running::start("case2code", &sink).wait(DEADLINE), Some(0));
    }
    assert!(parts(alone.as_ref()) == parts(out.as_ref()), "{}", counts(out.as_ref()));
    assert_eq!(counts(alone.as_ref()), counts(out.as_ref()));
    assert!(counts(out.as_ref())["rejected_by_reason"]["duplicate"].as_u64() >= Some(40));
    assert!(fs::read_to_string(text("out/README.md")).expect("a card").contains("validation/*"));
    let status = succeed(&[&["status", "--json"][..], &run].concat());
    let status: Vec<serde_json::Value> = serde_json::from_slice(&status.stdout).expect("JSON");
    assert_eq!(status.iter().map(|part| &part["sink"]["outcomes"]).collect::<Vec<_>>(), [40, 40, 32]);
}

#[test]
fn parts_with_a_shared_index_divide_the_files_and_pay_for_no_duplicate() {
    let (broker, temporary) = (Broker::shared(), tempfile::tempdir().expect("a folder"));
    let (folder, url) = (temporary.path(), broker.url());
    let rows = fs::read_to_string(corpus(folder, 14)).expect("a corpus");
    // The second file repeats half of the first, so the part in the middle has no file.
    let half: String = rows.split_inclusive('\n').take(7).collect();
    fs::write(folder.join("a.jsonl"), format!("{half}{}", " ".repeat(rows.len()))).expect("a corpus");
    fs::write(folder.join("b.jsonl"), format!("{rows}{}", " ".repeat(half.len()))).expect("a corpus");
    let collect = "a.jsonl b.jsonl --shard-size 4";
    expect_exit(0, folder, &format!("run {collect} --out alone --writer builtin"));

    let run = format!("--run divided --parts 3 --amqp-url {url}");
    let submit = |part| format!("submit {collect} {run} --part {part} --state {part} --shared-index shared");
    let start = |line: String| Running(command(folder, &line).spawn().expect("it starts"));
    crash(folder, &submit(2), "division.segment_sent=1");
    let refusal = expect_exit(2, folder, &submit(2).replace("--shared-index shared", ""));
    assert!(refusal.contains("was begun with --shared-index"), "{refusal}");
    let mut processes = vec![start(submit(2)), start(submit(0))];
    wait_until("status names the missing part", DEADLINE, || {
        let status = command(folder, &format!("status {run} --part 0")).output().expect("it starts");
        String::from_utf8_lossy(&status.stdout).contains("compared their files: part 1.")
    });
    processes.push(start(submit(1)));
    let flags: Vec<&str> = run.split(' ').collect();
    let _writer = Running::start("worker-llm", &[&["--writer", "builtin"][..], &flags].concat());
    let _executor = Running::start("worker-exec", &[&["--sandbox", testing::sandbox()][..], &flags].concat());
    processes.extend((0..3).map(|part| start(format!("sink {run} --part {part} --out out --work-dir work"))));
    processes.iter_mut().for_each(|process| assert_eq!(process.wait(DEADLINE), Some(0)));
    let (alone, divided) = (counts(&folder.join("alone")), counts(&folder.join("out")));
    for name in ["items", "rejected_by_stage", "rejected_by_reason", "samples"] {
        assert_eq!(alone[name], divided[name], "{name}");
    }
    assert_eq!(divided["rejected_by_reason"]["duplicate"], 5);
}
