//! Finds out which sandbox backends work on this machine. `case2code doctor` prints the findings.

use crate::{
    Executor,
    settings::{ExecSettings, SandboxChoice},
};

/// How good a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FindingSeverity {
    /// Nothing needs to change.
    Fine,
    /// The backend works, but with weaker isolation than possible.
    Weak,
    /// The backend does not work, because the checked thing is missing.
    Missing,
}

/// The state of one thing that a backend needs.
#[derive(Clone, Debug)]
pub struct Finding {
    /// `docker`, `namespace` or `process`.
    pub backend: &'static str,
    /// The thing that was checked.
    pub subject: &'static str,
    /// Whether the thing is fine, weak or missing.
    pub state: FindingSeverity,
    /// Details, and how to fix what is missing.
    pub words: String,
}

/// Opens a sandbox and runs a program in it. The last finding says whether the backend works.
pub async fn of_backend(sandbox: SandboxChoice, settings: &ExecSettings) -> Vec<Finding> {
    let backend = match sandbox {
        SandboxChoice::Namespace => "namespace",
        SandboxChoice::Process => "process",
        _ => "docker",
    };

    let executor = match Executor::start(&ExecSettings { sandbox, ..settings.clone() }).await {
        Ok(executor) => executor,
        Err(failure) => {
            return vec![Finding {
                backend,
                subject: "sandbox",
                state: FindingSeverity::Missing,
                words: failure.to_string(),
            }];
        }
    };
    executor.shutdown().await;

    let mut findings = Vec::new();
    if !executor.has_landlock() {
        let words = "not available in the sandbox, so programs can read more files; all other protection still works. \
                     It needs Linux 5.13 or later with `landlock` in the kernel parameter lsm=";
        findings.push(Finding { backend, subject: "landlock", state: FindingSeverity::Weak, words: words.to_owned() });
    }

    let mut state = FindingSeverity::Fine;
    let mut words = format!("opens and answers, Python {}", executor.info().python);
    if backend == "process" {
        state = FindingSeverity::Weak;
        words += "; it isolates less than the others, see docs/sandbox.md";
    }
    findings.push(Finding { backend, subject: "sandbox", state, words });
    findings
}
