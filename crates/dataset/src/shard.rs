//! Makes samples from all outcomes of a shard and writes the shard's files. Only a few outcomes are in memory at a
//! time, so a shard may be larger than the memory.

use std::{
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
};

use anyhow::Context;
use records::{
    ExecutedFunction, Function, Generation, ItemOutcome, RawRejection, Rejection, Sample, SkippedRows, UnreadFiles,
    WriteMethod,
    reason::{Reason, StageName},
};
use runtime::{failpoint, parallel};
use serde::{Deserialize, Serialize};

use crate::{
    output::{
        Layout, PartWriter,
        counts::{RunCounts, add_counts, failures_among},
        parts::ClosedFile,
        review_counts::ReviewCounts,
        rows::{REJECTED, TRAINING, VALIDATION},
    },
    stages::StageWriter,
};
use assemble::{Assembler, assemble};

/// Handing a job to a thread costs more than a rejection by the collector, so a job has up to so many.
const MAX_JOB_ENTRIES: usize = 256;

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
    /// Executed functions whose inputs come from the builtin writer alone, unless a model has rejected them.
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

    /// See [`RunCounts::failed`].
    pub fn failed(&self) -> u64 {
        failures_among(&self.rejected)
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

    fn add_rejection(&mut self, rejection: &RawRejection) -> serde_json::Result<()> {
        let RawRejection { stage, reason, ref detail, .. } = *rejection;
        self.items += 1;
        *self.rejected.entry(reason).or_default() += 1;
        *self.rejected_by_stage.entry(stage).or_default() += 1;
        match reason {
            Reason::Unreadable | Reason::TooLarge => self.unread.add(&rejection.parsed()?),
            Reason::Contaminated if let Some((_, name)) = detail.rsplit_once(Rejection::BENCHMARK) => {
                *self.rejected_by_benchmark.entry(name.to_owned()).or_default() += 1;
            }
            _ => {}
        }
        Ok(())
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

/// What has become of an item.
pub enum Entry {
    /// Any outcome, as JSON.
    Outcome(String),
    /// A rejection by the collector.
    Rejected(RawRejection),
}

/// Sees the functions of a shard in order, while they are written.
pub trait Screen {
    /// Why an executed function is rejected after all.
    fn objection(&mut self, function: Screened) -> anyhow::Result<Option<(Reason, String)>>;

    /// Gets the rows of a function, and the folder of their table.
    fn written(&mut self, folder: &'static str, rows: Result<&[Sample], &Rejection>) -> anyhow::Result<()>;
}

/// A shard whose files have not got their names yet.
pub struct ClosedShard {
    /// The counts of its functions.
    pub of_functions: ShardSummary,
    /// The counts of the items that the collector has rejected.
    pub of_collector: ShardSummary,
    /// The records come first, because the tables can be made again from them.
    pub files: Vec<ClosedFile>,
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

/// Writes the files of a shard. `entries` are in the order of the items. The same ones always give the same bytes.
pub fn write_parts(
    target: Target<'_>,
    mut entries: impl Iterator<Item = anyhow::Result<Entry>>,
    assembler: &Assembler,
    screen: &mut impl Screen,
) -> anyhow::Result<ClosedShard> {
    let Target { out, shard, layout, keep_stages } = target;
    let mut files = ShardFiles {
        of_functions: ShardSummary::default(),
        of_collector: ShardSummary::default(),
        stages: keep_stages.then(|| StageWriter::new(out, shard)).transpose()?,
        training: PartWriter::new(&out.join(TRAINING), shard, layout)?,
        validation: PartWriter::new(&out.join(VALIDATION), shard, layout)?,
        rejections: PartWriter::new(&out.join(REJECTED), shard, layout)?,
    };
    let assemble_job = |job: anyhow::Result<AssemblyBatch>| {
        let AssemblyBatch { rejections, outcome } = job?;
        let assembled = outcome.map(|record| Assembled::of(record, assembler)).transpose();
        anyhow::Ok((rejections, assembled.with_context(|| format!("shard {shard}: a record is not an outcome"))?))
    };
    let write_job = |job: anyhow::Result<(Vec<RawRejection>, Option<Assembled>)>| {
        let (rejections, assembled) = job?;
        rejections.into_iter().try_for_each(|rejection| files.add_of_collector(rejection))?;
        let Some(assembled) = assembled else { return Ok(()) };
        let index = (files.of_functions.items + files.of_collector.items) as usize;
        files.add(assembled.screened(index, assembler, screen)?, screen)
    };
    parallel::for_each_in_order(|| AssemblyBatch::next(&mut entries).transpose(), assemble_job, write_job)?;
    files.close()
}

/// Some rejections by the collector, and the outcome after them.
#[derive(Default)]
struct AssemblyBatch {
    rejections: Vec<RawRejection>,
    outcome: Option<String>,
}

impl AssemblyBatch {
    fn next(entries: &mut impl Iterator<Item = anyhow::Result<Entry>>) -> anyhow::Result<Option<Self>> {
        let mut job = Self::default();
        for entry in entries.take(MAX_JOB_ENTRIES) {
            match entry? {
                Entry::Rejected(rejection) => job.rejections.push(rejection),
                Entry::Outcome(record) => return Ok(Some(Self { outcome: Some(record), ..job })),
            }
        }
        Ok(Some(job).filter(|job| !job.rejections.is_empty()))
    }
}

/// An outcome with its rows.
struct Assembled {
    record: String,
    /// Only if it was executed.
    function: Option<Function>,
    /// All its counts but those of its rejection.
    counts: ShardSummary,
    rows: Result<Vec<Sample>, Box<Rejection>>,
}

impl Assembled {
    fn of(record: String, assembler: &Assembler) -> serde_json::Result<Self> {
        let outcome = ItemOutcome::read(&record)?;
        let function = if let ItemOutcome::Executed(it) = &outcome { Some(it.function.clone()) } else { None };
        let (counts, rows) = assemble_item(outcome, assembler);
        Ok(Self { record, function, counts, rows })
    }

    fn screened(self, index: usize, assembler: &Assembler, screen: &mut impl Screen) -> anyhow::Result<Self> {
        let Some(function) = &self.function else { return Ok(self) };
        let screened = Screened {
            index,
            program: function.program(),
            is_accepted: self.rows.is_ok(),
            is_reviewed: self.counts.review.reviewed > 0,
            is_mended: self.counts.review.mended > 0 && function.lineage.is_none(),
        };
        if let Some((reason, detail)) = screen.objection(screened)?
            && let ItemOutcome::Executed(executed) = ItemOutcome::read(&self.record)?
        {
            return Ok(Self { function: self.function, ..Self::of(overruled(*executed, reason, detail)?, assembler)? });
        }
        Ok(self)
    }
}

/// The files of a shard while they are written.
struct ShardFiles {
    of_functions: ShardSummary,
    of_collector: ShardSummary,
    stages: Option<StageWriter>,
    training: PartWriter<Sample>,
    validation: PartWriter<Sample>,
    rejections: PartWriter<RawRejection>,
}

impl ShardFiles {
    fn add_of_collector(&mut self, rejection: RawRejection) -> anyhow::Result<()> {
        self.of_collector.add_rejection(&rejection)?;
        self.rejections.add(rejection)
    }

    fn add(&mut self, assembled: Assembled, screen: &mut impl Screen) -> anyhow::Result<()> {
        let Assembled { record, function, counts, rows } = assembled;
        let rows = match rows {
            Err(rejection) if function.is_none() && rejection.is_of_collector() => {
                return self.add_of_collector(RawRejection::new(*rejection)?);
            }
            rows => rows,
        };
        if let Some(stages) = &mut self.stages {
            stages.add(&record).context("writing to stages/")?;
        }
        self.of_functions.add(&counts);
        match rows {
            Ok(samples) => {
                let (folder, table) = match function.is_some_and(|function| function.validation) {
                    true => (VALIDATION, &mut self.validation),
                    false => (TRAINING, &mut self.training),
                };
                screen.written(folder, Ok(&samples))?;
                samples.into_iter().try_for_each(|sample| table.add(sample))
            }
            Err(rejection) => {
                screen.written(REJECTED, Err(&rejection))?;
                let rejection = RawRejection::new(*rejection)?;
                self.of_functions.add_rejection(&rejection)?;
                self.rejections.add(rejection)
            }
        }
    }

    fn close(self) -> anyhow::Result<ClosedShard> {
        let mut files = Vec::from_iter(self.stages.map(StageWriter::close).transpose()?);
        files.extend([self.training.close()?, self.validation.close()?, self.rejections.close()?]);
        Ok(ClosedShard { of_functions: self.of_functions, of_collector: self.of_collector, files })
    }
}

/// The record of a function to which a screen objects.
fn overruled(executed: ExecutedFunction, reason: Reason, detail: String) -> serde_json::Result<String> {
    if executed.original.is_some() {
        return serde_json::to_string(&executed.unmended(format!("{reason}: {detail}")));
    }
    serde_json::to_string(&Rejection { stage: StageName::Assemble, ..Rejection::of(&executed, reason, detail) })
}

/// Makes samples from one item. Also returns its counts, without those of a rejection.
fn assemble_item(outcome: ItemOutcome, assembler: &Assembler) -> (ShardSummary, Result<Vec<Sample>, Box<Rejection>>) {
    let mut summary = ShardSummary::default();
    let result = match outcome {
        ItemOutcome::Rejected(rejection) => Err(rejection),
        ItemOutcome::Executed(executed) => {
            let Generation { prompt_tokens, completion_tokens, ref method, .. } = executed.generation;
            (summary.prompt_tokens, summary.completion_tokens) = (prompt_tokens, completion_tokens);
            summary.review = executed.review.as_deref().map(ReviewCounts::from).unwrap_or_default();
            // A function that the model has declined runs with built-in inputs too.
            summary.without_model = (method.write == WriteMethod::Builtin && summary.review.rejected == 0).into();
            // Repairs use a prompt of their own, so they say nothing about different settings.
            if method.write != WriteMethod::Repaired {
                summary.made_by.insert(maker(&executed), 1);
            }
            assemble_or_reject(*executed, assembler)
        }
    };
    if let Ok(samples) = &result {
        (summary.items, summary.accepted, summary.samples) = (1, 1, samples.len() as u64);
        summary.review.mended = samples.iter().any(|sample| sample.traits.mended).into();
        summary.review.accepted_unreviewed = 1 - summary.review.reviewed;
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
