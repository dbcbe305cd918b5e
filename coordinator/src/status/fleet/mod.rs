//! Reads the status of a run, or of one of its parts, from the broker. `problems` finds what keeps the run from going
//! on, and `text` formats the status for the terminal. Each part has its own coordinator and queues.
//!
//! The sink, which runs in the coordinator, publishes the progress of a run. A *guest* is an `eval`, `solve` or `serve`
//! command, which uses the workers only to execute its programs.

mod problems;
mod text;

use std::collections::BTreeSet;

use queue::{
    QueueError, QueueName,
    rabbitmq::{Depth, RabbitQueue, guest, processes::ProcessStatus, run_list::ListedRun},
};
use records::message::RunId;
use serde::Serialize;
use store::run_status::{RunPhase, RunStatus};

use super::bottleneck::{self, Backlogs, Bottleneck};

/// `status` reads at most this many dead letters. These are messages that no process could use.
const MAX_DEAD_LETTERS: usize = 1000;

/// The status of a run or its part on a fleet.
#[derive(Debug, Serialize)]
pub struct FleetStatus {
    state: RunPhase,
    /// The command that deletes the queues.
    purge_command: String,
    queues: Vec<QueueStatus>,
    /// How many functions are set aside for a moment, because their deliveries were lost.
    set_aside: u64,
    /// What the sink has published last, if anything.
    pub sink: Option<RunStatus>,
    /// When the sink published it, in seconds since 1970.
    #[serde(skip)]
    pub told_unix_s: Option<u64>,
    /// The shards of an unfinished run that have an item among the dead letters.
    shards_waiting_on_dead: BTreeSet<u64>,
    processes: Vec<ProcessStatus>,
    /// Only a `run --fleet` that is running has a bottleneck.
    bottleneck: Option<Bottleneck>,
    /// What keeps the run from going on, in full sentences.
    pub problems: Vec<String>,
}

#[derive(Debug, Serialize)]
struct QueueStatus {
    queue: &'static str,
    #[serde(flatten)]
    depth: Depth,
    /// Messages that processes have received and not yet acknowledged, according to the reports that the processes
    /// published some seconds ago.
    unacknowledged: u64,
}

impl QueueStatus {
    fn messages(&self) -> u64 {
        u64::from(self.depth.ready) + self.unacknowledged
    }
}

impl FleetStatus {
    /// The status of a run that has only some of its queues left.
    pub fn half_deleted(run: &ListedRun) -> Self {
        Self {
            state: RunPhase::Stopped,
            purge_command: run.purge_command(),
            queues: Vec::new(),
            set_aside: 0,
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
        let queues = read_queues(queue, &processes).await?;

        // Anybody on the broker may have published something else. That is ignored.
        let (message, told_unix_s) = queue.run_status().await?.unwrap_or_default();
        let sink: Option<RunStatus> = serde_json::from_slice(&message).ok();

        let shards_waiting_on_dead = shards_waiting_on_dead(queue, sink.as_ref()).await?;
        let has_only_guest = sink.is_none() && processes.iter().any(|process| process.program == guest::PROGRAM);
        let is_running = has_only_guest || queue.has_owner().await?;
        let mut status = Self {
            state: if is_running { RunPhase::Running } else { phase_after_end(sink.as_ref()) },
            purge_command: queue.listed().purge_command(),
            set_aside: count_set_aside(&queues),
            queues,
            sink,
            told_unix_s,
            shards_waiting_on_dead,
            processes,
            bottleneck: None,
            problems: Vec::new(),
        };

        status.bottleneck = status.find_bottleneck();
        status.problems = status.find_problems();
        Ok(status)
    }

    pub fn is_running(&self) -> bool {
        self.state == RunPhase::Running
    }

    fn find_bottleneck(&self) -> Option<Bottleneck> {
        if !self.is_running() {
            return None;
        }
        // A run admits functions only once its plan is fixed.
        let Some(admission) = self.sink.as_ref()?.fleet.as_ref()?.admission else {
            return bottleneck::in_review_test(&self.processes);
        };

        bottleneck::find(admission, backlogs(&self.queues), &self.processes)
    }
}

fn backlogs(queues: &[QueueStatus]) -> Backlogs {
    let mut backlogs = Backlogs::default();
    for (name, queue) in work_queues().zip(queues) {
        let backlog = match name {
            // Records in the retry queue wait for their delay to end, so more workers would not help them.
            QueueName::Dead | QueueName::InputsRetry => continue,
            QueueName::Outcomes => &mut backlogs.sink,
            QueueName::FunctionsIsolated | QueueName::InputsIsolated => &mut backlogs.set_aside,
            QueueName::Inputs => &mut backlogs.exec,
            _ => &mut backlogs.llm,
        };
        *backlog += queue.messages();
    }
    backlogs
}

/// The queues that the status shows, in its order.
fn work_queues() -> impl Iterator<Item = QueueName> {
    QueueName::ALL.into_iter().filter(|name| name.holds_work())
}

fn count_set_aside(queues: &[QueueStatus]) -> u64 {
    work_queues().zip(queues).filter(|(name, _)| name.is_isolated()).map(|(_, queue)| queue.messages()).sum()
}

async fn read_queues(queue: &RabbitQueue, processes: &[ProcessStatus]) -> Result<Vec<QueueStatus>, QueueError> {
    let mut queues = Vec::new();
    for name in work_queues() {
        let unacknowledged = processes.iter().filter_map(|process| process.unacknowledged.get(name.as_str())).sum();
        queues.push(QueueStatus { queue: name.as_str(), depth: queue.depth(name).await?, unacknowledged });
    }
    Ok(queues)
}

async fn shards_waiting_on_dead(queue: &RabbitQueue, sink: Option<&RunStatus>) -> Result<BTreeSet<u64>, QueueError> {
    let unfinished = sink.filter(|sink| !sink.is_finished());
    let Some(RunId(run_id)) = unfinished.and_then(|sink| sink.run_id.as_ref()) else { return Ok(BTreeSet::new()) };

    let letters = queue.dead(MAX_DEAD_LETTERS).await?;
    let letters_of_run = letters.into_iter().filter(|letter| letter.run_id.as_ref() == Some(run_id));
    Ok(letters_of_run.filter_map(|letter| letter.shard).collect())
}

/// The phase of a run whose coordinator is not connected. `sink` is what that coordinator has published last.
fn phase_after_end(sink: Option<&RunStatus>) -> RunPhase {
    match sink.and_then(|sink| sink.fleet.as_ref()) {
        Some(run) if run.state == RunPhase::Running => RunPhase::Silent,
        Some(run) => run.state,
        None => RunPhase::Stopped,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_that_wait_for_a_retry_are_no_backlog_of_the_sandboxes() {
        let status = |name: QueueName| {
            let ready = match name {
                QueueName::Inputs => 2,
                QueueName::InputsRetry => 40,
                _ => 0,
            };
            QueueStatus { queue: name.as_str(), depth: Depth { ready, consumers: 1 }, unacknowledged: 0 }
        };

        let Backlogs { llm, exec, sink, set_aside } = backlogs(&Vec::from_iter(work_queues().map(status)));
        assert_eq!([llm, exec, sink, set_aside], [0, 2, 0, 0]);
    }
}
