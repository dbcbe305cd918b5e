//! Remembers what the collectors of earlier runs have rejected, in little memory.

use std::collections::HashMap;

use crate::reading::unique_ids::hash;

/// Combines the hashes of a rejection's id and of its code.
pub(super) fn rejection_key(id_hash: u64, code_hash: u64) -> u64 {
    id_hash ^ code_hash.rotate_left(1)
}

/// A set of [`rejection_key`]s. They are spread over 256 lists, so that the set needs only about 8 bytes for each key,
/// also while a list is copied to grow.
#[derive(Default)]
pub(super) struct RejectionSet {
    by_lowest_byte: HashMap<u8, Vec<u64>>,
}

impl RejectionSet {
    pub fn add(&mut self, key: u64) {
        self.by_lowest_byte.entry(key as u8).or_default().push(key);
    }

    /// Prepares the set for [`Self::has`]. Call this after the last key is added.
    pub fn sort(&mut self) {
        for keys in self.by_lowest_byte.values_mut() {
            keys.sort_unstable();
            keys.shrink_to_fit();
        }
    }

    /// Whether the set has a rejection with this id and code. For a rejection without code, the id alone decides.
    pub fn has(&self, id: &str, code: &str) -> bool {
        if self.by_lowest_byte.is_empty() {
            return false;
        }

        let id_hash = hash(id);
        self.has_key(rejection_key(id_hash, hash(code))) || self.has_key(rejection_key(id_hash, hash("")))
    }

    fn has_key(&self, key: u64) -> bool {
        self.by_lowest_byte.get(&(key as u8)).is_some_and(|keys| keys.binary_search(&key).is_ok())
    }
}
