//! Makes this coordinator the only one of its run. That coordinator is called the run's owner. Only the owner announces
//! the run to the workers, and publishes the run's progress.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use queue::{
    QueueError, QueueName,
    legacy::claim,
    rabbitmq::{BrokerSettings, LOCK_TIMEOUT, RabbitQueue, ownership::Ownership},
};
use records::message::RunId;
use runtime::{error::Failure, log_throttle::LogThrottle, timers};
use tokio::time::{sleep, timeout};

use super::name::RunName;
use crate::{
    progress::run_status::{RunStatus, last_status},
    sink::monitor::RunMonitor,
};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// This process as the owner of a run.
pub struct RunOwner {
    pub queue: RabbitQueue,
    /// The ownership is lost while the process is cut off from the broker, and is then sought again.
    pub ownership: Arc<Ownership>,
    /// The token of the owner before this one.
    predecessor: Option<String>,
}

impl RunOwner {
    /// Waits until the run's earlier coordinator has gone, and becomes the owner. `run_id` is the id in the output, if its run
    /// has begun.
    ///
    /// # Errors
    /// [`Failure::Usage`] if another process stays the owner, or the name belongs to another run.
    pub async fn take(broker: &BrokerSettings, name: &RunName, run_id: Option<&RunId>) -> Result<Self, Failure> {
        let queue = RabbitQueue::connect(broker, "sink").await?;
        let ownership = Arc::new(Ownership::seek(queue.clone()));
        let patience = LOCK_TIMEOUT.max(Duration::from_secs(broker.startup_wait));
        wait_for_turn(&queue, &ownership, patience).await?;

        let purge_command = queue.listed().purge_command();
        if let Ok(Some(submitted_run)) = claim::holder(&queue).await
            && Some(&submitted_run.run_id) != run_id
        {
            return Err(Failure::Usage(format!(
                "`submit` has begun another run with the name `{}`; choose another --run, or delete it with `{purge_command}`",
                broker.part_name()?
            )));
        }

        let earlier_status = read_status_until_it_works(&queue).await;
        if earlier_status.as_ref().is_some_and(|status| name.is_taken(status)) {
            return Err(Failure::Usage(format!(
                "a stopped run with another output has the name `{}`; choose another --run, or give that run up with `{purge_command}`",
                name.name
            )));
        }

        let predecessor = earlier_status.and_then(|status| status.fleet).map(|fleet_run| fleet_run.owner);
        Ok(Self { queue, ownership, predecessor })
    }

    /// Waits until another process has taken the run, which can happen while this one is cut off from the broker.
    pub async fn replaced(&self) -> Failure {
        loop {
            sleep(CHECK_INTERVAL).await;
            if self.ownership.is_held() {
                continue;
            }
            let Some(published) = last_status(&self.queue).await.and_then(|status| status.fleet) else { continue };

            let is_from_this_process = published.owner == self.ownership.token();
            let is_from_predecessor = Some(&published.owner) == self.predecessor.as_ref();
            if !is_from_this_process && !is_from_predecessor {
                let name = self.queue.topology().exchange();
                return Failure::Usage(format!("a process on {} has taken the run `{name}` over", published.host));
            }
        }
    }

    /// Publishes the run's status at intervals, but only while this process is the owner.
    pub async fn keep_publishing(&self, monitor: &RunMonitor) -> ! {
        loop {
            sleep(timers::RUN_STATUS_INTERVAL.get()).await;
            self.ownership.held().await;
            monitor.publish(&self.queue).await;
        }
    }
}

/// Waits until this process has the ownership, and no other process has the lock of the run's sink.
///
/// It fails only if another process is still in the way after `patience`. While the broker is down or blocked, it waits.
async fn wait_for_turn(queue: &RabbitQueue, ownership: &Ownership, patience: Duration) -> Result<(), Failure> {
    let waiting_since = Instant::now();
    let log_throttle = LogThrottle::default();

    loop {
        let is_owner = timeout(CHECK_INTERVAL, ownership.held()).await.is_ok();
        // The lock "sink" is held by a `case2code sink` of the old fleet, which would take the outcomes of this run.
        let has_rival = match queue.is_locked("sink").await {
            Ok(false) if is_owner => return Ok(()),
            Ok(false) => ownership.has_rival(),
            Ok(true) => true,
            Err(_) => false,
        };

        if has_rival && waiting_since.elapsed() >= patience {
            let lock = queue.topology().queue(QueueName::Owner).to_string();
            return Err(Failure::Usage(QueueError::Taken(lock).to_string()));
        }

        let reason = if has_rival { "another process works on this run" } else { "the broker takes no messages" };
        let is_worth_a_warning = has_rival || waiting_since.elapsed() >= 2 * CHECK_INTERVAL;
        if is_worth_a_warning && log_throttle.allows(reason) {
            tracing::warn!("waiting, because {reason}");
        }

        // A process that is not the owner has already spent this time in the timeout above.
        if is_owner {
            sleep(CHECK_INTERVAL).await;
        }
    }
}

/// Returns the status that the last owner has published. A failed read is repeated, because returning `None` would
/// wrongly suggest that no run uses this name.
async fn read_status_until_it_works(queue: &RabbitQueue) -> Option<RunStatus> {
    loop {
        match queue.peek(QueueName::Progress).await {
            Ok(Some(body)) => return serde_json::from_slice(&body).ok(),
            Ok(None) => return None,
            // The consumers log an outage, so the error is not logged here.
            Err(_) => sleep(CHECK_INTERVAL).await,
        }
    }
}
