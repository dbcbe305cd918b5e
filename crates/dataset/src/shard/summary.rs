//! Counts what has become of the items of a shard.

use std::collections::BTreeMap;

use records::{
    RawRejection, Rejection, SkippedRows, UnreadFiles,
    reason::{Reason, StageName},
};
use serde::{Deserialize, Serialize};

use crate::output::{
    counts::{RunCounts, add_counts, failures_among},
    funnel::{Funnel, count_down},
    review_counts::ReviewCounts,
};

/// Counts the items of a shard, or of several.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardSummary {
    /// The number of the shard.
    pub shard: u64,
    /// All items: `accepted` and the sum of `rejected`.
    pub items: u64,
    /// Functions that became samples.
    pub accepted: u64,
    /// For each task, the functions that have a sample of it. Shards before format 13 lack this.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub accepted_by_task: BTreeMap<String, u64>,
    /// Samples. One function may have several.
    pub samples: u64,
    /// Rejected items by reason.
    pub rejected: BTreeMap<Reason, u64>,
    /// Rejected items by stage. This cannot be derived from `rejected`, because any stage can reject an item as
    /// `poison`.
    pub rejected_by_stage: BTreeMap<StageName, u64>,
    /// Contaminated functions by the name of their benchmark.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub rejected_by_benchmark: BTreeMap<String, u64>,
    /// The functions that the collector has kept, by the step at which they were rejected or accepted.
    #[serde(default, skip_serializing_if = "Funnel::is_empty")]
    pub by_step: Funnel,
    /// Executed functions whose inputs come from the built-in writer alone. Those that a model has rejected do not count.
    #[serde(default)]
    pub without_model: u64,
    /// Abductions on which no sandbox has tried the lazy calls.
    #[serde(default, skip_serializing_if = "crate::output::counts::is_zero")]
    pub unchecked_abductions: u64,
    /// Prompt tokens that were needed for the executed functions.
    pub prompt_tokens: u64,
    /// Completion tokens that were needed for the executed functions.
    pub completion_tokens: u64,
    /// Executed functions by model, prompt and Python version. Several entries mean that the workers of a fleet have
    /// different settings.
    #[serde(default)]
    pub made_by: BTreeMap<String, u64>,
    /// What the reviews have done.
    #[serde(default)]
    pub review: ReviewCounts,
    /// Input files that could not be read in full.
    #[serde(default, skip_serializing_if = "UnreadFiles::is_empty")]
    pub unread: UnreadFiles,
}

impl ShardSummary {
    /// Adds up the counts of several shards.
    pub fn sum<'a>(shards: impl IntoIterator<Item = &'a Self>) -> Self {
        let mut total = Self::default();
        for summary in shards {
            total.add(summary);
        }
        total
    }

    /// The rejections that say nothing about their functions. See [`RunCounts::failed`].
    pub fn failed(&self) -> u64 {
        failures_among(&self.rejected)
    }

    /// Returns the counts in the form that `run.json` has.
    pub fn to_counts(&self) -> RunCounts {
        RunCounts {
            items: self.items,
            accepted: self.accepted,
            accepted_by_task: self.accepted_by_task.clone(),
            rejected: self.rejected.values().sum(),
            samples: self.samples,
            rejected_by_stage: self.rejected_by_stage.clone(),
            rejected_by_reason: self.rejected.clone(),
            rejected_by_benchmark: self.rejected_by_benchmark.clone(),
            by_step: self.by_step.clone(),
            without_model: self.without_model,
            unchecked_abductions: self.unchecked_abductions,
            prompt_tokens: self.prompt_tokens,
            completion_tokens: self.completion_tokens,
            executed_by_maker: self.made_by.clone(),
            review: self.review,
            skipped_rows: SkippedRows::default(),
            unread_items: 0,
        }
    }

    /// See [`RunCounts::remove_failure`].
    pub fn remove_failure(&mut self, stage: StageName, reason: Reason) {
        self.items = self.items.saturating_sub(1);
        count_down(&mut self.rejected_by_stage, stage);
        count_down(&mut self.rejected, reason);
        self.by_step.remove_failure(reason);
    }

    /// Counts a rejected item.
    pub(super) fn add_rejection(&mut self, rejection: &RawRejection) -> serde_json::Result<()> {
        let RawRejection { stage, reason, ref detail, .. } = *rejection;
        self.items += 1;
        *self.rejected.entry(reason).or_default() += 1;
        *self.rejected_by_stage.entry(stage).or_default() += 1;

        if matches!(reason, Reason::Unreadable | Reason::TooLarge) {
            self.unread.add(&rejection.parsed()?);
        }

        // The detail of a contaminated function ends with the name of its benchmark.
        if reason == Reason::Contaminated
            && let Some((_, benchmark)) = detail.rsplit_once(Rejection::BENCHMARK)
        {
            *self.rejected_by_benchmark.entry(benchmark.to_owned()).or_default() += 1;
        }
        Ok(())
    }

    /// Adds the counts of `other`. The number of the shard stays.
    pub(super) fn add(&mut self, other: &Self) {
        self.items += other.items;
        self.review += other.review;
        self.accepted += other.accepted;
        self.samples += other.samples;
        self.without_model += other.without_model;
        self.unchecked_abductions += other.unchecked_abductions;
        self.prompt_tokens += other.prompt_tokens;
        self.completion_tokens += other.completion_tokens;

        self.by_step.add(&other.by_step);
        add_counts(&mut self.accepted_by_task, &other.accepted_by_task);
        add_counts(&mut self.rejected, &other.rejected);
        add_counts(&mut self.rejected_by_stage, &other.rejected_by_stage);
        add_counts(&mut self.rejected_by_benchmark, &other.rejected_by_benchmark);
        add_counts(&mut self.made_by, &other.made_by);
        self.unread.merge(&other.unread);
    }
}
