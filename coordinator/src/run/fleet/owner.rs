//! Makes this coordinator the only one of its run. That coordinator is called the run's owner. Only the owner announces
//! the run to the workers, and publishes the run's progress.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use queue::rabbitmq::{BrokerSettings, RabbitQueue, ownership::Ownership};
use runtime::{error::Failure, log_throttle::LogThrottle, timers};
use store::run_status::RunStatus;
use tokio::time::{sleep, timeout};

use super::name::{RunName, last_status};
use crate::progress::monitor::RunMonitor;

const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// The shortest wait for an earlier owner. The broker needs a moment to notice that a process was killed.
const MIN_PATIENCE: Duration = Duration::from_secs(8);

/// This process as the owner of a run.
pub struct RunOwner {
    pub queue: RabbitQueue,
    /// The ownership is lost while the process is cut off from the broker, and is then sought again.
    pub ownership: Arc<Ownership>,
    /// The token of the owner before this one.
    predecessor: Option<String>,
}

impl RunOwner {
    /// Waits until the run's earlier coordinator has gone, and becomes the owner.
    ///
    /// # Errors
    /// [`Failure::Usage`] if another process stays the owner, or the name belongs to another run.
    pub async fn take(broker: &BrokerSettings, name: &RunName) -> Result<Self, Failure> {
        let queue = RabbitQueue::connect(broker, "sink").await?;
        let ownership = Arc::new(Ownership::seek(queue.clone()));
        let patience = MIN_PATIENCE.max(Duration::from_secs(broker.address.startup_wait));
        wait_for_turn(&queue, &ownership, patience).await?;

        let purge_command = queue.listed().purge_command();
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

/// Waits until this process has the ownership.
///
/// It fails only if another process is still in the way after `patience`. While the broker is down or blocked, it waits.
async fn wait_for_turn(queue: &RabbitQueue, ownership: &Ownership, patience: Duration) -> Result<(), Failure> {
    let waiting_since = Instant::now();
    let log_throttle = LogThrottle::default();

    while timeout(CHECK_INTERVAL, ownership.held()).await.is_err() {
        let has_rival = ownership.has_rival();
        if has_rival && waiting_since.elapsed() >= patience {
            let name = queue.topology().exchange();
            return Err(Failure::Usage(format!(
                "another process works on this run, `{name}`; a different run needs another --run"
            )));
        }

        let reason = if has_rival { "another process works on this run" } else { "the broker takes no messages" };
        let is_worth_a_warning = has_rival || waiting_since.elapsed() >= 2 * CHECK_INTERVAL;
        if is_worth_a_warning && log_throttle.allows(reason) {
            tracing::warn!("waiting, because {reason}");
        }
    }
    Ok(())
}

/// Returns the status that the last owner has published. A failed read is repeated, because returning `None` would
/// wrongly suggest that no run uses this name.
async fn read_status_until_it_works(queue: &RabbitQueue) -> Option<RunStatus> {
    loop {
        match queue.run_status().await {
            Ok(Some((body, _))) => return serde_json::from_slice(&body).ok(),
            Ok(None) => return None,
            // The consumers log an outage, so the error is not logged here.
            Err(_) => sleep(CHECK_INTERVAL).await,
        }
    }
}
