//! The mistakes of a fleet's operator, and how the fleet reports them.

use std::{
    fs::{self, File},
    time::Duration,
};

use serde_json::{Value, json};

use crate::{
    broker::{Broker, free_port},
    process::{Running, corpus, journaled_outcomes, program, wait_until},
};

const DEADLINE: Duration = Duration::from_secs(180);
const WRITER: &str = "worker-llm --writer builtin";
const EXECUTOR: &str = "worker-exec --slots 1";

struct Fleet {
    broker: Broker,
    folder: tempfile::TempDir,
    run: &'static str,
}

struct Process {
    running: Running,
    log: tempfile::NamedTempFile,
    address: String,
}

impl Fleet {
    fn new(run: &'static str, functions: usize) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        corpus(folder.path(), functions);
        Self { broker: Broker::shared(), folder, run }
    }

    fn command(&self, line: &str) -> std::process::Command {
        let mut words = line.split_whitespace().peekable();
        let mut command = program(words.next_if(|word| word.starts_with("worker")).unwrap_or("case2code"));
        command.args(words).args(["--run", self.run, "--amqp-url", &self.broker.url()]).current_dir(self.folder.path());
        command
    }

    fn start(&self, line: &str) -> Process {
        let (log, address) = (tempfile::NamedTempFile::new().expect("a file"), format!("127.0.0.1:{}", free_port()));
        let mut command = self.command(line);
        command.args(["--metrics-addr", &address]).stderr(File::create(&log).expect("a file"));
        Process { running: Running(command.spawn().expect("it starts")), log, address }
    }

    /// Returns the log.
    fn expect_exit(&self, code: i32, line: &str) -> String {
        self.start(line).expect_exit(code)
    }

    fn status(&self, flags: &str) -> String {
        String::from_utf8_lossy(&self.command(&format!("status {flags}")).output().expect("it starts").stdout)
            .into_owned()
    }

    fn expect_status(&self, flags: &str, text: &str) {
        wait_until(&format!("the status says: {text}"), DEADLINE, || self.status(flags).contains(text));
    }

    fn manifest(&self, out: &str) -> Value {
        serde_json::from_slice(&fs::read(self.folder.path().join(out).join("run.json")).expect("run.json"))
            .expect("JSON")
    }
}

impl Process {
    fn log(&self) -> String {
        fs::read_to_string(&self.log).expect("a log")
    }

    fn expect_log(&self, text: &str) {
        wait_until(&format!("the log says: {text}"), DEADLINE, || self.log().contains(text));
    }

    fn get(&self, path: &str) -> String {
        crate::process::page(&self.address, path)
    }

    fn expect_page(&self, path: &str, text: &str) {
        wait_until(&format!("{path} says: {text}"), DEADLINE, || self.get(path).contains(text));
    }

    fn expect_exit(mut self, code: i32) -> String {
        assert_eq!(self.running.wait(DEADLINE), Some(code), "{}", self.log());
        self.log()
    }
}

#[test]
fn a_worker_with_other_settings_is_named_and_counted() {
    let fleet = Fleet::new("differ", 70);
    let (sink, first) = (fleet.start("sink --out out"), fleet.start(EXECUTOR));
    first.expect_log("working");
    let second = fleet.start(&format!("{EXECUTOR} --mutants 0 --timeout 1"));
    second.expect_log("mutants is 0, but 100");
    fleet.expect_status("", &format!("worker-exec (process {} on", second.running.0.id()));
    fleet.expect_status("", "timeout_s is 1");
    [&second, &sink].iter().for_each(|process| process.expect_page("/metrics", r#"setting="mutants""#));
    assert!(!first.log().contains("other settings"));

    fleet.expect_exit(0, "submit corpus.jsonl");
    let _writer = fleet.start(WRITER);
    assert!(sink.expect_exit(0).contains("worker-exec had different settings"));
    let workers = fleet.manifest("out")["workers"].take();
    let functions = |name: &str, value: Value| {
        let mut sets = workers.as_array().expect("a list").iter();
        sets.find(|set| set["settings"][name] == value).and_then(|set| set["functions"].as_u64()).expect("a set")
    };
    assert_eq!(functions("mutants", json!(0)) + functions("mutants", json!(100)), 50, "{workers}");
    assert_eq!(functions("writer", json!("builtin")), 50);
}

#[test]
fn with_same_settings_a_worker_that_differs_does_nothing_even_alone() {
    let fleet = Fleet::new("strict", 210);
    let strict = format!("{EXECUTOR} --same-settings");
    let (sink, _writer, first) = (fleet.start("sink --out out"), fleet.start(WRITER), fleet.start(&strict));
    fleet.expect_exit(0, "submit corpus.jsonl");
    wait_until("results are on disk", DEADLINE, || journaled_outcomes(&fleet.folder.path().join("out")) > 60);
    drop((first, sink));

    let sink = fleet.start("sink --out out");
    fleet.expect_status("", "no worker-exec takes messages");
    sink.expect_page("/readyz", "200 OK");
    let wrong = fleet.start(&format!("{strict} --mutants 7"));
    fleet.expect_status("", "so it does no work: mutants is 7, but 100 in the first results of the run");
    wrong.expect_page("/readyz", "503");
    let _right = fleet.start(&strict);
    sink.expect_exit(0);
    assert_eq!(fleet.manifest("out")["workers"].as_array().map(Vec::len), Some(2), "one set for each program");
}

#[test]
fn a_sink_that_cannot_write_says_so_and_is_not_ready() {
    let fleet = Fleet::new("blocked", 7);
    let sink = fleet.start("sink --out out");
    sink.expect_page("/readyz", "200 OK");
    // A file is in the place of a folder. That fails as a full disk does, and needs no rights to mount one.
    let obstacle = fleet.folder.path().join("out/rejected");
    fs::write(&obstacle, "").expect("a file");
    fleet.expect_exit(0, "submit corpus.jsonl");
    let _workers = [WRITER, EXECUTOR].map(|line| fleet.start(line));
    fleet.expect_status("", "logs again and again: cannot write to disk");
    fleet.expect_status("", "out/rejected/part-00000.parquet");
    sink.expect_page("/readyz", "503");
    sink.expect_page("/metrics", r#"case2code_process_problems{run="blocked"} 1"#);
    fs::remove_file(obstacle).expect("a file");
    sink.expect_exit(0);
}

#[test]
fn a_forgotten_parts_flag_is_named_and_can_be_added() {
    let fleet = Fleet::new("forgot", 14);
    let (forgetful, executor) = (fleet.start("sink --out out"), fleet.start(EXECUTOR));
    forgetful.expect_page("/readyz", "200 OK");
    let second = fleet.start("sink --out out --parts 2 --part 1");
    let submit = |part: u32| format!("submit corpus.jsonl --shard-size 4 --parts 2 --part {part}");
    fleet.expect_exit(0, &submit(1));
    assert!(forgetful.expect_exit(2).contains("it needs --parts 2"));
    executor.expect_log("it needs --parts 2");
    fleet.expect_status("", "status has other settings than the run: it needs --parts 2");
    fleet.expect_exit(0, &submit(0));
    fleet.expect_status("--parts 2", &format!("worker-exec (process {} on", executor.running.0.id()));
    assert!(fleet.expect_exit(2, "submit corpus.jsonl --shard-size 4").contains("it needs --parts 2"));

    let _workers = [WRITER, EXECUTOR].map(|line| fleet.start(&format!("{line} --parts 2")));
    fleet.expect_exit(0, "sink --out out --parts 2 --part 0");
    second.expect_exit(0);
    assert_eq!(fleet.manifest("out")["counts"]["items"], 14);
}

#[test]
fn a_part_with_another_seed_is_refused_at_its_start() {
    let fleet = Fleet::new("seeds", 14);
    let sink = fleet.start("sink --out out --parts 2 --part 0");
    fleet.expect_exit(0, "submit corpus.jsonl --parts 2 --part 0");
    fleet.expect_status("--parts 2 --part 0", " of 14");
    let said = fleet.expect_exit(2, "submit corpus.jsonl --parts 2 --part 1 --seed 5");
    assert!(said.contains("submit of part 1") && said.contains("seed is 5, but 0 in s"), "{said}");
    let said = fleet.expect_exit(2, "sink --out out --parts 2 --part 1 --chat");
    assert!(said.contains("chat is true, but false in sink of part 0"), "{said}");

    fleet.expect_exit(0, "submit corpus.jsonl --parts 2 --part 1");
    let _workers = [WRITER, EXECUTOR].map(|line| fleet.start(&format!("{line} --parts 2")));
    sink.expect_exit(0);
    assert!(
        fleet.expect_exit(2, "sink --out out --parts 2 --part 1 --chat").contains("in sink of part 0"),
        "it has ended"
    );
    fleet.expect_exit(0, "sink --out out --parts 2 --part 1");
}

#[test]
fn a_part_is_compared_with_one_whose_submit_has_long_ended() {
    let fleet = Fleet::new("late", 14);
    // A worker creates the queues that `status` needs. `status` knows the number of parts only from statements.
    let writer = fleet.start(WRITER);
    writer.expect_log("working");
    drop(writer);
    fleet.expect_exit(0, "submit corpus.jsonl --parts 2 --part 0");
    wait_until("the statements have expired", DEADLINE, || !fleet.status("").contains("--parts 2"));
    let said = fleet.expect_exit(2, "submit corpus.jsonl --parts 2 --part 1 --seed 5");
    assert!(said.contains("seed is 5, but 0 in submit of part 0."), "{said}");
    fleet.expect_exit(0, "submit corpus.jsonl --parts 2 --part 1");
}

#[test]
fn another_corpus_under_the_name_of_a_finished_run_needs_another_output() {
    let fleet = Fleet::new("reused", 7);
    let _workers = [WRITER, EXECUTOR].map(|line| fleet.start(line));
    fleet.expect_exit(0, "submit corpus.jsonl --state one");
    let staying = fleet.start("sink --out out --stay");
    staying.expect_log("everything is done");
    fleet.expect_exit(0, "sink --out out");

    corpus(fleet.folder.path(), 14);
    assert!(fleet.expect_exit(0, "submit corpus.jsonl --state two").contains("a finished run had the name"));
    for said in [staying.expect_exit(2), fleet.expect_exit(2, "sink --out out")] {
        assert!(
            said.contains("holds a finished run, but another one was submitted") && said.contains("its input is"),
            "{said}"
        );
    }
    fleet.expect_status("", "needs a sink with another --out");
    fleet.expect_exit(0, "sink --out new");
    assert_eq!(fleet.manifest("new")["counts"]["items"], 14);
}

#[test]
fn a_stop_just_after_the_start_prints_no_panic() {
    let fleet = Fleet::new("brief", 7);
    for (delay_ms, line) in (0..40).zip([WRITER, "sink --out out"].iter().cycle()) {
        let mut process = fleet.start(line);
        wait_until("it handles signals", DEADLINE, || crate::process::handles_sigterm(process.running.0.id()));
        std::thread::sleep(Duration::from_millis(delay_ms)); // each stop meets another step of connecting
        process.running.terminate();
        process.running.wait(DEADLINE);
        assert!(!process.log().contains("panicked"), "{}", process.log());
    }
}
