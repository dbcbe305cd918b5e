//! The program `worker-exec`. It reads its settings, starts the sandboxes, and runs the stage of [`crate::fleet_stage`]
//! on the queues of a broker.

use std::{path::PathBuf, process::ExitCode, sync::Arc};

use clap::{Args, Command};
use queue::worker_process::WorkerProcess;
use runtime::error::Failure;
use sandbox::{
    Executor, backends,
    settings::{ExecSettings, ImportsArg},
};

use crate::standing::WorkerSandboxes;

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
    let command = ImportsArg::augment_args(Command::new("worker-exec"));

    // The description comes last, because each group of settings replaces it with its own doc comment.
    ExecSettings::augment_args(command).about("Fleet worker: runs functions in sandboxes")
}

/// Serves every run that announces itself.
async fn work(process: WorkerProcess) -> Result<(), Failure> {
    let settings = process.settings::<ExecSettings>()?.with_imports(&process.settings::<ImportsArg>()?.imports);
    let executor = Arc::new(process.start(|| Executor::start(&settings)).await?);
    process.register(executor.metrics().collectors())?;

    let sandboxes = WorkerSandboxes { executor: Arc::clone(&executor), settings };
    let result = process.serve_all_runs(sandboxes).await;

    executor.shutdown().await;
    result
}
