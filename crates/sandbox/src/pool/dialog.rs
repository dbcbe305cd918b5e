//! Runs a *dialog*: one process that answers several messages, and keeps its sandbox between them.

use runtime::attempt::StageError;

use super::{
    Pool, SharedPool, closing_error,
    sandboxes::HealthCheck,
    slots::{Slot, SlotUse},
};
use crate::{
    cpu_meter::CpuMeter,
    job::END_OF_DIALOG,
    report::ProcessReport,
    session::{DialogReply, Session},
};

/// A sandbox that is reserved for one process. A dialog occupies a slot of the pool, so its holder must not wait for
/// another program, which might need that slot.
pub struct Dialog<'a> {
    shared: &'a SharedPool,
    meter: Option<&'a CpuMeter>,
    /// `None` once the process has ended.
    sandbox: Option<Session>,
    _slot: Slot<'a>,
}

impl Pool {
    /// Waits for a sandbox. The first message to the dialog must be the job that starts its process.
    ///
    /// # Errors
    /// [`StageError::Unavailable`] if no sandbox can be opened.
    pub async fn dialog<'a>(&'a self, meter: Option<&'a CpuMeter>) -> Result<Dialog<'a>, StageError> {
        let shared = &*self.shared;
        let slot = shared.slots.take(SlotUse::BesideOthers).await.ok_or_else(closing_error)?;
        let sandbox = shared.get_sandbox(self.memory_bytes, HealthCheck::IfDue).await?;

        shared.metrics.busy.inc();
        Ok(Dialog { shared, meter, sandbox: Some(sandbox), _slot: slot })
    }
}

impl Dialog<'_> {
    /// Sends a message and returns what the process reports. `None` if it has ended instead, or if the sandbox broke.
    pub async fn say(&mut self, message: &[u8]) -> Option<ProcessReport> {
        let sandbox = self.sandbox.as_mut()?;
        let anomaly = match sandbox.take_turn(message).await {
            Ok(DialogReply::Waits(report)) => return Some(*report),
            Ok(DialogReply::Ended(exit)) => {
                self.shared.metrics.count_process(&exit);
                if let Some(meter) = self.meter {
                    meter.add(&exit);
                }
                if exit.anomaly.is_empty() { None } else { Some(exit.anomaly) }
            }
            Err(error) => Some(format!("{error:#}")),
        };

        // The process is gone, so the dialog no longer needs its sandbox.
        self.shared.put_back(self.sandbox.take()?, anomaly.as_deref());
        None
    }

    /// Ends the process and frees the sandbox.
    pub async fn end(mut self) {
        self.say(&END_OF_DIALOG).await;
    }
}

impl Drop for Dialog<'_> {
    fn drop(&mut self) {
        self.shared.metrics.busy.dec();

        // If the dialog was not ended, its process still occupies the sandbox, so the sandbox cannot be used again.
        if let Some(sandbox) = self.sandbox.take() {
            self.shared.retire(sandbox, "anomaly", "its search was given up");
        }
    }
}
