//! The [manifest](shard_manifest) of a shard says what the sink must remember of it once it is written.
//!
//! Each manifest is stored twice: in the run's state, and in `stages/`, which is part of the output.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use dataset::shard::ShardSummary;
use records::message::ItemKey;
use runtime::{
    output_folder::{
        shard_manifest::{self, ShardManifest},
        state_file,
    },
    saved_state,
};
use serde::{Deserialize, Serialize};

use crate::compat::shard_files;

/// The manifest of a shard that a run has written.
pub type Manifest = ShardManifest<ShardNotes>;

/// The sink's part of a manifest. It depends only on the shard's records.
#[derive(Default, Serialize, Deserialize)]
pub struct ShardNotes {
    /// The counts of the shard's functions.
    pub of_functions: ShardSummary,
    /// The counts of the items that the collector has rejected.
    pub of_collector: ShardSummary,
    /// The accepted functions that a model has written.
    #[serde(flatten)]
    pub kept: KeptFunctions,
}

/// The functions of a shard that no later function may repeat.
#[derive(Default, Serialize, Deserialize)]
pub struct KeptFunctions {
    /// For each accepted function with a review: its duplicate key, and whether a model has mended it.
    pub reviewed: Vec<(u64, bool)>,
    /// For each accepted function of a run with `--derive`: the number of its item, and its program.
    pub derived: Vec<(u64, String)>,
    /// For each behaviour of a sample: its hash, and whether it is in the validation split.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub behaviours: Vec<(u64, bool)>,
}

impl ShardNotes {
    /// Returns the counts of the whole shard. `shard` is its number within its part of the run.
    pub fn summary(&self, shard: u64) -> ShardSummary {
        ShardSummary { shard, ..ShardSummary::sum([&self.of_collector, &self.of_functions]) }
    }
}

/// Returns the path of a manifest in the state. `shard` is the shard's number within its part of the run.
pub fn state_path(out: &Path, shard: u64) -> PathBuf {
    state_file(out, &format!("manifest-{shard:05}.{}", shard_manifest::EXTENSION))
}

/// Puts a manifest into `stages/`. It appears there only when it is complete.
pub fn publish(out: &Path, file_number: u64, content: &[u8]) -> anyhow::Result<()> {
    let path = shard_manifest::path(out, file_number);
    fs::create_dir_all(out.join(shard_manifest::FOLDER))?;
    saved_state::replace(&path, content)
}

/// Returns the functions of a shard that no later function may repeat. A shard that is not written has none.
pub fn kept(out: &Path, shard: u64) -> anyhow::Result<KeptFunctions> {
    match Manifest::open(&state_path(out, shard))? {
        Some(manifest) => Ok(manifest.head.notes.kept),
        // An older release wrote separate files instead of a manifest.
        None => Ok(KeptFunctions {
            reviewed: shard_files::reviewed_functions(out, shard)?,
            derived: shard_files::derived_functions(out, shard)?,
            ..KeptFunctions::default()
        }),
    }
}

/// Returns the keys of the items of a written shard, in order.
pub fn keys(out: &Path, shard: u64) -> anyhow::Result<Vec<ItemKey>> {
    let path = state_path(out, shard);
    match Manifest::open(&path)? {
        Some(manifest) => Ok(manifest.items()?.into_iter().map(|item| item.key).collect()),
        // An older release wrote a file of keys instead of a manifest.
        None => shard_files::keys(out, shard)?.with_context(|| format!("{} is missing", path.display())),
    }
}
