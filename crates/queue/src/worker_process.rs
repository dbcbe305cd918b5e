//! The start-up code that the programs worker-llm and worker-exec have in common: logs, flags, metrics and signals.

use std::{net::SocketAddr, path::PathBuf, process::ExitCode};

use clap::{ArgMatches, Args, Command, FromArgMatches};
use runtime::{
    error::Failure,
    settings::{self, retry_while_unavailable},
    shutdown::{CancellationToken, ignore_interrupted, unless_stopped},
    telemetry::{self, Collectors, Telemetry},
};

use crate::{
    rabbitmq::BrokerAddress,
    standing::{self, Resources},
};

// The flags that every worker has. A doc comment would replace the description of the program in `--help`.
#[derive(Args)]
#[command(next_help_heading = "General")]
struct WorkerArgs {
    /// Settings file (TOML). Its keys are the names of the flags, with underscores
    #[arg(long, value_name = "FILE", env = "CASE2CODE_CONFIG")]
    config: Option<PathBuf>,
    /// Address on which to serve /metrics, /livez and /readyz, e.g. 127.0.0.1:9091
    #[arg(long, value_name = "ADDR", env = "CASE2CODE_METRICS_ADDR")]
    metrics_addr: Option<SocketAddr>,
    #[command(flatten)]
    broker: BrokerAddress,
}

/// A worker that has read its flags.
pub struct WorkerProcess {
    matches: ArgMatches,
    args: WorkerArgs,
    telemetry: Telemetry,
    /// Cancelled by the first signal to stop.
    stop: CancellationToken,
}

impl WorkerProcess {
    /// The `main` function of a worker. `command` has the flags of its stage, and `work` is called once they are read.
    pub async fn run<F>(command: Command, work: impl FnOnce(Self) -> F) -> ExitCode
    where
        F: Future<Output = Result<(), Failure>>,
    {
        // The program may have been started only as a health check of a running worker.
        if let Some(exit_code) = telemetry::probe() {
            return exit_code;
        }

        telemetry::init_logs();
        runtime::descriptors::raise_limit();

        let result = match Self::prepare(command).await {
            Ok(process) => work(process).await,
            Err(failure) => Err(failure),
        };
        runtime::error::exit(ignore_interrupted(result))
    }

    /// Adds the flags that every worker has to those of its stage.
    pub fn with_flags(command: Command) -> Command {
        // Each group of flags replaces the description with its own doc comment.
        let about = command.get_about().cloned().unwrap_or_default();
        let command = WorkerArgs::augment_args(command).about(about).long_about(None);
        command.version(env!("CARGO_PKG_VERSION")).max_term_width(100)
    }

    /// Reads the settings, begins to listen for signals, and serves the metrics.
    async fn prepare(command: Command) -> Result<Self, Failure> {
        if settings::is_set("run") {
            let message = "a worker takes no --run, and serves every `case2code run --fleet`; give that command the flags \
                           that change samples, such as --review and --temperature";
            return Err(Failure::Usage(message.into()));
        }

        let name = command.get_name().to_owned();
        let matches = settings::read(Self::with_flags(command))?;
        let args = parse::<WorkerArgs>(&matches)?;

        let telemetry = Telemetry::of(&name, Some(standing::RUN_LABEL))?;
        let stop = runtime::shutdown::on_signals().map_err(anyhow::Error::from)?;
        telemetry.serve(args.metrics_addr)?;

        Ok(Self { matches, args, telemetry, stop })
    }

    /// Reads a group of settings from the flags, the environment and the settings file.
    pub fn settings<T: FromArgMatches>(&self) -> Result<T, Failure> {
        parse(&self.matches)
    }

    /// Serves every run on the broker until the process is stopped.
    pub async fn serve_all_runs(&self, resources: impl Resources) -> Result<(), Failure> {
        standing::serve(resources, &self.args.broker, &self.telemetry, &self.stop).await
    }

    /// Calls `start`, which starts what the stage needs. Tries again for up to `--startup-wait` seconds while a
    /// service is not available.
    pub async fn start<T, F>(&self, start: impl FnMut() -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        unless_stopped(&self.stop, retry_while_unavailable(self.args.broker.startup_wait, start)).await
    }

    /// Registers the metrics of the stage.
    pub fn register(&self, collectors: Collectors) -> Result<(), Failure> {
        Ok(telemetry::register(&self.telemetry.registry, collectors)?)
    }
}

fn parse<T: FromArgMatches>(matches: &ArgMatches) -> Result<T, Failure> {
    T::from_arg_matches(matches).map_err(|error| Failure::Usage(error.to_string()))
}
