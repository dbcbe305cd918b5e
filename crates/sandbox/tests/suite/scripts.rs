//! What extended scripts may do beyond functions, and where that ends.

use records::{EvaluationRequest, RunResult, ScriptRun, Work};
use sandbox::{ExecSettings, Executor, settings::SandboxChoice};

use crate::common::{any_sandbox, record, run_record, settings, start, without_stability};

/// Looks for what a script has left, and for its rights.
const NEXT_FUNCTION: &str = "
import os, signal, time
def look():
    time.sleep(0.01)
    try:
        os.fork()
    except PermissionError:
        return os.listdir(), os.path.exists('/dev/shm')
";

pub async fn run_script(executor: &Executor, code: &str, limit_ms: u64) -> ScriptRun {
    let request = EvaluationRequest {
        function: record("script", "", code.into(), String::new()).function,
        work: Work::Script { stdin: String::new(), options: Default::default() },
        cpu_limit_ms: Some(limit_ms),
    };
    let answer = executor.evaluate(&request).await.expect("the sandbox works");
    let RunResult::Script(run) = answer.ran else { panic!("no result of a script") };
    run
}

/// The heading of each attack ends with a part of the expected `ScriptRun`.
async fn run_attacks(sandbox: SandboxChoice) {
    let executor = start(&without_stability(sandbox)).await;
    let mut problems = Vec::new();
    for attack in include_str!("../script-attacks.txt").split("### ").skip(1) {
        let (heading, code) = attack.split_once('\n').expect("a heading");
        let (_, expected) = heading.split_once(" => ").expect("an expected result");
        let limit_ms = if expected == "return_code: None" { 200 } else { 30_000 };
        let run = format!("{:?}", run_script(&executor, code, limit_ms).await);
        let next = run_record(&executor, record("next", "look", NEXT_FUNCTION.into(), "examples = [{}]".into())).await;
        let found = &next["executions"][0]["outcome"];
        if !run.contains(expected) || found["return"] != "([], False)" || executor.opened() > 1 {
            problems.push(format!("{heading}: {run}, then {found} in sandbox {}", executor.opened()));
        }
    }
    executor.shutdown().await;
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[tokio::test]
async fn contained_in_namespaces() {
    run_attacks(SandboxChoice::Namespace).await;
}

#[tokio::test]
async fn contained_in_docker() {
    run_attacks(SandboxChoice::Docker).await;
}

#[test]
fn contained_as_an_ordinary_user() {
    crate::sandbox::run_as_an_ordinary_user("scripts::contained_in_namespaces");
}

#[tokio::test]
async fn a_weaker_sandbox_says_what_it_lacks() {
    let executor = start(&settings(SandboxChoice::Process)).await;
    for (code, return_code, message) in [
        ("import os\nos.fork()", 1, "no child processes"),
        ("import os\nos.kill(os.getpid(), 0)", 1, "cannot send signals"),
        ("import threading\nthreading.Thread(target=print).start()", 0, "no threads"),
        ("import asyncio, signal\nsignal.alarm(99)\nasyncio.run(asyncio.sleep(0))", 0, ""),
    ] {
        let run = run_script(&executor, code, 10_000).await;
        assert!(run.return_code == Some(return_code) && run.message.contains(message), "{code}: {run:?}");
    }
    executor.shutdown().await;
}

#[tokio::test]
async fn installed_packages_need_no_flag() {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
    let settings = crate::imports::settings_with_module(folder.path(), &[]);
    // The namespace sandbox has its own /tmp.
    let sandbox = if folder.path().starts_with("/tmp") { SandboxChoice::Process } else { any_sandbox() };
    let executor = start(&ExecSettings { sandbox, ..settings }).await;
    let run = run_script(&executor, "import greetings\nprint(greetings.greet('Ann'))", 10_000).await;
    executor.shutdown().await;
    assert_eq!(run.stdout, "Hello Ann\n", "{run:?}");
}
