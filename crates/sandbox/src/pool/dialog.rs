//! A process that gets several messages, and keeps its sandbox meanwhile.

use runtime::attempt::StageError;

use super::{Pool, Shared, slots::Slot};
use crate::{
    cpu_meter::CpuMeter,
    job::END_OF_DIALOG,
    report::ProcessReport,
    session::{Session, Turn},
};

/// A sandbox for one process. Whoever holds it must not wait for another program.
pub struct Dialog<'a> {
    shared: &'a Shared,
    meter: Option<&'a CpuMeter>,
    /// `None` once the process has ended.
    sandbox: Option<Session>,
    _slot: Slot<'a>,
}

impl Pool {
    /// Waits for a sandbox. The first message of the dialog is its job.
    ///
    /// # Errors
    /// [`StageError::Unavailable`] if no sandbox can be opened.
    pub async fn dialog<'a>(&'a self, meter: Option<&'a CpuMeter>) -> Result<Dialog<'a>, StageError> {
        let shared = &*self.shared;
        let slot = shared.slots.take(false).await;
        let slot = slot.ok_or_else(|| StageError::Unavailable("the sandboxes are being closed".into()))?;
        let sandbox = Some(shared.get_sandbox(self.memory_bytes, false).await?);
        shared.metrics.busy.inc();
        Ok(Dialog { shared, meter, sandbox, _slot: slot })
    }
}

impl Dialog<'_> {
    /// Sends a message and returns what the process reports. `None` if it has ended instead, or if the sandbox broke.
    pub async fn say(&mut self, message: &[u8]) -> Option<ProcessReport> {
        let anomaly = match self.sandbox.as_mut()?.take_turn(message).await {
            Ok(Turn::Waits(report)) => return Some(*report),
            Ok(Turn::Ended(exit)) => {
                self.shared.metrics.count_process(&exit);
                self.meter.inspect(|meter| meter.add(&exit));
                Some(exit.anomaly).filter(|text| !text.is_empty())
            }
            Err(error) => Some(format!("{error:#}")),
        };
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
        if let Some(sandbox) = self.sandbox.take() {
            self.shared.retire(sandbox, "anomaly", "its search was given up");
        }
    }
}
