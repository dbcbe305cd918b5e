//! The program `worker-llm`. It takes tasks from a run's queues, asks a model, and publishes the results.

use std::process::ExitCode;

use clap::{Args, Command};
use llm::settings::{LlmSettings, ServerSettings};
use queue::worker_process::WorkerProcess;
use runtime::{error::Failure, settings::defaults};

use crate::{
    metrics::Metrics,
    roles::{Role, RoleArgs},
    settings::WriterSettings,
    standing::LlmResources,
};

/// The flags that `-h` shows. `--help` shows all.
const COMMON_OPTIONS: [&str; 5] = ["role", "llm_url", "model", "concurrency", "cache"];

/// What a worker brings to every run. All else comes from the run's plan.
#[derive(Args)]
#[command(next_help_heading = "The model")]
struct ResourceArgs {
    /// Serve only this role. Other workers must serve the others [default: all roles]
    #[arg(long, value_enum)]
    role: Option<Role>,
    /// Serve only the runs with this model [default: each run whose model the servers list]
    #[arg(long, value_name = "NAME")]
    model: Option<String>,
    #[command(flatten)]
    servers: ServerSettings,
    /// Price of a million prompt tokens and of a million completion tokens, e.g. 0.15,0.6, for this worker's metrics. A
    /// run has its own --price
    #[arg(long, value_name = "IN,OUT", allow_hyphen_values = true)]
    price: Option<String>,
}

/// The `main` function of the program `worker-llm`.
#[tokio::main]
pub async fn main() -> ExitCode {
    WorkerProcess::run(command(), work).await
}

/// Returns the command with the flags that only this worker has.
pub fn command() -> Command {
    let command = RoleArgs::augment_args(ResourceArgs::augment_args(Command::new("worker-llm")));

    // The description comes last, because each group of settings replaces it with its own doc comment.
    command.about("Fleet worker: writes example inputs and reviews with an LLM").mut_args(|option| {
        let is_common = COMMON_OPTIONS.contains(&option.get_id().as_str());
        option.hide_short_help(!is_common)
    })
}

/// Serves every run that announces itself.
async fn work(worker: WorkerProcess) -> Result<(), Failure> {
    let settings = read_settings(&worker)?;

    // These metrics are registered before any run begins, so that they show at once whether the servers work.
    let metrics = Metrics::unregistered()?;
    worker.register(metrics.collectors())?;

    worker.serve_all_runs(LlmResources::new(settings, metrics.client)?).await
}

fn read_settings(worker: &WorkerProcess) -> Result<WriterSettings, Failure> {
    let ResourceArgs { role, model, servers, price } = worker.settings()?;
    let mut settings: WriterSettings = defaults();
    settings.llm = LlmSettings { model, servers, price, is_in_fleet: true, ..settings.llm };

    let settings = settings.with_roles(&worker.settings::<RoleArgs>()?)?.serving(role);
    if settings.models().iter().any(|model| model.batch.is_some()) {
        return Err(Failure::Usage("batches work only in `case2code run`".into()));
    }
    Ok(settings)
}
