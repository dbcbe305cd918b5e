//! Knows which files belong to a folder that `save_to_disk` of the Python library `datasets` has written. Saving to the
//! same folder again leaves the old shards there, and these must not be read.

use std::collections::BTreeSet;

use serde::Deserialize;

/// The file that lists the shards.
pub const STATE_FILE: &str = "state.json";

/// The shards that `load_from_disk` reads.
pub struct SavedShards {
    names: BTreeSet<String>,
}

/// The part of a [`STATE_FILE`] that is needed here.
#[derive(Deserialize)]
struct SavedDatasetState {
    #[serde(rename = "_data_files")]
    data_files: Vec<DataFile>,
}

#[derive(Deserialize)]
struct DataFile {
    filename: String,
}

impl SavedShards {
    /// Reads a [`STATE_FILE`]. Returns `None` if `datasets` has not written it.
    pub fn read(state: impl std::io::Read) -> Option<Self> {
        let SavedDatasetState { data_files } = serde_json::from_reader(std::io::BufReader::new(state)).ok()?;
        Some(Self { names: data_files.into_iter().map(|file| file.filename).collect() })
    }

    /// Whether a file of this name, in the same folder as the [`STATE_FILE`], is left from an earlier save.
    pub fn is_stale(&self, name: &str) -> bool {
        let is_shard = name.starts_with("data-") && name.ends_with(".arrow");
        is_shard && !self.names.contains(name)
    }
}
