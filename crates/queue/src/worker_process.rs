//! What the worker programs of a fleet have in common.

use std::{net::SocketAddr, path::PathBuf, process::ExitCode};

use clap::{ArgMatches, Args, Command, FromArgMatches};
use runtime::{
    error::Failure,
    settings::{self, retry_while_unavailable},
    shutdown::{CancellationToken, ignore_interrupted, unless_stopped},
    telemetry::{self, Collectors, Telemetry},
};

use crate::{
    rabbitmq::BrokerSettings,
    standing::{self, Resources},
};

/// Fleet worker: takes records from the queues of a run, and publishes the results.
#[derive(Args)]
#[command(next_help_heading = "General")]
pub(crate) struct WorkerArgs {
    /// Settings file (TOML). Its keys are the names of the flags, with underscores
    #[arg(long, value_name = "FILE", env = "CASE2CODE_CONFIG")]
    config: Option<PathBuf>,
    /// Address on which to serve /metrics, /livez and /readyz, e.g. 127.0.0.1:9091
    #[arg(long, value_name = "ADDR", env = "CASE2CODE_METRICS_ADDR")]
    metrics_addr: Option<SocketAddr>,
    /// With --run: do no work while the settings that change the output differ from those of the run. Without this flag, a difference
    /// is only reported
    #[arg(long)]
    pub same_settings: bool,
    #[command(flatten)]
    pub broker: BrokerSettings,
}

/// A worker that has read its flags.
pub struct WorkerProcess {
    pub(crate) name: String,
    matches: ArgMatches,
    pub(crate) args: WorkerArgs,
    pub(crate) telemetry: Telemetry,
    /// Cancelled by the first signal to stop.
    pub stop: CancellationToken,
}

impl WorkerProcess {
    /// The `main` function of a worker. `command` has the flags of its stage.
    pub async fn run<F>(command: Command, work: impl FnOnce(Self) -> F) -> ExitCode
    where
        F: Future<Output = Result<(), Failure>>,
    {
        if let Some(exit_code) = telemetry::probe() {
            return exit_code;
        }
        telemetry::init_logs();
        runtime::descriptors::raise_limit();
        let result = async { work(Self::prepare(command).await?).await };
        runtime::error::exit(ignore_interrupted(result.await))
    }

    async fn prepare(command: Command) -> Result<Self, Failure> {
        let name = command.get_name().to_owned();
        let command = WorkerArgs::augment_args(command).version(env!("CARGO_PKG_VERSION")).max_term_width(100);
        let matches = settings::read(command)?;
        let args = parse::<WorkerArgs>(&matches)?;
        if args.broker.run.is_some() {
            args.broker.part_name()?;
        }
        let telemetry = Telemetry::of(&name, Some(args.broker.run.as_deref().unwrap_or(standing::RUN_LABEL)))?;
        let stop = runtime::shutdown::on_signals().map_err(anyhow::Error::from)?;
        telemetry.serve(args.metrics_addr)?;
        Ok(Self { name, matches, args, telemetry, stop })
    }

    /// A group of settings, from the flags, the environment and the settings file.
    pub fn settings<T: FromArgMatches>(&self) -> Result<T, Failure> {
        parse(&self.matches)
    }

    /// The run that `--run` names. `None` for a standing worker.
    pub fn own_run(&self) -> Option<&BrokerSettings> {
        Some(&self.args.broker).filter(|broker| broker.run.is_some())
    }

    /// Serves every run on the broker until the process is stopped. `planned` are the flags that a run decides.
    pub async fn stand(&self, resources: impl Resources, planned: Vec<String>) -> Result<(), Failure> {
        let unread = planned.iter().map(String::as_str).chain(["profile", "parts", "part"]);
        settings::warn_of(unread, "without --run; give it to `case2code run --fleet`");
        settings::warn_of(["same-settings"], "without --run, because the worker follows each run's plan");
        standing::serve(resources, &self.args.broker, &self.telemetry, &self.stop).await
    }

    /// Starts the stage. Tries again for up to `--startup-wait` seconds while a service is not available.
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
