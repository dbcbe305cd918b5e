//! The start-up code that the programs worker-llm and worker-exec have in common: logs, flags, metrics and signals.
//!
//! Without `--run`, a worker is a standing worker. With `--run`, it belongs to the old fleet and serves only that run.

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

// The flags that every worker has. A doc comment would replace the description of the program in `--help`.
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
    /// The name of the program, such as `worker-llm`.
    pub(crate) name: String,
    matches: ArgMatches,
    pub(crate) args: WorkerArgs,
    pub(crate) telemetry: Telemetry,
    /// Cancelled by the first signal to stop.
    pub stop: CancellationToken,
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
        let name = command.get_name().to_owned();
        let matches = settings::read(Self::with_flags(command))?;
        let args = parse::<WorkerArgs>(&matches)?;
        if args.broker.run.is_some() {
            // The name is not needed yet. The call fails early if `--run` or `--part` is invalid.
            args.broker.part_name()?;
        }

        let run_label = args.broker.run.as_deref().unwrap_or(standing::RUN_LABEL);
        let telemetry = Telemetry::of(&name, Some(run_label))?;
        let stop = runtime::shutdown::on_signals().map_err(anyhow::Error::from)?;
        telemetry.serve(args.metrics_addr)?;

        Ok(Self { name, matches, args, telemetry, stop })
    }

    /// Reads a group of settings from the flags, the environment and the settings file.
    pub fn settings<T: FromArgMatches>(&self) -> Result<T, Failure> {
        parse(&self.matches)
    }

    /// Returns the broker settings of the run that was given with `--run`. `None` for a standing worker.
    pub fn own_run(&self) -> Option<&BrokerSettings> {
        let broker = &self.args.broker;
        if broker.run.is_some() { Some(broker) } else { None }
    }

    /// Serves every run on the broker until the process is stopped.
    ///
    /// `planned_flags` lists the flags whose values come from each run's plan. If the user has given one of them to the
    /// worker, it is ignored with a warning.
    pub async fn serve_all_runs(&self, resources: impl Resources, planned_flags: Vec<String>) -> Result<(), Failure> {
        let ignored_flags = planned_flags.iter().map(String::as_str).chain(["profile", "parts", "part"]);
        settings::warn_of(ignored_flags, "without --run; give it to `case2code run --fleet`");
        settings::warn_of(["same-settings"], "without --run, because the worker follows each run's plan");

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
