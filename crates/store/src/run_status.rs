//! How far a run is, as its sink sees it. The progress line, the metrics and `case2code status` show it.

use std::{fmt, time::SystemTime};

use llm::{budget::Usage, usage::RunUsage};
use records::message::RunId;
use runtime::manifest::LastProcess;
use serde::{Deserialize, Serialize};

/// The counts of a run or its part. On a fleet, they are also published on the broker.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunStatus {
    /// The id of the run. `None` until it is open.
    pub run_id: Option<RunId>,
    /// Number of items. `None` until all are collected.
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
    /// Number of shards. `None` until all items are collected.
    pub shards: Option<u64>,
    /// Number of shards whose samples are written.
    pub written: u64,
    /// Number of shards that have outcomes, but are not written yet.
    pub open: u64,
    /// When the sink was started, in seconds since 1970.
    pub started_unix_s: f64,
    /// Number of samples in the written shards.
    #[serde(default)]
    pub samples: u64,
    /// Number of functions that have failed. Those of an earlier process count once their shard is written.
    #[serde(default)]
    pub failed: u64,
    /// `None` until the run begins to count its functions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub functions: Option<FunctionProgress>,
    /// `None` until the run has read its usage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub usage: Option<UsageStatus>,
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
        Self {
            failed: self.failed.max(previous.failed),
            functions: previous.functions,
            usage: previous.usage,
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

        let is_running = self.fleet.as_ref().is_none_or(|run| run.state == RunPhase::Running);
        if is_running { self.functions?.seconds_left } else { None }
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
    /// An estimate. `None` while the pace is unknown.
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
    /// The random id that the run has got at its first start.
    pub id: String,
    /// Identifies the run's `--out` and the machine.
    pub place: String,
    /// Identifies the process that owns the run.
    pub owner: String,
    /// Whether the run is working, or how it has ended.
    pub state: RunPhase,
    /// The name of the owner's machine.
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
    /// The id of its item.
    pub id: String,
    /// The name of the function.
    pub name: String,
    /// How long it has been under way since this coordinator started.
    pub seconds: u64,
}

/// Whether a run on a fleet is working, or how it has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunPhase {
    /// The coordinator is connected.
    Running,
    /// A signal or an error has ended the coordinator.
    Stopped,
    /// The run has reached a spending limit.
    OutOfBudget,
    /// All shards are written.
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
    /// Prompt and completion tokens together.
    pub tokens: u64,
    /// The completion tokens are included in `tokens`.
    #[serde(default)]
    pub completion_tokens: u64,
    /// Number of requests to models.
    #[serde(default)]
    pub requests: u64,
    /// `None` without a price.
    pub cost: Option<f64>,
    /// `None` without a limit.
    pub share_of_limit: Option<f64>,
}

impl UsageStatus {
    /// Sums up the `total` usage.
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

/// Seconds since 1970.
pub fn unix_time() -> f64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs_f64()
}
