//! `worker-exec --run`, which serves one run of the old fleet. Such a run has no plan, so the worker learns the
//! settings of the samples from the sink of that run.

use std::{sync::Arc, time::Duration};

use assemble::AssembleSettings;
use queue::{
    consume::Route,
    legacy::{settings_watch::SinkSettings, worker::SingleRunWorker},
    worker_process::WorkerProcess,
};
use runtime::error::Failure;
use sandbox::{ExecSettings, Executor};
use serde_json::json;

use crate::{fleet_stage::ExecWorker, metrics::CheckMetrics, review_machine::SampleSettings};

/// How long a record waits for the settings of the sink before it is requeued. A running sink is heard within this
/// time.
const SINK_TIMEOUT: Duration = Duration::from_secs(20);

/// Serves the run that `--run` names, until the process is stopped.
pub async fn serve(process: &WorkerProcess, settings: ExecSettings) -> Result<(), Failure> {
    let worker = SingleRunWorker::new(process);
    let executor = Arc::new(worker.start(|| Executor::start(&settings)).await?);

    let sink_settings = worker.sink_settings.clone();
    let sample_settings = SampleSettings::Elsewhere(Box::new(move || Box::pin(wait_for_sink(sink_settings.clone()))));
    let stage = Arc::new(ExecWorker::new(&executor, sample_settings, CheckMetrics::unregistered()?));
    process.register(stage.collectors())?;

    // These settings change the results, so they are compared with those of the run's other workers.
    let output_settings = vec![json!(settings.output), json!({ "python": executor.info().python })];
    let concurrency = executor.max_concurrency();
    let no_spending_limit = || None;
    let result = worker
        .consume((stage, output_settings), Route::EXECUTE, concurrency, process.stop.clone(), no_spending_limit)
        .await;

    executor.shutdown().await;
    result
}

/// Returns the settings of the samples, as the sink has last stated them.
async fn wait_for_sink(sink_settings: SinkSettings) -> Result<AssembleSettings, Failure> {
    let mut latest = sink_settings.subscribe();
    let _ = tokio::time::timeout(SINK_TIMEOUT, latest.wait_for(Option::is_some)).await;

    let Some(stated) = latest.borrow().clone() else {
        return Err(Failure::Unavailable("reviews need the settings of the sink, which has not started".into()));
    };
    Ok(AssembleSettings::from_identity(&stated)?)
}
