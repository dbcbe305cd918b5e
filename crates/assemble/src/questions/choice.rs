//! Chooses the calls that questions ask about.

use std::{cmp::Reverse, collections::BTreeMap};

use python::literals::repr;
use records::{Execution, Origin, reason::Reason};
use replies::{Arguments, ProgramNames, written_result};

use super::{
    by_hand::ByHand,
    copying,
    depth::{Depth, lines_run},
    lazy::LazyAnswers,
    no_question,
};
use crate::{
    assembler::Assembler, candidate::SampleCandidate, executed_example::ExecutedExample, filters::FailedCheck,
    settings::Task,
};

/// A result is common if this many calls have it, and if they are more than [`MAX_SHARED_PERCENT`] of all.
const MIN_SHARING_CALLS: usize = 3;
const MAX_SHARED_PERCENT: usize = 10;

/// Calls with more steps are asked about last.
const TEDIOUS_STEPS: u32 = 100;
/// With this many steps, a loop has gone round a few times. That counts more than who wrote the call.
const ENOUGH_STEPS: u32 = 12;
/// Beyond these, further steps and longer values make a call no better.
const IDEAL_STEPS: u32 = 40;
const IDEAL_BYTES: usize = 60;

/// Why a call is no question.
type Flaw = &'static str;

/// Judges and ranks the calls of one function. A call is named by its index in the candidate's examples.
pub(crate) struct Choice<'a> {
    candidate: &'a SampleCandidate<'a>,
    /// The calls to choose from.
    examples: &'a [ExecutedExample<'a>],
    /// Whether only good questions are wanted. Otherwise any call will do whose answer can be written.
    is_filtering: bool,
    names: ProgramNames,
    lazy_answers: LazyAnswers<'a>,
    by_hand: ByHand<'a>,
    depth: Depth<'a>,
}

impl<'a> Choice<'a> {
    /// `skipped` has the checks that do not apply to this function.
    pub fn new(candidate: &'a SampleCandidate<'a>, assembler: &Assembler, skipped: &[Reason]) -> Self {
        let program = candidate.program;
        Self {
            candidate,
            examples: candidate.examples,
            is_filtering: assembler.is_strict() && !skipped.contains(&Reason::NoQuestion),
            names: ProgramNames::of(&program.source),
            lazy_answers: LazyAnswers::new(&program.answer, &program.function_name),
            by_hand: ByHand::new(&program.answer),
            depth: Depth::of(candidate),
        }
    }

    /// Chooses only among the first `count` calls.
    pub fn among_first(self, count: usize) -> Self {
        Self { examples: &self.examples[..count], ..self }
    }

    /// Returns the calls to ask about, in the order of the renderings. Fails if there is none.
    pub fn askable(&self, task: Task) -> Result<Vec<usize>, FailedCheck> {
        let mut askable = Vec::new();
        let mut flaws = BTreeMap::<Flaw, usize>::new();
        for (index, example) in self.returning_calls() {
            match self.flaw(task, example).or_else(|| self.failed_check(task, example)) {
                Some(flaw) => *flaws.entry(flaw).or_default() += 1,
                None => askable.push(index),
            }
        }

        if askable.is_empty() {
            let counted = Vec::from_iter(flaws.iter().map(|(flaw, count)| format!("{flaw} ({count})")));
            return Err(no_question(format!("no call makes a good {}: {}", task.as_str(), counted.join("; "))));
        }
        Ok(self.in_order(askable))
    }

    /// Returns up to `count` of the best calls that need the sandbox's check for this task.
    pub fn to_check(&self, task: Task, count: usize) -> Vec<usize> {
        let needs_check = |example: &ExecutedExample| match task {
            Task::Abduction => self.is_filtering,
            _ => !example.has_literal_output,
        };
        let sound = self.returning_calls().filter(|(_, call)| needs_check(call) && self.flaw(task, call).is_none());

        let mut best = self.in_order(sound.map(|(index, _)| index).collect());
        best.truncate(count);
        best
    }

    fn returning_calls(&self) -> impl Iterator<Item = (usize, &'a ExecutedExample<'a>)> + use<'a> {
        self.examples.iter().enumerate().filter(|(_, example)| example.returns() && !example.is_wide())
    }

    fn execution(&self, example: &ExecutedExample) -> &'a Execution {
        &self.candidate.executed.executions[example.index]
    }

    /// Finds what speaks against a question, as far as that needs no sandbox.
    fn flaw(&self, task: Task, example: &ExecutedExample) -> Option<Flaw> {
        let result = repr::to_expression(example.result.ok()?);
        if self.execution(example).effects.hides_fields || written_result(&result, &self.names).is_none() {
            return Some("the result cannot be written as a value");
        }
        let is_data = |arguments: Arguments| arguments.is_data();
        if task == Task::Abduction
            && !Arguments::parse_for(&example.keyword_arguments(), &self.names).is_some_and(is_data)
        {
            return Some("the arguments cannot be written as values");
        }
        if !self.is_filtering {
            return None;
        }

        let is_copied = copying::is_reformatted(example.arguments, &result)
            || (task == Task::Abduction && copying::is_selection(example.arguments, &result));

        self.lazy_answers
            .guess_of(example.arguments, &result)
            .or_else(|| is_copied.then_some("the result is copied from the arguments"))
            .or_else(|| self.is_common(example).then_some("many calls share the result"))
            .or_else(|| self.by_hand.obstacle(example, &result, self.execution(example).steps))
            .or_else(|| self.depth.lack_of_work(example))
    }

    fn failed_check(&self, task: Task, example: &ExecutedExample) -> Option<Flaw> {
        let checks = self.execution(example).questions;
        if task == Task::Deduction {
            return match checks.is_rebuilt {
                _ if example.has_literal_output => None,
                Some(true) => None,
                Some(false) => Some("the result's repr does not build it"),
                None => Some("no sandbox has built the result from its repr"),
            };
        }

        match checks.beats_lazy_calls {
            _ if !self.is_filtering => None,
            Some(true) => None,
            Some(false) => Some("a lazy call returns the same"),
            None => Some("no lazy call was tried"),
        }
    }

    fn count_sharing(&self, example: &ExecutedExample) -> usize {
        self.candidate.returning_examples().filter(|other| other.outcome_key == example.outcome_key).count()
    }

    fn is_common(&self, example: &ExecutedExample) -> bool {
        let sharing = self.count_sharing(example);
        sharing >= MIN_SHARING_CALLS && 100 * sharing > MAX_SHARED_PERCENT * self.candidate.returning_examples().count()
    }

    /// Puts the best call of each path first, and then the others. Each result is asked about once.
    fn in_order(&self, mut calls: Vec<usize>) -> Vec<usize> {
        calls.sort_by_cached_key(|&index| Reverse(self.merit(&self.examples[index])));

        let mut on_new_paths = Vec::<usize>::new();
        let mut others = Vec::new();
        for index in calls {
            let call = &self.examples[index];
            let has_same_result = |other: &usize| self.examples[*other].outcome_key == call.outcome_key;
            if self.is_filtering && on_new_paths.iter().chain(&others).any(has_same_result) {
                continue;
            }

            let has_same_path = |other: &usize| path(&self.examples[*other]) == path(call);
            let group = if on_new_paths.iter().any(has_same_path) { &mut others } else { &mut on_new_paths };
            group.push(index);
        }
        [on_new_paths, others].concat()
    }

    /// A greater value is a better question.
    fn merit(&self, example: &ExecutedExample) -> impl Ord + use<> {
        let steps = self.execution(example).steps.unwrap_or(0);
        let is_natural = !matches!(example.origin, Some(Origin::Rules | Origin::Search));
        (
            steps <= TEDIOUS_STEPS,
            lines_run(example),
            steps.min(ENOUGH_STEPS),
            is_natural,
            self.count_sharing(example) == 1,
            steps.min(IDEAL_STEPS),
            example.size_bytes.min(IDEAL_BYTES),
            Reverse(example.size_bytes),
        )
    }
}

fn path<'a>(example: &ExecutedExample<'a>) -> (Option<&'a [u32]>, &'a [u32]) {
    (example.lines, example.context_lines)
}
