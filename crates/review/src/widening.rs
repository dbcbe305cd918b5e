//! Gives wide tests to a function without a generator, so that an answer fails if it is right only for values like the
//! shown ones. It needs no model.
//!
//! Heuristics push the known calls beyond their values (`inputs::wide::pushes`). A first job runs each push beside its
//! narrowed twin, and keeps those whose results differ. A second job runs these with the mutants. A test that kills a
//! mutant which no shown example kills would ask for something that the prompt hides, so `assemble` leaves it out.

use std::collections::{BTreeMap, BTreeSet};

use assemble::review::{special_cases, special_cases_of_result};
use inputs::{
    search::Extent,
    wide::{self, Push},
};
use records::{Call, ExecutedFunction, Execution, GeneratedInputs, Mark, Origin};

use crate::{
    batch::{CallBatch, NewCall},
    calls::{self, CodePath, returned_value},
};

/// Each place and direction gets at most this many tests. It needs several, because some will be unfair.
const TESTS_PER_DIRECTION: usize = 4;

/// A function gets at most this many wide tests.
const MAX_TESTS: usize = 24;

/// A widening that waits for the result of a job.
#[derive(Clone, Debug)]
pub struct Widening {
    /// The calls of the job.
    batch: CallBatch,
    /// The pushes that the job tries. Their `parent` is the index of an execution. It is empty in the second job.
    pushes: Vec<Push>,
}

impl Widening {
    /// Returns the first step, or `None` if no call can be pushed.
    pub fn begin(executed: &ExecutedFunction) -> Option<Self> {
        let returns = |index: &usize| returned_value(&executed.executions[*index]).is_some();
        let parents: Vec<usize> = executed.used_indices().into_iter().filter(returns).collect();
        let known: Vec<&Call> = parents.iter().map(|&index| &executed.executions[index].arguments).collect();

        let mut pushes = wide::pushes(&executed.function, &known);
        for push in &mut pushes {
            push.parent = parents[push.parent];
        }

        let pairs = pushes.iter().flat_map(|push| [push.wide.clone(), push.narrowed.clone()]).collect();
        Self::of(pairs, pushes)
    }

    fn of(calls: Vec<Call>, pushes: Vec<Push>) -> Option<Self> {
        let as_wide = |arguments| NewCall { arguments, origin: Origin::Search, mark: Some(Mark::Wide) };
        let batch = CallBatch { known: Vec::new(), new: calls.into_iter().map(as_wide).collect() };
        (!batch.new.is_empty()).then_some(Self { batch, pushes })
    }

    /// The job to run.
    pub fn job(&self, executed: &ExecutedFunction) -> (Box<GeneratedInputs>, Extent) {
        let extent = if self.pushes.is_empty() { Extent::Affordable } else { Extent::Calls };
        (self.batch.inputs(executed, &executed.function), extent)
    }

    /// Takes the result of the job, which is `None` if the job has failed. Returns the next step, or `None` once the
    /// record has all the tests that it gets.
    pub fn next(self, executed: &mut ExecutedFunction, measured: Option<ExecutedFunction>) -> Option<Self> {
        let measured = measured?;
        if !self.pushes.is_empty() {
            return Self::of(telling_calls(&self.pushes, &measured.executions, executed), Vec::new());
        }

        // A call that heuristics have made may be invalid, so it must not make the function count as unstable.
        if measured.stable == Some(false) {
            return None;
        }
        let tests = self.batch.take_results(executed, measured)?;
        calls::append(executed, tests.into_iter().filter(|test| returned_value(test).is_some()));
        None
    }
}

/// Chooses the pushes whose results differ from those of their twins. `results` has two entries for each push.
fn telling_calls(pushes: &[Push], results: &[Execution], executed: &ExecutedFunction) -> Vec<Call> {
    let mut by_group: BTreeMap<usize, Vec<(usize, &Call)>> = BTreeMap::new();
    for (push, [wide, narrowed]) in pushes.iter().zip(results.as_chunks().0) {
        if returned_value(wide).is_some() && wide.outcome != narrowed.outcome {
            let novelty = count_novelties(wide, &executed.executions[push.parent]);
            by_group.entry(push.group).or_default().push((novelty, &push.wide));
        }
    }
    for group in by_group.values_mut() {
        group.sort_by_key(|(novelty, _)| *novelty);
    }

    // The groups take turns, so that each has a test before any has a second one.
    let turn = |position| by_group.values().filter_map(move |group| group.get(position));
    (0..TESTS_PER_DIRECTION).flat_map(turn).take(MAX_TESTS).map(|(_, call)| (*call).clone()).collect()
}

/// Counts what a pushed call has that its parent lacks: special cases, and another path. With fewer of these, it is more
/// likely to be a fair test.
fn count_novelties(pushed: &Execution, parent: &Execution) -> usize {
    let of_arguments = |call| special_cases(call).collect::<BTreeSet<_>>();
    let of_result = |call| returned_value(call).into_iter().flat_map(special_cases_of_result).collect::<BTreeSet<_>>();

    of_arguments(pushed).difference(&of_arguments(parent)).count()
        + of_result(pushed).difference(&of_result(parent)).count()
        + usize::from(CodePath::of(pushed) != CodePath::of(parent))
}
