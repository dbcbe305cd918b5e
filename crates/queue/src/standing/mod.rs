//! Workers that serve every run on their broker. They bring their resources, and each run brings its plan.
//!
//! - `assignment`: the work for one announcement
//! - `run_queue`: its messages and its reports
//! - `run_metrics`: its metrics
//!
//! Every 3 seconds, a coordinator writes its plan to the stream `_plans.settings`, which worker-exec can only read. A
//! worker follows each plan of the last 30 seconds, and answers in the run's queue `.reports`.
//!
//! An announcement also permits requests to a model, for those 30 seconds and up to the run's limit. When a run stops or
//! falls silent, a worker begins no further request. It finishes the begun ones, and publishes their results and their usage.
//! So does a worker that is told to stop.

mod assignment;
mod run_metrics;
mod run_queue;

use std::{collections::BTreeMap, sync::Arc};

use runtime::{
    error::Failure,
    settings::retry_while_unavailable,
    shutdown::{CancellationToken, unless_stopped},
    telemetry::{Telemetry, register},
};
use tokio::sync::watch;
use tokio_util::task::TaskTracker;

pub use self::assignment::{Follower, REPORT_INTERVAL, Resources, WorkOrder};
use self::{
    assignment::{Assignment, Worker},
    run_metrics::MetricsByRun,
};
use crate::{
    consume::Shares,
    rabbitmq::{
        self, BrokerSettings,
        announcements::{Announcements, LiveRuns},
        metrics::BrokerMetrics,
    },
    unique_id,
};

/// The label `run` in those metrics of a standing worker that concern all runs. No run has such a name.
pub const RUN_LABEL: &str = "_standing";

/// Serves all announced runs until `stop` is cancelled.
pub(crate) async fn serve<R: Resources>(
    resources: R,
    broker: &BrokerSettings,
    telemetry: &Telemetry,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    unless_stopped(stop, retry_while_unavailable(broker.startup_wait, || rabbitmq::reach(broker))).await?;
    let worker = Arc::new(Worker {
        resources,
        id: unique_id(),
        amqp_url: broker.amqp_url.clone(),
        shares: Shares::default(),
        stop: stop.clone(),
        broker_metrics: BrokerMetrics::unregistered()?,
    });
    register(&telemetry.registry, worker.broker_metrics.collectors())?;
    let announcements = Arc::new(Announcements::new(&broker.amqp_url, R::PROGRAM)?);
    let watched = Arc::clone(&announcements);
    let watched_worker = Arc::clone(&worker);
    telemetry.ready_while(move || watched.is_connected() && watched_worker.resources.is_ready());
    tracing::info!("waiting for runs");
    let (live, mut changes) = watch::channel(LiveRuns::new());
    let tasks = TaskTracker::new();
    let assign = async {
        let mut assigned: BTreeMap<String, Arc<Assignment>> = BTreeMap::new();
        let mut by_run = MetricsByRun::new(telemetry, R::PROGRAM);
        while stop.run_until_cancelled(changes.changed()).await.is_some() {
            let mut runs = changes.borrow_and_update().clone();
            runs.retain(|_, run| run.announcement.plan.is_some() || R::ANSWERS_REQUESTS);
            let is_over = |name: &String, assignment: &mut Arc<Assignment>| {
                runs.get(name).is_none_or(|run| !run.announcement.is_same_job(&assignment.run))
            };
            assigned.extract_if(.., is_over).for_each(|(_, assignment)| assignment.end());
            for (name, run) in runs {
                let metrics = by_run.get(&run.announcement.run, |registry| worker.resources.run_metrics(registry))?;
                let assignment = assigned.entry(name).or_insert_with(|| {
                    let assignment = Arc::new(Assignment::new(&run));
                    tasks.spawn(Arc::clone(&worker).serve(Arc::clone(&assignment), metrics));
                    assignment
                });
                assignment.renew(&run);
            }
        }
        assigned.values().for_each(|assignment| assignment.end());
        Ok::<_, Failure>(())
    };
    tokio::select! {
        result = assign => result?,
        never = announcements.keep_reading(&live) => match never {},
    }
    tasks.close();
    tasks.wait().await;
    Ok(())
}
