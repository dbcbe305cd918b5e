//! `run --fleet` on standing workers. These serve all runs of a virtual host, so each test has its own.

use std::{
    fs,
    path::Path,
    sync::{Arc, OnceLock},
    time::Duration,
};

use axum::http::StatusCode;
use serde_json::Value;

use crate::{
    batches,
    broker::Broker,
    chat, histories,
    process::{HIGH_LIMIT, Running, command, counts, expect_exit, parts, use_fast_timers, wait_until},
    review::Scene,
};

pub const DEADLINE: Duration = Duration::from_secs(600);
pub const ONE_REQUEST_EACH: &str = "--writer openai --review off --repair 0 --mutants 0";

pub struct Fleet {
    pub broker: Broker,
    pub scene: Scene,
}

impl Fleet {
    pub fn new(scene: Scene) -> Self {
        Self { broker: Broker::shared(), scene }
    }

    pub fn with_functions(count: u32) -> Self {
        let (scene, _) = histories::scene();
        histories::write_corpus(&scene.path().join("corpus"), &Vec::from_iter(1..=count));
        Self::new(scene)
    }

    pub fn line(&self, line: &str) -> String {
        format!("{line} --amqp-url {}", self.broker.url())
    }

    pub fn worker(&self, program: &str, flags: &str) -> Running {
        Running::start(program, &Vec::from_iter(self.line(flags).split_whitespace()))
    }

    pub fn llm_worker(&self, flags: &str) -> Running {
        self.worker("worker-llm", &format!("--model any --llm-url {} {flags}", self.scene.url))
    }

    pub fn start(&self, line: &str) -> Running {
        Running(command(self.scene.path(), &self.line(line)).spawn().expect("it starts"))
    }

    pub fn expect_exit(&self, code: i32, line: &str) -> String {
        expect_exit(code, self.scene.path(), &self.line(line))
    }

    /// Waits until so many processes of worker-llm are ready for a run.
    pub fn wait_for_llm_workers(&self, count: usize) {
        let mut waiting = self.start("run corpus --fleet --run waiting --out waiting --model other");
        self.wait_for_status("", &format!("{count} processes of worker-llm"));
        waiting.terminate();
        waiting.wait(DEADLINE);
    }

    pub fn wait_for_status(&self, flags: &str, text: &str) {
        wait_until(text, DEADLINE, || {
            let status = command(self.scene.path(), &self.line(&format!("status {flags}"))).output();
            String::from_utf8_lossy(&status.expect("it starts").stdout).contains(text)
        });
    }
}

pub fn json(file: &Path) -> Value {
    serde_json::from_slice(&fs::read(file).expect("a file")).expect("JSON")
}

#[test]
fn two_runs_at_once_have_the_bytes_of_one_process() {
    let fleet = Fleet::new(batches::scene());
    let folder = fleet.scene.path();
    // The workers run in another folder, so they know these files only from the plan.
    fs::write(folder.join("own.toml"), "instructions = ['Our own words.']").expect("a file");
    fs::write(folder.join("write-inputs.jinja"), "You write test inputs, briefly.\n{{ program }}").expect("a file");
    let hungry = "def large(n: int):\n    return len(bytes(300 << 20)) * n + n % 3\n";
    fs::write(folder.join("hungry.py"), hungry).expect("a file");
    let runs = [
        ("reviewed", "--review on --shown 4 --wording own.toml --prompts-dir . --temperature 0.7"),
        ("limited", "hungry.py --writer builtin --memory-limit 256 --mutants 5"),
    ];
    let _workers = [fleet.llm_worker("--role writer"), fleet.llm_worker(""), fleet.worker("worker-exec", "--slots 1")];
    for mut run in
        runs.map(|(name, flags)| fleet.start(&format!("run code.py {flags} --fleet --run {name} --out {name}")))
    {
        assert_eq!(run.wait(DEADLINE), Some(0));
    }
    let attempts = fleet.scene.asked("attempt");
    assert!(!attempts.is_empty() && attempts.iter().all(|prompt| prompt.contains("Our own words.")));
    for (name, flags) in runs {
        let alone = format!("{name}-alone");
        assert!(!fleet.scene.run(&alone, flags).is_empty());
        assert!(parts(&folder.join(name)) == parts(&folder.join(alone)), "{name}");
        assert!(fleet.expect_exit(3, &format!("status --run {name}")).contains("there is no run"));
        let as_in_compose =
            command(folder, &fleet.line("status")).env("CASE2CODE_RUN", name).output().expect("it starts");
        assert!(as_in_compose.stdout.ends_with(b"the dataset is complete\n"));
    }
}

#[test]
fn a_run_names_the_workers_that_it_lacks() {
    let fleet = Fleet::new(batches::scene());
    let line = "run code.py --fleet --out out --review off --model large --timeout 5";
    let said = fleet.expect_exit(3, &format!("{line} --startup-wait 1"));
    assert!(said.contains("no worker-llm serves") && said.contains("no worker-exec serves"), "{said}");

    assert_eq!(fleet.llm_worker("--price cheap").wait(DEADLINE), Some(2));
    let _unfit = [fleet.llm_worker(""), fleet.worker("worker-exec", "")];
    let mut run = fleet.start(line);
    fleet.wait_for_status("", "it has the model any, but the run needs large");
    fleet.wait_for_status("", "it allows --timeout 3, but the run needs 5");
    let large = batches::scene();
    let _fit = [
        fleet.worker("worker-llm", &format!("--model large --llm-url {}", large.url)),
        fleet.worker("worker-exec", "--timeout 9"),
    ];
    assert_eq!(run.wait(DEADLINE), Some(0));
    assert!(fleet.scene.asked("inputs").is_empty() && !large.asked("inputs").is_empty());
}

#[test]
fn one_budget_and_one_review_test_hold_over_workers_parts_and_lost_folders() {
    let fails_test = |step: &str, prompt: &str| {
        if step == "test" { testing::script::judged("", "none") } else { testing::script::answer(prompt) }
    };
    let fleet = Fleet::new(Scene::new("", fails_test));
    let folder = fleet.scene.path();
    histories::write_corpus(&folder.join("corpus"), &Vec::from_iter(1..=24));
    let _exec = fleet.worker("worker-exec", "");
    let line = |part| {
        format!(
            "run corpus --fleet --out out --writer openai --repair 0 --mutants 0 --shard-size 2 --parts 2 --part {part} --llm-url http://user:secret@127.0.0.1:1/v1"
        )
    };
    let count = |steps: &[&str]| steps.iter().map(|step| fleet.scene.asked(step).len()).sum::<usize>();
    let tokens = || {
        1000 * count(&["test", "inputs", "further_calls", "generator", "better_generator", "rewrite", "attempt"])
            + 100 * count(&["check", "probe"])
    };
    for _restart in 0..2 {
        let _workers = [fleet.llm_worker(""), fleet.llm_worker("")];
        for part in 0..2 {
            fleet.expect_exit(5, &format!("{} --max-tokens-total 40000", line(part)));
        }
        assert!((40_000..44_400).contains(&tokens()), "{}", tokens());
        fs::remove_dir_all(folder.join(".case2code-sink")).expect("the work folders");
    }
    let plan = json(&folder.join("out/parts/plan.json"));
    assert!(plan["writing"]["grade"]["untrusted"][0] == "correct" && !plan.to_string().contains("127.0.0.1"), "{plan}");

    let tests = fleet.scene.asked("test").len();
    let _worker = fleet.llm_worker("");
    for part in 0..2 {
        fleet.expect_exit(0, &format!("{} {HIGH_LIMIT}", line(part)));
    }
    let run = json(&folder.join("out/run.json"));
    assert_eq!(run["usage"]["steps"]["inputs"]["answers"], fleet.scene.asked("inputs").len());
    assert_eq!((fleet.scene.asked("test").len(), &run["counts"]["items"]), (tests, &24.into()));
}

#[test]
fn a_killed_coordinator_pays_for_nothing_twice() {
    let fleet = Fleet::with_functions(12);
    let may_answer = Arc::new(OnceLock::new());
    let (gate, complete) = (Arc::clone(&may_answer), Arc::clone(&fleet.scene.complete));
    let url = chat::serve(async move |body: String| {
        while body.contains("kept_") && gate.get().is_none() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        complete(body)
    });
    let _workers =
        [fleet.worker("worker-llm", &format!("--model any --llm-url {url}")), fleet.worker("worker-exec", "")];
    let line = format!("run corpus --fleet --run killed --out out {ONE_REQUEST_EACH}");
    let killed = fleet.start(&format!("{line} --max-tokens-total 9000000"));
    fleet.wait_for_status("--run killed", "0 of 12");
    drop(killed);
    fleet.wait_for_status("--run killed", "the run is stopped");
    assert!(fleet.expect_exit(2, &line.replace("--out out", "--out other")).contains("has the name `killed`"));
    may_answer.get_or_init(|| ());
    let said = fleet.expect_exit(0, &line.replace("--run killed", ""));
    assert!(
        said.contains("on the fleet is killed") && said.contains("keeps its limit --max-tokens-total 9000000"),
        "{said}"
    );
    let usage = &json(&fleet.scene.path().join("out/run.json"))["usage"];
    assert_eq!(fleet.scene.asked("inputs").len(), 12);
    assert!(usage["completion_tokens"] == 12 * 900 && usage["cache_hits"] == 0, "{usage}");
}

/// The servers work until their first function. Then one hangs, and one fails.
#[test]
fn workers_without_a_healthy_server_give_their_work_back() {
    use_fast_timers();
    let fleet = Fleet::with_functions(12);
    let urls = [true, false].map(|hangs| {
        let has_failed = Arc::new(OnceLock::new());
        chat::serve(async move |body: String| {
            if !body.contains("kept_") && has_failed.get().is_none() {
                return Ok(chat::reply("yes"));
            }
            has_failed.get_or_init(|| ());
            if hangs { std::future::pending().await } else { Err(StatusCode::INTERNAL_SERVER_ERROR) }
        })
    });
    let _unlucky =
        urls.each_ref().map(|url| fleet.worker("worker-llm", &format!("--model any --concurrency 2 --llm-url {url}")));
    let _exec = fleet.worker("worker-exec", "");
    let mut run = fleet.start(&format!("run corpus --fleet --out out {ONE_REQUEST_EACH}"));
    fleet.wait_for_status("", &format!("{}: it hangs", urls[0]));
    fleet.wait_for_status("", &urls[1]);
    let _healthy = fleet.llm_worker("");
    assert_eq!(run.wait(Duration::from_secs(240)), Some(0));
    assert_eq!(counts(&fleet.scene.path().join("out"))["accepted"], 12);
}

#[test]
fn a_long_thought_is_paid_once_if_its_server_answers_a_short_request() {
    let (scene, _) = histories::scene();
    histories::write_corpus(&scene.path().join("corpus"), &[1]);
    let complete = Arc::clone(&scene.complete);
    let short_requests = tokio::sync::watch::Sender::new(());
    let url = chat::serve(async move |body: String| {
        let reply = complete(body.clone());
        if body.contains("kept_") {
            let _ = short_requests.subscribe().changed().await;
            tokio::time::sleep(Duration::from_secs(3)).await; // the client has the short answer first
        }
        short_requests.send_replace(());
        reply
    });
    expect_exit(0, scene.path(), &format!("run corpus --out out --model any --llm-url {url},{url} {ONE_REQUEST_EACH}"));
    assert_eq!(scene.asked("inputs").len(), 1);
}

#[test]
fn a_worker_counts_each_run_under_its_name() {
    let fleet = Fleet::with_functions(3);
    let address = format!("127.0.0.1:{}", crate::broker::free_port());
    let _workers = [fleet.llm_worker(&format!("--metrics-addr {address}")), fleet.worker("worker-exec", "")];
    for count in [2, 3] {
        let flags = format!("--run r{count} --out r{count} --max-functions {count} {ONE_REQUEST_EACH}");
        fleet.expect_exit(0, &format!("run corpus --fleet {flags}"));
        let metrics = crate::process::page(&address, "/metrics");
        let records = format!("case2code_stage_received_total{{stage=\"write-inputs\",run=\"r{count}\"}} {count}\n");
        let tokens = format!("{{kind=\"completion\",step=\"inputs\",run=\"r{count}\"}} {}\n", 900 * count);
        let health = format!("case2code_llm_resting{{endpoint=\"{}\",run=\"_standing\"}} 0", fleet.scene.url);
        assert!([records, tokens, health].iter().all(|series| metrics.contains(series)), "{metrics}");
        assert_eq!(metrics.matches("# TYPE case2code_process_info").count(), 1);
    }
}

#[test]
fn a_coordinator_waits_for_the_one_that_it_replaces() {
    let fleet = Fleet::with_functions(2);
    let line = "run corpus --fleet --run replaced --out out --writer builtin --startup-wait 600";
    let old = fleet.start(line);
    fleet.wait_for_status("", "replaced");
    let log = fleet.scene.path().join("log");
    let mut replacement = command(fleet.scene.path(), &fleet.line(line));
    let mut new = Running(replacement.stderr(fs::File::create(&log).expect("a file")).spawn().expect("it starts"));
    wait_until("it waits", DEADLINE, || fs::read_to_string(&log).is_ok_and(|said| said.contains("for its end")));
    drop(old);
    let _workers = [fleet.llm_worker(""), fleet.worker("worker-exec", "")];
    assert_eq!(new.wait(DEADLINE), Some(0));
}
