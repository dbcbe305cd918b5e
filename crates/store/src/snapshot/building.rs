//! Builds the snapshot of an unfinished run, from all places that may hold its outcomes. An open shard keeps its
//! outcomes in its journal, and each part has its own work folder.
//!
//! A run may write into a work folder first, and move each shard to the output later. The output then has a claim that
//! names the work folder, and a backup of the outcomes whose shards are not written yet.

use std::{
    collections::BTreeSet,
    fs,
    io::{self, ErrorKind},
    os::unix::fs::symlink,
    path::Path,
};

use dataset::{
    output::{
        counts::{RunCounts, RunManifest, SNAPSHOT},
        rows::Row as _,
    },
    stages,
};
use records::Sample;
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{PART_FOLDERS, PARTS, is_deleted, is_unfinished, saved_identity, shard_manifest, state_file},
    print_note, saved_state,
};
use serde_json::json;
use tempfile::TempDir;

use super::{TABLE_EXTENSIONS, open_shards, shards_with_files};
use crate::{
    destination::{
        backup,
        claim::{Claim, start_of},
        names::{backup_prefix, shard_of},
        uploads::Uploads,
    },
    part::Part,
    sink::{manifest, shards::WORDING_FILE},
};

/// Returns a snapshot of the run in `out`, or `None` if `out` holds no unfinished run.
///
/// `max_spooled` limits how many of the collector's rejections are taken from the unwritten shards of each folder.
pub fn take_snapshot(out: &Path, max_spooled: usize) -> Result<Option<TempDir>, Failure> {
    if out.join("run.json").exists() || is_deleted(out) {
        return Ok(None);
    }

    let claims = claims_in(out);
    let identity =
        if is_unfinished(out) { saved_identity(out)? } else { claims.iter().find_map(|claim| claim.identity.clone()) };
    let Some(identity) = identity else { return Ok(None) };

    print_note!("the run in {} is unfinished; reading the functions that are finished so far", out.display());
    let folder = crate::temp_folder::private()?;
    let builder = SnapshotBuilder { out, snapshot: folder.path(), max_spooled };

    // An outcome moves from a journal into a written shard, and from a work folder into the output. The places are read
    // in the same order, so that no outcome is missed on its way.
    for claim in claims {
        builder.add_part(claim)?;
    }
    builder.add_open_shards(out)?;
    builder.add_written_shards(&out.canonicalize()?, |from, to| symlink(from, to))?;

    let snapshot_identity = identity.of_whole_run()?.with(json!({ SNAPSHOT: true }))?;
    let manifest = RunManifest::new(snapshot_identity, RunCounts::default());
    fs::write(folder.path().join("run.json"), manifest.to_text())?;
    Ok(Some(folder))
}

/// Reads the claims in an output. Their folder also has other files, which are skipped.
fn claims_in(out: &Path) -> Vec<Claim> {
    let Ok(entries) = fs::read_dir(out.join(PARTS)) else { return Vec::new() };

    let mut claims = Vec::new();
    for entry in entries.flatten() {
        if let Ok(Some(claim)) = saved_state::read_json(&entry.path()) {
            claims.push(claim);
        }
    }
    claims
}

struct SnapshotBuilder<'a> {
    /// The output of the run.
    out: &'a Path,
    /// The folder that is being filled.
    snapshot: &'a Path,
    max_spooled: usize,
}

impl SnapshotBuilder<'_> {
    /// Adds what one part of the run has in its work folder and in its backup.
    fn add_part(&self, claim: Claim) -> Result<(), Failure> {
        let Claim { work_folder, start, identity } = claim;

        // A folder at this path may belong to another run or machine. It is the claimed one only if the `start` value
        // saved in the folder equals the one in the claim.
        let is_work_folder_here = start_of(&work_folder) == Some(start);
        if !is_work_folder_here {
            print_note!(
                "the work folder {} is gone or on another machine, so its open shards lack the last minutes and the collector's rejections",
                work_folder.display()
            );
            if let Some(identity) = identity {
                self.add_from_backup(&identity, |_shard| true)?;
            }
            return Ok(());
        }

        let work_folder_includes_backup = backup::is_restored_to(&work_folder);
        self.add_open_shards(&work_folder)?;
        // These files are copied and not linked, because an upload deletes them.
        self.add_written_shards(&work_folder, |from, to| fs::copy(from, to).map(drop))?;

        // If `out` is a download, it lacks the shards that were uploaded since the download began. The download does
        // contain the backup of those shards, so they are built from that.
        let missed_shards = self.uploaded_shards_not_in_snapshot(&work_folder)?;
        if let Some(identity) = identity {
            let needs_backup = |shard: u64| !work_folder_includes_backup || missed_shards.contains(&shard);
            self.add_from_backup(&identity, needs_backup)?;
        }
        Ok(())
    }

    /// Returns the shards whose samples a work folder has uploaded, and that the snapshot does not have yet.
    fn uploaded_shards_not_in_snapshot(&self, work_folder: &Path) -> anyhow::Result<BTreeSet<u64>> {
        let has_samples = |name: &String| Sample::FOLDERS.iter().any(|folder| name.starts_with(folder));
        let sample_files = Uploads::read(work_folder).into_keys().filter(has_samples);
        let uploaded: BTreeSet<u64> = sample_files.filter_map(|name| shard_of(&name)).collect();

        let in_snapshot = shards_with_files(self.snapshot, Sample::FOLDERS, TABLE_EXTENSIONS)?;
        Ok(&uploaded - &in_snapshot)
    }

    /// Makes the samples of those shards of a part that the output has only in its backup.
    ///
    /// `identity` is that of the part. `is_wanted` gets the number that a shard has in the whole run.
    fn add_from_backup(&self, identity: &Identity, is_wanted: impl Fn(u64) -> bool) -> Result<(), Failure> {
        let part = Part::in_identity(identity);
        let temp_folder = crate::temp_folder::private()?;
        let written = shards_with_files(self.out, Sample::FOLDERS, TABLE_EXTENSIONS)?;

        // The temporary folder is made to look like a work folder. It gets journals, the wording and the manifests.
        let work_folder = temp_folder.path();
        backup::unpack_pieces(self.out, part, work_folder, |shard_in_part| {
            let shard_in_run = part.shard_in_run(shard_in_part);
            is_wanted(shard_in_run) && !written.contains(&shard_in_run)
        })?;

        let wording = std::path::absolute(self.out.join(backup_prefix(part)).join(WORDING_FILE))?;
        symlink(wording, state_file(work_folder, WORDING_FILE))?;

        for &shard_in_run in written.iter().filter(|shard| part.has(**shard)) {
            let stored = std::path::absolute(shard_manifest::path(self.out, shard_in_run))?;
            let shard_in_part = shard_in_run / part.count;
            symlink(stored, manifest::state_path(work_folder, shard_in_part))?;
        }

        // A backup has none of the collector's rejections.
        let max_spooled = 0;
        open_shards::assemble(work_folder, identity, self.snapshot, max_spooled)
    }

    /// Makes the samples of the unwritten shards in `folder`, if it holds an unfinished run.
    fn add_open_shards(&self, folder: &Path) -> Result<(), Failure> {
        match saved_identity(folder)? {
            Some(identity) if is_unfinished(folder) => {
                open_shards::assemble(folder, &identity, self.snapshot, self.max_spooled)
            }
            _ => Ok(()),
        }
    }

    /// Adds those files of the written shards in `folder` that the snapshot lacks. `add_file` copies or links one file.
    fn add_written_shards(&self, folder: &Path, add_file: impl Fn(&Path, &Path) -> io::Result<()>) -> io::Result<()> {
        for subfolder in PART_FOLDERS.into_iter().chain([stages::OUTCOMES, shard_manifest::FOLDER]) {
            let Ok(entries) = fs::read_dir(folder.join(subfolder)) else { continue };
            for entry in entries {
                let name = format!("{subfolder}/{}", entry?.file_name().display());
                let target = self.snapshot.join(&name);

                // An upload to a folder gives the file a name with `#` until it is complete.
                let is_being_copied = name.contains('#');
                if shard_of(&name).is_none() || is_being_copied || target.exists() {
                    continue;
                }

                fs::create_dir_all(self.snapshot.join(subfolder))?;
                match add_file(&folder.join(&name), &target) {
                    // The file has just moved to the output.
                    Err(error) if error.kind() == ErrorKind::NotFound => {}
                    result => result?,
                }
            }
        }
        Ok(())
    }
}
