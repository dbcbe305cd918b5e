//! Limits how many programs run at the same time. The limit may change while they do.

use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::{RwLock, Semaphore, SemaphorePermit};

/// The slots of a pool. A program needs one slot while it runs.
pub(super) struct Slots {
    count: AtomicUsize,
    permits: Semaphore,
    /// A program that must run alone has the write lock, and each other one a read lock.
    machine: RwLock<()>,
}

/// Whether other programs may run while a program has its slot.
#[derive(Clone, Copy)]
pub(super) enum SlotUse {
    BesideOthers,
    Alone,
}

/// A slot that is in use. Dropping this value frees the slot.
pub(super) struct Slot<'a> {
    _permit: SemaphorePermit<'a>,
    /// The read guard or the write guard of [`Slots::machine`].
    _lock: Box<dyn Send + Sync + 'a>,
}

impl Slots {
    pub fn new(count: usize) -> Self {
        Self { count: count.into(), permits: Semaphore::new(count), machine: RwLock::default() }
    }

    pub fn count(&self) -> usize {
        self.count.load(Ordering::Relaxed)
    }

    /// Waits for a free slot. With [`SlotUse::Alone`], it also waits until no other program runs. Returns `None` after
    /// [`Self::close`].
    pub async fn take(&self, slot_use: SlotUse) -> Option<Slot<'_>> {
        let permit = self.permits.acquire().await.ok()?;
        let lock: Box<dyn Send + Sync> = match slot_use {
            SlotUse::BesideOthers => Box::new(self.machine.read().await),
            SlotUse::Alone => Box::new(self.machine.write().await),
        };
        Some(Slot { _permit: permit, _lock: lock })
    }

    /// Changes the number of slots. If the number falls, this waits until the surplus slots are free. Only one task may
    /// call this.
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
        let first = slots.take(SlotUse::BesideOthers).await;
        assert!(slots.take(SlotUse::BesideOthers).now_or_never().is_none());

        slots.resize(3).await;
        assert!(slots.take(SlotUse::BesideOthers).now_or_never().is_some());
        assert!(slots.take(SlotUse::Alone).now_or_never().is_none());

        slots.resize(1).await;
        assert!(slots.take(SlotUse::BesideOthers).now_or_never().is_none());
        drop(first);
        assert!(slots.take(SlotUse::Alone).now_or_never().is_some());
    }
}
