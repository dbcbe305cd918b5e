//! Runs programs in a pool of sandboxes. Opens a sandbox when none is free, and when one is used up or broken.

mod dialog;
mod slots;

use std::{
    collections::VecDeque,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::{Mutex, MutexGuard};
use runtime::attempt::StageError;
use tokio::{
    sync::{Mutex as AsyncMutex, Semaphore, oneshot},
    task::JoinSet,
};

pub use self::dialog::Dialog;
use self::slots::Slots;
use crate::{
    backends::backend::Backend,
    job::Job,
    metrics::ExecMetrics,
    protocol::ExitCause,
    report::ProcessReport,
    script_queue::{ScriptQueue, Ticket},
    session::Session,
    settings::{MAX_SLOTS, SandboxSettings, default_slots},
};

/// Largest number of short programs that go to a sandbox together. A program that hangs delays the others only for a
/// moment.
pub const MAX_BATCH_SIZE: usize = 8;
/// A sandbox gets a health check before its next program if the last check was longer ago. Its container may be gone.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// If no sandbox opens, no new attempt begins after this time, and the record goes back to its queue. A restart of the
/// Docker engine takes less.
const MAX_RETRY_TIME: Duration = Duration::from_secs(5);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// So long a sandbox that did not open counts as a problem, unless another one opens.
const OUTAGE_MEMORY: Duration = Duration::from_secs(60);
/// How often a pool without a fixed size counts the sandboxes of its backend.
const COUNT_INTERVAL: Duration = Duration::from_secs(1);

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
    shared: Arc<Shared>,
    /// One task for each slot.
    tasks: Arc<AsyncMutex<JoinSet<()>>>,
    /// The memory limit of its programs.
    memory_bytes: u64,
}

struct Shared {
    backend: Arc<dyn Backend>,
    sandbox_settings: SandboxSettings,
    slots: Slots,
    /// Whether there is a slot for each sandbox of the backend, however many come and go.
    follows_backend: bool,
    metrics: ExecMetrics,
    requests: Mutex<VecDeque<QueuedJob>>,
    /// One permit for each request, or more.
    new_requests: Semaphore,
    scripts: ScriptQueue,
    /// The sandboxes that are open and not in use. The last one is used first.
    free_sandboxes: Mutex<Vec<Session>>,
    /// Why the last sandbox did not open, and when.
    outage: Mutex<Option<(String, Instant)>>,
}

struct QueuedJob {
    message: Vec<u8>,
    memory_bytes: u64,
    sharing: Sharing,
    ticket: Option<Ticket>,
    reply: oneshot::Sender<Result<ProcessReport, StageError>>,
}

impl Pool {
    /// Creates a pool of at most `slots` sandboxes. They open when they are needed, except for `first`.
    /// Without `slots`, it uses all sandboxes that the backend has, or else one for each core.
    pub fn new(
        backend: Arc<dyn Backend>,
        first: Session,
        sandbox_settings: SandboxSettings,
        slots: Option<usize>,
        metrics: ExecMetrics,
    ) -> Self {
        let existing = count_sandboxes(&*backend).filter(|_| slots.is_none());
        let slots = slots.or(existing).unwrap_or_else(default_slots);
        metrics.slots.set(slots as i64);
        metrics.opened.inc();
        metrics.open.inc();
        let shared = Arc::new(Shared {
            backend,
            sandbox_settings,
            slots: Slots::new(slots),
            follows_backend: existing.is_some(),
            metrics,
            requests: Mutex::default(),
            new_requests: Semaphore::new(0),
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

    /// The same slots with a lower memory limit. A sandbox has one limit, so it is replaced when another one is needed.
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
        let (reply, result) = oneshot::channel();
        let mut permit = None;
        // Slow programs must leave sandboxes for quick ones.
        if (job.script().is_some() || job.is_timed) && sharing != Sharing::Sandbox {
            permit = Some(self.shared.scripts.admit(job).await);
        }
        let request =
            QueuedJob { message: job.message(), memory_bytes: self.memory_bytes, sharing, ticket: permit, reply };
        if sharing == Sharing::Sandbox || job.script().is_some() {
            lock(&self.shared.requests).push_back(request);
        } else {
            // Its function has already begun, so it goes first.
            lock(&self.shared.requests).push_front(request);
        }
        self.shared.new_requests.add_permits(1);
        let report = result.await.map_err(|_| StageError::Unavailable("the sandboxes are being closed".into()))??;
        job.meter.inspect(|meter| meter.add(&report.exit));
        Ok(report)
    }

    /// Says why if a sandbox is missing and cannot be opened.
    pub fn outage(&self) -> Option<String> {
        lock(&self.shared.outage).clone().filter(|(_, since)| since.elapsed() < OUTAGE_MEMORY).map(|(why, _)| why)
    }

    /// The queue of slow scripts.
    pub fn scripts(&self) -> &ScriptQueue {
        &self.shared.scripts
    }

    /// Number of programs that run at the same time.
    pub fn slots(&self) -> usize {
        self.shared.slots.count()
    }

    /// The most slots that it can ever have.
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
        lock(&self.shared.requests).clear();
        lock(&self.shared.free_sandboxes).clear();
        self.shared.metrics.open.set(0);
        self.shared.backend.close().await;
    }
}

/// A pool keeps one slot even without a sandbox, so that requests fail and do not hang.
fn count_sandboxes(backend: &dyn Backend) -> Option<usize> {
    backend.count().map(|count| count.clamp(1, MAX_SLOTS))
}

/// Keeps a slot for each sandbox of the backend, as when Compose scales them.
async fn follow_backend(shared: Arc<Shared>) {
    let initial_slots = shared.slots.count();
    let mut further_tasks = JoinSet::new();
    let mut last_count = initial_slots;
    loop {
        tokio::time::sleep(COUNT_INTERVAL).await;
        let Some(count) = count_sandboxes(&*shared.backend) else { return };
        // A sandbox that starts over is missing for a moment.
        let slots = count.max(last_count);
        last_count = count;
        if slots == shared.slots.count() {
            continue;
        }

        tracing::info!(sandboxes = slots, "the number of sandboxes has changed");
        while initial_slots + further_tasks.len() < slots {
            further_tasks.spawn(run_slot(Arc::clone(&shared)));
        }
        shared.metrics.slots.set(slots as i64);
        shared.scripts.set_slots(slots);
        shared.slots.resize(slots).await;
    }
}

/// Runs requests in one sandbox at a time until the pool is closed.
async fn run_slot(shared: Arc<Shared>) {
    loop {
        let batch = shared.next_batch().await;
        let Some(first) = batch.first() else { continue };
        let Some(_slot) = shared.slots.take(first.sharing == Sharing::Nothing).await else { return };
        shared.metrics.busy.inc();
        let results = shared.run_batch(&batch).await;
        shared.metrics.busy.dec();
        // Sending fails if the caller has stopped waiting.
        match results {
            Ok(reports) => {
                for (request, report) in batch.into_iter().zip(reports) {
                    shared.metrics.count_process(&report.exit);
                    if let Some(ticket) = &request.ticket
                        && report.exit.cause == ExitCause::CpuLimit
                    {
                        shared.scripts.record_timeout(ticket);
                    }
                    drop(request.reply.send(Ok(report)));
                }
            }
            Err(error) => batch.into_iter().for_each(|request| drop(request.reply.send(Err(error.clone())))),
        }
    }
}

impl Shared {
    fn max_programs(&self) -> usize {
        self.sandbox_settings.max_programs.map_or(usize::MAX, usize::from)
    }

    /// Waits for requests. Returns one, or several that may share a sandbox. Returns none if another slot has taken
    /// them.
    async fn next_batch(&self) -> Vec<QueuedJob> {
        if let Ok(permit) = self.new_requests.acquire().await {
            permit.forget();
        }
        let mut requests = lock(&self.requests);
        // Drops requests whose callers have stopped waiting.
        requests.retain(|request| !request.reply.is_closed());
        // Leaves the other slots their share.
        let max_size = (requests.len() / self.slots.count()).clamp(1, MAX_BATCH_SIZE).min(self.max_programs());
        let fits = |request: &&QueuedJob| {
            request.sharing == Sharing::Sandbox && request.memory_bytes == requests[0].memory_bytes
        };
        let batched = requests.iter().take(max_size).take_while(fits).count();
        let size = batched.max(1).min(requests.len());
        requests.drain(..size).collect()
    }

    /// Runs requests one after another in the same sandbox.
    async fn run_batch(&self, batch: &[QueuedJob]) -> Result<Vec<ProcessReport>, StageError> {
        let mut sandbox = self.get_sandbox(batch[0].memory_bytes, batch[0].sharing == Sharing::Nothing).await?;
        let messages: Vec<&[u8]> = batch.iter().map(|request| request.message.as_slice()).collect();
        let results = sandbox.run(&messages.concat(), batch.len()).await;
        let anomaly = match &results {
            Ok(reports) => reports.iter().map(|report| &report.exit.anomaly).find(|text| !text.is_empty()).cloned(),
            Err(error) => Some(format!("{error:#}")),
        };
        self.put_back(sandbox, anomaly.as_deref());
        // The programs that ran after it may have wrong results.
        if let Some(reason) = anomaly.filter(|_| batch.len() > 1) {
            return Err(StageError::Failed(reason));
        }
        results.map_err(|error| StageError::Failed(format!("{error:#}")))
    }

    /// Makes a sandbox free again, or closes it.
    fn put_back(&self, sandbox: Session, anomaly: Option<&str>) {
        match anomaly {
            Some(reason) => self.retire(sandbox, "anomaly", reason),
            None if sandbox.programs_run >= self.max_programs() => {
                self.retire(sandbox, "used_up", "it has run enough programs")
            }
            None if self.slots.is_closed() => {}
            None => lock(&self.free_sandboxes).push(sandbox),
        }
    }

    /// Returns a free sandbox, or a new one if there is none. A free sandbox gets a health check first, if its last one was
    /// more than [`CHECK_INTERVAL`] ago or `is_checked` is true. Tries again for some seconds if none opens.
    async fn get_sandbox(&self, memory_bytes: u64, is_checked: bool) -> Result<Session, StageError> {
        let mut first_attempt = None;
        loop {
            let Some(mut sandbox) = self.take_free(memory_bytes) else {
                let started = *first_attempt.get_or_insert_with(Instant::now);
                match self.open(memory_bytes).await {
                    Ok(sandbox) => return Ok(sandbox),
                    Err(error) if started.elapsed() > MAX_RETRY_TIME => return Err(self.note_outage(&error)),
                    Err(_) => tokio::time::sleep(RETRY_INTERVAL).await,
                }
                continue;
            };

            if !is_checked && sandbox.checked_at.elapsed() < CHECK_INTERVAL {
                return Ok(sandbox);
            }
            match sandbox.check_health().await {
                Ok(()) => return Ok(sandbox),
                Err(error) => self.retire(sandbox, "failed_check", &format!("{error:#}")),
            }
        }
    }

    /// Takes a free sandbox with this memory limit. If there is none, it closes another one to make room.
    fn take_free(&self, memory_bytes: u64) -> Option<Session> {
        let mut free = lock(&self.free_sandboxes);
        let position = free.iter().rposition(|sandbox| sandbox.memory_bytes == memory_bytes);
        if position.is_none() && free.pop().is_some() {
            self.metrics.open.dec();
        }
        position.map(|position| free.remove(position))
    }

    /// Closes a sandbox.
    fn retire(&self, sandbox: Session, label: &str, reason: &str) {
        tracing::info!(cause = label, reason, programs = sandbox.programs_run, "retiring a sandbox");
        self.metrics.retired.with_label_values(&[label]).inc();
        self.metrics.open.dec();
    }

    async fn open(&self, memory_bytes: u64) -> anyhow::Result<Session> {
        let settings = SandboxSettings { memory_bytes, ..self.sandbox_settings.clone() };
        self.metrics.opened.inc();
        let timer = self.metrics.open_seconds.start_timer();

        let opened = Session::open(self.backend.as_ref(), &settings).await;
        if opened.is_ok() {
            self.metrics.open.inc();
            *lock(&self.outage) = None;
        } else {
            timer.stop_and_discard();
            self.metrics.failed_to_open.inc();
        }
        opened
    }

    fn note_outage(&self, error: &anyhow::Error) -> StageError {
        let reason = format!("cannot open a sandbox: {error:#}");
        *lock(&self.outage) = Some((reason.clone(), Instant::now()));
        StageError::Unavailable(reason)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // No code panics while it holds a lock.
    mutex.lock()
}
