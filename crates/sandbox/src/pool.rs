//! Runs programs in a pool of sandboxes.
//!
//! [`Pool::run`] puts a job into a queue. Each slot has a task that takes jobs from that queue and runs them in a
//! sandbox.
//!
//! - `slots`: counts the free slots
//! - `slot_tasks`: the tasks of the slots
//! - `sandboxes`: opens, checks, reuses and closes the sandboxes
//! - `dialog`: lends a sandbox to one process that gets several messages

mod dialog;
mod sandboxes;
mod slot_tasks;
mod slots;

use std::{
    collections::VecDeque,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use runtime::attempt::StageError;
use tokio::{
    sync::{Mutex as AsyncMutex, Semaphore, oneshot},
    task::JoinSet,
};

pub use self::dialog::Dialog;
use self::{
    slot_tasks::{follow_backend, run_slot},
    slots::Slots,
};
use crate::{
    backends::backend::Backend,
    job::Job,
    metrics::ExecMetrics,
    report::ProcessReport,
    script_queue::{ScriptQueue, ScriptTicket},
    session::Session,
    settings::{MAX_SLOTS, SandboxSettings, default_slots},
};

/// Largest number of short programs that go to a sandbox together. A program that hangs delays the others only for a
/// moment.
pub const MAX_BATCH_SIZE: usize = 8;
/// After a sandbox has failed to open, the pool reports an outage for this time, or until another sandbox opens.
const OUTAGE_MEMORY: Duration = Duration::from_secs(60);

/// What a program shares with others that wait or run at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sharing {
    /// The sandbox. Programs go there in batches, which is fast. They need short limits.
    Sandbox,
    /// Only the machine.
    Machine,
    /// Nothing. If the program fails, neither the machine's load nor the sandbox is the reason.
    Nothing,
}

/// A pool of sandboxes.
pub struct Pool {
    shared: Arc<SharedPool>,
    /// One task for each slot.
    tasks: Arc<AsyncMutex<JoinSet<()>>>,
    /// The memory limit of the programs that are started through this handle to the pool. See [`Self::with_memory`].
    memory_bytes: u64,
}

/// The part of a pool that its callers and the tasks of its slots share.
struct SharedPool {
    backend: Arc<dyn Backend>,
    sandbox_settings: SandboxSettings,
    slots: Slots,
    /// Whether the number of slots follows the number of the backend's sandboxes, which may come and go.
    follows_backend: bool,
    metrics: ExecMetrics,
    /// The jobs that wait for a slot.
    queue: Mutex<VecDeque<QueuedJob>>,
    /// Each new job adds a permit, which wakes the task of a slot. That task may take several jobs, so there can be more
    /// permits than jobs.
    wakeups: Semaphore,
    scripts: ScriptQueue,
    /// The sandboxes that are open and not in use. The last one is used first.
    free_sandboxes: Mutex<Vec<Session>>,
    outage: Mutex<Option<SandboxOutage>>,
}

/// The last failure to open a sandbox.
struct SandboxOutage {
    reason: String,
    noticed_at: Instant,
}

/// A job that waits for a slot.
struct QueuedJob {
    message: Vec<u8>,
    memory_bytes: u64,
    sharing: Sharing,
    /// Only a job that has passed the [`ScriptQueue`] has a ticket.
    ticket: Option<ScriptTicket>,
    reply: oneshot::Sender<Result<ProcessReport, StageError>>,
}

impl Pool {
    /// Creates a pool of at most `slots` sandboxes. They open when they are needed, except for `first`, which is
    /// open. If `slots` is `None`, the pool uses all sandboxes that the backend has. If the backend creates sandboxes
    /// on demand, the pool uses one for each core.
    pub fn new(
        backend: Arc<dyn Backend>,
        first: Session,
        sandbox_settings: SandboxSettings,
        slots: Option<usize>,
        metrics: ExecMetrics,
    ) -> Self {
        let backend_slots = slots_for_backend(&*backend);
        let follows_backend = slots.is_none() && backend_slots.is_some();
        let slots = slots.or(backend_slots).unwrap_or_else(default_slots);

        metrics.slots.set(slots as i64);
        metrics.opened.inc();
        metrics.open.inc();

        let shared = Arc::new(SharedPool {
            backend,
            sandbox_settings,
            slots: Slots::new(slots),
            follows_backend,
            metrics,
            queue: Mutex::default(),
            wakeups: Semaphore::new(0),
            scripts: ScriptQueue::new(slots),
            free_sandboxes: Mutex::new(vec![first]),
            outage: Mutex::default(),
        });

        let mut tasks = JoinSet::new();
        for _ in 0..slots {
            tasks.spawn(run_slot(Arc::clone(&shared)));
        }
        if shared.follows_backend {
            tasks.spawn(follow_backend(Arc::clone(&shared)));
        }

        Self { memory_bytes: shared.sandbox_settings.memory_bytes, shared, tasks: Arc::new(AsyncMutex::new(tasks)) }
    }

    /// Returns a pool that shares the slots of this one, but gives its programs a lower memory limit. The limit of a
    /// sandbox is fixed when it opens, so a free sandbox is replaced when a program needs another limit.
    pub(crate) fn with_memory(&self, memory_bytes: u64) -> Self {
        let memory_bytes = memory_bytes.min(self.memory_bytes);
        Self { shared: Arc::clone(&self.shared), tasks: Arc::clone(&self.tasks), memory_bytes }
    }

    /// Runs a program in one process.
    ///
    /// # Errors
    /// [`StageError::Unavailable`] if no sandbox can be opened. [`StageError::Failed`] if the sandbox broke. Any program
    /// in it may be the reason.
    pub async fn run(&self, job: &Job<'_>, sharing: Sharing) -> Result<ProcessReport, StageError> {
        // Programs that may be slow wait in the queue of scripts first, so that they leave sandboxes for quick ones.
        let is_script = job.script().is_some();
        let is_quick_run = sharing == Sharing::Sandbox;
        let may_be_slow = (is_script || job.is_timed) && !is_quick_run;
        let ticket = if may_be_slow { Some(self.shared.scripts.admit(job).await) } else { None };

        let (reply, result) = oneshot::channel();
        let queued = QueuedJob { message: job.message(), memory_bytes: self.memory_bytes, sharing, ticket, reply };
        if is_quick_run || is_script {
            self.shared.queue.lock().push_back(queued);
        } else {
            // This job continues the work on a function that has already begun, so it goes before new functions.
            self.shared.queue.lock().push_front(queued);
        }
        self.shared.wakeups.add_permits(1);

        let Ok(result) = result.await else { return Err(closing_error()) };
        let report = result?;
        if let Some(meter) = job.meter {
            meter.add(&report.exit);
        }
        Ok(report)
    }

    /// If a sandbox has recently failed to open, and none has opened since, returns the reason.
    pub fn outage(&self) -> Option<String> {
        match &*self.shared.outage.lock() {
            Some(outage) if outage.noticed_at.elapsed() < OUTAGE_MEMORY => Some(outage.reason.clone()),
            _ => None,
        }
    }

    /// The queue of slow scripts.
    pub fn scripts(&self) -> &ScriptQueue {
        &self.shared.scripts
    }

    /// Number of programs that run at the same time.
    pub fn slots(&self) -> usize {
        self.shared.slots.count()
    }

    /// The largest number of slots that the pool can ever have.
    pub fn max_slots(&self) -> usize {
        if self.shared.follows_backend { MAX_SLOTS } else { self.slots() }
    }

    /// The metrics of the sandboxes and their programs.
    pub fn metrics(&self) -> &ExecMetrics {
        &self.shared.metrics
    }

    /// Ends all sandboxes and waits until their processes and containers are gone.
    pub async fn close(&self) {
        self.shared.slots.close();
        self.tasks.lock().await.shutdown().await;

        self.shared.queue.lock().clear();
        self.shared.free_sandboxes.lock().clear();
        self.shared.metrics.open.set(0);
        self.shared.backend.close().await;
    }
}

impl SharedPool {
    /// The number of programs after which a sandbox is replaced.
    fn max_programs(&self) -> usize {
        self.sandbox_settings.max_programs.map_or(usize::MAX, usize::from)
    }
}

/// Returns one slot for each sandbox of the backend, or `None` if the backend makes as many sandboxes as are needed.
/// A pool keeps one slot even without a sandbox, so that jobs fail and do not hang.
fn slots_for_backend(backend: &dyn Backend) -> Option<usize> {
    backend.count().map(|count| count.clamp(1, MAX_SLOTS))
}

/// The error for a job that cannot run because of [`Pool::close`].
fn closing_error() -> StageError {
    StageError::Unavailable("the sandboxes are being closed".into())
}
