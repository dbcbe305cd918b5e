//! Keeps a value, such as an index of calls, for each of the folders that were used last.

use std::{collections::VecDeque, sync::Arc};

use parking_lot::Mutex;

/// Folders stay in the cache until their source files have this size in total.
const MAX_TOTAL_BYTES: u64 = 96 << 20;

/// A folder counts as at least this size, which keeps the list of folders short.
const MIN_FOLDER_BYTES: u64 = 128 << 10;

/// A value for each folder. Each value has a lock of its own, so that one thread can fill it while others wait.
#[derive(Debug, Default)]
pub(crate) struct FolderCache<T> {
    /// The folder that was used last comes first.
    folders: Mutex<VecDeque<CachedFolder<T>>>,
}

#[derive(Debug)]
struct CachedFolder<T> {
    path: String,
    bytes: u64,
    value: Arc<Mutex<T>>,
}

impl<T: Default> FolderCache<T> {
    /// Returns the value for a folder whose source files have this size. If the folder is not in the cache, it gets a
    /// default value.
    pub fn value_of(&self, path: &str, bytes: u64) -> Arc<Mutex<T>> {
        let mut folders = self.folders.lock();

        if let Some(position) = folders.iter().position(|folder| folder.path == path)
            && let Some(folder) = folders.remove(position)
        {
            let value = Arc::clone(&folder.value);
            folders.push_front(folder);
            return value;
        }

        let value = Arc::<Mutex<T>>::default();
        folders.push_front(CachedFolder { path: path.to_owned(), bytes, value: Arc::clone(&value) });
        forget_oldest(&mut folders);
        value
    }
}

/// Drops the folders that are beyond the size limit.
fn forget_oldest<T>(folders: &mut VecDeque<CachedFolder<T>>) {
    let mut total_bytes = 0;
    for position in 0..folders.len() {
        total_bytes += folders[position].bytes.max(MIN_FOLDER_BYTES);
        if total_bytes > MAX_TOTAL_BYTES {
            folders.truncate(position);
            return;
        }
    }
}
