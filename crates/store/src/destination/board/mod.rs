//! The *board* is the set of status files through which the jobs of a run learn about each other. Each job keeps its
//! status in `parts/K.status.json` of the output, and checks there that it has the same input and settings as the
//! others. `status` reads these files.

mod status;

use std::{
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
    time::Duration,
};

use anyhow::Context as _;
use dataset::output::counts::RunManifest;
use runtime::{error::Failure, manifest::Identity, output_folder::PARTS, saved_state::with_advice};
use serde::de::IgnoredAny;
use tokio::{
    sync::{Mutex, watch},
    task::JoinSet,
    time::timeout,
};

pub use self::status::{PartState, PartStatus, is_published, read_all, read_checked};
use super::{
    names::status_name,
    remote::{Remote, is_gone, unavailable},
};
use crate::{
    part::Part,
    run_status::{RunStatus, UsageStatus, unix_time},
};

/// A job writes its status this often, to show that it is alive.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(30);
/// A job that is told to stop must end soon, even if the store is down.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);

/// Keeps the status file of one part up to date.
pub struct PartBoard {
    file: Arc<StatusFile>,
    out: PathBuf,
    /// The URL of `--shared-index`.
    shared_index: Option<String>,
    /// The identity (the input and the settings) of the first part that had a status file when this process started.
    pub earlier_identity: Option<Identity>,
    /// The task that rewrites the status file. It ends when this value is dropped.
    _heartbeat: JoinSet<!>,
}

impl PartBoard {
    /// Fails if the run in `out` has another number of parts.
    pub async fn open(out: &Path, part: Part, shared_index: Option<&Path>) -> Result<Self, Failure> {
        let earlier_identity = read_all(out).await?.into_values().next().map(|status| status.identity);
        if let Some(earlier) = &earlier_identity
            && earlier.parts != part.count
        {
            return Err(with_advice(&format!("--out {}: its run has --parts {}", out.display(), earlier.parts), out));
        }

        // A wrong URL is ignored here, because opening the index reports it.
        let shared_index = shared_index.and_then(|place| Remote::new(place).ok()).map(|index| index.url());

        let file = Arc::new(StatusFile {
            remote: Remote::new(out)?,
            part,
            status: Mutex::default(),
            progress: OnceLock::new(),
        });
        let mut heartbeat = JoinSet::new();
        heartbeat.spawn(Arc::clone(&file).keep_rewriting());

        Ok(Self { file, out: out.into(), shared_index, earlier_identity, _heartbeat: heartbeat })
    }

    /// Says that the part has reached `stage` with `identity`. Fails if another part has other input or settings.
    pub async fn join(&self, identity: &Identity, stage: PartState) -> Result<(), Failure> {
        let mut other_parts = read_all(&self.out).await?;

        let mut status = PartStatus::new(stage, identity.clone());
        status.shared_index.clone_from(&self.shared_index);
        // An earlier process of this part may have left a status. That is no other part, and its counts carry over.
        if let Some(previous) = other_parts.remove(&self.file.part.number) {
            status.outcomes = previous.outcomes;
            status.failed = previous.failed;
            status.items = previous.items;
            status.usage = previous.usage;
            status.reviews_off = previous.reviews_off;
        }

        for other in other_parts.values() {
            self.ensure_agrees(other, &status)?;
        }
        let is_alone = other_parts.is_empty();
        let first =
            self.first_to_join(&status, is_alone).await.map_err(|error| unavailable(&self.file.remote, error))?;
        self.ensure_agrees(&first, &status)?;

        self.replace_status(status).await;
        Ok(())
    }

    /// Returns the status of the part that was the first to reach the stage of `own`.
    ///
    /// Parts that start together see no status of each other. So each tries to create the same file, and the one that
    /// succeeds decides on the settings. That part may still change its settings as long as no other part has a status
    /// file, which is what `is_alone` says.
    async fn first_to_join(&self, own: &PartStatus, is_alone: bool) -> anyhow::Result<PartStatus> {
        let remote = &self.file.remote;
        let name = format!("{PARTS}/first-{:?}.json", own.stage).to_lowercase();
        let own_text = serde_json::to_string(own)?;

        remote.put_if_absent(&name, own_text.clone()).await?;
        let mut first: PartStatus = remote.read_json(&name).await?.with_context(|| format!("{name} is gone"))?;

        let may_change_settings = is_alone && first.identity.part == own.identity.part;
        if may_change_settings && self.ensure_agrees(&first, own).is_err() {
            remote.put(&name, own_text).await?;
            return Ok(own.clone());
        }

        // Parts must agree on `--shared-index` only while they are unfinished. A status file drops its index when the
        // part finishes, but `first-*.json` keeps it for ever. So the index in `first` is ignored once there are other
        // status files, which `join` has compared already.
        if !is_alone {
            first.shared_index = None;
        }
        Ok(first)
    }

    /// Fails if the `other` part has other input or settings, or uses another shared index that still exists.
    fn ensure_agrees(&self, other: &PartStatus, own: &PartStatus) -> Result<(), Failure> {
        let mut differences = other.identity.differences_to_part(&own.identity);
        if let (Some(other_index), Some(own_index)) = (&other.shared_index, &own.shared_index)
            && other_index != own_index
            && !is_gone(other_index)
        {
            differences.push(format!("shared_index (was {other_index}, is {own_index})"));
        }
        if differences.is_empty() {
            return Ok(());
        }

        let refusal = format!(
            "--out {}: part {} was begun with different inputs or settings: {}; use the same ones, or choose another place",
            self.out.display(),
            other.identity.part,
            differences.join(", ")
        );
        Err(with_advice(&refusal, &self.out))
    }

    /// From now on, the status takes its counts from `progress`.
    pub fn follow(&self, progress: watch::Receiver<RunStatus>) {
        self.file.progress.get_or_init(|| progress);
    }

    /// Says that the part has reached `stage`.
    pub async fn tell(&self, stage: PartState) {
        self.file.write(|status| status.stage = stage).await;
    }

    /// Says that the part is finished, with the counts of its `manifest`.
    pub async fn tell_finished(&self, manifest: RunManifest) {
        let RunManifest { identity, counts, usage, .. } = manifest;
        let status = PartStatus {
            outcomes: counts.items,
            failed: counts.failed(),
            items: Some(counts.items),
            usage: UsageStatus::of_finished(&usage),
            ..PartStatus::new(PartState::Finished, identity)
        };
        self.replace_status(status).await;
    }

    /// Says that the part has stopped, and why.
    pub async fn tell_stopped(&self, failure: &Failure) {
        let note_stop = |status: &mut PartStatus| {
            status.stage = PartState::Stopped;
            status.problem = Some(failure.to_string());
        };
        self.file.write_if_exists(note_stop).await;
    }

    async fn replace_status(&self, status: PartStatus) {
        let stage = status.stage;
        *self.file.status.lock().await = Some(status);
        self.tell(stage).await;
    }
}

/// The status file of this part. The board shares it with its heartbeat.
struct StatusFile {
    remote: Remote,
    part: Part,
    /// `None` until the job knows that it belongs to this run. The lock is held while the file is written.
    status: Mutex<Option<PartStatus>>,
    progress: OnceLock<watch::Receiver<RunStatus>>,
}

impl StatusFile {
    async fn keep_rewriting(self: Arc<Self>) -> ! {
        loop {
            tokio::time::sleep(HEARTBEAT_INTERVAL).await;
            self.write_if_exists(|_| {}).await;
        }
    }

    /// Like [`Self::write`], but it writes nothing if the output was deleted meanwhile. Another run may be there by now.
    async fn write_if_exists(&self, change: impl FnOnce(&mut PartStatus)) {
        let name = status_name(self.part.number);
        let Ok(read) = timeout(STORE_TIMEOUT, self.remote.read_json::<IgnoredAny>(&name)).await else { return };

        if read.is_ok_and(|content| content.is_some()) {
            self.write(change).await;
        }
    }

    /// Applies `change` to the status, and writes it with the latest counts. An error is only logged, because the part can go on
    /// without its status.
    async fn write(&self, change: impl FnOnce(&mut PartStatus)) {
        let mut locked_status = self.status.lock().await;
        let Some(status) = locked_status.as_mut() else { return };

        change(status);
        if let Some(progress) = self.progress.get() {
            let progress = progress.borrow();
            status.outcomes = progress.outcomes;
            status.failed = progress.failed;
            status.items = progress.items;
            status.usage = progress.usage.or(status.usage);
            status.reviews_off.clone_from(&progress.reviews_off);
        }
        status.told_unix_s = unix_time().round();

        let name = status_name(self.part.number);
        let text = serde_json::json!(status).to_string();
        let is_written = timeout(STORE_TIMEOUT, self.remote.put(&name, text)).await.is_ok_and(|put| put.is_ok());
        if !is_written {
            tracing::warn!("cannot write {name} to {}", self.remote.url());
        }
    }
}
