//! Connects the stages of a run with queues in memory, and passes its items through them.
//!
//! The stages ask the model for inputs, execute the functions, and save the results.

use std::{path::Path, sync::Arc, time::Duration};

use assemble::AssembleSettings;
use llm::{budget::Budget, usage};
use queue::{
    QueueName,
    consume::{Ending, Route, Shares, StageMetrics, consume, consume_share},
    memory::MemoryQueue,
};
use records::message::RunOpen;
use runtime::{command::Context, error::Failure, manifest::Identity, permit::Grant, shutdown::CancellationToken};
use sandbox::{Executor, settings::ExecSettings};
use serde_json::json;
use store::{
    destination::Destination,
    items::resume::Corpus,
    run_status::RunStatus,
    sink::{BATCH_SIZE, shards::Shards},
};
use tokio::sync::watch;
use worker_exec::{fleet_stage::ExecWorker, metrics::CheckMetrics};

use super::{
    admission::Admission,
    failures::FailurePolicy,
    feed,
    flow::{self, ItemFlow},
    models::RunModels,
};
use crate::progress::monitor::RunMonitor;

/// How often the permit to send requests is renewed.
const PERMIT_INTERVAL: Duration = Duration::from_millis(50);

/// The stages of a run that works without a fleet.
pub struct LocalPipeline<'a> {
    models: &'a RunModels,
    executor: Arc<Executor>,
    exec_worker: Arc<ExecWorker>,
    monitor: &'a RunMonitor,
    context: &'a Context,
}

impl<'a> LocalPipeline<'a> {
    /// Starts the sandboxes, and registers the metrics of both workers.
    pub async fn start(
        models: &'a RunModels,
        exec: &ExecSettings,
        samples: &AssembleSettings,
        monitor: &'a RunMonitor,
        work_folder: &Path,
        context: &'a Context,
    ) -> Result<Self, Failure> {
        let executor = Arc::new(Executor::start(exec).await?);
        let exec_worker = Arc::new(ExecWorker::new(&executor, samples.clone(), CheckMetrics::unregistered()?));

        let mut worker_metrics = models.writer.metrics().collectors();
        worker_metrics.extend(exec_worker.collectors());
        monitor.register(&context.telemetry, work_folder, worker_metrics)?;

        Ok(Self { models, executor, exec_worker, monitor, context })
    }

    /// The part of the identity that is known only after the services have started, such as the Python version.
    pub fn identity(&self) -> anyhow::Result<Identity> {
        let info = self.executor.info();
        let sandbox =
            json!({ "sandbox": info.backend, "python": info.python, "sandbox_image_digest": info.image_digest });
        Identity::new(self.models.writer.identity())?.with(sandbox)
    }

    /// Brings the run's status up to date, and returns a receiver that also sees its later changes.
    pub fn progress(&self, shards: &Shards) -> watch::Receiver<RunStatus> {
        self.monitor
            .status
            .send_modify(|status| status.reviews_off = self.models.worker.grade().and_then(worker_llm::Grade::failure));
        self.monitor.update(shards);
        self.monitor.show_usage(&self.models.budget);
        self.monitor.status.subscribe()
    }

    /// Works until all shards are written.
    pub async fn process(
        &self,
        run: &RunOpen,
        corpus: &Corpus,
        shards: Shards,
        destination: &Destination,
        failure_rules: FailurePolicy,
    ) -> Result<Shards, Failure> {
        let Self { models, monitor, context, .. } = *self;
        let budget = &models.budget;
        let work_folder = &destination.folder;

        let metrics = StageMetrics::register(&context.telemetry.registry).map_err(anyhow::Error::from)?;
        context.telemetry.ready_while(|| true);

        // Let the budget stop the run, unless the budget was already spent at the start. In that case only output files
        // are left to write, and the run must be able to finish them.
        let stop = &if models.has_budget { budget.stops(&context.stop) } else { context.stop.child_token() };
        let queue = &self.start_workers(metrics, stop);
        let rounds = models.rounds();
        // Queues in memory hold no function of an earlier process.
        let begun_below = 0;
        let admission = &Arc::new(Admission::new(models.admission_budget.clone(), begun_below).finishing_last());
        let alarm = Arc::default();
        let flow = ItemFlow { queue, run, admission, monitor, failure_rules, alarm, on_published: None, stop };

        let work = async {
            let (remaining, shards) = flow::remaining(corpus, shards, stop).await?;
            flow.process(remaining, shards, async || rounds.play(queue, run).await).await
        };
        let result = tokio::select! {
            biased;
            never = keep_permitting(&models.admission_budget, admission, stop) => match never {},
            result = work => result,
            Err(error) = rounds.keep_deferred(queue) => Err(error.context("saving a record for the next batch").into()),
            failure = destination.keep_uploading() => Err(failure),
            never = usage::keep_saving(work_folder, budget) => match never {},
            never = monitor.watch(work_folder, budget, || models.waits_for()) => match never {},
            never = corpus.keep_estimating(|items| monitor.metrics.expected_items.set(items as f64)) => match never {},
        };

        self.executor.shutdown().await;
        usage::save(work_folder, budget);
        monitor.show_usage(budget);
        result.map_err(|failure| self.explained_by_budget(failure))
    }

    /// If the budget has stopped the run, returns the budget's error, which has the final usage, in place of `failure`.
    fn explained_by_budget(&self, failure: Failure) -> Failure {
        let is_due_to_budget = match failure {
            // No signal has come, so the budget has interrupted the run.
            Failure::Interrupted => self.models.has_budget && !self.context.stop.is_cancelled(),
            // The figures in this failure are outdated, because the requests that were under way have cost something too.
            Failure::Limit(_) => true,
            _ => false,
        };
        if is_due_to_budget { self.models.budget.failure().unwrap_or(failure) } else { failure }
    }

    /// Starts the stages between collecting and the sink. Returns the queues that connect them.
    fn start_workers(&self, metrics: StageMetrics, stop: &CancellationToken) -> MemoryQueue {
        let llm_concurrency = self.models.concurrency;
        let exec_concurrency = self.executor.concurrency();

        // A crash loses what is in these queues, and the model's answers cost money. So the queues are short.
        let queue = MemoryQueue::with_capacities(|name| match name {
            QueueName::Inputs => 4 * self.executor.slots(),
            QueueName::Outcomes => 2 * BATCH_SIZE,
            _ => (4 * llm_concurrency).max(feed::CHUNK_SIZE),
        });

        // Only the first stage is stopped by `stop`. The others first empty their queues, so that no answer is lost.
        let llm_stage = tokio::spawn(consume_share(
            Arc::clone(&self.models.worker),
            queue.clone(),
            Route::WRITE_INPUTS,
            llm_concurrency,
            metrics.clone(),
            // Shares divide a worker among several runs. Here there is only one, so it needs no name.
            Shares::default().add(""),
            Ending { finish: stop.clone(), ..Ending::at(self.context.stop.clone()) },
        ));
        let exec_stage = tokio::spawn(consume(
            Arc::clone(&self.exec_worker),
            queue.clone(),
            Route::EXECUTE,
            exec_concurrency,
            metrics,
            CancellationToken::new(),
        ));

        // The stages end in the order of the data, because each needs the next one to take its results.
        let queue_to_close = queue.clone();
        tokio::spawn(async move {
            let _ = llm_stage.await;
            queue_to_close.close(QueueName::Inputs);
            let _ = exec_stage.await;
            queue_to_close.close(QueueName::Outcomes);
        });
        queue
    }
}

/// Renews the permit that each request to a model needs. The permit is revoked when the run is stopped, and it allows
/// no requests once the usage is far beyond the budget's limit.
async fn keep_permitting(budget: &Budget, admission: &Admission, stop: &CancellationToken) -> ! {
    while !stop.is_cancelled() {
        let total = budget.total();
        let max_tokens = admission.headroom(&total).map(|headroom| total.tokens().saturating_add(headroom));
        budget.permit().renew(Grant { until: None, max_tokens });

        stop.run_until_cancelled(tokio::time::sleep(PERMIT_INTERVAL)).await;
    }

    budget.permit().revoke();
    std::future::pending().await
}
