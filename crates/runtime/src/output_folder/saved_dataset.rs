//! Knows which files belong to a folder that `save_to_disk` has written. Saving again leaves the old shards there.

use std::collections::BTreeSet;

use serde::Deserialize;

/// The file that lists the shards.
pub const STATE_FILE: &str = "state.json";

/// The shards that `load_from_disk` reads.
pub struct SavedShards(BTreeSet<String>);

#[derive(Deserialize)]
struct State {
    #[serde(rename = "_data_files")]
    data_files: Vec<DataFile>,
}

#[derive(Deserialize)]
struct DataFile {
    filename: String,
}

impl SavedShards {
    /// Reads a [`STATE_FILE`]. `None` if it is not one of `datasets`.
    pub fn read(state: impl std::io::Read) -> Option<Self> {
        let State { data_files } = serde_json::from_reader(std::io::BufReader::new(state)).ok()?;
        Some(Self(data_files.into_iter().map(|file| file.filename).collect()))
    }

    /// Whether a file of this name, beside the state, is left from an earlier save.
    pub fn is_stale(&self, name: &str) -> bool {
        name.starts_with("data-") && name.ends_with(".arrow") && !self.0.contains(name)
    }
}
