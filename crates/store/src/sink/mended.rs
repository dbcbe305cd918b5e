//! Rejects a mended function if it duplicates a function of a benchmark or of another sample.
//!
//! The collector has checked only the original of a mended function for duplicates. Two functions count as the same if
//! they have the same [`duplicate_key`].

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use collect::derived::{Comparer, duplicate_key};
use dataset::shard::Screened;
use parking_lot::Mutex;
use records::reason::Reason;
use runtime::manifest::Identity;

/// The accepted functions of one shard that have a review. Maps the duplicate key of each to whether it was mended.
pub type ReviewedFunctions = BTreeMap<u64, bool>;

/// Knows the benchmarks, and the reviewed functions of the written shards. Clones share that knowledge.
#[derive(Clone)]
pub struct MendedScreen {
    known: Arc<Mutex<KnownPrograms>>,
}

struct KnownPrograms {
    run: Identity,
    /// The first function with each duplicate key.
    first_by_key: HashMap<u64, FirstOccurrence>,
    /// Compares programs with the benchmarks. It is `None` until the first mended function comes, and an error if a
    /// benchmark cannot be read.
    comparer: Option<Result<Comparer, String>>,
}

struct FirstOccurrence {
    shard: u64,
    is_mended: bool,
}

impl MendedScreen {
    pub fn new(run: Identity) -> Self {
        let known = KnownPrograms { run, first_by_key: HashMap::new(), comparer: None };
        Self { known: Arc::new(Mutex::new(known)) }
    }

    /// Returns the reason and the detail for rejecting a function of `shard`, if it overlaps with a benchmark or
    /// duplicates an earlier function.
    ///
    /// `kept` has the reviewed functions of the shard so far. An accepted and reviewed function that passes is added to it.
    pub fn objection(
        &self,
        shard: u64,
        function: &Screened,
        kept: &mut ReviewedFunctions,
    ) -> anyhow::Result<Option<(Reason, String)>> {
        if !function.is_accepted || !function.is_reviewed {
            return Ok(None);
        }

        let mut known = self.known.lock();
        if function.is_mended
            && let Some(objection) = known.overlap_with_benchmarks(&function.program)?
        {
            return Ok(Some(objection));
        }

        let Some(key) = duplicate_key(&function.program, &known.run) else { return Ok(None) };
        // An earlier function with this key is in an earlier shard, or else in this one. `None` means there is none.
        let earlier_is_mended = match known.first_by_key.get(&key) {
            Some(first) if first.shard < shard => Some(first.is_mended),
            _ => kept.get(&key).copied(),
        };
        if let Some(earlier_is_mended) = earlier_is_mended
            && let Some(detail) = duplicate_detail(earlier_is_mended, function)
        {
            return Ok(Some((Reason::Duplicate, detail.into())));
        }

        kept.insert(key, function.is_mended);
        Ok(None)
    }

    /// Remembers the reviewed functions of a written shard. `kept` has their duplicate keys, and whether each was mended.
    pub fn add(&self, shard: u64, kept: &[(u64, bool)]) {
        let mut known = self.known.lock();
        for &(key, is_mended) in kept {
            known.first_by_key.entry(key).or_insert(FirstOccurrence { shard, is_mended });
        }
    }
}

/// Explains why `function` is rejected, given that an earlier function has the same key.
///
/// Returns `None` if neither function was mended, because the collector has compared such functions already.
fn duplicate_detail(earlier_is_mended: bool, function: &Screened) -> Option<&'static str> {
    if earlier_is_mended {
        Some("a review has mended an earlier function into this one")
    } else if function.is_mended {
        Some("an earlier sample has this function")
    } else {
        None
    }
}

impl KnownPrograms {
    fn overlap_with_benchmarks(&mut self, program: &str) -> anyhow::Result<Option<(Reason, String)>> {
        match self.comparer.get_or_insert_with(|| read_benchmarks(&self.run)) {
            Ok(comparer) => {
                // The comparer would remember an accepted function and compare later ones with it. Here it must compare
                // only with the benchmarks, so the function is passed as not accepted.
                let is_accepted = false;
                let unused_item_number = 0;
                comparer.objection(unused_item_number, program, is_accepted)
            }
            // Without the benchmarks, an overlap cannot be ruled out, so the function is rejected.
            Err(problem) => Ok(Some((Reason::Unreadable, problem.clone()))),
        }
    }
}

fn read_benchmarks(run: &Identity) -> Result<Comparer, String> {
    let comparer = Comparer::new(run).map_err(|failure| failure.to_string());
    if let Err(problem) = &comparer {
        tracing::warn!("functions with a fixed bug give no samples, because the sink lacks a benchmark: {problem}");
    }
    comparer
}
