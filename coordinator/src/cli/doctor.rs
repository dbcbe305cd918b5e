//! `case2code doctor`: checks which sandboxes work on this machine, whether the broker can be reached, and what an
//! LLM server accepts.

use clap::Args;
use llm::settings::LlmSettings;
use queue::rabbitmq::BrokerAddress;
use runtime::{
    command::print,
    error::Failure,
    settings::{Subset, UnreadFlags},
};
use sandbox::{
    settings::{ExecSettings, SandboxChoice},
    survey::{self, FindingSeverity},
};
use worker_llm::{roles::RoleArgs, settings::WriterSettings, trial::try_server};

const FOR_THE_ADMINISTRATOR: &str = "see above for what is missing. Without Docker and root, you need Python 3.9 or later. \
    Then ask the administrator for user namespaces (sysctl user.max_user_namespaces=15000), or for \
    Linux 6.2 or later with `landlock` in the kernel parameter lsm=";

#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    #[command(flatten)]
    exec: Subset<ExecSettings, Self>,
    #[command(flatten)]
    broker: BrokerAddress,
    #[command(flatten)]
    writer: Box<Subset<WriterSettings, Self>>,
    #[command(flatten)]
    roles: RoleArgs,
}

impl UnreadFlags for DoctorArgs {
    const UNREAD: &[&str] = &[
        "sandbox",
        "sandbox-programs",
        "slots",
        "timeout",
        "cache",
        "frugal",
        "inputs",
        "repair",
        "repair-prompt",
        "review",
        "rounds",
        "structured",
        "writer",
    ];
}

impl DoctorArgs {
    /// Prints a line for each requirement of each backend: `backend subject ok|weak|missing explanation`.
    pub(crate) async fn run(self) -> Result<(), Failure> {
        let writer = WriterSettings::clone(&self.writer).with_roles(&self.roles)?;

        let best_backend = check_sandboxes(&self.exec).await?;
        check_broker(&self.broker).await?;
        let server_failure = check_llm_servers(&writer).await?;
        print_choice_of_sandbox(best_backend, &self.exec)?;

        match server_failure {
            Some(failure) => Err(failure),
            None => Ok(()),
        }
    }
}

/// Checks all backends of the sandbox, the strongest first. Returns the name of the first one that works.
async fn check_sandboxes(exec: &ExecSettings) -> Result<Option<&'static str>, Failure> {
    let mut best_backend = None;
    for sandbox in [SandboxChoice::Docker, SandboxChoice::Namespace, SandboxChoice::Process] {
        let findings = survey::of_backend(sandbox, exec).await;
        for finding in &findings {
            print_line(finding.backend, finding.subject, finding.state, &finding.words)?;
        }

        // The last finding says whether the backend works.
        if best_backend.is_none()
            && let Some(last) = findings.last()
            && last.state != FindingSeverity::Missing
        {
            best_backend = Some(last.backend);
        }
    }
    Ok(best_backend)
}

async fn check_broker(broker: &BrokerAddress) -> Result<(), Failure> {
    match queue::rabbitmq::reach(broker).await {
        Ok(version) => print_line("fleet", "broker", FindingSeverity::Fine, &version),
        Err(failure) => {
            print_line("fleet", "broker", FindingSeverity::Missing, &format!("only a fleet needs one; {failure}"))
        }
    }
}

/// Tries each server of each model. A server that fails does not end the checks. The last such failure is returned, so
/// that the command can end with it.
async fn check_llm_servers(writer: &WriterSettings) -> Result<Option<Failure>, Failure> {
    let mut last_failure = None;
    for llm in writer.models() {
        let role = llm.role_name().unwrap_or("llm");
        let llm = LlmSettings { fails_at_closed_port: true, ..llm.clone() };

        for url in &llm.servers.llm_url {
            match try_server(writer, &llm, url).await {
                Ok(findings) => {
                    for finding in findings {
                        let state = if finding.is_fine { FindingSeverity::Fine } else { FindingSeverity::Weak };
                        print_line(role, finding.subject, state, &finding.explanation)?;
                    }
                }
                Err(failure) => {
                    print_line(role, "server", FindingSeverity::Missing, &failure.to_string())?;
                    last_failure = Some(failure);
                }
            }
        }
    }
    Ok(last_failure)
}

/// Prints which backend `--sandbox auto` would choose. Fails if no backend is usable.
fn print_choice_of_sandbox(best_backend: Option<&str>, exec: &ExecSettings) -> Result<(), Failure> {
    let Some(best) = best_backend else {
        return Err(Failure::Unavailable(format!("this machine has no working sandbox; {FOR_THE_ADMINISTRATOR}")));
    };

    // `--runtime` works only with Docker, so with that flag `auto` cannot fall back to another backend.
    if exec.runtime.is_some() && best != "docker" {
        let explanation = format!("takes nothing: without --runtime it would take {best}");
        print_line("=>", "--sandbox auto", FindingSeverity::Missing, &explanation)?;
        return Err(Failure::Unavailable("this machine does not have the runtime given with --runtime".into()));
    }

    if best == "process" {
        let explanation = "takes process, which is weaker: install Docker, or allow user namespaces (see above)";
        return print_line("=>", "--sandbox auto", FindingSeverity::Weak, explanation);
    }
    print_line("=>", "--sandbox auto", FindingSeverity::Fine, &format!("takes {best}"))
}

fn print_line(backend: &str, subject: &str, state: FindingSeverity, explanation: &str) -> Result<(), Failure> {
    let state = match state {
        FindingSeverity::Fine => "ok",
        FindingSeverity::Weak => "weak",
        FindingSeverity::Missing => "missing",
    };
    print(&format!("{backend:<10} {subject:<16} {state:<8} {explanation}\n"))
}
