//! An evaluation with a fleet writes the same bytes as one in a single process, even if processes die.

use std::{
    fs,
    path::Path,
    time::{Duration, Instant},
};

use serde_json::{Value, json};

use crate::{
    broker::Broker,
    process::{Running, case2code, program, repository, succeed, use_fast_timers, wait_until},
};

const DEADLINE: Duration = Duration::from_secs(900);
const SANDBOX: [&str; 4] = ["--timeout", "0.5", "--memory-limit", "256"];

/// Writes the cases in `crates/evaluate/tests/cases/` as one test set with completions. Some of the programs end their
/// process or never end.
fn test_set(folder: &Path) -> [String; 2] {
    let mut cases: Vec<_> = fs::read_dir(repository().join("crates/evaluate/tests/cases"))
        .expect("cases")
        .map(|entry| entry.expect("a case").path())
        .filter(|path| path.is_dir())
        .collect();
    cases.sort();
    let (mut items, mut completions) = (String::new(), String::new());
    for case in &cases {
        let id = case.file_name().expect("a name").to_string_lossy();
        let text = fs::read_to_string(case.join("item.json")).expect("an item");
        let mut item: Value = serde_json::from_str(&text).expect("JSON");
        item["id"] = id.clone().into();
        items += &format!("{item}\n");
        let mut answers: Vec<_> = fs::read_dir(case)
            .expect("a case")
            .map(|entry| entry.expect("a file").path())
            .filter(|path| path.extension().is_some_and(|extension| extension == "txt"))
            .collect();
        answers.sort();
        for path in answers {
            let text = fs::read_to_string(path).expect("a completion");
            completions += &format!("{}\n", json!({ "gen_answer_id": id, "completions": text }));
        }
    }
    write(folder, &items, &completions)
}

fn write(folder: &Path, items: &str, completions: &str) -> [String; 2] {
    [("test.jsonl", items), ("completions.jsonl", completions)].map(|(name, text)| {
        let path = folder.join(name);
        fs::write(&path, text).expect("a file");
        path.display().to_string()
    })
}

fn judged_items(out: &str) -> usize {
    let journal = fs::read(Path::new(out).join(".state/items.jsonl")).unwrap_or_default();
    journal.iter().filter(|byte| **byte == b'\n').count()
}

#[test]
fn a_fleet_gives_the_same_verdicts_as_one_process() {
    let broker = Broker::shared();
    let folder = tempfile::tempdir().expect("a folder");
    let text = |name: &str| folder.path().join(name).display().to_string();
    let [data, completions] = test_set(folder.path());
    let (alone, fleet, other, url) = (text("alone"), text("fleet"), text("other"), broker.url());
    let what = ["eval", "--data", &data, "--completions", &completions];
    succeed(&[&what[..], &SANDBOX, &["--out", &alone]].concat());

    let run = ["--run", "eval", "--amqp-url", &url];
    let by_fleet = [&what[..], &run, &["--out", &fleet]].concat();

    // The evaluation starts before there is any worker.
    let mut eval = Running::start("case2code", &by_fleet);
    let worker = [&SANDBOX[..], &["--slots", "1", "--amqp-url", &url]].concat();
    let mut first = Running::start("worker-exec", &worker);
    wait_until("the first verdicts", DEADLINE, || judged_items(&fleet) > 0);
    first.0.kill().expect("it runs");
    eval.0.kill().expect("it runs");
    eval.0.wait().expect("it ends");
    let unfinished = judged_items(&fleet);
    assert!(unfinished < test_items(&data), "the evaluation was already finished when it was killed");

    // Another evaluation uses the same workers at the same time.
    let mut beside =
        Running::start("case2code", &[&what[..], &run, &["--out", &other, "--programs-in-flight=2"]].concat());
    let mut eval = Running::start("case2code", &by_fleet);
    let second = Running::start("worker-exec", &worker);
    assert_eq!(eval.wait(DEADLINE), Some(0));
    check_same(&alone, &fleet);
    assert_eq!(beside.wait(DEADLINE), Some(0));
    // The killed evaluation may still count as a user of the queues. If not, they are gone.
    let dead = case2code(&[&["dead"][..], &run].concat());
    assert_eq!(String::from_utf8_lossy(&dead.stdout), "", "there are dead letters");
    drop(second);
}

/// With the queues, the requests and the way back for replies are gone. The evaluation notices only after a while.
#[test]
#[ignore = "long: make test-all runs it"]
fn an_evaluation_goes_on_after_its_queues_were_deleted() {
    let broker = Broker::shared();
    let folder = tempfile::tempdir().expect("a folder");
    let text = |name: &str| folder.path().join(name).display().to_string();
    let [data, completions] = test_set(folder.path());
    let (alone, fleet, url) = (text("alone"), text("fleet"), broker.url());
    let what = ["eval", "--data", &data, "--completions", &completions];
    succeed(&[&what[..], &SANDBOX, &["--out", &alone]].concat());

    let run = ["--run", "eval-purged", "--amqp-url", &url];
    let mut eval = Running::start("case2code", &[&what[..], &run, &["--out", &fleet]].concat());
    let worker = Running::start("worker-exec", &[&SANDBOX[..], &["--slots", "1", "--amqp-url", &url]].concat());
    wait_until("the first verdicts", DEADLINE, || judged_items(&fleet) > 0);
    worker.signal(libc::SIGSTOP);
    succeed(&[&["purge", "--yes", "--force"][..], &run].concat());
    worker.signal(libc::SIGCONT);
    assert_eq!(eval.wait(DEADLINE), Some(0));
    check_same(&alone, &fleet);
}

/// Checks that two evaluations wrote the same files.
fn check_same(alone: &str, fleet: &str) {
    for file in ["verdicts.jsonl", "summary.json", "report.html"] {
        let [one, many] = [alone, fleet].map(|out| fs::read(Path::new(out).join(file)).expect("a file"));
        assert!(one == many, "{file} of the fleet differs");
    }
}

fn test_items(data: &str) -> usize {
    fs::read_to_string(data).expect("the test set").lines().count()
}

#[test]
fn a_program_that_crashes_workers_is_wrong_and_does_not_affect_others() {
    use_fast_timers();
    let broker = Broker::shared();
    let folder = tempfile::tempdir().expect("a folder");
    let item = json!({
        "id": "double", "prompt": "", "func_name": "double", "code": "def double(x):\n    return x * 2\n",
        "example_str": "examples = [{'x': 1}, {'x': 2}]\n", "choosed_example_idx": [0],
        "example_outputs": [{ "return": "\"2\"" }, { "return": "\"4\"" }],
    });
    let answer = |body: &str| {
        let text = format!("def double(x):\n    {body}\n");
        format!("{}\n", json!({ "gen_answer_id": "double", "completions": text }))
    };
    let answers = answer("return x * 2") + &answer("return 'crash the worker'") + &answer("return x + x");
    let [data, completions] = write(folder.path(), &format!("{item}\n"), &answers);
    let (out, url) = (folder.path().join("out"), broker.url());
    let run = ["--run", "crash", "--amqp-url", &url];
    let files = ["eval", "--data", &data, "--completions", &completions, "--out", out.to_str().expect("a plain path")];
    let mut eval = Running::start("case2code", &[&files[..], &run].concat());
    let begun = Instant::now();
    let code = loop {
        // A worker that has died is started again, as Kubernetes would do.
        let mut worker = program("worker-exec");
        worker.args(["--amqp-url", &url]).env("CASE2CODE_FAILPOINT", "deliver:crash the worker=1");
        let mut worker = Running(worker.spawn().expect("it starts"));
        let ended = loop {
            assert!(begun.elapsed() < DEADLINE, "the evaluation does not end");
            if let Some(status) = eval.0.try_wait().expect("a child of ours") {
                break Some(status.code());
            }
            if worker.0.try_wait().expect("a child of ours").is_some() {
                break None;
            }
            std::thread::sleep(Duration::from_millis(20));
        };
        if let Some(code) = ended {
            break code;
        }
    };
    assert_eq!(code, Some(0));
    let verdicts = fs::read_to_string(out.join("verdicts.jsonl")).expect("verdicts");
    let rows: Vec<Value> = verdicts.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    let verdicts: Vec<_> = rows.iter().map(|row| (row["raw"].as_str(), row["clean"].as_str())).collect();
    let right = (Some("correct"), Some("correct"));
    assert_eq!(verdicts, [right, (Some("no_output"), Some("wrong")), right]);
    assert!(rows[1]["problem"].as_str().is_some_and(|problem| problem.contains("every attempt")), "{}", rows[1]);

    // The same command tries the program again, because the failures may have been bad luck.
    let worker = Running::start("worker-exec", &["--amqp-url", &url]);
    let again = succeed(&[&files[..], &run].concat());
    drop(worker);
    let stdout = String::from_utf8_lossy(&again.stdout).into_owned();
    let verdicts = fs::read_to_string(out.join("verdicts.jsonl")).expect("verdicts");
    assert!(!verdicts.contains("every attempt"), "{stdout}{verdicts}");
}
