//! Makes worker-exec a standing worker. For each run, it checks that its sandboxes can follow the run's plan, and
//! builds the fleet's stage with the settings of that plan.

use std::sync::Arc;

use assemble::AssembleSettings;
use prometheus::Registry;
use queue::{
    consume::Route,
    standing::{Follower, Resources, WorkOrder},
};
use records::RecordType;
use runtime::error::Failure;
use sandbox::{ExecSettings, Executor};
use serde::Deserialize;
use serde_json::json;

use crate::{fleet_stage::ExecWorker, metrics::CheckMetrics, plan::ExecutionPlan};

/// The resources of a standing worker-exec.
pub(crate) struct WorkerSandboxes {
    pub executor: Arc<Executor>,
    /// The settings of the worker. Their limits are the highest that a plan may ask for.
    pub settings: ExecSettings,
}

impl Resources for WorkerSandboxes {
    type Stage = ExecWorker;
    type Metrics = CheckMetrics;
    /// Running code costs no money, so there is nothing to account for.
    type Account = ();

    const PROGRAM: &str = "worker-exec";
    const REPORT: RecordType = RecordType::ExecReport;
    const ANSWERS_REQUESTS: bool = true;

    fn run_metrics(&self, registry: &Registry) -> prometheus::Result<CheckMetrics> {
        let metrics = CheckMetrics::unregistered()?;
        runtime::telemetry::register(registry, metrics.collectors())?;
        Ok(metrics)
    }

    async fn follow(
        &self,
        order: &WorkOrder<'_>,
        metrics: &CheckMetrics,
        _account: &(),
    ) -> Result<Follower<ExecWorker>, Failure> {
        let plan = match &order.run.plan {
            Some(plan) => ExecutionPlan::deserialize(&plan.execution)?,
            // `eval`, `solve` and `serve` have no plan. Their programs run with the limits of the worker.
            None => ExecutionPlan::draft(&self.settings, &AssembleSettings::default())?,
        };

        let python = self.executor.info().python;
        if let Some(objection) = plan.objection(&self.settings.output, &python) {
            return Err(Failure::Usage(objection));
        }

        let run_settings = ExecSettings { output: plan.output, ..self.settings.clone() }.under(plan.samples.profile);
        run_settings.check()?;
        let executor = Arc::new(self.executor.narrowed(&run_settings));

        // `wording` is the path of a file. It is removed, because a plan must not name a file of this machine.
        let sample_settings = AssembleSettings { wording: None, ..plan.samples };
        let stage = Arc::new(ExecWorker::new(&executor, sample_settings, metrics.clone()));

        Ok(Follower { stage, route: Route::EXECUTE, concurrency: executor.max_concurrency(), offer: json!(python) })
    }
}
