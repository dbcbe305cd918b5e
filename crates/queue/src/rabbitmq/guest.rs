//! Lets `eval`, `solve` and `serve` run their programs in a fleet. Such a command is a *guest*: it declares queues,
//! invites the standing workers to them, and deletes the queues when it ends.
//!
//! The name of these queues may also be used by other guests or by a run. So a guest deletes the queues only
//! if nobody else uses them.
//!
//! A guest *invites* the standing workers by announcing its queues as if they were those of a run.

use std::time::Duration;

use records::fleet::Announcement;
use runtime::{error::Failure, timers};
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::{BrokerSettings, RabbitQueue, announcements::Announcements};
use crate::{QueueError, QueueName};

/// The program name in the status of every guest.
pub const PROGRAM: &str = "eval";

/// How long a guest tries to clean up. A process that is told to stop must end soon, even if the broker is down.
const CLEAN_UP_TIMEOUT: Duration = Duration::from_secs(20);

/// How long workers need to leave after the invitation has ended. If one is still there afterwards, another process has
/// invited it, and needs the queues.
const LEAVING_TIME: Duration = Duration::from_secs(8);

/// How often a guest checks whether the workers have left.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// A command that sends requests to worker-exec.
pub struct Guest {
    /// The queues for its requests.
    pub queue: RabbitQueue,
    amqp_url: String,
    /// Keeps inviting workers, and publishing the status of this process.
    background_task: AbortOnDropHandle<!>,
}

impl Guest {
    /// Declares the queues, and keeps inviting workers.
    pub async fn connect(broker: &BrokerSettings) -> Result<Self, Failure> {
        let queue = RabbitQueue::connect(broker, PROGRAM).await?;
        let announcements = Announcements::new(&broker.address.amqp_url, PROGRAM)?;

        let queue_for_task = queue.clone();
        let task = tokio::spawn(async move {
            tokio::select! {
                never = keep_inviting(&queue_for_task, &announcements) => never,
                never = queue_for_task.keep_reporting(PROGRAM, || None) => never,
            }
        });

        Ok(Self { queue, amqp_url: broker.address.amqp_url.clone(), background_task: AbortOnDropHandle::new(task) })
    }

    /// Deletes the queues unless another process needs them, and closes the connections.
    pub async fn leave(&self) {
        self.background_task.abort();

        let has_cleaned_up = timeout(CLEAN_UP_TIMEOUT, self.clean_up()).await.is_ok_and(|result| result.is_ok());
        if !has_cleaned_up {
            let command = self.queue.listed().purge_command();
            tracing::warn!("the queues of this command may be left; `{command}` deletes them");
        }

        // A failure loses nothing, because a guest has no messages to acknowledge.
        let _ = self.queue.try_close().await;
    }

    async fn clean_up(&self) -> Result<(), Failure> {
        self.queue.report_end(PROGRAM).await?;
        if self.are_queues_used_by_others().await? {
            return Ok(());
        }

        self.end_invitation().await?;
        match timeout(LEAVING_TIME, self.wait_until_workers_have_left()).await {
            Ok(waited) => waited?,
            Err(_workers_stay) => return Ok(()),
        }

        Ok(self.queue.delete().await?)
    }

    async fn are_queues_used_by_others(&self) -> Result<bool, QueueError> {
        let queue = &self.queue;
        let has_other_guest = queue.processes().await?.iter().any(|process| process.program == PROGRAM);

        // A run has an owner, or has left its status.
        let has_run = queue.has_owner().await? || queue.depth(QueueName::Progress).await?.ready > 0;

        Ok(has_other_guest || has_run)
    }

    async fn end_invitation(&self) -> Result<(), Failure> {
        let announcements = Announcements::new(&self.amqp_url, PROGRAM)?;
        announcements.announce(&Announcement { has_ended: true, ..invitation_to(&self.queue) }).await;
        announcements.close().await;
        Ok(())
    }

    async fn wait_until_workers_have_left(&self) -> Result<(), QueueError> {
        for name in [QueueName::Inputs, QueueName::InputsIsolated] {
            while self.queue.depth(name).await?.consumers > 0 {
                sleep(CHECK_INTERVAL).await;
            }
        }
        Ok(())
    }
}

/// Creates an invitation, which is an announcement without a plan (the settings of a run).
fn invitation_to(queue: &RabbitQueue) -> Announcement {
    let name = queue.topology().exchange().to_string();
    Announcement { run: name.clone(), name, ..Announcement::default() }
}

async fn keep_inviting(queue: &RabbitQueue, announcements: &Announcements) -> ! {
    loop {
        announcements.announce(&invitation_to(queue)).await;
        sleep(timers::ANNOUNCE_INTERVAL.get()).await;
    }
}
