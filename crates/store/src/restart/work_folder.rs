//! Replaces a work folder that does not belong to the output.
//!
//! The old folder may hold answers of the model that were paid for. So the folder is renamed, and is deleted only if it
//! holds no answers and no other results.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use dataset::output::counts::RunManifest;
use llm::{salvage, usage};
use runtime::{
    command::shell_word,
    error::Failure,
    output_folder::{OUTPUT_MARK, PART_FOLDERS, PARTS, is_written_by_us, state_file},
    print_note,
    saved_state::{self, lock_folder},
};

use super::decision::StoredState;
use crate::destination::{
    claim::{self, Claim},
    names::{backup_prefix, final_name, ledger_note},
    remote::{Remote, unavailable},
    uploads::Uploads,
};

/// Deletes a folder. It is renamed first, so that a crash cannot leave a half-deleted folder under the original name.
pub fn remove(folder: &Path) -> io::Result<()> {
    let renamed = folder.with_added_extension("deleted");
    // A folder with that name exists only if an earlier process was killed here.
    let _ = fs::remove_dir_all(&renamed);

    fs::rename(folder, &renamed)?;
    fs::remove_dir_all(renamed)
}

/// Renames a work folder to `NAME.old-N`, and returns that path. Returns `None` if `folder` is no work folder yet.
fn set_aside(folder: &Path) -> Result<Option<PathBuf>, Failure> {
    if !is_written_by_us(folder) && !folder.join(OUTPUT_MARK).exists() {
        return Ok(None);
    }

    // A process that has the folder as its `--out` holds only this lock.
    let _lock = lock_folder(&state_file(folder, ""), folder.display())?;

    let mut candidates = (1_u32..).map(|number| folder.with_added_extension(format!("old-{number}")));
    let new_path = candidates.find(|path| !path.exists()).context("there is no free name")?;
    fs::rename(folder, &new_path).with_context(|| format!("renaming {}", folder.display()))?;
    Ok(Some(new_path))
}

/// Whether a work folder has outcomes, batches of requests, or shards that were not uploaded.
fn has_results(folder: &Path) -> bool {
    let is_result = |file: &PathBuf| {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        ["journal-", "batches-", "part-"].iter().any(|prefix| name.starts_with(prefix))
    };

    let mut subfolders = [".state", "stages/outcomes"].into_iter().chain(PART_FOLDERS);
    subfolders.any(|subfolder| entries_of(&folder.join(subfolder)).iter().any(is_result))
}

/// Returns the paths in a folder. A folder that cannot be read counts as empty.
fn entries_of(folder: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
    entries.flatten().map(|entry| entry.path()).collect()
}

/// Moves the old state of a work folder out of the way.
///
/// The model's old answers are exported to a cache, but not used. The user may have deleted the output because those
/// answers were bad.
pub fn start_anew(folder: &Path) -> Result<(), Failure> {
    let Some(old_folder) = set_aside(folder)? else { return Ok(()) };

    let cache = folder.with_file_name("paid-answers");
    let count = salvage::export_answers(&state_file(&old_folder, ""), &cache)?;
    if count == 0 && !has_results(&old_folder) {
        return Ok(fs::remove_dir_all(old_folder)?);
    }

    print_note!("the state of a deleted or earlier output is not used; it is now in {}", old_folder.display());
    if count > 0 {
        print_note!("to use its {count} paid answers, add `--cache {}`", shell_word(&cache));
    }
    Ok(())
}

/// Gives the work folder the state of a part that is finished in the output. So repeating the command of a finished
/// part repeats none of its work.
pub async fn recall(folder: &Path, remote: &Remote, stored: &StoredState) -> Result<(), Failure> {
    let name = final_name(stored.part);
    let manifest: Option<RunManifest> = remote.read_json(&name).await.map_err(|error| unavailable(remote, error))?;
    let manifest = manifest.with_context(|| format!("{name} is gone"))?;

    start_anew(folder)?;
    claim::mark(folder, remote, stored.output.claim.as_ref())?;
    Uploads::restore(folder, &stored.output.listed)?;
    Ok(saved_state::replace(&folder.join("run.json"), manifest.to_text().as_bytes())?)
}

/// Empties the work folder, so that it can be made again from the output.
///
/// If the work folder that has claimed the output can be found, its answers and its usage of the model are carried over.
pub fn take_over(folder: &Path, stored: &StoredState) -> Result<(), Failure> {
    let Some(claim) = &stored.output.claim else { return Ok(()) };
    // A folder that has made the claim is only renamed, so that the search below finds it and takes its answers.
    if has_made_claim(folder, claim) {
        set_aside(folder)?;
    } else {
        start_anew(folder)?;
    }

    if let Some(earlier) = find_claiming_folder(folder, claim) {
        let _lock = lock_folder(&state_file(folder, ""), folder.display())?;
        salvage::copy_answers(&state_file(&earlier, ""), &state_file(folder, ""))?;
        usage::copy(&earlier, folder)?;
    } else if claim.identity.is_some() && !output_has_usage(stored) {
        tracing::warn!("{} is lost, so the usage and its limits count from 0", claim.work_folder.display());
    }
    Ok(())
}

/// Returns the work folder that has claimed the output, if `folder` has no run, and no process works in the other one.
pub fn earlier_folder(folder: &Path, stored: &StoredState) -> Option<PathBuf> {
    if stored.work.has_run || stored.output.is_in_use {
        return None;
    }
    find_claiming_folder(folder, stored.output.claim.as_ref()?)
}

fn has_made_claim(folder: &Path, claim: &Claim) -> bool {
    claim::start_of(folder).as_ref() == Some(&claim.start)
}

/// Looks for the work folder that has made the claim, near `folder` and near the path in the claim.
pub fn find_claiming_folder(folder: &Path, claim: &Claim) -> Option<PathBuf> {
    // A folder that was set aside lies beside its old path.
    let parents = [folder, &claim.work_folder].into_iter().filter_map(Path::parent);
    let siblings: Vec<PathBuf> = parents.flat_map(entries_of).collect();
    if let Some(sibling) = siblings.iter().find(|sibling| has_made_claim(sibling, claim)) {
        return Some(sibling.clone());
    }

    // In a `.case2code-sink` that was moved, the folder lies one level deeper.
    siblings.iter().flat_map(|sibling| entries_of(sibling)).find(|nested| has_made_claim(nested, claim))
}

/// Whether the output knows how much of the model this part has used.
fn output_has_usage(stored: &StoredState) -> bool {
    let in_backup = backup_prefix(stored.part) + usage::FILE;
    let in_ledger = format!("{PARTS}/{}", ledger_note(stored.part));
    stored.output.files.contains_key(&in_backup) || stored.output.files.contains_key(&in_ledger)
}
