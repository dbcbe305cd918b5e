//! `case2code assemble OUT --out OUT2`: makes samples again from the saved records of a run.
//!
//! A run saves the record of each function in `stages/`, with one file for each shard. The items that the collector
//! rejected have no record, and are taken from the tables in `rejected/`.

use std::{
    collections::HashSet,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use assemble::{AssembleSettings, Assembler, Task};
use dataset::{
    input::{self, Dataset},
    output::{
        Layout,
        counts::{RunManifest, has_task, is_snapshot},
        read,
    },
    shard::{ShardEntry, ShardSummary},
    stages,
};
use records::{ItemOutcome, RawRejection, Rejection, Sample};
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{Command, OutputFolder, SampleFiles, is_written_by_us, read_manifest, shard_manifest},
    print_note,
};
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use store::{
    run_status::{RunStatus, unix_time},
    sink::{
        assembly::{self, Assembly, ItemEntry},
        finish::{self, FinishedRun},
        manifest::Manifest,
        screens::Screens,
    },
    snapshot::Readable,
};

use crate::compat;

/// The hashes of the ids of functions.
type FunctionIds = HashSet<blake3::Hash>;

/// Makes samples from a run and writes them to `out`. The defaults of `settings` and `seed` are those of the run.
///
/// `named` is the run's folder as the user has named it. An unfinished run is not read there, but from a snapshot.
pub fn reassemble(named: &Path, out: &Path, settings: &AssembleSettings, seed: Option<u64>) -> Result<(), Failure> {
    let status = RunStatus { started_unix_s: unix_time(), ..RunStatus::default() };
    let readable = open_run(named)?;
    let from = readable.path.as_path();
    let run: RunManifest = read_manifest(from)?;

    let settings = settings.starting_from(run.identity.settings(), runtime::settings::is_set)?;
    let settings = &settings.with_names_of_run(&json!(run.identity));
    let seed = seed.unwrap_or(run.identity.seed);
    ensure_wording_of_run(&run.identity, settings)?;
    // Building an assembler reports invalid settings before anything is written.
    new_assembler(settings, seed)?;
    if settings.wants_checked_abductions() {
        ensure_checked_abductions(&run.identity, named, out, settings)?;
    }
    note_missing_checks(&run.identity, settings);

    let layout = Layout::of(settings).for_run(&run.identity);
    let record_files = stages::outcome_parts(from)?;
    if record_files.is_empty() {
        return Err(without_stages(named));
    }
    let remaining = remaining_ids(from, run.counts.samples)?;

    let mut identity = run.identity.with(store::identity::of_samples(settings)?)?.with(json!({ "seed": seed }))?;
    if identity.max_samples.is_some() {
        // Other settings give another number of samples.
        identity = identity.with(json!({ "max_samples": null }))?;
    }
    let Some(folder) = begin_output(out, &identity)? else { return Ok(()) };
    let screens = Screens::for_records_of(&identity);
    let reassembly = Reassembly { from, out, settings, seed, layout, screens, remaining };
    let written = reassembly.write_shards(record_files)?;
    reassembly.note_what_is_left_out(&written, named);

    let total = ShardSummary::sum(&written.summaries);
    if total.items + written.deleted_functions < run.counts.items {
        tracing::warn!(items = run.counts.items, records = total.items, "stages/ lacks records of the run");
    }

    let finished = FinishedRun {
        identity,
        versions: run.versions_with_own(),
        total,
        skipped_rows: run.counts.skipped_rows,
        unread_items: run.counts.unread_items,
        workers: run.workers,
        usage: run.usage,
        status,
    };
    finished.write(folder, out)
}

/// Opens the run, or a snapshot of it if it is unfinished. Fails if it cannot have saved records.
fn open_run(named: &Path) -> Result<Readable, Failure> {
    let readable = Readable::of(named)?;
    if readable.is_unfinished() && readable.lacks_files_in(stages::OUTCOMES, "jsonl.zst")? {
        return Err(without_stages(named));
    }

    let has_only_samples = !is_written_by_us(&readable.path) && Dataset::open(&readable.path).is_ok();
    if has_only_samples {
        return Err(without_stages(named));
    }
    Ok(readable)
}

/// The failure for samples that have no saved records.
pub fn without_stages(from: &Path) -> Failure {
    Failure::Usage(format!(
        "{} holds no records: `assemble` needs a whole output folder with stages/, which `run` and `assemble` \
         write. `case2code select` filters samples and changes their format without it",
        from.display()
    ))
}

/// Fails unless the run in the folder `named` has tried the lazy calls of its abductions.
fn ensure_checked_abductions(
    run: &Identity,
    named: &Path,
    out: &Path,
    settings: &AssembleSettings,
) -> Result<(), Failure> {
    if run.variants > 0 {
        return Err(without_checked_abductions(&format!("vary {}", named.display()), out, settings));
    }
    let has_checked = AssembleSettings::from_identity(run.settings()).is_ok_and(|run| run.wants_checked_abductions());
    if !has_checked || compat::run_settings::treats_all_tasks_alike(run) {
        return Err(without_checked_abductions("run CORPUS", out, settings));
    }
    Ok(())
}

/// The failure for abductions that only the `command` can make.
pub fn without_checked_abductions(command: &str, out: &Path, settings: &AssembleSettings) -> Failure {
    let tasks = Vec::from_iter(settings.task.iter().map(|task| task.as_str())).join(",");
    Failure::Usage(format!(
        "nothing has checked whether lazy calls win these abductions, and `assemble` has no sandbox for that. \
         This command has one:\n  case2code {command} --task {tasks} --out {}",
        out.display()
    ))
}

fn new_assembler(settings: &AssembleSettings, seed: u64) -> anyhow::Result<Assembler> {
    Ok(Assembler::new(settings, seed)?.with_variants(variants::samples::of_record))
}

/// A run stores only the path and the hash of its wording file. Fails if that file is to be used, and is gone or has changed.
fn ensure_wording_of_run(run: &Identity, settings: &AssembleSettings) -> Result<(), Failure> {
    let Some(file) = settings.wording.as_ref().filter(|_| !runtime::settings::is_set("wording")) else { return Ok(()) };
    if settings.identity().get("wording") == run.settings().get("wording") {
        return Ok(());
    }

    Err(Failure::Usage(format!(
        "the run had --wording {}, which is not there or has changed; name a file with --wording, or /dev/null for the built-in wording",
        file.display()
    )))
}

/// Says what the run has not done for the tasks that this command adds.
fn note_missing_checks(run: &Identity, settings: &AssembleSettings) {
    let is_added = |task: Task| settings.task.contains(&task) && !has_task(run, task);

    if is_added(Task::Induction) {
        print_note!("the run was made for other tasks, so no review and no blind reader has checked the inductions");
    }
    if is_added(Task::Deduction) {
        print_note!(
            "the run was made for other tasks, so results with objects were not checked, and give no deductions"
        );
    }
    if settings.task.contains(&Task::Deduction) && compat::run_settings::treats_all_tasks_alike(run) {
        print_note!("an older release has begun the run, so calls may lack the steps by which questions are chosen");
    }
}

/// Opens the output folder and begins to write to it. Returns `None` if it is complete already.
fn begin_output(out: &Path, identity: &Identity) -> Result<Option<OutputFolder>, Failure> {
    let folder = OutputFolder::open(out, Command::Assemble)?;
    if folder.saved_identity().is_some_and(is_snapshot) {
        let problem = "it was made from an unfinished run, which may have gone on; delete it, or choose another folder";
        return Err(Failure::Usage(format!("--out {}: {problem}", out.display())));
    }

    let Some(folder) = folder.resume(identity)? else { return Ok(None) };
    finish::begin(&folder, identity)?;
    Ok(Some(folder))
}

/// What is needed to write the shards again.
struct Reassembly<'a> {
    from: &'a Path,
    out: &'a Path,
    settings: &'a AssembleSettings,
    seed: u64,
    layout: Layout,
    screens: Screens,
    /// The functions to keep, if the user has deleted some samples. See [`remaining_ids`].
    remaining: Option<FunctionIds>,
}

#[derive(Default)]
struct WrittenShards {
    summaries: Vec<ShardSummary>,
    /// Functions that are left out because the user has deleted their samples.
    deleted_functions: u64,
    /// Rejections by the collector that are counted, but whose rows are lost.
    rejections_without_rows: u64,
}

impl Reassembly<'_> {
    /// `record_files` has the number of each shard, and the file with its records.
    fn write_shards(&self, record_files: Vec<(u64, PathBuf)>) -> Result<WrittenShards, Failure> {
        let mut written = WrittenShards::default();
        for (shard, record_file) in record_files {
            let ShardItems { entries, left_out } = items_of_shard(self.from, shard, &record_file)?;
            written.rejections_without_rows += left_out.items;

            // The entries are read only while the shard is written, so the deleted ones are counted as they pass.
            let kept_entries = entries.filter(|entry| {
                let is_deleted = self.is_deleted(entry);
                written.deleted_functions += u64::from(is_deleted);
                !is_deleted
            });
            let summary = self.assembly_of(shard, left_out)?.run(kept_entries)?;
            written.summaries.push(summary);
        }
        Ok(written)
    }

    fn assembly_of(&self, shard: u64, left_out: ShardSummary) -> anyhow::Result<Assembly> {
        Ok(Assembly {
            out: self.out.to_owned(),
            shard,
            file_number: shard,
            first_item: 0,
            keep_stages: true,
            has_state: false,
            assembler: new_assembler(self.settings, self.seed)?,
            layout: self.layout,
            screens: self.screens.clone(),
            left_out,
        })
    }

    /// Whether this is an executed function whose samples the user has deleted.
    fn is_deleted(&self, entry: &ItemEntry) -> bool {
        let Some(remaining) = &self.remaining else { return false };
        let Ok((_item, ShardEntry::Outcome(record))) = entry else { return false };
        let Ok(ItemOutcome::Executed(executed)) = ItemOutcome::read(record) else { return false };

        !remaining.contains(&blake3::hash(executed.function.id.as_bytes()))
    }

    /// `named` is the folder of the run as the user has named it.
    fn note_what_is_left_out(&self, written: &WrittenShards, named: &Path) {
        if written.rejections_without_rows > 0 {
            print_note!(
                "{} has lost or changed the tables with {} rejections by the collector; they are counted, but get no rows",
                named.join("rejected").display(),
                written.rejections_without_rows
            );
        }
        if self.remaining.is_some() {
            print_note!(
                "{} functions were deleted from {} and stay left out; the others get all their samples",
                written.deleted_functions,
                self.from.display()
            );
        }
    }
}

/// The items of one shard.
struct ShardItems {
    entries: Box<dyn Iterator<Item = ItemEntry>>,
    /// The counts of the collector's rejections, if their table is lost or changed and so they have no entries.
    left_out: ShardSummary,
}

/// Reads the functions of a shard from `record_file`, and the collector's rejections from the shard's table. The manifest
/// of the shard says in which order they come.
fn items_of_shard(from: &Path, shard: u64, record_file: &Path) -> anyhow::Result<ShardItems> {
    let records = stages::records(record_file)?.map(|record| assembly::entry_of(record?));
    let Some(manifest) = Manifest::open(&shard_manifest::path(from, shard))? else {
        // Older releases wrote no manifests. They saved the collector's rejections as records too, so nothing is
        // missing.
        return Ok(ShardItems { entries: Box::new(records), left_out: ShardSummary::default() });
    };

    // Both filters in this function let errors pass, so that these reach the reader of the entries.
    let mut functions = records.filter(|entry| entry.as_ref().map_or(true, |(item, _)| item.key.is_function));
    let (head, IgnoredAny, items) = manifest.body()?;

    let table_name = head.files.keys().find(|name| name.starts_with("rejected/") && head.has_unchanged(from, name));
    let listed_rejections = items.iter().filter(|item| !item.key.is_function).count() as u64;
    // The table is used only if the manifest's list of items has as many rejections as the manifest's counts say. If
    // not, only the counts are kept.
    let table = match table_name {
        Some(name) if listed_rejections == head.notes.of_collector.items => from.join(name),
        _ => return Ok(ShardItems { entries: Box::new(functions), left_out: head.notes.of_collector }),
    };

    let mut rejections = read::rows(&table).filter(|row| row.as_ref().map_or(true, RawRejection::is_of_collector));
    let entries = items.into_iter().filter_map(move |item| {
        if item.key.is_function {
            return functions.next();
        }
        let rejection = rejections.next().with_context(|| format!("{} lacks rows", table.display())).flatten();
        Some(rejection.map(|rejection| (item, ShardEntry::Rejected(rejection))))
    });
    Ok(ShardItems { entries: Box::new(entries), left_out: ShardSummary::default() })
}

/// If the user has deleted some of the run's `samples`, returns the functions that still have a sample or were rejected.
/// Returns `None` if all functions are to be kept, because no sample is deleted or all are.
fn remaining_ids(from: &Path, samples: u64) -> Result<Option<FunctionIds>, Failure> {
    let sample_files = SampleFiles::find(from)?.files;

    let mut remaining_samples = 0;
    for file in &sample_files {
        for_each_function_id(&file.path, |_| remaining_samples += 1)?;
    }
    if remaining_samples == 0 && samples > 0 {
        print_note!("{} has none of its {samples} samples any more; all are made again", from.display());
    }
    if remaining_samples == 0 || remaining_samples >= samples {
        return Ok(None);
    }

    let rejection_files = read::shard_files::<Rejection>(from)?;
    let mut remaining = FunctionIds::new();
    for file in sample_files.iter().map(|file| &file.path).chain(&rejection_files) {
        for_each_function_id(file, |id| {
            remaining.insert(blake3::hash(id.as_bytes()));
        })?;
    }
    Ok(Some(remaining))
}

/// Calls `visit` with the id of the function of each sample or rejection in a table. Skips the collector's rejections.
fn for_each_function_id(table: &Path, mut visit: impl FnMut(&str)) -> Result<(), Failure> {
    for row in input::rows(table, Some(&["id", "stage"])) {
        let (_number, columns) = row?;
        if columns.get("stage").is_some_and(|stage| stage == "collect") {
            continue;
        }

        let id = columns.get("id").and_then(Value::as_str).unwrap_or_default();
        visit(Sample::function_id_of(id));
    }
    Ok(())
}
