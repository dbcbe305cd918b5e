//! Learns from the blind reader what the prompt leaves open, and marks the calls that close these gaps.
//!
//! The reader answers the prompt with an *attempt*, and may add questions: calls whose results it cannot infer from the
//! prompt. If the attempt fits the shown examples and still differs from the function, the calls on which it differs
//! are its failed tests and, among the fresh calls, its counterexamples.
//!
//! A call's path is the set of lines that it runs.

use std::collections::BTreeSet;

use records::{
    Comparison, Example, ExecutedFunction, Execution, Mark, Origin,
    review::{Attempt, Judgement, PromptPlan, Review},
};
use replies::{Arguments, questions_in};

use crate::{
    batch::NewCall,
    calls::{self, CodePath},
};

/// The reader gets an improved prompt if its attempt has differed, up to this many attempts in all.
const MAX_ATTEMPTS: u32 = 2;

/// At most this many questions are taken from one answer.
const MAX_QUESTIONS: usize = 8;

/// At most this many counterexamples of one attempt join the record.
const MAX_COUNTEREXAMPLES: usize = 6;

/// At most this many calls on which an attempt differs join the prompt.
const MAX_NEEDED: usize = 3;

/// A generator is removed if the reviewer drops at least this many of its calls, and more than half of those that were
/// listed for judgement.
const MAX_DROPPED_GENERATED: usize = 3;

/// Marks the examples that the reader will see, so that later prompts keep them. `shown_range` is the value of
/// `--shown`.
pub fn mark_shown(executed: &mut ExecutedFunction, plan: &PromptPlan, shown_range: String) {
    // `plan.shown` has positions in `plan.rows`, which in turn has indices of `executed.executions`.
    let shown_indices: Vec<usize> = plan.shown.iter().map(|&position| plan.rows[position]).collect();

    for (index, call) in executed.executions.iter_mut().enumerate() {
        let is_shown = shown_indices.contains(&index);
        match call.mark {
            None | Some(Mark::Test | Mark::Unfair) if is_shown => call.mark = Some(Mark::Shown),
            Some(Mark::Shown) if !is_shown => call.mark = None,
            _ => {}
        }
    }

    executed.review.get_or_insert_default().shown = shown_range;
}

/// Returns the calls that an answer asks about, and the answer without them. A question may come with a second, similar
/// call, which becomes a test.
pub fn split_off_questions(answer: &str, function_name: &str, parameters: &[String]) -> (Vec<NewCall>, String) {
    let (questions, answer_without_questions) = questions_in(answer, function_name, parameters);

    let mut new_calls = Vec::new();
    for question in questions.into_iter().take(MAX_QUESTIONS) {
        for (arguments, mark) in question.into_iter().zip([Mark::Question, Mark::Test]) {
            new_calls.push(NewCall { arguments, origin: Origin::Question, mark: Some(mark) });
        }
    }
    (new_calls, answer_without_questions)
}

/// Records how an attempt at the prompt with this plan went, and marks its failed tests. Returns its counterexamples.
pub fn record_comparison(executed: &mut ExecutedFunction, plan: &PromptPlan, comparison: Comparison) -> Vec<NewCall> {
    let review = executed.review.get_or_insert_default();
    review.attempts += 1;
    if review.attempts == 1 {
        review.attempt = result_of(&comparison);
    }

    // An attempt that does not even fit the shown examples says nothing about gaps in the prompt.
    let difference = match comparison {
        Comparison::Differs(difference) if difference.fits_prompt => difference,
        _ => return Vec::new(),
    };

    // A pushed call may be invalid. So it stays a test, unless a reviewer can judge whether a prompt may show it.
    let judges_calls = review.has_judged(Judgement::Realistic);
    for &position in &difference.failed {
        let call = &mut executed.executions[plan.rows[position]];
        let is_pushed = call.mark == Some(Mark::Wide) && call.origin == Some(Origin::Search);
        if judges_calls || !is_pushed {
            call.mark = Some(Mark::FailedTest);
        }
    }
    difference.fresh.iter().filter_map(to_counterexample).take(MAX_COUNTEREXAMPLES).collect()
}

fn result_of(comparison: &Comparison) -> Attempt {
    match comparison {
        Comparison::Equal { .. } => Attempt::Passed,
        Comparison::Unknown(_) => Attempt::Unknown,
        Comparison::Differs(difference) if difference.fits_prompt => Attempt::Differed,
        Comparison::Differs(_) => Attempt::Failed,
    }
}

fn to_counterexample(fresh_call: &Example) -> Option<NewCall> {
    Some(NewCall {
        arguments: Arguments::parse(&fresh_call.input)?.without_brackets(),
        origin: fresh_call.origin.unwrap_or(Origin::Search),
        mark: Some(Mark::Counterexample),
    })
}

/// Drops each call from the index `first_new` on that repeats a call in use. The earlier call may inherit the mark of
/// the repeat, so that no test is the same call as a question.
pub fn merge_repeats(executed: &mut ExecutedFunction, first_new: usize) {
    for index in first_new..executed.executions.len() {
        let (earlier_calls, later_calls) = executed.executions.split_at_mut(index);
        let repeat = &mut later_calls[0];
        let Some(earlier) = earlier_calls.iter_mut().find(|call| call.is_in_use() && call.input == repeat.input) else {
            continue;
        };

        earlier.mark = merged_mark(earlier, repeat);
        repeat.mark = Some(Mark::Dropped);
    }
}

/// Returns the mark that a call gets when a later call with the same input is merged into it.
fn merged_mark(earlier: &Execution, repeat: &Execution) -> Option<Mark> {
    if repeat.mark == Some(Mark::Question) {
        return match earlier.mark {
            // The prompt must show the call. It needs no judgement, because it was in the record before any question.
            None | Some(Mark::FailedTest | Mark::Unfair) if earlier.origin != Some(Origin::Question) => {
                Some(Mark::Needed)
            }
            Some(Mark::Test) => Some(Mark::Question),
            unchanged => unchanged,
        };
    }

    if repeat.mark == Some(Mark::Counterexample) && earlier.mark.is_none() {
        return Some(Mark::FailedTest);
    }
    earlier.mark
}

/// Whether the reviewer has to judge a call that an attempt has added. A counterexample from the generator needs no
/// judgement of its own.
pub fn needs_judgement(call: &Execution) -> bool {
    match call.mark {
        Some(Mark::Question) => true,
        Some(Mark::Counterexample) => call.origin != Some(Origin::Generator),
        _ => false,
    }
}

/// Whether the reviewer sees the call with this index when it judges an attempt. `first_new` is the index of the first
/// call that the attempt has added.
pub fn is_listed(executed: &ExecutedFunction, index: usize, first_new: usize) -> bool {
    let call = &executed.executions[index];
    if index >= first_new || needs_judgement(call) {
        return true;
    }

    let is_failed_generated_test = call.mark == Some(Mark::FailedTest) && call.origin == Some(Origin::Generator);
    is_failed_generated_test || is_failed_guess(call) || is_new_in_prompt(executed, call)
}

/// Whether the attempt has failed a test that heuristics have made. Such a call may be invalid, and would now join the prompt.
pub fn is_failed_guess(call: &Execution) -> bool {
    call.mark == Some(Mark::FailedTest) && call.origin == Some(Origin::Search)
}

/// Whether the first prompt shows a call that the writer has added since the reviewer's first opinion.
pub fn is_new_in_prompt(executed: &ExecutedFunction, call: &Execution) -> bool {
    let is_first_attempt = executed.review.as_ref().is_some_and(|review| review.attempts <= 1);
    let is_added = matches!(
        (call.origin, call.mark),
        (Some(Origin::Generator), Some(Mark::Shown)) | (Some(Origin::Model), Some(Mark::Needed))
    );
    is_first_attempt && is_added
}

/// Whether the reviewer has dropped most of the generator's calls among the `listed` ones.
pub fn refuses_generator(executed: &ExecutedFunction, listed: &[usize], kept: &[usize]) -> bool {
    let is_generated =
        |&index: &usize| executed.executions.get(index).is_some_and(|call| call.origin == Some(Origin::Generator));
    let generated: Vec<usize> = listed.iter().copied().filter(is_generated).collect();
    let dropped_count = generated.iter().filter(|index| !kept.contains(index)).count();

    dropped_count >= MAX_DROPPED_GENERATED && 2 * dropped_count > generated.len()
}

/// Applies the reviewer's judgement of the `listed` calls. `kept` is `None` if it has given no judgement, and then all
/// calls that needed one are dropped.
pub fn drop_refused_calls(executed: &mut ExecutedFunction, listed: &[usize], kept: Option<&[usize]>) {
    let Some(kept) = kept else {
        calls::drop_where(executed, |index, call| {
            let is_listed_question = listed.contains(&index) && call.origin == Some(Origin::Question);
            needs_judgement(call) || is_listed_question
        });
        return;
    };

    calls::drop_where(executed, |index, call| {
        let needed_approval = listed.contains(&index) || needs_judgement(call);
        let is_refused = needed_approval && !kept.contains(&index);
        is_refused || !calls::has_intended_outcome(call)
    });
}

/// Replaces the temporary marks of an attempt by those that `assemble` reads, and records whether the prompt is still
/// open, which means that the attempt differs on a call that was kept. `is_judged` says whether the reviewer has judged
/// the calls of the attempt.
pub fn set_final_marks(executed: &mut ExecutedFunction, is_judged: bool) {
    let review = executed.review.get_or_insert_default();

    let mut differing = Vec::new();
    for call in &mut executed.executions {
        match call.mark {
            Some(Mark::Question) => {
                call.mark = Some(Mark::Needed);
                review.questions += 1;
            }
            Some(Mark::FailedTest | Mark::Counterexample) => differing.push(call),
            _ => {}
        }
    }

    review.is_open = !differing.is_empty();
    revise_first_attempt(review, is_judged);
    mark_differing_calls(differing, review.attempts >= MAX_ATTEMPTS);
}

/// Whether the reader gets the improved prompt. [`set_final_marks`] must have run before.
pub fn wants_another_attempt(executed: &ExecutedFunction) -> bool {
    executed.review.as_ref().is_some_and(|review| review.is_open && review.attempts < MAX_ATTEMPTS)
}

/// A first attempt that has differed counts as passed if the reviewer has dropped all calls on which it differs.
fn revise_first_attempt(review: &mut Review, is_judged: bool) {
    let is_first_attempt = review.attempts <= 1;
    if !is_first_attempt || review.attempt != Attempt::Differed {
        return;
    }

    review.attempt = if review.is_open {
        Attempt::Differed
    } else if is_judged {
        Attempt::Passed
    } else {
        Attempt::Unknown
    };
}

/// Divides the calls on which an attempt differs. The shortest ones join the prompt. Each other one is a test if the
/// prompt now shows its path and the reader gets another attempt. The rest are unfair as tests.
fn mark_differing_calls(mut differing: Vec<&mut Execution>, is_last_attempt: bool) {
    differing.sort_by_key(|call| call.input.len());
    // The first `always_shown` calls are shown even if they repeat a path. If only two calls differ, just one is always
    // shown, so that the other can be a test of the same path.
    let always_shown = if differing.len() > 2 { MAX_NEEDED - 1 } else { 1 };

    let mut shown_count = 0;
    let mut shown_paths = BTreeSet::new();
    for call in differing {
        let path = CodePath::of(call);
        let is_path_shown = shown_paths.contains(&path);
        let adds_new_path = !is_path_shown && shown_count < MAX_NEEDED;

        if shown_count < always_shown || adds_new_path {
            call.mark = Some(Mark::Needed);
            shown_count += 1;
            shown_paths.insert(path);
        } else if is_path_shown && !is_last_attempt {
            call.mark = Some(Mark::Test);
        } else {
            call.mark = Some(Mark::Unfair);
        }
    }
}

/// Returns versions of the record with fewer marks, for a sample whose tests the marks have made too weak. The better
/// version comes first.
pub fn fallbacks(executed: &ExecutedFunction) -> Vec<ExecutedFunction> {
    let mut fallbacks = vec![with_unfair_calls_as_tests(executed)];

    // The last fallback ignores what the attempt has shown. It is not offered if the function has a generator or the
    // reader has asked questions, because the attempt is then not the only evidence against the sample.
    let has_further_evidence =
        executed.review.as_ref().is_some_and(|review| review.generator.is_some() || review.questions > 0);
    if !has_further_evidence {
        fallbacks.push(as_reader_saw_it(executed));
    }
    fallbacks
}

/// Lets the unfair calls be tests again. The examples that the prompt has gained must then be enough to predict their
/// results.
fn with_unfair_calls_as_tests(executed: &ExecutedFunction) -> ExecutedFunction {
    let mut fallback = executed.clone();
    for call in &mut fallback.executions {
        if call.mark == Some(Mark::Unfair) {
            call.mark = None;
        }
    }
    fallback
}

/// Takes back the marks that attempts give, and drops the marked calls that come from a search or from the reader.
fn as_reader_saw_it(executed: &ExecutedFunction) -> ExecutedFunction {
    let mut fallback = executed.clone();
    for call in &mut fallback.executions {
        if matches!(call.mark, Some(Mark::Needed | Mark::Test | Mark::Unfair)) {
            let is_added_for_reader = matches!(call.origin, Some(Origin::Search | Origin::Question));
            call.mark = if is_added_for_reader { Some(Mark::Dropped) } else { None };
        }
    }
    fallback
}
