//! `worker-exec --run`: serves one run of `submit`. The settings of the samples come from its sink.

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

use crate::{metrics::CheckMetrics, samples::SampleSettings, task::ExecWorker};

/// A running sink is heard within this time. After it, the record is requeued.
const MAX_WAIT: Duration = Duration::from_secs(20);

pub async fn serve(process: &WorkerProcess, settings: ExecSettings) -> Result<(), Failure> {
    let worker = SingleRunWorker::new(process);
    let executor = Arc::new(worker.start(|| Executor::start(&settings)).await?);
    let sink = worker.sink_settings.clone();
    let samples = SampleSettings::Elsewhere(Box::new(move || Box::pin(stated_by(sink.clone()))));
    let stage = Arc::new(ExecWorker::new(&executor, samples, CheckMetrics::unregistered()?));
    process.register(stage.collectors())?;
    let identity = vec![json!(settings.output), json!({ "python": executor.info().python })];
    let worked = worker
        .consume((stage, identity), Route::EXECUTE, executor.max_concurrency(), process.stop.clone(), || None)
        .await;
    executor.shutdown().await;
    worked
}

async fn stated_by(sink: SinkSettings) -> Result<AssembleSettings, Failure> {
    let mut latest = sink.subscribe();
    let _ = tokio::time::timeout(MAX_WAIT, latest.wait_for(Option::is_some)).await;
    let stated = latest.borrow().clone();
    let missing = || Failure::Unavailable("reviews need the settings of the sink, which has not started".into());
    Ok(AssembleSettings::from_identity(&stated.ok_or_else(missing)?)?)
}
