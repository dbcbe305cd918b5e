//! The budget of work for the calls in a review. Mutants, which are slightly changed copies of the function, are not
//! run on a slow call. So such a call cannot become an example, and it is dropped.
//!
//! Work is counted in steps, which are calls and turns of loops. So the result does not depend on the machine's load.

use crate::{
    search::{Candidate, Goal, Round},
    written::written_inputs,
};

const STEPS_PER_CALL: u64 = 10_000;
const STEPS_PER_FUNCTION: u64 = 500_000;

/// Returns a round that reports which of the `examples` are affordable, from the index `first` on. The `group` of each
/// candidate is its index in `examples`.
pub fn round(program: &str, examples: &str, first: usize) -> Round {
    let inputs = written_inputs(program, examples);
    let count = inputs.len();

    let mut candidates = Vec::new();
    for (index, input) in inputs.into_iter().enumerate().skip(first) {
        if let Some(input) = input {
            candidates.push(Candidate { input, group: index, required: Vec::new() });
        }
    }

    // Ordinary calls stand at the start of the list, and wide calls at its end. The candidates are sorted by their
    // distance from the nearer end, so that both kinds take turns and neither uses up the budget.
    candidates.sort_by_key(|candidate| (candidate.group - first).min(count - candidate.group));

    Round {
        goal: Goal::Weigh,
        candidates,
        max_steps: STEPS_PER_CALL,
        steps_left: STEPS_PER_FUNCTION,
        ..Round::default()
    }
}
