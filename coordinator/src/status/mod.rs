//! `case2code status`. It reads a run from the broker (`fleet`), or a run in parts from its output (`folder`).

mod fleet;
mod folder;
pub mod queues;

use std::{io::IsTerminal, path::PathBuf, time::Duration};

use clap::Args;
use futures_util::future::try_join_all;
use queue::{
    legacy::{settings_watch::statements, statement::Statement},
    rabbitmq::{
        self, BrokerSettings, RabbitQueue,
        announcements::{Announcements, LiveRuns},
    },
};
use runtime::error::Failure;
use serde_json::{Value, json};
use tokio::sync::watch;

use self::{fleet::FleetStatus, folder::FolderStatus};
use crate::{
    command::{Context, print},
    progress::run_status::{RunStatus, UsageStatus},
};

const WATCH_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    /// The --out of `run --parts`. Without it, the broker is asked about --run, or about each live `run --fleet`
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
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let stop = &context.stop;
        let is_of_one_run = self.out.is_none() && self.broker.run.is_some();
        let queues = if is_of_one_run { connect(&self.broker, "status").await? } else { Vec::new() };
        let read = async || {
            if let Some(out) = &self.out {
                let status = FolderStatus::read(out).await?;
                return Ok(if self.json { self.json_text(&json!(status)) } else { status.to_string() });
            }
            if !is_of_one_run {
                return self.of_live_runs().await;
            }
            let mut parts = try_join_all(queues.iter().map(FleetStatus::read)).await.map_err(anyhow::Error::from)?;
            parts[0].problems.splice(0..0, wrong_settings(&queues[0], &self.broker).await);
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

    async fn of_live_runs(&self) -> Result<String, Failure> {
        rabbitmq::reach(&self.broker).await?;
        let live = watch::Sender::new(LiveRuns::new());
        let stream = Announcements::new(&self.broker.amqp_url, "status")?;
        let _ = tokio::time::timeout(WATCH_INTERVAL, stream.keep_reading(&live)).await;
        stream.close().await;
        let planned: Vec<_> = live.borrow().values().filter(|run| run.plan.is_some()).cloned().collect();
        let mut text = String::new();
        let mut list = Vec::new();
        for run in planned.chunk_by(|one, other| one.run == other.run) {
            let mut parts = Vec::new();
            for part in run {
                let settings = BrokerSettings::new(self.broker.amqp_url.clone(), &part.name, 0);
                // It may just have finished.
                let Ok(queue) = RabbitQueue::connect_to_existing(&settings, "status").await else { continue };
                let status = FleetStatus::read(&queue).await?;
                queue.close().await;
                text += &format!("RUN {}\n{status}\n", part.name);
                let mut json = self.json_of(&status);
                json["run"] = json!(part.name);
                list.push(json);
                parts.push(status);
            }
            text.extend(total_usage(&parts));
        }
        Ok(match self.json {
            true => self.json_text(&json!(list)),
            false if text.is_empty() => {
                "no `run --fleet` is live on this broker; for another run, give --run NAME\n".into()
            }
            false => text,
        })
    }

    fn text(&self, parts: &[FleetStatus]) -> String {
        let json = match (parts, self.json) {
            ([only], false) => return only.to_string(),
            (_, false) => {
                let texts = parts.iter().enumerate().map(|(number, part)| format!("PART {number}\n{part}\n"));
                return texts.chain(total_usage(parts)).collect();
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
fn total_usage(parts: &[FleetStatus]) -> Option<String> {
    let total = UsageStatus::sum(parts.iter().filter_map(|part| part.sink.as_ref()?.usage))?;
    (parts.len() > 1).then(|| format!("these {} parts have used {total}\n", parts.len()))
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
