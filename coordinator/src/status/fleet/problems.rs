//! Finds what keeps a run on a fleet from going on, and describes each problem in a sentence.
//!
//! With `run --fleet`, the sink runs in the coordinator.

use std::collections::{BTreeMap, BTreeSet};

use queue::{QueueName, rabbitmq::processes::ProcessStatus};

use super::{ConnectedProcesses, FleetStatus, QueueStatus};
use crate::progress::run_status::RunStatus;

impl FleetStatus {
    pub(super) fn find_problems(&self, connected: ConnectedProcesses) -> Vec<String> {
        let mut problems = self.processes_that_cannot_work();
        problems.extend(self.repeated_errors(connected));
        problems.extend(self.failing_servers());

        // Only `run --fleet` publishes what its model has used, which distinguishes it from the `sink` of the old
        // fleet. `run --fleet` reports missing workers itself, so this function checks for them only in the old fleet.
        let is_run_with_fleet = self.sink.as_ref().is_some_and(|sink| sink.usage.is_some());
        if !is_run_with_fleet {
            problems.extend(self.missing_submit_or_sink(connected));
            problems.extend(self.missing_workers());
        } else if !connected.has_sink && !self.is_finished() {
            problems.push("the run is stopped: continue it, or remove its queues".into());
        }
        problems
    }

    fn is_finished(&self) -> bool {
        self.sink.as_ref().is_some_and(RunStatus::is_finished)
    }

    /// Many workers may wait for the same service, so processes with the same problem share one sentence.
    fn processes_that_cannot_work(&self) -> Vec<String> {
        let has_writer = self.processes.iter().any(serves_as_writer);

        let mut counts: BTreeMap<(&str, &str), usize> = BTreeMap::new();
        for process in &self.processes {
            let Some(problem) = &process.problem else { continue };

            // A writer with another model is meant for other runs. That is no problem while this run has its own writer.
            let is_writer_for_others = problem.starts_with(llm::OTHER_MODEL) && problem.ends_with("writer");
            if is_writer_for_others && has_writer {
                continue;
            }
            *counts.entry((&process.program, problem)).or_default() += 1;
        }

        let sentences = counts.into_iter().map(|((program, problem), count)| match count {
            1 => format!("{program} cannot work: {problem}"),
            _ => format!("{count} processes of {program} cannot work: {problem}"),
        });
        sentences.collect()
    }

    /// The processes that can work. The others have said why they cannot, so their further errors are not shown.
    fn working_processes(&self) -> impl Iterator<Item = &ProcessStatus> {
        self.processes.iter().filter(|process| process.problem.is_none())
    }

    fn repeated_errors(&self, connected: ConnectedProcesses) -> Vec<String> {
        let has_sink_ended = self.is_finished() && !connected.has_sink;

        let mut hosts_by_error: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
        for process in self.working_processes() {
            // Skip the errors of a sink that has finished the run and has exited. They no longer matter.
            if process.program == "sink" && has_sink_ended {
                continue;
            }
            for error in &process.errors {
                hosts_by_error.entry((&process.program, error)).or_default().push(&process.host);
            }
        }

        let sentences = hosts_by_error.into_iter().map(|((program, error), hosts)| {
            let more = if hosts.len() > 1 { format!(" and {} more", hosts.len() - 1) } else { String::new() };
            format!("{program} on {}{more} logs again and again: {error}", hosts[0])
        });
        sentences.collect()
    }

    fn failing_servers(&self) -> Vec<String> {
        let servers: BTreeSet<&String> =
            self.working_processes().flat_map(|process| &process.failing_servers).collect();
        servers.into_iter().map(|server| format!("an LLM server fails: {server}")).collect()
    }

    fn missing_submit_or_sink(&self, connected: ConnectedProcesses) -> Vec<String> {
        // A guest, such as `eval`, is a command that uses the workers only to execute its programs. It needs no
        // `submit` and no sink.
        if connected.has_only_guest {
            return Vec::new();
        }

        // The last message of `submit` tells the sink how many items there are. It may still be in the sink's queue.
        let knows_item_count = self.sink.as_ref().is_some_and(|sink| sink.items.is_some());
        let may_be_submitted = knows_item_count || self.has_ready_messages(QueueName::Outcomes);

        let mut problems = Vec::new();
        if !may_be_submitted && !connected.has_submit {
            problems.push(
                "not all items are submitted, and no `submit` is connected to the broker: its log says why".into(),
            );
        }
        if !self.is_finished() && !connected.has_sink {
            problems.push("no sink is connected to the broker, so no samples are written: its log says why".into());
        }
        problems
    }

    fn missing_workers(&self) -> Vec<String> {
        let mut problems = Vec::new();
        for (name, worker) in [(QueueName::Functions, "worker-llm"), (QueueName::Inputs, "worker-exec")] {
            if self.waits_for_consumer(name) {
                let role = if name == QueueName::Functions { ", so nobody serves the role `writer`" } else { "" };
                problems.push(format!("no {worker} takes messages from `{name}`{role}: start one, or read its log"));
            }
        }

        for (name, role) in [(QueueName::Reviews, "reviewer"), (QueueName::Attempts, "reader")] {
            if self.waits_for_consumer(name) {
                problems.push(format!(
                    "nobody serves the role `{role}`: start `worker-llm --role {role}`, or read its log"
                ));
            }
        }
        problems
    }

    fn has_ready_messages(&self, name: QueueName) -> bool {
        self.queue(name).is_some_and(|queue| queue.depth.ready > 0)
    }

    /// Whether the queue has messages, but no process that takes them.
    fn waits_for_consumer(&self, name: QueueName) -> bool {
        self.queue(name).is_some_and(|queue| queue.depth.ready > 0 && queue.depth.consumers == 0)
    }

    fn queue(&self, name: QueueName) -> Option<&QueueStatus> {
        self.queues.iter().find(|queue| queue.queue == name.as_str())
    }
}

fn serves_as_writer(process: &ProcessStatus) -> bool {
    process.resources.roles.iter().any(|role| role == "writer")
}
