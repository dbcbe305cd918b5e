//! Provides the sandboxes of a pool: reuses a free one, opens one if none is free, and closes those that are broken or
//! used up. A sandbox is used up when it has run its maximum number of programs.

use std::time::{Duration, Instant};

use runtime::attempt::StageError;

use super::{SandboxOutage, SharedPool};
use crate::{session::Session, settings::SandboxSettings};

/// A health check is due if the last one was longer ago than this. The check is needed because the container of an
/// idle sandbox may have disappeared.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// If no sandbox opens, no new attempt begins after this time, and the record goes back to its queue. A restart of the
/// Docker engine takes less.
const MAX_RETRY_TIME: Duration = Duration::from_secs(5);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// When a free sandbox gets a health check before it is used again.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum HealthCheck {
    Always,
    /// Only if the last check was more than [`CHECK_INTERVAL`] ago.
    IfDue,
}

impl SharedPool {
    /// Returns a free sandbox with this memory limit, or a new one if there is none. If no sandbox opens, it tries again
    /// for some seconds.
    pub(super) async fn get_sandbox(&self, memory_bytes: u64, check: HealthCheck) -> Result<Session, StageError> {
        let mut first_attempt_to_open = None;

        loop {
            if let Some(sandbox) = self.take_healthy(memory_bytes, check).await {
                return Ok(sandbox);
            }

            let started_at = *first_attempt_to_open.get_or_insert_with(Instant::now);
            match self.open(memory_bytes).await {
                Ok(sandbox) => return Ok(sandbox),
                Err(error) if started_at.elapsed() > MAX_RETRY_TIME => return Err(self.note_outage(&error)),
                Err(_) => tokio::time::sleep(RETRY_INTERVAL).await,
            }
        }
    }

    /// Returns a sandbox to the list of free ones. Closes it instead if it is used up, or if `anomaly` says that it
    /// is damaged.
    pub(super) fn put_back(&self, sandbox: Session, anomaly: Option<&str>) {
        if let Some(reason) = anomaly {
            self.retire(sandbox, "anomaly", reason);
        } else if sandbox.programs_run >= self.max_programs() {
            self.retire(sandbox, "used_up", "it has run enough programs");
        } else if !self.slots.is_closed() {
            self.free_sandboxes.lock().push(sandbox);
        }
    }

    /// Closes a sandbox by dropping it. `label` is for the metrics, and `reason` for the log.
    pub(super) fn retire(&self, sandbox: Session, label: &str, reason: &str) {
        tracing::info!(cause = label, reason, programs = sandbox.programs_run, "retiring a sandbox");
        self.metrics.retired.with_label_values(&[label]).inc();
        self.metrics.open.dec();
    }

    /// Takes a free sandbox with this memory limit. Sandboxes that fail their health check are closed on the way.
    async fn take_healthy(&self, memory_bytes: u64, check: HealthCheck) -> Option<Session> {
        loop {
            let mut sandbox = self.take_free(memory_bytes)?;
            if check == HealthCheck::IfDue && sandbox.checked_at.elapsed() < CHECK_INTERVAL {
                return Some(sandbox);
            }

            match sandbox.check_health().await {
                Ok(()) => return Some(sandbox),
                Err(error) => self.retire(sandbox, "failed_check", &format!("{error:#}")),
            }
        }
    }

    /// Takes a free sandbox with this memory limit. If there is none, it closes a free one with another limit, to make
    /// room for the sandbox that the caller will open.
    fn take_free(&self, memory_bytes: u64) -> Option<Session> {
        let mut free = self.free_sandboxes.lock();
        if let Some(position) = free.iter().rposition(|sandbox| sandbox.memory_bytes == memory_bytes) {
            return Some(free.remove(position));
        }

        if let Some(unsuitable) = free.pop() {
            drop(unsuitable);
            self.metrics.open.dec();
        }
        None
    }

    async fn open(&self, memory_bytes: u64) -> anyhow::Result<Session> {
        let settings = SandboxSettings { memory_bytes, ..self.sandbox_settings.clone() };
        self.metrics.opened.inc();
        let timer = self.metrics.open_seconds.start_timer();

        let opened = Session::open(self.backend.as_ref(), &settings).await;
        if opened.is_ok() {
            self.metrics.open.inc();
            *self.outage.lock() = None;
        } else {
            timer.stop_and_discard();
            self.metrics.failed_to_open.inc();
        }
        opened
    }

    /// Remembers that no sandbox opens, and returns the error for the caller.
    fn note_outage(&self, error: &anyhow::Error) -> StageError {
        let reason = format!("cannot open a sandbox: {error:#}");
        *self.outage.lock() = Some(SandboxOutage { reason: reason.clone(), noticed_at: Instant::now() });
        StageError::Unavailable(reason)
    }
}
