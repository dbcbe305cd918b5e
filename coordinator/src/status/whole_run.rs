//! `case2code status OUT` for an unfinished run without `--parts`. Such a run writes no status, so its state is read.

use std::{fmt, path::Path};

use llm::usage;
use runtime::{
    error::Failure,
    output_folder::{is_deleted, is_unfinished, saved_identity},
};
use serde::Serialize;
use store::{
    destination::{
        Destination, board,
        claim::{Claim, start_of},
        remote::{Remote, unavailable},
    },
    part::Part,
    run_status::UsageStatus,
    snapshot::progress::SavedProgress,
};

use crate::run::fleet::ledger::Ledger;

/// What `status --json` prints for such a run.
#[derive(Serialize)]
pub struct WholeRunStatus {
    /// Always false. Scripts find this field in the status of every output.
    complete: bool,
    #[serde(flatten)]
    progress: SavedProgress,
    usage: UsageStatus,
}

impl WholeRunStatus {
    /// Returns `None` unless `out` is the output of an unfinished run without parts.
    pub async fn read(out: &Path) -> Result<Option<Self>, Failure> {
        let Some(destination) = find_state(out).await? else { return Ok(None) };
        // This refuses a newer format.
        saved_identity(&destination.folder)?;

        let total = match Ledger::read(&destination).await? {
            Some(ledger) => ledger.total(),
            None => usage::saved(&destination.folder)?,
        };
        let progress = SavedProgress::read(&destination.folder)?;
        Ok(Some(Self { complete: false, progress, usage: UsageStatus::new(&total, None, None) }))
    }
}

/// Finds the folder with the state of the run: the output itself, or the work folder that has claimed it.
async fn find_state(out: &Path) -> Result<Option<Destination>, Failure> {
    if is_unfinished(out) && !is_deleted(out) && !out.join("run.json").exists() {
        return Ok(Some(Destination::new(out.to_owned(), None, Part::WHOLE)));
    }

    let remote = Remote::new(out)?;
    let claim = Claim::read(&remote, Part::WHOLE).await.map_err(|error| unavailable(&remote, error))?;
    let Some(Claim { work_folder, start, .. }) = claim else { return Ok(None) };
    if board::is_published(out).await? {
        return Ok(None);
    }

    if start_of(&work_folder) != Some(start) || !is_unfinished(&work_folder) {
        return Err(Failure::Unavailable(format!(
            "{}: the run is not finished. Its progress is in the work folder {}, which is gone or on another machine",
            out.display(),
            work_folder.display()
        )));
    }
    Ok(Some(Destination::new(work_folder, Some(remote), Part::WHOLE)))
}

impl fmt::Display for WholeRunStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let SavedProgress { is_running, functions, samples, failed, outcomes, items, expected_items } = self.progress;

        writeln!(f, "functions: {functions} done; the complete shards have {samples} samples")?;
        match (items, expected_items) {
            (Some(items), _) => writeln!(f, "items: {outcomes} of {items}")?,
            (None, Some(estimate)) if estimate > outcomes => writeln!(f, "items: {outcomes} of about {estimate}")?,
            _ => writeln!(f, "items: {outcomes} so far")?,
        }
        if failed > 0 {
            writeln!(f, "failed functions: {failed}, which `case2code retry` can try again")?;
        }
        if self.usage.tokens > 0 {
            writeln!(f, "usage: {}", self.usage)?;
        }

        if is_running {
            writeln!(f, "the run is running")
        } else {
            writeln!(f, "the run is stopped; run its command again to continue it")
        }
    }
}
