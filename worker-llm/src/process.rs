//! The program `worker-llm`. It takes functions from a run's queue, lets a model write example inputs for them, and publishes these.

use std::{process::ExitCode, sync::Arc};

use clap::{Args, Command};
use llm::budget::Usage;
use queue::{consume::Route, worker_process::WorkerProcess};
use runtime::{error::Failure, profile::ProfileArg};

use crate::{Writer, metrics::Metrics, settings::WriterSettings, task::LlmWorker};

/// The settings of the writer that `-h` shows. `--help` shows all.
const COMMON: [&str; 7] = ["writer", "review", "llm_url", "model", "cache", "price", "max_cost"];

/// The `main` function of the program `worker-llm`.
#[tokio::main]
pub async fn main() -> ExitCode {
    let command = Command::new("worker-llm").about("Fleet worker: writes example inputs and reviews with an LLM");
    let command = WriterSettings::augment_args(ProfileArg::augment_args(command)).mut_args(|option| {
        let is_common = COMMON.contains(&option.get_id().as_str());
        option.hide_short_help(!is_common)
    });
    WorkerProcess::run(command.next_help_heading("General"), work).await
}

async fn work(worker: WorkerProcess) -> Result<(), Failure> {
    let mut settings = worker.settings::<WriterSettings>()?.under(worker.settings::<ProfileArg>()?.profile);
    settings.llm.waits_for_quota = true;
    let budget = settings.budget(Usage::default())?;
    // They show from the start whether the servers work.
    let metrics = Metrics::unregistered()?;
    worker.register(metrics.collectors())?;
    let writer = worker.start(|| Writer::start_with_metrics(&settings, budget.clone(), metrics.clone())).await?;
    let identity = vec![settings.identity(), writer.identity()];
    let stop = budget.stops(&worker.stop);
    worker
        .consume(
            (Arc::new(LlmWorker::new(writer)), identity),
            Vec::new(),
            Route::WRITE_INPUTS,
            settings.concurrency(),
            stop,
            || budget.why(),
        )
        .await
}
