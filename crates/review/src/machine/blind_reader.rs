//! Step 5: lets the blind reader attempt the prompt, and improves the prompt with what that shows.
//!
//! An attempt gives two kinds of reader calls: the calls that the reader asks about, and the calls on which its program
//! differs from the function. These calls run, the reviewer judges them, and the prompt gains some of them. The
//! reviewer also sees the writer's new calls in the prompt, because the writer may be a weaker model. If the attempt has
//! differed, the reader then gets the new prompt.

use assemble::review::{draft, listing};
use inputs::search::Extent;
use records::{
    Comparison, Execution, Origin,
    review::{Additions, Asked, Judgement, Judgements, Opinion, PromptPlan, Question},
};

use super::{Executed, Machine, ask, comparison::job_for_rewrite, end_review, judges_calls, run};
use crate::{
    attempt,
    batch::{CallBatch, NewCall},
    calls, generated_calls, rewrite,
    step::{ModelProgram, Phase, SandboxStep, Step},
};

/// The prompt is drafted again at most this many times. It usually stays the same from its second draft on.
const MAX_DRAFTS: usize = 4;

impl Machine {
    /// Asks the reader. If the function gives no sample whose task is to find the function, there is no prompt to
    /// attempt, and the review ends.
    pub(super) fn ask_for_attempt(&self, executed: Executed) -> Step {
        match draft(&executed, &self.assembler) {
            Some((prompt, plan)) => self.show_prompt(executed, prompt, plan),
            None => end_review(executed),
        }
    }

    /// Marks the shown examples, and sends the prompt to the reader.
    ///
    /// The marks can change which examples a prompt shows. The reader must get the prompt that the sample will have, so
    /// the prompt is drafted again until it stays the same.
    fn show_prompt(&self, mut executed: Executed, mut prompt: String, mut plan: PromptPlan) -> Step {
        for _ in 0..MAX_DRAFTS {
            attempt::mark_shown(&mut executed, &plan, self.assembler.settings().shown.into());

            let Some((new_prompt, new_plan)) = draft(&executed, &self.assembler) else { break };
            if new_prompt == prompt && new_plan == plan {
                break;
            }
            prompt = new_prompt;
            plan = new_plan;
        }

        ask(executed, Asked::Attempt(Box::new(plan)), Question::Attempt(prompt))
    }

    /// `answer` is `None` if the reader gave none, or if it was cut off.
    pub(super) fn take_attempt(&self, executed: Executed, plan: Box<PromptPlan>, answer: Option<String>) -> Step {
        let Some(answer) = answer else {
            // After an earlier attempt, the reviewer has seen the prompt already.
            let is_first = executed.review.as_ref().is_none_or(|review| review.attempts == 0);
            return if is_first { self.ask_about_prompt(executed) } else { end_review(executed) };
        };

        let (questions, text) =
            attempt::split_off_questions(&answer, &plan.function_name, &executed.function.parameters);
        self.compare(executed, ModelProgram::Attempt { plan, text, questions })
    }

    pub(super) fn take_attempt_comparison(
        &self,
        mut executed: Executed,
        plan: &PromptPlan,
        questions: Vec<NewCall>,
        comparison: Comparison,
    ) -> Step {
        let counterexamples = attempt::record_comparison(&mut executed, plan, comparison);
        let mut reader_calls = questions;
        reader_calls.extend(counterexamples);

        if reader_calls.is_empty() {
            return self.ask_about_prompt(executed);
        }
        run_reader_calls(executed, CallBatch { known: Vec::new(), new: reader_calls })
    }

    pub(super) fn take_reader_calls(
        &self,
        mut executed: Executed,
        batch: &CallBatch,
        measured: Option<Executed>,
    ) -> Step {
        let first_new = executed.executions.len();
        let results = match measured {
            Some(measured) if measured.stable != Some(false) => batch.take_results(&mut executed, *measured),
            _ => None,
        };
        let Some(results) = results else { return self.handle_failed_reader_calls(executed, batch) };

        calls::append(&mut executed, results);
        attempt::merge_repeats(&mut executed, first_new);
        // Calls that crash are dropped before the rewrite runs, because a rewrite need not crash as the original does.
        calls::drop_where(&mut executed, |_, call| !calls::has_intended_outcome(call));

        let has_new_calls = executed.executions[first_new..].iter().any(Execution::is_in_use);
        if has_new_calls && let Some(rewritten) = executed.rewritten() {
            let job = job_for_rewrite(&executed, &rewritten.function, first_new);
            return run(executed, Phase::RunningRewriteOnReaderCalls(first_new), job);
        }
        self.ask_about_reader_calls(executed, first_new)
    }

    /// Tries again with fewer calls, or goes on without the reader's calls.
    fn handle_failed_reader_calls(&self, executed: Executed, batch: &CallBatch) -> Step {
        match batch.second_try() {
            Some(smaller_batch) if !smaller_batch.new.is_empty() => run_reader_calls(executed, smaller_batch),
            _ => self.ask_about_prompt(executed),
        }
    }

    pub(super) fn take_rewrite_on_reader_calls(
        &self,
        mut executed: Executed,
        first_new: usize,
        measured: Option<Executed>,
    ) -> Step {
        rewrite::add_later_results(&mut executed, first_new, measured);
        self.ask_about_reader_calls(executed, first_new)
    }

    /// Goes on after an attempt that has added no calls.
    fn ask_about_prompt(&self, executed: Executed) -> Step {
        let first_new = executed.executions.len();
        self.ask_about_reader_calls(executed, first_new)
    }

    /// Asks the reviewer which of the reader's calls to keep, and which new calls of the prompt. If the reader has asked
    /// questions, the reviewer also looks for a bug once more. `first_new` is the index of the first call that this
    /// attempt has added.
    fn ask_about_reader_calls(&self, mut executed: Executed, first_new: usize) -> Step {
        let listing = listing(&executed, |index| attempt::is_listed(&executed, index, first_new), &self.assembler);
        let listed = listing.indices();

        let listed_calls = || listed.iter().map(|&index| &executed.executions[index]);
        let is_due = listed_calls().any(|call| {
            attempt::needs_judgement(call)
                || attempt::is_failed_guess(call)
                || attempt::is_new_in_prompt(&executed, call)
        });
        if !is_due || !judges_calls(&executed) {
            return self.update_prompt(executed, None);
        }

        let mut judgements = Judgements::only(Judgement::Realistic);
        if listed_calls().any(|call| call.origin == Some(Origin::Question)) {
            judgements = judgements.with(Judgement::Correct);
        }
        executed.review.get_or_insert_default().listed = listed;
        ask(executed, Asked::Evidence, Question::Judge { listing, judgements })
    }

    /// `opinion` is `None` if the reviewer's answer was unusable. The sample then shows calls that nobody has judged.
    pub(super) fn take_second_review(&self, mut executed: Executed, opinion: Option<Opinion>) -> Step {
        match opinion {
            None => {
                let review = executed.review.get_or_insert_default();
                review.untrusted = review.untrusted.with(Judgement::Realistic);
                self.update_prompt(executed, None)
            }
            Some(Opinion { fault: None, kept, .. }) => self.update_prompt(executed, Some(&kept)),
            Some(Opinion { fault, .. }) => {
                executed.review.get_or_insert_default().fault = fault;
                self.ask_for_fix(executed)
            }
        }
    }

    /// Applies the reviewer's judgement of the reader's calls, adds some of the `kept` ones to the prompt, and
    /// decides whether the reader tries again. `kept` is `None` if the reviewer has not judged the calls.
    pub(super) fn update_prompt(&self, mut executed: Executed, kept: Option<&[usize]>) -> Step {
        let listed = std::mem::take(&mut executed.review.get_or_insert_default().listed);
        let marks_before: Vec<_> = executed.executions.iter().map(|call| call.mark).collect();

        attempt::drop_refused_calls(&mut executed, &listed, kept);
        rewrite::check_kept_calls(&mut executed);
        let is_judged = kept.is_some();
        attempt::set_final_marks(&mut executed, is_judged);

        if kept.is_some_and(|kept| attempt::refuses_generator(&executed, &listed, kept)) {
            return self.start_again_without_generator(executed);
        }
        let has_same_marks = executed.executions.iter().map(|call| call.mark).eq(marks_before);
        // The attempt has changed nothing, so the prompt needs no new draft.
        if listed.is_empty() && has_same_marks {
            return end_review(executed);
        }

        match draft(&executed, &self.assembler) {
            Some((prompt, plan)) if attempt::wants_another_attempt(&executed) => {
                self.show_prompt(executed, prompt, plan)
            }
            Some(_) => end_review(executed),
            None => end_review(self.rescue_sample(executed)),
        }
    }

    fn start_again_without_generator(&self, mut executed: Executed) -> Step {
        generated_calls::remove_generator(&mut executed, "the reviewer has dropped most of its calls");
        rewrite::propose_again(&mut executed);
        self.run_calls_with_search(executed, Additions::default())
    }

    /// Handles a function from which no sample can be built with its new marks. Returns a version with fewer marks
    /// from which a sample can be built, or else the record as it is.
    fn rescue_sample(&self, executed: Executed) -> Executed {
        for fallback in attempt::fallbacks(&executed) {
            if draft(&fallback, &self.assembler).is_some() {
                return Box::new(fallback);
            }
        }
        executed
    }
}

fn run_reader_calls(executed: Executed, batch: CallBatch) -> Step {
    let job = SandboxStep::Execute(batch.inputs(&executed, &executed.function), Extent::Affordable);
    run(executed, Phase::RunningReaderCalls(batch), job)
}
