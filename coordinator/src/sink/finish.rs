//! The end of a run: writes `run.json`, the report and the dataset card, and prints a summary.

use std::{collections::BTreeSet, path::Path};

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
use serde::Deserialize as _;
use serde_json::Value;

use crate::{
    command::shell_word,
    progress::{
        run_status::RunStatus,
        usage::{self, RunUsage},
    },
};

/// Begins to write to a folder, with a dataset card that says that the run is not finished yet.
pub fn begin(folder: &OutputFolder, identity: &Identity) -> Result<(), Failure> {
    folder.begin(identity)?;
    Ok(folder.write("README.md", &card::render(None, &[TRAINING], &Credits::default())?)?)
}

/// What the last process of a run knows about it.
pub struct FinishedRun {
    pub identity: Identity,
    pub versions: Vec<String>,
    pub total: ShardSummary,
    /// A sink does not know them.
    pub skipped_rows: SkippedRows,
    pub workers: Vec<WorkerCount>,
    /// A [`RunUsage`], or null.
    pub usage: Value,
    pub status: RunStatus,
}

impl FinishedRun {
    /// Finishes the folder and prints a summary. `destination` is the value of `--out`.
    pub fn write(self, folder: OutputFolder, destination: &Path) -> Result<(), Failure> {
        let mut run =
            RunManifest::new(self.identity, RunCounts { skipped_rows: self.skipped_rows, ..self.total.to_counts() });
        (run.versions, run.usage, run.last_process) = (self.versions, self.usage, Some(self.status.last_process()));
        run.workers = self.workers;
        let out = folder.path();
        let folders: Vec<&str> = PART_FOLDERS.into_iter().filter(|folder| out.join(folder).exists()).collect();
        let tables = TableFiles::in_folder(out)?;
        let report = report::render(&run, &tables)?;
        let card = card::render(Some(&run), &folders, &Credits::read(&tables.samples)?)?;
        folder.finish(&run, &report, &card)?;

        let RunCounts { items, accepted, rejected, samples, without_model, .. } = run.counts;
        let seconds = self.status.seconds();
        print_note!("{items} items = {accepted} accepted ({samples} samples) + {rejected} rejected, in {seconds:.1} s");
        for (reason, count) in run.counts.reasons() {
            print_note!("  {count:>7}  {reason}");
        }
        self.total.unread.lines().chain(self.skipped_rows.line()).for_each(|line| print_note!("{line}"));
        if let Some(spent) = RunUsage::deserialize(&run.usage).ok().filter(|spent| spent.model != "builtin") {
            print_note!("{}", usage::describe(&spent.total, spent.cost));
            if without_model > 0 {
                print_note!("{without_model} functions have their inputs from the builtin writer alone");
            }
        }
        let role_of = |it: &WorkerCount| it.worker.get("settings").map(|settings| settings["role"].to_string());
        let kinds: BTreeSet<_> = run.workers.iter().map(|it| (program_of(it), role_of(it))).collect();
        for (program, role) in kinds {
            let sets = run.workers.iter().filter(|it| program_of(it) == program && role_of(it) == role);
            if let counts @ [_, _, ..] = &sets.map(|it| it.functions.to_string()).collect::<Vec<_>>()[..] {
                print_note!(
                    "{program} had different settings or versions, for {} functions; see `workers` in run.json",
                    counts.join(" and ")
                );
            }
        }
        if accepted > 0 {
            print_note!("{}", run.counts.review);
        }
        // The last part writes the report.
        if run.identity.parts > 1 {
            if items == 0 && !run.identity.shared_index {
                print_note!("the parts take shards in turn, so a lower --shard-size would give this one work too");
            }
            return Ok(());
        }
        let report = destination.join("report.html");
        match samples {
            0 => print_note!("no samples; the report says why: {}", report.display()),
            _ => print_note!("samples: {}   report: {}", destination.join("data").display(), report.display()),
        }
        if samples > 0 && destination.is_dir() {
            print_note!("to read them: case2code view {}", shell_word(destination));
        }
        Ok(())
    }
}

fn program_of(count: &WorkerCount) -> &str {
    count.worker.get("program").and_then(Value::as_str).unwrap_or_default()
}
