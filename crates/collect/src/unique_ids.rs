//! Gives a row another id if an earlier row has its own. Shards of a corpus often all count from 0.

use std::collections::HashSet;

use super::reader::LocatedCode;

pub(super) fn hash(text: &str) -> u64 {
    u64::from_le_bytes(*blake3::hash(text.as_bytes()).as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

/// The hashes of the ids so far.
#[derive(Default)]
pub(super) struct UniqueIds(HashSet<u64>);

impl UniqueIds {
    /// A repeated id becomes `id@file:row`.
    pub fn apply(&mut self, code: &mut LocatedCode) {
        let id = match &mut code.code {
            Ok(raw) => &mut raw.id,
            Err(rejection) => &mut rejection.id,
        };
        while !self.0.insert(hash(id)) {
            *id = format!("{id}@{}", code.location.id());
        }
    }
}
