//! The limit of `--max-per-repository`.

use std::{collections::HashMap, num::NonZeroU32};

use dataset::output::credits::repository_of;
use records::Sample;

use crate::{counts::Removal, hashes::hash};

/// Counts the kept samples of each repository. A sample without a known repository is not limited.
pub(crate) struct RepositoryLimit {
    limit: Option<NonZeroU32>,
    /// By the hash of the repository's name.
    kept: HashMap<u64, u32>,
    removed: Removal,
    /// The kept samples whose repository is unknown.
    pub unknown: u64,
}

impl RepositoryLimit {
    pub fn new(limit: Option<NonZeroU32>) -> Self {
        Self { limit, kept: HashMap::new(), removed: Removal::new("--max-per-repository"), unknown: 0 }
    }

    /// Whether the sample's repository has enough samples. If so, the sample is counted as removed.
    pub fn removes(&mut self, sample: &Sample) -> bool {
        let Some(limit) = self.limit else { return false };
        let is_full = key_of(sample).and_then(|key| self.kept.get(&key)).is_some_and(|kept| *kept >= limit.get());
        self.removed.rows += u64::from(is_full);
        is_full
    }

    pub fn keep(&mut self, sample: &Sample) {
        if self.limit.is_none() {
            return;
        }
        match key_of(sample) {
            Some(key) => *self.kept.entry(key).or_default() += 1,
            None => self.unknown += 1,
        }
    }

    pub fn step(self) -> Option<Removal> {
        self.limit.map(|_| self.removed)
    }
}

fn key_of(sample: &Sample) -> Option<u64> {
    Some(hash(&[&repository_of(&serde_json::json!(sample.meta))?]))
}
