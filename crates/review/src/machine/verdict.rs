//! Step 2: asks the reviewer about a function and its calls. A function without a good verdict ends here.

use assemble::review::{failed_own_test, is_worth_reviewing, listing, useful_call_indices};
use inputs::search::Extent;
use records::{
    MessageBody, json_size,
    review::{Asked, Opinion, Question, Review},
};

use super::{Executed, Machine, ask, end_review, run};
use crate::{
    batch::CallBatch,
    calls, mend,
    step::{CandidateGenerator, Phase, SandboxStep, Step},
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

        ask(executed, Asked::Review, Question::Review(listing))
    }

    /// `opinion` is `None` if the reviewer's answer was unusable.
    pub(super) fn take_review(&self, mut executed: Executed, opinion: Option<Opinion>) -> Step {
        let Some(opinion) = opinion else {
            executed.lacks_verdict = true;
            return self.end_with_mutants(executed, Extent::Survivors);
        };

        let review = Review { fault: opinion.fault.clone(), masks_name: opinion.masks_name, ..Review::default() };
        executed.review = Some(Box::new(review));
        mend::store_proposed_fix(&mut executed, &opinion);
        // Only a fix can save a function that fails a test of its project.
        if opinion.fault.is_some() || failed_own_test(&executed, &self.assembler).is_some() {
            return self.end_with_mutants(executed, Extent::Fingerprint);
        }

        let additions = calls::apply_opinion(&mut executed, &opinion);
        executed.review.get_or_insert_default().proposed_rewrite = opinion.rewrite;
        self.run_generator(executed, additions, opinion.generator.map(CandidateGenerator::first))
    }

    /// Ends a function that gets no further calls from a reviewer. Its mutants still have to run, because
    /// `--skip-filters` may make a sample of it.
    pub(super) fn end_with_mutants(&self, executed: Executed, extent: Extent) -> Step {
        let batch = CallBatch::of_known(useful_call_indices(&executed, &self.assembler));
        if executed.mutants.is_some() || batch.known.is_empty() {
            return end_review(executed);
        }

        let job = SandboxStep::Execute(batch.inputs(&executed, &executed.function), extent);
        run(executed, Phase::RunningFinalMutants(batch), job)
    }
}

/// Stores the measurements of the mutants, and ends the review.
pub(super) fn take_final_mutants(mut executed: Executed, batch: &CallBatch, measured: Option<Executed>) -> Step {
    let Some(measured) = measured else { return end_unmeasured(executed) };
    let Some(finds) = batch.take_results(&mut executed, *measured) else { return end_unmeasured(executed) };

    calls::append_finds(&mut executed, finds);
    end_review(executed)
}

/// Ends the review of a function whose calls could not be run with the mutants.
pub(super) fn end_unmeasured(mut executed: Executed) -> Step {
    // An empty list says that no mutant could run. `None` would say that the run wants no mutants.
    if executed.mutants.is_none() {
        executed.mutants = Some(Vec::new());
    }
    end_review(executed)
}
