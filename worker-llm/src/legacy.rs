//! `worker-llm --run`: serves one run of `submit`, with its own settings and budget.

use std::sync::Arc;

use llm::budget::Usage;
use queue::{
    consume::Route,
    legacy::{once::OncePerRun, worker::SingleRunWorker},
    rabbitmq::BrokerSettings,
    worker_process::WorkerProcess,
};
use runtime::error::Failure;
use serde_json::json;

use crate::{
    metrics::Metrics,
    role::Role,
    servers::SharedServers,
    settings::WriterSettings,
    task::{LlmWorker, SharedTest},
    writer::Writer,
};

/// Takes the tasks of `run` until the process is stopped or its budget is used up.
pub async fn serve(
    process: &WorkerProcess,
    run: &BrokerSettings,
    mut settings: WriterSettings,
    metrics: Metrics,
) -> Result<(), Failure> {
    let worker = SingleRunWorker::new(process);
    let budget = settings.budget(Usage::default())?;
    let servers = SharedServers::start(&mut settings, &metrics.client)?;
    let writer = worker.start(|| Writer::start_in_fleet(&settings, &servers, budget.clone(), metrics.clone())).await?;

    let mut identity = vec![settings.identity(), writer.identity()];
    if let Some(role) = settings.only_role {
        identity.push(json!({ "role": role.name() }));
    }

    let stage = Arc::new(LlmWorker::sharing(writer, test_once_per_run(run)?));
    let route = settings.only_role.map_or(Route::WRITE_INPUTS, Role::route);
    worker.consume((stage, identity), route, settings.concurrency(), budget.stops(&process.stop), || budget.why()).await
}

/// Lets the workers of `run` share the test of `--review auto` through the broker, so that only one of them takes it.
fn test_once_per_run(run: &BrokerSettings) -> Result<SharedTest, Failure> {
    let results = Arc::new(OncePerRun::new(run)?);
    Ok(Box::new(move |test_identity, test| {
        let results = Arc::clone(&results);
        Box::pin(async move { results.get_or_compute(&test_identity, test).await })
    }))
}
