//! How `eval`, `solve` and `serve` use a fleet: they invite standing workers to their queues, and delete these at the end.
//!
//! Several commands may share a name, also with a run or with workers of its own. So only the last one deletes anything.

use std::{convert::Infallible, time::Duration};

use records::fleet::Announcement;
use runtime::error::Failure;
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::{
    BrokerSettings, RabbitQueue,
    announcements::{self, Announcements},
};
use crate::{QueueError, QueueName, legacy::claim};

/// The name under which these commands say what they do.
pub const PROGRAM: &str = "eval";

/// A process that is told to stop must end soon, even if the broker is down.
const END_TIMEOUT: Duration = Duration::from_secs(20);
/// A worker that is still there after this time has `--run`, and keeps the queues.
const LEAVING_TIME: Duration = Duration::from_secs(8);
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// A command that sends requests to worker-exec.
pub struct Guest {
    /// Its queues.
    pub queue: RabbitQueue,
    amqp_url: String,
    invitation: AbortOnDropHandle<Infallible>,
}

impl Guest {
    /// Declares the queues, and keeps inviting workers.
    pub async fn connect(broker: &BrokerSettings) -> Result<Self, Failure> {
        let queue = RabbitQueue::connect(broker, PROGRAM).await?;
        let (own_queue, stream) = (queue.clone(), Announcements::new(&broker.amqp_url, PROGRAM)?);
        let invitation = tokio::spawn(async move {
            tokio::select! {
                never = keep_inviting(&own_queue, &stream) => never,
                never = own_queue.keep_reporting(PROGRAM, || None) => never,
            }
        });
        Ok(Self { queue, amqp_url: broker.amqp_url.clone(), invitation: AbortOnDropHandle::new(invitation) })
    }

    /// Deletes the queues unless another process needs them, and closes the connections.
    pub async fn leave(&self) {
        self.invitation.abort();
        if !matches!(timeout(END_TIMEOUT, self.clean_up()).await, Ok(Ok(()))) {
            let command = self.queue.listed().purge_command();
            tracing::warn!("the queues of this command may be left; `{command}` deletes them");
        }
        let _ = self.queue.try_close().await; // it has nothing to acknowledge
    }

    async fn clean_up(&self) -> Result<(), Failure> {
        self.queue.report_end(PROGRAM).await?;
        if self.is_shared().await? {
            return Ok(());
        }
        let stream = Announcements::new(&self.amqp_url, PROGRAM)?;
        stream.announce(&Announcement { has_ended: true, ..invitation_to(&self.queue) }).await;
        stream.close().await;
        let unused = async {
            for name in [QueueName::Inputs, QueueName::InputsIsolated] {
                while self.queue.depth(name).await?.consumers > 0 {
                    sleep(CHECK_INTERVAL).await;
                }
            }
            Ok::<_, QueueError>(())
        };
        if let Ok(result) = timeout(LEAVING_TIME, unused).await {
            result?;
            self.queue.delete().await?;
        }
        Ok(())
    }

    async fn is_shared(&self) -> Result<bool, QueueError> {
        let queue = &self.queue;
        let has_guest = queue.processes().await?.iter().any(|process| process.program == PROGRAM);
        let has_run = claim::is_claimed(queue).await?
            || queue.has_owner().await?
            || queue.depth(QueueName::Progress).await?.ready > 0;
        let has_own_workers = !queue.read_queue(queue.topology().settings_queue(), 1).await?.is_empty();
        Ok(has_guest || has_run || has_own_workers)
    }
}

fn invitation_to(queue: &RabbitQueue) -> Announcement {
    let name = queue.topology().exchange().to_string();
    Announcement { run: name.clone(), name, ..Announcement::default() }
}

async fn keep_inviting(queue: &RabbitQueue, stream: &Announcements) -> Infallible {
    loop {
        // A run of `submit` has workers of its own.
        if matches!(claim::is_claimed(queue).await, Ok(false)) {
            stream.announce(&invitation_to(queue)).await;
        }
        sleep(announcements::INTERVAL).await;
    }
}
