//! Makes samples from all outcomes of a shard and writes the shard's files. Only a few outcomes are in memory at a
//! time, so a shard may be larger than the memory.

use std::{
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
};

use anyhow::Context;
use records::{
    ExecutedFunction, Function, Generation, ItemOutcome, Rejection, Sample, SkippedRows, UnreadFiles, WriteMethod,
    reason::{Reason, StageName},
};
use runtime::{failpoint, parallel};
use serde::{Deserialize, Serialize};

use crate::{
    output::{
        Layout, PartWriter,
        counts::{RunCounts, add_counts},
        review_counts::ReviewCounts,
        rows::{REJECTED, TRAINING, VALIDATION},
    },
    stages::StageWriter,
};
use assemble::{Assembler, assemble};

/// Counts the items of a shard, or of several.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardSummary {
    /// The number of the shard.
    pub shard: u64,
    /// All items: `accepted` and the sum of `rejected`.
    pub items: u64,
    /// Functions that became samples.
    pub accepted: u64,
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
    /// Executed functions whose inputs come from the builtin writer alone.
    #[serde(default)]
    pub without_model: u64,
    /// Prompt tokens that were needed for the executed functions.
    pub prompt_tokens: u64,
    /// Completion tokens that were needed for the executed functions.
    pub completion_tokens: u64,
    /// Executed functions by model, prompt and Python version. Several entries mean that the workers of a fleet have
    /// different settings.
    #[serde(default)]
    pub made_by: BTreeMap<String, u64>,
    /// In a fleet: functions by the settings of their workers, which the sink has numbered.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub by_worker: BTreeMap<usize, u64>,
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
        shards.into_iter().for_each(|summary| total.add(summary));
        total
    }

    /// The counts in `run.json`.
    pub fn to_counts(&self) -> RunCounts {
        RunCounts {
            items: self.items,
            accepted: self.accepted,
            rejected: self.rejected.values().sum(),
            samples: self.samples,
            rejected_by_stage: self.rejected_by_stage.clone(),
            rejected_by_reason: self.rejected.clone(),
            rejected_by_benchmark: self.rejected_by_benchmark.clone(),
            without_model: self.without_model,
            prompt_tokens: self.prompt_tokens,
            completion_tokens: self.completion_tokens,
            executed_by_maker: self.made_by.clone(),
            review: self.review,
            skipped_rows: SkippedRows::default(),
        }
    }

    fn add(&mut self, other: &Self) {
        self.items += other.items;
        self.review += other.review;
        self.accepted += other.accepted;
        self.samples += other.samples;
        self.without_model += other.without_model;
        self.prompt_tokens += other.prompt_tokens;
        self.completion_tokens += other.completion_tokens;
        add_counts(&mut self.rejected, &other.rejected);
        add_counts(&mut self.rejected_by_stage, &other.rejected_by_stage);
        add_counts(&mut self.rejected_by_benchmark, &other.rejected_by_benchmark);
        add_counts(&mut self.made_by, &other.made_by);
        add_counts(&mut self.by_worker, &other.by_worker);
        self.unread.merge(&other.unread);
    }
}

/// Where the files of a shard are written.
#[derive(Clone, Copy, Debug)]
pub struct Target<'a> {
    /// The output folder.
    pub out: &'a Path,
    /// The number of the shard.
    pub shard: u64,
    /// What the files look like.
    pub layout: Layout,
    /// Whether to keep the complete records in `stages/`.
    pub keep_stages: bool,
}

/// Writes the files of a shard. `records` are the outcomes of its items as JSON, in the order of the items.
///
/// The same records always give the same bytes. If the call fails, it can be repeated: each file is then either
/// complete or in its former state.
pub fn write_parts(
    target: Target<'_>,
    records: impl Iterator<Item = anyhow::Result<String>> + Send,
    assembler: &Assembler,
) -> anyhow::Result<ShardSummary> {
    write_screened_parts(target, records, assembler, |_| Ok(None))
}

/// An executed function on its way into the files of a shard.
pub struct Screened {
    /// Its place in the shard.
    pub index: usize,
    /// The function with its context.
    pub program: String,
    /// Whether it has become a sample.
    pub is_accepted: bool,
    /// Whether a model has reviewed it.
    pub is_reviewed: bool,
    /// Whether it stands for a collected function with a bug. An objection then brings that one back.
    pub is_mended: bool,
}

/// Like [`write_parts`], but `screen` may reject an executed function. It gets them in order.
pub fn write_screened_parts(
    target: Target<'_>,
    records: impl Iterator<Item = anyhow::Result<String>> + Send,
    assembler: &Assembler,
    mut screen: impl FnMut(Screened) -> anyhow::Result<Option<(Reason, String)>>,
) -> anyhow::Result<ShardSummary> {
    let Target { out, shard, layout, keep_stages } = target;
    let mut summary = ShardSummary { shard, ..ShardSummary::default() };
    let mut stages = keep_stages.then(|| StageWriter::new(out, shard)).transpose()?;
    let mut training = PartWriter::<Sample>::new(&out.join(TRAINING), shard, layout)?;
    let mut validation = PartWriter::<Sample>::new(&out.join(VALIDATION), shard, layout)?;
    let mut rejections = PartWriter::<Rejection>::new(&out.join(REJECTED), shard, layout)?;
    let mut records = records.enumerate();
    let assemble_record = |(index, record): (usize, anyhow::Result<String>)| {
        let record = record?;
        let outcome = ItemOutcome::read(&record);
        let outcome = outcome.with_context(|| format!("shard {shard}: record {} is not an outcome", index + 1))?;
        let function = if let ItemOutcome::Executed(it) = &outcome { Some(it.function.clone()) } else { None };
        anyhow::Ok((index, record, function, assemble_item(outcome, assembler)))
    };
    parallel::for_each_in_order(
        || records.next(),
        assemble_record,
        |assembled| {
            let (index, mut record, function, (mut item, mut result)) = assembled?;
            let is_for_validation = function.as_ref().is_some_and(|it: &Function| it.validation);
            if let Some(function) = function
                && let Some((reason, detail)) = screen(Screened {
                    index,
                    program: function.program(),
                    is_accepted: result.is_ok(),
                    is_reviewed: item.review.reviewed > 0,
                    is_mended: item.review.mended > 0,
                })?
                && let ItemOutcome::Executed(executed) = ItemOutcome::read(&record)?
            {
                record = overruled(*executed, reason, detail)?;
                (item, result) = assemble_item(ItemOutcome::read(&record)?, assembler);
            }
            if let Some(stages) = &mut stages {
                stages.add(&record).context("writing to stages/")?;
            }
            summary.add(&item);
            match result {
                Ok(rows) => {
                    let samples = if is_for_validation { &mut validation } else { &mut training };
                    rows.into_iter().try_for_each(|row| samples.add(row))
                }
                Err(rejection) => rejections.add(*rejection),
            }
        },
    )?;
    stages.map_or(Ok(()), StageWriter::finish)?;
    training.finish()?;
    validation.finish()?;
    rejections.finish()?;
    Ok(summary)
}

/// The record of a function to which a screen objects.
fn overruled(executed: ExecutedFunction, reason: Reason, detail: String) -> serde_json::Result<String> {
    if executed.original.is_some() {
        return serde_json::to_string(&executed.unmended(format!("{reason}: {detail}")));
    }
    serde_json::to_string(&Rejection { stage: StageName::Assemble, ..Rejection::of(&executed, reason, detail) })
}

/// Makes samples from one item. Also returns the summary of this item.
fn assemble_item(outcome: ItemOutcome, assembler: &Assembler) -> (ShardSummary, Result<Vec<Sample>, Box<Rejection>>) {
    let mut summary = ShardSummary { items: 1, ..ShardSummary::default() };
    let result = match outcome {
        ItemOutcome::Rejected(rejection) => Err(rejection),
        ItemOutcome::Executed(executed) => {
            let Generation { prompt_tokens, completion_tokens, ref method, .. } = executed.generation;
            (summary.prompt_tokens, summary.completion_tokens) = (prompt_tokens, completion_tokens);
            summary.without_model = (method.write == WriteMethod::Builtin).into();
            summary.review = executed.review.as_deref().map(ReviewCounts::from).unwrap_or_default();
            // Repairs use a prompt of their own, so they say nothing about different settings.
            if method.write != WriteMethod::Repaired {
                summary.made_by.insert(maker(&executed), 1);
            }
            assemble_or_reject(*executed, assembler)
        }
    };
    match &result {
        Ok(samples) => {
            (summary.accepted, summary.samples) = (1, samples.len() as u64);
            summary.review.mended = samples.iter().any(|sample| sample.traits.original_code.is_some()).into();
            summary.review.accepted_unreviewed = 1 - summary.review.reviewed;
        }
        Err(rejection) => {
            summary.unread.add(rejection);
            if let (Reason::Contaminated, Some((_, name))) =
                (rejection.reason, rejection.detail.rsplit_once(Rejection::BENCHMARK))
            {
                summary.rejected_by_benchmark.insert(name.to_owned(), 1);
            }
            summary.rejected.insert(rejection.reason, 1);
            summary.rejected_by_stage.insert(rejection.stage, 1);
        }
    }
    (summary, result)
}

/// Makes the samples of a function. A panic rejects only this function, because it would come again at every start.
pub(crate) fn assemble_or_reject(
    executed: ExecutedFunction,
    assembler: &Assembler,
) -> Result<Vec<Sample>, Box<Rejection>> {
    let function = executed.collected().clone();
    let assembled = catch_unwind(AssertUnwindSafe(|| {
        failpoint::panic_at(&function.id);
        assemble(executed, assembler)
    }));
    assembled.unwrap_or_else(|_| {
        let rejection = Rejection::of(&function, Reason::Poison, "making its samples failed with an internal error");
        Err(Box::new(Rejection { stage: StageName::Assemble, ..rejection }))
    })
}

fn maker(executed: &ExecutedFunction) -> String {
    let Generation { model, prompt, prompt_sha256, .. } = &executed.generation;
    let hash = prompt_sha256.get(..8).unwrap_or_default();
    format!("model {model}, prompt {prompt} {hash}, Python {}", executed.sandbox.python)
}
