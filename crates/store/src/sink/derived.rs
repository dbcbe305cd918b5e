//! Rejects a derived function if it repeats an earlier one or a benchmark.
//!
//! With `--derive`, a model writes the functions, so the collector never sees them. Only the sink sees all of them, and
//! in order.

use std::sync::Arc;

use collect::derived::Comparer;
use parking_lot::Mutex;
use records::reason::Reason;
use runtime::manifest::Identity;

/// Knows the benchmarks, and the derived functions of the written shards. Clones share that knowledge.
#[derive(Clone)]
pub struct DerivedScreen {
    comparer: Arc<Mutex<Comparer>>,
}

impl DerivedScreen {
    /// Reads the benchmarks.
    pub fn new(run: &Identity) -> anyhow::Result<Self> {
        let comparer = Comparer::new(run).map_err(|failure| anyhow::anyhow!("{failure}"))?;
        Ok(Self { comparer: Arc::new(Mutex::new(comparer)) })
    }

    /// Remembers the accepted functions of a written shard. `kept` has their item numbers and their programs.
    pub fn add(&self, kept: &[(u64, String)]) -> anyhow::Result<()> {
        let mut comparer = self.comparer.lock();
        for (item, program) in kept {
            // The comparer remembers each accepted function that it checks. Its answer does not matter here.
            let is_accepted = true;
            comparer.objection(*item, program, is_accepted)?;
        }
        Ok(())
    }

    /// Returns the reason and the detail for rejecting the function of an item, if it repeats something.
    ///
    /// An accepted function that repeats nothing is added to `kept`.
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
