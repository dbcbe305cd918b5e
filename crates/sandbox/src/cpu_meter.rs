//! Adds up the CPU time of the processes that run one function. `bench/runs/reviewed` reads the result from the log.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use crate::report::ProcessExit;

/// Counts the processes that have ended since the last call of [`Self::log`], and their CPU time.
#[derive(Debug, Default)]
pub struct CpuMeter {
    micros: AtomicU64,
    processes: AtomicU64,
}

impl CpuMeter {
    /// Counts a process that has ended.
    pub fn add(&self, exit: &ProcessExit) {
        self.micros.fetch_add(exit.cpu_time.as_micros() as u64, Relaxed);
        self.processes.fetch_add(1, Relaxed);
    }

    /// Logs the counts as those of `phase`, and resets them to 0. The line appears with `CASE2CODE_LOG=cpu=debug`.
    pub fn log(&self, id: &str, phase: &str) {
        let micros = self.micros.swap(0, Relaxed);
        let processes = self.processes.swap(0, Relaxed);
        tracing::debug!(target: "cpu", id, phase, micros, processes, "CPU time in sandboxes");
    }
}
