//! Step 1: runs the first inputs of a function, and sends them back for repair if they are no good.
//!
//! With `--derive`, a model writes the function together with its inputs, so that answer is read first. Otherwise
//! [`crate::writing`] has decided who writes the inputs.

use assemble::review::is_hopeless;
use inputs::search::Extent;
use records::{
    GeneratedInputs, ItemOutcome, Rejection, StageDecision, WriteMethod,
    derive::{Derivation, FailedAnswer, Seed},
    reason::{Reason, StageName},
};

use super::{Executed, Machine};
use crate::{
    derive, repair,
    step::{AfterWidening, ModelStep, Record, SandboxStep, Step},
};

impl Machine {
    pub(super) fn take_derivation(&self, derivation: Derivation) -> Step {
        match derive::inputs_of(&derivation, self.collect) {
            Ok(inputs) if inputs.examples.is_empty() => {
                Step::Ask(ModelStep::Repair(repair::request_for_missing_calls(inputs)))
            }
            Ok(inputs) => self.run_written_inputs(Box::new(inputs)),
            Err((reason, problem)) => derive_again_or_reject(derivation, reason, problem),
        }
    }

    pub(super) fn run_written_inputs(&self, inputs: Box<GeneratedInputs>) -> Step {
        Step::Run(Record::Written(inputs.clone()), first_job(inputs))
    }

    /// Asks for a repair if the inputs are no good, and otherwise goes on with the review.
    pub(super) fn take_first_execution(&self, inputs: &GeneratedInputs, decision: StageDecision<Executed>) -> Step {
        if let Some(request) = repair::request_for(inputs, &decision, &self.assembler) {
            return Step::Ask(ModelStep::Repair(Box::new(request)));
        }
        let executed = match decision {
            StageDecision::Pass(executed) => executed,
            StageDecision::Reject(rejection) => return Step::Done(ItemOutcome::Rejected(rejection)),
        };

        if inputs.wants_review { self.ask_for_review(executed) } else { self.widen(executed, AfterWidening::End) }
    }
}

/// Handles an answer without a usable function. The model has two tries.
fn derive_again_or_reject(derivation: Derivation, reason: Reason, problem: String) -> Step {
    let Derivation { seed, generation, .. } = derivation;

    let was_second_try = seed.failed.is_some();
    if was_second_try {
        let detail = format!("the model's answer: {problem}");
        let mut rejection = Rejection::of(&seed.function, reason, detail).with_tokens_of(&generation);
        rejection.stage = StageName::WriteInputs;
        return Step::Done(ItemOutcome::Rejected(Box::new(rejection)));
    }

    let failed = FailedAnswer { problem, tokens: [generation.prompt_tokens, generation.completion_tokens] };
    Step::Ask(ModelStep::Derive(Box::new(Seed { failed: Some(failed), ..seed })))
}

/// Returns the job that runs written inputs for the first time.
pub(super) fn first_job(inputs: Box<GeneratedInputs>) -> SandboxStep {
    let extent = if mutants_run_after_review(&inputs) { Extent::Calls } else { extent_for(&inputs) };
    SandboxStep::Execute(inputs, extent)
}

/// Decides whether the sandbox searches for further inputs when the written ones run. It does not if a review will
/// add inputs, or if the function will be rejected anyway.
pub fn extent_for(inputs: &GeneratedInputs) -> Extent {
    if mutants_run_after_review(inputs) || is_hopeless(&inputs.function, false) {
        Extent::Fingerprint
    } else {
        Extent::Full
    }
}

/// Whether a model has written the inputs, and a review follows. The mutants then run only once, after the review has
/// added its calls.
fn mutants_run_after_review(inputs: &GeneratedInputs) -> bool {
    inputs.wants_review && inputs.generation.method.write != WriteMethod::Builtin
}
