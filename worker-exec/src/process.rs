//! The program `worker-exec`. It reads its settings, starts the sandboxes, and runs the stage of [`crate::fleet_stage`]
//! on the queues of a broker.

use std::{path::PathBuf, process::ExitCode, sync::Arc};

use clap::{Args, Command};
use queue::worker_process::WorkerProcess;
use runtime::{error::Failure, profile::ProfileArg, settings::flags_of};
use sandbox::{
    Executor, backends,
    settings::{CheckArgs, ExecSettings, ImportsArg},
};

use crate::{legacy, standing::WorkerSandboxes};

/// Runs the program.
#[tokio::main]
pub async fn main() -> ExitCode {
    if let Some(socket_folder) = folder_of_sandbox_command() {
        // `listen` returns only if it fails.
        let failure = backends::listen(&socket_folder);
        return runtime::error::exit(Err(failure));
    }

    WorkerProcess::run(command(), work).await
}

/// Returns `DIR` if the program was called as `worker-exec sandbox DIR`. That call is not a worker, but the entry point
/// of the containers that a worker with `--sandbox socket:DIR` uses.
fn folder_of_sandbox_command() -> Option<PathBuf> {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    match &arguments[..] {
        [command, folder] if command == "sandbox" => Some(PathBuf::from(folder)),
        _ => None,
    }
}

/// Returns the command with the flags that only this worker has.
pub fn command() -> Command {
    let command = ProfileArg::augment_args(Command::new("worker-exec"));
    let command = ImportsArg::augment_args(command);
    let command = ExecSettings::augment_args(command);

    // The description comes last, because each group of settings replaces it with its own doc comment.
    CheckArgs::augment_args(command).about("Fleet worker: runs functions in sandboxes")
}

async fn work(process: WorkerProcess) -> Result<(), Failure> {
    let settings = read_settings(&process)?;

    if process.own_run().is_some() {
        legacy::serve(&process, settings).await
    } else {
        serve_all_runs(&process, settings).await
    }
}

fn read_settings(process: &WorkerProcess) -> Result<ExecSettings, Failure> {
    let settings = process.settings::<ExecSettings>()?.with_checks(process.settings()?);
    let settings = settings.under(process.settings::<ProfileArg>()?.profile);
    Ok(settings.with_imports(&process.settings::<ImportsArg>()?.imports))
}

async fn serve_all_runs(process: &WorkerProcess, settings: ExecSettings) -> Result<(), Failure> {
    let executor = Arc::new(process.start(|| Executor::start(&settings)).await?);
    process.register(executor.metrics().collectors())?;

    let sandboxes = WorkerSandboxes { executor: Arc::clone(&executor), settings };
    let planned_flags = flags_of::<CheckArgs>();
    let result = process.serve_all_runs(sandboxes, planned_flags).await;

    executor.shutdown().await;
    result
}
