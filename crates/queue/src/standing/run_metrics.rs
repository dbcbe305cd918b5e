//! A standing worker counts the work of each run under that run's name.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
    time::Duration,
};

use prometheus::Registry;
use runtime::telemetry::Telemetry;

use crate::consume::StageMetrics;

/// The counts of a run stay for so long after its end, so that Prometheus gets the last ones.
const LINGER: Duration = Duration::from_secs(120);

/// The metrics that all parts of a run share. They are served until this is dropped.
pub(super) struct RunMetrics<M> {
    pub stage: StageMetrics,
    /// Those that only this kind of worker has.
    pub own: M,
    _registry: Arc<Registry>,
}

impl<M> RunMetrics<M> {
    pub async fn linger(self: Arc<Self>) {
        tokio::time::sleep(LINGER).await;
    }
}

pub(super) struct MetricsByRun<'a, M> {
    telemetry: &'a Telemetry,
    program: &'a str,
    runs: BTreeMap<String, Weak<RunMetrics<M>>>,
}

impl<'a, M> MetricsByRun<'a, M> {
    pub fn new(telemetry: &'a Telemetry, program: &'a str) -> Self {
        Self { telemetry, program, runs: BTreeMap::new() }
    }

    /// Calls `register` if the run has no metrics yet.
    pub fn get(
        &mut self,
        run: &str,
        register: impl FnOnce(&Registry) -> prometheus::Result<M>,
    ) -> prometheus::Result<Arc<RunMetrics<M>>> {
        if let Some(metrics) = self.runs.get(run).and_then(Weak::upgrade) {
            return Ok(metrics);
        }
        let registry = self.telemetry.add_run(self.program, run)?;
        let stage = StageMetrics::register(&registry)?;
        let metrics = Arc::new(RunMetrics { stage, own: register(&registry)?, _registry: registry });
        self.runs.retain(|_, metrics| metrics.strong_count() > 0);
        self.runs.insert(run.to_owned(), Arc::downgrade(&metrics));
        Ok(metrics)
    }
}
