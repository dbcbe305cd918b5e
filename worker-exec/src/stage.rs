//! The filter `execute`. It runs a function on its example inputs, without repairs and reviews.

use std::sync::Arc;

use queue::stage::{Stage, StageDecision, StageError};
use records::{ExecutedFunction, GeneratedInputs, reason::StageName};
use sandbox::Executor;

/// Executes functions in these sandboxes.
pub struct Execute(pub Arc<Executor>);

impl Stage for Execute {
    type Input = GeneratedInputs;
    type Output = ExecutedFunction;

    const NAME: StageName = StageName::Execute;

    async fn process(&self, input: GeneratedInputs, _seed: u64) -> Result<StageDecision<ExecutedFunction>, StageError> {
        self.0.execute(&input, review::extent_for(&input)).await
    }
}
