//! Serves only the filter command `case2code execute`, which runs each function once on its example inputs.
//!
//! There are no repairs and no review here. Runs and fleets use the stage in [`crate::fleet_stage`] instead.

use std::sync::Arc;

use queue::stage::{Stage, StageDecision, StageError};
use records::{ExecutedFunction, GeneratedInputs, reason::StageName};
use sandbox::Executor;

/// The stage of the filter command. It executes functions in the sandboxes of this executor.
pub struct ExecuteFilter(pub Arc<Executor>);

impl Stage for ExecuteFilter {
    type Input = GeneratedInputs;
    type Output = ExecutedFunction;

    const NAME: StageName = StageName::Execute;

    async fn process(&self, input: GeneratedInputs, _seed: u64) -> Result<StageDecision<ExecutedFunction>, StageError> {
        let Self(executor) = self;
        executor.execute(&input, review::extent_for(&input)).await
    }
}
