//! Tests `--imports` with a Python that has a module of its own.

use std::{fs, path::Path, process::Command};

use crate::common::{record, run_record, settings, start};
use sandbox::{ExecSettings, Executor, settings::SandboxChoice};

/// Settings for a Python with the module `greetings`, which is installed in a new virtual environment.
pub fn settings_with_module(folder: &Path, imports: &[&str]) -> ExecSettings {
    let status = Command::new(testing::python()).args(["-m", "venv", "--without-pip"]).arg(folder).status();
    assert!(status.expect("Python starts").success());
    let packages = fs::read_dir(folder.join("lib")).expect("lib").flatten().next().expect("a Python version");
    let module = "def greet(name):\n    return 'Hello ' + name\n";
    fs::write(packages.path().join("site-packages/greetings.py"), module).expect("the module");
    let imports: Vec<String> = imports.iter().map(|module| (*module).to_owned()).collect();
    ExecSettings { python: Some(folder.join("bin/python3")), ..settings(SandboxChoice::Process).with_imports(&imports) }
}

#[tokio::test]
async fn programs_can_use_a_module_that_is_installed() {
    let folder = tempfile::tempdir().expect("a folder");
    let executor = start(&settings_with_module(folder.path(), &["greetings"])).await;
    // It is in `sys.modules` before the program imports it.
    let program = "import sys\nwas_loaded = 'greetings' in sys.modules\nimport greetings\n\
                   def f(name):\n    return greetings.greet(name), was_loaded\n";
    let executed =
        run_record(&executor, record("test", "f", program.into(), "examples = [dict(name='Ann')]".into())).await;
    executor.shutdown().await;
    assert_eq!(executed["executions"][0]["outcome"]["return"], "('Hello Ann', True)", "{executed:#}");
}

#[tokio::test]
async fn a_missing_module_is_named_at_the_start() {
    let folder = tempfile::tempdir().expect("a folder");
    let settings = settings_with_module(folder.path(), &["greetings", "farewells"]);
    let failure = Executor::start(&settings).await.err().expect("a module is missing").to_string();
    assert!(failure.contains("--imports farewells"), "{failure}");
}

#[tokio::test]
async fn packages_in_the_scratch_folder_are_an_error() {
    let folder = tempfile::tempdir_in("/tmp").expect("a folder");
    let settings = settings_with_module(folder.path(), &["greetings"]);
    let settings = ExecSettings { sandbox: SandboxChoice::Namespace, ..settings };
    let failure = Executor::start(&settings).await.err().expect("programs cannot see /tmp").to_string();
    assert!(failure.contains("--sandbox process"), "{failure}");
}

#[tokio::test]
async fn a_package_finds_its_interpreter_and_nothing_else_in_proc() {
    testing::need(testing::Need::Namespaces);
    let folder = tempfile::tempdir_in("/var/tmp").expect("a folder");
    let settings = settings_with_module(folder.path(), &["greetings"]);
    let executor = start(&ExecSettings { sandbox: SandboxChoice::Namespace, ..settings }).await;
    let program = "import os\ndef f(others):\n    \
                   return 'python' in os.readlink('/proc/self/exe'), any(os.path.lexists('/proc/' + it) for it in others)\n";
    let examples = "examples = [dict(others=['1', 'self/environ', 'self/fd', 'self/root', 'cpuinfo'])]";
    let executed = run_record(&executor, record("test", "f", program.into(), examples.into())).await;
    executor.shutdown().await;
    assert_eq!(executed["executions"][0]["outcome"]["return"], "(True, False)", "{executed:#}");
}
