//! The program `worker-llm`. It takes functions from a run's queue, lets a model write example inputs for them, and publishes these.

use std::{process::ExitCode, sync::Arc};

use clap::{Args, Command};
use llm::budget::Usage;
use queue::{consume::Route, rabbitmq::once::OncePerRun, worker_process::WorkerProcess};
use runtime::{error::Failure, profile::ProfileArg};
use serde_json::json;

use crate::{
    Writer,
    metrics::Metrics,
    roles::{Role, RoleArgs},
    settings::WriterSettings,
    standing::{PLANNED_FLAGS, Servers},
    task::LlmWorker,
};

/// The settings of the writer that `-h` shows. `--help` shows all.
const COMMON: [&str; 5] = ["role", "llm_url", "model", "concurrency", "cache"];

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
    let command = Command::new("worker-llm").about("Fleet worker: writes example inputs and reviews with an LLM");
    let command = WriterSettings::augment_args(ProfileArg::augment_args(command));
    let command = OnlyRole::augment_args(RoleArgs::augment_args(command)).mut_args(|option| {
        let is_common = COMMON.contains(&option.get_id().as_str());
        option.hide_short_help(!is_common)
    });
    WorkerProcess::run(command.next_help_heading("General"), work).await
}

async fn work(worker: WorkerProcess) -> Result<(), Failure> {
    let mut settings = worker.settings::<WriterSettings>()?.under(worker.settings::<ProfileArg>()?.profile);
    settings.llm.is_in_fleet = true;
    let settings = settings.with_roles(&worker.settings()?)?.serving(worker.settings::<OnlyRole>()?.role);
    if settings.models().iter().any(|model| model.batch.is_some()) {
        return Err(Failure::Usage("batches work only in `case2code run`".into()));
    }
    // They show from the start whether the servers work.
    let metrics = Metrics::unregistered()?;
    worker.register(metrics.collectors())?;
    let Some(run) = worker.own_run() else {
        return worker.stand(Servers::new(settings, metrics.client)?, &PLANNED_FLAGS).await;
    };
    let budget = settings.budget(Usage::default())?;
    let writer = worker.start(|| Writer::start_with_metrics(&settings, budget.clone(), metrics.clone())).await?;
    let mut identity = vec![settings.identity(), writer.identity()];
    identity.extend(settings.only_role.map(|role| json!({ "role": role.name() })));
    let stop = budget.stops(&worker.stop);
    worker
        .consume(
            (Arc::new(LlmWorker::sharing(writer, OncePerRun::new(run)?)), identity),
            settings.only_role.map_or(Route::WRITE_INPUTS, Role::route),
            settings.concurrency(),
            stop,
            || budget.why(),
        )
        .await
}
