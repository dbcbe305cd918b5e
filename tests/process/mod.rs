//! Runs our programs as processes and reads their output.

#![allow(dead_code, reason = "each test program uses only a part")]

use std::{
    cell::Cell,
    collections::BTreeMap,
    io::{Read as _, Write as _},
    net::TcpStream,
    path::{Path, PathBuf},
    process::{Child, Command, Output, Stdio},
    time::{Duration, Instant},
};

use serde_json::Value;

/// Lifts the limit that has stopped a run.
pub const HIGH_LIMIT: &str = "--max-tokens-total 1000000000";

/// How many times as fast the timers of a process go after [`WithFastTimers::with_fast_timers`].
pub const FAST_TIMERS: u32 = 10;

pub trait WithFastTimers {
    /// Speeds up the timers of `runtime::timers`. All processes on the same queues need the same speed.
    fn with_fast_timers(&mut self) -> &mut Self;
}

impl WithFastTimers for Command {
    fn with_fast_timers(&mut self) -> &mut Self {
        self.env(runtime::timers::SPEED_VARIABLE, FAST_TIMERS.to_string())
    }
}

thread_local!(static TIMER_SPEED: Cell<Option<u32>> = const { Cell::new(None) });

/// Gives fast timers to all programs that this thread starts from now on. Each test has its own thread.
pub fn use_fast_timers() {
    use_timer_speed(FAST_TIMERS);
}

/// Like [`use_fast_timers`], with timers that go so many times as fast.
pub fn use_timer_speed(speed: u32) {
    TIMER_SPEED.set(Some(speed));
}

/// A command for one of our programs. Cargo puts those of the whole workspace into one folder, and `TEST_PROGRAMS` can
/// name another.
pub fn program(name: &str) -> Command {
    let path = match std::env::var_os("TEST_PROGRAMS") {
        Some(folder) => Path::new(&folder).join(name),
        None => Path::new(env!("CARGO_BIN_EXE_case2code")).with_file_name(name),
    };
    assert!(path.exists(), "{} is not built: run the tests of the whole workspace", path.display());
    let mut command = Command::new(path);
    command.stdin(Stdio::null()).current_dir(repository());
    for (name, _) in std::env::vars_os() {
        let ours = name.to_string_lossy();
        if ["CASE2CODE_", "OPENAI_", "AMQP_URL", "AWS_", "GOOGLE_", "HF_", "HUGGING_FACE_"]
            .iter()
            .any(|start| ours.starts_with(start))
        {
            command.env_remove(&name); // the developer's own settings must not change a test
        }
    }
    // A broker that is busy with other tests may need longer than the default.
    command.env("CASE2CODE_STARTUP_WAIT", "900");
    command.env("CASE2CODE_SANDBOX", testing::sandbox());
    if let Some(speed) = TIMER_SPEED.get() {
        command.env(runtime::timers::SPEED_VARIABLE, speed.to_string());
    }
    command
}

pub fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

pub fn case2code<S: AsRef<std::ffi::OsStr>>(arguments: &[S]) -> Output {
    program("case2code").args(arguments).output().expect("case2code starts")
}

/// Runs `case2code` and checks that it succeeds.
pub fn succeed<S: AsRef<std::ffi::OsStr>>(arguments: &[S]) -> Output {
    let output = case2code(arguments);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    output
}

/// A process that is killed when dropped.
pub struct Running(pub Child);

impl Running {
    pub fn start<S: AsRef<std::ffi::OsStr>>(name: &str, arguments: &[S]) -> Self {
        Self(program(name).args(arguments).spawn().expect("it starts"))
    }

    /// Waits for the end of the process and returns its exit code.
    pub fn wait(&mut self, deadline: Duration) -> Option<i32> {
        let begun = Instant::now();
        while begun.elapsed() < deadline {
            if let Some(status) = self.0.try_wait().expect("a child of ours") {
                return status.code();
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        panic!("still running after {deadline:?}");
    }

    /// Asks the process to end, with SIGTERM.
    pub fn terminate(&self) {
        self.signal(libc::SIGTERM);
    }

    pub fn signal(&self, signal: i32) {
        let pid = i32::try_from(self.0.id()).expect("a pid");
        // SAFETY: no memory is involved; the child is ours and not reaped yet.
        unsafe { libc::kill(pid, signal) };
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Waits until a condition holds. Panics after the deadline.
pub fn wait_until(what: &str, deadline: Duration, mut condition: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !condition() {
        assert!(begun.elapsed() < deadline, "not within {deadline:?}: {what}");
        // Some conditions start a process, so a long wait checks them less often.
        std::thread::sleep((begun.elapsed() / 50).clamp(Duration::from_millis(5), Duration::from_millis(500)));
    }
}

/// Whether the process has installed its own handler for SIGTERM. Before, the signal ends it at once.
pub fn handles_sigterm(pid: u32) -> bool {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let signals = status.lines().find_map(|line| line.strip_prefix("SigCgt:"));
    let signals = signals.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or(0);
    signals & 1 << (libc::SIGTERM - 1) != 0
}

/// The bytes of all files in `data`, `validation` and `rejected` of an output folder, by name.
pub fn parts(out: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut parts = BTreeMap::new();
    for folder in ["data", "validation", "rejected"] {
        for entry in std::fs::read_dir(out.join(folder)).into_iter().flatten() {
            let path = entry.expect("a folder that can be listed").path();
            let name = path.strip_prefix(out).expect("below it").display().to_string();
            parts.insert(name, std::fs::read(&path).expect("a part"));
        }
    }
    parts
}

/// The field `counts` of run.json.
pub fn counts(out: &Path) -> Value {
    let text = std::fs::read(out.join("run.json")).expect("run.json");
    let run: Value = serde_json::from_slice(&text).expect("JSON");
    assert_eq!(run["complete"], true);
    run["counts"].clone()
}

/// Counts the outcomes in the journals of an unfinished run.
pub fn journaled_outcomes(out: &Path) -> usize {
    let entries = std::fs::read_dir(out.join(".state")).into_iter().flatten().flatten();
    let journals = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with("journal-"));
    journals.map(|entry| std::fs::read(entry.path()).unwrap_or_default().iter().filter(|b| **b == b'\n').count()).sum()
}

/// Writes a JSON Lines file with `count` functions of seven kinds. Two of the kinds are rejected by `collect`.
pub fn corpus(folder: &Path, count: usize) -> PathBuf {
    let path = folder.join("corpus.jsonl");
    let rows: String = (0..count)
        .map(|k| {
            let content = match k % 7 {
                0 => format!("def f{k}(text):\n    return text[::-1] + '{k}'\n"),
                1 => format!("def f{k}(a, b):\n    if a > {k}:\n        return a - b\n    return a + b\n"),
                2 => format!(
                    "def f{k}(items):\n    total = {k}\n    for x in items:\n        total += x\n    return total\n"
                ),
                3 => format!("def f{k}(n):\n    return undefined_{k}(n)\n"),
                4 => format!("def f{k}(n):\n    if n < 0:\n        raise ValueError('negative')\n    return n * {k}\n"),
                5 => format!("def f{k}(n):\n    print(n + {k})\n"),
                _ => format!("def f{k}(words):\n    return sorted(words) + ['{k}']\n"),
            };
            format!("{}\n", serde_json::json!({"id": format!("row-{k}"), "content": content}))
        })
        .collect();
    std::fs::write(&path, rows).expect("a corpus");
    path
}

/// `case2code` with the words of `line`, in a folder.
pub fn command(folder: &Path, line: &str) -> Command {
    let mut command = program("case2code");
    command.current_dir(folder).env("XDG_CACHE_HOME", folder.join(".cache")).args(line.split_whitespace());
    command
}

/// Runs a [`command`] and returns its stderr.
pub fn expect_exit(code: i32, folder: &Path, line: &str) -> String {
    let Output { status, stderr, .. } = command(folder, line).output().expect("it starts");
    let stderr = String::from_utf8_lossy(&stderr).into_owned();
    assert_eq!(status.code(), Some(code), "{line}: {stderr}");
    stderr
}

/// Runs a [`command`] until it aborts at a failpoint.
pub fn crash(folder: &Path, line: &str, failpoint: &str) {
    let output = command(folder, line).env("CASE2CODE_FAILPOINT", failpoint).output().expect("it starts");
    assert_eq!(output.status.code(), None, "{line}: {}", String::from_utf8_lossy(&output.stderr));
}

/// The whole response of a process's metrics server. Empty if it does not listen.
pub fn page(address: &str, path: &str) -> String {
    let mut answer = String::new();
    if let Ok(mut connection) = TcpStream::connect(address) {
        let _ = write!(connection, "GET {path} HTTP/1.0\r\n\r\n").and_then(|()| connection.read_to_string(&mut answer));
    }
    answer
}
