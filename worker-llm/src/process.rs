//! The program `worker-llm`. It takes tasks from a run's queues, asks a model, and publishes the results.

use std::process::ExitCode;

use clap::{Args, Command};
use queue::worker_process::WorkerProcess;
use runtime::{error::Failure, profile::ProfileArg};

use crate::{
    legacy,
    metrics::Metrics,
    roles::{Role, RoleArgs},
    settings::WriterSettings,
    standing::{LlmResources, planned_flags},
};

/// The settings of the writer that `-h` shows. `--help` shows all.
const COMMON_OPTIONS: [&str; 5] = ["role", "llm_url", "model", "concurrency", "cache"];

/// Which tasks a worker takes.
#[derive(Args)]
struct OnlyRole {
    /// Serve only this role. Other workers must serve the others [default: all roles]
    #[arg(long, value_enum)]
    role: Option<Role>,
}

/// The `main` function of the program `worker-llm`.
#[tokio::main]
pub async fn main() -> ExitCode {
    WorkerProcess::run(command(), work).await
}

/// Returns the command with the flags that only this worker has.
pub fn command() -> Command {
    let command = WriterSettings::augment_args(ProfileArg::augment_args(Command::new("worker-llm")));
    let command = OnlyRole::augment_args(RoleArgs::augment_args(command));

    // The description comes last, because each group of settings replaces it with its own doc comment.
    command.about("Fleet worker: writes example inputs and reviews with an LLM").mut_args(|option| {
        let is_common = COMMON_OPTIONS.contains(&option.get_id().as_str());
        option.hide_short_help(!is_common)
    })
}

/// Serves every run that announces itself. With `--run`, serves only that run of the old fleet.
async fn work(worker: WorkerProcess) -> Result<(), Failure> {
    let settings = read_settings(&worker)?;

    // These metrics are registered before any run begins, so that they show at once whether the servers work.
    let metrics = Metrics::unregistered()?;
    worker.register(metrics.collectors())?;

    match worker.own_run() {
        None => worker.serve_all_runs(LlmResources::new(settings, metrics.client)?, planned_flags()).await,
        Some(run) => legacy::serve(&worker, run, settings, metrics).await,
    }
}

fn read_settings(worker: &WorkerProcess) -> Result<WriterSettings, Failure> {
    let settings = worker.settings::<WriterSettings>()?;
    let profile = worker.settings::<ProfileArg>()?.profile;
    let mut settings = settings.under(profile);
    settings.llm.is_in_fleet = true;

    let settings = settings.with_roles(&worker.settings::<RoleArgs>()?)?;
    let only_role = worker.settings::<OnlyRole>()?.role;
    let settings = settings.serving(only_role);

    if settings.models().iter().any(|model| model.batch.is_some()) {
        return Err(Failure::Usage("batches work only in `case2code run`".into()));
    }
    Ok(settings)
}
