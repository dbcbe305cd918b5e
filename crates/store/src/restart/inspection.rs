//! Reads what the output and the work folder say about their runs.

use std::{
    fs::{File, TryLockError},
    path::{Path, PathBuf},
};

use runtime::{
    error::Failure,
    output_folder::{OUTPUT_MARK, saved_identity},
    saved_state::read_json,
};

use super::decision::{OutputState, StoredState, WorkFolderState};
use crate::{
    destination::{
        claim::{Claim, start_of},
        names::list_name,
        remote::{Remote, is_gone, unavailable},
        uploads::{Sizes, Uploads},
    },
    part::Part,
};

/// Returns the folder beside a work folder that holds its lock, and the items that its part has collected.
pub fn job_folder(work_folder: &Path) -> PathBuf {
    work_folder.with_added_extension("job")
}

/// Reads the state of a part from the output `remote` and from its work folder.
pub async fn read(remote: &Remote, work_folder: &Path, part: Part) -> Result<StoredState, Failure> {
    let work = read_work_folder(work_folder, remote)?;
    let output = read_output(remote, work_folder, part).await.map_err(|error| unavailable(remote, error))?;
    Ok(StoredState { part, output, work })
}

fn read_work_folder(folder: &Path, remote: &Remote) -> Result<WorkFolderState, Failure> {
    let named_output: Option<String> = read_json(&folder.join(OUTPUT_MARK))?;
    Ok(WorkFolderState {
        path: std::path::absolute(folder)?,
        start: start_of(folder),
        is_marked: named_output.is_some(),
        other_output: named_output.filter(|url| *url != remote.url() && !is_gone(url)),
        has_run: saved_identity(folder)?.is_some(),
        uploaded: Uploads::read(folder),
    })
}

async fn read_output(remote: &Remote, work_folder: &Path, part: Part) -> anyhow::Result<OutputState> {
    // Hidden files do not count, because they stay when a user empties the output with `rm -r OUT/*`.
    let mut files = remote.sizes().await?;
    files.retain(|name, _| !name.starts_with('.'));

    let claim = Claim::read(remote, part).await?;
    let is_in_use = claim.as_ref().is_some_and(|claim| is_in_use_elsewhere(claim, work_folder));

    let mut listed = Sizes::new();
    if part != Part::WHOLE {
        listed = remote.read_json(&list_name(part.number)).await?.unwrap_or_default();
    }
    Ok(OutputState { files, claim, is_in_use, listed })
}

/// Whether the claim names another folder than `work_folder`, and a process is running there.
///
/// A folder on another machine cannot be seen. A process there ends by itself when it finds that it has lost the claim.
fn is_in_use_elsewhere(claim: &Claim, work_folder: &Path) -> bool {
    let claimed_job_folder = job_folder(&claim.work_folder);
    let is_same_folder = claimed_job_folder.canonicalize().ok() == job_folder(work_folder).canonicalize().ok();
    if is_same_folder {
        return false;
    }

    let still_has_claimed_run = start_of(&claim.work_folder).as_ref() == Some(&claim.start);
    still_has_claimed_run && is_locked(&claimed_job_folder)
}

/// Whether a process holds the lock of a folder. To find out, this takes a free lock for a moment.
pub fn is_locked(folder: &Path) -> bool {
    // A shared lock needs no right to write.
    File::open(folder.join("lock")).is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock)))
}
