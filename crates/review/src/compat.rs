//! Handles the messages of older releases, which a worker may get in the middle of a review.

use assemble::{Assembler, review::draft};
use records::{
    Call, ExecutedFunction, Mark,
    review::{Additions, Asked, ReviewAnswer},
};

/// Infers what the model was asked, because the messages of 0.4.0 and older do not say it.
///
/// Returns `None` for an attempt at a function that now gives no prompt.
pub fn infer_question(executed: &ExecutedFunction, answer: &ReviewAnswer, assembler: &Assembler) -> Option<Asked> {
    let has_counterexample = executed.executions.iter().any(|call| call.mark == Some(Mark::Counterexample));

    let asked = match answer {
        ReviewAnswer::Review(_) => Asked::Review,
        // In those releases, the reviewer's calls were in the record already, so nothing is left to add.
        ReviewAnswer::Generator(_) => Asked::Generator(Additions::default()),
        ReviewAnswer::Attempt(_) => {
            let (_prompt, plan) = draft(executed, assembler)?;
            Asked::Attempt(Box::new(plan))
        }
        ReviewAnswer::Calls(_) if !has_counterexample => Asked::Finds,
        ReviewAnswer::Calls(_) | ReviewAnswer::Questions(_) => Asked::Evidence,
    };
    Some(asked)
}

/// Whether an older release has begun a fix. Such a release recorded no witnesses, which are the calls whose results
/// the fix changes. Today a fix without any is refused.
pub fn is_fix_of_older_release(witnesses: &[Call]) -> bool {
    witnesses.is_empty()
}
