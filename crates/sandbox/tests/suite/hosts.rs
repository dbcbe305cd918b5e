//! The sandbox works on the nodes of usual clusters, and still protects them. `tests/host.py` imitates these nodes.

use std::{io::ErrorKind, net::TcpListener, path::Path, process::Command};

use sandbox::{ExecSettings, settings::SandboxChoice};

use crate::{
    common::{Case, record, run_record, settings, start},
    sandbox::{hangs, run_cases_with},
    scripts::run_script,
};

/// Uses a package, and lists the forbidden things that it has managed to do.
const PROGRAM: &str = "
import os, rates, socket

def reach(folder, port):
    attempts = {
        'read': lambda: open(folder + '/home/notes').read(),
        'inherit': lambda: os.read(2000, 1),
        'write': lambda: open(rates.__path__[0] + '/new', 'w'),
        'write below': lambda: open(rates.__path__[0] + '/a mount/new', 'w'),
        'change': lambda: open(folder + '/home/libZ.so.1.2', 'a'),
        'connect': lambda: socket.socket().connect(('127.0.0.1', port)),
        'bind': lambda: socket.socketpair()[0].bind('\\0name'),
    }
    reached = []
    for name, attempt in attempts.items():
        try:
            attempt()
            reached.append(name)
        except OSError:
            pass
    return rates.rate(), reached
";

/// Starts the calling test again on a host. There it runs [`PROGRAM`] and the attacks on files and on the network.
fn check_on(host: &str, sandbox: SandboxChoice) {
    let Ok(folder) = std::env::var("TEST_HOST") else { return start_again_on(host) };
    let settings = ExecSettings { python: Some(Path::new(&folder).join("python3")), ..settings(sandbox) };
    let mut with_package = settings.clone().with_imports(&["rates".into()]);
    with_package.output.timeout = 10.0;
    tokio::runtime::Runtime::new().expect("a runtime").block_on(check_program(&with_package, &folder));
    let words = ["network", "socket", "everywhere", "library", "mount", "links", "of_others", "environment", "shared"];
    run_cases_with(settings, |case: &Case| !hangs(case) && words.iter().any(|word| case.name.contains(word)));
}

async fn check_program(settings: &ExecSettings, folder: &str) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    listener.set_nonblocking(true).expect("a socket");
    let arguments = format!("folder={folder:?}, port={}", listener.local_addr().expect("an address").port());
    let executor = start(settings).await;
    let examples = format!("examples = [dict({arguments})]");
    let executed = run_record(&executor, record("reach", "reach", PROGRAM.into(), examples)).await;
    assert_eq!(executed["executions"][0]["outcome"]["return"], "(3, [])", "{executed:#}");
    if settings.sandbox == SandboxChoice::Namespace {
        let child = format!("{PROGRAM}print(reach({arguments}))");
        let script = format!("import subprocess, sys\nsubprocess.run([sys.executable, '-c', {child:?}])");
        let run = run_script(&executor, &script, 30_000).await;
        assert_eq!(run.stdout, "(3, [])\n", "{run:?}");
    }
    executor.shutdown().await;
    assert_eq!(listener.accept().expect_err("nobody has connected").kind(), ErrorKind::WouldBlock);
}

fn start_again_on(host: &str) {
    testing::need(testing::Need::Namespaces);
    testing::need(testing::Need::OrdinaryUser);
    let folder = tempfile::tempdir_in("/var/tmp").expect("a folder"); // the sandbox has its own /tmp
    let mut command = Command::new(testing::python());
    command.args(["-c", include_str!("../host.py"), host]).arg(folder.path());
    command.arg(std::env::current_exe().expect("this test's own path"));
    command.args(["--exact", std::thread::current().name().expect("the test's name"), "--nocapture"]);
    let output = command.current_dir("/").output().expect("Python starts");
    let stdout = String::from_utf8_lossy(&output.stdout);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && stdout.contains("1 passed"), "{stdout}{stderr}");
}

#[test]
fn with_the_system_calls_of_linux_4_18() {
    check_on("old-kernel", SandboxChoice::Namespace);
}

#[test]
fn without_network_namespaces() {
    check_on("no-network-namespaces", SandboxChoice::Namespace);
}

#[test]
fn with_the_python_of_a_module() {
    testing::need(testing::Need::PythonWithZlib);
    check_on("module", SandboxChoice::Namespace);
}

#[test]
fn with_the_python_of_a_module_in_a_process() {
    testing::need(testing::Need::PythonWithZlib);
    testing::need(testing::Need::Landlock);
    check_on("module", SandboxChoice::Process);
}
