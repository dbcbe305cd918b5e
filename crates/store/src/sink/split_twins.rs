//! Keeps behavioural duplicates in one split. The first accepted function with a behaviour decides which.
//!
//! The collector chooses the splits, and cannot know the behaviours, because nothing has run yet.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use dataset::shard::Screened;
use parking_lot::Mutex;
use records::reason::Reason;

/// The behaviours of the accepted functions of one shard. Maps the hash of each to whether it is in the validation split.
pub type SplitsOfBehaviours = BTreeMap<u64, bool>;

/// Knows the behaviours of the written shards. Clones share that knowledge.
#[derive(Clone, Default)]
pub struct SplitScreen {
    is_for_validation: Arc<Mutex<HashMap<u64, bool>>>,
}

impl SplitScreen {
    /// Returns the reason and the detail for rejecting a function, if an earlier one in the other split has its behaviour.
    /// `kept` has the behaviours of the function's shard so far.
    pub fn objection(&self, function: &Screened, kept: &SplitsOfBehaviours) -> Option<(Reason, String)> {
        let known = self.is_for_validation.lock();
        let is_in_other_split = |(behaviour, is_for_validation): &(u64, bool)| {
            known.get(behaviour).or(kept.get(behaviour)).is_some_and(|earlier| earlier != is_for_validation)
        };

        let detail = "a function with the same results is in the other split of --validation";
        function.behaviours.iter().any(is_in_other_split).then(|| (Reason::NearDuplicate, detail.into()))
    }

    /// Remembers the behaviours of a written shard.
    pub fn add(&self, kept: &[(u64, bool)]) {
        let mut known = self.is_for_validation.lock();
        for &(behaviour, is_for_validation) in kept {
            known.entry(behaviour).or_insert(is_for_validation);
        }
    }
}
