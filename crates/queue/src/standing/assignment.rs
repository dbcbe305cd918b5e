//! What a standing worker does for one announcement: it says whether it can follow the plan, and then does so.

use std::{
    convert::Infallible,
    sync::{Arc, OnceLock},
    time::Duration,
};

use prometheus::Registry;
use records::{
    RecordType,
    fleet::{Announcement, Report, ServersByRole, WorkerState},
};
use runtime::{
    error::Failure,
    format::VERSION,
    log_throttle::LogThrottle,
    permit::{Grant, Permit},
    shutdown::CancellationToken,
};
use serde_json::Value;
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

use super::{run_metrics::RunMetrics, run_queue::RunQueue};
use crate::{
    QueueError, RETRY_PAUSE,
    consume::{Ending, Route, Shares, consume_share},
    rabbitmq::{
        BrokerSettings, RabbitQueue,
        announcements::{LiveRun, MAX_SILENCE},
        metrics::BrokerMetrics,
        processes::WorkerResources,
        topology::Topology,
    },
    stage::Stage,
    unique_id,
};

/// A worker reports at least this often.
pub const REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// A refused plan is tried again after this time, because a server may have another model by then.
const REFUSAL_PAUSE: Duration = Duration::from_secs(30);

/// How often a worker that is stopping looks whether its paid requests are answered.
const DRAIN_INTERVAL: Duration = Duration::from_millis(100);

/// The servers or sandboxes of a standing worker.
pub trait Resources: Send + Sync + 'static {
    /// The stage that works with them.
    type Stage: Stage;
    /// What that stage counts for each run.
    type Metrics: Send + Sync;
    /// What an assignment has spent, also before it has a stage.
    type Account: Default + Send + Sync;
    /// The name of the program.
    const PROGRAM: &str;
    /// The type of its reports.
    const REPORT: RecordType;
    /// Whether it serves announcements without a plan.
    const ANSWERS_REQUESTS: bool;

    /// Creates and registers the metrics of one run.
    fn run_metrics(&self, registry: &Registry) -> prometheus::Result<Self::Metrics>;

    /// Whether they could serve a run now, as far as is known.
    fn is_ready(&self) -> bool {
        true
    }

    /// Makes a stage that follows the plan. The error says why that is not possible.
    fn follow(
        &self,
        job: &WorkOrder<'_>,
        metrics: &Self::Metrics,
        account: &Self::Account,
    ) -> impl Future<Output = Result<Follower<Self::Stage>, Failure>> + Send;

    /// Whether a server is answering a request that the run pays for.
    fn has_paid_requests(_account: &Self::Account) -> bool {
        false
    }

    /// Adds what only this kind of worker knows to a report.
    fn complete(_account: &Self::Account, _stage: Option<&Self::Stage>, _report: &mut Report) {}
}

/// What a run asks of one worker.
pub struct WorkOrder<'a> {
    /// The run and its plan.
    pub run: &'a Announcement,
    /// Whether this worker takes the review test.
    pub is_examiner: bool,
    /// Says when the worker may begin a paid request.
    pub permit: &'a Permit,
    /// See [`Announcement::servers`].
    pub servers: watch::Receiver<Option<ServersByRole>>,
}

/// One worker's part in one announcement.
pub(super) struct Assignment {
    pub run: Announcement,
    id: String,
    permit: Permit,
    servers: watch::Sender<Option<ServersByRole>>,
    ending: Ending,
}

impl Assignment {
    pub fn new(run: &LiveRun) -> Self {
        let assignment = Self {
            run: run.announcement.clone(),
            id: unique_id(),
            permit: Permit::default(),
            servers: watch::Sender::default(),
            ending: Ending::separate(),
        };
        assignment.renew(run);
        assignment
    }

    pub fn renew(&self, LiveRun { announcement, heard_at }: &LiveRun) {
        let max_tokens = announcement.allowances.as_ref().map(|all| all.get(&self.id).copied().unwrap_or(0));
        self.permit.renew(Grant { until: Some(*heard_at + MAX_SILENCE), max_tokens });
        self.servers.send_replace(announcement.servers.clone());
    }

    pub fn end(&self) {
        self.permit.revoke();
        // Work without a plan is not paid for, and its queues may be gone at once.
        let ending = if self.run.plan.is_some() { &self.ending.finish } else { &self.ending.hurry };
        ending.cancel();
    }
}

/// A stage that follows a plan.
pub struct Follower<S> {
    /// The stage.
    pub stage: Arc<S>,
    /// Its queues.
    pub route: Route,
    /// The most records that it works on at once.
    pub concurrency: usize,
    /// See [`WorkerState::Offers`].
    pub offer: Value,
}

/// What all assignments of a process share.
pub(super) struct Worker<R> {
    pub resources: R,
    pub id: String,
    pub amqp_url: String,
    pub shares: Shares,
    /// Cancelled when the process is told to stop.
    pub stop: CancellationToken,
    pub broker_metrics: BrokerMetrics,
}

/// How far an assignment is.
struct Progress<R: Resources> {
    /// The fields of its reports that never change.
    head: Report,
    state: watch::Sender<WorkerState>,
    follower: OnceLock<Follower<R::Stage>>,
    metrics: Arc<RunMetrics<R::Metrics>>,
    account: R::Account,
}

impl<R: Resources> Progress<R> {
    fn report(&self) -> Report {
        let mut report = Report { state: self.state.borrow().clone(), ..self.head.clone() };
        if let Some(Follower { stage, concurrency, .. }) = self.follower.get() {
            report.capacity = stage.capacity().min(*concurrency);
            report.failing_servers = stage.failing_servers();
            if let Some(outage) = stage.outage().filter(|_| stage.is_down()) {
                report.state = WorkerState::Refuses(outage);
            }
        }
        R::complete(&self.account, self.follower.get().map(|follower| &*follower.stage), &mut report);
        report
    }

    fn problem(&self) -> Option<String> {
        match self.report().state {
            WorkerState::Refuses(reason) | WorkerState::Halted(reason) => Some(reason),
            _ => self.follower.get()?.stage.outage(),
        }
    }

    fn failing_servers(&self) -> Vec<String> {
        self.follower.get().map(|follower| follower.stage.failing_servers()).unwrap_or_default()
    }

    fn resources(&self) -> WorkerResources {
        let Some(Follower { stage, concurrency, .. }) = self.follower.get() else { return WorkerResources::default() };
        WorkerResources {
            capacity: stage.capacity().min(*concurrency),
            roles: stage.roles(),
            servers: stage.server_loads(),
        }
    }

    async fn keep_reporting(&self, queue: &RunQueue, ending: &Ending) -> Infallible {
        let mut states = self.state.subscribe();
        loop {
            // The run is finished or given up, so nobody needs the results that are left.
            if matches!(queue.report().await, Err(QueueError::Unknown(_))) && ending.finish.is_cancelled() {
                ending.hurry.cancel();
            }
            let _ = timeout(REPORT_INTERVAL, states.changed()).await;
        }
    }
}

impl<R: Resources> Worker<R> {
    /// Serves a run until the assignment has ended, and its last results are published.
    pub async fn serve(self: Arc<Self>, assignment: Arc<Assignment>, metrics: Arc<RunMetrics<R::Metrics>>) {
        let Assignment { run, ending, .. } = &*assignment;
        let Some(queue) = ending.finish.run_until_cancelled(self.connect(&run.name)).await else { return };
        let head = Report {
            worker: self.id.clone(),
            assignment: assignment.id.clone(),
            account: run.account.clone(),
            plan_id: run.plan_id.clone(),
            ..Report::default()
        };
        let (state, account) = (watch::Sender::default(), R::Account::default());
        let progress = Arc::new(Progress::<R> { head, state, follower: OnceLock::new(), metrics, account });
        let reported = Arc::clone(&progress);
        let run_queue = RunQueue::new(queue.clone(), run, R::REPORT, move || reported.report());
        let showing = queue.keep_reporting_servers(
            R::PROGRAM,
            || progress.problem(),
            || progress.failing_servers(),
            || progress.resources(),
        );
        tokio::select! {
            () = self.work(&assignment, &progress, &run_queue) => {}
            never = progress.keep_reporting(&run_queue, ending) => match never {},
            never = showing => match never {},
            never = self.hurry_after_stop(&assignment, &progress.account) => match never {},
        }
        progress.state.send_replace(WorkerState::Gone);
        let _ = timeout(REPORT_INTERVAL, run_queue.report()).await;
        if self.stop.is_cancelled() {
            let _ = timeout(REPORT_INTERVAL, queue.report_end(R::PROGRAM)).await;
        }
        queue.close().await;
        tokio::spawn(Arc::clone(&progress.metrics).linger());
    }

    /// After a signal, the work has only a short time left. That time begins once all paid requests are answered.
    async fn hurry_after_stop(&self, assignment: &Assignment, account: &R::Account) -> Infallible {
        self.stop.cancelled().await;
        assignment.end();
        while R::has_paid_requests(account) {
            sleep(DRAIN_INTERVAL).await;
        }

        assignment.ending.hurry.cancel();
        std::future::pending().await
    }

    async fn work(&self, assignment: &Assignment, progress: &Progress<R>, queue: &RunQueue) {
        let Assignment { run, permit, servers, ending, .. } = assignment;
        let is_examiner = run.examiner.as_ref() == Some(&self.id);
        let job = WorkOrder { run, is_examiner, permit, servers: servers.subscribe() };
        // The requests of the review test are finished and counted like all others.
        let end = if job.is_examiner { &ending.hurry } else { &ending.finish };
        let Some(Some(follower)) = end.run_until_cancelled(self.wait_until_able(&job, progress)).await else { return };
        let Follower { stage, route, concurrency, offer } = progress.follower.get_or_init(|| follower);
        progress.state.send_replace(WorkerState::Offers(offer.clone()));
        if run.plan.is_some() && !run.is_fixed {
            return ending.finish.cancelled().await;
        }
        tracing::info!(run = run.name, concurrency = stage.concurrency().min(*concurrency), "working");
        let share = self.shares.add(&run.run);
        let metrics = progress.metrics.stage.clone();
        consume_share(Arc::clone(stage), queue.clone(), *route, *concurrency, metrics, share, ending.clone()).await;
    }

    /// `None` if the assignment ends first.
    async fn wait_until_able(&self, job: &WorkOrder<'_>, progress: &Progress<R>) -> Option<Follower<R::Stage>> {
        let log_throttle = LogThrottle::default();
        let run = job.run;
        let mut pause = RETRY_PAUSE;
        loop {
            let failure = match &run.plan {
                Some(plan) if plan.version != VERSION => {
                    Failure::Usage(format!("it has version {VERSION}, but the run needs {}", plan.version))
                }
                _ => match self.resources.follow(job, &progress.metrics.own, &progress.account).await {
                    Ok(follower) => return Some(follower),
                    Err(_) if job.permit.is_revoked() => return None,
                    Err(failure) => failure,
                },
            };
            let reason = failure.to_string();
            if log_throttle.allows(&reason) {
                tracing::info!(run = run.name, reason, "this worker cannot serve a run");
            }
            progress.state.send_replace(WorkerState::Refuses(reason));
            sleep(if matches!(failure, Failure::Usage(_)) { REFUSAL_PAUSE } else { pause }).await;
            pause = (2 * pause).min(REPORT_INTERVAL);
        }
    }

    /// Only the coordinator declares queues, so no worker brings back those of a finished run.
    async fn connect(&self, name: &str) -> RabbitQueue {
        let settings = BrokerSettings::new(self.amqp_url.clone(), name, 0);
        let mut topology = Topology::new(name);
        topology.is_announced = true;
        let log_throttle = LogThrottle::default();
        loop {
            let metrics = self.broker_metrics.clone();
            match RabbitQueue::connect_with(&settings, R::PROGRAM, topology.clone(), None, metrics).await {
                Ok(queue) => return queue,
                Err(error) if log_throttle.allows(name) => tracing::warn!(%error, "cannot reach the queues of a run"),
                Err(_) => {}
            }
            sleep(RETRY_PAUSE).await;
        }
    }
}
