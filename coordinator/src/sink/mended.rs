//! Keeps a mended function from repeating a benchmark or another sample. The collector has seen only its original.

use std::{
    collections::HashMap,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use collect::derived::{Comparer, duplicate_key};
use dataset::shard::Screened;
use records::reason::Reason;
use runtime::{manifest::Identity, saved_state};

/// For the key of each reviewed sample's function, whether it was mended.
pub type Kept = HashMap<u64, bool>;

/// The reviewed samples of the written shards. Clones share them.
#[derive(Clone)]
pub struct Mended {
    known: Arc<Mutex<Known>>,
    /// The folder to save to.
    state: PathBuf,
}

struct Known {
    run: Identity,
    /// For each key, its first shard, and whether the function there was mended.
    first: HashMap<u64, (u64, bool)>,
    /// It reads the benchmarks once a function is mended.
    comparer: Option<Result<Comparer, String>>,
}

impl Mended {
    /// Reads from the folder `saved` what the `written` shards have kept.
    pub fn open(
        saved: &Path,
        state: PathBuf,
        run: Identity,
        written: impl Iterator<Item = u64>,
    ) -> anyhow::Result<Self> {
        let mut known = Known { run, first: HashMap::new(), comparer: None };
        for shard in written {
            known.add(shard, &saved_state::read_json(&file(saved, shard))?.unwrap_or_default());
        }
        Ok(Self { known: Arc::new(Mutex::new(known)), state })
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Why a function of this shard gives no sample after all. Otherwise a reviewed sample joins `kept`.
    pub fn objection(
        &self,
        shard: u64,
        function: &Screened,
        kept: &mut Kept,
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

    pub fn save(&self, shard: u64, kept: &Kept) -> anyhow::Result<()> {
        if !kept.is_empty() {
            saved_state::replace(&file(&self.state, shard), &serde_json::to_vec(kept)?)?;
            self.known().add(shard, kept);
        }
        Ok(())
    }
}

impl Known {
    fn add(&mut self, shard: u64, kept: &Kept) {
        for (key, is_mended) in kept {
            self.first.entry(*key).or_insert((shard, *is_mended));
        }
    }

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

fn file(state: &Path, shard: u64) -> PathBuf {
    state.join(format!("reviewed-{shard:05}.json"))
}
