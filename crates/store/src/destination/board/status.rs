//! The content of the parts' status files, and how other jobs and `case2code status` read them.

use std::{collections::BTreeMap, path::Path};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use runtime::{error::Failure, manifest::Identity, output_folder::PARTS};
use serde::{Deserialize, Serialize, de::IgnoredAny};

use crate::{
    compat::sinks,
    destination::{
        TRANSFERS_AT_ONCE,
        claim::Claim,
        names::{list_name, manifest_name},
        remote::{Remote, unavailable},
        uploads::{Sizes, ensure_stored},
    },
    run_status::{UsageStatus, unix_time},
};

/// A job that has not written its status for this long was killed. NFS may show a file a minute late.
const MAX_SILENCE_S: f64 = 120.0;

/// How far a part is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PartState {
    /// The part reads its files, or waits for other parts to read theirs.
    Collecting,
    /// `--collect-only` has ended.
    Collected,
    /// Its job works on the functions.
    Running,
    /// Its job has ended before the part was finished.
    Stopped,
    /// All its files are in the output.
    Finished,
}

/// The content of a status file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PartStatus {
    /// How far the part is.
    pub stage: PartState,
    /// How many of its items have an outcome.
    pub outcomes: u64,
    /// How many of the part's functions have failed.
    #[serde(default)]
    pub failed: u64,
    /// `None` until all items are collected.
    pub items: Option<u64>,
    /// `None` until the part has read its usage.
    #[serde(default)]
    pub usage: Option<UsageStatus>,
    /// Why the part has stopped.
    pub problem: Option<String>,
    /// The reason, if `--review auto` has switched reviews off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reviews_off: Option<String>,
    /// When the file was written, in seconds since 1970.
    pub(super) told_unix_s: f64,
    /// The URL of `--shared-index`, until the part is finished.
    pub(super) shared_index: Option<String>,
    /// The input and the settings of the part.
    pub identity: Identity,
}

impl PartStatus {
    /// A status without any counts.
    pub(super) fn new(stage: PartState, identity: Identity) -> Self {
        Self {
            stage,
            outcomes: 0,
            failed: 0,
            items: None,
            usage: None,
            problem: None,
            reviews_off: None,
            told_unix_s: 0.0,
            shared_index: None,
            identity,
        }
    }

    /// Whether the status says that the job works, although the job has long been silent.
    fn was_killed(&self) -> bool {
        matches!(self.stage, PartState::Collecting | PartState::Running)
            && unix_time() - self.told_unix_s > MAX_SILENCE_S
    }
}

/// Reads the status of each part that has begun, by the part's number. A part whose job was killed counts as stopped.
pub async fn read_all(out: &Path) -> Result<BTreeMap<u64, PartStatus>, Failure> {
    // Opening a folder creates it, and a run without parts must not get this one.
    if Remote::new(out)?.folder().is_some_and(|folder| !folder.join(PARTS).is_dir()) {
        return Ok(BTreeMap::new());
    }

    let parts_folder = Remote::new(&out.join(PARTS))?;
    let stored = parts_folder.sizes().await.map_err(|error| unavailable(&parts_folder, error.into()))?;

    let names = Vec::from_iter(stored.keys().filter(|name| name.ends_with(".status.json")).cloned());
    let read_one = async |name: String| parts_folder.read_json::<PartStatus>(&name).await;
    let reads = stream::iter(names).map(read_one).buffered(TRANSFERS_AT_ONCE);
    let files: Vec<Option<PartStatus>> =
        reads.try_collect().await.map_err(|error| unavailable(&parts_folder, error))?;

    let mut statuses = BTreeMap::new();
    for mut status in files.into_iter().flatten() {
        if status.was_killed() {
            status.stage = PartState::Stopped;
            status.problem = Some("its job was killed".into());
        }
        statuses.insert(status.identity.part, status);
    }

    // A part with a claim has begun, also if it has no status.
    for name in stored.keys() {
        let Some(part) = sinks::claimed_part(name).filter(|part| !statuses.contains_key(&part.number)) else {
            continue;
        };
        let claim = parts_folder.read_json::<Claim>(name).await.map_err(|error| unavailable(&parts_folder, error))?;
        if let Some(identity) = claim.and_then(|claim| claim.identity) {
            statuses.insert(part.number, PartStatus::new(PartState::Stopped, identity));
        }
    }
    Ok(statuses)
}

/// Like [`read_all`], but it also checks the files of each part whose job has ended. Only parts whose manifest is in
/// the output are checked. Such a part is reported as finished if the output still has all files that the part
/// uploaded, and as stopped otherwise.
pub async fn read_checked(out: &Path) -> Result<BTreeMap<u64, PartStatus>, Failure> {
    let remote = Remote::new(out)?;
    let mut statuses = read_all(out).await?;
    let stored = remote.sizes().await.map_err(|error| unavailable(&remote, error.into()))?;

    for (&part, status) in &mut statuses {
        let has_ended = matches!(status.stage, PartState::Finished | PartState::Stopped);
        if !has_ended || !stored.contains_key(&manifest_name(part)) {
            continue;
        }

        let uploaded: Option<Sizes> =
            remote.read_json(&list_name(part)).await.map_err(|error| unavailable(&remote, error))?;
        status.problem = ensure_stored(&uploaded.unwrap_or_default(), &stored).err().map(|loss| loss.to_string());
        status.stage = if status.problem.is_some() { PartState::Stopped } else { PartState::Finished };
    }
    Ok(statuses)
}

/// Whether all parts are finished, and `run.json` is written.
pub async fn is_published(out: &Path) -> Result<bool, Failure> {
    let remote = Remote::new(out)?;
    let manifest = remote.read_json::<IgnoredAny>("run.json").await.map_err(|error| unavailable(&remote, error))?;
    Ok(manifest.is_some())
}
