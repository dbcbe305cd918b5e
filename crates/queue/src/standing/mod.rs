//! Standing workers serve every run on their broker. A worker provides the resources, such as LLM servers or sandboxes.
//! Each run provides its plan.
//!
//! Every 3 seconds, a coordinator announces its run and plan in the stream `_plans.settings`, which worker-exec can
//! only read. A worker follows each plan that was announced in the last 30 seconds, and answers in the run's queue
//! `.reports`.
//!
//! An announcement also permits requests to a model, for those 30 seconds and up to the run's limit. When a run stops
//! or falls silent, or when the worker is told to stop, the worker begins no further request. It finishes the requests
//! that have begun, and publishes their results and their usage.
//!
//! The worker has an `Assignment` for each announced run. This file begins and ends them as runs come and go.
//!
//! - `resources`: what a program must provide in order to be a standing worker
//! - `assignment`: an assignment's permission to spend, and its signal to end
//! - `worker`: carries out an assignment
//! - `status`: what the worker reports about an assignment
//! - `run_queue`: the queues of an assignment
//! - `run_metrics`: the metrics of each run

mod assignment;
mod resources;
mod run_metrics;
mod run_queue;
mod status;
mod worker;

use std::{collections::BTreeMap, sync::Arc};

use runtime::{
    error::Failure,
    settings::retry_while_unavailable,
    shutdown::{CancellationToken, unless_stopped},
    telemetry::{Telemetry, register},
};
use tokio::sync::watch;
use tokio_util::task::TaskTracker;

pub use self::resources::{Follower, Resources, WorkOrder};
use self::{assignment::Assignment, run_metrics::MetricsByRun, worker::StandingWorker};
use crate::{
    consume::Shares,
    rabbitmq::{
        self, BrokerAddress,
        announcements::{Announcements, LiveRuns},
        metrics::BrokerMetrics,
    },
    unique_id,
};

/// The value of the label `run` in those metrics of a standing worker that concern all runs. No run can have this name.
pub const RUN_LABEL: &str = "_standing";

/// The current assignments, by the name with which the queues of their run or part begin.
type Assignments = BTreeMap<String, Arc<Assignment>>;

/// Serves all announced runs until `stop` is cancelled.
pub(crate) async fn serve<R: Resources>(
    resources: R,
    broker: &BrokerAddress,
    telemetry: &Telemetry,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    unless_stopped(stop, retry_while_unavailable(broker.startup_wait, || rabbitmq::reach(broker))).await?;

    let worker = Arc::new(StandingWorker {
        resources,
        id: unique_id(),
        amqp_url: broker.amqp_url.clone(),
        shares: Shares::default(),
        stop: stop.clone(),
        broker_metrics: BrokerMetrics::unregistered()?,
    });
    register(&telemetry.registry, worker.broker_metrics.collectors())?;

    let announcements = Arc::new(Announcements::new(&broker.amqp_url, R::PROGRAM)?);
    report_readiness(telemetry, Arc::clone(&announcements), Arc::clone(&worker));
    tracing::info!("waiting for runs");

    let (live_runs_sender, mut live_runs) = watch::channel(LiveRuns::new());
    let tasks = TaskTracker::new();
    tokio::select! {
        result = follow_live_runs(&worker, &mut live_runs, telemetry, &tasks) => result?,
        never = announcements.keep_reading(&live_runs_sender) => match never {},
    }

    tasks.close();
    tasks.wait().await;
    Ok(())
}

/// Makes `/readyz` say yes while the worker hears announcements and its resources are ready.
fn report_readiness<R: Resources>(
    telemetry: &Telemetry,
    announcements: Arc<Announcements>,
    worker: Arc<StandingWorker<R>>,
) {
    telemetry.ready_while(move || announcements.is_connected() && worker.resources.is_ready());
}

/// Keeps one assignment for each live run, with a task in `tasks` that carries it out. When the worker is told to stop,
/// this ends all assignments and returns.
async fn follow_live_runs<R: Resources>(
    worker: &Arc<StandingWorker<R>>,
    live_runs: &mut watch::Receiver<LiveRuns>,
    telemetry: &Telemetry,
    tasks: &TaskTracker,
) -> Result<(), Failure> {
    let mut assignments = Assignments::new();
    let mut metrics_by_run = MetricsByRun::new(telemetry, R::PROGRAM);

    while worker.stop.run_until_cancelled(live_runs.changed()).await.is_some() {
        let mut runs = live_runs.borrow_and_update().clone();
        runs.retain(|_, run| run.announcement.plan.is_some() || R::ANSWERS_REQUESTS);
        end_outdated_assignments(&mut assignments, &runs);

        for (name, run) in runs {
            let metrics = metrics_by_run
                .get_or_create(&run.announcement.run, |registry| worker.resources.run_metrics(registry))?;
            if !assignments.contains_key(&name) {
                let assignment = Arc::new(Assignment::new(&run));
                tasks.spawn(Arc::clone(worker).serve(Arc::clone(&assignment), metrics));
                assignments.insert(name.clone(), assignment);
            }
            assignments[&name].renew(&run);
        }
    }

    for assignment in assignments.values() {
        assignment.end();
    }
    Ok(())
}

/// Ends and removes each assignment whose run is no longer announced, or now asks for other work.
fn end_outdated_assignments(assignments: &mut Assignments, runs: &LiveRuns) {
    let is_outdated = |name: &String, assignment: &mut Arc<Assignment>| match runs.get(name) {
        Some(run) => !run.announcement.is_same_job(&assignment.run),
        None => true,
    };

    for (_, assignment) in assignments.extract_if(.., is_outdated) {
        assignment.end();
    }
}
