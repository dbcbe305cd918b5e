//! The program `worker-exec`. It takes functions and their inputs from a run's queue, runs them in sandboxes and
//! publishes the outcomes.

use std::{path::Path, process::ExitCode, sync::Arc};

use clap::{Args, Command};
use queue::worker_process::WorkerProcess;
use runtime::{error::Failure, profile::ProfileArg, settings::flags_of};
use sandbox::{
    Executor, backends,
    settings::{CheckArgs, ExecSettings, ImportsArg},
};

use crate::{legacy, plan::Sandboxes};

/// Runs the program.
#[tokio::main]
pub async fn main() -> ExitCode {
    // The entry point of the containers that `--sandbox socket:DIR` uses.
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    if let [command, folder] = &arguments[..]
        && command == "sandbox"
    {
        return runtime::error::exit(Err(backends::listen(Path::new(folder))));
    }
    let command = Command::new("worker-exec").about("Fleet worker: runs functions in sandboxes");
    let command = ImportsArg::augment_args(ProfileArg::augment_args(command));
    WorkerProcess::run(CheckArgs::augment_args(ExecSettings::augment_args(command)), work).await
}

async fn work(worker: WorkerProcess) -> Result<(), Failure> {
    let settings = worker.settings::<ExecSettings>()?.with_checks(worker.settings()?);
    let settings = settings.under(worker.settings::<ProfileArg>()?.profile);
    let settings = settings.with_imports(&worker.settings::<ImportsArg>()?.imports);
    if worker.own_run().is_some() {
        return legacy::serve(&worker, settings).await;
    }
    let executor = Arc::new(worker.start(|| Executor::start(&settings)).await?);
    worker.register(executor.metrics().collectors())?;
    let sandboxes = Sandboxes { executor: Arc::clone(&executor), settings };
    let worked = worker.stand(sandboxes, flags_of::<CheckArgs>()).await;
    executor.shutdown().await;
    worked
}
