//! The budget of work for the calls in a review. Mutants do not run on a slow call, so it could be no example, and is dropped.
//!
//! Work is counted in steps, so the result does not depend on the load.

use crate::{
    Input,
    search::{Candidate, Goal, Round},
    variations::written_inputs,
};

const STEPS_PER_CALL: u64 = 10_000;
const STEPS_PER_FUNCTION: u64 = 500_000;

/// A round that reports the affordable ones among the `examples` from the index `first` on. The group of each candidate is its index there.
pub fn round(program: &str, examples: &str, first: usize) -> Round {
    let inputs = written_inputs(program, examples);
    let count = inputs.len();
    let candidate =
        |(group, input): (usize, Option<Input>)| Some(Candidate { input: input?, group, required: Vec::new() });
    let mut candidates = Vec::from_iter(inputs.into_iter().enumerate().skip(first).filter_map(candidate));
    // Wide calls stand at the end. Both ends take turns, so that neither kind uses up the budget.
    candidates.sort_by_key(|candidate| (candidate.group - first).min(count - candidate.group));
    Round {
        goal: Goal::Weigh,
        candidates,
        max_steps: STEPS_PER_CALL,
        steps_left: STEPS_PER_FUNCTION,
        ..Round::default()
    }
}
