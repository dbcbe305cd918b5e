//! Makes the samples of one item, and applies the objection of a [`Screen`] to it.
//!
//! An objection is a reason to reject an executed function after all.

use std::panic::{AssertUnwindSafe, catch_unwind};

use assemble::{Assembler, assemble};
use assemble::{Task, questions::is_unchecked};
use records::{
    ExecutedFunction, Function, Generation, ItemOutcome, Rejection, Sample, WriteMethod,
    reason::{Reason, StageName},
};
use runtime::failpoint;

use super::{Screen, Screened, summary::ShardSummary};
use crate::output::{
    funnel::{Funnel, FunnelStep, ModelObjection},
    review_counts::ReviewCounts,
};

/// An item with the rows that it gets in the dataset.
pub(super) struct AssembledItem {
    /// The outcome of the item, as JSON.
    pub record: String,
    /// `None` if the item was rejected before its function was executed.
    pub function: Option<Function>,
    /// What the item adds to the counts of its shard. A rejection is not included, because it is counted when it is written.
    pub counts: ShardSummary,
    /// The samples of the item, or its rejection.
    pub rows: Result<Vec<Sample>, Box<Rejection>>,
}

impl AssembledItem {
    /// Assembles the outcome in `record`. Fails if the record is no outcome.
    pub fn of(record: String, assembler: &Assembler) -> serde_json::Result<Self> {
        let executed = match ItemOutcome::read(&record)? {
            ItemOutcome::Executed(executed) => executed,
            ItemOutcome::Rejected(rejection) => {
                let by_step = funnel_of_rejected(&rejection, None, rejection.tokens.iter().sum());
                let counts = ShardSummary { by_step, ..ShardSummary::default() };
                return Ok(Self { record, function: None, counts, rows: Err(rejection) });
            }
        };

        let function = executed.function.clone();
        let mut counts = counts_of_execution(&executed);
        let objection = ModelObjection::to(&executed);
        let tokens = counts.prompt_tokens + counts.completion_tokens;

        let rows = assemble_or_reject(*executed, assembler);
        match &rows {
            Ok(samples) => count_as_accepted(&mut counts, samples, tokens),
            Err(rejection) => counts.by_step = funnel_of_rejected(rejection, objection, tokens),
        }

        Ok(Self { record, function: Some(function), counts, rows })
    }

    /// Shows an executed function to the screen. If the screen objects, returns the item that takes this one's place.
    /// `index` is the position of the item in its shard.
    pub fn apply_screen(self, index: usize, assembler: &Assembler, screen: &mut impl Screen) -> anyhow::Result<Self> {
        let Some(screened) = self.screened(index) else { return Ok(self) };
        let Some((reason, detail)) = screen.objection(screened)? else { return Ok(self) };

        // The original of a mended function may have samples, and the screen has not seen those.
        let replacement = self.after_objection(reason, detail, assembler)?;
        if replacement.rows.is_ok() { replacement.apply_screen(index, assembler, screen) } else { Ok(replacement) }
    }

    /// Returns `None` unless the item is an executed function.
    fn screened(&self, index: usize) -> Option<Screened> {
        let function = self.function.as_ref()?;
        let is_collected = function.lineage.is_none();
        Some(Screened {
            index,
            program: function.program(),
            is_accepted: self.rows.is_ok(),
            is_reviewed: self.counts.review.seen() + self.counts.review.declined > 0,
            is_mended: self.counts.review.mended > 0 && is_collected,
            behaviours: self.rows.iter().flatten().filter_map(behaviour_and_split).collect(),
        })
    }

    fn after_objection(self, reason: Reason, detail: String, assembler: &Assembler) -> anyhow::Result<Self> {
        // Assembling has consumed the executed function, so it is read from the record again.
        let ItemOutcome::Executed(executed) = ItemOutcome::read(&self.record)? else { return Ok(self) };
        let replacement = Self::of(record_after_objection(*executed, reason, detail)?, assembler)?;
        Ok(Self { function: self.function, ..replacement })
    }
}

fn behaviour_and_split(sample: &Sample) -> Option<(u64, bool)> {
    let behaviour = Some(&sample.traits.behaviour).filter(|behaviour| !behaviour.is_empty())?;
    let hash = u64::from_le_bytes(*blake3::hash(behaviour.as_bytes()).as_bytes().first_chunk()?);
    Some((hash, sample.is_for_validation))
}

/// What an outcome will add to a dataset when its shard is written.
pub struct Preview {
    /// The number of its samples.
    pub samples: u64,
    /// What a [`Screen`] will see, apart from the index.
    pub screened: Option<Screened>,
    /// The number of samples if the screen objects. Only a mended function has any, which are those of its original.
    pub samples_after_objection: u64,
}

impl Preview {
    /// Assembles the outcome in `record`. Fails if the record is no outcome.
    pub fn of(record: String, assembler: &Assembler) -> anyhow::Result<Self> {
        let item = AssembledItem::of(record, assembler)?;
        let mut preview = Self { samples: item.counts.samples, screened: item.screened(0), samples_after_objection: 0 };
        if item.counts.review.mended > 0 {
            preview.samples_after_objection =
                item.after_objection(Reason::Duplicate, String::new(), assembler)?.counts.samples;
        }
        Ok(preview)
    }
}

/// Makes the samples of a function. A panic rejects only this function. If it ended the run, the same panic would end
/// every restart too.
pub(crate) fn assemble_or_reject(
    executed: ExecutedFunction,
    assembler: &Assembler,
) -> Result<Vec<Sample>, Box<Rejection>> {
    let function = executed.collected().clone();
    let assembled = catch_unwind(AssertUnwindSafe(|| {
        failpoint::panic_at(&function.id);
        assemble(executed, assembler)
    }));

    assembled.unwrap_or_else(|_panic| {
        let rejection = Rejection::of(&function, Reason::Poison, "making its samples failed with an internal error");
        Err(Box::new(Rejection { stage: StageName::Assemble, ..rejection }))
    })
}

/// Returns the new record of a function to which the `Screen` objects. A mended function is replaced by its original.
/// Any other function is rejected.
fn record_after_objection(executed: ExecutedFunction, reason: Reason, detail: String) -> serde_json::Result<String> {
    if executed.original.is_some() {
        return serde_json::to_string(&executed.unmended(format!("{reason}: {detail}")));
    }

    let rejection = Rejection::of(&executed, reason, detail).with_tokens_of(&executed.generation);
    serde_json::to_string(&Rejection { stage: StageName::Assemble, ..rejection })
}

/// Returns the counts that an executed function has whether or not it becomes a sample.
fn counts_of_execution(executed: &ExecutedFunction) -> ShardSummary {
    let Generation { prompt_tokens, completion_tokens, ref method, .. } = executed.generation;
    let review = ReviewCounts::from(executed);
    let mut counts = ShardSummary { prompt_tokens, completion_tokens, review, ..ShardSummary::default() };

    // A function with built-in inputs does not count if a model has rejected it.
    if method.write == WriteMethod::Builtin && review.rejected + review.declined == 0 {
        counts.without_model = 1;
    }

    // The purpose of `made_by` is to reveal whether workers have different settings. Repairs use a prompt of their own,
    // so they are left out.
    if method.write != WriteMethod::Repaired {
        counts.made_by.insert(describe_maker(executed), 1);
    }
    counts
}

fn funnel_of_rejected(rejection: &Rejection, objection: Option<ModelObjection>, tokens: u64) -> Funnel {
    let step = FunnelStep::of_rejected_function(rejection.stage, rejection.reason, objection);
    Funnel::of_rejected(step, rejection.reason, tokens)
}

fn count_as_accepted(counts: &mut ShardSummary, samples: &[Sample], tokens: u64) {
    counts.by_step = Funnel::of_accepted(tokens);
    counts.items = 1;
    counts.accepted = 1;
    counts.samples = samples.len() as u64;
    counts.accepted_by_task = samples.iter().map(|sample| (sample.task.clone(), 1)).collect();
    counts.review.mended = samples.iter().any(|sample| sample.traits.mended).into();
    counts.unchecked_abductions = samples.iter().filter(|sample| is_unchecked(sample)).count() as u64;

    // Only an induction needs a review.
    let has_induction = samples.iter().any(|sample| sample.task == Task::Induction.as_str());
    counts.review.accepted_unreviewed = (has_induction && counts.review.seen() == 0).into();
}

/// Names the model, the prompt and the Python version with which a function was executed.
fn describe_maker(executed: &ExecutedFunction) -> String {
    let Generation { model, prompt, prompt_sha256, .. } = &executed.generation;
    let hash = prompt_sha256.get(..8).unwrap_or_default();
    format!("model {model}, prompt {prompt} {hash}, Python {}", executed.sandbox.python)
}
