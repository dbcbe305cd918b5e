//! Divides the capacity of a worker among its loops. A worker has one loop for each run, or part of a run, that it
//! serves.
//!
//! A loop can also *reserve* the whole worker, in order to process one record while nothing else runs. That is done for
//! a record that might crash the process.

use std::{
    collections::BTreeSet,
    sync::{
        Arc, Weak,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use tokio::{
    sync::{Mutex as AsyncMutex, Notify, OwnedMutexGuard, RwLock},
    time::Instant,
};

/// The state that all loops of a worker have in common. Clones share it.
#[derive(Clone)]
pub struct Shares {
    worker_started: Instant,
    /// The load of each loop. An entry is dead once its loop has ended.
    loads: Arc<Mutex<Vec<Weak<LoopLoad>>>>,
    /// Locked by the loop that has reserved the worker.
    reservation: Arc<AsyncMutex<()>>,
    /// Each record in work holds a read lock. A record that is processed alone holds the write lock instead.
    work_lock: Arc<RwLock<()>>,
}

/// How busy one loop is.
struct LoopLoad {
    /// The name of the run. The loops for all parts of a run have the same name here.
    run: String,
    records_in_work: AtomicUsize,
    record_finished: Notify,
}

impl LoopLoad {
    fn records_in_work(&self) -> usize {
        self.records_in_work.load(Ordering::Relaxed)
    }
}

/// One loop's part of the worker's capacity.
pub struct Share {
    worker: Shares,
    load: Arc<LoopLoad>,
}

/// The right to process a record alone. Only one loop of a worker has it at a time.
pub(super) type WorkerReservation = OwnedMutexGuard<()>;

/// A guard. Its record counts as *in work* (being processed) until the guard is dropped.
pub(super) struct WorkPermit {
    load: Arc<LoopLoad>,
    _lock_guards: Box<dyn Send>,
}

impl Drop for WorkPermit {
    fn drop(&mut self) {
        self.load.records_in_work.fetch_sub(1, Ordering::Relaxed);
        self.load.record_finished.notify_one();
    }
}

impl Default for Shares {
    fn default() -> Self {
        Self::started_at(Instant::now())
    }
}

impl Shares {
    /// Creates the shares of a worker that has been running since this time.
    pub fn started_at(worker_started: Instant) -> Self {
        Self { worker_started, loads: Arc::default(), reservation: Arc::default(), work_lock: Arc::default() }
    }

    /// Adds a loop, and returns its share. The parts of one `run` together get as much as any other run.
    pub fn add(&self, run: &str) -> Share {
        let new_load = Arc::new(LoopLoad {
            run: run.to_owned(),
            records_in_work: AtomicUsize::new(0),
            record_finished: Notify::new(),
        });

        let mut loads = self.loads.lock();
        loads.retain(|load| load.strong_count() > 0);
        loads.push(Arc::downgrade(&new_load));

        Share { worker: self.clone(), load: new_load }
    }
}

impl Share {
    /// Returns how many records this loop may work on, out of the `capacity` of the worker. That is its fair share, or
    /// all that the other loops leave unused if that is more.
    pub(super) fn limit(&self, capacity: usize) -> usize {
        let mut busy_loops = self.other_loops();
        busy_loops.retain(|load| load.records_in_work() > 0);

        let used_by_others: usize = busy_loops.iter().map(|load| load.records_in_work()).sum();
        let unused = capacity.saturating_sub(used_by_others);

        // The capacity is divided among the busy runs, and the share of this run among its busy parts.
        let busy_runs: BTreeSet<&String> = busy_loops.iter().chain([&self.load]).map(|load| &load.run).collect();
        let parts_of_this_run = 1 + busy_loops.iter().filter(|load| load.run == self.load.run).count();
        let fair_share = capacity.div_ceil(busy_runs.len() * parts_of_this_run);

        fair_share.max(unused)
    }

    fn other_loops(&self) -> Vec<Arc<LoopLoad>> {
        let loads = self.worker.loads.lock();
        loads.iter().filter_map(Weak::upgrade).filter(|load| !Arc::ptr_eq(load, &self.load)).collect()
    }

    pub(super) fn has_other_loops(&self) -> bool {
        !self.other_loops().is_empty()
    }

    pub(super) fn worker_uptime(&self) -> Duration {
        self.worker.worker_started.elapsed()
    }

    /// Returns how many records this loop is working on.
    pub(super) fn records_in_work(&self) -> usize {
        self.load.records_in_work()
    }

    /// Waits until a record of this loop is finished.
    pub(super) async fn wait_for_finished_record(&self) {
        self.load.record_finished.notified().await;
    }

    /// Returns `None` if a loop has reserved the worker already.
    pub(super) fn try_reserve_worker(&self) -> Option<WorkerReservation> {
        Arc::clone(&self.worker.reservation).try_lock_owned().ok()
    }

    /// Whether a record is being processed alone, or is waiting for the other records to end so that it can be
    /// processed alone.
    pub(super) fn is_worker_reserved(&self) -> bool {
        self.worker.work_lock.try_read().is_err()
    }

    pub(super) async fn wait_while_worker_is_reserved(&self) {
        drop(self.worker.work_lock.read().await);
    }

    /// Waits while the worker is reserved, and then counts a record as in work.
    pub(super) async fn begin_record(&self) -> WorkPermit {
        let shared_guard = Arc::clone(&self.worker.work_lock).read_owned().await;
        self.count_record(Box::new(shared_guard))
    }

    /// Waits until no loop works on a record, and then counts a record as in work. No other record begins until the
    /// permit is dropped.
    pub(super) async fn begin_record_alone(&self, reservation: WorkerReservation) -> WorkPermit {
        let exclusive_guard = Arc::clone(&self.worker.work_lock).write_owned().await;
        self.count_record(Box::new((reservation, exclusive_guard)))
    }

    fn count_record(&self, lock_guards: Box<dyn Send>) -> WorkPermit {
        self.load.records_in_work.fetch_add(1, Ordering::Relaxed);
        WorkPermit { load: Arc::clone(&self.load), _lock_guards: lock_guards }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_get_equal_shares_and_all_that_others_leave() {
        let all = Shares::default();
        let shares = ["whole", "divided", "divided"].map(|run| all.add(run));
        for (in_work, expected) in [([0, 0, 0], [40, 40, 40]), ([40, 30, 30], [20, 10, 10]), ([1, 39, 0], [20, 39, 10])]
        {
            for (share, count) in shares.iter().zip(in_work) {
                share.load.records_in_work.store(count, Ordering::Relaxed);
            }
            assert_eq!(shares.each_ref().map(|share| share.limit(40)), expected);
        }
    }
}
