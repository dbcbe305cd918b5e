//! Adds calls that fail an answer which is right only for values like the known ones. It needs no model.
//!
//! Heuristics push the known calls beyond their values (`inputs::wide::pushes`). A first job runs each push beside its
//! narrowed twin, and keeps those whose results differ. A second job runs these with the mutants. A test that kills a
//! mutant which no shown example kills would ask for something that the prompt hides, so `assemble` leaves it out.
//!
//! The same jobs try the contrasts (`inputs::wide::contrasts`), which vary an option or the case of a text. No reader
//! could guess their results, so the prompt has to show one.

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

/// A parameter needs no new contrast if this many known calls differ from their twins. The sample will probably
/// have one of those.
const ENOUGH_CONTRASTS: usize = 3;

/// Which calls a function lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lacking {
    /// The function lacks only contrasts, because its generator makes wide calls.
    Contrasts,
    /// The function has no generator, or a narrow one.
    WideCallsAndContrasts,
}

/// A widening that waits for the result of a job.
#[derive(Clone, Debug)]
pub struct Widening {
    /// The calls of the job.
    batch: CallBatch,
    /// What the first job tries. `None` in the second one.
    trials: Option<Trials>,
}

/// The calls with twins. Their `parent` is the index of an execution.
#[derive(Clone, Debug)]
struct Trials {
    pushes: Vec<Push>,
    contrasts: Vec<Push>,
}

impl Widening {
    /// Returns the first step, or `None` if there is no call to try.
    pub fn begin(executed: &ExecutedFunction, lacking: Lacking) -> Option<Self> {
        let function = &executed.function;
        let generator = executed.review.as_ref().and_then(|review| review.generator.as_deref());
        let inputs = generator.and_then(wide::inputs_sentence).unwrap_or_default();

        let pushes = match lacking {
            Lacking::Contrasts => Vec::new(),
            Lacking::WideCallsAndContrasts => made_from(executed, |_| true, |known| wide::pushes(function, known)),
        };
        let may_be_shown = |call: &Execution| call.mark != Some(Mark::Wide);
        let contrasts = made_from(executed, may_be_shown, |known| wide::contrasts(function, known, &inputs));

        let pairs = pushes.iter().chain(&contrasts).flat_map(|push| [&push.wide, &push.narrowed]);
        let calls = pairs.map(|call| new_call(call, Mark::Wide)).collect();
        Self::of(calls, Some(Trials { pushes, contrasts }))
    }

    fn of(new: Vec<NewCall>, trials: Option<Trials>) -> Option<Self> {
        (!new.is_empty()).then_some(Self { batch: CallBatch { known: Vec::new(), new }, trials })
    }

    /// The job to run.
    pub fn job(&self, executed: &ExecutedFunction) -> (Box<GeneratedInputs>, Extent) {
        let extent = if self.trials.is_none() { Extent::Affordable } else { Extent::Calls };
        (self.batch.inputs(executed, &executed.function), extent)
    }

    /// Takes the result of the job, which is `None` if the job has failed. Returns the next step, or `None` once the
    /// record has all the tests that it gets.
    pub fn next(self, executed: &mut ExecutedFunction, measured: Option<ExecutedFunction>) -> Option<Self> {
        let measured = measured?;
        if let Some(Trials { pushes, contrasts }) = &self.trials {
            let (of_pushes, of_contrasts) = measured.executions.split_at_checked(2 * pushes.len())?;
            let mut calls = wide_tests(&telling_calls(pushes, of_pushes, executed));
            calls.extend(needed_contrasts(&telling_calls(contrasts, of_contrasts, executed), executed));
            return Self::of(calls, None);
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

fn new_call(arguments: &Call, mark: Mark) -> NewCall {
    NewCall { arguments: arguments.clone(), origin: Origin::Search, mark: Some(mark) }
}

/// Gives `make` the wanted calls that are in use and return a value. Turns each `parent` into the index of an execution.
fn made_from(
    executed: &ExecutedFunction,
    is_wanted: impl Fn(&Execution) -> bool,
    make: impl FnOnce(&[&Call]) -> Vec<Push>,
) -> Vec<Push> {
    let mut parents = executed.used_indices();
    parents.retain(|&index| is_wanted(&executed.executions[index]));
    parents.retain(|&index| returned_value(&executed.executions[index]).is_some());

    let known = Vec::from_iter(parents.iter().map(|&index| &executed.executions[index].arguments));
    make(&known).into_iter().map(|push| Push { parent: parents[push.parent], ..push }).collect()
}

/// Returns for each group the pushes whose results differ from those of their twins, the most likely to be fair first.
/// `results` has two entries for each push.
fn telling_calls<'a>(pushes: &'a [Push], results: &[Execution], executed: &ExecutedFunction) -> Vec<Vec<&'a Push>> {
    let mut by_group: BTreeMap<usize, Vec<(usize, &Push)>> = BTreeMap::new();
    for (push, [wide, narrowed]) in pushes.iter().zip(results.as_chunks().0) {
        if returned_value(wide).is_some() && wide.outcome != narrowed.outcome {
            let novelty = count_novelties(wide, &executed.executions[push.parent]);
            by_group.entry(push.group).or_default().push((novelty, push));
        }
    }

    let by_novelty = |mut group: Vec<(usize, &'a Push)>| {
        group.sort_by_key(|(novelty, _)| *novelty);
        group.into_iter().map(|(_, push)| push).collect()
    };
    by_group.into_values().map(by_novelty).collect()
}

/// The groups take turns, so that each has a test before any has a second one.
fn wide_tests(groups: &[Vec<&Push>]) -> Vec<NewCall> {
    let turn = |position| groups.iter().filter_map(move |group| group.get(position));
    (0..TESTS_PER_DIRECTION).flat_map(turn).take(MAX_TESTS).map(|push| new_call(&push.wide, Mark::Wide)).collect()
}

/// Returns two new calls for each group that has too few known ones: one for the prompt, and one as a test.
fn needed_contrasts(groups: &[Vec<&Push>], executed: &ExecutedFunction) -> Vec<NewCall> {
    let mut calls = Vec::new();
    for group in groups {
        let is_known = |contrast: &&Push| contrast.wide == executed.executions[contrast.parent].arguments;
        let (known, new): (Vec<&Push>, Vec<&Push>) = group.iter().copied().partition(is_known);
        if known.len() < ENOUGH_CONTRASTS {
            calls.extend(new.iter().zip([Mark::Needed, Mark::Test]).map(|(it, mark)| new_call(&it.wide, mark)));
        }
    }
    calls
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
