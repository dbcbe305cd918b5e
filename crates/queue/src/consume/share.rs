//! Divides the capacity of a worker among its loops. A worker has one loop for each run, or part of a run, that it
//! serves.

use std::{
    collections::BTreeSet,
    sync::{
        Arc, Weak,
        atomic::{AtomicUsize, Ordering},
    },
};

use parking_lot::Mutex;
use tokio::sync::Notify;

/// The state that all loops of a worker have in common. Clones share it.
#[derive(Clone, Default)]
pub struct Shares {
    /// The load of each loop. An entry is dead once its loop has ended.
    loads: Arc<Mutex<Vec<Weak<LoopLoad>>>>,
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

/// One loop's share of the worker's capacity.
pub struct Share {
    worker: Shares,
    load: Arc<LoopLoad>,
}

/// A guard. Its record counts as *in work* (being processed) until the guard is dropped.
pub(super) struct WorkPermit {
    load: Arc<LoopLoad>,
}

impl Drop for WorkPermit {
    fn drop(&mut self) {
        self.load.records_in_work.fetch_sub(1, Ordering::Relaxed);
        self.load.record_finished.notify_one();
    }
}

impl Shares {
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

    /// Returns how many records this loop is working on.
    pub(super) fn records_in_work(&self) -> usize {
        self.load.records_in_work()
    }

    /// Waits until a record of this loop is finished.
    pub(super) async fn wait_for_finished_record(&self) {
        self.load.record_finished.notified().await;
    }

    /// Counts a record as in work.
    pub(super) fn begin_record(&self) -> WorkPermit {
        self.load.records_in_work.fetch_add(1, Ordering::Relaxed);
        WorkPermit { load: Arc::clone(&self.load) }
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
