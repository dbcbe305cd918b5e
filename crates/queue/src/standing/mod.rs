//! Workers that serve every run on their broker. They bring their resources, and each run brings its plan.
//!
//! - `assignment`: the work for one announcement
//! - `run_queue`: its messages and its reports
//! - `run_metrics`: its metrics
//!
//! Every 3 seconds, a coordinator writes its plan to the stream `_plans.settings`, which worker-exec can only read. A
//! worker follows each plan of the last 30 seconds, and answers in the run's queue `.reports`.

mod assignment;
mod run_metrics;
mod run_queue;

use std::{
    collections::BTreeMap,
    hash::{BuildHasher as _, RandomState},
    sync::Arc,
};

use records::fleet::Announcement;
use runtime::{
    error::Failure,
    settings::retry_while_unavailable,
    shutdown::{CancellationToken, unless_stopped},
    telemetry::{Telemetry, register},
};
use tokio::sync::watch;
use tokio_util::{sync::DropGuard, task::TaskTracker};

pub use self::assignment::{Follower, REPORT_INTERVAL, Resources};
use self::{assignment::Worker, run_metrics::MetricsByRun};
use crate::{
    consume::Shares,
    rabbitmq::{
        self, BrokerSettings,
        announcements::{Announcements, LiveRuns},
        metrics::BrokerMetrics,
    },
};

/// The label `run` in those metrics of a standing worker that concern all runs. No run has such a name.
pub const RUN_LABEL: &str = "_standing";

/// A text that no other call in any process returns.
pub fn unique_id() -> String {
    format!("{:016x}", RandomState::new().hash_one(0))
}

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
        broker_metrics: BrokerMetrics::unregistered()?,
    });
    register(&telemetry.registry, worker.broker_metrics.collectors())?;
    let announcements = Arc::new(Announcements::new(&broker.amqp_url, R::PROGRAM)?);
    let watched = Arc::clone(&announcements);
    telemetry.ready_while(move || watched.is_connected());
    tracing::info!("waiting for runs");
    let (live, mut changes) = watch::channel(LiveRuns::new());
    let tasks = TaskTracker::new();
    let assign = async {
        let mut assigned: BTreeMap<String, (Announcement, DropGuard)> = BTreeMap::new();
        let mut by_run = MetricsByRun::new(telemetry, R::PROGRAM);
        while stop.run_until_cancelled(changes.changed()).await.is_some() {
            let mut runs = changes.borrow_and_update().clone();
            runs.retain(|_, run| run.plan.is_some() || R::ANSWERS_REQUESTS);
            assigned.retain(|name, (run, _)| runs.get(name) == Some(run));
            for (name, run) in runs {
                let metrics = by_run.get(&run.run, |registry| worker.resources.run_metrics(registry))?;
                assigned.entry(name).or_insert_with(|| {
                    let end = stop.child_token();
                    tasks.spawn(Arc::clone(&worker).serve(run.clone(), unique_id(), metrics, end.clone()));
                    (run, end.drop_guard())
                });
            }
        }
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
