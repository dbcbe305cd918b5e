//! `case2code status`. It reads the status from one of these places:
//!
//! - `fleet`: one run, from the broker. For a running run, this includes its `workers` and its `bottleneck`
//! - `list`: all runs on the broker
//! - `parts`, `whole_run`: a run with or without parts, from its output
//!
//! `queues` has the commands `dead` and `purge`.

mod bottleneck;
mod fleet;
mod list;
mod parts;
pub mod queues;
mod whole_run;
mod workers;

use std::{
    fmt::Display,
    io::IsTerminal,
    path::{Path, PathBuf},
    time::Duration,
};

use clap::Args;
use futures_util::future::try_join_all;
use queue::rabbitmq::{BrokerSettings, RabbitQueue, alarm::AlarmWatch};
use runtime::{
    command::{Context, print},
    error::Failure,
    settings::retry_while_unavailable,
};
use serde::Serialize;
use serde_json::{Value, json};
use store::run_status::{RunStatus, UsageStatus};

use self::{fleet::FleetStatus, list::FoundRun, parts::PartsStatus, whole_run::WholeRunStatus};
use crate::run::fleet::command_line::broker_hint;

const WATCH_INTERVAL: Duration = Duration::from_secs(2);

const BLOCKED: &str =
    "the broker blocks all publishers, because it lacks memory or disk space; no run goes on until it has more";

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    /// The --out of a run. Without it, the broker is asked about --run, or about every run that has queues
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
        if self.out.is_none() {
            self.out = self.folder_of_finished_run().await?;
        }

        let subject = match &self.out {
            Some(out) if is_missing_folder(out) => {
                return Err(Failure::Unavailable(format!("{}: there is no such folder", out.display())));
            }
            Some(out) => StatusSubject::Folder(out),
            None if self.broker.run.is_some() => StatusSubject::OneRun(connect(&self.broker, "status").await?),
            None => StatusSubject::AllRuns,
        };
        // This fails only for a wrong URL, which is reported when the runs are read.
        let alarm = AlarmWatch::new(&self.broker.address.amqp_url).ok();

        if !self.watch {
            return print(&self.read(&subject, alarm.as_ref()).await?);
        }

        let clear_screen = if std::io::stdout().is_terminal() { "\x1b[H\x1b[2J" } else { "" };
        while let Some(status) = context.stop.run_until_cancelled(self.read(&subject, alarm.as_ref())).await {
            match status {
                Ok(text) => print(&format!("{clear_screen}{text}"))?,
                Err(error) => tracing::warn!(%error, "cannot read the status; trying again"),
            }
            context.stop.run_until_cancelled(tokio::time::sleep(WATCH_INTERVAL)).await;
        }
        Ok(())
    }

    /// Returns the output folder of the run that `CASE2CODE_RUN` names, if that run is finished and its queues are gone.
    /// Docker Compose sets that variable, and the output is then the folder of that name in the working directory.
    /// With the flag `--run`, a run without queues stays an error, because scripts may wait for that.
    async fn folder_of_finished_run(&self) -> Result<Option<PathBuf>, Failure> {
        let Ok(name) = std::env::var("CASE2CODE_RUN") else { return Ok(None) };
        if self.broker.run.as_ref() != Some(&name) {
            return Ok(None);
        }

        let folder = PathBuf::from(name);
        if !folder.join("run.json").is_file() {
            return Ok(None);
        }

        let has_queues =
            retry_while_unavailable(self.broker.address.startup_wait, || queue::rabbitmq::has_queues(&self.broker))
                .await?;
        Ok(if has_queues { None } else { Some(folder) })
    }

    /// Reads the status once, and returns the text to print.
    async fn read(&self, subject: &StatusSubject<'_>, alarm: Option<&AlarmWatch>) -> Result<String, Failure> {
        match subject {
            StatusSubject::Folder(out) => match WholeRunStatus::read(out).await? {
                Some(status) => Ok(self.text_of(&status)),
                None => Ok(self.text_of(&PartsStatus::read(out).await?)),
            },
            StatusSubject::AllRuns => {
                let runs = list::all_runs(&self.broker.address).await?;
                let is_blocked = is_blocked(alarm).await;
                Ok(if self.json { self.json_of_runs(runs, is_blocked) } else { text_of_runs(&runs, is_blocked) })
            }
            StatusSubject::OneRun(queues) => {
                let parts = self.read_parts(queues, alarm).await?;
                Ok(if self.json { self.json_of_parts(&parts) } else { text_of_parts(&parts) })
            }
        }
    }

    /// The status of each part of one run. A blocked broker is the first problem of the first part.
    async fn read_parts(
        &self,
        queues: &[RabbitQueue],
        alarm: Option<&AlarmWatch>,
    ) -> Result<Vec<FleetStatus>, Failure> {
        let mut parts = try_join_all(queues.iter().map(FleetStatus::read)).await.map_err(anyhow::Error::from)?;

        if is_blocked(alarm).await {
            parts[0].problems.insert(0, BLOCKED.into());
        }
        Ok(parts)
    }

    fn json_of_runs(&self, mut runs: Vec<FoundRun>, is_blocked: bool) -> String {
        if is_blocked {
            tracing::warn!("{BLOCKED}");
            for run in &mut runs {
                run.status.problems.insert(0, BLOCKED.into());
            }
        }

        // The running runs come first.
        runs.sort_by_key(|run| !run.status.is_running());
        let entries = runs.iter().map(|run| {
            let mut json = self.json_of(&run.status);
            json["run"] = json!(run.name);
            json
        });
        self.json_text(&entries.collect())
    }

    /// An object for a run with a single part, and a list for several parts.
    fn json_of_parts(&self, parts: &[FleetStatus]) -> String {
        let json = match parts {
            [only] => self.json_of(only),
            _ => parts.iter().map(|part| self.json_of(part)).collect(),
        };
        self.json_text(&json)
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

    fn text_of(&self, status: &(impl Serialize + Display)) -> String {
        if self.json { self.json_text(&json!(status)) } else { status.to_string() }
    }

    /// With `--watch`, each status is one line. Otherwise it is indented.
    fn json_text(&self, json: &Value) -> String {
        if self.watch { format!("{json}\n") } else { format!("{json:#}\n") }
    }
}

/// What the status is about.
enum StatusSubject<'a> {
    /// The output of a run.
    Folder(&'a Path),
    /// One run on the broker, with the queues of each of its parts.
    OneRun(Vec<RabbitQueue>),
    AllRuns,
}

/// Whether `out` is the path or the URL of a folder that does not exist. Reading from there would create it.
fn is_missing_folder(out: &Path) -> bool {
    let text = out.to_string_lossy();
    if text.contains("://") { store::destination::remote::is_gone(&text) } else { !out.is_dir() }
}

async fn is_blocked(alarm: Option<&AlarmWatch>) -> bool {
    match alarm {
        Some(alarm) => alarm.is_blocked().await,
        None => false,
    }
}

fn text_of_runs(runs: &[FoundRun], is_blocked: bool) -> String {
    let mut text = String::new();
    for parts in runs.chunk_by(|one, next| one.run == next.run) {
        text.extend(parts.iter().map(|part| format!("RUN {}\n{}\n", part.name, part.status.in_list())));
        text.extend(total_usage(parts.iter().map(|part| &part.status)));
    }

    if runs.is_empty() {
        text += "no run has queues on this broker\n";
    } else if !broker_hint().is_empty() {
        text += &format!("run these commands{}\n", broker_hint());
    }
    if is_blocked {
        text += &format!("PROBLEM: {BLOCKED}\n");
    }
    text
}

fn text_of_parts(parts: &[FleetStatus]) -> String {
    if let [only] = parts {
        return only.to_string();
    }

    let texts = parts.iter().enumerate().map(|(number, part)| format!("PART {number}\n{part}\n"));
    texts.chain(total_usage(parts.iter())).collect()
}

/// A line with the usage of several parts together. `None` for a single part, and if no part has a usage.
fn total_usage<'a>(parts: impl ExactSizeIterator<Item = &'a FleetStatus>) -> Option<String> {
    let count = parts.len();
    if count <= 1 {
        return None;
    }

    let total = UsageStatus::sum(parts.filter_map(|part| part.sink.as_ref()?.usage))?;
    Some(format!("these {count} parts have used {total}\n"))
}

/// Connects to the queues of each part of the run. `role` names this command to the broker.
async fn connect(broker: &BrokerSettings, role: &str) -> Result<Vec<RabbitQueue>, Failure> {
    try_join_all(broker.each_part().iter().map(|part| RabbitQueue::connect_to_existing(part, role))).await
}
