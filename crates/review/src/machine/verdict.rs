//! Step 2: asks the reviewer about a function and its calls. A function with a fault ends here, after the writer has had
//! the chance to fix a bug.

use assemble::review::{failed_own_test, is_worth_reviewing, listing, useful_call_indices};
use inputs::search::Extent;
use records::{
    MessageBody, json_size,
    reason::Reason,
    review::{Asked, Fix, Judgement, Judgements, Opinion, Question, Review},
};

use super::{Executed, Machine, ask, end_review, run};
use crate::{
    batch::CallBatch,
    calls, mend,
    step::{AfterWidening, Phase, SandboxStep, Step},
};

/// A larger record is not reviewed. With a rewrite and further calls, it might not fit into a message.
const MAX_RECORD_BYTES: usize = json_size::MAX_BYTES / 4;

impl Machine {
    /// Asks for a review, unless the filters reject the function in any case, or the reviewer cannot be shown it.
    pub(super) fn ask_for_review(&self, mut executed: Executed) -> Step {
        executed.function.is_mendable &= self.assembler.mends();
        if !is_worth_reviewing(&executed, &self.assembler) {
            return self.end_with_mutants(executed, Extent::Fingerprint);
        }

        let is_small_enough = executed.to_json().is_ok_and(|json| json.len() <= MAX_RECORD_BYTES);
        let listing = listing(&executed, |_| true, &self.assembler);
        if !is_small_enough || listing.calls.is_empty() || listing.program.is_empty() {
            return self.end_with_mutants(executed, Extent::Survivors);
        }

        // A derived function keeps its name.
        let is_derived = executed.function.lineage.is_some();
        let judgements = if is_derived { Judgements::OF_REVIEW } else { Judgements::OF_REVIEW.with(Judgement::Name) };
        ask(executed, Asked::Review, Question::Judge { listing, judgements })
    }

    /// `opinion` is `None` if the reviewer's answer was unusable.
    pub(super) fn take_review(&self, mut executed: Executed, opinion: Option<Opinion>) -> Step {
        let Some(Opinion { untrusted, fault, kept, masks_name }) = opinion else {
            executed.lacks_verdict = true;
            return self.end_with_mutants(executed, Extent::Survivors);
        };

        let has_fault = fault.is_some();
        executed.review = Some(Box::new(Review { untrusted, fault, masks_name, ..Review::default() }));
        // Only a fix can save a function that fails a test of its project.
        if has_fault || failed_own_test(&executed, &self.assembler).is_some() {
            return self.ask_for_fix(executed);
        }

        calls::drop_where(&mut executed, |index, call| !kept.contains(&index) || !calls::has_intended_outcome(call));
        self.ask_for_further_calls(executed)
    }

    /// Takes a function that is rejected as it is. If it has a bug that may be fixed, the writer is asked for the fix.
    pub(super) fn ask_for_fix(&self, executed: Executed) -> Step {
        let review = executed.review.as_deref().cloned().unwrap_or_default();
        let bug = review.fault.filter(|fault| fault.reason == Reason::Buggy && executed.function.may_be_mended());
        let Some(bug) = bug else { return self.take_fix_proposal(executed, None) };

        // If the reader's calls have shown the bug, the writer sees these.
        let is_evidence = |index| review.listed.is_empty() || review.listed.contains(&index);
        let listing = listing(&executed, is_evidence, &self.assembler);
        ask(executed, Asked::Fix, Question::Fix { listing, bug: bug.sentence })
    }

    /// Stores the fix, which is tried after the original's last step, and ends the original.
    pub(super) fn take_fix_proposal(&self, mut executed: Executed, fix: Option<Fix>) -> Step {
        if let Some(fix) = fix {
            mend::store_proposed_fix(&mut executed, fix);
        }

        // A user may keep the function in spite of its fault, and then gets it without the reader's calls.
        let has_prompt = executed.review.as_ref().is_some_and(|review| !review.shown.is_empty());
        if has_prompt {
            self.update_prompt(executed, None)
        } else {
            self.end_with_mutants(executed, Extent::Fingerprint)
        }
    }

    /// Ends a function that gets no further calls from a model. Its mutants still have to run, because
    /// `--skip-filters` may make a sample of it.
    pub(super) fn end_with_mutants(&self, executed: Executed, extent: Extent) -> Step {
        let batch = CallBatch::of_known(useful_call_indices(&executed, &self.assembler));
        if executed.mutants.is_some() || batch.known.is_empty() {
            return self.widen(executed, AfterWidening::End);
        }

        let job = SandboxStep::Execute(batch.inputs(&executed, &executed.function), extent);
        run(executed, Phase::RunningFinalMutants(batch), job)
    }

    /// Stores the measurements of the mutants, and ends the review.
    pub(super) fn take_final_mutants(
        &self,
        mut executed: Executed,
        batch: &CallBatch,
        measured: Option<Executed>,
    ) -> Step {
        let Some(measured) = measured else { return end_unmeasured(executed) };
        let Some(finds) = batch.take_results(&mut executed, *measured) else { return end_unmeasured(executed) };

        calls::append_finds(&mut executed, finds);
        self.widen(executed, AfterWidening::End)
    }
}

/// Ends the review of a function whose calls could not be run with the mutants.
pub(super) fn end_unmeasured(mut executed: Executed) -> Step {
    // An empty list says that no mutant could run. `None` would say that the run wants no mutants.
    if executed.mutants.is_none() {
        executed.mutants = Some(Vec::new());
    }
    end_review(executed)
}
