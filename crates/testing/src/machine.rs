//! What `.ci/machine.py` has found on this machine. With `cargo test` alone, the machine is taken to have everything.

use std::{env, fs, sync::LazyLock};

/// Something that not every machine has. `.ci/machine.py` has a check with the same name for each.
#[derive(Clone, Copy, Debug)]
pub enum Need {
    /// The program `rabbitmq-server`.
    RabbitMq,
    /// An engine at the usual socket, with the sandbox's base image.
    Docker,
    /// What `--sandbox namespace` needs.
    Namespaces,
    /// A user other than root who can create namespaces and run the tests.
    OrdinaryUser,
    /// What `--sandbox process` needs.
    Landlock,
    /// The program `openssl`.
    OpenSsl,
    /// The program `git`.
    Git,
    /// A Python whose executable links to zlib, so that a test can move that library.
    PythonWithZlib,
}

/// Ends the test if the machine lacks this. `make test` then counts it as left out.
pub fn need(need: Need) {
    let name = format!("{need:?}");
    let missing = env::var("TEST_MISSING").unwrap_or_default();
    if missing.split(',').any(|missing| missing == name) {
        if let Some(file) = env::var_os("TEST_LEFT_OUT") {
            fs::write(file, &name).expect("the runner has made the folder");
        }
        panic!("this test needs {name}");
    }
}

/// The value of `--sandbox` for tests that only need some sandbox.
pub fn sandbox() -> &'static str {
    static NAME: LazyLock<String> = LazyLock::new(|| env::var("TEST_SANDBOX").unwrap_or("namespace".into()));
    &NAME
}

/// The path of a Python. It is the system's if possible, because other users can run that too.
pub fn python() -> &'static str {
    static PATH: LazyLock<String> = LazyLock::new(|| env::var("TEST_PYTHON").unwrap_or("/usr/bin/python3".into()));
    &PATH
}
