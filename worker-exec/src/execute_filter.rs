//! Serves only the filter command `case2code execute`, which runs each function on its example inputs, and adds wide tests.
//!
//! There are no repairs and no review here. Runs and fleets use the stage in [`crate::fleet_stage`] instead.

use std::sync::Arc;

use queue::stage::{Stage, StageDecision, StageError};
use records::{ExecutedFunction, GeneratedInputs, reason::StageName};
use review::{Lacking, Widening};
use runtime::profile::Profile;
use sandbox::Executor;

/// The stage of the filter command.
pub struct ExecuteFilter {
    /// Has the sandboxes.
    pub executor: Arc<Executor>,
    /// The reference profile adds no wide tests.
    pub profile: Profile,
}

impl Stage for ExecuteFilter {
    type Input = GeneratedInputs;
    type Output = ExecutedFunction;

    const NAME: StageName = StageName::Execute;

    async fn process(&self, input: GeneratedInputs, _seed: u64) -> Result<StageDecision<ExecutedFunction>, StageError> {
        let mut executed = match self.executor.execute(&input, review::extent_for(&input)).await? {
            StageDecision::Pass(executed) if self.profile == Profile::Strict => executed,
            decision => return Ok(decision),
        };

        let mut widening = Widening::begin(&executed, Lacking::WideCallsAndContrasts);
        while let Some(step) = widening {
            let (inputs, extent) = step.job(&executed);
            let measured = self.executor.execute(&inputs, extent).await?.into_result().ok();
            widening = step.next(&mut executed, measured);
        }
        Ok(StageDecision::Pass(executed))
    }
}
