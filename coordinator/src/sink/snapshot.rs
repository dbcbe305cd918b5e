//! The finished functions of an unfinished run, as a dataset in a temporary folder. The run is neither locked nor changed.

use std::{
    collections::BTreeMap,
    fs,
    io::ErrorKind,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
};

use assemble::{AssembleSettings, Assembler};
use dataset::output::{
    Layout,
    counts::{RunCounts, RunManifest},
};
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{PART_FOLDERS, PARTS, is_deleted, is_unfinished, saved_identity, state_file},
    print_note, saved_state,
};
use tempfile::TempDir;

use super::{assembly::Assembly, derived::Derived, journal::ShardJournal, mended::Mended, shards::WORDING_FILE};
use crate::{
    destination::{
        claim::{Claim, start_of},
        names::shard_of,
    },
    part::Part,
};

/// What a command reads for a path. A snapshot is deleted when this is dropped.
pub struct Readable {
    pub path: PathBuf,
    snapshot: Option<TempDir>,
}

impl Readable {
    /// A snapshot if `out` holds an unfinished run, and else `out` itself.
    pub fn of(out: &Path) -> Result<Self, Failure> {
        let snapshot = take(out)?;
        Ok(Self { path: snapshot.as_ref().map_or(out, TempDir::path).to_owned(), snapshot })
    }

    pub fn is_unfinished(&self) -> bool {
        self.snapshot.is_some()
    }
}

/// Lets `--exclude` read unfinished runs, for as long as the result is kept.
pub fn of_excluded(settings: &mut collect::CollectSettings) -> Result<Vec<TempDir>, Failure> {
    let mut snapshots = Vec::new();
    for out in &settings.exclude {
        if let Some(snapshot) = take(out)? {
            settings.snapshots.insert(out.clone(), snapshot.path().to_owned());
            snapshots.push(snapshot);
        }
    }
    Ok(snapshots)
}

fn take(out: &Path) -> Result<Option<TempDir>, Failure> {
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
    for Claim { work_folder, start, .. } in claims {
        if start_of(&work_folder) != Some(start) {
            print_note!("{} is not on this machine, so its open shards are left out", work_folder.display());
            continue;
        }
        assemble_journals(&work_folder, snapshot.path())?;
        add_shards(&work_folder, snapshot.path(), |from, to| fs::copy(from, to).map(drop))?;
    }
    assemble_journals(out, snapshot.path())?;
    add_shards(&out.canonicalize()?, snapshot.path(), |from, to| symlink(from, to))?;
    let manifest = RunManifest::new(identity.of_whole_run()?, RunCounts::default());
    fs::write(snapshot.path().join("run.json"), manifest.to_text())?;
    Ok(Some(snapshot))
}

fn claims_in(out: &Path) -> Vec<Claim> {
    let files = fs::read_dir(out.join(PARTS)).into_iter().flatten().flatten();
    files.filter_map(|file| saved_state::read_json(&file.path()).ok()?).collect()
}

/// Makes the samples of the open shards in a folder.
fn assemble_journals(folder: &Path, snapshot: &Path) -> Result<(), Failure> {
    let Some(identity) = saved_identity(folder)?.filter(|_| is_unfinished(folder)) else { return Ok(()) };
    let mut journals = BTreeMap::new();
    for shard in ShardJournal::shards_in(folder)? {
        match ShardJournal::peek(folder, shard) {
            Err(error) if error.kind() == ErrorKind::NotFound => {} // its samples have just been written
            records => _ = journals.insert(shard, records?),
        }
    }
    let settings = settings_of(folder, &identity)?;
    let first_open = journals.keys().next().filter(|_| identity.derive > 0);
    let derived =
        first_open.map(|first| Derived::peek(state_file(folder, ""), &identity, *first, snapshot)).transpose()?;
    let written = 0..journals.keys().next().copied().unwrap_or_default();
    let mended = Mended::open(&state_file(folder, ""), snapshot.to_owned(), identity.clone(), written)?;
    for (shard, records) in journals {
        let assembly = Assembly {
            mended: mended.clone(),
            out: snapshot.to_owned(),
            shard,
            file_number: Part::in_identity(&identity).shard_in_run(shard),
            keep_stages: true,
            records,
            assembler: Assembler::new(&settings, identity.seed)?.with_variants(variants::samples::of_record),
            layout: Layout::of(&settings).for_run(&identity),
            by_worker: BTreeMap::new(),
            derived: derived.clone().map(|derived| (derived, shard * identity.shard_size)),
        };
        assembly.run()?;
    }
    Ok(())
}

fn settings_of(folder: &Path, identity: &Identity) -> Result<AssembleSettings, Failure> {
    let named = identity.settings().get("wording_file").and_then(|file| file.as_str());
    let copy = state_file(folder, WORDING_FILE);
    let wording = named.map(|file| if copy.exists() { copy } else { file.into() });
    Ok(AssembleSettings { wording, ..AssembleSettings::from_identity(identity.settings())? })
}

/// Adds the files of a folder's written shards that the snapshot lacks.
fn add_shards(
    folder: &Path,
    snapshot: &Path,
    add: impl Fn(&Path, &Path) -> std::io::Result<()>,
) -> std::io::Result<()> {
    for subfolder in PART_FOLDERS.into_iter().chain(["stages/outcomes"]) {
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
