//! Makes this coordinator the only one of its run. Only the owner announces the run, and says how far it is.

use std::{
    convert::Infallible,
    sync::Arc,
    time::{Duration, Instant},
};

use queue::{
    QueueError, QueueName,
    legacy::claim,
    rabbitmq::{BrokerSettings, LOCK_TIMEOUT, RabbitQueue, ownership::Ownership},
};
use records::message::RunId;
use runtime::{error::Failure, log_throttle::LogThrottle};
use tokio::time::{sleep, timeout};

use super::name::RunName;
use crate::{
    progress::run_status::{RunStatus, last_status},
    sink::monitor::{PUBLISH_INTERVAL, RunMonitor},
};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);

pub struct Owner {
    pub queue: RabbitQueue,
    pub ownership: Arc<Ownership>,
    /// The token of the owner before this one.
    predecessor: Option<String>,
}

impl Owner {
    /// Waits for the coordinator that this one replaces. `run_id` is that of the output, if its run has begun.
    ///
    /// # Errors
    /// [`Failure::Usage`] if another process stays the owner, or the name belongs to another run.
    pub async fn take(broker: &BrokerSettings, name: &RunName, run_id: Option<&RunId>) -> Result<Self, Failure> {
        let queue = RabbitQueue::connect(broker, "sink").await?;
        let ownership = Arc::new(Ownership::seek(queue.clone()));
        wait_for_turn(&queue, &ownership, LOCK_TIMEOUT.max(Duration::from_secs(broker.startup_wait))).await?;
        let purge_command = queue.listed().purge_command();
        if let Ok(Some(holder)) = claim::holder(&queue).await
            && Some(&holder.run_id) != run_id
        {
            return Err(Failure::Usage(format!(
                "`submit` has begun another run with the name `{}`; choose another --run, or delete it with `{purge_command}`",
                broker.part_name()?
            )));
        }
        let last = read_status(&queue).await;
        if last.as_ref().is_some_and(|last| name.is_taken(last)) {
            return Err(Failure::Usage(format!(
                "a stopped run with another output has the name `{}`; choose another --run, or give that run up with `{purge_command}`",
                name.name
            )));
        }
        Ok(Self { queue, ownership, predecessor: last.and_then(|last| Some(last.fleet?.owner)) })
    }

    /// Waits until another process has taken the run, as it may while this one is cut off from the broker.
    pub async fn replaced(&self) -> Failure {
        loop {
            sleep(CHECK_INTERVAL).await;
            if !self.ownership.is_held()
                && let Some(other) = last_status(&self.queue).await.and_then(|status| status.fleet)
                && other.owner != self.ownership.token()
                && Some(&other.owner) != self.predecessor.as_ref()
            {
                let name = self.queue.topology().exchange();
                return Failure::Usage(format!("a process on {} has taken the run `{name}` over", other.host));
            }
        }
    }

    pub async fn keep_publishing(&self, monitor: &RunMonitor) -> Infallible {
        loop {
            sleep(PUBLISH_INTERVAL).await;
            self.ownership.held().await;
            monitor.publish(&self.queue).await;
        }
    }
}

/// Fails only if another process is in the way. While the broker is down or blocked, it waits.
async fn wait_for_turn(queue: &RabbitQueue, ownership: &Ownership, patience: Duration) -> Result<(), Failure> {
    let begun = Instant::now();
    let log_throttle = LogThrottle::default();
    loop {
        let is_held = timeout(CHECK_INTERVAL, ownership.held()).await.is_ok();
        let has_rival = match queue.is_locked("sink").await {
            Ok(false) if is_held => return Ok(()),
            Ok(false) => ownership.has_rival(),
            is_locked => is_locked.unwrap_or(false),
        };
        if has_rival && begun.elapsed() >= patience {
            let lock = queue.topology().queue(QueueName::Owner).to_string();
            return Err(Failure::Usage(QueueError::Taken(lock).to_string()));
        }
        let reason = if has_rival { "another process works on this run" } else { "the broker takes no messages" };
        if (has_rival || begun.elapsed() >= 2 * CHECK_INTERVAL) && log_throttle.allows(reason) {
            tracing::warn!("waiting, because {reason}");
        }
        if is_held {
            sleep(CHECK_INTERVAL).await;
        }
    }
}

/// What the last owner has said. A failed read must not pass for an unused name.
async fn read_status(queue: &RabbitQueue) -> Option<RunStatus> {
    loop {
        match queue.peek(QueueName::Progress).await {
            Ok(status) => return serde_json::from_slice(&status?).ok(),
            Err(_) => sleep(CHECK_INTERVAL).await, // the consumers log an outage
        }
    }
}
