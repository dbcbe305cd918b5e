//! The background tasks of a pool. Each slot has a task that takes jobs from the pool's queue and runs them.

use std::{sync::Arc, time::Duration};

use runtime::attempt::StageError;
use tokio::task::JoinSet;

use super::{
    MAX_BATCH_SIZE, QueuedJob, SharedPool, Sharing, sandboxes::HealthCheck, slots::SlotUse, slots_for_backend,
};
use crate::{protocol::ExitCause, report::ProcessReport};

/// How often a pool without a fixed size counts the sandboxes of its backend.
const COUNT_INTERVAL: Duration = Duration::from_secs(1);

/// Runs jobs in one sandbox at a time until the pool is closed.
pub(super) async fn run_slot(shared: Arc<SharedPool>) {
    loop {
        let batch = shared.next_batch().await;
        let Some(first_job) = batch.first() else { continue };

        let slot_use = if first_job.sharing == Sharing::Nothing { SlotUse::Alone } else { SlotUse::BesideOthers };
        let Some(_slot) = shared.slots.take(slot_use).await else { return };

        shared.metrics.busy.inc();
        let result = shared.run_batch(&batch).await;
        shared.metrics.busy.dec();

        shared.send_replies(batch, result);
    }
}

/// Keeps one slot for each sandbox of the backend. Their number changes when a user scales them with Docker Compose.
pub(super) async fn follow_backend(shared: Arc<SharedPool>) {
    let initial_slots = shared.slots.count();
    let mut added_tasks = JoinSet::new();
    let mut previous_count = initial_slots;

    loop {
        tokio::time::sleep(COUNT_INTERVAL).await;
        let Some(count) = slots_for_backend(&*shared.backend) else { return };

        // A sandbox that restarts is missing for a moment. So a slot is removed only if the count was lower twice in
        // a row.
        let slots = count.max(previous_count);
        previous_count = count;
        if slots == shared.slots.count() {
            continue;
        }

        tracing::info!(sandboxes = slots, "the number of sandboxes has changed");
        while initial_slots + added_tasks.len() < slots {
            added_tasks.spawn(run_slot(Arc::clone(&shared)));
        }
        shared.metrics.slots.set(slots as i64);
        shared.scripts.set_slots(slots);
        shared.slots.resize(slots).await;
    }
}

impl SharedPool {
    /// Waits for jobs. Returns one job, or several that may share a sandbox. The batch is empty if the task of another
    /// slot has taken the jobs.
    async fn next_batch(&self) -> Vec<QueuedJob> {
        if let Ok(wakeup) = self.wakeups.acquire().await {
            wakeup.forget();
        }

        // Jobs whose callers have stopped waiting are dropped.
        let mut queue = self.queue.lock();
        queue.retain(|job| !job.reply.is_closed());
        let Some(first_job) = queue.front() else { return Vec::new() };

        // A batch takes at most this slot's share of the queue, so that jobs are left for the other slots.
        let fair_share = queue.len() / self.slots.count();
        let max_size = fair_share.clamp(1, MAX_BATCH_SIZE).min(self.max_programs());

        let fits_batch =
            |job: &QueuedJob| job.sharing == Sharing::Sandbox && job.memory_bytes == first_job.memory_bytes;
        let fitting_jobs = queue.iter().take(max_size).take_while(|job| fits_batch(job)).count();

        // If the first job shares no sandbox, it is a batch of its own.
        queue.drain(..fitting_jobs.max(1)).collect()
    }

    /// Runs jobs one after another in the same sandbox. `batch` must not be empty.
    async fn run_batch(&self, batch: &[QueuedJob]) -> Result<Vec<ProcessReport>, StageError> {
        let first_job = &batch[0];
        let check = if first_job.sharing == Sharing::Nothing { HealthCheck::Always } else { HealthCheck::IfDue };
        let mut sandbox = self.get_sandbox(first_job.memory_bytes, check).await?;

        let messages: Vec<&[u8]> = batch.iter().map(|job| job.message.as_slice()).collect();
        let result = sandbox.run(&messages.concat(), batch.len()).await;

        // An anomaly is anything that shows the sandbox to be damaged.
        let anomaly = match &result {
            Ok(reports) => reports.iter().map(|report| &report.exit.anomaly).find(|text| !text.is_empty()).cloned(),
            Err(error) => Some(format!("{error:#}")),
        };
        self.put_back(sandbox, anomaly.as_deref());

        // The programs of the batch that ran after the damage may have wrong results, so the whole batch fails. A
        // single program ran before the damage that it has caused, and keeps its report.
        if batch.len() > 1
            && let Some(reason) = anomaly
        {
            return Err(StageError::Failed(reason));
        }
        result.map_err(|error| StageError::Failed(format!("{error:#}")))
    }

    /// Gives each job its report, or all jobs the same error. Sending fails only if the caller has stopped waiting, so
    /// that failure is ignored.
    fn send_replies(&self, batch: Vec<QueuedJob>, result: Result<Vec<ProcessReport>, StageError>) {
        let reports = match result {
            Ok(reports) => reports,
            Err(error) => {
                for job in batch {
                    let _ = job.reply.send(Err(error.clone()));
                }
                return;
            }
        };

        for (job, report) in batch.into_iter().zip(reports) {
            self.metrics.count_process(&report.exit);
            if let Some(ticket) = &job.ticket
                && report.exit.cause == ExitCause::CpuLimit
            {
                self.scripts.record_timeout(ticket);
            }
            let _ = job.reply.send(Ok(report));
        }
    }
}
