//! Tells the workers that the run has ended, and deletes its queues.

use std::time::Duration;

use queue::QueueName;
use records::fleet::Announcement;
use runtime::failpoint;
use tokio::time::{sleep, timeout};

use super::{BROKER_TIMEOUT, CHECK_INTERVAL, FleetLink};

/// The longest wait for the deletion of all queues. A busy broker needs longer for that than [`BROKER_TIMEOUT`].
const DELETE_TIMEOUT: Duration = Duration::from_secs(60);

impl FleetLink<'_> {
    /// Tells the workers to stop, and waits until they have reported the requests that were under way.
    pub async fn wait_for_last_requests(&self) {
        // The run needs no worker any more, so none counts as missing.
        self.roles.replace(&[]);
        self.announcement.send_modify(|announcement| announcement.has_ended = true);

        while self.roster().llm_assignments().next().is_some() {
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Tells the workers to stop, deletes the queues unless `keeps_queues` is set, and closes the connections.
    pub async fn end(self, keeps_queues: bool, publish_last_status: impl Future<Output = ()>) {
        let mut announcement = self.announcement.borrow().clone();
        announcement.has_ended = true;

        let is_announced = self.announce_end(&announcement, publish_last_status).await;
        let mut is_deleted = false;
        if is_announced && !keeps_queues {
            is_deleted = self.delete_queues().await;
        }

        self.ownership.stop_seeking();
        if is_announced {
            // If closing fails, the broker may deliver some outcomes and reports again, which changes nothing.
            let closing = async { tokio::join!(self.queue.try_close(), self.stream.close()) };
            let _ = timeout(BROKER_TIMEOUT, closing).await;
        }

        if !is_deleted && !keeps_queues {
            let command = self.queue.listed().purge_command();
            tracing::warn!("the queues of {} may be left; `{command}` deletes them", announcement.name);
        }
    }

    /// Saves the usage, and sends the last announcement and the last status. Returns whether that has succeeded in time.
    async fn announce_end(&self, announcement: &Announcement, publish_last_status: impl Future<Output = ()>) -> bool {
        let announcing = async {
            // If another process has taken the run, this waits until the timeout, and nothing is sent.
            self.ownership.held().await;
            let (saved, ..) = tokio::join!(self.save_usage(), self.stream.announce(announcement), publish_last_status);
            saved.is_ok()
        };
        timeout(BROKER_TIMEOUT, announcing).await.unwrap_or(false)
    }

    /// Returns whether the queues were deleted in time.
    async fn delete_queues(&self) -> bool {
        let deleting = async {
            // A worker whose queue is deleted would log an outage, so the workers get some time to leave.
            let _ = timeout(BROKER_TIMEOUT / 4, self.wait_until_queues_are_unused()).await;
            self.ownership.stop_seeking();

            failpoint::pass("queues.before_delete");
            let is_deleted = self.queue.delete().await.is_ok();
            if is_deleted {
                failpoint::pass("queues.deleted");
            }
            is_deleted
        };
        timeout(DELETE_TIMEOUT, deleting).await.unwrap_or(false)
    }

    async fn wait_until_queues_are_unused(&self) {
        for name in QueueName::ALL.into_iter().filter(|name| name.holds_work() || *name == QueueName::Reports) {
            while self.queue.depth(name).await.is_ok_and(|depth| depth.consumers > 0) {
                sleep(CHECK_INTERVAL).await;
            }
        }
    }
}
