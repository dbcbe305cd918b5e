//! The stage that worker-exec runs in a fleet, and that `case2code run` runs in its own process.
//!
//! It hands each function to the review driver, which takes the review as far as it can go without a model. The stage
//! also runs single programs for `eval`, `solve` and `serve`.

use std::sync::Arc;

use assemble::AssembleSettings;
use queue::stage::{Stage, StageDecision, StageError};
use records::reason::StageName;
use review::{Event, Phase, Record};
use runtime::telemetry::Collectors;
use sandbox::Executor;

use crate::{
    messages::{ExecResult, ExecTask},
    metrics::CheckMetrics,
    review_driver::ReviewDriver,
};

/// The stage of worker-exec. It drives reviews, and runs the programs of evaluations.
pub struct ExecWorker {
    executor: Arc<Executor>,
    review_driver: ReviewDriver,
    metrics: CheckMetrics,
}

impl ExecWorker {
    /// Creates a stage that works in the sandboxes of `executor`.
    pub fn new(executor: &Arc<Executor>, sample_settings: AssembleSettings, metrics: CheckMetrics) -> Self {
        let review_driver = ReviewDriver::new(executor, sample_settings, metrics.clone());
        Self { executor: Arc::clone(executor), review_driver, metrics }
    }

    /// Returns the metrics of the sandboxes and of the reviews.
    pub fn collectors(&self) -> Collectors {
        let mut collectors = self.executor.metrics().collectors();
        collectors.extend(self.metrics.collectors());
        collectors
    }
}

impl Stage for ExecWorker {
    type Input = ExecTask;
    type Output = ExecResult;

    const NAME: StageName = StageName::Execute;
    const OUTCOMES: &[&str] = &["pass", "repair", "review"];

    async fn process(&self, task: ExecTask, seed: u64) -> Result<StageDecision<ExecResult>, StageError> {
        let driver = &self.review_driver;
        match task {
            ExecTask::Execute(inputs) => driver.drive(Record::Written(inputs), Event::Written, seed).await,
            ExecTask::Derived(derivation) => driver.drive(Record::Derived(derivation), Event::Written, seed).await,
            ExecTask::Check(reply) => {
                let record = Record::InReview(Box::new(reply.executed), Phase::Asked(reply.phase));
                driver.drive(record, Event::Answered(reply.answer), seed).await
            }
            ExecTask::Switches(reply) => driver.drive_switches(&reply, seed).await,
            ExecTask::Evaluate(request) => {
                let answer = self.executor.evaluate(&request).await?;
                Ok(StageDecision::Pass(ExecResult::Evaluated(Box::new(answer))))
            }
        }
    }

    fn concurrency(&self) -> usize {
        self.executor.concurrency()
    }

    fn outage(&self) -> Option<String> {
        self.executor.outage()
    }
}
