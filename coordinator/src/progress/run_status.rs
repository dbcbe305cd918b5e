//! How far a run is, as its sink sees it. The progress line, the metrics and `case2code status` show it.

use std::{fmt, time::SystemTime};

use llm::budget::Usage;
use queue::{QueueName, rabbitmq::RabbitQueue};
use records::message::RunId;
use runtime::manifest::LastProcess;
use serde::{Deserialize, Serialize};

use super::usage::RunUsage;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunStatus {
    /// The format that the sink writes. 0 if it is older than 3.
    #[serde(default)]
    pub format: u64,
    /// The id of the run. `None` until the sink has learned it.
    pub run_id: Option<RunId>,
    /// While the sink has no run: the one that an earlier sink had. Its output was deleted, or is another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_run: Option<RunId>,
    /// Number of items. `None` until all are submitted.
    pub items: Option<u64>,
    /// Number of outcomes on disk, including those of earlier processes.
    pub outcomes: u64,
    /// Number of outcomes that earlier processes had saved.
    pub resumed_outcomes: u64,
    /// Number of outcomes that arrived again and were dropped.
    pub duplicates: u64,
    /// Number of outcomes that arrived after that of a later item.
    #[serde(default)]
    pub out_of_order: u64,
    /// Number of shards. `None` until all items are submitted.
    pub shards: Option<u64>,
    /// Number of shards whose samples are written.
    pub written: u64,
    /// Number of other shards that have outcomes.
    pub open: u64,
    /// When the sink was started, in seconds since 1970.
    pub started_unix_s: f64,
    /// When this sink first knew the number of items, and its outcomes then. All that is left after that needs the workers.
    #[serde(default)]
    pub submitted_at: Option<(f64, u64)>,
    /// Number of samples in the written shards.
    #[serde(default)]
    pub samples: u64,
    /// Number of functions that have failed. Those of an earlier process count once their shard is written.
    #[serde(default)]
    pub failed: u64,
    /// Only `run` knows which outcomes are those of functions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub functions: Option<FunctionProgress>,
    /// Only `run` knows it. A sink does not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub usage: Option<UsageStatus>,
    /// Identifies the path of the `--out` of a `run --fleet`. 0.8.0 knows a run by that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub output: Option<String>,
    /// Only `run --fleet` has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fleet: Option<FleetRun>,
    /// Says why if `--review auto` has switched reviews off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reviews_off: Option<String>,
    /// Says so if several models have answered under one name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed_models: Option<String>,
}

/// Functions take nearly all the time of a run, so its progress leaves out what the collector rejects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FunctionProgress {
    /// Those with an outcome on disk.
    pub done: u64,
    /// The part of them that earlier processes have finished.
    pub resumed: u64,
    /// The number of all. `None` while there is no estimate.
    pub expected: Option<u64>,
    /// Whether `expected` is no longer an estimate.
    pub is_exact: bool,
    pub seconds_left: Option<f64>,
}

impl fmt::Display for FunctionProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.expected {
            Some(total) if self.is_exact => write!(f, "{} of {total}", self.done),
            Some(estimate) => write!(f, "{} of about {estimate}", self.done),
            None => write!(f, "{} so far", self.done),
        }
    }
}

/// What the owner of a `run --fleet` says about it. That stays on the broker as long as the queues do.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FleetRun {
    pub id: String,
    /// Identifies its `--out` and the machine.
    pub place: String,
    /// Identifies the process.
    pub owner: String,
    pub state: RunPhase,
    pub host: String,
    /// The command that continues it, without secrets.
    pub command: String,
    /// Why no further function begins now. `None` before the first one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admission: Option<AdmissionState>,
    /// The function that has been under way longest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oldest: Option<OldestFunction>,
}

/// Why a coordinator begins no further function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AdmissionState {
    /// The workers have all that they can use.
    WorkersFull,
    /// The rest of the budget pays for no more.
    NearBudget,
    /// The collector has not found the next one yet.
    Collecting,
    /// There is no further function.
    AllBegun,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OldestFunction {
    pub id: String,
    pub name: String,
    /// How long it has been under way since this coordinator started.
    pub seconds: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunPhase {
    Running,
    Stopped,
    OutOfBudget,
    Finished,
    /// Its coordinator has gone without a word. Only a reader can say this.
    Silent,
}

impl fmt::Display for RunPhase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Running => "running",
            Self::Stopped => "stopped",
            Self::OutOfBudget => "out of budget",
            Self::Finished => "finished",
            Self::Silent => "silent: its coordinator was killed, or cannot reach the broker",
        })
    }
}

/// What a run or its part has used, with all its workers and earlier processes.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct UsageStatus {
    pub tokens: u64,
    /// They are part of `tokens`.
    #[serde(default)]
    pub completion_tokens: u64,
    #[serde(default)]
    pub requests: u64,
    /// `None` without a price.
    pub cost: Option<f64>,
    /// `None` without a limit.
    pub share_of_limit: Option<f64>,
}

impl UsageStatus {
    pub fn new(total: &Usage, cost: Option<f64>, share_of_limit: Option<f64>) -> Self {
        let Usage { completion_tokens, calls: requests, .. } = *total;
        Self { tokens: total.tokens(), completion_tokens, requests, cost, share_of_limit }
    }

    /// That of a finished run, from the field `usage` of its `run.json`.
    pub fn of_finished(usage: &serde_json::Value) -> Option<Self> {
        let usage = RunUsage::deserialize(usage).ok()?;
        Some(Self::new(&usage.total, usage.cost, None))
    }

    /// The usage of several parts together.
    pub fn sum(parts: impl Iterator<Item = Self>) -> Option<Self> {
        let add = |sum: Self, part: Self| {
            let cost = sum.cost.zip(part.cost).map(|(sum, part)| sum + part);
            Self {
                tokens: sum.tokens + part.tokens,
                completion_tokens: sum.completion_tokens + part.completion_tokens,
                requests: sum.requests + part.requests,
                cost,
                ..sum
            }
        };
        Some(Self { share_of_limit: None, ..parts.reduce(add)? })
    }
}

impl fmt::Display for UsageStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} tokens", self.tokens)?;
        if let Some(cost) = self.cost {
            write!(f, ", cost {cost:.4}")?;
        }
        if let Some(share) = self.share_of_limit {
            write!(f, ", {:.0}% of the limit", 100.0 * share)?;
        }
        Ok(())
    }
}

impl RunStatus {
    /// Completes a status with what the `previous` one remembers.
    pub fn after(self, previous: &Self) -> Self {
        let submitted_at = self.items.map(|_| previous.submitted_at.unwrap_or((unix_time(), self.outcomes)));
        let lost_run = previous.lost_run.clone().filter(|_| self.run_id.is_none());
        let Self { functions, usage, output, fleet, reviews_off, changed_models, .. } = previous.clone();
        let failed = self.failed.max(previous.failed);
        Self { failed, submitted_at, lost_run, functions, usage, output, fleet, reviews_off, changed_models, ..self }
    }

    /// Whether all samples are written.
    pub fn is_finished(&self) -> bool {
        self.shards == Some(self.written)
    }

    /// Seconds since the sink was started.
    pub fn seconds(&self) -> f64 {
        (unix_time() - self.started_unix_s).max(0.0)
    }

    /// The field of `run.json`.
    pub fn last_process(&self) -> LastProcess {
        LastProcess {
            started_unix_s: self.started_unix_s.round(),
            seconds: (self.seconds() * 1000.0).round() / 1000.0,
            outcomes_resumed: self.resumed_outcomes,
            duplicates_dropped: self.duplicates,
            outcomes_out_of_order: self.out_of_order,
        }
    }

    /// Outcomes per second since the sink was started.
    pub fn rate_per_s(&self) -> f64 {
        (self.outcomes - self.resumed_outcomes) as f64 / self.seconds().max(0.001)
    }

    /// Estimates the seconds until the run is done. `None` while the number of items or the rate is unknown.
    pub fn seconds_left(&self) -> Option<f64> {
        if let Some(functions) = self.functions.filter(|_| self.items != Some(self.outcomes)) {
            let is_running = self.fleet.as_ref().is_none_or(|run| run.state == RunPhase::Running);
            return functions.seconds_left.filter(|_| is_running);
        }
        let rate_per_s = match self.submitted_at {
            Some((since, outcomes)) => self.outcomes.saturating_sub(outcomes) as f64 / (unix_time() - since).max(0.001),
            None => self.rate_per_s(),
        };
        match self.items?.saturating_sub(self.outcomes) {
            0 => Some(0.0),
            left => (rate_per_s > 0.0).then(|| left as f64 / rate_per_s),
        }
    }
}

/// What a coordinator or sink under this name has published last.
pub async fn last_status(queue: &RabbitQueue) -> Option<RunStatus> {
    serde_json::from_slice(&queue.peek(QueueName::Progress).await.ok()??).ok()
}

/// Seconds since 1970.
pub fn unix_time() -> f64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs_f64()
}
