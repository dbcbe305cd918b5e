//! Carries out an assignment.
//!
//! The worker connects to the queues of the run, and tells the coordinator whether it can follow the plan. Once the
//! coordinator has fixed the plan, the worker processes the records of the run until the assignment ends.
//!
//! Workers first make offers for what the plan leaves open, such as the model. The plan is *fixed* when the coordinator
//! has made its choice.

use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use records::fleet::WorkerState;
use runtime::{
    backoff::Backoff, error::Failure, format::VERSION, log_throttle::LogThrottle, shutdown::CancellationToken, timers,
};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::{
    assignment::Assignment,
    resources::{Follower, Resources, WorkOrder},
    run_metrics::RunMetrics,
    run_queue::RunQueue,
    status::AssignmentStatus,
};
use crate::{
    consume::{Shares, consume_share},
    rabbitmq::{BrokerSettings, RabbitQueue, metrics::BrokerMetrics, topology::Topology},
    stage::Stage,
};

/// How often a worker that is stopping checks whether its paid requests are answered.
const DRAIN_INTERVAL: Duration = Duration::from_millis(100);

/// A standing worker. All assignments of the process share it.
pub(super) struct StandingWorker<R> {
    pub resources: R,
    /// Names the worker in its reports.
    pub id: String,
    pub amqp_url: String,
    /// Divides the capacity of the worker among the assignments.
    pub shares: Shares,
    /// Cancelled when the process is told to stop.
    pub stop: CancellationToken,
    pub broker_metrics: BrokerMetrics,
}

impl<R: Resources> StandingWorker<R> {
    /// Serves a run until the assignment has ended, and its last results are published.
    pub async fn serve(self: Arc<Self>, assignment: Arc<Assignment>, metrics: Arc<RunMetrics<R::Metrics>>) {
        let Assignment { run, ending, .. } = &*assignment;
        let Some(broker) = ending.finish.run_until_cancelled(self.connect(&run.name)).await else { return };

        let status = Arc::new(AssignmentStatus::<R>::new(&self.id, &assignment, metrics));
        let reported_status = Arc::clone(&status);
        let run_queue = RunQueue::new(broker.clone(), run, R::REPORT, move || reported_status.report());
        let publishing_process_status = broker.keep_reporting_servers(
            R::PROGRAM,
            || status.problem(),
            || status.failing_servers(),
            || status.resources(),
        );

        let work = async {
            self.work(&assignment, &status, &run_queue).await;
            // The usage may include answers that have led to no result. If the broker stays away, it is lost.
            let _ = run_queue.report_usage(&ending.abandon).await;
        };

        // Only the first of these futures can complete. The other three run until it does.
        tokio::select! {
            () = work => {}
            never = status.keep_reporting(&run_queue, ending) => match never {},
            never = publishing_process_status => match never {},
            never = self.end_after_stop(&assignment, &status.account, &broker) => match never {},
        }

        self.sign_off(&status, &run_queue, &broker).await;
        tokio::spawn(Arc::clone(&status.metrics).linger());
    }

    /// Connects to the queues that begin with `name`, and tries again until that succeeds.
    async fn connect(&self, name: &str) -> RabbitQueue {
        let settings = BrokerSettings::new(self.amqp_url.clone(), name, 0);
        // No queues are declared for an announced run. So no worker brings back the queues of a finished run.
        let mut topology = Topology::new(name);
        topology.is_unchecked = true;

        let log_throttle = LogThrottle::default();
        loop {
            let metrics = self.broker_metrics.clone();
            match RabbitQueue::connect_with(&settings, R::PROGRAM, topology.clone(), metrics).await {
                Ok(queue) => return queue,
                Err(error) => {
                    if log_throttle.allows(name) {
                        tracing::warn!(%error, "cannot reach the queues of a run");
                    }
                }
            }
            sleep(timers::RETRY_PAUSE.get()).await;
        }
    }

    /// Makes a stage for the plan, offers it to the coordinator, and runs it if the plan is fixed.
    async fn work(&self, assignment: &Assignment, status: &AssignmentStatus<R>, queue: &RunQueue) {
        let Assignment { run, ending, .. } = assignment;
        let order = assignment.work_order(&self.id);

        // The examiner takes the review test while it builds its stage. Those requests cost money, so the normal signal
        // to end (`finish`) lets them complete and be counted. Only the signal to end quickly (`hurry`) interrupts
        // them.
        let give_up_signal = if order.is_examiner { &ending.hurry } else { &ending.finish };
        let follower =
            give_up_signal.run_until_cancelled(self.wait_until_able_to_follow(&order, status)).await.flatten();
        let Some(follower) = follower else { return };

        let Follower { stage, route, concurrency, offer } = status.follower.get_or_init(|| follower);
        status.awaits_service.store(false, Ordering::SeqCst);
        status.state.send_replace(WorkerState::Offers(offer.clone()));

        let only_collects_offers = run.plan.is_some() && !run.is_fixed;
        if only_collects_offers {
            // When the coordinator announces the fixed plan, this assignment ends and a new one begins.
            return ending.finish.cancelled().await;
        }

        tracing::info!(run = run.name, concurrency = stage.concurrency().min(*concurrency), "working");
        let share = self.shares.add(&run.run);
        let metrics = status.metrics.stage.clone();
        consume_share(Arc::clone(stage), queue.clone(), *route, *concurrency, metrics, share, ending.clone()).await;
    }

    /// Tries again and again to make a stage that follows the plan. Meanwhile, the reports say why the worker refuses.
    /// Returns `None` if the assignment ends first.
    async fn wait_until_able_to_follow(
        &self,
        order: &WorkOrder<'_>,
        status: &AssignmentStatus<R>,
    ) -> Option<Follower<R::Stage>> {
        let log_throttle = LogThrottle::default();
        let mut backoff = Backoff::new(timers::RETRY_PAUSE.get(), timers::REPORT_INTERVAL.get());
        loop {
            let failure = match &order.run.plan {
                Some(plan) if plan.version != VERSION => {
                    Failure::Usage(format!("it has version {VERSION}, but the run needs {}", plan.version))
                }
                _ => match self.resources.follow(order, &status.metrics.program_specific, &status.account).await {
                    Ok(follower) => return Some(follower),
                    // The permit is revoked when the assignment ends, so there is no point in trying again.
                    Err(_) if order.permit.is_revoked() => return None,
                    Err(failure) => failure,
                },
            };

            let reason = failure.to_string();
            if log_throttle.allows(&reason) {
                tracing::info!(run = order.run.name, reason, "this worker cannot serve a run");
            }
            let is_plan_unsuitable = matches!(failure, Failure::Usage(_));
            status.awaits_service.store(!is_plan_unsuitable, Ordering::SeqCst);
            status.state.send_replace(WorkerState::Refuses(reason));

            sleep(if is_plan_unsuitable { timers::PLAN_REFUSAL_PAUSE.get() } else { backoff.next_pause() }).await;
        }
    }

    /// Ends the assignment when the process is told to stop. Once all paid requests are answered, the unfinished
    /// records have only a short time. Paid results wait for the broker as long as the worker would wait for an answer.
    async fn end_after_stop(&self, assignment: &Assignment, account: &R::Account, broker: &RabbitQueue) -> ! {
        self.stop.cancelled().await;
        let deadline = Instant::now() + timers::LONGEST_REQUEST.get();
        assignment.end();

        while R::has_paid_requests(account) {
            sleep(DRAIN_INTERVAL).await;
        }
        assignment.ending.hurry.cancel();

        if R::has_paid(account) {
            if !broker.is_connected() {
                tracing::warn!("waiting for the broker, to hand over paid answers; a second signal loses them");
            }
            sleep_until(deadline).await;
        }
        assignment.ending.abandon.cancel();
        std::future::pending().await
    }

    /// Publishes the last report of an assignment, and closes its connections.
    async fn sign_off(&self, status: &AssignmentStatus<R>, run_queue: &RunQueue, broker: &RabbitQueue) {
        status.state.send_replace(WorkerState::Gone);
        let _ = timeout(timers::REPORT_INTERVAL.get(), run_queue.publish_report()).await;

        // Only a process that is stopping reports its end. Otherwise it may go on with a new assignment for this run.
        if self.stop.is_cancelled() {
            let _ = timeout(timers::REPORT_INTERVAL.get(), broker.report_end(R::PROGRAM)).await;
        }
        broker.close().await;
    }
}
