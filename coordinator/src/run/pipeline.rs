//! Connects the stages of a run with queues in memory, and passes its items through them.

use std::{convert::Infallible, path::Path, sync::Arc, time::Duration};

use assemble::AssembleSettings;
use llm::budget::Budget;
use queue::{
    QueueName,
    consume::{Ending, Route, Shares, StageMetrics, consume, consume_share},
    memory::MemoryQueue,
};
use records::message::RunOpen;
use runtime::{error::Failure, manifest::Identity, permit::Grant, shutdown::CancellationToken};
use sandbox::{Executor, settings::ExecSettings};
use serde_json::json;
use tokio::sync::watch;
use worker_exec::{metrics::CheckMetrics, samples::SampleSettings, task::ExecWorker};

use super::{
    admission::Admission,
    failures::FailureRules,
    flow::{self, ItemFlow},
    models::Models,
};
use crate::{
    command::Context,
    destination::Destination,
    items::{feed, resume::Corpus},
    progress::{run_status::RunStatus, usage},
    sink::{BATCH_SIZE, monitor::RunMonitor, shards::Shards},
};

const PERMIT_INTERVAL: Duration = Duration::from_millis(50);

pub struct Pipeline<'a> {
    models: &'a Models,
    executor: Arc<Executor>,
    exec_worker: Arc<ExecWorker>,
    monitor: &'a RunMonitor,
    context: &'a Context,
}

impl<'a> Pipeline<'a> {
    /// Starts the sandboxes.
    pub async fn start(
        models: &'a Models,
        exec: &ExecSettings,
        samples: &AssembleSettings,
        monitor: &'a RunMonitor,
        out: &Path,
        context: &'a Context,
    ) -> Result<Self, Failure> {
        let executor = Arc::new(Executor::start(exec).await?);
        let samples = SampleSettings::Own(Box::new(samples.clone()));
        let exec_worker = Arc::new(ExecWorker::new(&executor, samples, CheckMetrics::unregistered()?));
        let others = [models.writer.metrics().collectors(), exec_worker.collectors()];
        monitor.register(&context.telemetry, out, others.into_iter().flatten().collect())?;
        Ok(Self { models, executor, exec_worker, monitor, context })
    }

    /// The part of the identity that is known only after the services have started, such as the Python version.
    pub fn identity(&self) -> anyhow::Result<Identity> {
        let info = self.executor.info();
        let sandbox =
            json!({ "sandbox": info.backend, "python": info.python, "sandbox_image_digest": info.image_digest });
        Identity::new(self.models.writer.identity())?.with(sandbox)
    }

    /// How far the run is, now and later.
    pub fn progress(&self, shards: &Shards) -> watch::Receiver<RunStatus> {
        self.monitor.status.send_modify(|status| status.reviews_off = self.models.worker.failed_test());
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
        failure_rules: FailureRules,
    ) -> Result<Shards, Failure> {
        let Self { models, monitor, context, .. } = self;
        let Models { budget, has_budget, .. } = models;
        let metrics = StageMetrics::register(&context.telemetry.registry).map_err(anyhow::Error::from)?;
        context.telemetry.ready_while(|| true);
        let stop_or_limit = if *has_budget { budget.stops(&context.stop) } else { context.stop.child_token() };
        let queue = self.start_workers(metrics, &stop_or_limit);
        let rounds = models.rounds();
        let out = &destination.folder;
        let admission = &Arc::new(Admission::new(models.admitted.clone(), 0).finishing_last());
        let flow = ItemFlow {
            queue: &queue,
            run,
            admission,
            monitor,
            failure_rules,
            alarm: Arc::default(),
            on_published: None,
            stop: &stop_or_limit,
        };
        let work = async {
            let (remaining, shards) = flow::remaining(corpus, shards, &stop_or_limit).await?;
            flow.process(remaining, shards, rounds.play(&queue, run)).await
        };
        let result = tokio::select! {
            biased;
            never = keep_permitting(&models.admitted, admission, &stop_or_limit) => match never {},
            result = work => result,
            Err(error) = rounds.keep_deferred(&queue) => Err(error.context("saving a record for the next batch").into()),
            failure = destination.keep_uploading() => Err(failure),
            never = usage::keep_saving(out, budget) => match never {},
            never = monitor.watch(out, Some(budget), || models.waits_for()) => match never {},
            never = corpus.keep_estimating(&monitor.metrics.expected_items) => match never {},
        };
        self.executor.shutdown().await;
        usage::save(out, budget);
        monitor.show_usage(budget);
        match result {
            Err(Failure::Interrupted) if *has_budget && !context.stop.is_cancelled() => {
                Err(budget.failure().unwrap_or(Failure::Interrupted))
            }
            // The requests that were under way have cost something too.
            Err(Failure::Limit(reason)) => Err(budget.failure().unwrap_or(Failure::Limit(reason))),
            result => result,
        }
    }

    /// Starts the stages between collecting and the sink. Returns the queues that connect them.
    fn start_workers(&self, metrics: StageMetrics, stop: &CancellationToken) -> MemoryQueue {
        let writer = Arc::clone(&self.models.worker);
        let exec_worker = Arc::clone(&self.exec_worker);
        let (writing, executing) = (self.models.concurrency, self.executor.concurrency());
        // A crash loses what is in these queues, and the model's answers cost money. So the queues are short.
        let queue = MemoryQueue::with_capacities(|name| match name {
            QueueName::Inputs => 4 * self.executor.slots(),
            QueueName::Outcomes => 2 * BATCH_SIZE,
            _ => (4 * writing).max(feed::CHUNK_SIZE),
        });
        // Only the first stage is stopped by `stop`. The others first empty their queues, so that no answer is lost.
        let ending = Ending { finish: stop.clone(), hurry: self.context.stop.clone() };
        let share = Shares::default().add("");
        let writer = consume_share(writer, queue.clone(), Route::WRITE_INPUTS, writing, metrics.clone(), share, ending);
        let executor =
            consume(exec_worker, queue.clone(), Route::EXECUTE, executing, metrics, CancellationToken::new());
        let (writer, executor) = (tokio::spawn(writer), tokio::spawn(executor));
        let stages = queue.clone();
        tokio::spawn(async move {
            // The stages end in the order of the data, because each needs the next one to take its results.
            let _ = writer.await;
            stages.close(QueueName::Inputs);
            let _ = executor.await;
            stages.close(QueueName::Outcomes);
        });
        queue
    }
}

/// Lets no request begin after a stop, or far beyond the limit.
async fn keep_permitting(budget: &Budget, admission: &Admission, stop: &CancellationToken) -> Infallible {
    while !stop.is_cancelled() {
        let total = budget.total();
        let max_tokens = admission.headroom(&total).map(|headroom| total.tokens().saturating_add(headroom));
        budget.permit().renew(Grant { until: None, max_tokens });
        stop.run_until_cancelled(tokio::time::sleep(PERMIT_INTERVAL)).await;
    }
    budget.permit().revoke();
    std::future::pending().await
}
