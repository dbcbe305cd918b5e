//! Divides the capacity of a worker among its loops. It has one loop for each run or part.

use std::{
    collections::BTreeSet,
    sync::{
        Arc, Weak,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use parking_lot::{Mutex, MutexGuard};
use tokio::{
    sync::{Mutex as AsyncMutex, Notify, OwnedMutexGuard, RwLock},
    time::Instant,
};

/// What the loops of a worker have in common. Clones share it.
#[derive(Clone)]
pub struct Shares {
    started: Instant,
    loads: Arc<Mutex<Vec<Weak<Load>>>>,
    /// Locked by the loop that has an isolated record.
    isolation: Arc<AsyncMutex<()>>,
    /// Each record in work has a read lock, and an isolated one the write lock.
    process: Arc<RwLock<()>>,
}

struct Load {
    run: String,
    in_work: AtomicUsize,
    finished: Notify,
}

/// The share of one loop.
pub struct Share {
    all: Shares,
    own: Arc<Load>,
}

/// Counts a record as in work until it is dropped.
pub(super) struct Turn {
    load: Arc<Load>,
    _locks: Box<dyn Send>,
}

impl Drop for Turn {
    fn drop(&mut self) {
        self.load.in_work.fetch_sub(1, Ordering::Relaxed);
        self.load.finished.notify_one();
    }
}

impl Default for Shares {
    fn default() -> Self {
        Self::started_at(Instant::now())
    }
}

impl Shares {
    /// The shares of a worker that has been running since this time.
    pub fn started_at(started: Instant) -> Self {
        Self { started, loads: Arc::default(), isolation: Arc::default(), process: Arc::default() }
    }

    /// The share of a further loop. The parts of one `run` together get as much as any other run.
    pub fn add(&self, run: &str) -> Share {
        let own = Arc::new(Load { run: run.to_owned(), in_work: AtomicUsize::new(0), finished: Notify::new() });
        let mut loads = self.loads();
        loads.retain(|load| load.strong_count() > 0);
        loads.push(Arc::downgrade(&own));
        Share { all: self.clone(), own }
    }

    fn loads(&self) -> MutexGuard<'_, Vec<Weak<Load>>> {
        self.loads.lock()
    }
}

impl Share {
    fn others(&self) -> Vec<Arc<Load>> {
        let loads = self.all.loads();
        loads.iter().filter_map(Weak::upgrade).filter(|load| !Arc::ptr_eq(load, &self.own)).collect()
    }

    /// How long the worker has been running.
    pub(super) fn uptime(&self) -> Duration {
        self.all.started.elapsed()
    }

    pub(super) fn has_others(&self) -> bool {
        !self.others().is_empty()
    }

    /// How many records this loop may work on: its equal share, or all that the others leave.
    pub(super) fn limit(&self, capacity: usize) -> usize {
        let mut busy = self.others();
        busy.retain(|load| load.in_work.load(Ordering::Relaxed) > 0);
        let taken: usize = busy.iter().map(|load| load.in_work.load(Ordering::Relaxed)).sum();
        let runs: BTreeSet<&String> = busy.iter().chain([&self.own]).map(|load| &load.run).collect();
        let parts = 1 + busy.iter().filter(|load| load.run == self.own.run).count();
        capacity.div_ceil(runs.len() * parts).max(capacity.saturating_sub(taken))
    }

    pub(super) fn in_work(&self) -> usize {
        self.own.in_work.load(Ordering::Relaxed)
    }

    /// Waits until a record of this loop is finished.
    pub(super) async fn finished(&self) {
        self.own.finished.notified().await;
    }

    /// Returns `None` if a loop has an isolated record already.
    pub(super) fn try_isolation(&self) -> Option<OwnedMutexGuard<()>> {
        Arc::clone(&self.all.isolation).try_lock_owned().ok()
    }

    /// Whether an isolated record is in work, or waits for the others to end.
    pub(super) fn is_isolating(&self) -> bool {
        self.all.process.try_read().is_err()
    }

    pub(super) async fn wait_out_isolation(&self) {
        drop(self.all.process.read().await);
    }

    /// With an `isolation`, this waits until no loop works on another record.
    pub(super) async fn turn(&self, isolation: Option<OwnedMutexGuard<()>>) -> Turn {
        let process = Arc::clone(&self.all.process);
        let locks: Box<dyn Send> = match isolation {
            Some(isolation) => Box::new((isolation, process.write_owned().await)),
            None => Box::new(process.read_owned().await),
        };
        self.own.in_work.fetch_add(1, Ordering::Relaxed);
        Turn { load: Arc::clone(&self.own), _locks: locks }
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
                share.own.in_work.store(count, Ordering::Relaxed);
            }
            assert_eq!(shares.each_ref().map(|share| share.limit(40)), expected);
        }
    }
}
