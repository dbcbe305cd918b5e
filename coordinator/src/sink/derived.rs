//! Rejects derived functions that repeat an earlier one or a benchmark. Only the sink sees all of them, and in order.

use std::sync::Arc;

use anyhow::Context as _;
use collect::derived::Comparer;
use parking_lot::Mutex;
use records::reason::Reason;
use runtime::manifest::Identity;

/// The functions of the written shards. Clones share them.
#[derive(Clone)]
pub struct Derived {
    comparer: Arc<Mutex<Comparer>>,
}

impl Derived {
    /// Reads the benchmarks.
    pub fn new(run: &Identity) -> anyhow::Result<Self> {
        let comparer = Comparer::new(run).map_err(|failure| anyhow::anyhow!("{failure}"));
        let comparer =
            comparer.context("with --derive, the sink needs the benchmarks under the same path as `submit`")?;
        Ok(Self { comparer: Arc::new(Mutex::new(comparer)) })
    }

    /// Takes the numbers and the programs of a written shard's accepted functions.
    pub fn add(&self, kept: &[(u64, String)]) -> anyhow::Result<()> {
        let mut comparer = self.comparer.lock();
        kept.iter().try_for_each(|(item, code)| comparer.objection(*item, code, true).map(drop))
    }

    /// Why the function of an item is rejected after all. Otherwise an accepted one joins `kept`.
    pub fn objection(
        &self,
        item: u64,
        program: String,
        is_accepted: bool,
        kept: &mut Vec<(u64, String)>,
    ) -> anyhow::Result<Option<(Reason, String)>> {
        let mut comparer = self.comparer.lock();
        let objection = comparer.objection(item, &program, is_accepted)?;
        if objection.is_none() && is_accepted {
            kept.push((item, program));
        }
        Ok(objection)
    }
}
