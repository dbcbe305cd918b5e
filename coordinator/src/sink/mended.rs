//! Keeps a mended function from repeating a benchmark or another sample. The collector has seen only its original.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use collect::derived::{Comparer, duplicate_key};
use dataset::shard::Screened;
use parking_lot::{Mutex, MutexGuard};
use records::reason::Reason;
use runtime::manifest::Identity;

/// For the key of each reviewed sample's function, whether it was mended.
pub type Reviewed = BTreeMap<u64, bool>;

/// The reviewed samples of the written shards. Clones share them.
#[derive(Clone)]
pub struct Mended {
    known: Arc<Mutex<Known>>,
}

struct Known {
    run: Identity,
    /// For each key, its first shard, and whether the function there was mended.
    first: HashMap<u64, (u64, bool)>,
    /// It reads the benchmarks once a function is mended.
    comparer: Option<Result<Comparer, String>>,
}

impl Mended {
    pub fn new(run: Identity) -> Self {
        Self { known: Arc::new(Mutex::new(Known { run, first: HashMap::new(), comparer: None })) }
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock()
    }

    /// Why a function of this shard gives no sample after all. Otherwise a reviewed sample joins `kept`.
    pub fn objection(
        &self,
        shard: u64,
        function: &Screened,
        kept: &mut Reviewed,
    ) -> anyhow::Result<Option<(Reason, String)>> {
        if !function.is_accepted || !function.is_reviewed {
            return Ok(None);
        }
        let mut known = self.known();
        if function.is_mended
            && let Some(objection) = known.overlap(&function.program)?
        {
            return Ok(Some(objection));
        }
        let Some(key) = duplicate_key(&function.program, &known.run) else { return Ok(None) };
        let earlier = known.first.get(&key).filter(|(first, _)| *first < shard).map(|(_, is_mended)| is_mended);
        let detail = match earlier.or(kept.get(&key)) {
            Some(true) => "a review has mended an earlier function into this one",
            Some(false) if function.is_mended => "an earlier sample has this function",
            _ => {
                kept.insert(key, function.is_mended);
                return Ok(None);
            }
        };
        Ok(Some((Reason::Duplicate, detail.into())))
    }

    /// Takes what a written shard has kept.
    pub fn add(&self, shard: u64, kept: &[(u64, bool)]) {
        let mut known = self.known();
        for (key, is_mended) in kept {
            known.first.entry(*key).or_insert((shard, *is_mended));
        }
    }
}

impl Known {
    fn overlap(&mut self, program: &str) -> anyhow::Result<Option<(Reason, String)>> {
        let read = || {
            let comparer = Comparer::new(&self.run).map_err(|failure| failure.to_string());
            comparer.inspect_err(|problem| {
                tracing::warn!("mended functions give no samples, because the sink lacks a benchmark: {problem}")
            })
        };
        match self.comparer.get_or_insert_with(read) {
            Ok(comparer) => comparer.objection(0, program, false),
            Err(problem) => Ok(Some((Reason::Unreadable, problem.clone()))),
        }
    }
}
