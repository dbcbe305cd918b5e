//! Replaces a work folder that does not belong to its output.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use dataset::output::counts::RunManifest;
use llm::salvage;
use runtime::{
    error::Failure,
    output_folder::{OUTPUT_MARK, PART_FOLDERS, PARTS, is_written_by_us, state_file},
    print_note,
    saved_state::{self, lock_folder},
};

use super::decision::Found;
use crate::{
    command::shell_word,
    destination::{
        claim,
        names::{backup_prefix, final_name, ledger_note},
        remote::{Remote, unavailable},
        uploads::Uploads,
    },
    progress::usage,
};

/// Deletes a folder so that a crash leaves no half of it under its name.
pub fn remove(folder: &Path) -> io::Result<()> {
    let doomed = folder.with_added_extension("deleted");
    let _ = fs::remove_dir_all(&doomed); // only a killed process leaves it
    fs::rename(folder, &doomed)?;
    fs::remove_dir_all(doomed)
}

/// Gives the folder another name, because it may hold paid work. Returns that name.
fn set_aside(folder: &Path) -> Result<Option<PathBuf>, Failure> {
    if !is_written_by_us(folder) && !folder.join(OUTPUT_MARK).exists() {
        return Ok(None);
    }
    // A process of an older release holds only this lock.
    let _lock = lock_folder(&state_file(folder, ""), folder.display())?;
    let mut names = (1_u32..).map(|number| folder.with_added_extension(format!("old-{number}")));
    let name = names.find(|name| !name.exists()).context("there is no free name")?;
    fs::rename(folder, &name).with_context(|| format!("renaming {}", folder.display()))?;
    Ok(Some(name))
}

/// Whether a work folder has outcomes, batches, or shards that were not uploaded.
fn has_results(folder: &Path) -> bool {
    let folders = [".state", "stages/outcomes"].iter().chain(&PART_FOLDERS).map(|name| folder.join(name));
    let mut names = folders.flat_map(fs::read_dir).flatten().flatten().map(|entry| entry.file_name());
    names.any(|name| ["journal-", "batches-", "part-"].iter().any(|start| name.to_string_lossy().starts_with(start)))
}

/// The old answers are only offered. The user may have deleted the output because of them.
pub fn start_anew(folder: &Path) -> Result<(), Failure> {
    let Some(old) = set_aside(folder)? else { return Ok(()) };
    let cache = folder.with_file_name("paid-answers");
    let count = salvage::export_answers(&state_file(&old, ""), &cache)?;
    if count == 0 && !has_results(&old) {
        return Ok(fs::remove_dir_all(old)?);
    }
    print_note!("the state of a deleted or earlier output is not used; it is now in {}", old.display());
    if count > 0 {
        print_note!("to use its {count} paid answers, add `--cache {}`", shell_word(&cache));
    }
    Ok(())
}

/// Gives the folder the state of a finished part. So a part that runs twice does nothing twice.
pub async fn recall(folder: &Path, remote: &Remote, found: &Found) -> Result<(), Failure> {
    let name = final_name(found.part);
    let manifest: Option<RunManifest> = remote.read_json(&name).await.map_err(|error| unavailable(remote, error))?;
    let manifest = manifest.with_context(|| format!("{name} is gone"))?;
    start_anew(folder)?;
    claim::mark(folder, remote, found.output.claim.as_ref())?;
    Uploads::restore(folder, &found.output.listed)?;
    Ok(saved_state::replace(&folder.join("run.json"), manifest.to_text().as_bytes())?)
}

/// Leaves the folder with only the answers and the usage of the claim's work folder, if that can be found.
pub fn take_over(folder: &Path, found: &Found) -> Result<(), Failure> {
    let Some(claim) = &found.output.claim else { return Ok(()) };
    let has_start = |folder: &Path| claim::start_of(folder).as_ref() == Some(&claim.start);
    if has_start(folder) {
        set_aside(folder)?;
    } else {
        start_anew(folder)?;
    }
    // A folder that was set aside is beside its old name. In a moved `.case2code-sink`, it is one level deeper.
    let inside =
        |parent: &Path| Vec::from_iter(fs::read_dir(parent).into_iter().flatten().flatten().map(|entry| entry.path()));
    let parents = [folder, &claim.work_folder].into_iter().filter_map(Path::parent);
    let beside: Vec<PathBuf> = parents.flat_map(inside).collect();
    let mut folders = beside.iter().cloned().chain(beside.iter().flat_map(|folder| inside(folder)));
    let usage_files = [backup_prefix(found.part) + usage::FILE, format!("{PARTS}/{}", ledger_note(found.part))];
    let has_usage = usage_files.iter().any(|name| found.output.files.contains_key(name));
    match folders.find(|folder| has_start(folder)) {
        Some(earlier) => {
            let _lock = lock_folder(&state_file(folder, ""), folder.display())?;
            salvage::copy_answers(&state_file(&earlier, ""), &state_file(folder, ""))?;
            usage::copy(&earlier, folder)?;
        }
        None if claim.identity.is_some() && !has_usage => {
            tracing::warn!("{} is lost, so the usage and its limits count from 0", claim.work_folder.display());
        }
        None => {}
    }
    Ok(())
}
