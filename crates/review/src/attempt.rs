//! Learns from a blind reader what the prompt leaves open, and marks the calls that close these gaps.

use std::collections::BTreeSet;

use python::{answer::Arguments, questions_in};
use records::{
    Comparison, ExecutedFunction, Execution, Mark, Origin,
    review::{Attempt, PromptPlan},
};

use crate::table::{self, NewCall};

/// The reader gets a prompt again if its attempt has differed, up to this many times in all.
const MAX_ATTEMPTS: u32 = 2;
/// So many of its questions are taken from one answer.
const MAX_QUESTIONS: usize = 8;
/// So many fresh inputs on which an attempt differs join the record.
const MAX_COUNTEREXAMPLES: usize = 6;
/// So many calls on which an attempt differs join the prompt. The last one must take another way than the others.
const MAX_NEEDED: usize = 3;
/// A generator is left out if the reviewer drops so many of its calls, and they are most of those that it has seen.
const MAX_DROPPED_GENERATED: usize = 3;

/// Marks what the reader will see, so that later prompts keep it.
pub fn mark_shown(executed: &mut ExecutedFunction, plan: &PromptPlan, range: String) {
    let shown: Vec<usize> = plan.shown.iter().map(|at| plan.rows[*at]).collect();
    for (index, Execution { mark, .. }) in executed.executions.iter_mut().enumerate() {
        match mark {
            None | Some(Mark::Test | Mark::Unfair) if shown.contains(&index) => *mark = Some(Mark::Shown),
            Some(Mark::Shown) if !shown.contains(&index) => *mark = None,
            _ => {}
        }
    }
    executed.review.get_or_insert_default().shown = range;
}

/// The calls that an answer asks about, each followed by a similar one for the tests. Also returns the answer without them.
pub fn questions(answer: &str, name: &str, parameters: &[String]) -> (Vec<NewCall>, String) {
    let (questions, answer) = questions_in(answer, name, parameters);
    let pairs =
        questions.into_iter().take(MAX_QUESTIONS).flat_map(|pair| pair.into_iter().zip([Mark::Question, Mark::Test]));
    (pairs.map(|(arguments, mark)| NewCall { arguments, origin: Origin::Question, mark: Some(mark) }).collect(), answer)
}

/// Notes how the attempt went, and which tests it fails. Returns the fresh calls on which it differs. `indices` has the
/// execution of each example.
pub fn note(executed: &mut ExecutedFunction, indices: &[usize], comparison: Comparison) -> Vec<NewCall> {
    let (attempt, difference) = match comparison {
        Comparison::Equal { .. } => (Attempt::Passed, None),
        Comparison::Unknown(_) => (Attempt::Unknown, None),
        Comparison::Differs(difference) if difference.fits_prompt => (Attempt::Differed, Some(difference)),
        Comparison::Differs(_) => (Attempt::Failed, None),
    };
    let review = executed.review.get_or_insert_default();
    review.attempts += 1;
    if review.attempts == 1 {
        review.attempt = attempt;
    }
    let difference = difference.unwrap_or_default();
    difference.failed.iter().for_each(|at| executed.executions[indices[*at]].mark = Some(Mark::FailedTest));
    let new_call = |example: &records::Example| {
        let arguments = Arguments::parse(&example.input)?.without_brackets();
        Some(NewCall { arguments, origin: example.origin.unwrap_or(Origin::Search), mark: Some(Mark::Counterexample) })
    };
    difference.fresh.iter().filter_map(new_call).take(MAX_COUNTEREXAMPLES).collect()
}

/// If a call from the index `first` on repeats one in use, that one takes its place. So no test is the same call as a
/// question.
pub fn merge_repeats(executed: &mut ExecutedFunction, first: usize) {
    for index in first..executed.executions.len() {
        let (earlier, [new, ..]) = executed.executions.split_at_mut(index) else { continue };
        let Some(old) = earlier.iter_mut().find(|it| it.is_in_use() && it.input == new.input) else { continue };
        old.mark = match (new.mark.replace(Mark::Dropped), old.mark) {
            (Some(Mark::Question), None | Some(Mark::FailedTest | Mark::Unfair))
                if old.origin != Some(Origin::Question) =>
            {
                Some(Mark::Needed)
            }
            (Some(Mark::Question), Some(Mark::Test)) => Some(Mark::Question),
            (Some(Mark::Counterexample), None) => Some(Mark::FailedTest),
            (_, mark) => mark,
        };
    }
}

/// Whether the reviewer has to judge a call that was added. Those of a generator need no judgement of their own.
pub fn is_unjudged(execution: &Execution) -> bool {
    match execution.mark {
        Some(Mark::Question) => true,
        Some(Mark::Counterexample) => execution.origin != Some(Origin::Generator),
        _ => false,
    }
}

/// Whether the reviewer sees a call along with the unjudged ones. `first` is the index of the first call that was added.
pub fn is_listed(executed: &ExecutedFunction, index: usize, first: usize) -> bool {
    let execution = &executed.executions[index];
    let is_first_look = executed.review.as_ref().is_some_and(|review| review.attempts <= 1);
    let is_prominent = execution.mark == Some(Mark::FailedTest) || is_first_look && execution.mark == Some(Mark::Shown);
    index >= first || is_unjudged(execution) || execution.origin == Some(Origin::Generator) && is_prominent
}

/// Whether the reviewer has dropped most calls of the generator among the `listed` ones.
pub fn refuses_generator(executed: &ExecutedFunction, listed: &[usize], kept: &[usize]) -> bool {
    let is_generated =
        |index: &&usize| executed.executions.get(**index).is_some_and(|it| it.origin == Some(Origin::Generator));
    let generated: Vec<&usize> = listed.iter().filter(is_generated).collect();
    let dropped = generated.iter().filter(|index| !kept.contains(index)).count();
    dropped >= MAX_DROPPED_GENERATED && 2 * dropped > generated.len()
}

/// Drops the `listed` calls that the reviewer has not kept, and all others that needed its judgement. `kept` is `None` if it
/// has given none.
pub fn take_judgement(executed: &mut ExecutedFunction, listed: &[usize], kept: Option<&[usize]>) {
    table::drop_where(executed, |index, execution| match kept {
        Some(kept) => {
            (listed.contains(&index) || is_unjudged(execution)) && !kept.contains(&index)
                || !table::is_intended(execution)
        }
        None => is_unjudged(execution) || listed.contains(&index) && execution.origin == Some(Origin::Question),
    });
}

/// Turns the marks of a judged attempt into those that assembling reads. Returns whether to ask the reader again.
/// `is_judged` says whether the reviewer has seen the calls that it had to.
pub fn settle(executed: &mut ExecutedFunction, is_judged: bool) -> bool {
    let review = executed.review.get_or_insert_default();
    let is_last = review.attempts >= MAX_ATTEMPTS;
    let (mut differing, mut paths) = (Vec::new(), BTreeSet::new());
    for execution in &mut executed.executions {
        match execution.mark {
            Some(Mark::Question) => (execution.mark, review.questions) = (Some(Mark::Needed), review.questions + 1),
            Some(Mark::FailedTest | Mark::Counterexample) => differing.push(execution),
            _ => {}
        }
    }
    let has_differed = !differing.is_empty();
    review.is_open = has_differed;
    if review.attempts <= 1 && matches!(review.attempt, Attempt::Differed | Attempt::None) {
        review.attempt = match (has_differed, is_judged) {
            (true, _) => Attempt::Differed,
            (false, true) => Attempt::Passed,
            (false, false) => Attempt::Unknown,
        };
    }
    differing.sort_by_key(|it| it.input.len());
    // One of a few stays, to test what the others show.
    let (mut needed, wanted) = (0, if differing.len() > 2 { MAX_NEEDED - 1 } else { 1 });
    for execution in differing {
        let path = (execution.lines.clone(), execution.context_lines.clone());
        execution.mark = Some(if needed < wanted || needed < MAX_NEEDED && !paths.contains(&path) {
            (needed, _) = (needed + 1, paths.insert(path));
            Mark::Needed
        } else if paths.contains(&path) && !is_last {
            Mark::Test
        } else {
            Mark::Unfair
        });
    }
    has_differed && !is_last
}

/// Ways to keep a sample whose tests the marks have made too weak. First the prompt's new examples must do for the failed
/// tests. Then, if nothing but an attempt speaks against the sample, it stays as the reader has seen it.
pub fn fallbacks(executed: &ExecutedFunction) -> Vec<ExecutedFunction> {
    let (mut with_tests, mut as_seen) = (executed.clone(), executed.clone());
    with_tests.executions.iter_mut().for_each(|it| _ = it.mark.take_if(|mark| *mark == Mark::Unfair));
    let is_added = |it: &Execution| matches!(it.mark, Some(Mark::Needed | Mark::Test | Mark::Unfair));
    for execution in as_seen.executions.iter_mut().filter(|it| is_added(it)) {
        execution.mark = matches!(execution.origin, Some(Origin::Search | Origin::Question)).then_some(Mark::Dropped);
    }
    let has_evidence = executed.review.as_ref().is_some_and(|it| it.generator.is_some() || it.questions > 0);
    if has_evidence { vec![with_tests] } else { vec![with_tests, as_seen] }
}
