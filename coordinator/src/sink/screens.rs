//! What the functions of a shard are compared with: those of all earlier shards that a model has written or mended.

use std::path::Path;

use runtime::manifest::Identity;

use super::{
    derived::Derived,
    manifest::{self, Kept},
    mended::Mended,
};

/// Clones share what they know.
#[derive(Clone)]
pub enum Screens {
    Derived(Derived),
    Mended(Mended),
}

impl Screens {
    /// Reads what the `written` shards in the state of `out` have kept.
    pub fn open(out: &Path, run: &Identity, written: impl Iterator<Item = u64>) -> anyhow::Result<Self> {
        let screens = match run.derive {
            0 => Self::Mended(Mended::new(run.clone())),
            _ => Self::Derived(Derived::new(run)?),
        };
        for shard in written {
            screens.add(shard, &manifest::kept(out, shard)?)?;
        }
        Ok(screens)
    }

    /// Takes what a written shard has kept.
    pub fn add(&self, shard: u64, kept: &Kept) -> anyhow::Result<()> {
        match self {
            Self::Derived(derived) => derived.add(&kept.derived)?,
            Self::Mended(mended) => mended.add(shard, &kept.reviewed),
        }
        Ok(())
    }
}
