//! Keeps what is known about the folders that were used last.

use std::{collections::VecDeque, sync::Arc};

use parking_lot::Mutex;
/// The folders that were used last stay in memory, up to this size of their sources.
const MAX_TOTAL_BYTES: u64 = 96 << 20;
/// A folder counts as at least this, which keeps the list short.
const MIN_FOLDER_BYTES: u64 = 128 << 10;

/// A value for each folder. One thread fills it while the others wait.
#[derive(Debug, Default)]
pub(super) struct Slots<T>(Mutex<VecDeque<Slot<T>>>);

#[derive(Debug)]
struct Slot<T> {
    folder: String,
    bytes: u64,
    value: Arc<Mutex<T>>,
}

impl<T: Default> Slots<T> {
    /// The value for a folder whose sources have this size. It is new if the folder is unknown or forgotten.
    pub fn of(&self, folder: &str, bytes: u64) -> Arc<Mutex<T>> {
        let mut slots = self.0.lock();
        if let Some(slot) = slots.iter().position(|slot| slot.folder == folder).and_then(|at| slots.remove(at)) {
            let value = Arc::clone(&slot.value);
            slots.push_front(slot);
            return value;
        }

        let value = Arc::<Mutex<T>>::default();
        slots.push_front(Slot { folder: folder.to_owned(), bytes, value: Arc::clone(&value) });
        let mut total = 0;
        slots.retain(|slot| {
            total += slot.bytes.max(MIN_FOLDER_BYTES);
            total <= MAX_TOTAL_BYTES
        });
        value
    }
}
