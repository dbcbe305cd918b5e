//! Formats the status of a run on a fleet for the terminal. The progress comes from the sink.

use std::fmt::{self, Display, Formatter};

use queue::rabbitmq::Depth;
use store::run_status::{OldestFunction, RunPhase, RunStatus};

use super::{FleetStatus, QueueStatus};
use crate::status::workers;

impl Display for FleetStatus {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:<18}{:>10}{:>16}{:>12}", "queue", "ready", "unacknowledged", "consumers")?;
        for QueueStatus { queue, depth: Depth { ready, consumers }, unacknowledged } in &self.queues {
            writeln!(f, "{queue:<18}{ready:>10}{unacknowledged:>16}{consumers:>12}")?;
        }

        match &self.sink {
            Some(sink) => f.write_str(&self.progress(sink))?,
            None => f.write_str("\nthe sink has not published a status yet\n")?,
        }
        f.write_str(&self.summary())?;
        f.write_str(&self.pace())?;

        for problem in &self.problems {
            // An LLM server may have written a part of the problem, and control codes must not reach the terminal.
            write!(f, "\nPROBLEM: {}\n", problem.replace(char::is_control, " "))?;
        }
        Ok(())
    }
}

impl FleetStatus {
    /// The text for a list of all runs. A run that is not running gets a short form, without the table of its queues.
    pub fn in_list(&self) -> String {
        if self.is_running() {
            return self.to_string();
        }

        let waiting: u32 = self.queues.iter().map(|queue| queue.depth.ready).sum();
        let mut text = line("messages", waiting);
        if let Some(sink) = &self.sink {
            text += &match sink.items {
                Some(items) => line("outcomes", format_args!("{} of {items}", sink.outcomes)),
                None => line("outcomes", sink.outcomes),
            };
        }
        text + &self.summary()
    }

    /// The numbers of functions, outcomes and shards.
    fn progress(&self, sink: &RunStatus) -> String {
        let RunStatus { items, outcomes, duplicates, shards, written, open, .. } = sink;
        let rate = sink.rate_per_s();
        let left = match sink.seconds_left() {
            Some(0.0) => ", done".to_owned(),
            // While there is a problem, the time left would be a guess.
            Some(seconds) if self.problems.is_empty() => format!(", {} left", runtime::human::seconds(seconds)),
            _ => String::new(),
        };

        let mut text = "\n".to_owned();
        if let Some(functions) = sink.functions {
            text += &line("functions", format_args!("{functions}, {} samples written", sink.samples));
        }
        text += &line(
            "outcomes",
            format_args!("{outcomes} {}, {rate:.1}/s{left}, {duplicates} duplicates dropped", out_of(*items)),
        );
        text + &line("shards", format_args!("{written} written {}, {open} open", out_of(*shards)))
    }

    /// The usage, the state, and the commands for a run that is not running.
    fn summary(&self) -> String {
        let mut text = String::new();
        if let Some(sink) = &self.sink {
            text.extend(sink.usage.map(|usage| line("usage", usage)));
            text.extend(sink.reviews_off.as_ref().map(|reason| line("reviews", reason)));
            text.extend(sink.changed_models.as_ref().map(|changes| line("models", changes)));
            if sink.failed > 0 {
                text +=
                    &line("failed functions", format_args!("{}, which `case2code retry` can try again", sink.failed));
            }
        }

        if self.set_aside > 0 {
            let cause = "because workers have crashed or lost their connections";
            text += &line("set aside", format_args!("{} of the functions, {cause}", self.set_aside));
        }

        text += &line("state", self.state);
        if self.is_running() {
            return text;
        }

        let is_half_deleted = self.queues.is_empty();
        if self.state != RunPhase::Finished && !is_half_deleted {
            text += &line("to continue", self.how_to_continue());
        }
        text + &line("to remove", &self.purge_command)
    }

    fn how_to_continue(&self) -> String {
        let Some(run) = self.sink.as_ref().and_then(|sink| sink.fleet.as_ref()) else {
            return "start `run --fleet` with its input, --out and --run".to_owned();
        };

        let limit = if self.state == RunPhase::OutOfBudget { ", with a higher limit" } else { "" };
        format!("on {}{limit}: {}", run.host, run.command)
    }

    /// What limits the run, the function that has waited longest, and a line for each worker.
    fn pace(&self) -> String {
        let mut text = String::new();
        if let Some(bottleneck) = &self.bottleneck {
            text += &line("limited by", &bottleneck.explanation);
        }

        let oldest = self.sink.as_ref().and_then(|sink| sink.fleet.as_ref()?.oldest.as_ref());
        if self.is_running()
            && let Some(OldestFunction { id, name, seconds }) = oldest
        {
            text += &line("longest wait", format_args!("`{name}` ({id}), for {seconds} s"));
        }

        let worker_lines: String =
            workers::lines(&self.processes).map(|(program, description)| line(program, description)).collect();
        if worker_lines.is_empty() { text } else { format!("{text}\n{worker_lines}") }
    }
}

/// The words that follow a count whose total may be unknown.
fn out_of(total: Option<u64>) -> String {
    match total {
        Some(total) => format!("of {total}"),
        None => "so far".to_owned(),
    }
}

/// A line with a label and a value. Anybody on the broker may have written a part of the value, so control codes are
/// replaced before they reach the terminal.
fn line(label: &str, value: impl Display) -> String {
    format!("{label:<18}{}\n", value.to_string().replace(char::is_control, " "))
}
