//! Counts the tasks that are in some state, also if one of them is cancelled there.

use std::sync::atomic::{AtomicUsize, Ordering};

/// Adds one to a counter, and subtracts it again when it is dropped.
pub(crate) struct CountGuard<'a> {
    counter: &'a AtomicUsize,
}

impl<'a> CountGuard<'a> {
    pub fn new(counter: &'a AtomicUsize) -> Self {
        counter.fetch_add(1, Ordering::SeqCst);
        Self { counter }
    }
}

impl Drop for CountGuard<'_> {
    fn drop(&mut self) {
        self.counter.fetch_sub(1, Ordering::SeqCst);
    }
}
