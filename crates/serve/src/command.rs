//! `case2code serve`: checks the flags, and starts the server.

use std::{io::Read, net::SocketAddr, path::Path};

use reward::runner::RunnerSettings;
use runtime::{
    command::{Context, print},
    error::Failure,
    shutdown::CancellationToken,
    telemetry::register,
};
use tokio::net::TcpListener;
use variants::{curriculum::Tasks, source::VariantSource, user_input::Inputs};

use crate::{Server, log::EpisodeLog, metrics::ServeMetrics};

/// Without `--slots`, there are at least this many sandboxes, so that a few answers that hang do not occupy all of them.
const MIN_DEFAULT_SLOTS: usize = 8;

/// The flags of `serve`.
pub struct ServeCommand<'a> {
    /// The address to listen on.
    pub address: SocketAddr,
    /// The password that clients must send. An empty one counts as none.
    pub token: Option<&'a str>,
    /// The number of requests that may be in the server at once.
    pub queue: usize,
    /// How much floats may differ.
    pub float_tolerance: f64,
    /// The file that gets a line for each finished episode.
    pub episode_log: Option<&'a Path>,
    /// The file that stores the difficulty of each function.
    pub curriculum: Option<&'a Path>,
    /// The functions of the curriculum, if they are not those of the starter set.
    pub curriculum_from: Option<&'a Path>,
    /// Whether the server stops when stdin is closed.
    pub until_eof: bool,
    /// Where programs run.
    pub runner: RunnerSettings<'a>,
}

impl ServeCommand<'_> {
    /// Answers requests until the process is told to stop.
    pub async fn run(mut self, context: &Context) -> Result<(), Failure> {
        let token = self.token.filter(|token| !token.is_empty());
        self.check_flags(token)?;

        let listener = TcpListener::bind(self.address).await;
        let listener = listener.map_err(|error| Failure::Usage(format!("--address {}: {error}", self.address)))?;
        let log = self.episode_log.map(EpisodeLog::open).transpose()?;
        let tasks = self.open_curriculum()?;
        let metrics = ServeMetrics::unregistered()?;
        register(&context.telemetry.registry, metrics.collectors())?;

        let exec = &mut self.runner.exec;
        if exec.slots.is_none() {
            exec.slots = Some(exec.slots().max(MIN_DEFAULT_SLOTS));
        }
        let runner = match self.runner.start(context).await {
            // The server was stopped before it had any request.
            Err(Failure::Interrupted) => return Ok(()),
            runner => runner?,
        };
        // With its own sandboxes, the server is ready from now on. With `--run`, the runner reports that itself.
        if self.runner.broker.run.is_none() {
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
        let Some(file) = self.curriculum else { return Ok(None) };
        Tasks::open(file, self.functions_of_user()?).map(Some)
    }

    /// The functions of `--curriculum-from`, if it is given.
    fn functions_of_user(&self) -> Result<Option<Vec<VariantSource>>, Failure> {
        let Some(path) = self.curriculum_from else { return Ok(None) };
        Inputs::open(&[path.to_owned()])?.sources().map(Some)
    }
}

/// Discards what comes on stdin, and cancels `stop` when stdin ends or fails.
fn stop_at_end_of_stdin(stop: &CancellationToken) {
    let mut buffer = [0; 1024];
    while std::io::stdin().read(&mut buffer).is_ok_and(|bytes| bytes > 0) {}
    stop.cancel();
}
