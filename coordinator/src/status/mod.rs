//! `case2code status`. It reads a run from the broker (`fleet`), all its runs (`list`), or a run in parts from its output (`folder`).
//! For a running run, it also shows its `workers` and its `bottleneck`.

mod bottleneck;
mod fleet;
mod folder;
mod list;
pub mod queues;
mod workers;

use std::{io::IsTerminal, path::PathBuf, time::Duration};

use clap::Args;
use futures_util::future::try_join_all;
use queue::{
    legacy::{settings_watch::statements, statement::Statement},
    rabbitmq::{BrokerSettings, RabbitQueue, alarm::AlarmWatch},
};
use runtime::{error::Failure, settings::retry_while_unavailable};
use serde_json::{Value, json};

use self::{fleet::FleetStatus, folder::FolderStatus, list::FoundRun};
use crate::{
    command::{Context, print},
    progress::run_status::{RunStatus, UsageStatus},
    run::fleet::command_line::broker_hint,
};

const WATCH_INTERVAL: Duration = Duration::from_secs(2);

const BLOCKED: &str =
    "the broker blocks all publishers, because it lacks memory or disk space; no run goes on until it has more";

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    /// The --out of `run --parts`. Without it, the broker is asked about --run, or about every run that has queues
    #[arg(id = "folder", value_name = "OUT")]
    out: Option<PathBuf>,
    /// Print JSON
    #[arg(long)]
    json: bool,
    /// Print the status every two seconds, until interrupted. With --json, each status is one line
    #[arg(long)]
    watch: bool,
    #[command(flatten)]
    broker: BrokerSettings,
}

impl StatusArgs {
    /// Shows the queues of a run, how far its sink is, and what keeps the run from going on.
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        let stop = &context.stop;
        if self.out.is_none() {
            self.out = self.folder_of_finished_run().await?;
        }
        let is_of_one_run = self.out.is_none() && self.broker.run.is_some();
        let queues = if is_of_one_run { connect(&self.broker, "status").await? } else { Vec::new() };
        let alarm = AlarmWatch::new(&self.broker.amqp_url);
        let is_blocked = async || match &alarm {
            Ok(alarm) => alarm.is_blocked().await,
            Err(_) => false, // reading the runs names the wrong URL
        };
        let read = async || {
            if let Some(out) = &self.out {
                let status = FolderStatus::read(out).await?;
                return Ok(if self.json { self.json_text(&json!(status)) } else { status.to_string() });
            }
            if !is_of_one_run {
                let runs = list::all_runs(&self.broker).await?;
                return Ok(self.list_text(runs, is_blocked().await));
            }
            let mut parts = try_join_all(queues.iter().map(FleetStatus::read)).await.map_err(anyhow::Error::from)?;
            parts[0].problems.splice(0..0, wrong_settings(&queues[0], &self.broker).await);
            if is_blocked().await {
                parts[0].problems.insert(0, BLOCKED.into());
            }
            Ok::<_, Failure>(self.text(&parts))
        };
        if !self.watch {
            return print(&read().await?);
        }
        let clear_screen = if std::io::stdout().is_terminal() { "\x1b[H\x1b[2J" } else { "" };
        while let Some(status) = stop.run_until_cancelled(read()).await {
            match status {
                Ok(text) => print(&format!("{clear_screen}{text}"))?,
                Err(error) => tracing::warn!(%error, "cannot read the status; trying again"),
            }
            stop.run_until_cancelled(tokio::time::sleep(WATCH_INTERVAL)).await;
        }
        Ok(())
    }

    /// A finished run has no queues. With Compose, its output is the folder of its name in the working directory.
    async fn folder_of_finished_run(&self) -> Result<Option<PathBuf>, Failure> {
        let folder = self.broker.run.as_ref().map(PathBuf::from).filter(|folder| folder.join("run.json").is_file());
        if folder.is_none() {
            return Ok(None);
        }

        let has_queues =
            retry_while_unavailable(self.broker.startup_wait, || queue::rabbitmq::has_queues(&self.broker)).await?;
        Ok(folder.filter(|_| !has_queues))
    }

    fn list_text(&self, mut runs: Vec<FoundRun>, is_blocked: bool) -> String {
        if self.json {
            if is_blocked {
                tracing::warn!("{BLOCKED}");
                runs.iter_mut().for_each(|run| run.status.problems.insert(0, BLOCKED.into()));
            }
            // The running runs come first, because 0.8.0 has listed no others.
            runs.sort_by_key(|run| !run.status.is_running());
            let json_of = |run: &FoundRun| {
                let mut json = self.json_of(&run.status);
                json["run"] = json!(run.name);
                json
            };
            return self.json_text(&runs.iter().map(json_of).collect());
        }
        let mut text = if runs.is_empty() { "no run has queues on this broker\n".into() } else { String::new() };
        for parts in runs.chunk_by(|one, other| one.run == other.run) {
            text.extend(parts.iter().map(|part| format!("RUN {}\n{}\n", part.name, part.status.in_list())));
            text.extend(total_usage(parts.iter().map(|part| &part.status)));
        }
        if !runs.is_empty() && !broker_hint().is_empty() {
            text += &format!("run these commands{}\n", broker_hint());
        }
        text.extend(is_blocked.then(|| format!("PROBLEM: {BLOCKED}\n")));
        text
    }

    fn text(&self, parts: &[FleetStatus]) -> String {
        let json = match (parts, self.json) {
            ([only], false) => return only.to_string(),
            (_, false) => {
                let texts = parts.iter().enumerate().map(|(number, part)| format!("PART {number}\n{part}\n"));
                return texts.chain(total_usage(parts.iter())).collect();
            }
            ([only], true) => self.json_of(only),
            (_, true) => parts.iter().map(|part| self.json_of(part)).collect(),
        };
        self.json_text(&json)
    }

    fn json_text(&self, json: &Value) -> String {
        if self.watch { format!("{json}\n") } else { format!("{json:#}\n") }
    }

    fn json_of(&self, status: &FleetStatus) -> Value {
        let mut json = json!(status);
        json["run"] = json!(self.broker.run);
        json["seconds_left"] = json!(status.sink.as_ref().and_then(RunStatus::seconds_left));
        if let Some(sink) = &status.sink {
            json["sink"]["rate_per_s"] = json!(sink.rate_per_s());
            json["sink"]["told_unix_s"] = json!(status.told_unix_s);
        }
        json
    }
}

/// A line with the usage of several parts together.
fn total_usage<'a>(parts: impl ExactSizeIterator<Item = &'a FleetStatus>) -> Option<String> {
    let count = parts.len();
    let total = UsageStatus::sum(parts.filter_map(|part| part.sink.as_ref()?.usage))?;
    (count > 1).then(|| format!("these {count} parts have used {total}\n"))
}

/// The processes that differ from their run, and this one if it has another `--parts`.
async fn wrong_settings(queue: &RabbitQueue, broker: &BrokerSettings) -> Vec<String> {
    // A run of an older release has no statements.
    let statements = statements(queue).await.unwrap_or_default();
    let own = Statement { program: "status".into(), parts: broker.parts, ..Statement::default() };
    let own = Statement { differences: own.compare(&statements, &[]), ..own };
    statements.iter().chain([&own]).filter_map(Statement::problem).collect()
}

/// The queues of each part of the run.
async fn connect(broker: &BrokerSettings, role: &str) -> Result<Vec<RabbitQueue>, Failure> {
    try_join_all(broker.each_part().iter().map(|part| RabbitQueue::connect_to_existing(part, role))).await
}
