//! Reads `GeneratedInputs` as JSON Lines from stdin, runs them, and writes `ExecutedFunction` records to stdout. It has
//! the flags of `case2code execute`. The tests in `tests/suite/engine.rs` use it.

use std::{fs::File, io::Write, process::ExitCode, sync::Arc};

use clap::Parser;
use queue::{
    filter::{self, Reading},
    stage::{Stage, StageDecision, StageError},
};
use records::{ExecutedFunction, GeneratedInputs, reason::StageName};
use runtime::{
    error::{Failure, exit},
    shutdown,
};
use sandbox::{ExecSettings, Executor, settings::CheckArgs};

#[derive(Parser)]
struct Arguments {
    #[command(flatten)]
    settings: ExecSettings,
    #[command(flatten)]
    checks: CheckArgs,
    /// File for rejected records
    #[arg(long)]
    rejected: Option<std::path::PathBuf>,
}

struct Execute(Arc<Executor>);

impl Stage for Execute {
    type Input = GeneratedInputs;
    type Output = ExecutedFunction;
    const NAME: StageName = StageName::Execute;

    async fn process(&self, input: GeneratedInputs, _seed: u64) -> Result<StageDecision<ExecutedFunction>, StageError> {
        self.0.execute(&input, sandbox::Extent::Full).await
    }
}

fn main() -> ExitCode {
    runtime::telemetry::init_logs();
    let runtime = tokio::runtime::Runtime::new().map_err(anyhow::Error::from);
    exit(runtime.map_err(Failure::from).and_then(|runtime| {
        let result = runtime.block_on(run(Arguments::parse()));
        // Does not wait for the thread that reads stdin, because it cannot be stopped.
        runtime.shutdown_background();
        result
    }))
}

async fn run(arguments: Arguments) -> Result<(), Failure> {
    let stop = shutdown::on_signals().map_err(anyhow::Error::from)?;
    let executor = Arc::new(Executor::start(&arguments.settings.clone().with_checks(arguments.checks)).await?);
    let mut rejected = arguments.rejected.map(File::create).transpose()?;
    let rejected = rejected.as_mut().map(|file| file as &mut (dyn Write + Send));
    let (input, output) = (filter::open_input(None).await?, tokio::io::stdout());
    let concurrency = executor.concurrency();
    let reading = Reading { source: "stdin", seed: 0, read: records::read_record, stop: stop.clone() };
    let counts =
        filter::run(Arc::new(Execute(Arc::clone(&executor))), input, reading, concurrency, output, rejected).await;
    executor.shutdown().await;
    let counts = counts?;
    tracing::info!(passed = counts.passed, rejected = counts.rejected, "done");
    if stop.is_cancelled() { Err(Failure::InputCut) } else { Ok(()) }
}
