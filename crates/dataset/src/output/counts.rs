//! The field `counts` of `run.json`.

use std::collections::BTreeMap;

use assemble::Task;
use records::{
    SkippedRows,
    reason::{Reason, StageName},
};
use runtime::manifest::Manifest;
use serde::{Deserialize, Serialize};

use super::{
    funnel::{Funnel, count_down},
    review_counts::ReviewCounts,
};

/// The `run.json` of a dataset.
pub type RunManifest = Manifest<RunCounts>;

/// This key of an identity marks a dataset that was taken from an unfinished run.
pub const SNAPSHOT: &str = "from_unfinished_run";

/// Whether an identity has the mark [`SNAPSHOT`].
pub fn is_snapshot(identity: &runtime::manifest::Identity) -> bool {
    identity.settings().contains_key(SNAPSHOT)
}

/// Whether the run with this identity makes samples for a task. One that names no tasks makes inductions.
pub fn has_task(identity: &runtime::manifest::Identity, task: Task) -> bool {
    match identity.settings().get("task").and_then(|tasks| tasks.as_array()) {
        Some(tasks) => tasks.iter().any(|name| name == task.as_str()),
        None => task == Task::Induction,
    }
}

/// Lets serde leave out a count that most runs do not have.
pub(crate) fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// What has become of the items of a run. [`crate::shard::ShardSummary`] explains the fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[expect(missing_docs, reason = "they are those of a shard")]
pub struct RunCounts {
    pub items: u64,
    pub accepted: u64,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub accepted_by_task: BTreeMap<String, u64>,
    pub rejected: u64,
    pub samples: u64,
    pub rejected_by_stage: BTreeMap<StageName, u64>,
    pub rejected_by_reason: BTreeMap<Reason, u64>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub rejected_by_benchmark: BTreeMap<String, u64>,
    #[serde(skip_serializing_if = "Funnel::is_empty")]
    pub by_step: Funnel,
    pub without_model: u64,
    #[serde(skip_serializing_if = "is_zero")]
    pub unchecked_abductions: u64,
    pub prompt_tokens: u64,
    pub completion_tokens: u64,
    pub executed_by_maker: BTreeMap<String, u64>,
    pub review: ReviewCounts,
    /// Rows of the input that were skipped, and so did not become items. Only the command `run` records them.
    #[serde(skip_serializing_if = "SkippedRows::is_empty")]
    pub skipped_rows: SkippedRows,
    /// An estimate of the items that the input has beyond `items`, if a limit has ended the run.
    #[serde(skip_serializing_if = "is_zero")]
    pub unread_items: u64,
}

impl RunCounts {
    /// Adds other counts of the same run, apart from `skipped_rows`.
    pub fn add(&mut self, other: &Self) {
        self.items += other.items;
        self.review += other.review;
        self.accepted += other.accepted;
        self.rejected += other.rejected;
        self.unread_items += other.unread_items;
        self.samples += other.samples;
        self.without_model += other.without_model;
        self.unchecked_abductions += other.unchecked_abductions;
        self.prompt_tokens += other.prompt_tokens;
        self.completion_tokens += other.completion_tokens;

        self.by_step.add(&other.by_step);
        add_counts(&mut self.accepted_by_task, &other.accepted_by_task);
        add_counts(&mut self.rejected_by_stage, &other.rejected_by_stage);
        add_counts(&mut self.rejected_by_reason, &other.rejected_by_reason);
        add_counts(&mut self.rejected_by_benchmark, &other.rejected_by_benchmark);
        add_counts(&mut self.executed_by_maker, &other.executed_by_maker);
    }

    /// Takes out a failed function that is tried again. Its tokens stay, because they were paid.
    pub fn remove_failure(&mut self, stage: StageName, reason: Reason) {
        self.items = self.items.saturating_sub(1);
        self.rejected = self.rejected.saturating_sub(1);
        count_down(&mut self.rejected_by_stage, stage);
        count_down(&mut self.rejected_by_reason, reason);
        self.by_step.remove_failure(reason);
    }

    /// The items that the collector has kept.
    pub fn functions(&self) -> u64 {
        let rejected_by_collector = self.rejected_by_stage.get(&StageName::Collect).copied().unwrap_or(0);
        self.items.saturating_sub(rejected_by_collector)
    }

    /// Says how many functions have a sample of each task. Returns `None` for a run with one task, and if the counts of some
    /// shards are not known by task.
    pub fn describe_tasks(&self, identity: &runtime::manifest::Identity) -> Option<String> {
        let tasks =
            [Task::Induction, Task::Deduction, Task::Abduction].into_iter().filter(|task| has_task(identity, *task));
        let count_of = |task: Task| self.accepted_by_task.get(task.as_str()).copied().unwrap_or(0);
        let counts: Vec<String> = tasks.map(|task| format!("{} {}", task.as_str(), count_of(task))).collect();

        let is_known = crate::compat::counts_by_task(identity);
        (counts.len() > 1 && is_known).then(|| format!("Functions with a sample, by task: {}.", counts.join(", ")))
    }

    /// The part of `rejected` that says nothing about the functions. See [`Reason::is_failure`].
    pub fn failed(&self) -> u64 {
        failures_among(&self.rejected_by_reason)
    }

    /// The reasons for rejections with their counts, the most frequent first.
    pub fn reasons(&self) -> Vec<(Reason, u64)> {
        let mut reasons: Vec<_> = self.rejected_by_reason.clone().into_iter().filter(|(_, count)| *count > 0).collect();
        reasons.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        reasons
    }
}

/// Adds up the rejections whose reason is a failure. See [`Reason::is_failure`].
pub(crate) fn failures_among(rejected: &BTreeMap<Reason, u64>) -> u64 {
    rejected.iter().filter(|(reason, _)| reason.is_failure()).map(|(_, count)| count).sum()
}

/// Adds each of the `counts` to the count with the same key in `total`.
pub(crate) fn add_counts<K: Clone + Ord>(total: &mut BTreeMap<K, u64>, counts: &BTreeMap<K, u64>) {
    for (key, count) in counts {
        *total.entry(key.clone()).or_default() += count;
    }
}
