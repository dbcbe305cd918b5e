//! What the worker programs of a fleet have in common.

use std::{
    convert::Infallible,
    net::SocketAddr,
    path::PathBuf,
    pin::pin,
    process::ExitCode,
    sync::{Arc, Mutex, PoisonError},
};

use clap::{ArgMatches, Args, Command, FromArgMatches};
use futures_util::future::{join_all, select_all};
use runtime::{
    error::Failure,
    settings::{self, retry_while_unavailable},
    shutdown::{CancellationToken, ignore_interrupted, unless_stopped},
    telemetry::{self, Collectors, Telemetry},
};
use serde_json::{Value, json};
use tokio::sync::OnceCell;

use crate::{
    consume::{Route, Shares, StageMetrics, consume_share},
    rabbitmq::{
        BrokerSettings, RabbitQueue, metrics::BrokerMetrics, settings_watch::SettingsWatch, topology::Topology,
    },
    sink_settings::SinkSettings,
    stage::Stage,
    stamped::StampedQueue,
    standing::{self, Resources},
    statement::{Statement, WorkerSettings},
};

/// Fleet worker: takes records from the queues of a run, and publishes the results.
#[derive(Args)]
#[command(next_help_heading = "General")]
struct WorkerArgs {
    /// Settings file (TOML). Its keys are the names of the flags, with underscores
    #[arg(long, value_name = "FILE", env = "CASE2CODE_CONFIG")]
    config: Option<PathBuf>,
    /// Address on which to serve /metrics, /livez and /readyz, e.g. 127.0.0.1:9091
    #[arg(long, value_name = "ADDR", env = "CASE2CODE_METRICS_ADDR")]
    metrics_addr: Option<SocketAddr>,
    /// With --run: do no work while the settings that change the output differ from those of the run. Without this flag, a difference
    /// is only reported
    #[arg(long)]
    same_settings: bool,
    #[command(flatten)]
    broker: BrokerSettings,
}

/// A worker that has read its flags.
pub struct WorkerProcess {
    name: String,
    matches: ArgMatches,
    args: WorkerArgs,
    telemetry: Telemetry,
    parts: OnceCell<Vec<RabbitQueue>>,
    /// Cancelled by the first signal to stop.
    pub stop: CancellationToken,
    /// Known while it consumes.
    pub sink_settings: SinkSettings,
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
        Ok(Self {
            name,
            matches,
            args,
            telemetry,
            parts: OnceCell::new(),
            stop,
            sink_settings: SinkSettings::default(),
        })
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
    pub async fn stand(&self, resources: impl Resources, planned: &[&str]) -> Result<(), Failure> {
        let unread = planned.iter().chain(&["profile", "parts", "part"]);
        settings::warn_of(unread, "without --run; give it to `case2code run --fleet`");
        settings::warn_of(["same-settings"], "without --run, because the worker follows each run's plan");
        standing::serve(resources, &self.args.broker, &self.telemetry, &self.stop).await
    }

    /// Starts the stage. Tries again for up to `--startup-wait` seconds while a service is not available. `case2code
    /// status` shows the reason meanwhile.
    pub async fn start<T, F>(&self, mut start: impl FnMut() -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let problem = Mutex::new(None);
        let problem = || problem.lock().unwrap_or_else(PoisonError::into_inner);
        let attempt = || {
            let attempt = start();
            async {
                let result = attempt.await;
                *problem() = result.as_ref().err().map(ToString::to_string);
                result
            }
        };
        let started = retry_while_unavailable(self.args.broker.startup_wait, attempt);
        unless_stopped(&self.stop, async {
            tokio::select! {
                result = started => result,
                // If the broker cannot be reached either, `consume` will fail for that reason.
                Ok(never) = self.keep_reporting(|| problem().clone(), Vec::new) => match never {},
            }
        })
        .await
    }

    /// Registers the metrics of the stage.
    pub fn register(&self, collectors: Collectors) -> Result<(), Failure> {
        Ok(telemetry::register(&self.telemetry.registry, collectors)?)
    }

    /// The queues of each part of the run. Connects to the broker at the first call.
    async fn parts(&self) -> Result<&Vec<RabbitQueue>, Failure> {
        let connect = async || {
            let metrics = BrokerMetrics::unregistered()?;
            let mut queues = Vec::new();
            for part in self.args.broker.each_part() {
                let topology = Topology::new(&part.part_name()?);
                queues.push(RabbitQueue::connect_with(&part, &self.name, topology, None, metrics.clone()).await?);
            }
            Ok(queues)
        };
        self.parts.get_or_try_init(connect).await
    }

    async fn keep_reporting(
        &self,
        problem: impl Fn() -> Option<String>,
        failing_servers: impl Fn() -> Vec<String>,
    ) -> Result<Infallible, Failure> {
        let parts = self.parts().await?.iter();
        let reports = parts.map(|part| Box::pin(part.keep_reporting_servers(&self.name, &problem, &failing_servers)));
        Ok(select_all(reports).await.0)
    }

    /// Connects to the broker, and runs the stage on the messages of a route until `stop` is cancelled. Then waits until
    /// the process is stopped. `limit` says what holds the worker up, and `case2code status` shows it.
    /// `settings` are tables of those that change its results.
    pub async fn consume<S: Stage>(
        &self,
        (stage, settings): (Arc<S>, Vec<Value>),
        route: Route,
        concurrency: usize,
        stop: CancellationToken,
        limit: impl Fn() -> Option<String>,
    ) -> Result<(), Failure> {
        let parts = unless_stopped(&self.stop, self.parts()).await?;
        self.register(parts[0].metrics().collectors())?;
        let metrics = StageMetrics::register(&self.telemetry.registry)?;
        let settings = WorkerSettings::new(&self.name, settings);
        let stamp: Arc<str> = json!(settings).to_string().into();
        let own = Statement {
            program: self.name.clone(),
            settings: settings.settings,
            refuses: self.args.same_settings,
            ..Statement::default()
        };
        let mut watch = SettingsWatch::new(parts[0].clone(), &self.args.broker, own, &self.telemetry)?;
        watch.sink_settings = self.sink_settings.clone();
        self.stop.run_until_cancelled(watch.start()).await;
        let may_work = |own: &Statement| !own.refuses || own.differences.is_empty();
        let (connection, own, run) = (parts.clone(), watch.subscribe(), self.args.broker.run_name()?);
        self.telemetry.ready_while(move || connection.iter().all(RabbitQueue::is_connected) && may_work(&own.borrow()));
        let work = async {
            let mut own = watch.subscribe();
            while !stop.is_cancelled() && stop.run_until_cancelled(own.wait_for(may_work)).await.is_some() {
                tracing::info!(run, concurrency, "working");
                let pause = stop.child_token();
                let shares = Shares::default();
                let loops = parts.iter().map(|part| {
                    let queue = StampedQueue { queue: part.clone(), stamp: Arc::clone(&stamp) };
                    let share = shares.add(run);
                    consume_share(Arc::clone(&stage), queue, route, concurrency, metrics.clone(), share, pause.clone())
                });
                let mut consuming = pin!(join_all(loops));
                tokio::select! {
                    _ = &mut consuming => break,
                    _ = own.wait_for(|own| !may_work(own)) => pause.cancel(),
                }
                consuming.await;
            }
            // If the process ended at a limit, Docker or Kubernetes would start it again, and it would spend as much once
            // more.
            self.stop.cancelled().await;
        };
        tokio::select! {
            () = work => {}
            never = watch.keep_comparing() => match never {},
            Ok(never) = self.keep_reporting(|| limit().or_else(|| stage.outage()), || stage.failing_servers()) => match never {},
        }
        join_all(parts.iter().map(RabbitQueue::close)).await;
        Ok(())
    }
}

fn parse<T: FromArgMatches>(matches: &ArgMatches) -> Result<T, Failure> {
    T::from_arg_matches(matches).map_err(|error| Failure::Usage(error.to_string()))
}
