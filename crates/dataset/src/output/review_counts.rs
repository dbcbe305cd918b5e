//! Counts what the reviews of a run have done.

use std::{fmt, ops::AddAssign};

use records::{
    ExecutedFunction, Mark,
    review::{Attempt, Judgements},
};
use serde::{Deserialize, Serialize};

use super::funnel::ModelObjection;
use crate::compat;

/// What the reviews of some functions have done.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReviewCounts {
    /// Functions that a trusted model has judged in every respect.
    pub reviewed: u64,
    /// Functions whose review lacks some of the `untrusted` judgements.
    pub partly_reviewed: u64,
    /// The judgements that some review lacks. The reviewer has failed their part of the review test, or its answer was unusable.
    #[serde(skip_serializing_if = "Judgements::is_empty")]
    pub untrusted: Judgements,
    /// Functions in which the reviewer has found a fault.
    pub rejected: u64,
    /// Functions that the writer has declined. Only runs before format 13 have any.
    pub declined: u64,
    /// Functions that became samples without a review.
    pub accepted_unreviewed: u64,
    /// Calls that were removed.
    pub dropped_calls: u64,
    /// Calls that the model has added.
    pub added_calls: u64,
    /// Functions with a rewrite that has the same results as the original.
    pub rewritten: u64,
    /// Functions with a rewrite that was not taken.
    pub refused_rewrites: u64,
    /// Functions that became samples after a model fixed a bug.
    pub mended: u64,
    /// Functions whose fix was refused.
    pub refused_mendings: u64,
    /// Functions with a generator that has passed its checks.
    pub generators: u64,
    /// Functions whose generator was left out.
    pub refused_generators: u64,
    /// Questions of the blind reader that were answered by adding an example to the prompt.
    pub questions: u64,
    /// Functions whose blind attempt ended as [`Attempt::Passed`].
    pub attempts_passed: u64,
    /// Functions whose blind attempt ended as [`Attempt::Differed`].
    pub attempts_differed: u64,
    /// Functions whose blind attempt ended as [`Attempt::Failed`].
    pub attempts_failed: u64,
    /// Functions whose blind attempt ended as [`Attempt::Unknown`].
    pub attempts_unknown: u64,
}

impl ReviewCounts {
    /// The functions that have gone through a review, whole or in part.
    pub fn seen(&self) -> u64 {
        self.reviewed + self.partly_reviewed
    }

    /// Whether no sample has gone through a review.
    pub fn is_none(&self) -> bool {
        self.seen() == 0 || compat::has_only_declined_reviews(self.seen(), self.rejected, self.accepted_unreviewed)
    }

    /// Returns a sentence that says what the model could not judge, if there is anything.
    pub fn describe_untrusted(&self) -> Option<String> {
        (!self.untrusted.is_empty()).then(|| {
            let mut subjects = self.untrusted.subjects();
            if self.reviewed > 0 && self.partly_reviewed > 0 {
                subjects += &format!(" in {} of {} reviews", self.partly_reviewed, self.seen());
            }
            format!(
                "The model could not judge {subjects}, so only rules have checked that. --reviewer lets another model judge."
            )
        })
    }
}

/// The counts of a single function. `mended` and `accepted_unreviewed` stay 0, because they depend on whether the function
/// becomes a sample.
impl From<&ExecutedFunction> for ReviewCounts {
    fn from(executed: &ExecutedFunction) -> Self {
        let Some(review) = &executed.review else { return Self::default() };
        if ModelObjection::to(executed).is_some_and(ModelObjection::is_of_writer) {
            return Self { declined: 1, ..Self::default() };
        }

        Self {
            reviewed: review.is_whole().into(),
            partly_reviewed: (!review.is_whole()).into(),
            untrusted: review.untrusted,
            declined: 0,
            rejected: review.fault.is_some().into(),
            accepted_unreviewed: 0,
            dropped_calls: executed.executions.iter().filter(|call| call.mark == Some(Mark::Dropped)).count() as u64,
            added_calls: review.added_calls.into(),
            rewritten: review.rewrite.is_some().into(),
            refused_rewrites: review.refused_rewrite.is_some().into(),
            mended: 0,
            refused_mendings: review.refused_mending.is_some().into(),
            generators: review.generator.is_some().into(),
            refused_generators: (review.generator.is_none() && review.refused_generator.is_some()).into(),
            questions: review.questions.into(),
            attempts_passed: (review.attempt == Attempt::Passed).into(),
            attempts_differed: (review.attempt == Attempt::Differed).into(),
            attempts_failed: (review.attempt == Attempt::Failed).into(),
            attempts_unknown: (review.attempt == Attempt::Unknown).into(),
        }
    }
}

impl AddAssign for ReviewCounts {
    fn add_assign(&mut self, other: Self) {
        self.reviewed += other.reviewed;
        self.partly_reviewed += other.partly_reviewed;
        self.untrusted = self.untrusted.and(other.untrusted);
        self.rejected += other.rejected;
        self.declined += other.declined;
        self.accepted_unreviewed += other.accepted_unreviewed;
        self.dropped_calls += other.dropped_calls;
        self.added_calls += other.added_calls;
        self.rewritten += other.rewritten;
        self.refused_rewrites += other.refused_rewrites;
        self.mended += other.mended;
        self.refused_mendings += other.refused_mendings;
        self.generators += other.generators;
        self.refused_generators += other.refused_generators;
        self.questions += other.questions;
        self.attempts_passed += other.attempts_passed;
        self.attempts_differed += other.attempts_differed;
        self.attempts_failed += other.attempts_failed;
        self.attempts_unknown += other.attempts_unknown;
    }
}

/// Sentences for the summary of a run and for its dataset card.
impl fmt::Display for ReviewCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            reviewed, rejected, rewritten, attempts_differed, accepted_unreviewed, generators, questions, ..
        } = self;
        if self.is_none() {
            return f.write_str("No model has reviewed these samples, so many are not worth training on.");
        }

        write!(f, "Functions that a model has reviewed: {reviewed}; ")?;
        if self.partly_reviewed > 0 {
            write!(f, "only in part: {}; ", self.partly_reviewed)?;
        }
        write!(f, "rejected: {rejected}; ")?;
        write!(f, "rewritten: {rewritten}; with a generator: {generators}. ")?;
        write!(f, "Prompts in which its blind attempt found a gap: {attempts_differed}. ")?;
        write!(f, "Examples added for its questions: {questions}.")?;

        if let Some(sentence) = self.describe_untrusted() {
            write!(f, " {sentence}")?;
        }
        if self.declined > 0 {
            write!(f, " Declined by the writer before any review: {}.", self.declined)?;
        }

        let tried_mendings = self.mended + self.refused_mendings;
        if tried_mendings > 0 {
            write!(f, " Bugs that it has fixed: {} of {tried_mendings} tried.", self.mended)?;
        }
        if *accepted_unreviewed > 0 {
            write!(f, " Accepted without a usable review: {accepted_unreviewed}.")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::ReviewCounts;

    #[test]
    fn declined_functions_do_not_hide_that_no_sample_was_reviewed() {
        let counts = ReviewCounts { reviewed: 2, rejected: 2, accepted_unreviewed: 5, ..ReviewCounts::default() };
        assert!(counts.to_string().starts_with("No model has reviewed"));
        assert!(
            ReviewCounts { reviewed: 3, ..counts }.to_string().starts_with("Functions that a model has reviewed: 3")
        );
    }
}
