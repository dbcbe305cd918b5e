//! Runs the example `execute` against a Docker engine behind a proxy, and finds its containers.

mod proxy;

use std::{
    collections::HashMap,
    fs,
    io::{BufReader, Write},
    path::PathBuf,
    process::{Child, Command, ExitStatus, Stdio},
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
        mpsc,
    },
    time::{Duration, Instant},
};

use bollard::{
    Docker,
    query_parameters::{KillContainerOptions, ListContainersOptionsBuilder, RemoveContainerOptionsBuilder},
};
use nix::{sys::signal::Signal, unistd::Pid};
use serde_json::{Value, json};

pub use proxy::{Proxy, SOCKET};

/// A direct connection to the engine, without the proxy.
pub fn engine() -> Docker {
    testing::need(testing::Need::Docker);
    Docker::connect_with_host(&format!("unix://{SOCKET}")).expect("this test needs a Docker engine")
}

/// Waits until a condition holds. Fails the test after the deadline.
pub async fn until(what: &str, deadline: Duration, condition: impl AsyncFnMut() -> bool) {
    assert!(holds_within(deadline, condition).await, "not within {deadline:?}: {what}");
}

/// Whether a condition holds before the deadline. It is checked at least once.
pub async fn holds_within(deadline: Duration, mut condition: impl AsyncFnMut() -> bool) -> bool {
    let begun = Instant::now();
    while !condition().await {
        if begun.elapsed() >= deadline {
            return false;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    true
}

/// The containers of a process, running or not.
pub async fn containers(engine: &Docker, pid: u32) -> Vec<String> {
    let filters = HashMap::from([("label", vec![format!("case2code.owner={pid}")])]);
    let options = ListContainersOptionsBuilder::default().all(true).filters(&filters).build();
    let listed = engine.list_containers(Some(options)).await.expect("a list");
    listed.into_iter().filter_map(|one| one.id).collect()
}

/// Removes containers, if they still exist.
pub async fn remove(engine: &Docker, ids: Vec<String>) {
    let options = RemoveContainerOptionsBuilder::default().force(true).build();
    for id in ids {
        let _ = engine.remove_container(&id, Some(options.clone())).await;
    }
}

/// A record for `execute`. Its function returns at once, runs for a while, or raises an exception, depending on
/// `number`.
fn record(number: usize) -> Value {
    let code = match number % 3 {
        0 => format!("def f(x):\n    return [x, {number}]\n"),
        1 => format!("def f(x):\n    for k in range(100000):\n        x += 1\n    return x * {number}\n"),
        _ => format!("def f(x):\n    raise ValueError({number})\n"),
    };
    json!({
        "function": {"id": format!("r{number}"), "name": "f", "parameters": ["x"], "code": code, "context": "", "meta": {}},
        "examples": "examples = [dict(x=1), dict(x=2)]",
        "generation": {
            "model": "test", "prompt": "test", "prompt_sha256": "", "temperature": 0.0, "top_p": 1.0, "seed": null,
            "prompt_tokens": 0, "completion_tokens": 0, "finish_reason": "stop", "completion": "", "method": "plain"
        }
    })
}

/// The expected outcomes of [`record`].
pub fn outcome(number: usize) -> Value {
    let of = |x: usize| match number % 3 {
        0 => json!({"return": format!("[{x}, {number}]")}),
        1 => json!({"return": ((x + 100_000) * number).to_string()}),
        _ => json!({"error": {"type": "ValueError", "message": number.to_string(), "explicit": true}}),
    };
    json!([of(1), of(2)])
}

/// A run of the example `execute`.
pub struct Run {
    child: Child,
    pub pid: u32,
    pub begun: Instant,
    outcomes: Arc<Mutex<Vec<(usize, Value)>>>,
    /// The process waits for further input until this is dropped.
    input_end: Option<mpsc::Sender<()>>,
    /// Collects the outcomes from stdout.
    reader: std::thread::JoinHandle<()>,
    folder: tempfile::TempDir,
    most_containers: Arc<AtomicU64>,
}

impl Run {
    /// Starts the example on `count` records. It cannot finish before [`Self::ended`] is called.
    pub fn start<'a>(proxy: &Proxy, flags: impl IntoIterator<Item = &'a str>, count: usize) -> Self {
        testing::need(testing::Need::Docker);
        let folder = tempfile::tempdir().expect("a folder");
        let file = |name: &str| folder.path().join(name);
        let input: String = (0..count).map(|number| format!("{}\n", record(number))).collect();
        let mut child = Command::new(example("execute"))
            .args(["--sandbox", "docker", "--mutants", "0", "--rejected"])
            .arg(file("rejected"))
            .args(flags)
            .env("DOCKER_HOST", format!("unix://{}", proxy.path().display()))
            .env("RUST_LOG", "info")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(fs::File::create(file("err")).expect("a file"))
            .spawn()
            .expect("the example starts");
        let (mut stdin, (input_end, until_end)) = (child.stdin.take().expect("piped"), mpsc::channel::<()>());
        std::thread::spawn(move || {
            let _ = stdin.write_all(input.as_bytes()); // fails if the process ends early
            let _ = until_end.recv();
        });
        let (outcomes, stdout) = (Arc::new(Mutex::new(Vec::new())), child.stdout.take().expect("piped"));
        let (kept, pid, most_containers) = (Arc::clone(&outcomes), child.id(), Arc::new(AtomicU64::new(0)));
        let reader = std::thread::spawn(move || {
            let lines = serde_json::Deserializer::from_reader(BufReader::new(stdout)).into_iter::<Value>();
            for line in lines.map_while(Result::ok) {
                let executions = line["executions"].as_array().cloned().unwrap_or_default();
                let got = executions.into_iter().map(|one| one["outcome"].clone()).collect();
                let number = line["function"]["id"].as_str().and_then(|id| id[1..].parse().ok());
                kept.lock().unwrap_or_else(PoisonError::into_inner).push((number.expect("an id of `record`"), got));
            }
        });
        let seen = Arc::clone(&most_containers);
        tokio::spawn(async move {
            let engine = engine();
            while Arc::strong_count(&seen) > 1 {
                seen.fetch_max(containers(&engine, pid).await.len() as u64, Ordering::Relaxed);
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        });
        Self {
            child,
            pid,
            begun: Instant::now(),
            outcomes,
            input_end: Some(input_end),
            reader,
            folder,
            most_containers,
        }
    }

    /// Numbers and outcomes of the records that have finished, in the order of the output.
    pub fn outcomes(&self) -> Vec<(usize, Value)> {
        self.outcomes.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Everything that the process has written to stderr.
    pub fn stderr(&self) -> String {
        fs::read_to_string(self.folder.path().join("err")).unwrap_or_default()
    }

    /// The rejected records.
    pub fn rejected(&self) -> String {
        fs::read_to_string(self.folder.path().join("rejected")).unwrap_or_default()
    }

    /// The largest number of containers that existed at the same time.
    pub fn most_containers(&self) -> u64 {
        self.most_containers.load(Ordering::Relaxed)
    }

    /// Kills one of its containers, like `docker kill`.
    pub async fn kill_one(&self, engine: &Docker) {
        until("a container that can be killed", Duration::from_secs(60), async || {
            let Some(id) = containers(engine, self.pid).await.pop() else { return false };
            engine.kill_container(&id, None::<KillContainerOptions>).await.is_ok()
        })
        .await;
    }

    /// Waits until a condition holds. Fails the test after the deadline, or if the process ends before.
    pub async fn until(&mut self, what: &str, deadline: Duration, condition: impl Fn(&Self) -> bool) {
        let holds =
            holds_within(deadline, async || condition(self) || matches!(self.child.try_wait(), Ok(Some(_)))).await;
        assert!(holds && condition(self), "not within {deadline:?}, or ended before: {what}\n{}", self.stderr());
    }

    /// Sends it a signal.
    pub fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(self.pid.try_into().expect("a pid"));
        nix::sys::signal::kill(pid, signal).expect("it runs");
    }

    /// Ends the input and waits for the end of the process. Returns `None` if it is still running after the deadline.
    pub async fn ended(&mut self, deadline: Duration) -> Option<ExitStatus> {
        self.input_end = None;
        let mut status = None;
        holds_within(deadline, async || {
            status = self.child.try_wait().expect("a child of ours");
            status.is_some() && self.reader.is_finished()
        })
        .await;
        status.filter(|_| self.reader.is_finished())
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Path of an example of this package. Cargo builds the examples together with the tests.
fn example(name: &str) -> PathBuf {
    let this = std::env::current_exe().expect("this test's own path");
    let found = this.ancestors().map(|folder| folder.join("examples").join(name)).find(|path| path.exists());
    found.unwrap_or_else(|| panic!("the example {name} is not built: run `cargo test -p sandbox`"))
}
