//! Runs the jobs for a function with switches.

use evaluate::{DEFAULT_TOLERANCE, comparison::Referee, oracle::fresh_calls, reward::Task, runner::ProgramRunner};
use python::switches::Switched;
use queue::stage::StageError;
use records::{
    Comparison, Draws, Sample, SandboxInfo,
    variants::{DrawnCalls, Effect, Variant},
};
use review::switched::{Jobs, SEEDS};
use runtime::random::Random;
use variants::{Progress, Varier, order};

use crate::failures::{known, stage_error};

/// The sandboxes, for one function.
pub struct SwitchJobs<'a> {
    pub runner: &'a ProgramRunner,
    pub id: &'a str,
    /// That of the run.
    pub seed: u64,
}

impl Jobs for SwitchJobs<'_> {
    type Error = StageError;

    fn sandbox(&self) -> SandboxInfo {
        self.runner.environment().sandbox.clone()
    }

    async fn draw(&self, code: &str, generator: &str) -> Result<Result<Draws, String>, StageError> {
        known(self.runner.draw(code, generator, SEEDS, true).await)
    }

    async fn survey(&self, switched: &Switched, calls: &DrawnCalls) -> Result<Result<Vec<Effect>, String>, StageError> {
        Varier::new(self.runner, self.id, switched, calls).survey().await.map_err(stage_error)
    }

    async fn vary(
        &self,
        switched: &Switched,
        calls: &DrawnCalls,
        count: Option<usize>,
    ) -> Result<Result<Vec<Variant>, String>, StageError> {
        let mut order = order::in_turns(switched, &(1..=u32::MAX), &mut Random::new(self.seed, self.id));
        if count.is_none() {
            order.sort_by_key(|setting| std::cmp::Reverse(switched.rules_on(*setting)));
        }
        let (varier, mut progress) = (Varier::new(self.runner, self.id, switched, calls), Progress::default());
        let variants = varier.make(&order, count.unwrap_or(1), self.seed, &mut progress).await.map_err(stage_error)?;
        if variants.is_empty() {
            let reasons =
                Vec::from_iter(progress.skipped.iter().map(|(skip, count)| format!("in {count}, {}", skip.describe())));
            return Ok(Err(format!("none of {} settings gives a variant: {}", progress.tried, reasons.join("; "))));
        }
        Ok(Ok(variants))
    }

    async fn compare(&self, sample: &Sample, answer: &str) -> Result<Comparison, StageError> {
        let fresh = known(fresh_calls(self.runner, sample, 0).await)?.calls;
        let (referee, task) =
            (Referee { runner: self.runner, float_tolerance: DEFAULT_TOLERANCE }, Task::of(sample, answer));
        Ok(referee.compare(&task, |_, _| true, async { Ok(Some(&fresh[..])) }).await.map_err(stage_error)?.1)
    }
}
