//! What the machine takes and returns.

use records::{
    Comparison, ItemOutcome, Sample,
    review::Fault,
    variants::{Draft, SwitchRequest, Variant},
};

use crate::{check::Checked, switches::Switched};

/// What follows an answer of the model, once its jobs have run.
#[derive(Debug)]
pub enum Next {
    /// Another question.
    Ask(Box<SwitchRequest>),
    /// The outcome for the sink.
    Done(ItemOutcome),
}

/// What to do next.
pub enum SwitchStep {
    /// Leave this worker.
    Leave(Next),
    /// Run the job, and go on with its result in this phase.
    Run(Box<SwitchPhase>, Box<VariantJob>),
}

/// What a function waits for, and what is needed to go on.
pub enum SwitchPhase {
    /// The check of the model's answer.
    Written(Switched),
    /// The check of its first answer, because the repaired one has this problem.
    FallingBack(Switched, String),
    /// The check of the reviewer's generator. The review has this fault besides.
    NewGenerator(Draft, Option<Fault>),
    /// The check of the function with which the reviewer has mended this fault.
    Mending(Switched, Draft, Fault),
    /// The variant for the blind reader, a model that sees only the prompt.
    Choosing(Draft),
    /// The comparison of the blind reader's answer with the function of this sample.
    Comparing(Draft, Box<Sample>),
    /// All variants.
    Finishing(Draft),
}

/// Work for a sandbox.
pub enum VariantJob {
    /// Look for the faults of a function with this generator.
    Check(Switched, String),
    /// With this generator, make up to this many variants. With `None`, make the one with most rules.
    Make(Switched, String, Option<usize>),
    /// Compare an answer with the function of a sample.
    Compare(Box<Sample>, String),
}

/// The result of the [`VariantJob`] of the same name. Each error says what is wrong with the function.
pub enum VariantJobResult {
    Checked(Result<Checked, String>),
    Made(Result<Vec<Variant>, String>),
    Compared(Comparison),
}
