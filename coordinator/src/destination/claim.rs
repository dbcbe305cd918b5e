//! The output names the work folder that writes each of its parts, and that folder names the output.

use std::{
    fs,
    path::{Path, PathBuf},
};

use runtime::{
    manifest::Identity,
    output_folder::{OUTPUT_MARK, START_MARK},
    saved_state,
};
use serde::{Deserialize, Serialize};

use super::{names::claim_name, remote::Remote};
use crate::{identity::derive_run_id, part::Part, progress::run_status::unix_time};

/// The output's side. It is a visible file, so it goes when the output is deleted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Claim {
    /// Tells this start of the part from every other one, also from those with the same settings.
    pub start: String,
    pub work_folder: PathBuf,
    /// The input and the settings of the part's shards. `None` until it has begun to work.
    pub identity: Option<Identity>,
}

impl Claim {
    pub async fn read(remote: &Remote, part: Part) -> anyhow::Result<Option<Self>> {
        remote.read_json(&claim_name(part)).await
    }

    /// The output is written first. Otherwise, after a crash, the work folder would look like that of a deleted output.
    pub async fn write(remote: &Remote, part: Part, folder: &Path, identity: Option<&Identity>) -> anyhow::Result<()> {
        let before = Self::read(remote, part).await?;
        let work_folder = std::path::absolute(folder)?;
        let start = start_of(folder).unwrap_or_else(|| derive_run_id((unix_time(), std::process::id())).0);
        let identity = identity.cloned().or_else(|| before.as_ref()?.identity.clone());
        let claim = Self { start, work_folder, identity };
        if before.as_ref() != Some(&claim) {
            remote.put(&claim_name(part), serde_json::to_string(&claim)?).await?;
        }
        mark(folder, remote, Some(&claim))
    }
}

/// The start that a work folder belongs to. Folders of 0.6.0 and older name none.
pub fn start_of(folder: &Path) -> Option<String> {
    saved_state::read_json(&folder.join(START_MARK)).ok().flatten()
}

/// Writes the work folder's side.
pub fn mark(folder: &Path, remote: &Remote, claim: Option<&Claim>) -> anyhow::Result<()> {
    fs::create_dir_all(folder)?;
    if let Some(claim) = claim {
        saved_state::replace(&folder.join(START_MARK), &serde_json::to_vec(&claim.start)?)?;
    }
    saved_state::replace(&folder.join(OUTPUT_MARK), &serde_json::to_vec(&remote.url())?)
}
