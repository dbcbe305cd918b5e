//! The sink's screens compare the functions that a model has written or mended with the benchmarks and with earlier
//! shards. The collector cannot do that, because it sees only the input.

use std::path::Path;

use dataset::shard::Screened;
use records::reason::Reason;
use runtime::manifest::Identity;

use super::{
    derived::DerivedScreen,
    manifest::{self, KeptFunctions},
    mended::{MendedScreen, ReviewedFunctions},
};

/// The screen of a run. Clones share what they know.
#[derive(Clone)]
pub enum Screens {
    /// The run has `--derive`, so a model writes all its functions.
    Derived(DerivedScreen),
    /// The functions come from the input, but a review may mend them.
    Mended(MendedScreen),
}

impl Screens {
    /// Creates the screen of a run, and tells it the functions of the `written` shards in the folder `out`.
    pub fn open(out: &Path, run: &Identity, written: impl Iterator<Item = u64>) -> anyhow::Result<Self> {
        let screens = if run.derive > 0 {
            Self::Derived(DerivedScreen::new(run)?)
        } else {
            Self::Mended(MendedScreen::new(run.clone()))
        };

        for shard in written {
            screens.add(shard, &manifest::kept(out, shard)?)?;
        }
        Ok(screens)
    }

    /// Returns the reason and the detail for rejecting the function of an item in `shard`, if it repeats something.
    /// A function that passes is added to `reviewed` or `derived`, which have the shard's earlier functions.
    pub fn objection(
        &self,
        shard: u64,
        item: u64,
        function: Screened,
        reviewed: &mut ReviewedFunctions,
        derived: &mut Vec<(u64, String)>,
    ) -> anyhow::Result<Option<(Reason, String)>> {
        match self {
            Self::Derived(screen) => screen.objection(item, function.program, function.is_accepted, derived),
            Self::Mended(screen) => screen.objection(shard, &function, reviewed),
        }
    }

    /// Remembers the functions of a written shard, so that no later function repeats them.
    pub fn add(&self, shard: u64, kept: &KeptFunctions) -> anyhow::Result<()> {
        match self {
            Self::Derived(screen) => screen.add(&kept.derived)?,
            Self::Mended(screen) => screen.add(shard, &kept.reviewed),
        }
        Ok(())
    }
}
