//! Bundles a function with its examples, as the filters and the measurements need them.

use std::collections::BTreeMap;

use records::{ExecutedFunction, Mark, Origin};

use super::{
    coverage::ExampleCoverage, examples::DropReason, executed_example::ExecutedExample, program::PreparedProgram,
};

/// A function that may become samples.
pub(crate) struct SampleCandidate<'a> {
    pub executed: &'a ExecutedFunction,
    pub program: &'a PreparedProgram,
    /// The examples that a sample may contain.
    pub examples: &'a [ExecutedExample<'a>],
    pub coverage: ExampleCoverage,
    /// How many examples were dropped, by reason.
    pub dropped: BTreeMap<DropReason, usize>,
}

impl<'a> SampleCandidate<'a> {
    pub fn new(
        executed: &'a ExecutedFunction,
        program: &'a PreparedProgram,
        examples: &'a [ExecutedExample<'a>],
    ) -> Self {
        let coverage = ExampleCoverage::new(program, examples);
        Self { executed, program, examples, coverage, dropped: BTreeMap::new() }
    }

    pub fn is_reviewed(&self) -> bool {
        self.executed.review.is_some()
    }

    /// Whether all inputs come from the built-in writer or the search, and none from people or a model.
    pub fn has_guessed_inputs(&self) -> bool {
        self.examples.iter().all(|example| matches!(example.origin, Some(Origin::Rules | Origin::Search)))
    }

    pub fn returning_examples(&self) -> impl Iterator<Item = &ExecutedExample<'_>> {
        self.examples.iter().filter(|example| example.returns())
    }

    /// Counts the examples in which the function raises an exception on purpose.
    pub fn explicit_error_count(&self) -> usize {
        self.examples.iter().filter(|example| example.raises_explicitly()).count()
    }

    /// Whether the function refuses this call, with an exception or `None`, and no other call in the same way. Such an
    /// example may be shown although no test has its kind of result.
    ///
    /// This needs a review, because a reviewer adds calls for each kind of result. If a refusal still has only one
    /// call, there probably is no other, as for an empty list.
    pub fn is_sole_refusal(&self, example: &ExecutedExample) -> bool {
        let is_refusal = !example.returns() || example.kind() == "None";
        if !self.is_reviewed() || !is_refusal {
            return false;
        }

        // A call that the prompt must show, or that the review has found unfair, cannot be a test.
        let possible_tests =
            self.examples.iter().filter(|other| !matches!(other.mark, Some(Mark::Needed | Mark::Unfair)));
        possible_tests.filter(|other| other.kind() == example.kind()).count() <= 1
    }
}
