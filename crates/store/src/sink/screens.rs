//! The sink's screens compare a function with the benchmarks and with earlier shards, in ways that the collector cannot:
//! it sees only the input, and neither what a model has written nor how a function behaves.

use std::path::Path;

use dataset::shard::Screened;
use records::reason::Reason;
use runtime::manifest::Identity;

use super::{
    derived::DerivedScreen,
    manifest::{self, KeptFunctions},
    mended::{MendedScreen, ReviewedFunctions},
    split_twins::{SplitScreen, SplitsOfBehaviours},
};

/// The screens of a run. Clones share what they know.
#[derive(Clone)]
pub struct Screens {
    /// `None` if the records have passed it before.
    code: Option<CodeScreen>,
    /// It works without `--validation` too, because the input may bring its own splits.
    splits: SplitScreen,
    has_validation_flag: bool,
}

#[derive(Clone)]
enum CodeScreen {
    /// The run has `--derive`, so a model writes all its functions.
    Derived(DerivedScreen),
    /// The functions come from the input, but a review may mend them.
    Mended(MendedScreen),
}

/// The functions of one shard that have passed the screens so far.
#[derive(Default)]
pub struct PassedFunctions {
    reviewed: ReviewedFunctions,
    derived: Vec<(u64, String)>,
    behaviours: SplitsOfBehaviours,
}

impl From<PassedFunctions> for KeptFunctions {
    fn from(PassedFunctions { reviewed, derived, behaviours }: PassedFunctions) -> Self {
        Self { reviewed: reviewed.into_iter().collect(), derived, behaviours: behaviours.into_iter().collect() }
    }
}

impl Screens {
    /// Creates the screens of a run, and tells them the functions of the `written` shards in the folder `out`.
    pub fn open(out: &Path, run: &Identity, written: impl Iterator<Item = u64>) -> anyhow::Result<Self> {
        let code = if run.derive > 0 {
            CodeScreen::Derived(DerivedScreen::new(run)?)
        } else {
            CodeScreen::Mended(MendedScreen::new(run.clone()))
        };

        let screens = Self { code: Some(code), ..Self::for_records_of(run) };
        for shard in written {
            screens.add(shard, &manifest::kept(out, shard)?)?;
        }
        Ok(screens)
    }

    /// Creates the screens for assembling the records of a run again. Other settings may accept other functions.
    pub fn for_records_of(run: &Identity) -> Self {
        let has_validation_flag = run.settings().get("validation").is_some_and(|share| !share.is_null());
        Self { code: None, splits: SplitScreen::default(), has_validation_flag }
    }

    /// Whether even a shard without reviews is compared with the earlier ones, and so must be written after them.
    pub fn need_order(&self) -> bool {
        matches!(self.code, Some(CodeScreen::Derived(_))) || self.has_validation_flag
    }

    /// Returns the reason and the detail for rejecting the function of an item in `shard`, if it repeats something.
    /// A function that passes is added to `passed`.
    pub fn objection(
        &self,
        shard: u64,
        item: u64,
        function: Screened,
        passed: &mut PassedFunctions,
    ) -> anyhow::Result<Option<(Reason, String)>> {
        if let Some(objection) = self.splits.objection(&function, &passed.behaviours) {
            return Ok(Some(objection));
        }

        let objection = match &self.code {
            Some(CodeScreen::Derived(screen)) => {
                screen.objection(item, function.program, function.is_accepted, &mut passed.derived)?
            }
            Some(CodeScreen::Mended(screen)) => screen.objection(shard, &function, &mut passed.reviewed)?,
            None => None,
        };

        if objection.is_none() {
            passed.behaviours.extend(function.behaviours);
        }
        Ok(objection)
    }

    /// Remembers the functions of a shard that an earlier process has written, so that no later function repeats them.
    pub fn add(&self, shard: u64, kept: &KeptFunctions) -> anyhow::Result<()> {
        if let Some(CodeScreen::Derived(screen)) = &self.code {
            screen.add(&kept.derived)?;
        }
        self.add_own(shard, kept);
        Ok(())
    }

    /// Like [`Self::add`], for a shard that these screens have seen. The screen for derived functions has remembered each one
    /// while it checked it.
    pub fn add_own(&self, shard: u64, kept: &KeptFunctions) {
        if let Some(CodeScreen::Mended(screen)) = &self.code {
            screen.add(shard, &kept.reviewed);
        }
        self.splits.add(&kept.behaviours);
    }
}
