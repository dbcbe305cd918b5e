//! Step 6: checks the calls for deductions and abductions, tries the writer's fix of a bug, and scores the answers of
//! the finished samples.
//!
//! To try a fix, the original and the fix run on the same calls. If the results differ in an acceptable way, the mended
//! function gets a review of its own, and then arrives here too. A function is mended only once.

use assemble::{Task, questions};
use inputs::search::Extent;
use records::{Execution, GeneratedInputs, ItemOutcome, reason::Reason};

use super::{Executed, Machine, run, written_inputs::first_job};
use crate::{
    fix_results, mend, proof,
    step::{Phase, SandboxStep, Step},
};

impl Machine {
    /// Takes every function whose earlier steps have ended without a rejection.
    pub(super) fn conclude(&self, mut executed: Executed) -> Step {
        // `is_mendable` is needed only in messages between the workers, and must not be in a stored outcome.
        executed.function.is_mendable = false;

        // An original is checked too, because it takes the place of a mended function that turns out to be a duplicate.
        let Some((questions, indices)) = questions::to_check(&executed, &self.assembler) else {
            return self.settle_fix(executed);
        };
        let calls = questions.calls.iter().map(|(task, _)| *task).zip(indices).collect();
        run(executed, Phase::CheckingQuestions(calls), SandboxStep::CheckQuestions(Box::new(questions)))
    }

    pub(super) fn take_checks(&self, mut executed: Executed, calls: &[(Task, usize)], results: &[bool]) -> Step {
        for (&(task, index), &has_passed) in calls.iter().zip(results) {
            questions::store_check(&mut executed.executions[index].questions, task, has_passed);
        }
        self.settle_fix(executed)
    }

    /// Tries a proposed fix, or chooses between a mended function and its original.
    fn settle_fix(&self, mut executed: Executed) -> Step {
        let is_mended = executed.original.is_some();
        if is_mended {
            *executed = mend::mended_or_original(*executed, &self.assembler);
            return self.score_own_answers(executed);
        }

        let proposed_fix = executed.review.as_mut().and_then(|review| review.proposed_mending.take());
        let Some(proposed_fix) = proposed_fix else { return self.score_own_answers(executed) };

        match mend::inputs_for_fix(&executed, &proposed_fix, self.collect) {
            Ok(fix_inputs) => run_original_on_fix_calls(executed, fix_inputs),
            Err(problem) => {
                executed.review.get_or_insert_default().refused_mending = Some(problem);
                self.score_own_answers(executed)
            }
        }
    }

    /// Compares the results of a fix with those of the original, and begins the review of an acceptable fix. `fix`
    /// holds the executed fix, or an error message if the fix could not run.
    pub(super) fn take_fix(
        &self,
        mut original: Executed,
        original_results: &[Execution],
        fix: Result<Executed, String>,
    ) -> Step {
        let mut mended = match fix {
            Ok(mended) => mended,
            Err(problem) => return refuse_fix(original, problem),
        };

        let review = original.review.get_or_insert_default();
        let bug_description = review.fault.as_ref().map_or("", |fault| &fault.sentence);
        match fix_results::changed_calls(original_results, &mended, bug_description) {
            Ok(changed_calls) => review.witnesses = changed_calls,
            Err(problem) => return refuse_fix(original, problem),
        }

        mended.original = Some(original);
        self.ask_for_review(mended)
    }

    /// The answer of a finished sample must pass that sample's own examples.
    fn score_own_answers(&self, executed: Executed) -> Step {
        let samples = proof::samples_to_score(&executed, &self.assembler);
        if samples.is_empty() {
            return Step::Done(ItemOutcome::Executed(executed));
        }
        run(executed, Phase::ScoringOwnAnswers, SandboxStep::Score(samples))
    }

    /// Records where a sample's own answer has failed, if it has. If the answer of a mended function has failed, its original
    /// takes its place.
    pub(super) fn take_score(&self, mut executed: Executed, mismatch: Option<String>) -> Step {
        let is_mended = executed.original.is_some();
        if is_mended && let Some(mismatch) = &mismatch {
            let original = executed.unmended(format!("{}: {mismatch}", Reason::AnswerMismatch));
            return self.score_own_answers(Box::new(original));
        }

        executed.mismatch = mismatch;
        Step::Done(ItemOutcome::Executed(executed))
    }
}

fn run_original_on_fix_calls(original: Executed, fix_inputs: Box<GeneratedInputs>) -> Step {
    let original_inputs = GeneratedInputs { function: original.function.clone(), ..*fix_inputs.clone() };
    let job = SandboxStep::Execute(Box::new(original_inputs), Extent::Calls);
    run(original, Phase::RunningOriginalOnFixCalls(fix_inputs), job)
}

/// Runs the fix, now that the original has run on the same calls.
pub(super) fn take_original_on_fix_calls(
    mut original: Executed,
    fix_inputs: Box<GeneratedInputs>,
    measured: Option<Executed>,
) -> Step {
    if let Some(measured) = measured {
        return run(original, Phase::RunningFix(measured.executions), first_job(fix_inputs));
    }

    let review = original.review.get_or_insert_default();
    // The job has failed. Without witnesses, there are no calls to leave out in a second try.
    if review.witnesses.is_empty() {
        return refuse_fix(original, "its calls cannot be built from their source".into());
    }

    // One call that cannot be built spoils the whole job. So the fix is proposed again, without the calls that the
    // writer has named as witnesses of the bug. `Machine::next` passes the record to `conclude`, which tries it.
    review.witnesses.clear();
    review.proposed_mending = Some(fix_inputs.function.program());
    Step::Done(ItemOutcome::Executed(original))
}

fn refuse_fix(mut original: Executed, problem: String) -> Step {
    original.review.get_or_insert_default().refused_mending = Some(problem);
    Step::Done(ItemOutcome::Executed(original))
}
