//! The part of a run's plan for worker-exec, and how a standing worker follows it.

use std::sync::Arc;

use assemble::AssembleSettings;
use prometheus::Registry;
use queue::{
    consume::Route,
    standing::{Follower, Resources, WorkOrder},
};
use records::RecordType;
use runtime::{error::Failure, manifest::minor_version};
use sandbox::{ExecSettings, Executor, settings::ExecOutput};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{metrics::CheckMetrics, samples::SampleSettings, task::ExecWorker};

/// All that changes the results of worker-exec. It cannot name a sandbox, an image or an interpreter.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExecutionPlan {
    /// The minor version of Python, such as `3.11`. `None` until a worker has offered one. 0.8.0 has stored the exact one.
    python: Option<String>,
    /// The exact version with which the run began. Each sample names its own.
    #[serde(default)]
    first_python: Option<String>,
    #[serde(flatten)]
    output: ExecOutput,
    samples: AssembleSettings,
}

impl ExecutionPlan {
    /// The plan of a run with these settings.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong setting.
    pub fn draft(exec: &ExecSettings, samples: &AssembleSettings) -> Result<Self, Failure> {
        exec.check()?;
        Ok(Self { python: None, first_python: None, output: exec.output.clone(), samples: samples.portable()? })
    }

    /// The exact version of Python with which the run began, once it is known.
    pub fn python(&self) -> Option<&str> {
        self.first_python.as_deref().or(self.python.as_deref())
    }

    /// Takes this exact version, unless the plan has one.
    pub fn adopt_python(&mut self, version: Option<&str>) {
        self.first_python = self.python().or(version).map(str::to_owned);
        self.python = self.first_python.as_deref().map(|version| minor_version(version).to_owned());
    }

    /// Why a worker with these settings and this Python cannot follow the plan.
    fn objection(&self, own: &ExecOutput, python: &str) -> Option<String> {
        if let Some(wanted) = self.python().map(minor_version).filter(|wanted| *wanted != minor_version(python)) {
            return Some(format!("it has Python {python}, but the run needs {wanted}"));
        }
        if self.output.timeout > own.timeout {
            return Some(format!("it allows --timeout {}, but the run needs {}", own.timeout, self.output.timeout));
        }
        if self.output.memory_limit > own.memory_limit {
            return Some(format!(
                "it allows --memory-limit {}, but the run needs {}",
                own.memory_limit, self.output.memory_limit
            ));
        }
        let missing = self.output.imports.iter().find(|module| !own.imports.contains(module))?;
        Some(format!("its --imports lack {missing}, which the run needs"))
    }
}

/// The resources of a standing worker-exec. The limits of its settings are the highest that it allows.
pub(crate) struct Sandboxes {
    pub executor: Arc<Executor>,
    pub settings: ExecSettings,
}

impl Resources for Sandboxes {
    type Stage = ExecWorker;
    type Metrics = CheckMetrics;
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
        job: &WorkOrder<'_>,
        metrics: &CheckMetrics,
        (): &(),
    ) -> Result<Follower<ExecWorker>, Failure> {
        let plan = match &job.run.plan {
            Some(plan) => ExecutionPlan::deserialize(&plan.execution)?,
            None => ExecutionPlan::draft(&self.settings, &AssembleSettings::default())?,
        };
        let python = self.executor.info().python;
        if let Some(objection) = plan.objection(&self.settings.output, &python) {
            return Err(Failure::Usage(objection));
        }
        let settings = ExecSettings { output: plan.output, ..self.settings.clone() }.under(plan.samples.profile);
        settings.check()?;
        let executor = Arc::new(self.executor.narrowed(&settings));
        // A plan must not name a file of this machine.
        let samples = SampleSettings::Own(Box::new(AssembleSettings { wording: None, ..plan.samples }));
        let stage = Arc::new(ExecWorker::new(&executor, samples, metrics.clone()));
        Ok(Follower { stage, route: Route::EXECUTE, concurrency: executor.max_concurrency(), offer: json!(python) })
    }
}
