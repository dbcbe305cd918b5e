//! Takes the messages of 0.4.0 and older, which do not say in which phase their review is.

use assemble::{Assembler, review};
use records::{
    ExecutedFunction, Mark,
    review::{Additions, Asked, ReviewAnswer},
};

/// The phase that such a message is in. `None` if its record has no prompt to attempt.
pub fn phase_of(executed: &ExecutedFunction, answer: &ReviewAnswer, assembler: &Assembler) -> Option<Asked> {
    let has_counterexample = executed.executions.iter().any(|it| it.mark == Some(Mark::Counterexample));
    Some(match answer {
        ReviewAnswer::Review(_) => Asked::Review,
        // The reviewer's calls are in the table already.
        ReviewAnswer::Generator(_) => Asked::Generator(Additions::default()),
        ReviewAnswer::Attempt(_) => Asked::Attempt(Box::new(review::draft(executed, assembler)?.1)),
        ReviewAnswer::Calls(_) if !has_counterexample => Asked::Finds,
        ReviewAnswer::Calls(_) | ReviewAnswer::Questions(_) => Asked::Evidence,
    })
}
