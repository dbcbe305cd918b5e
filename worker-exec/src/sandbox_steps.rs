//! Carries out one step of a review in the sandboxes, and returns its result as the event for the review's machine.

use std::sync::Arc;

use queue::stage::StageError;
use records::{Comparison, Example, Sample, Unknown};
use review::{Event, SandboxStep};
use reward::{
    DEFAULT_TOLERANCE, Task,
    comparison::Referee,
    oracle::fresh_calls_within,
    runner::{NotRun, ProgramRunner},
};
use runtime::error::Failure;
use sandbox::Executor;

/// Runs the steps that need a sandbox.
pub(crate) struct SandboxStepRunner {
    executor: Arc<Executor>,
    /// Runs generators and the answers of models, in the sandboxes of the same executor.
    program_runner: ProgramRunner,
}

impl SandboxStepRunner {
    pub fn new(executor: &Arc<Executor>) -> Self {
        Self { executor: Arc::clone(executor), program_runner: ProgramRunner::local(Arc::clone(executor)) }
    }

    pub fn program_runner(&self) -> &ProgramRunner {
        &self.program_runner
    }

    pub async fn run(&self, step: SandboxStep) -> Result<Event, StageError> {
        match step {
            SandboxStep::Execute(inputs, extent) => {
                let decision = self.executor.execute(&inputs, extent).await?;
                Ok(Event::Executed(decision.map(Box::new)))
            }
            SandboxStep::Draw { code, generator, seeds } => {
                let checks_stability = true;
                let drawn = self.program_runner.draw(&code, &generator, seeds, checks_stability).await;
                Ok(Event::Drawn(require_result(drawn)?))
            }
            SandboxStep::Fresh(sample) => {
                let seed = 0;
                let fresh = fresh_calls_within(&self.program_runner, &sample, seed, Some(&self.executor)).await;
                Ok(Event::Fresh(require_result(fresh)?.calls))
            }
            SandboxStep::Compare { sample, answer, fresh } => {
                Ok(Event::Compared(self.compare(&sample, &answer, &fresh).await?))
            }
            SandboxStep::CheckQuestions(questions) => {
                Ok(Event::Checked(require_result(self.referee().check_questions(&questions).await)?))
            }
            SandboxStep::Score(samples) => Ok(Event::Scored(self.first_mismatch(&samples).await?)),
        }
    }

    /// Compares a model's answer with the function of a sample, on the sample's examples and on further calls.
    async fn compare(&self, sample: &Sample, answer: &str, fresh_calls: &[Example]) -> Result<Comparison, StageError> {
        let task = Task::of(sample, answer);
        let can_be_scored = task.check().is_ok();
        if !can_be_scored {
            return Ok(Comparison::Unknown(Unknown::TooFewInputs { compared: 0 }));
        }

        // The closure decides whether to run the fresh calls too. It always says yes, because they exist already.
        let compared =
            self.referee().compare(&task, |_reward, _difference| true, async { Ok(Some(fresh_calls)) }).await;
        let (_reward, comparison) = compared.map_err(to_stage_error)?;
        Ok(comparison)
    }

    /// Runs each sample's reference answer on its examples. Returns where the first of these answers fails, if any
    /// does.
    async fn first_mismatch(&self, samples: &[Sample]) -> Result<Option<String>, StageError> {
        for sample in samples {
            if let Some(mismatch) = require_result(self.referee().mismatch(sample).await)? {
                tracing::warn!(id = sample.id, mismatch, "a sample's own answer fails its examples, so it is rejected");
                return Ok(Some(mismatch));
            }
        }
        Ok(None)
    }

    fn referee(&self) -> Referee<'_> {
        Referee { runner: &self.program_runner, float_tolerance: DEFAULT_TOLERANCE }
    }
}

/// Converts a failure for the queue. If a service is unavailable, the queued record waits. Other failures cost the
/// record an attempt.
pub(crate) fn to_stage_error(failure: Failure) -> StageError {
    match failure {
        Failure::Unavailable(reason) => StageError::Unavailable(reason),
        other => StageError::Failed(other.to_string()),
    }
}

/// Unpacks a result in which `None` means that the sandboxes have failed on this program alone. That counts as a failed
/// attempt, so that the review does not blame the model for it.
fn require_result<T>(result: Result<Option<T>, Failure>) -> Result<T, StageError> {
    match result {
        Ok(Some(value)) => Ok(value),
        Ok(None) => Err(StageError::Failed(NotRun::SandboxFailed.to_string())),
        Err(failure) => Err(to_stage_error(failure)),
    }
}
