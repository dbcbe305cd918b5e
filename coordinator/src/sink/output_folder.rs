//! The output folder of a run. Until the run is finished, its subfolder `.state` holds what is needed to resume.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use evaluate::evaluation::holds_evaluation;
use runtime::{
    error::Failure,
    lock_file::LockFile,
    output_folder::holds_finished_run,
    saved_state::{self, lock_folder},
};
use serde_json::{Map, Value};

use crate::resume::saved::{self, Sources};

/// The file with the settings of an unfinished `solve`.
pub const SOLVE_STATE: &str = ".state/solve.json";

/// An open output folder. No other process can use it at the same time.
pub struct OutputFolder {
    path: PathBuf,
    _lock: LockFile,
}

impl OutputFolder {
    /// Opens or creates a folder and locks it. Refuses a folder with files that case2code did not write.
    pub fn open(path: &Path) -> Result<Self, Failure> {
        if path.to_string_lossy().contains("://") {
            let message = "only `run` and `sink` can write to object storage; choose a folder";
            return Err(Failure::Usage(format!("--out {}: {message}", path.display())));
        }
        let state = path.join(".state");
        // If the folder cannot be read, creating the state folder in it will fail with a better message.
        let is_empty = fs::read_dir(path).map_or(true, |mut entries| entries.next().is_none());
        if holds_evaluation(path)
            || path.join(SOLVE_STATE).exists()
            || !is_empty && !state.exists() && !holds_finished_run(path)
        {
            let message = "the folder has files that are not from a run; choose another folder";
            return Err(Failure::Usage(format!("--out {}: {message}", path.display())));
        }
        let lock = lock_folder(&state, format_args!("--out {}", path.display()))?;
        Ok(Self { path: path.to_owned(), _lock: lock })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// A file of the run's state.
    pub fn state_file(&self, name: &str) -> PathBuf {
        self.path.join(".state").join(name)
    }

    pub fn journal_path(&self, shard: u64) -> PathBuf {
        self.state_file(&format!("journal-{shard:05}.jsonl"))
    }

    /// The shards that have a journal.
    pub fn shards_with_journal(&self) -> io::Result<Vec<u64>> {
        let mut shards = Vec::new();
        for entry in fs::read_dir(self.path.join(".state"))? {
            let name = entry?.file_name();
            let number = name.to_str().and_then(|name| name.strip_prefix("journal-")?.strip_suffix(".jsonl"));
            shards.extend(number.and_then(|number| number.parse::<u64>().ok()));
        }
        Ok(shards)
    }

    /// Whether the run in this folder is finished. Fails if it is another run: one of the settings in `identity` was
    /// different.
    pub fn is_finished(&self, identity: &Map<String, Value>, sources: Option<Sources<'_>>) -> Result<bool, Failure> {
        let Some(run) = saved_state::read_json::<Value>(&self.path.join("run.json"))? else { return Ok(false) };
        self.ensure_continues(&run["identity"], identity, sources)?;
        runtime::print_note!("{} is complete already; nothing to do", self.path.display());
        Ok(true)
    }

    /// Checks that the run in this folder is resumed with its old settings.
    pub fn ensure_continues(
        &self,
        before: &Value,
        now: &Map<String, Value>,
        sources: Option<Sources<'_>>,
    ) -> Result<(), Failure> {
        saved::ensure_continues(before, now, sources, format_args!("--out {}", self.path.display()))
    }

    /// Deletes the state of a finished run. The output stays.
    pub fn remove_state(self) -> io::Result<()> {
        fs::remove_dir_all(self.path.join(".state"))
    }
}
