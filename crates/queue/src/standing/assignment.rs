//! An assignment's permission to spend, and its signal to end. Both follow the announcements of its run.

use records::fleet::{Announcement, ServersByRole};
use runtime::{
    permit::{Grant, Permit},
    timers,
};
use tokio::sync::watch;

use super::resources::WorkOrder;
use crate::{consume::Ending, rabbitmq::announcements::LiveRun, unique_id};

/// The work of this worker for one announced run.
pub(super) struct Assignment {
    /// The announcement with which the assignment began.
    pub run: Announcement,
    /// Names the assignment in its reports, and in the token allowances of later announcements.
    pub id: String,
    pub ending: Ending,
    /// Says when the worker may begin a paid request.
    permit: Permit,
    /// The LLM servers of the fleet, from the latest announcement.
    servers: watch::Sender<Option<ServersByRole>>,
}

impl Assignment {
    pub fn new(run: &LiveRun) -> Self {
        let assignment = Self {
            run: run.announcement.clone(),
            id: unique_id(),
            ending: Ending::separate(),
            permit: Permit::default(),
            servers: watch::Sender::default(),
        };
        assignment.renew(run);
        assignment
    }

    /// Takes over the latest announcement, which permits paid requests for a further [`timers::RUN_SILENCE`].
    pub fn renew(&self, run: &LiveRun) {
        // A run without allowances has no limit. If it has some, an assignment that is not listed may spend nothing
        // yet.
        let allowances = run.announcement.allowances.as_ref();
        let max_tokens = allowances.map(|allowances| allowances.get(&self.id).copied().unwrap_or(0));

        self.permit.renew(Grant { until: Some(run.heard_at + timers::RUN_SILENCE.get()), max_tokens });
        self.servers.send_replace(run.announcement.servers.clone());
    }

    /// Forbids further paid requests, and tells the work to end.
    pub fn end(&self) {
        self.permit.revoke();

        if self.run.plan.is_some() {
            self.ending.finish.cancel();
        } else {
            // Work without a plan has no paid requests that are worth waiting for, and its queues may be deleted at
            // once. So nothing waits.
            self.ending.abandon.cancel();
        }
    }

    /// Returns what the run asks of the worker with this id.
    pub fn work_order(&self, worker_id: &str) -> WorkOrder<'_> {
        WorkOrder {
            run: &self.run,
            is_examiner: self.run.examiner.as_deref() == Some(worker_id),
            permit: &self.permit,
            servers: self.servers.subscribe(),
        }
    }
}
