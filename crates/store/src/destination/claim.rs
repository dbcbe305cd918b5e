//! Ties a work folder and an output to each other, so that a process notices if its output is deleted or taken over.
//!
//! For each part, the output has a claim, which names the work folder that writes the part. The work folder has
//! *marks*, which name the output and the claim.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::atomic::Ordering,
};

use records::message::RunId;
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{OUTPUT_MARK, START_MARK, saved_identity},
    saved_state,
};
use serde::{Deserialize, Serialize};

use super::{
    Destination,
    names::claim_name,
    remote::{Remote, unavailable},
};
use crate::{identity::derive_run_id, part::Part, run_status::unix_time};

impl Destination {
    /// Claims the output, and then takes the state files that its backup has.
    pub async fn take_over(&self) -> Result<(), Failure> {
        self.claim(None).await?;
        let Some(remote) = &self.remote else { return Ok(()) };

        let has_current_format = saved_identity(&self.folder)?.is_some_and(|run| run.older_release().is_none());
        self.may_move_shards.store(has_current_format, Ordering::Relaxed);

        self.backup.lock().await.take_over(remote).await.map_err(|error| unavailable(remote, error))
    }

    /// Writes the claim and the marks. Without `identity`, the claim keeps the identity that it has.
    pub async fn claim(&self, identity: Option<&Identity>) -> Result<(), Failure> {
        let Some(remote) = &self.remote else { return Ok(()) };
        if self.has_claimed.load(Ordering::Relaxed) {
            self.ensure_still_claimed(remote).await?;
        }

        Claim::write(remote, self.part, &self.folder, identity).await.map_err(|error| unavailable(remote, error))?;
        self.has_claimed.store(true, Ordering::Relaxed);
        // The claim gets an identity as the run is opened, and opening converts the shards of an older release.
        if identity.is_some() {
            self.may_move_shards.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Fails if the output no longer belongs to this work folder. This must succeed before each upload.
    pub(super) async fn hold_claim(&self, remote: &Remote) -> Result<(), Failure> {
        if self.has_claimed.load(Ordering::Relaxed) {
            return self.ensure_still_claimed(remote).await;
        }

        // A process that finds its part finished gets here without a claim.
        match saved_identity(&self.folder)? {
            Some(identity) => self.claim(Some(&identity)).await,
            None => Ok(()),
        }
    }

    async fn ensure_still_claimed(&self, remote: &Remote) -> Result<(), Failure> {
        let stored = Claim::read(remote, self.part).await.map_err(|error| unavailable(remote, error))?;
        if stored.is_some_and(|claim| start_of(&self.folder) == Some(claim.start)) {
            return Ok(());
        }

        Err(Failure::Usage(format!(
            "--out {} was deleted, or taken over from another --work-dir, while this process ran; repeat the command",
            remote.url()
        )))
    }
}

/// The file in the output that names the work folder of a part. It is not a hidden file, so it is deleted together with
/// the visible files of the output.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Claim {
    /// An id that the work folder gets with its first claim. The id distinguishes this start of the part from every
    /// other start, even from those with the same settings.
    pub start: String,
    /// The absolute path of the work folder, on the machine that has it.
    pub work_folder: PathBuf,
    /// The input and the settings of the part's shards. `None` until the part has begun to work.
    pub identity: Option<Identity>,
}

impl Claim {
    /// Returns `None` if no work folder has claimed the part.
    pub async fn read(remote: &Remote, part: Part) -> anyhow::Result<Option<Self>> {
        remote.read_json(&claim_name(part)).await
    }

    /// Writes the claim, and then the marks of `folder`. In the other order, a crash between the two would leave a work folder
    /// that looks like that of a deleted output.
    pub async fn write(remote: &Remote, part: Part, folder: &Path, identity: Option<&Identity>) -> anyhow::Result<()> {
        let stored = Self::read(remote, part).await?;
        let stored_identity = stored.as_ref().and_then(|claim| claim.identity.as_ref());

        let claim = Self {
            work_folder: std::path::absolute(folder)?,
            start: start_of(folder).unwrap_or_else(new_start_id),
            identity: identity.or(stored_identity).cloned(),
        };
        if stored.as_ref() != Some(&claim) {
            remote.put(&claim_name(part), serde_json::to_string(&claim)?).await?;
        }

        mark(folder, remote, Some(&claim))
    }
}

fn new_start_id() -> String {
    let RunId(start) = derive_run_id((unix_time(), std::process::id()));
    start
}

/// Returns the [start](Claim::start) id that is stored in a work folder, if there is one.
pub fn start_of(folder: &Path) -> Option<String> {
    saved_state::read_json(&folder.join(START_MARK)).ok().flatten()
}

/// Writes the marks of a work folder: the start of `claim` if there is one, and the URL of the output.
pub fn mark(folder: &Path, remote: &Remote, claim: Option<&Claim>) -> anyhow::Result<()> {
    fs::create_dir_all(folder)?;
    if let Some(claim) = claim {
        saved_state::replace(&folder.join(START_MARK), &serde_json::to_vec(&claim.start)?)?;
    }
    saved_state::replace(&folder.join(OUTPUT_MARK), &serde_json::to_vec(&remote.url())?)
}
