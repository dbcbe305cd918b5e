//! Reads what the output and the work folder say about their runs.

use std::{
    fs::TryLockError,
    path::{Path, PathBuf},
};

use runtime::{
    error::Failure,
    lock_file::LockFile,
    output_folder::{Command, OUTPUT_MARK, saved_identity},
    saved_state::read_json,
};

use super::decision::{Found, Output, WorkFolder};
use crate::{
    destination::{
        claim::{Claim, start_of},
        names::list_name,
        remote::{Remote, is_gone, unavailable},
        uploads::Uploads,
    },
    part::Part,
};

/// The folder beside a work folder that has its lock, and what its part has collected.
pub fn job_folder(work_folder: &Path) -> PathBuf {
    work_folder.with_added_extension("job")
}

pub async fn read(remote: &Remote, folder: &Path, part: Part, command: Command) -> Result<Found, Failure> {
    let url: Option<String> = read_json(&folder.join(OUTPUT_MARK))?;
    let work = WorkFolder {
        path: std::path::absolute(folder)?,
        start: start_of(folder),
        is_marked: url.is_some(),
        other_output: url.filter(|url| *url != remote.url() && !is_gone(url)),
        has_run: saved_identity(folder)?.is_some(),
        uploaded: Uploads::read(folder),
    };
    let output = read_output(remote, folder, part).await.map_err(|error| unavailable(remote, error))?;
    Ok(Found { part, is_run: command == Command::Run, output, work })
}

async fn read_output(remote: &Remote, folder: &Path, part: Part) -> anyhow::Result<Output> {
    let mut output = Output { files: remote.sizes().await?, ..Output::default() };
    output.files.retain(|name, _| !name.starts_with('.')); // `rm -r OUT/*` leaves these
    output.claim = Claim::read(remote, part).await?;
    output.is_in_use = output.claim.as_ref().is_some_and(|claim| is_in_use_elsewhere(claim, folder));
    if part != Part::WHOLE {
        output.listed = remote.read_json(&list_name(part.number)).await?.unwrap_or_default();
    }
    Ok(output)
}

/// A folder on another machine cannot be seen. Its process ends when it finds that it has lost the claim.
fn is_in_use_elsewhere(claim: &Claim, folder: &Path) -> bool {
    let other = job_folder(&claim.work_folder);
    other.canonicalize().ok() != job_folder(folder).canonicalize().ok()
        && start_of(&claim.work_folder).as_ref() == Some(&claim.start)
        && is_locked(&other)
}

pub fn is_locked(folder: &Path) -> bool {
    let lock = folder.join("lock");
    lock.exists() && matches!(LockFile::take(&lock), Err(TryLockError::WouldBlock))
}
