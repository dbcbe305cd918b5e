//! Rejects derived functions that repeat an earlier one or a benchmark. Only the sink sees all of them, and in order.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
};

use anyhow::Context as _;
use collect::derived::Comparer;
use records::reason::Reason;
use runtime::{manifest::Identity, saved_state};

/// The numbers and the programs of a shard's accepted functions.
type Kept = Vec<(u64, String)>;

/// The functions of the written shards. Clones share them.
#[derive(Clone)]
pub struct Derived {
    comparer: Arc<Mutex<Comparer>>,
    state: PathBuf,
}

impl Derived {
    /// Reads the benchmarks, and what the `written` shards have kept.
    pub fn open(state: PathBuf, run: &Identity, written: impl Iterator<Item = u64>) -> anyhow::Result<Self> {
        let comparer = Comparer::new(run).map_err(|failure| anyhow::anyhow!("{failure}"));
        let mut comparer =
            comparer.context("with --derive, the sink needs the benchmarks under the same path as `submit`")?;
        for path in written.map(|shard| file(&state, shard)) {
            let kept: Kept =
                saved_state::read_json(&path)?.with_context(|| format!("{} is missing", path.display()))?;
            kept.iter().try_for_each(|(item, code)| comparer.objection(*item, code, true).map(drop))?;
        }
        Ok(Self { comparer: Arc::new(Mutex::new(comparer)), state })
    }

    /// Like [`Self::open`] for the shards below `end`, in a process that saves to its own folder `scratch`.
    pub fn peek(state: PathBuf, run: &Identity, end: u64, scratch: &Path) -> anyhow::Result<Self> {
        let written = (0..end).filter(|shard| file(&state, *shard).exists());
        Ok(Self { state: scratch.to_owned(), ..Self::open(state.clone(), run, written)? })
    }

    /// Why the function of an item is rejected after all. Otherwise an accepted one joins `kept`.
    pub fn objection(
        &self,
        item: u64,
        program: String,
        is_accepted: bool,
        kept: &mut Kept,
    ) -> anyhow::Result<Option<(Reason, String)>> {
        let mut comparer = self.comparer.lock().unwrap_or_else(PoisonError::into_inner);
        let objection = comparer.objection(item, &program, is_accepted)?;
        if objection.is_none() && is_accepted {
            kept.push((item, program));
        }
        Ok(objection)
    }

    pub fn save(&self, shard: u64, kept: &Kept) -> anyhow::Result<()> {
        saved_state::replace(&file(&self.state, shard), &serde_json::to_vec(kept)?)
    }
}

fn file(state: &Path, shard: u64) -> PathBuf {
    state.join(format!("derived-{shard:05}.json"))
}
