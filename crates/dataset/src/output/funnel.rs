//! Counts at which step each item has left the pipeline, and the tokens that it has cost until then.
//!
//! These steps differ from the stages of the records. Verdicts of the writer and of the reviewer are applied only when
//! samples are assembled, so their rejections have the stage `assemble`, although the function was given up earlier.

use std::collections::BTreeMap;

use records::{
    ExecutedFunction, Rejection, WriteMethod,
    reason::{Reason, StageName},
};
use serde::{Deserialize, Serialize};

/// Where an item has left the pipeline, in the order of the pipeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FunnelStep {
    /// The collector has rejected the item, before any request.
    Collecting,
    /// The writer has written nothing usable. Before format 13, it could also decline the function.
    Writing,
    /// Running the function gave too few usable results.
    Execution,
    /// The reviewer has rejected the function.
    Review,
    /// The sample would have been trivial or unfair.
    Filters,
    /// The run could not judge the function. See [`Reason::is_failure`].
    Failed,
    /// The function has become a sample.
    Accepted,
}

impl FunnelStep {
    const ALL: [Self; 7] =
        [Self::Collecting, Self::Writing, Self::Execution, Self::Review, Self::Filters, Self::Failed, Self::Accepted];

    /// The word for the step in all that a command prints.
    pub fn name(self) -> &'static str {
        match self {
            Self::Collecting => "collecting",
            Self::Writing => "writing",
            Self::Execution => "execution",
            Self::Review => "review",
            Self::Filters => "filters",
            Self::Failed => "failed",
            Self::Accepted => "accepted",
        }
    }

    /// The step of a rejection. `executed` is the record of its function, if there is one.
    pub fn of_rejection(rejection: &Rejection, executed: Option<&ExecutedFunction>) -> Self {
        if rejection.is_of_collector() {
            return Self::of_reason(rejection.reason);
        }
        Self::of_rejected_function(rejection.stage, rejection.reason, executed.and_then(ModelObjection::to))
    }

    /// The step of a rejection about which only the reason is known.
    fn of_reason(reason: Reason) -> Self {
        use Reason::{Buggy, GlobalState, NeedsObjects, NothingReturned, TooFewExamples, UndefinedName, Unstable};

        match (reason.stage(), reason) {
            _ if reason.is_failure() => Self::Failed,
            (StageName::Collect, _) => Self::Collecting,
            (StageName::WriteInputs, _) => Self::Writing,
            (StageName::Execute, _) => Self::Execution,
            (_, NothingReturned | UndefinedName | GlobalState | Unstable | TooFewExamples) => Self::Execution,
            (_, Buggy | NeedsObjects) => Self::Review,
            (StageName::Assemble, _) => Self::Filters,
        }
    }

    /// The step of a function that the collector has kept. `objection` is set if a model has objected to the function.
    pub(crate) fn of_rejected_function(stage: StageName, reason: Reason, objection: Option<ModelObjection>) -> Self {
        if let Some(objection) = objection.filter(|objection| objection.reason == reason) {
            return objection.step;
        }

        match Self::of_reason(reason) {
            // The collector's checks also run later: on finished samples, and on the functions that a model derives.
            Self::Collecting if stage == StageName::Assemble => Self::Filters,
            Self::Collecting => Self::Writing,
            step => step,
        }
    }
}

/// The reason for which the writer or the reviewer has rejected a function.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ModelObjection {
    step: FunnelStep,
    reason: Reason,
}

impl ModelObjection {
    /// Returns `None` if no model has objected to the function.
    pub(crate) fn to(executed: &ExecutedFunction) -> Option<Self> {
        let review = executed.review.as_ref()?;
        let reason = review.fault.as_ref()?.reason;

        // A function that the writer has declined runs with built-in inputs, and no reviewer sees it.
        let generation = &executed.generation;
        let is_declined = generation.method.write == WriteMethod::Builtin && generation.reviewer.is_none();
        let step = if is_declined || review.is_by_writer { FunnelStep::Writing } else { FunnelStep::Review };
        Some(Self { step, reason })
    }

    pub(crate) fn is_of_writer(self) -> bool {
        self.step == FunnelStep::Writing
    }
}

/// The items that have left the pipeline at one step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StepCounts {
    /// How many they are.
    pub items: u64,
    /// The prompt and completion tokens of all requests for these items, including answers from a cache.
    pub tokens: u64,
    /// The same items by the reason for their rejection.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub reasons: BTreeMap<Reason, u64>,
}

/// The field `counts.by_step` of `run.json`. It covers the functions that the collector has kept. A run may have more
/// functions than this, if some of its shards were stored without it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Funnel(BTreeMap<FunnelStep, StepCounts>);

impl Funnel {
    /// The funnel of one function that has become a sample.
    pub(crate) fn of_accepted(tokens: u64) -> Self {
        let counts = StepCounts { items: 1, tokens, reasons: BTreeMap::new() };
        Self([(FunnelStep::Accepted, counts)].into())
    }

    /// The funnel of one rejected function.
    pub(crate) fn of_rejected(step: FunnelStep, reason: Reason, tokens: u64) -> Self {
        let counts = StepCounts { items: 1, tokens, reasons: [(reason, 1)].into() };
        Self([(step, counts)].into())
    }

    /// Whether it has no function.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The number of functions whose step and tokens are recorded.
    pub fn functions(&self) -> u64 {
        self.0.values().map(|step| step.items).sum()
    }

    /// The tokens of all these functions.
    pub fn tokens(&self) -> u64 {
        self.0.values().map(|step| step.tokens).sum()
    }

    /// Adds the functions of `other`.
    pub fn add(&mut self, other: &Self) {
        for (step, counts) in &other.0 {
            let total = self.0.entry(*step).or_default();
            total.items += counts.items;
            total.tokens += counts.tokens;
            for (reason, count) in &counts.reasons {
                *total.reasons.entry(*reason).or_default() += count;
            }
        }
    }

    /// Takes out a function that has failed for this reason, but not its tokens.
    pub(crate) fn remove_failure(&mut self, reason: Reason) {
        if let Some(failed) = self.0.get_mut(&FunnelStep::Failed).filter(|failed| failed.reasons.contains_key(&reason))
        {
            failed.items -= 1;
            count_down(&mut failed.reasons, reason);
        }
    }

    /// Returns every step, with all items of a run that has these totals. Items without a recorded step are placed by
    /// their reason, and add no tokens.
    pub fn all_steps(&self, accepted: u64, rejected: &BTreeMap<Reason, u64>) -> BTreeMap<FunnelStep, StepCounts> {
        let mut steps = self.0.clone();
        for step in FunnelStep::ALL {
            steps.entry(step).or_default();
        }

        for (&reason, count) in rejected {
            let unplaced = count.saturating_sub(self.rejected_as(reason));
            if unplaced > 0 {
                let step = steps.entry(FunnelStep::of_reason(reason)).or_default();
                step.items += unplaced;
                *step.reasons.entry(reason).or_default() += unplaced;
            }
        }

        steps.entry(FunnelStep::Accepted).or_default().items = accepted;
        steps
    }

    fn rejected_as(&self, reason: Reason) -> u64 {
        self.0.values().filter_map(|step| step.reasons.get(&reason)).sum()
    }
}

/// Lowers a count by one, and removes it at 0.
pub(crate) fn count_down<K: Ord>(counts: &mut BTreeMap<K, u64>, key: K) {
    if let Some(count) = counts.remove(&key).filter(|count| *count > 1) {
        counts.insert(key, count - 1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_without_a_recorded_step_are_placed_by_their_reason() {
        let mut by_step = Funnel::of_accepted(900);
        by_step.add(&Funnel::of_rejected(FunnelStep::Writing, Reason::Trivial, 70));
        let reasons = [(Reason::Trivial, 3), (Reason::NoReturn, 5), (Reason::Buggy, 4), (Reason::Poison, 1)];

        let steps =
            Vec::from_iter(by_step.all_steps(2, &reasons.into()).into_values().map(|step| (step.items, step.tokens)));
        assert_eq!(steps, [(5, 0), (1, 70), (0, 0), (4, 0), (2, 0), (1, 0), (2, 900)]);
    }
}
