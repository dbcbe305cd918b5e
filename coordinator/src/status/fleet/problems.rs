//! Finds what keeps a run on a fleet from going on, and describes each problem in a sentence.

use std::collections::{BTreeMap, BTreeSet};

use queue::{QueueName, rabbitmq::processes::ProcessStatus};
use store::run_status::RunStatus;

use super::FleetStatus;

impl FleetStatus {
    pub(super) fn find_problems(&self) -> Vec<String> {
        let mut problems = self.processes_that_cannot_work();
        problems.extend(self.repeated_errors());
        problems.extend(self.failing_servers());

        // A coordinator reports missing workers itself, but a guest does not.
        let is_guest = self.is_running() && self.sink.is_none();
        if is_guest && self.lacks_worker_exec() {
            problems.push("no worker-exec takes messages from `inputs`: start one, or read its log".into());
        }
        if !self.is_running() && !self.is_finished() {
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

    fn repeated_errors(&self) -> Vec<String> {
        let has_sink_ended = self.is_finished() && !self.is_running();

        let mut hosts_by_error: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
        for process in self.working_processes() {
            // Skip the errors of a coordinator that has finished the run and has exited. They no longer matter.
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

    /// Whether programs wait for a sandbox, but no process takes them.
    fn lacks_worker_exec(&self) -> bool {
        let inputs = self.queues.iter().find(|queue| queue.queue == QueueName::Inputs.as_str());
        inputs.is_some_and(|queue| queue.depth.ready > 0 && queue.depth.consumers == 0)
    }
}

fn serves_as_writer(process: &ProcessStatus) -> bool {
    process.resources.roles.iter().any(|role| role == "writer")
}
