//! Watches whether the run has the workers that it needs.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use queue::rabbitmq::announcements;
use runtime::{error::Failure, log_throttle::LogThrottle, timers};
use tokio::time::{sleep, timeout};

use super::{BROKER_TIMEOUT, CHECK_INTERVAL, FleetLink};

/// While workers are missing, the coordinator checks this often whether the broker is to blame.
const REPLICA_CHECK_INTERVAL: Duration = Duration::from_secs(30);

impl FleetLink<'_> {
    /// Says which workers the run lacks. `None` if it has all that it needs.
    pub fn missing_workers(&self) -> Option<String> {
        let roles = *self.roles.borrow();
        if roles.is_empty() {
            return None;
        }

        match &*self.missing_replica.borrow() {
            // The last argument is the text for the case that no worker has given a reason.
            None => self.roster().missing_workers(roles, "start one"),
            Some(cause) => {
                let missing = self.roster().missing_workers(roles, "none has answered")?;
                Some(format!("{missing}; {cause}"))
            }
        }
    }

    /// Like [`Self::missing_workers`], but only once the workers have had the time to answer and to start.
    pub(super) fn overdue_workers(&self) -> Option<String> {
        let missing = self.missing_workers()?;
        let may_still_come =
            self.last_served.get().elapsed() < timers::ANSWER_TIME.get() || self.roster().has_starting_worker();
        if may_still_come { None } else { Some(missing) }
    }

    /// Whether a worker may still join the run. One that is starting has as long as it needs, and one that cannot reach
    /// its servers has `--startup-wait`.
    pub fn expects_more_workers(&self) -> bool {
        let roster = self.roster();
        if roster.has_starting_worker() && !roster.failing_servers().is_empty() {
            self.last_loading.set(Some(Instant::now()));
        }

        // A server that has loaded its model needs a moment to pass its health check.
        let has_just_loaded =
            self.last_loading.get().is_some_and(|seen| seen.elapsed() < timers::LOADED_SERVER_WAIT.get());
        let may_reach_servers = roster.has_worker_without_servers() && self.started_at.elapsed() < self.startup_wait;
        roster.has_starting_worker() || has_just_loaded || may_reach_servers
    }

    /// Watches the workers, and returns only when the run must end. That happens if workers are missing at the start,
    /// or have halted, which means that they have given up on their LLM servers. If workers go missing after the run
    /// has had all that it needs, the run waits for them without a time limit.
    pub(super) async fn watch_workers(&self) -> Failure {
        let log_throttle = LogThrottle::default();
        let mut was_served = false;
        let mut failing_servers = BTreeSet::new();
        let mut next_replica_check = Instant::now();

        loop {
            sleep(CHECK_INTERVAL).await;
            failing_servers = self.log_failing_servers(&failing_servers);

            let expects_more_workers = self.expects_more_workers();

            let Some(missing) = self.missing_workers() else {
                self.last_served.set(Instant::now());
                was_served |= self.announcement.borrow().is_fixed;
                continue;
            };

            let unserved_for = self.last_served.get().elapsed();
            let may_still_answer = unserved_for < timers::ANSWER_TIME.get()
                || self.announced_at.get().elapsed() < timers::ANSWER_TIME.get();
            if may_still_answer {
                continue;
            }
            if !expects_more_workers && let Some(reason) = self.roster().reason_to_halt(&self.roles.borrow()) {
                return Failure::Unavailable(reason);
            }

            // This check can change the text in `missing`, so the loop begins again after it.
            if Instant::now() >= next_replica_check {
                self.check_replicas().await;
                next_replica_check = Instant::now() + REPLICA_CHECK_INTERVAL;
                continue;
            }

            if !was_served && unserved_for > self.startup_wait && !expects_more_workers {
                return Failure::Unavailable(format!("{missing}. To wait longer, raise --startup-wait"));
            }
            if log_throttle.allows(&missing) {
                tracing::warn!("waiting, because {missing}");
            }
        }
    }

    /// Returns the LLM servers that fail now. If more servers fail now than in `failing_before`, the newly failing ones
    /// are logged.
    fn log_failing_servers(&self, failing_before: &BTreeSet<String>) -> BTreeSet<String> {
        let failing = self.roster().failing_servers();
        if failing.len() > failing_before.len() {
            for server in failing.difference(failing_before) {
                tracing::warn!("an LLM server fails: {server}");
            }
        }
        failing
    }

    /// Notes whether a node of the broker lacks a replica of the stream of announcements.
    async fn check_replicas(&self) {
        let check = timeout(BROKER_TIMEOUT, announcements::missing_replica(&self.amqp_url)).await;
        let problem = check.ok().flatten();
        self.missing_replica.replace(problem.map(|error| error.to_string()));
    }
}
