//! Limits how many programs run at the same time. The limit may change while they do.

use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::{RwLock, Semaphore, SemaphorePermit};

pub(super) struct Slots {
    count: AtomicUsize,
    permits: Semaphore,
    /// A program that must run alone has the write lock, and each other one a read lock.
    machine: RwLock<()>,
}

/// Frees its slot when it is dropped.
pub(super) struct Slot<'a> {
    _permit: SemaphorePermit<'a>,
    _lock: Box<dyn Send + Sync + 'a>,
}

impl Slots {
    pub fn new(count: usize) -> Self {
        Self { count: count.into(), permits: Semaphore::new(count), machine: RwLock::default() }
    }

    pub fn count(&self) -> usize {
        self.count.load(Ordering::Relaxed)
    }

    /// Waits for a free slot. With `is_alone`, it also waits until all others are free. `None` after [`Self::close`].
    pub async fn take(&self, is_alone: bool) -> Option<Slot<'_>> {
        let permit = self.permits.acquire().await.ok()?;
        let lock: Box<dyn Send + Sync> =
            if is_alone { Box::new(self.machine.write().await) } else { Box::new(self.machine.read().await) };
        Some(Slot { _permit: permit, _lock: lock })
    }

    /// Waits until the slots that must go are free. Only one task may call this.
    pub async fn resize(&self, count: usize) {
        let before = self.count.swap(count, Ordering::Relaxed);
        if count >= before {
            self.permits.add_permits(count - before);
        } else if let Ok(surplus) = self.permits.acquire_many((before - count) as u32).await {
            surplus.forget();
        }
    }

    pub fn close(&self) {
        self.permits.close();
    }

    pub fn is_closed(&self) -> bool {
        self.permits.is_closed()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn the_limit_rises_and_falls_and_a_program_can_still_run_alone() {
        let slots = Slots::new(1);
        let first = slots.take(false).await;
        assert!(slots.take(false).now_or_never().is_none());

        slots.resize(3).await;
        assert!(slots.take(false).now_or_never().is_some());
        assert!(slots.take(true).now_or_never().is_none());

        slots.resize(1).await;
        assert!(slots.take(false).now_or_never().is_none());
        drop(first);
        assert!(slots.take(true).now_or_never().is_some());
    }
}
