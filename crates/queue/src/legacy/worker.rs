//! A worker with `--run`. It serves only that run, with settings of its own.

use std::{convert::Infallible, pin::pin, sync::Arc};

use futures_util::future::{join_all, select_all};
use parking_lot::Mutex;
use runtime::{
    error::Failure,
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::{Value, json};
use tokio::sync::OnceCell;

use super::{
    settings_watch::{SettingsWatch, SinkSettings},
    stamped::StampedQueue,
    statement::{Statement, WorkerSettings},
};
use crate::{
    consume::{Ending, Route, Shares, StageMetrics, consume_share},
    rabbitmq::{RabbitQueue, metrics::BrokerMetrics, topology::Topology},
    stage::Stage,
    worker_process::WorkerProcess,
};

/// The connection of such a worker to its run.
pub struct SingleRunWorker<'a> {
    process: &'a WorkerProcess,
    parts: OnceCell<Vec<RabbitQueue>>,
    /// Known while it consumes.
    pub sink_settings: SinkSettings,
}

impl<'a> SingleRunWorker<'a> {
    /// Does not connect yet.
    pub fn new(process: &'a WorkerProcess) -> Self {
        Self { process, parts: OnceCell::new(), sink_settings: SinkSettings::default() }
    }

    /// Like [`WorkerProcess::start`], and `case2code status` shows meanwhile what the worker waits for.
    pub async fn start<T, F>(&self, mut start: impl FnMut() -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let problem = Mutex::new(None);
        let problem = || problem.lock();
        let attempt = || {
            let attempt = start();
            async {
                let result = attempt.await;
                *problem() = result.as_ref().err().map(ToString::to_string);
                result
            }
        };
        tokio::select! {
            result = self.process.start(attempt) => result,
            // If the broker cannot be reached either, `consume` will fail for that reason.
            Ok(never) = self.keep_reporting(|| problem().clone(), Vec::new) => match never {},
        }
    }

    /// The queues of each part of the run. Connects to the broker at the first call.
    async fn parts(&self) -> Result<&Vec<RabbitQueue>, Failure> {
        let connect = async || {
            let metrics = BrokerMetrics::unregistered()?;
            let mut queues = Vec::new();
            for part in self.process.args.broker.each_part() {
                let topology = Topology::new(&part.part_name()?);
                queues
                    .push(RabbitQueue::connect_with(&part, &self.process.name, topology, None, metrics.clone()).await?);
            }
            Ok(queues)
        };
        self.parts.get_or_try_init(connect).await
    }

    async fn keep_reporting(
        &self,
        problem: impl Fn() -> Option<String>,
        failing_servers: impl Fn() -> Vec<String>,
    ) -> Result<Infallible, Failure> {
        let parts = self.parts().await?.iter();
        let reports = parts.map(|part| {
            Box::pin(part.keep_reporting_servers(&self.process.name, &problem, &failing_servers, Default::default))
        });
        Ok(select_all(reports).await.0)
    }

    /// Connects to the broker, and runs the stage on the messages of a route until `stop` is cancelled. Then waits until
    /// the process is stopped. `limit` says what holds the worker up, and `case2code status` shows it.
    /// `settings` are tables of those that change its results.
    pub async fn consume<S: Stage>(
        &self,
        (stage, settings): (Arc<S>, Vec<Value>),
        route: Route,
        concurrency: usize,
        stop: CancellationToken,
        limit: impl Fn() -> Option<String>,
    ) -> Result<(), Failure> {
        let parts = unless_stopped(&self.process.stop, self.parts()).await?;
        self.process.register(parts[0].metrics().collectors())?;
        let metrics = StageMetrics::register(&self.process.telemetry.registry)?;
        let settings = WorkerSettings::new(&self.process.name, settings);
        let stamp: Arc<str> = json!(settings).to_string().into();
        let own = Statement {
            program: self.process.name.clone(),
            settings: settings.settings,
            refuses: self.process.args.same_settings,
            ..Statement::default()
        };
        let mut watch = SettingsWatch::new(parts[0].clone(), &self.process.args.broker, own, &self.process.telemetry)?;
        watch.sink_settings = self.sink_settings.clone();
        self.process.stop.run_until_cancelled(watch.start()).await;
        let may_work = |own: &Statement| !own.refuses || own.differences.is_empty();
        let (connection, own, run) = (parts.clone(), watch.subscribe(), self.process.args.broker.run_name()?);
        self.process
            .telemetry
            .ready_while(move || connection.iter().all(RabbitQueue::is_connected) && may_work(&own.borrow()));
        let work = async {
            let mut own = watch.subscribe();
            while !stop.is_cancelled() && stop.run_until_cancelled(own.wait_for(may_work)).await.is_some() {
                tracing::info!(run, concurrency, "working");
                let pause = stop.child_token();
                let shares = Shares::default();
                let loops = parts.iter().map(|part| {
                    let queue = StampedQueue { queue: part.clone(), stamp: Arc::clone(&stamp) };
                    let share = shares.add(run);
                    let ending = Ending::at(pause.clone());
                    consume_share(Arc::clone(&stage), queue, route, concurrency, metrics.clone(), share, ending)
                });
                let mut consuming = pin!(join_all(loops));
                tokio::select! {
                    _ = &mut consuming => break,
                    _ = own.wait_for(|own| !may_work(own)) => pause.cancel(),
                }
                consuming.await;
            }
            // If the process ended at a limit, Docker or Kubernetes would start it again, and it would spend as much once
            // more.
            self.process.stop.cancelled().await;
        };
        tokio::select! {
            () = work => {}
            never = watch.keep_comparing() => match never {},
            Ok(never) = self.keep_reporting(|| limit().or_else(|| stage.outage()), || stage.failing_servers()) => match never {},
        }
        join_all(parts.iter().map(RabbitQueue::close)).await;
        Ok(())
    }
}
