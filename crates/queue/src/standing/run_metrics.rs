//! A standing worker counts the work of each run under that run's name.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
    time::Duration,
};

use prometheus::Registry;
use runtime::telemetry::Telemetry;

use crate::consume::StageMetrics;

/// The metrics of a run are served for this long after its end, so that Prometheus gets their last values.
const LINGER: Duration = Duration::from_secs(120);

/// The metrics that all parts of a run share. They are served until this is dropped.
pub(super) struct RunMetrics<M> {
    /// The metrics that every stage has.
    pub stage: StageMetrics,
    /// The metrics that only this kind of worker has.
    pub program_specific: M,
    _registry: Arc<Registry>,
}

impl<M> RunMetrics<M> {
    /// Keeps the metrics alive for [`LINGER`].
    pub async fn linger(self: Arc<Self>) {
        tokio::time::sleep(LINGER).await;
    }
}

/// Finds the metrics of a run by its name, for as long as something else keeps them alive.
pub(super) struct MetricsByRun<'a, M> {
    telemetry: &'a Telemetry,
    program: &'a str,
    runs: BTreeMap<String, Weak<RunMetrics<M>>>,
}

impl<'a, M> MetricsByRun<'a, M> {
    pub fn new(telemetry: &'a Telemetry, program: &'a str) -> Self {
        Self { telemetry, program, runs: BTreeMap::new() }
    }

    /// Returns the metrics of a run. If it has none yet, they are created, and `register` creates those of the program.
    pub fn get_or_create(
        &mut self,
        run: &str,
        register: impl FnOnce(&Registry) -> prometheus::Result<M>,
    ) -> prometheus::Result<Arc<RunMetrics<M>>> {
        if let Some(metrics) = self.runs.get(run).and_then(Weak::upgrade) {
            return Ok(metrics);
        }

        let registry = self.telemetry.add_run(self.program, run)?;
        let stage = StageMetrics::register(&registry)?;
        let metrics = Arc::new(RunMetrics { stage, program_specific: register(&registry)?, _registry: registry });

        self.runs.retain(|_, metrics| metrics.strong_count() > 0);
        self.runs.insert(run.to_owned(), Arc::downgrade(&metrics));
        Ok(metrics)
    }
}
