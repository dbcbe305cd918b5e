//! A worker with `--run`. It serves only that run, with settings of its own.
//!
//! Each part of a run has its own queues, so the worker has one loop for each part.

use std::{pin::pin, sync::Arc};

use futures_util::future::{join_all, select_all};
use parking_lot::Mutex;
use runtime::{
    error::Failure,
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::{Value, json};
use tokio::sync::{OnceCell, watch};

use super::{
    settings_watch::{SettingsWatch, SinkSettings},
    stamped::StampedQueue,
    statement::{Statement, WorkerSettings},
};
use crate::{
    consume::{Ending, Route, Shares, StageMetrics, consume_share},
    rabbitmq::{RabbitQueue, metrics::BrokerMetrics, processes::WorkerResources, topology::Topology},
    stage::Stage,
    worker_process::WorkerProcess,
};

/// Connects a worker with `--run` to its run.
pub struct SingleRunWorker<'a> {
    process: &'a WorkerProcess,
    /// The queues of each part of the run. Empty until they are first needed.
    parts: OnceCell<Vec<RabbitQueue>>,
    /// The settings that the sink has stated. They are kept up to date while [`Self::consume`] runs.
    pub sink_settings: SinkSettings,
}

impl<'a> SingleRunWorker<'a> {
    /// Prepares the worker. It does not connect yet.
    pub fn new(process: &'a WorkerProcess) -> Self {
        Self { process, parts: OnceCell::new(), sink_settings: SinkSettings::default() }
    }

    /// Like [`WorkerProcess::start`]. Meanwhile, `case2code status` shows why the latest attempt to start has failed.
    pub async fn start<T, F>(&self, mut start: impl FnMut() -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let latest_problem = Mutex::new(None);
        let start_and_note_problem = || {
            let starting = start();
            async {
                let result = starting.await;
                *latest_problem.lock() = result.as_ref().err().map(ToString::to_string);
                result
            }
        };

        tokio::select! {
            result = self.process.start(start_and_note_problem) => result,
            // An error of the broker is ignored here, because `consume` will fail for the same reason.
            Ok(never) = self.keep_reporting(|| latest_problem.lock().clone(), Vec::new) => match never {},
        }
    }

    /// Connects to the broker, and runs the stage on the messages of a route until `stop` is cancelled. Then waits
    /// until the process is stopped.
    ///
    /// `settings` are JSON objects with the settings that change the results of the stage. `reached_limit` describes a
    /// limit that holds the worker up, if there is one, and `case2code status` shows that text.
    pub async fn consume<S: Stage>(
        &self,
        (stage, settings): (Arc<S>, Vec<Value>),
        route: Route,
        concurrency: usize,
        stop: CancellationToken,
        reached_limit: impl Fn() -> Option<String>,
    ) -> Result<(), Failure> {
        let parts = unless_stopped(&self.process.stop, self.parts()).await?;
        // All parts share the same metrics of the broker, so registering those of the first part covers all.
        self.process.register(parts[0].metrics().collectors())?;
        let metrics = StageMetrics::register(&self.process.telemetry.registry)?;

        let settings = WorkerSettings::new(&self.process.name, settings);
        let stamp = json!(settings).to_string().into();
        let settings_watch = self.start_settings_watch(&parts[0], settings).await?;
        let run = self.process.args.broker.run_name()?;
        self.report_readiness(parts.clone(), settings_watch.subscribe());

        let loops = PartLoops { run, parts, stamp, stage: &stage, route, concurrency, metrics };
        let work = async {
            loops.run_while_settings_agree(settings_watch.subscribe(), &stop).await;
            // The loops also end at a spending limit, and the process then stays idle. If the process exited, Docker or
            // Kubernetes would restart it, and the new process would spend up to the limit again.
            self.process.stop.cancelled().await;
        };
        let problem = || reached_limit().or_else(|| stage.outage());
        tokio::select! {
            () = work => {}
            never = settings_watch.keep_comparing() => match never {},
            Ok(never) = self.keep_reporting(problem, || stage.failing_servers()) => match never {},
        }

        join_all(parts.iter().map(RabbitQueue::close)).await;
        Ok(())
    }

    /// Returns the queues of each part of the run. The first call connects to the broker.
    async fn parts(&self) -> Result<&Vec<RabbitQueue>, Failure> {
        self.parts.get_or_try_init(|| self.connect_to_parts()).await
    }

    async fn connect_to_parts(&self) -> Result<Vec<RabbitQueue>, Failure> {
        let metrics = BrokerMetrics::unregistered()?;

        let mut queues = Vec::new();
        for part in self.process.args.broker.each_part() {
            let topology = Topology::new(&part.part_name()?);
            let queue = RabbitQueue::connect_with(&part, &self.process.name, topology, None, metrics.clone()).await?;
            queues.push(queue);
        }
        Ok(queues)
    }

    /// States the settings of this worker, and compares them with those of the run for the first time.
    async fn start_settings_watch(
        &self,
        queue: &RabbitQueue,
        settings: WorkerSettings,
    ) -> Result<SettingsWatch, Failure> {
        let WorkerProcess { name, args, telemetry, stop, .. } = self.process;
        let statement = Statement {
            program: name.clone(),
            settings: settings.settings,
            refuses: args.same_settings,
            ..Statement::default()
        };

        let mut settings_watch = SettingsWatch::new(queue.clone(), &args.broker, statement, telemetry)?;
        settings_watch.sink_settings = self.sink_settings.clone();

        stop.run_until_cancelled(settings_watch.start()).await;
        Ok(settings_watch)
    }

    /// Makes `/readyz` say yes while the worker is connected to all parts, and its settings let it work.
    fn report_readiness(&self, parts: Vec<RabbitQueue>, statement: watch::Receiver<Statement>) {
        let is_ready = move || parts.iter().all(RabbitQueue::is_connected) && may_work(&statement.borrow());
        self.process.telemetry.ready_while(is_ready);
    }

    /// Keeps publishing the status of this process in all parts. Returns only if it cannot connect to the broker.
    async fn keep_reporting(
        &self,
        problem: impl Fn() -> Option<String>,
        failing_servers: impl Fn() -> Vec<String>,
    ) -> Result<!, Failure> {
        let program = &self.process.name;
        let reporting = self.parts().await?.iter().map(|part| {
            Box::pin(part.keep_reporting_servers(program, &problem, &failing_servers, WorkerResources::default))
        });

        select_all(reporting).await.0
    }
}

/// All that is needed to run the stage with one loop for each part.
struct PartLoops<'a, S> {
    run: &'a str,
    parts: &'a [RabbitQueue],
    /// The settings of this worker as JSON. They are added to each result.
    stamp: Arc<str>,
    stage: &'a Arc<S>,
    route: Route,
    concurrency: usize,
    metrics: StageMetrics,
}

impl<S: Stage> PartLoops<'_, S> {
    /// Runs the loops until `stop` is cancelled. They are paused while the worker's `statement` says that it must not
    /// work.
    async fn run_while_settings_agree(&self, mut statement: watch::Receiver<Statement>, stop: &CancellationToken) {
        while !stop.is_cancelled() {
            let is_stopped = stop.run_until_cancelled(statement.wait_for(may_work)).await.is_none();
            if is_stopped {
                return;
            }
            tracing::info!(run = self.run, concurrency = self.concurrency, "working");

            let pause = stop.child_token();
            let mut loops = pin!(self.run_until(&pause));
            tokio::select! {
                () = &mut loops => return,
                _ = statement.wait_for(|statement| !may_work(statement)) => pause.cancel(),
            }
            // The loops have been told to pause, and still have to finish or requeue their records.
            loops.await;
        }
    }

    async fn run_until(&self, end: &CancellationToken) {
        let shares = Shares::default();
        let loops = self.parts.iter().map(|part| {
            let stage = Arc::clone(self.stage);
            let queue = StampedQueue { queue: part.clone(), stamp: Arc::clone(&self.stamp) };
            let share = shares.add(self.run);
            let ending = Ending::at(end.clone());
            consume_share(stage, queue, self.route, self.concurrency, self.metrics.clone(), share, ending)
        });
        join_all(loops).await;
    }
}

/// Whether the worker with this statement may work. With `--same-settings`, a worker must not work while its settings
/// differ from those of the run.
fn may_work(statement: &Statement) -> bool {
    !statement.refuses || statement.differences.is_empty()
}
