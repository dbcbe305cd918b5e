//! `case2code serve`: rewards for reinforcement learning over HTTP.

use std::{net::SocketAddr, path::PathBuf};

use clap::Args;
use queue::rabbitmq::BrokerSettings;
use reward::runner::RunnerSettings;
use runtime::{command::Context, error::Failure, settings::finite};
use sandbox::settings::{ExecSettings, ImportsArg};
use serve::command::ServeCommand;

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
    #[arg(long, value_name = "T", default_value_t = reward::DEFAULT_TOLERANCE, value_parser = finite)]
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
        let exec = self.exec.with_imports(&self.imports.imports);
        let command = ServeCommand {
            address: self.address,
            token: self.token.as_deref(),
            queue: self.queue,
            float_tolerance: self.float_tolerance,
            episode_log: self.episode_log.as_deref(),
            curriculum: self.curriculum.as_deref(),
            curriculum_from: self.curriculum_from.as_deref(),
            until_eof: self.until_eof,
            runner: RunnerSettings { broker: &self.broker, exec, max_in_flight: None },
        };
        command.run(context).await
    }
}
