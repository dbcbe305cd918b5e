//! Lets commands read a run that is not finished.
//!
//! A *snapshot* is a dataset in a temporary folder, with the functions that the run has finished so far. Taking one neither
//! locks nor changes the run. `building` makes a snapshot, and this file decides when a command needs one.
//! [`progress`] only counts what the run has finished.

mod building;
mod open_shards;
pub mod progress;

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use collect::CollectSettings;
use dataset::{
    output::{
        counts::{RunCounts, RunManifest},
        rows::REJECTED,
    },
    shard::ShardSummary,
};
use runtime::{
    error::Failure,
    output_folder::{PART_FOLDERS, numbered_files, read_manifest, shard_manifest},
    print_note,
};
use tempfile::TempDir;

use crate::sink::manifest::Manifest;

/// The most rejections of the collector that a snapshot takes from the unwritten shards of one folder. The limit is needed
/// because a run that sends its requests to the model in batches writes no shard for a long time.
const MAX_SPOOLED: usize = 1_000_000;

/// The state file with the estimated items of the whole input. A run writes it when its budget stops it.
pub const INPUT_ITEMS_FILE: &str = "input-items.json";

/// The extensions of the tables of a shard.
const TABLE_EXTENSIONS: &[&str] = &["parquet", "jsonl"];

/// The dataset that a command reads in place of the path that the user gave. A snapshot is deleted when this is dropped.
pub struct Readable {
    /// The folder to read.
    pub path: PathBuf,
    snapshot: Option<TempDir>,
}

impl Readable {
    /// Returns a snapshot if `out` holds an unfinished run, and else `out` itself.
    pub fn of(out: &Path) -> Result<Self, Failure> {
        if let Some(count) = missing_rejections(out) {
            print_note!("{} has no {REJECTED}/, so its {count} rejections cannot be shown", out.display());
        }
        Self::new(out, MAX_SPOOLED)
    }

    /// Works like [`Self::of`], for a command that reads no rejections.
    pub fn samples_of(out: &Path) -> Result<Self, Failure> {
        Self::new(out, 0)
    }

    fn new(out: &Path, max_spooled: usize) -> Result<Self, Failure> {
        let snapshot = building::take_snapshot(out, max_spooled)?;
        let path = snapshot.as_ref().map_or(out, TempDir::path).to_owned();
        Ok(Self { path, snapshot })
    }

    /// Whether this is the snapshot of an unfinished run.
    pub fn is_unfinished(&self) -> bool {
        self.snapshot.is_some()
    }

    /// Whether some shard has a table, but no file with this `extension` in `folder`, which is a subfolder of `stages/`.
    pub fn lacks_files_in(&self, folder: &str, extension: &str) -> anyhow::Result<bool> {
        let shards_with_file = shards_with_files(&self.path, &[folder], &[extension])?;
        let shards_with_table = shards_with_files(&self.path, &PART_FOLDERS, TABLE_EXTENSIONS)?;
        Ok(!shards_with_table.is_subset(&shards_with_file))
    }

    /// Returns the counts of a snapshot, which it adds up from the manifests of its shards.
    pub fn counts(&self) -> Result<RunCounts, Failure> {
        if self.lacks_files_in(shard_manifest::FOLDER, shard_manifest::EXTENSION)? {
            let problem = "with --no-stages, or with shards of an older release, a run is counted only at its end";
            return Err(Failure::Unavailable(format!("{problem}; `case2code select` makes a report of its samples")));
        }

        let mut summaries = Vec::new();
        for (shard, path) in numbered_files(&self.path.join(shard_manifest::FOLDER), &[shard_manifest::EXTENSION])? {
            if let Some(manifest) = Manifest::open(&path)? {
                summaries.push(manifest.head.notes.summary(shard));
            }
        }
        Ok(ShardSummary::sum(&summaries).to_counts())
    }
}

/// Takes a snapshot of each unfinished run in `--exclude`, and tells the collector to read that instead.
///
/// The snapshots exist for as long as the caller keeps the result.
pub fn of_excluded(settings: &mut CollectSettings) -> Result<Vec<TempDir>, Failure> {
    let mut snapshots = Vec::new();
    for out in &settings.exclude {
        let local = tokio::task::block_in_place(|| remote::local_path(out, remote::Needed::Tables))
            .map_err(|failure| Failure::Usage(format!("--exclude {}: {failure}", out.display())))?;
        if let Some(count) = missing_rejections(&local) {
            print_note!("{} has no {REJECTED}/, so its {count} rejected items are not excluded", out.display());
        }

        if let Some(snapshot) = building::take_snapshot(&local, MAX_SPOOLED)? {
            print_note!(
                "if the run in {} goes on, a run that excludes it cannot be resumed; let it finish first, or keep it stopped",
                out.display()
            );
            settings.snapshots.insert(out.clone(), snapshot.path().to_owned());
            snapshots.push(snapshot);
        }
    }
    Ok(snapshots)
}

/// Adds up the counts of the runs of `--exclude`. A dataset without a `run.json` has none.
pub fn counts_of_excluded(settings: &CollectSettings) -> RunCounts {
    let mut total = RunCounts::default();
    for out in &settings.exclude {
        let dataset = settings.snapshots.get(out).unwrap_or(out);
        if let Ok(local) = tokio::task::block_in_place(|| remote::local_path(dataset, remote::Needed::Tables))
            && let Ok(RunManifest { counts, .. }) = read_manifest(&local)
        {
            total.add(&counts);
        }
    }
    total
}

/// Returns the number of a finished run's rejections, if their folder is gone.
fn missing_rejections(out: &Path) -> Option<u64> {
    let RunManifest { identity, counts, .. } = read_manifest(out).ok()?;

    // A dataset that was made by selecting or varying the samples of another one never had a folder of rejections.
    let had_folder = counts.rejected > 0 && !identity.is_selection() && !identity.is_varied();
    if had_folder && !out.join(REJECTED).exists() { Some(counts.rejected) } else { None }
}

/// Returns the shards that have a file with one of the `extensions` in one of the `folders` of `out`.
fn shards_with_files(out: &Path, folders: &[&str], extensions: &[&str]) -> anyhow::Result<BTreeSet<u64>> {
    let mut shards = BTreeSet::new();
    for folder in folders {
        for (shard, _path) in numbered_files(&out.join(folder), extensions)? {
            shards.insert(shard);
        }
    }
    Ok(shards)
}
