//! What the sink remembers of a written shard. The state has each [manifest](shard_manifest), and so has `stages/`.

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

use super::upgrade;

pub type Manifest = ShardManifest<Notes>;

/// The sink's part of a manifest. It depends only on the shard's records.
#[derive(Default, Serialize, Deserialize)]
pub struct Notes {
    pub of_functions: ShardSummary,
    pub of_collector: ShardSummary,
    #[serde(flatten)]
    pub kept: Kept,
}

/// The functions of a shard that no later one may repeat.
#[derive(Default, Serialize, Deserialize)]
pub struct Kept {
    /// The key of each reviewed sample's function, and whether it was mended.
    pub reviewed: Vec<(u64, bool)>,
    /// With `--derive`: the numbers and the programs of the accepted functions.
    pub derived: Vec<(u64, String)>,
}

impl Notes {
    /// The counts of the shard with this number in its part.
    pub fn summary(&self, shard: u64) -> ShardSummary {
        ShardSummary { shard, ..ShardSummary::sum([&self.of_collector, &self.of_functions]) }
    }
}

/// The manifest in the state, by the number of its shard in the part.
pub fn state_path(out: &Path, shard: u64) -> PathBuf {
    state_file(out, &format!("manifest-{shard:05}.{}", shard_manifest::EXTENSION))
}

/// Puts a manifest into `stages/`. It appears only when it is complete.
pub fn publish(out: &Path, file_number: u64, content: &[u8]) -> anyhow::Result<()> {
    let path = shard_manifest::path(out, file_number);
    // Its temporary file must be hidden, or it would be uploaded.
    let hidden = path.with_file_name(format!(".part-{file_number:05}"));
    fs::create_dir_all(out.join(shard_manifest::FOLDER))?;
    saved_state::replace(&hidden, content)?;
    Ok(fs::rename(hidden, path)?)
}

/// What a written shard has kept. Empty for a shard that is not written.
pub fn kept(out: &Path, shard: u64) -> anyhow::Result<Kept> {
    match Manifest::open(&state_path(out, shard))? {
        Some(manifest) => Ok(manifest.head.notes.kept),
        None => {
            let (reviewed, derived) = upgrade::older_kept(out, shard)?;
            Ok(Kept { reviewed, derived })
        }
    }
}

/// The items of a written shard.
pub fn keys(out: &Path, shard: u64) -> anyhow::Result<Vec<ItemKey>> {
    let path = state_path(out, shard);
    match Manifest::open(&path)? {
        Some(manifest) => Ok(manifest.items()?.into_iter().map(|item| item.key).collect()),
        None => upgrade::older_keys(out, shard)?.with_context(|| format!("{} is missing", path.display())),
    }
}
