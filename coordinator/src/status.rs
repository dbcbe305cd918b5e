//! Commands that look after a fleet's run: `status`, `dead` and `purge`.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::{self, Display, Formatter},
    io::IsTerminal,
    path::PathBuf,
    time::Duration,
};

use clap::Args;
use futures_util::future::try_join_all;
use queue::{
    QueueError, QueueName,
    rabbitmq::{BrokerSettings, Depth, RabbitQueue, claim, processes::ProcessStatus},
    statement::Statement,
};
use runtime::error::Failure;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    command::{Context, print},
    folder_status::FolderStatus,
    run_status::RunStatus,
};

const WATCH_INTERVAL: Duration = Duration::from_secs(2);
/// `status` reads at most this many dead letters.
const MAX_DEAD_LETTERS: usize = 1000;

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    /// The --out of `run --parts`. Without it, the broker is asked about --run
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
        let queues = if self.out.is_none() { connect(&self.broker, "status").await? } else { Vec::new() };
        let read = async || {
            if let Some(out) = &self.out {
                let status = FolderStatus::read(out).await?;
                return Ok(if self.json { self.json_text(&json!(status)) } else { status.to_string() });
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

    fn text(&self, parts: &[FleetStatus]) -> String {
        let json = match (parts, self.json) {
            ([only], false) => return only.to_string(),
            (_, false) => return (0..).zip(parts).map(|(k, part): (u32, _)| format!("PART {k}\n{part}\n")).collect(),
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

/// The processes that differ from their run, and this one if it has another `--parts`.
async fn wrong_settings(queue: &RabbitQueue, broker: &BrokerSettings) -> Vec<String> {
    // A run of an older release has no statements.
    let statements = queue.statements().await.unwrap_or_default();
    let own = Statement { program: "status".into(), parts: broker.parts, ..Statement::default() };
    let own = Statement { differences: own.compare(&statements, &[]), ..own };
    statements.iter().chain([&own]).filter_map(Statement::problem).collect()
}

/// The queues of each part of the run.
async fn connect(broker: &BrokerSettings, role: &str) -> Result<Vec<RabbitQueue>, Failure> {
    try_join_all(broker.each_part().iter().map(|part| RabbitQueue::connect_to_existing(part, role))).await
}

/// The status of a whole fleet.
#[derive(Debug, Serialize)]
struct FleetStatus {
    queues: Vec<QueueStatus>,
    /// What the sink has published last, if anything.
    sink: Option<RunStatus>,
    /// When the sink published it, in seconds since 1970.
    #[serde(skip)]
    told_unix_s: Option<u64>,
    /// The shards of an unfinished run that have an item among the dead letters.
    shards_waiting_on_dead: BTreeSet<u64>,
    processes: Vec<ProcessStatus>,
    /// What keeps the run from going on, in full sentences.
    problems: Vec<String>,
}

#[derive(Debug, Serialize)]
struct QueueStatus {
    queue: &'static str,
    #[serde(flatten)]
    depth: Depth,
    /// Messages that processes have received and not yet acknowledged, as they said some seconds ago.
    unacknowledged: u64,
}

impl FleetStatus {
    async fn read(queue: &RabbitQueue) -> Result<Self, QueueError> {
        let processes = queue.processes().await?;
        let mut queues = Vec::new();
        for name in QueueName::ALL.into_iter().filter(|name| name.holds_work()) {
            let unacknowledged = processes.iter().filter_map(|process| process.unacknowledged.get(name.as_str())).sum();
            queues.push(QueueStatus { queue: name.as_str(), depth: queue.depth(name).await?, unacknowledged });
        }
        let (message, told_unix_s) = queue.run_status().await?.unwrap_or_default();
        // A sink of another version may publish something else. That is ignored.
        let mut sink: Option<RunStatus> = serde_json::from_slice(&message).ok();
        let holder = if sink.as_ref().is_some_and(RunStatus::is_finished) { claim::holder(queue).await? } else { None };
        let earlier_run = sink.take_if(|sink| holder.is_some_and(|run| Some(run.run_id) != sink.run_id));
        let mut shards_waiting_on_dead = BTreeSet::new();
        if let Some(run_id) = sink.as_ref().filter(|sink| !sink.is_finished()).and_then(|sink| sink.run_id.as_ref()) {
            let letters = queue.dead(MAX_DEAD_LETTERS).await?.into_iter();
            let of_run = letters.filter(|letter| letter.run_id.as_ref() == Some(&run_id.0));
            shards_waiting_on_dead.extend(of_run.filter_map(|letter| letter.shard));
        }
        let (has_submit, has_sink) = (queue.is_locked("submit").await?, queue.is_locked("sink").await?);
        let mut status = Self { queues, sink, told_unix_s, shards_waiting_on_dead, processes, problems: Vec::new() };
        status.problems = status.find_problems(has_submit, has_sink);
        if earlier_run.is_some() && !has_sink {
            let problem =
                "the last sink has finished an earlier run of this name; the new one needs a sink with another --out";
            status.problems.insert(0, problem.into());
        }
        Ok(status)
    }

    fn find_problems(&self, has_submit: bool, has_sink: bool) -> Vec<String> {
        // Many workers may wait for the same service.
        let mut waiting: BTreeMap<(&str, &str), usize> = BTreeMap::new();
        for process in &self.processes {
            if let Some(problem) = &process.problem {
                *waiting.entry((&process.program, problem)).or_default() += 1;
            }
        }
        let waiting = waiting.into_iter().map(|((program, problem), count)| match count {
            1 => format!("{program} cannot work: {problem}"),
            _ => format!("{count} processes of {program} cannot work: {problem}"),
        });
        let mut problems: Vec<String> = waiting.collect();
        let mut failing: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
        let is_finished = self.sink.as_ref().is_some_and(RunStatus::is_finished);
        // A process that cannot work has said why. The errors of a sink that has finished and ended are past.
        let is_past = |process: &ProcessStatus| process.program == "sink" && is_finished && !has_sink;
        for process in self.processes.iter().filter(|process| process.problem.is_none() && !is_past(process)) {
            process
                .errors
                .iter()
                .for_each(|error| failing.entry((&process.program, error)).or_default().push(&process.host));
        }
        problems.extend(failing.into_iter().map(|((program, error), hosts)| {
            let more = if hosts.len() > 1 { format!(" and {} more", hosts.len() - 1) } else { String::new() };
            format!("{program} on {}{more} logs again and again: {error}", hosts[0])
        }));
        let ready =
            |name: QueueName| self.queues.iter().any(|queue| queue.queue == name.as_str() && queue.depth.ready > 0);
        // The last message of `submit` says how many items there are. It may still be in the queue.
        let is_submitted = self.sink.as_ref().is_some_and(|sink| sink.items.is_some()) || ready(QueueName::Outcomes);
        if !is_submitted && !has_submit {
            problems.push(
                "not all items are submitted, and no `submit` is connected to the broker: its log says why".into(),
            );
        }
        if !is_finished && !has_sink {
            problems.push("no sink is connected to the broker, so no samples are written: its log says why".into());
        }
        for (name, worker) in [(QueueName::Functions, "worker-llm"), (QueueName::Inputs, "worker-exec")] {
            let has_consumers = |queue: &QueueStatus| queue.queue != name.as_str() || queue.depth.consumers > 0;
            if ready(name) && !self.queues.iter().all(has_consumers) {
                let role = if name == QueueName::Functions { ", so nobody serves the role `writer`" } else { "" };
                problems.push(format!("no {worker} takes messages from `{name}`{role}: start one, or read its log"));
            }
        }
        for (name, role) in [(QueueName::Reviews, "reviewer"), (QueueName::Attempts, "reader")] {
            if ready(name) && self.queues.iter().any(|it| it.queue == name.as_str() && it.depth.consumers == 0) {
                problems.push(format!(
                    "nobody serves the role `{role}`: start `worker-llm --role {role}`, or read its log"
                ));
            }
        }
        problems
    }
}

impl Display for FleetStatus {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:<18}{:>10}{:>16}{:>12}", "queue", "ready", "unacknowledged", "consumers")?;
        for QueueStatus { queue, depth: Depth { ready, consumers }, unacknowledged } in &self.queues {
            writeln!(f, "{queue:<18}{ready:>10}{unacknowledged:>16}{consumers:>12}")?;
        }
        match &self.sink {
            Some(sink) => f.write_str(&describe(sink, self.problems.is_empty()))?,
            None => f.write_str("\nthe sink has not published a status yet\n")?,
        }
        for problem in &self.problems {
            // An LLM server may have written a part of it, and control codes must not reach the terminal.
            write!(f, "\nPROBLEM: {}\n", problem.replace(char::is_control, " "))?;
        }
        Ok(())
    }
}

/// With a problem, the time left would be a guess.
fn describe(status: &RunStatus, is_healthy: bool) -> String {
    let RunStatus { items, outcomes, duplicates, shards, written, open, .. } = status;
    let of = |total: &Option<u64>| total.map_or_else(|| "so far".to_owned(), |total| format!("of {total}"));
    let left = match status.seconds_left() {
        Some(0.0) => ", done".to_owned(),
        Some(seconds) if is_healthy => format!(", {} min left", (seconds / 60.0).ceil()),
        _ => String::new(),
    };
    let rate = status.rate_per_s();
    format!(
        "\n{:<18}{outcomes} {}, {rate:.1}/s{left}, {duplicates} duplicates dropped\n\
         {:<18}{written} written {}, {open} open\n",
        "outcomes",
        of(items),
        "shards",
        of(shards)
    )
}

#[derive(Debug, Args)]
pub(crate) struct DeadArgs {
    /// Print one JSON array instead of JSON Lines
    #[arg(long)]
    json: bool,
    /// Maximum number of messages to show, oldest first
    #[arg(long, value_name = "N", default_value_t = 100)]
    limit: usize,
    #[command(flatten)]
    broker: BrokerSettings,
}

impl DeadArgs {
    /// Prints the dead letters of a run as JSON Lines. They stay in the queue.
    pub(crate) async fn run(self) -> Result<(), Failure> {
        let mut letters = Vec::new();
        for queue in connect(&self.broker, "dead").await? {
            letters.extend(queue.dead(self.limit - letters.len()).await.map_err(anyhow::Error::from)?);
        }
        if self.json {
            let is_control_code = |c: char| c.is_control() && c != '\n';
            return print(&format!("{:#}\n", json!(letters)).replace(is_control_code, "\u{fffd}"));
        }
        if letters.is_empty() {
            runtime::print_note!("there are no dead letters");
        }
        for letter in letters {
            // These texts may come from anybody, so control codes must not reach the terminal.
            print(&(json!(letter).to_string().replace(char::is_control, "\u{fffd}") + "\n"))?;
        }
        Ok(())
    }
}

#[derive(Debug, Args)]
pub(crate) struct PurgeArgs {
    /// Confirm that the messages in the queues may be lost
    #[arg(long)]
    yes: bool,
    /// Delete the run even if processes still work on it
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    broker: BrokerSettings,
}

impl PurgeArgs {
    /// Deletes the queues of a run and all messages in them.
    pub(crate) async fn run(self) -> Result<(), Failure> {
        let broker = self.broker;
        let queues = connect(&broker, "purge").await?;
        let run = if broker.part.is_some() { broker.part_name()? } else { broker.run_name()?.to_owned() };
        let (mut messages, mut users) = (0, 0);
        for queue in &queues {
            for name in QueueName::ALL {
                let depth = queue.depth(name).await.map_err(anyhow::Error::from)?;
                if name.holds_work() {
                    messages += depth.ready;
                }
                users += depth.consumers;
            }
            for role in ["submit", "sink"] {
                users += u32::from(queue.is_locked(role).await.map_err(anyhow::Error::from)?);
            }
        }
        if users > 0 && !self.force {
            let message = format!("processes still work on run {run}; stop them first, or use --force");
            return Err(Failure::Usage(message));
        }
        if !self.yes {
            let message = format!("run {run} has {messages} messages in its queues; use --yes to delete them");
            return Err(Failure::Usage(message));
        }
        try_join_all(queues.iter().map(RabbitQueue::delete)).await.map_err(anyhow::Error::from)?;
        print(&format!("deleted run {run} with {messages} messages\n"))
    }
}
