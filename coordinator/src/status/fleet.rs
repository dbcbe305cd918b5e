//! The status of a run or its part, as the broker shows it.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::{self, Display, Formatter},
};

use queue::{
    QueueError, QueueName,
    legacy::claim,
    rabbitmq::{Depth, RabbitQueue, guest, processes::ProcessStatus, run_list::ListedRun},
};
use serde::Serialize;

use super::{
    bottleneck::{self, Backlogs, Bottleneck},
    workers,
};
use crate::progress::run_status::{OldestFunction, RunPhase, RunStatus};

/// `status` reads at most this many dead letters.
const MAX_DEAD_LETTERS: usize = 1000;

/// The status of a whole fleet.
#[derive(Debug, Serialize)]
pub struct FleetStatus {
    state: RunPhase,
    /// The command that deletes the queues.
    purge_command: String,
    queues: Vec<QueueStatus>,
    /// What the sink has published last, if anything.
    pub sink: Option<RunStatus>,
    /// When the sink published it, in seconds since 1970.
    #[serde(skip)]
    pub told_unix_s: Option<u64>,
    /// The shards of an unfinished run that have an item among the dead letters.
    shards_waiting_on_dead: BTreeSet<u64>,
    processes: Vec<ProcessStatus>,
    /// Only a `run --fleet` that is running has one.
    bottleneck: Option<Bottleneck>,
    /// What keeps the run from going on, in full sentences.
    pub problems: Vec<String>,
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
    /// The status of a run that has only some of its queues left.
    pub fn half_deleted(run: &ListedRun) -> Self {
        Self {
            state: RunPhase::Stopped,
            purge_command: run.purge_command(),
            queues: Vec::new(),
            sink: None,
            told_unix_s: None,
            shards_waiting_on_dead: BTreeSet::new(),
            processes: Vec::new(),
            bottleneck: None,
            problems: vec!["some of its queues are deleted".into()],
        }
    }

    pub async fn read(queue: &RabbitQueue) -> Result<Self, QueueError> {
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
        let has_submit = queue.is_locked("submit").await?;
        let has_sink = queue.has_owner().await? || queue.is_locked("sink").await?;
        let has_guest = processes.iter().any(|process| process.program == guest::PROGRAM);
        let state = match sink.as_ref().map(|sink| (sink.is_finished(), sink.fleet.as_ref().map(|run| run.state))) {
            _ if has_sink || has_submit || has_guest && sink.is_none() => RunPhase::Running,
            Some((_, Some(RunPhase::Running))) => RunPhase::Silent,
            Some((_, Some(state))) => state,
            Some((true, None)) => RunPhase::Finished,
            _ => RunPhase::Stopped,
        };
        let purge_command = queue.listed().purge_command();
        let problems = Vec::new();
        let mut status = Self {
            state,
            purge_command,
            queues,
            sink,
            told_unix_s,
            shards_waiting_on_dead,
            processes,
            bottleneck: None,
            problems,
        };
        status.bottleneck = status.find_bottleneck();
        // `eval`, `solve` and `serve` need no `submit` and no sink.
        let is_of_guest = has_guest && status.sink.is_none();
        status.problems = status.find_problems(has_submit || is_of_guest, has_sink || is_of_guest);
        if earlier_run.is_some() && !has_sink {
            let problem =
                "the last sink has finished an earlier run of this name; the new one needs a sink with another --out";
            status.problems.insert(0, problem.into());
        }
        Ok(status)
    }

    fn find_bottleneck(&self) -> Option<Bottleneck> {
        let admission = self.sink.as_ref()?.fleet.as_ref()?.admission.filter(|_| self.is_running())?;

        let mut backlogs = Backlogs::default();
        for (name, queue) in QueueName::ALL.into_iter().filter(|name| name.holds_work()).zip(&self.queues) {
            let backlog = match name {
                QueueName::Dead => continue,
                QueueName::Outcomes => &mut backlogs.sink,
                QueueName::Inputs | QueueName::InputsRetry | QueueName::InputsIsolated => &mut backlogs.exec,
                _ => &mut backlogs.llm,
            };
            *backlog += u64::from(queue.depth.ready) + queue.unacknowledged;
        }
        bottleneck::find(admission, backlogs, &self.processes)
    }

    fn find_problems(&self, has_submit: bool, has_sink: bool) -> Vec<String> {
        // A worker for other runs is no problem while this run has a writer of its own.
        let has_writer =
            self.processes.iter().any(|process| process.resources.roles.iter().any(|role| role == "writer"));
        let is_for_others =
            |problem: &str| has_writer && problem.starts_with(llm::OTHER_MODEL) && problem.ends_with("writer");

        // Many workers may wait for the same service.
        let mut waiting: BTreeMap<(&str, &str), usize> = BTreeMap::new();
        for process in &self.processes {
            if let Some(problem) = process.problem.as_ref().filter(|problem| !is_for_others(problem)) {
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
        let working = self.processes.iter().filter(|process| process.problem.is_none());
        let servers: BTreeSet<&String> = working.flat_map(|process| &process.failing_servers).collect();
        problems.extend(servers.into_iter().map(|server| format!("an LLM server fails: {server}")));
        // Only `run --fleet` knows the usage. It names missing workers itself.
        if self.sink.as_ref().is_some_and(|sink| sink.usage.is_some()) {
            if !has_sink && !is_finished {
                problems.push("the run is stopped: continue it, or remove its queues".into());
            }
            return problems;
        }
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

impl FleetStatus {
    pub fn is_running(&self) -> bool {
        self.state == RunPhase::Running
    }

    /// The text for a list of all runs. One that is not running needs no table.
    pub fn in_list(&self) -> String {
        if self.is_running() {
            return self.to_string();
        }
        let waiting: u32 = self.queues.iter().map(|queue| queue.depth.ready).sum();
        let mut text = line("messages", waiting);
        if let Some(sink) = &self.sink {
            text += &line(
                "outcomes",
                sink.items.map_or(sink.outcomes.to_string(), |all| format!("{} of {all}", sink.outcomes)),
            );
        }
        text + &self.summary()
    }

    /// What limits the run, the function that has waited longest, and a line for each worker.
    fn pace(&self) -> String {
        let mut text = String::from_iter(self.bottleneck.as_ref().map(|found| line("limited by", &found.explanation)));
        let oldest = self.sink.as_ref().and_then(|sink| sink.fleet.as_ref()?.oldest.as_ref());
        if let Some(OldestFunction { id, name, seconds }) = oldest.filter(|_| self.is_running()) {
            text += &line("longest wait", format_args!("`{name}` ({id}), for {seconds} s"));
        }

        let workers = String::from_iter(workers::lines(&self.processes).map(|(program, text)| line(program, text)));
        if workers.is_empty() { text } else { format!("{text}\n{workers}") }
    }

    /// The usage, the state, and the commands for a run that is not running.
    fn summary(&self) -> String {
        let mut text = String::new();
        if let Some(sink) = &self.sink {
            text.extend(sink.usage.map(|usage| line("usage", usage)));
            text.extend(sink.reviews_off.as_ref().map(|reason| line("reviews", reason)));
            text.extend(sink.changed_models.as_ref().map(|changes| line("models", changes)));
            if sink.failed > 0 {
                text += &line("failed functions", format_args!("{}, which a later run can try again", sink.failed));
            }
        }
        text += &line("state", self.state);
        if self.is_running() {
            return text;
        }
        match self.sink.as_ref().and_then(|sink| sink.fleet.as_ref()) {
            _ if self.state == RunPhase::Finished || self.queues.is_empty() => {}
            Some(run) => {
                let limit = if self.state == RunPhase::OutOfBudget { ", with a higher limit" } else { "" };
                text += &line("to continue", format_args!("on {}{limit}: {}", run.host, run.command));
            }
            None => text += &line("to continue", "repeat the commands that have begun it"),
        }
        text + &line("to remove", &self.purge_command)
    }
}

/// Anybody on the broker may have written a part of the value, and control codes must not reach the terminal.
fn line(label: &str, value: impl Display) -> String {
    format!("{label:<18}{}\n", value.to_string().replace(char::is_control, " "))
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
        f.write_str(&self.summary())?;
        f.write_str(&self.pace())?;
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
    let functions =
        status.functions.map(|it| line("functions", format_args!("{it}, {} samples written", status.samples)));
    let functions = functions.unwrap_or_default();
    format!(
        "\n{functions}{:<18}{outcomes} {}, {rate:.1}/s{left}, {duplicates} duplicates dropped\n\
         {:<18}{written} written {}, {open} open\n",
        "outcomes",
        of(items),
        "shards",
        of(shards)
    )
}
