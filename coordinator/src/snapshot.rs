//! The finished functions of an unfinished run, as a dataset in a temporary folder. The run is neither locked nor changed.

use std::{
    collections::BTreeSet,
    fs,
    io::ErrorKind,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
};

use assemble::{AssembleSettings, Assembler};
use dataset::{
    output::{
        Layout,
        counts::{RunCounts, RunManifest, SNAPSHOT},
        rows::{REJECTED, Row as _},
    },
    shard::ShardSummary,
    stages,
};
use records::Sample;
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{
        PART_FOLDERS, PARTS, is_deleted, is_unfinished, numbered_files, read_manifest, saved_identity, shard_manifest,
        state_file,
    },
    print_note, saved_state,
};
use serde_json::json;
use tempfile::TempDir;

use crate::{
    destination::{
        backup,
        claim::{Claim, start_of},
        names::{backup_prefix, shard_of},
        uploads::Uploads,
    },
    part::Part,
    sharding::Sharding,
    sink::{
        assembly::{self, Assembly},
        journal::{JournalFile, ShardJournal},
        manifest::{self, Manifest},
        screens::Screens,
        shards::WORDING_FILE,
        spool,
    },
};

/// With batches, all shards are open. So a snapshot takes only so many of the collector's rejections from open ones.
const MAX_SPOOLED: usize = 1_000_000;
/// The extensions of the tables of a shard.
const TABLES: &[&str] = &["parquet", "jsonl"];

/// What a command reads for a path. A snapshot is deleted when this is dropped.
pub struct Readable {
    pub path: PathBuf,
    snapshot: Option<TempDir>,
}

impl Readable {
    /// A snapshot if `out` holds an unfinished run, and else `out` itself.
    pub fn of(out: &Path) -> Result<Self, Failure> {
        if let Some(count) = missing_rejections(out) {
            print_note!("{} has no {REJECTED}/, so its {count} rejections cannot be shown", out.display());
        }
        Self::new(out, MAX_SPOOLED)
    }

    /// The same, for a command that reads no rejections.
    pub fn samples_of(out: &Path) -> Result<Self, Failure> {
        Self::new(out, 0)
    }

    fn new(out: &Path, max_spooled: usize) -> Result<Self, Failure> {
        let snapshot = take(out, max_spooled)?;
        Ok(Self { path: snapshot.as_ref().map_or(out, TempDir::path).to_owned(), snapshot })
    }

    pub fn is_unfinished(&self) -> bool {
        self.snapshot.is_some()
    }

    /// Whether a shard has a table, but no file in this folder of `stages/`.
    pub fn lacks_files_in(&self, folder: &str, extension: &str) -> anyhow::Result<bool> {
        let with_file = shards_with_files(&self.path, &[folder], &[extension])?;
        Ok(!shards_with_files(&self.path, &PART_FOLDERS, TABLES)?.is_subset(&with_file))
    }

    /// The counts of a snapshot.
    pub fn counts(&self) -> Result<RunCounts, Failure> {
        if self.lacks_files_in(shard_manifest::FOLDER, shard_manifest::EXTENSION)? {
            let problem = "with --no-stages, or with shards of an older release, a run is counted only at its end";
            return Err(Failure::Unavailable(format!("{problem}; `case2code select` makes a report of its samples")));
        }
        let mut summaries = Vec::new();
        for (shard, path) in numbered_files(&self.path.join(shard_manifest::FOLDER), &[shard_manifest::EXTENSION])? {
            summaries.extend(Manifest::open(&path)?.map(|manifest| manifest.head.notes.summary(shard)));
        }
        Ok(ShardSummary::sum(&summaries).to_counts())
    }
}

/// Lets `--exclude` read unfinished runs, for as long as the result is kept.
pub fn of_excluded(settings: &mut collect::CollectSettings) -> Result<Vec<TempDir>, Failure> {
    let mut snapshots = Vec::new();
    for out in &settings.exclude {
        let copy = tokio::task::block_in_place(|| remote::local_path(out, remote::Needed::Tables));
        let copy = copy.map_err(|failure| Failure::Usage(format!("--exclude {}: {failure}", out.display())))?;
        if let Some(count) = missing_rejections(&copy) {
            print_note!("{} has no {REJECTED}/, so its {count} rejected items are not excluded", out.display());
        }
        if let Some(snapshot) = take(&copy, MAX_SPOOLED)? {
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

/// How many functions have failed in the runs of `--exclude`. A table without a `run.json` counts as none.
pub fn failed_in_excluded(settings: &collect::CollectSettings) -> u64 {
    let failed_in = |out: &PathBuf| {
        let out = settings.snapshots.get(out).unwrap_or(out);
        let copy = tokio::task::block_in_place(|| remote::local_path(out, remote::Needed::Tables)).ok()?;
        let run: RunManifest = read_manifest(&copy).ok()?;
        Some(run.counts.failed())
    };
    settings.exclude.iter().filter_map(failed_in).sum()
}

/// The number of a finished run's rejections, if their folder is gone.
fn missing_rejections(out: &Path) -> Option<u64> {
    let RunManifest { identity, counts, .. } = read_manifest(out).ok()?;
    let had_table = counts.rejected > 0 && !identity.is_selection() && !identity.is_varied();
    (had_table && !out.join(REJECTED).exists()).then_some(counts.rejected)
}

fn take(out: &Path, max_spooled: usize) -> Result<Option<TempDir>, Failure> {
    if out.join("run.json").exists() || is_deleted(out) {
        return Ok(None);
    }
    let claims = claims_in(out);
    let identity = match is_unfinished(out) {
        true => saved_identity(out)?,
        false => claims.iter().find_map(|claim| claim.identity.clone()),
    };
    let Some(identity) = identity else { return Ok(None) };
    print_note!("the run in {} is unfinished; reading the functions that are finished so far", out.display());
    let snapshot = tempfile::Builder::new().prefix("case2code-").tempdir()?;
    // Outcomes move from a journal to a work folder and on to the output. In this order, none is missed on its way.
    for Claim { work_folder, start, identity } in claims {
        if start_of(&work_folder) != Some(start) {
            print_note!(
                "the work folder {} is gone or on another machine, so its open shards lack the last minutes and the collector's rejections",
                work_folder.display()
            );
            identity.map_or(Ok(()), |identity| assemble_backup(out, &identity, snapshot.path(), |_| true))?;
            continue;
        }
        let has_backup = backup::is_restored_to(&work_folder);
        assemble_unfinished(&work_folder, snapshot.path(), max_spooled)?;
        add_shards(&work_folder, snapshot.path(), |from, to| fs::copy(from, to).map(drop))?;
        // A download lacks the shards that were uploaded since it began, but has their backup.
        let uploaded = Uploads::read(&work_folder).into_keys();
        let of_samples = uploaded.filter(|name| Sample::FOLDERS.iter().any(|folder| name.starts_with(folder)));
        let moved: BTreeSet<u64> = of_samples.filter_map(|name| shard_of(&name)).collect();
        let missed = &moved - &shards_with_files(snapshot.path(), Sample::FOLDERS, TABLES)?;
        if let Some(identity) = identity {
            assemble_backup(out, &identity, snapshot.path(), |number| !has_backup || missed.contains(&number))?;
        }
    }
    assemble_unfinished(out, snapshot.path(), max_spooled)?;
    add_shards(&out.canonicalize()?, snapshot.path(), |from, to| symlink(from, to))?;
    let manifest = RunManifest::new(identity.of_whole_run()?.with(json!({ SNAPSHOT: true }))?, RunCounts::default());
    fs::write(snapshot.path().join("run.json"), manifest.to_text())?;
    Ok(Some(snapshot))
}

fn claims_in(out: &Path) -> Vec<Claim> {
    let files = fs::read_dir(out.join(PARTS)).into_iter().flatten().flatten();
    files.filter_map(|file| saved_state::read_json(&file.path()).ok()?).collect()
}

/// The shards that have a file with one of the `extensions` in one of the `folders` of `out`.
fn shards_with_files(out: &Path, folders: &[&str], extensions: &[&str]) -> anyhow::Result<BTreeSet<u64>> {
    let mut shards = BTreeSet::new();
    for folder in folders {
        shards.extend(numbered_files(&out.join(folder), extensions)?.into_iter().map(|(number, _)| number));
    }
    Ok(shards)
}

/// Makes the samples of those shards of a part that the output has only in its backup. `is_wanted` gets their numbers in the run.
fn assemble_backup(
    out: &Path,
    identity: &Identity,
    snapshot: &Path,
    is_wanted: impl Fn(u64) -> bool,
) -> Result<(), Failure> {
    let (part, folder) = (Part::in_identity(identity), TempDir::with_prefix("case2code-")?);
    let written = shards_with_files(out, Sample::FOLDERS, TABLES)?;
    let is_needed = |number| is_wanted(number) && !written.contains(&number);
    backup::unpack_pieces(out, part, folder.path(), |shard| is_needed(part.shard_in_run(shard)))?;
    let wording = std::path::absolute(out.join(backup_prefix(part)).join(WORDING_FILE))?;
    symlink(wording, state_file(folder.path(), WORDING_FILE))?;
    for number in written.iter().filter(|number| part.has(**number)) {
        let stored = std::path::absolute(shard_manifest::path(out, *number))?;
        symlink(stored, manifest::state_path(folder.path(), number / part.count))?;
    }
    assemble_open_shards(folder.path(), identity, snapshot, 0)
}

fn assemble_unfinished(folder: &Path, snapshot: &Path, max_spooled: usize) -> Result<(), Failure> {
    let identity = saved_identity(folder)?.filter(|_| is_unfinished(folder));
    identity.map_or(Ok(()), |identity| assemble_open_shards(folder, &identity, snapshot, max_spooled))
}

fn assemble_open_shards(
    folder: &Path,
    identity: &Identity,
    snapshot: &Path,
    max_spooled: usize,
) -> Result<(), Failure> {
    let journals = BTreeSet::from_iter(ShardJournal::shards_in(folder)?);
    let spools = BTreeSet::from_iter(spool::shards_in(folder)?.into_iter().filter(|_| max_spooled > 0));
    let Some(&first_open) = journals.union(&spools).next() else { return Ok(()) };
    let settings = settings_of(folder, identity)?;
    let screens = Screens::open(folder, identity, 0..first_open)?;
    let mut spooled = 0;
    for &shard in journals.union(&spools) {
        let journal = journals.contains(&shard).then(|| JournalFile::open(folder, shard)).transpose();
        let rejections = spools.contains(&shard).then(|| spool::read(folder, shard)).transpose();
        let (journal, rejections) = match journal.and_then(|journal| Ok((journal, rejections?))) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue, // its samples have just been written
            opened => opened?,
        };
        let rejections = rejections.into_iter().flatten().take_while(Result::is_ok).take(max_spooled - spooled);
        let assembly = Assembly {
            out: snapshot.to_owned(),
            shard,
            file_number: Part::in_identity(identity).shard_in_run(shard),
            first_item: Sharding::of(identity).first_item(shard),
            keep_stages: true,
            has_state: false,
            assembler: Assembler::new(&settings, identity.seed)?.with_variants(variants::samples::of_record),
            layout: Layout::of(&settings).for_run(identity),
            screens: Some(screens.clone()),
            left_out: ShardSummary::default(),
        };
        assembly.run(assembly::merged(journal, rejections.inspect(|_| spooled += 1))?)?;
    }
    if spooled == MAX_SPOOLED {
        print_note!("of the collector's rejections in open shards, only the first {MAX_SPOOLED} are read");
    }
    Ok(())
}

fn settings_of(folder: &Path, identity: &Identity) -> Result<AssembleSettings, Failure> {
    let named = identity.settings().get("wording_file").and_then(|file| file.as_str());
    let copy = state_file(folder, WORDING_FILE);
    let wording = named.map(|file| if copy.exists() { copy } else { file.into() });
    Ok(AssembleSettings { wording, ..AssembleSettings::from_identity(identity.settings())? }
        .for_run(&serde_json::json!(identity)))
}

/// Adds the files of a folder's written shards that the snapshot lacks.
fn add_shards(
    folder: &Path,
    snapshot: &Path,
    add: impl Fn(&Path, &Path) -> std::io::Result<()>,
) -> std::io::Result<()> {
    for subfolder in PART_FOLDERS.into_iter().chain([stages::OUTCOMES, shard_manifest::FOLDER]) {
        for entry in fs::read_dir(folder.join(subfolder)).into_iter().flatten() {
            let name = format!("{subfolder}/{}", entry?.file_name().display());
            let is_being_copied = name.contains('#');
            if shard_of(&name).is_none() || is_being_copied || snapshot.join(&name).exists() {
                continue;
            }
            fs::create_dir_all(snapshot.join(subfolder))?;
            match add(&folder.join(&name), &snapshot.join(&name)) {
                Err(error) if error.kind() == ErrorKind::NotFound => {} // it has just moved to the output
                result => result?,
            }
        }
    }
    Ok(())
}
