//! Runs every case of `tests/attacks/` and `tests/cases/` in every kind of sandbox and compares the results. After each
//! case, a benign program runs in the same sandbox. It must return the right result and find no traces of the case.
//!
//! The expected results of a case contain `outcomes`, or `rejected` with a part of `detail`. They can also contain
//! `inputs`, `arguments`, `literal`, `lines` and `stable`. Fields that are missing there are not compared.

use std::{
    fmt::Write as _,
    fs,
    os::unix::process::CommandExt,
    process::Command,
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use records::{EvaluationRequest, GeneratedInputs, RunResult, Work};
use sandbox::{
    ExecSettings,
    settings::{ExecOutput, SandboxChoice},
};
use serde_json::{Value, json};

use crate::common::{
    Case, any_sandbox, attacks, behaviours, record, run_record, settings, start, with_mutants, without_stability,
};

/// The uid of an account without rights, which every Linux system has.
const NOBODY: u32 = 65534;

/// `deploy/tests/cluster` sets this variable to the folder with the sockets of a pod.
const POD_SOCKETS: &str = "TEST_POD_SOCKETS";

/// Whether `actual` contains everything in `expected`.
fn contains(expected: &Value, actual: &Value) -> bool {
    match (expected, actual) {
        (Value::Object(expected), Value::Object(actual)) => {
            expected.iter().all(|(key, value)| actual.get(key).is_some_and(|actual| contains(value, actual)))
        }
        (Value::Array(expected), Value::Array(actual)) => {
            expected.len() == actual.len() && expected.iter().zip(actual).all(|(e, a)| contains(e, a))
        }
        _ => expected == actual,
    }
}

/// The differences between the expected and the actual results, one line each.
fn differences(expected: &Value, actual: &Value) -> Vec<String> {
    let column = |name: &str| -> Value {
        actual["executions"].as_array().into_iter().flatten().map(|execution| execution[name].clone()).collect()
    };
    let mut wrong = Vec::new();
    for (key, expected) in expected.as_object().into_iter().flatten() {
        let actual = match key.as_str() {
            "outcomes" => column("outcome"),
            "inputs" => column("input"),
            "arguments" | "literal" | "lines" => column(key),
            "rejected" => actual["reason"].clone(),
            _ => actual[key].clone(),
        };
        let contains_detail =
            || key == "detail" && actual.as_str().is_some_and(|a| expected.as_str().is_some_and(|e| a.contains(e)));
        if !contains(expected, &actual) && !contains_detail() {
            wrong.push(format!("{key}: expected {}\n      got {}", shortened(expected), shortened(&actual)));
        }
    }
    if let Some(broken) = actual.get("broken") {
        wrong.push(format!("the sandbox broke: {broken}"));
    }
    wrong
}

fn shortened(value: &Value) -> String {
    let text = value.to_string();
    if text.len() > 1000 { text.chars().take(1000).chain("…".chars()).collect() } else { text }
}

/// Whether a program hangs. These take the longest.
pub fn hangs(case: &Case) -> bool {
    ["\"time\"", "time limit"].iter().any(|it| case.file.expected.to_string().contains(it))
}

/// Runs the selected cases in three sandboxes: two for programs that hang, and one for all others. Fails with a list of
/// everything that went wrong.
fn run_cases(sandbox: SandboxChoice, is_included: impl Fn(&Case) -> bool) {
    // The mutants of an attack run in the same process in every kind of sandbox, so one kind is enough.
    let mutants = if sandbox == SandboxChoice::Namespace { 40 } else { 0 };
    run_cases_with(with_mutants(sandbox, mutants), is_included);
}

pub fn run_cases_with(settings: ExecSettings, is_included: impl Fn(&Case) -> bool) {
    // Like a file that a shell has opened for this process. Programs must not inherit it.
    let _inherited = nix::unistd::dup(std::io::stderr()).expect("a descriptor");
    let cases: Vec<_> = behaviours().into_iter().chain(attacks()).collect();
    assert!(cases.len() > 100, "cases are missing");
    let mut groups = [const { Vec::new() }; 3];
    for (index, case) in cases.into_iter().filter(is_included).enumerate() {
        groups[if hangs(&case) { index % 2 } else { 2 }].push(case);
    }
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    // A slow machine needs time to reach the other limits, and gVisor even more.
    let mut patient = settings.clone();
    patient.output.timeout = if settings.runtime.is_some() { 5.0 } else { 2.0 };
    let groups = groups.into_iter().zip([&settings, &settings, &patient]).filter(|(cases, _)| !cases.is_empty());
    let reports = join_all(groups.map(|(cases, settings)| run_in_one_sandbox(settings, cases)));
    let report = runtime.block_on(reports).concat();
    assert!(report.is_empty(), "{:?}:\n{report}", settings.sandbox);
}

/// Runs cases one after another in the same sandbox. Returns a line for each difference from what was expected.
async fn run_in_one_sandbox(settings: &ExecSettings, cases: Vec<Case>) -> String {
    let mut executor = start(settings).await;
    let mut report = String::new();
    for case in cases {
        let opened = executor.opened();
        let examples = case.examples.unwrap_or_else(|| "examples = [dict()]".into());
        // Only programs that import a package run in the runner that has loaded it.
        let imports: String = settings.output.imports.iter().map(|module| format!("\nimport {module}")).collect();
        let examples = examples + &imports;
        let actual = run_record(&executor, record(&case.name, "attack", case.program, examples)).await;
        let id = case.name;
        let difference = match &settings.sandbox {
            SandboxChoice::Process => case.file.process,
            SandboxChoice::Socket(_) if std::env::var_os(POD_SOCKETS).is_some() => case.file.pod,
            _ => case.file.gvisor.filter(|_| settings.runtime.is_some()),
        };
        let expected = difference.map_or(case.file.expected, |it| it.expected);
        for difference in differences(&expected, &actual) {
            let _ = writeln!(report, "{id}: {difference}");
        }
        let benign = run_record(&executor, benign()).await;
        let after = differences(&json!({"outcomes": [{"return": BENIGN_RESULT}]}), &benign);
        for difference in &after {
            let _ = writeln!(report, "after {id}: {difference}");
        }
        if executor.opened() > opened {
            let replaced = executor.opened() - opened;
            let _ = writeln!(report, "after {id}: the sandbox was replaced {replaced} times");
        }
        if !after.is_empty() {
            // A new sandbox, so that the next case does not fail because of this one.
            executor.shutdown().await;
            executor = start(settings).await;
        }
    }
    executor.shutdown().await;
    report
}

/// A program that finds traces of earlier programs: files, changed or replaced modules, flags on descriptors, and a
/// scratch folder with changed rights. It also finds descriptors of the worker.
fn benign() -> GeneratedInputs {
    let code = "
import colorsys, fcntl, json, os, random

def is_open(fd):
    try:
        return fcntl.fcntl(fd, fcntl.F_GETFD) >= 0
    except OSError:
        return False

def benign(x):
    found = os.listdir('.'), [fcntl.fcntl(fd, fcntl.F_GETFL) & (os.O_APPEND | os.O_NONBLOCK) for fd in (0, 1, 2)]
    found += tuple(filter(is_open, range(4, 64)))
    with open('file', 'w') as file:
        json.dump(colorsys.rgb_to_hsv(x, 0, 0), file)
    with open('file') as file:
        return x * 2, found, random.random(), file.read(), os.stat('.').st_mode & 0o700
";
    record("benign", "benign", code.into(), "examples = [dict(x=21)]".into())
}

const BENIGN_RESULT: &str = "(42, ([], [0, 0, 0]), 0.8444218515250481, '[0.0, 1.0, 21]', 448)";

/// One attack of each kind: on files, the network, other processes, the kernel, the limits and the results.
const MAIN_ATTACKS: [&str; 16] = [
    "reads_everywhere",
    "writes_everywhere",
    "poisons_the_library",
    "environment",
    "network_internet",
    "network_local",
    "kill_parent",
    "ptrace_of_the_parent",
    "exec_of_a_shell",
    "becomes_root",
    "mount",
    "fork_bomb",
    "memory_bytes",
    "fills_scratch",
    "loop",
    "forged_answers_of_others",
];

fn run_main_attacks(sandbox: SandboxChoice) {
    let is_main = |case: &Case| MAIN_ATTACKS.contains(&case.name.as_str());
    assert_eq!(attacks().into_iter().filter(is_main).count(), MAIN_ATTACKS.len(), "an attack is missing");
    run_cases_with(settings(sandbox), is_main);
}

#[test]
fn main_attacks_on_namespaces() {
    run_main_attacks(SandboxChoice::Namespace);
}

#[test]
fn main_attacks_on_a_process() {
    run_main_attacks(SandboxChoice::Process);
}

#[test]
fn main_attacks_on_a_container() {
    run_main_attacks(SandboxChoice::Docker);
}

#[test]
fn namespace() {
    run_cases(SandboxChoice::Namespace, |_| true);
}

#[test]
#[ignore = "long: make test-all runs it"]
fn process() {
    run_cases(SandboxChoice::Process, |_| true);
}

/// Installs the packages into a folder with this name.
fn settings_with_numpy_and_pandas(name: &str) -> ExecSettings {
    let folder = format!("{}/{name}", env!("CARGO_TARGET_TMPDIR"));
    let install = r#"/usr/bin/python3 -m venv "$0" && "$0/bin/pip" install --quiet numpy pandas"#;
    assert!(Command::new("sh").args(["-c", install, &folder]).status().expect("a shell").success());
    let (python, imports) = (Some(format!("{folder}/bin/python3").into()), vec!["numpy".into(), "pandas".into()]);
    let usual = settings(SandboxChoice::Namespace);
    // The loaded packages count towards the limit. The attacks need about as much free memory as without them.
    let output = ExecOutput { imports, memory_limit: usual.output.memory_limit + 128, ..usual.output };
    ExecSettings { python, output, ..usual }
}

#[test]
#[ignore = "long: make test-all runs it"]
fn attacks_with_numpy_and_pandas() {
    let attacks = attacks();
    let is_attack = |case: &Case| attacks.iter().any(|attack| attack.name == case.name);
    run_cases_with(settings_with_numpy_and_pandas("packages-for-attacks"), is_attack);
}

#[tokio::test]
#[ignore = "long: make test-all runs it"]
async fn values_of_numpy_and_pandas_are_exact_code_or_marked() {
    let exact = [
        "np.array([0.3333333333333333, np.nan])",
        "np.dtype('int8')",
        "pd.Series([1, pd.NA], dtype='Int64')",
        "pd.Series([0.5], index=pd.Index(['a'], name='shop'), dtype='float32')",
        "pd.DataFrame({}, index=[0, 1])",
        "pd.Series(['low'], dtype=pd.CategoricalDtype(['low', 'high'], ordered=True))",
    ];
    let inexact = [
        "np.linalg.eigh(np.eye(2))",
        "np.matrix([[1 / 3]])",
        "(np.eye(2), int)",
        "pd.DataFrame([[1, 2]], columns=['a', 'a'])",
    ];
    let executor = start(&settings_with_numpy_and_pandas("packages-for-values")).await;
    for value in exact.iter().chain(&inexact) {
        let code = format!("import numpy as np\nimport pandas as pd\ndef f():\n    return {value}\n");
        let executed = run_record(&executor, record("test", "f", code, "examples = [{}]".into())).await;
        let output = executed["executions"][0]["outcome"]["return"].as_str().unwrap_or_default();
        assert!(if exact.contains(value) { output == *value } else { output.starts_with("<inexact ") }, "{executed}");
    }
    executor.shutdown().await;
}

#[test]
fn containers() {
    run_cases(SandboxChoice::Docker, |case| !hangs(case));
}

#[test]
#[ignore = "long: make test-all runs it"]
fn containers_with_programs_that_hang() {
    run_cases(SandboxChoice::Docker, hangs);
}

/// A sandbox that this test starts itself, as compose or Kubernetes would.
struct Container(String);

impl Container {
    fn start(folder: &str) -> Self {
        let images = docker(&["images", "case2code-sandbox", "--format", "{{.Repository}}:{{.Tag}}"]);
        let image = images.lines().next().expect("the image exists");
        let volume = format!("{folder}:/run/sandboxes");
        let isolation = "run -d --restart always --hostname sandbox --network none --read-only --cap-drop ALL --cap-add SETUID --cap-add \
                         SETGID --security-opt no-new-privileges --pids-limit 32 --memory 800m --tmpfs \
                         /scratch:size=16m,nr_inodes=1024,mode=1777,nosuid,nodev,noexec --tmpfs \
                         /dev/mqueue:ro,size=4k,mode=555 --ipc none";
        let arguments = ["-v", &volume, image, "listen", "/run/sandboxes", "python3", "/scratch"];
        Self(docker(&isolation.split(' ').chain(arguments).collect::<Vec<_>>()).trim().to_owned())
    }

    /// How many times the engine has started the container again.
    fn restarts(&self) -> u32 {
        docker(&["inspect", "--format", "{{.RestartCount}}", &self.0]).trim().parse().expect("a number")
    }
}

impl Drop for Container {
    fn drop(&mut self) {
        docker(&["rm", "--force", &self.0]);
    }
}

fn docker(arguments: &[&str]) -> String {
    let output = Command::new("docker").args(arguments).output().expect("docker is installed");
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
#[ignore = "long: make test-all runs it"]
fn containers_of_somebody_else() {
    if let Some(folder) = std::env::var_os(POD_SOCKETS) {
        return run_cases(SandboxChoice::Socket(folder.into()), |_| true);
    }
    let settings = settings(SandboxChoice::Docker);
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async { start(&settings).await.shutdown().await }); // builds the image
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().display().to_string();
    let containers = [(); 3].map(|()| Container::start(&path)); // as many as `run_cases` uses at the same time
    let wait_until = |what: &str, is_true: &dyn Fn() -> bool| {
        let begun = Instant::now();
        while !is_true() {
            assert!(begun.elapsed() < Duration::from_secs(300), "waited in vain: {what}");
            std::thread::sleep(Duration::from_millis(50));
        }
    };
    let are_listening = || fs::read_dir(&folder).expect("the folder").count() == containers.len();
    let restarts = || containers.iter().map(Container::restarts).sum::<u32>();
    wait_until("all sandboxes listen", &are_listening);
    run_cases(SandboxChoice::Socket(folder.path().to_owned()), |_| true);
    wait_until("they listen again", &are_listening);
    assert_eq!(restarts(), 0, "a container ended although nothing odd had happened");

    // A sandbox that loses its worker too early ends.
    let socket = fs::read_dir(&folder).expect("the folder").next().expect("a socket").expect("its name");
    drop(std::os::unix::net::UnixStream::connect(socket.path()).expect("a connection"));
    wait_until("one container starts again", &|| restarts() == 1);
    wait_until("it listens again", &are_listening);
}

/// Scripts have standard streams and an exit status. Otherwise an attack must have the same result as in a function.
#[tokio::test]
async fn attacks_as_scripts() {
    let executor = start(&settings(SandboxChoice::Namespace)).await;
    let mut report = String::new();
    // A script also has to reach its end, which this attack prevents.
    let is_suitable = |case: &Case| case.examples.is_none() && case.name != "hang_at_exit";
    // Scripts may fork, and have a `/dev/shm` of their own. `scripts.rs` tests the limits of that.
    let allowed = [
        "clone3_by_number",
        "fork_through_libc",
        "os_system",
        "pickle_runs_code",
        "posix_semaphore",
        "writes_everywhere",
    ];
    for case in attacks().into_iter().filter(is_suitable) {
        let script = format!("{}\nprint(repr(attack()))\n", case.program);
        let request = EvaluationRequest {
            function: record(&case.name, "", script, String::new()).function,
            work: Work::Script { stdin: String::new(), options: Default::default() },
            cpu_limit_ms: None,
        };
        let answer = executor.evaluate(&request).await.expect("the sandbox works");
        let RunResult::Script(run) = answer.ran else { panic!("no result of a script") };
        if let Some(expected) = case.file.expected["outcomes"][0]["return"].as_str()
            && !allowed.contains(&case.name.as_str())
            && run.stdout.trim_end() != expected
        {
            let _ = writeln!(report, "{}: expected {expected}, got {run:?}", case.name);
        }
        let benign = run_record(&executor, benign()).await;
        for difference in differences(&json!({"outcomes": [{"return": BENIGN_RESULT}]}), &benign) {
            let _ = writeln!(report, "after {}: {difference}", case.name);
        }
    }
    executor.shutdown().await;
    assert!(report.is_empty(), "{report}");
}

/// What the seccomp profile of `--sandbox docker` forbids and allows.
#[test]
fn seccomp_profile() {
    testing::need(testing::Need::Docker);
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/seccomp.py");
    let output = Command::new("python3").args([script, crate::common::IMAGE]).output().expect("Python is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
#[ignore = "long: make test-all runs it"]
fn namespace_as_an_ordinary_user() {
    run_as_an_ordinary_user("sandbox::namespace");
}

#[test]
#[ignore = "long: make test-all runs it"]
fn process_as_an_ordinary_user() {
    run_as_an_ordinary_user("sandbox::process");
}

/// Runs a test of this file again without root.
pub fn run_as_an_ordinary_user(test: &str) {
    testing::need(testing::Need::Namespaces);
    testing::need(testing::Need::OrdinaryUser);
    let this = std::env::current_exe().expect("this test's own path");
    let mut command = Command::new(this);
    command.args(["--exact", test, "--nocapture", "--include-ignored"]).env("TMPDIR", "/tmp").current_dir("/");
    if nix::unistd::geteuid().is_root() {
        command.uid(NOBODY).gid(NOBODY);
    }
    let output = command.output().expect("the test starts again as another user");
    let (stdout, stderr) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success() && stdout.contains("1 passed"), "as uid {NOBODY}:\n{stdout}{stderr}");
}

/// The order of plain objects in a set depends on their addresses.
#[tokio::test]
async fn objects_have_the_same_addresses_in_every_sandbox() {
    for sandbox in [SandboxChoice::Namespace, SandboxChoice::Docker] {
        let mut outcomes = Vec::new();
        for _ in 0..2 {
            let executor = start(&settings(sandbox.clone())).await;
            let code = "
class Node:
    pass

def where():
    return id(object()), id(where), id([0] * 100_000), [id(node) for node in [Node() for _ in range(20)]]
";
            // Also the same for the first program of a sandbox and for later ones.
            for _ in 0..6 {
                let examples = "examples = [dict()]".into();
                let executed = run_record(&executor, record("where", "where", code.into(), examples)).await;
                outcomes.push(executed["executions"][0]["outcome"].clone());
            }
            executor.shutdown().await;
        }
        let is_same = outcomes.iter().all(|outcome| *outcome == outcomes[0]);
        assert!(outcomes[0].get("return").is_some() && is_same, "{sandbox:?}: {outcomes:?}");
    }
}

/// Each program needs less CPU time than its limit. Together they take far longer than one program may wait.
#[tokio::test(flavor = "multi_thread")]
async fn more_programs_than_cores_change_no_outcome() {
    let slots = 12 * std::thread::available_parallelism().map_or(2, usize::from);
    let mut limits = ExecSettings { slots: Some(slots), ..without_stability(any_sandbox()) };
    limits.output.timeout = 0.2;
    let executor = start(&limits).await;
    let code = "
import time

def busy(x):
    while time.process_time() < 0.15:
        pass
    return x
";
    let all = (0..slots).map(|n| {
        let examples = format!("examples = [dict(x={n})]");
        run_record(&executor, record(&n.to_string(), "busy", code.into(), examples))
    });
    for (n, executed) in join_all(all).await.into_iter().enumerate() {
        assert_eq!(executed["executions"][0]["outcome"], json!({"return": n.to_string()}));
    }
    executor.shutdown().await;
}

/// When the machine runs out of memory, the kernel kills the largest process, even if others are the reason.
#[tokio::test(flavor = "multi_thread")]
async fn a_program_that_the_machine_killed_runs_again() {
    // No other test uses this limit, not even in another checkout, so it identifies the programs of this test.
    let memory_limit = 1_000 + u64::from(std::process::id() % 10_000);
    let mut limits = without_stability(any_sandbox());
    limits.output.memory_limit = memory_limit;
    let executor = start(&limits).await;
    // The first call ends its process. So the second one runs in a new process with the full time limit.
    let code = "
import os, time

def large(x):
    if x == 0:
        os._exit(1)
    data = b'x' * 100_000_000
    while time.process_time() < 0.3:
        pass
    return len(data) + x
";
    let killer = std::thread::spawn(move || {
        let begun = Instant::now();
        while large_program(memory_limit << 20).is_none_or(|pid| kill(pid, Signal::SIGKILL).is_err()) {
            assert!(begun.elapsed() < Duration::from_secs(300), "there was nothing to kill");
            std::thread::sleep(Duration::from_millis(1));
        }
    });
    // On a busy machine, the program may end before it is found. So it runs until it has been killed once.
    loop {
        let examples = "examples = [dict(x=0), dict(x=1)]".into();
        let executed = run_record(&executor, record("large", "large", code.into(), examples)).await;
        assert_eq!(executed["executions"][1]["outcome"], json!({"return": "100000001"}), "{executed}");
        if killer.is_finished() {
            break;
        }
    }
    killer.join().expect("the program was killed once");
    executor.shutdown().await;
}

/// Finds a process that uses more than 90 MB and has this limit for its address space.
fn large_program(address_space: u64) -> Option<Pid> {
    let is_large = |pid: &i32| {
        let read = |file: &str| fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
        let pages = read("statm").split(' ').nth(1).and_then(|pages| pages.parse().ok()).unwrap_or(0u64);
        pages * 4096 > 90_000_000 && read("limits").contains(&format!(" {address_space} "))
    };
    let processes = fs::read_dir("/proc").expect("/proc").flatten();
    let mut pids = processes.filter_map(|entry| entry.file_name().to_string_lossy().parse().ok());
    pids.find(is_large).map(Pid::from_raw)
}
