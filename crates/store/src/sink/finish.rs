//! The end of a run: writes `run.json`, the report and the dataset card, and prints a summary.

use std::path::Path;

use dataset::{
    output::{
        card,
        counts::{RunCounts, RunManifest},
        credits::Credits,
        report,
        rows::TRAINING,
        table_files::TableFiles,
    },
    shard::ShardSummary,
};
use records::SkippedRows;
use runtime::{
    error::Failure,
    manifest::{Identity, WorkerCount},
    output_folder::{OutputFolder, PART_FOLDERS},
    print_note,
};
use serde_json::Value;

use super::summary;
use crate::run_status::RunStatus;

/// Begins to write to a folder. Until the run ends, the folder has a dataset card that says it is not finished.
pub fn begin(folder: &OutputFolder, identity: &Identity) -> Result<(), Failure> {
    folder.begin(identity)?;

    let card = card::render(None, &[TRAINING], &Credits::default())?;
    Ok(folder.write("README.md", &card)?)
}

/// What the last process of a run knows about the run.
pub struct FinishedRun {
    /// The input and the settings.
    pub identity: Identity,
    /// The versions of the program that have taken part.
    pub versions: Vec<String>,
    /// The counts of all shards.
    pub total: ShardSummary,
    /// The rows of the input that were no items.
    pub skipped_rows: SkippedRows,
    /// See [`RunCounts::unread_items`].
    pub unread_items: u64,
    /// Is empty unless the run is made from one that has this list.
    pub workers: Vec<WorkerCount>,
    /// A [`llm::usage::RunUsage`], or null.
    pub usage: Value,
    /// The counts of the last process.
    pub status: RunStatus,
}

impl FinishedRun {
    /// Finishes the folder and prints a summary. `destination` is the value of `--out`.
    pub fn write(self, folder: OutputFolder, destination: &Path) -> Result<(), Failure> {
        let notes = Vec::from_iter(self.total.unread.lines().chain(self.skipped_rows.line()));
        write_run(&self.into_manifest(), folder, destination, notes.into_iter())
    }

    /// Returns the content of `run.json`.
    pub fn into_manifest(self) -> RunManifest {
        let counts =
            RunCounts { skipped_rows: self.skipped_rows, unread_items: self.unread_items, ..self.total.to_counts() };
        let mut run = RunManifest::new(self.identity, counts);
        run.versions = self.versions;
        run.usage = self.usage;
        run.last_process = Some(self.status.last_process());
        run.workers = self.workers;
        run
    }
}

/// Finishes the folder and prints a summary. `notes` describe input that was not read.
pub fn write_run(
    run: &RunManifest,
    folder: OutputFolder,
    destination: &Path,
    notes: impl Iterator<Item = String>,
) -> Result<(), Failure> {
    write_files(run, folder)?;
    print_note!("{}", summary::lines(run, notes, destination).join("\n"));
    Ok(())
}

/// Writes the report, the dataset card and `run.json`.
pub fn write_files(run: &RunManifest, folder: OutputFolder) -> Result<(), Failure> {
    let out = folder.path();
    let table_folders: Vec<&str> = PART_FOLDERS.into_iter().filter(|name| out.join(name).exists()).collect();
    let tables = TableFiles::in_folder(out)?;
    let report = report::render(run, &tables)?;
    let card = card::render(Some(run), &table_folders, &Credits::read(&tables.samples)?)?;
    Ok(folder.finish(run, &report, &card)?)
}
