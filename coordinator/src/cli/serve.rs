//! `case2code serve`: rewards for reinforcement learning over HTTP.

use std::{io::Read, net::SocketAddr, path::PathBuf};

use clap::Args;
use queue::rabbitmq::BrokerSettings;
use runtime::{error::Failure, settings::finite, shutdown::CancellationToken, telemetry::register};
use sandbox::settings::{ExecSettings, ImportsArg};
use serve::{EpisodeLog, ServeMetrics, Server};
use tokio::net::TcpListener;
use variants::{curriculum::Tasks, source::VariantSource, user_input::Inputs};

use super::scoring::start_runner;
use crate::command::{Context, print};

/// Without `--slots`, there are at least this many sandboxes, so that a few answers that hang do not occupy all of them.
const MIN_DEFAULT_SLOTS: usize = 8;

#[derive(Debug, Args)]
pub(crate) struct ServeArgs {
    /// Address to listen on. With port 0, the first line of the output names the port that was free
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8080")]
    address: SocketAddr,
    /// Password that clients must send as `Authorization: Bearer TOKEN`, or in the URL as ?token=TOKEN. Required unless
    /// only this machine can reach the address. Set it with CASE2CODE_TOKEN, because others can read command lines
    #[arg(long, value_name = "TOKEN")]
    token: Option<String>,
    /// Maximum number of requests that are queued or in progress. Further ones are refused, and clients must retry them
    #[arg(long, value_name = "N", default_value_t = 4096)]
    queue: usize,
    /// Largest difference at which two floats count as equal. It is relative to the larger number. A tolerance above
    /// the default is absolute if both are below 1
    #[arg(long, value_name = "T", default_value_t = evaluate::DEFAULT_TOLERANCE, value_parser = finite)]
    float_tolerance: f64,
    /// Append a line of JSON for each finished episode to this file. `view` shows it, and `select --pass-rates` reads it
    #[arg(long, value_name = "FILE")]
    episode_log: Option<PathBuf>,
    /// Serve new tasks whose difficulty adapts to the model in training. This file stores the difficulty of each
    /// function
    #[arg(long, value_name = "FILE")]
    curriculum: Option<PathBuf>,
    /// Take the functions for these tasks from a Python file, a folder of such files, or the output of `run --derive
    /// --variants` [default: the starter set]
    #[arg(long, value_name = "DATASET", requires = "curriculum")]
    curriculum_from: Option<PathBuf>,
    /// Exit when stdin is closed, which also happens when the process that started the server exits
    #[arg(long)]
    until_eof: bool,
    #[command(flatten)]
    broker: BrokerSettings,
    #[command(flatten)]
    exec: ExecSettings,
    #[command(flatten)]
    imports: ImportsArg,
}

impl ServeArgs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let token = self.token.as_deref().filter(|token| !token.is_empty());
        self.check_flags(token)?;

        let listener = TcpListener::bind(self.address).await;
        let listener = listener.map_err(|error| Failure::Usage(format!("--address {}: {error}", self.address)))?;
        let log = self.episode_log.as_deref().map(EpisodeLog::open).transpose()?;
        let tasks = self.open_curriculum()?;
        let metrics = ServeMetrics::unregistered()?;
        register(&context.telemetry.registry, metrics.collectors())?;

        let runner = match start_runner(&self.broker, &self.sandbox_settings(), context).await {
            // The server was stopped before it had any request.
            Err(Failure::Interrupted) => return Ok(()),
            runner => runner?,
        };
        // With its own sandboxes, the server is ready from now on. With `--run`, the runner reports that itself.
        if self.broker.run.is_none() {
            context.telemetry.ready_while(|| true);
        }
        if self.until_eof {
            let stop = context.stop.clone();
            std::thread::spawn(move || stop_at_end_of_stdin(&stop));
        }

        print(&format!("listening on http://{}\n", listener.local_addr()?))?;
        let server = Server::new(runner, self.queue, token, self.float_tolerance, metrics, log, tasks);
        Ok(server.run(listener, context.stop.clone()).await?)
    }

    fn check_flags(&self, token: Option<&str>) -> Result<(), Failure> {
        if token.is_none() && !self.address.ip().is_loopback() {
            let message = "other machines can reach it, so clients need a password: set CASE2CODE_TOKEN";
            return Err(Failure::Usage(format!("--address {}: {message}", self.address)));
        }
        if !(1..=1_000_000).contains(&self.queue) {
            return Err(Failure::Usage(format!("--queue {}: must be from 1 to 1000000", self.queue)));
        }
        Ok(())
    }

    /// Opens the curriculum, whose difficulty adapts to the model in training. Returns `None` without `--curriculum`.
    fn open_curriculum(&self) -> Result<Option<Tasks>, Failure> {
        let Some(file) = &self.curriculum else { return Ok(None) };
        Tasks::open(file, self.functions_of_user()?).map(Some)
    }

    /// The functions of `--curriculum-from`, if it is given.
    fn functions_of_user(&self) -> Result<Option<Vec<VariantSource>>, Failure> {
        let Some(path) = &self.curriculum_from else { return Ok(None) };
        Inputs::open(std::slice::from_ref(path))?.sources().map(Some)
    }

    fn sandbox_settings(&self) -> ExecSettings {
        let mut settings = self.exec.clone().with_imports(&self.imports.imports);
        if settings.slots.is_none() {
            settings.slots = Some(settings.slots().max(MIN_DEFAULT_SLOTS));
        }
        settings
    }
}

/// Discards what comes on stdin, and cancels `stop` when stdin ends or fails.
fn stop_at_end_of_stdin(stop: &CancellationToken) {
    let mut buffer = [0; 1024];
    while std::io::stdin().read(&mut buffer).is_ok_and(|bytes| bytes > 0) {}
    stop.cancel();
}
