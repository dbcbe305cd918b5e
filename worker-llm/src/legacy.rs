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
    identity.extend(settings.only_role.map(|role| json!({ "role": role.name() })));
    let results = Arc::new(OncePerRun::new(run)?);
    let shared_test: SharedTest = Box::new(move |key, test| {
        let results = Arc::clone(&results);
        Box::pin(async move { results.get_or_compute(&key, test).await })
    });
    let stage = Arc::new(LlmWorker::sharing(writer, shared_test));
    let route = settings.only_role.map_or(Route::WRITE_INPUTS, Role::route);
    worker.consume((stage, identity), route, settings.concurrency(), budget.stops(&process.stop), || budget.why()).await
}
