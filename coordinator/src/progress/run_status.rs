//! How far a run is, as its sink sees it. The progress line, the metrics and `case2code status` show it.
//!
//! The sink runs within `case2code run`, or in the old fleet as the command `sink`.

use std::{fmt, time::SystemTime};

use llm::budget::Usage;
use queue::{QueueName, rabbitmq::RabbitQueue};
use records::message::RunId;
use runtime::manifest::LastProcess;
use serde::{Deserialize, Serialize};

use super::usage::RunUsage;

/// The counts of a run or its part. On a fleet, they are also published on the broker.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunStatus {
    /// The format that the sink writes. Sinks of formats before 3 do not name theirs, and have 0 here.
    #[serde(default)]
    pub format: u64,
    /// The id of the run. `None` until the sink has learned it.
    pub run_id: Option<RunId>,
    /// The id of an earlier sink's run. It is set only while this sink has no run of its own. That run's output was
    /// deleted, or is not the output of this sink.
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
    /// Number of shards that have outcomes, but are not written yet.
    pub open: u64,
    /// When the sink was started, in seconds since 1970.
    pub started_unix_s: f64,
    /// The time at which this sink first knew the number of items, in seconds since 1970, and its number of outcomes then.
    /// Earlier outcomes include the collector's rejections, which need no worker. So the time left is estimated from
    /// the rate of the later ones.
    #[serde(default)]
    pub submitted_at: Option<(f64, u64)>,
    /// Number of samples in the written shards.
    #[serde(default)]
    pub samples: u64,
    /// Number of functions that have failed. Those of an earlier process count once their shard is written.
    #[serde(default)]
    pub failed: u64,
    /// The command `sink` has `None` here, because only `run` knows which outcomes are those of functions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub functions: Option<FunctionProgress>,
    /// The command `sink` has `None` here, because only `run` knows the usage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub usage: Option<UsageStatus>,
    /// Identifies the path of the `--out` of a `run --fleet`. Release 0.8.0 recognises a run by this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub output: Option<String>,
    /// `None` unless the status is that of `run --fleet`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fleet: Option<FleetRun>,
    /// The reason, if `--review auto` has switched reviews off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reviews_off: Option<String>,
    /// A warning, if several models have answered under one name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed_models: Option<String>,
}

impl RunStatus {
    /// `self` has the sink's latest counts. This returns it with the other fields carried over from the `previous`
    /// status.
    pub fn after(self, previous: &Self) -> Self {
        let submitted_at = match self.items {
            Some(_) => Some(previous.submitted_at.unwrap_or((unix_time(), self.outcomes))),
            None => None,
        };
        let lost_run = if self.run_id.is_none() { previous.lost_run.clone() } else { None };

        Self {
            submitted_at,
            lost_run,
            failed: self.failed.max(previous.failed),
            functions: previous.functions,
            usage: previous.usage,
            output: previous.output.clone(),
            fleet: previous.fleet.clone(),
            reviews_off: previous.reviews_off.clone(),
            changed_models: previous.changed_models.clone(),
            ..self
        }
    }

    /// Whether each item has its outcome, so that the run needs no model and no sandbox any more.
    pub fn has_all_outcomes(&self) -> bool {
        self.items == Some(self.outcomes)
    }

    /// Whether all samples are written.
    pub fn is_finished(&self) -> bool {
        self.shards == Some(self.written)
    }

    /// Seconds since the sink was started.
    pub fn seconds(&self) -> f64 {
        (unix_time() - self.started_unix_s).max(0.0)
    }

    /// The field `last_process` of `run.json`.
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

    /// Estimates the seconds until the run is done. `None` while the number of items or the rate is unknown, and for a run on a
    /// fleet that has stopped.
    pub fn seconds_left(&self) -> Option<f64> {
        if self.has_all_outcomes() {
            return Some(0.0);
        }

        // `run` has made its own estimate, from its functions.
        if let Some(functions) = self.functions {
            let is_running = self.fleet.as_ref().is_none_or(|run| run.state == RunPhase::Running);
            return if is_running { functions.seconds_left } else { None };
        }

        let items_left = self.items?.saturating_sub(self.outcomes);
        if items_left == 0 {
            return Some(0.0);
        }
        let rate_per_s = self.rate_since_submission_per_s();
        if rate_per_s > 0.0 { Some(items_left as f64 / rate_per_s) } else { None }
    }

    /// Outcomes per second since all items were submitted, or since the start if that time is unknown.
    fn rate_since_submission_per_s(&self) -> f64 {
        let Some((submitted_unix_s, outcomes_then)) = self.submitted_at else { return self.rate_per_s() };

        let seconds = (unix_time() - submitted_unix_s).max(0.001);
        self.outcomes.saturating_sub(outcomes_then) as f64 / seconds
    }
}

/// How far the functions of a run are. Items that the collector rejects are not counted, because the functions take
/// nearly all of the run's time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FunctionProgress {
    /// Number of functions with an outcome on disk.
    pub done: u64,
    /// How many of the `done` functions earlier processes have finished.
    pub resumed: u64,
    /// Number of all functions. `None` while there is no estimate.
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

/// What the owner of a `run --fleet` says about the run. This stays on the broker as long as the queues do.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FleetRun {
    pub id: String,
    /// Identifies the run's `--out` and the machine.
    pub place: String,
    /// Identifies the process that owns the run.
    pub owner: String,
    pub state: RunPhase,
    pub host: String,
    /// The command that continues the run, without secrets.
    pub command: String,
    /// Why no further function begins now. `None` until the coordinator is ready to begin functions.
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
    /// The rest of the budget pays for no further function.
    NearBudget,
    /// The collector has not found the next function yet.
    Collecting,
    /// There is no further function.
    AllBegun,
}

/// The function of a run that has been under way longest.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OldestFunction {
    pub id: String,
    pub name: String,
    /// How long it has been under way since this coordinator started.
    pub seconds: u64,
}

/// Whether a run on a fleet is working, or how it has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunPhase {
    Running,
    Stopped,
    OutOfBudget,
    Finished,
    /// The coordinator has gone without publishing its end. Only a reader of the status sets this.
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
    /// The completion tokens are included in `tokens`.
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

    /// Reads the usage of a finished run from the field `usage` of its `run.json`.
    pub fn of_finished(usage: &serde_json::Value) -> Option<Self> {
        let usage = RunUsage::deserialize(usage).ok()?;
        Some(Self::new(&usage.total, usage.cost, None))
    }

    /// The usage of several parts together. It has no share of a limit, and a cost only if each part has one.
    pub fn sum(mut parts: impl Iterator<Item = Self>) -> Option<Self> {
        let mut sum = Self { share_of_limit: None, ..parts.next()? };
        for part in parts {
            sum.tokens += part.tokens;
            sum.completion_tokens += part.completion_tokens;
            sum.requests += part.requests;
            sum.cost = sum.cost.zip(part.cost).map(|(cost, part_cost)| cost + part_cost);
        }
        Some(sum)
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

/// The status that a coordinator or a sink has last published in these queues. `None` if there is none, or it cannot be read.
pub async fn last_status(queue: &RabbitQueue) -> Option<RunStatus> {
    let Ok(Some(body)) = queue.peek(QueueName::Progress).await else { return None };
    serde_json::from_slice(&body).ok()
}

/// Seconds since 1970.
pub fn unix_time() -> f64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs_f64()
}
