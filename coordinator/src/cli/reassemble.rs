//! `case2code assemble OUT --out OUT2`: makes samples again from the saved records of a run.

use std::{
    collections::HashSet,
    path::{Path, PathBuf},
};

use anyhow::Context as _;

use assemble::{AssembleSettings, Assembler};
use dataset::{
    input::{self, Dataset},
    output::{
        Layout,
        counts::{RunManifest, is_snapshot},
        read,
    },
    shard::{Entry, ShardSummary},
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
use serde_json::json;

use crate::{
    identity,
    progress::run_status::{RunStatus, unix_time},
    sink::{
        assembly::{self, Assembly, ItemEntry},
        finish::{self, FinishedRun},
        manifest::Manifest,
    },
    snapshot::Readable,
};

/// Makes samples from the run in the `named` folder and writes them to `out`. The default `seed` is that of the run.
pub fn reassemble(named: &Path, out: &Path, settings: &AssembleSettings, seed: Option<u64>) -> Result<(), Failure> {
    let status = RunStatus { started_unix_s: unix_time(), ..RunStatus::default() };
    let readable = Readable::of(named)?;
    let from = readable.path.as_path();
    if readable.is_unfinished() && readable.lacks_files_in(stages::OUTCOMES, "jsonl.zst")? {
        return Err(without_stages(named));
    }
    if !is_written_by_us(from) && Dataset::open(from).is_ok() {
        return Err(without_stages(named));
    }
    let run: RunManifest = read_manifest(from)?;
    let settings = &settings.with_names_of_run(&json!(run.identity));
    let seed = seed.unwrap_or(run.identity.seed);
    let assembler = || anyhow::Ok(Assembler::new(settings, seed)?.with_variants(variants::samples::of_record));
    assembler()?; // reports invalid settings before anything is written
    warn_of_dropped_settings(&run.identity, settings);
    let layout = Layout::of(settings).for_run(&run.identity);
    let parts = stages::outcome_parts(from)?;
    if parts.is_empty() {
        return Err(without_stages(named));
    }
    let remaining = remaining_ids(from, run.counts.samples)?;
    let identity = run.identity.with(identity::of_samples(settings)?)?.with(json!({ "seed": seed }))?;
    let folder = OutputFolder::open(out, Command::Assemble)?;
    if folder.saved_identity().is_some_and(is_snapshot) {
        let problem = "it was made from an unfinished run, which may have gone on; delete it, or choose another folder";
        return Err(Failure::Usage(format!("--out {}: {problem}", out.display())));
    }
    let Some(folder) = folder.resume(&identity)? else { return Ok(()) };
    finish::begin(&folder, &identity)?;
    let (mut summaries, mut deleted, mut without_rows) = (Vec::new(), 0, 0);
    for (shard, part) in parts {
        let (entries, left_out) = entries_of(from, shard, &part)?;
        let entries = entries.filter(|entry| {
            let (Some(remaining), Ok((_, Entry::Outcome(record)))) = (&remaining, entry) else { return true };
            let Ok(ItemOutcome::Executed(executed)) = ItemOutcome::read(record) else { return true };
            let is_left = remaining.contains(&blake3::hash(executed.function.id.as_bytes()));
            deleted += u64::from(!is_left);
            is_left
        });
        without_rows += left_out.items;
        let assembly = Assembly {
            out: out.to_owned(),
            shard,
            file_number: shard,
            first_item: 0,
            keep_stages: true,
            has_state: false,
            assembler: assembler()?,
            layout,
            screens: None,
            left_out,
        };
        summaries.push(assembly.run(entries)?);
    }
    if without_rows > 0 {
        print_note!(
            "{} has lost or changed the tables with {without_rows} rejections by the collector; they are counted, but get no rows",
            named.join("rejected").display()
        );
    }
    if remaining.is_some() {
        print_note!(
            "{deleted} functions were deleted from {} and stay left out; the others get all their samples",
            from.display()
        );
    }
    let (total, skipped_rows) = (ShardSummary::sum(&summaries), run.counts.skipped_rows);
    if total.items + deleted < run.counts.items {
        tracing::warn!(items = run.counts.items, records = total.items, "stages/ lacks records of the run");
    }
    FinishedRun {
        identity,
        versions: run.versions_with_own(),
        total,
        skipped_rows,
        workers: run.workers,
        usage: run.usage,
        status,
    }
    .write(folder, out)
}

/// A user who changes one setting may expect the run's others to stay.
fn warn_of_dropped_settings(run: &Identity, settings: &AssembleSettings) {
    let Ok(mut saved) = AssembleSettings::from_identity(run.settings()) else { return };
    let answer = saved.answer.take();
    saved.answer = answer.filter(|answer| *answer != saved.answer_form());
    saved.wording = run.settings().get("wording_file").and_then(|file| file.as_str()).map(PathBuf::from);
    let (saved, now, defaults) = (json!(saved), json!(settings), json!(AssembleSettings::default()));
    let names = defaults.as_object().into_iter().flat_map(|defaults| defaults.keys());
    let dropped = names.filter(|name| saved[name] != defaults[name] && now[name] == defaults[name]);
    let dropped = Vec::from_iter(dropped.map(|name| format!("{name} = {}", saved[name])));
    if !dropped.is_empty() {
        tracing::warn!("the run had {}; `assemble` takes the defaults unless you repeat that", dropped.join(", "));
    }
}

type Entries = Box<dyn Iterator<Item = ItemEntry>>;

/// The items of a shard, from its `records` and its table of rejections. If that table is gone, the collector's rejections are
/// left out, and only their counts are returned.
fn entries_of(from: &Path, shard: u64, records: &Path) -> anyhow::Result<(Entries, ShardSummary)> {
    let outcomes = stages::records(records)?.map(|record| assembly::entry_of(record?));
    // The records of an older release have all items.
    let Some(manifest) = Manifest::open(&shard_manifest::path(from, shard))? else {
        return Ok((Box::new(outcomes), ShardSummary::default()));
    };
    let mut outcomes = outcomes.filter(|entry| entry.as_ref().map_or(true, |(item, _)| item.key.is_function));
    let (head, IgnoredAny, items) = manifest.body()?;
    let table = head.files.keys().find(|name| name.starts_with("rejected/") && head.has_unchanged(from, name));
    let listed = items.iter().filter(|item| !item.key.is_function).count() as u64;
    let Some(table): Option<PathBuf> =
        table.filter(|_| listed == head.notes.of_collector.items).map(|it| from.join(it))
    else {
        return Ok((Box::new(outcomes), head.notes.of_collector));
    };
    let mut rejections = read::rows(&table).filter(|row| row.as_ref().map_or(true, RawRejection::is_of_collector));
    let entries = items.into_iter().filter_map(move |item| {
        if item.key.is_function {
            return outcomes.next();
        }
        let rejection = rejections.next().with_context(|| format!("{} lacks rows", table.display())).flatten();
        Some(rejection.map(|rejection| (item, Entry::Rejected(rejection))))
    });
    Ok((Box::new(entries), ShardSummary::default()))
}

/// The failure for samples that have no saved records.
pub fn without_stages(from: &Path) -> Failure {
    Failure::Usage(format!(
        "{} holds no records: `assemble` needs a whole output folder with stages/, which `run`, `sink` and `assemble` \
         write. `case2code select` filters samples and changes their format without it",
        from.display()
    ))
}

/// If the user has deleted some samples: the hashes of the ids of the functions that are still there, or were rejected.
fn remaining_ids(from: &Path, samples: u64) -> Result<Option<HashSet<blake3::Hash>>, Failure> {
    let ids_in = |file: &Path| {
        let id = |(_, row): (u64, input::Columns)| {
            let id = row.get("id").and_then(|id| id.as_str()).unwrap_or_default();
            blake3::hash(Sample::function_id_of(id).as_bytes())
        };
        let is_function = |(_, row): &(u64, input::Columns)| row.get("stage").is_none_or(|stage| stage != "collect");
        let rows = input::rows(file, Some(&["id", "stage"])).filter(move |row| row.as_ref().map_or(true, is_function));
        rows.map(move |row| row.map(id))
    };
    let files = SampleFiles::find(from)?.files;
    let sample_ids = || files.iter().flat_map(|file| ids_in(&file.path));
    let found = sample_ids().try_fold(0, |count, id| id.map(|_| count + 1))?;
    if found == 0 && samples > 0 {
        print_note!("{} has none of its {samples} samples any more; all are made again", from.display());
    }
    if found == 0 || found >= samples {
        return Ok(None);
    }
    let rejections = read::parts::<Rejection>(from)?;
    sample_ids().chain(rejections.iter().flat_map(|part| ids_in(part))).collect::<Result<_, _>>().map(Some)
}
