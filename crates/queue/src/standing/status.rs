//! The status of an assignment. The coordinator gets this status as a report, and `case2code status` gets it as part of
//! the status of the process.

use std::sync::{
    Arc, OnceLock,
    atomic::{AtomicBool, Ordering},
};

use records::fleet::{Report, WorkerState};
use runtime::timers;
use tokio::{sync::watch, time::timeout};

use super::{
    assignment::Assignment,
    resources::{Follower, Resources},
    run_metrics::RunMetrics,
    run_queue::RunQueue,
};
use crate::{QueueError, consume::Ending, rabbitmq::processes::WorkerResources, stage::Stage};

/// How far an assignment has come, and what it has spent.
pub(super) struct AssignmentStatus<R: Resources> {
    /// A report that has only those fields which never change.
    report_template: Report,
    /// Each change of the state is reported at once.
    pub state: watch::Sender<WorkerState>,
    /// Whether the worker refuses the run only because one of its services is down.
    pub awaits_service: AtomicBool,
    /// The stage that was built for the run's plan, with its concurrency. Empty until the worker has built that stage.
    pub follower: OnceLock<Follower<R::Stage>>,
    pub metrics: Arc<RunMetrics<R::Metrics>>,
    pub account: R::Account,
}

impl<R: Resources> AssignmentStatus<R> {
    pub fn new(worker_id: &str, assignment: &Assignment, metrics: Arc<RunMetrics<R::Metrics>>) -> Self {
        let report_template = Report {
            worker: worker_id.to_owned(),
            assignment: assignment.id.clone(),
            account: assignment.run.account.clone(),
            plan_id: assignment.run.plan_id.clone(),
            ..Report::default()
        };

        Self {
            report_template,
            state: watch::Sender::default(),
            awaits_service: false.into(),
            follower: OnceLock::new(),
            metrics,
            account: R::Account::default(),
        }
    }

    /// Creates a report for the coordinator.
    pub fn report(&self) -> Report {
        let mut report = Report {
            state: self.state.borrow().clone(),
            awaits_service: self.awaits_service.load(Ordering::SeqCst),
            ..self.report_template.clone()
        };

        if let Some(Follower { stage, concurrency, .. }) = self.follower.get() {
            report.capacity = stage.capacity().min(*concurrency);
            report.failing_servers = stage.failing_servers();
            // The report says that the worker refuses the run only if the outage keeps the stage from taking any
            // records.
            if let Some(outage) = stage.outage()
                && stage.is_down()
            {
                report.state = WorkerState::Refuses(outage);
            }
        }

        R::complete(&self.account, self.stage(), &mut report);
        report
    }

    /// Publishes a report every [`timers::REPORT_INTERVAL`], and whenever the state changes.
    pub async fn keep_reporting(&self, queue: &RunQueue, ending: &Ending) -> ! {
        let mut state_changes = self.state.subscribe();
        loop {
            let queues_are_deleted = matches!(queue.publish_report().await, Err(QueueError::Unknown(_)));
            if queues_are_deleted && ending.finish.is_cancelled() {
                // The run is finished or given up, so nobody needs the results that are left.
                ending.abandon.cancel();
            }

            let _ = timeout(timers::REPORT_INTERVAL.get(), state_changes.changed()).await;
        }
    }

    /// Returns why the worker cannot work for the run. `None` if it can.
    pub fn problem(&self) -> Option<String> {
        match self.report().state {
            WorkerState::Refuses(reason) | WorkerState::Halted(reason) => Some(reason),
            _ => self.stage()?.outage(),
        }
    }

    pub fn failing_servers(&self) -> Vec<String> {
        self.report().failing_servers
    }

    pub fn resources(&self) -> WorkerResources {
        let Some(Follower { stage, concurrency, .. }) = self.follower.get() else {
            let servers = R::servers_of_review_test(&self.account);
            return WorkerResources { is_examiner: !servers.is_empty(), servers, ..WorkerResources::default() };
        };

        WorkerResources {
            capacity: stage.capacity().min(*concurrency),
            roles: stage.roles(),
            servers: stage.server_loads(),
            is_examiner: false,
        }
    }

    fn stage(&self) -> Option<&R::Stage> {
        self.follower.get().map(|follower| &*follower.stage)
    }
}
