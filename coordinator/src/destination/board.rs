//! What the jobs of a run in parts say about themselves, in `parts/K.status.json`. Other jobs and `status` read it.

use std::{
    collections::BTreeMap,
    convert::Infallible,
    path::Path,
    sync::{Arc, OnceLock},
    time::Duration,
};

use anyhow::Context as _;
use dataset::output::counts::RunManifest;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use runtime::{error::Failure, manifest::Identity, output_folder::PARTS, saved_state::with_advice};
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Mutex, watch},
    task::JoinSet,
};

use super::{
    UPLOADS_AT_ONCE,
    names::{list_name, manifest_name, status_name},
    remote::{Remote, is_gone, unavailable},
    uploads::ensure_stored,
};
use crate::{
    part::Part,
    progress::run_status::{RunStatus, UsageStatus, unix_time},
};

const TELL_INTERVAL: Duration = Duration::from_secs(30);
/// A job that has said nothing for so long was killed. NFS may show a file a minute late.
const MAX_SILENCE_S: f64 = 120.0;
/// A job that is told to stop must end soon, even if the store is down.
const TELL_TIMEOUT: Duration = Duration::from_secs(10);

/// How far a part is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// It reads its files, or waits for other parts to read theirs.
    Collecting,
    /// `--collect-only` has ended.
    Collected,
    Running,
    Stopped,
    Finished,
}

/// The content of a status file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PartStatus {
    pub stage: Stage,
    pub outcomes: u64,
    /// How many of its functions have failed.
    #[serde(default)]
    pub failed: u64,
    /// `None` until all items are collected.
    pub items: Option<u64>,
    #[serde(default)]
    pub usage: Option<UsageStatus>,
    /// Why it has stopped.
    pub problem: Option<String>,
    /// Says why if `--review auto` has switched reviews off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reviews_off: Option<String>,
    told_unix_s: f64,
    /// The URL of `--shared-index`, until the part is finished.
    shared_index: Option<String>,
    pub identity: Identity,
}

/// The status of each part that has begun, by its number.
pub async fn read_all(out: &Path) -> Result<BTreeMap<u64, PartStatus>, Failure> {
    let folder = Remote::new(&out.join(PARTS))?;
    let read = async |name: String| {
        let status: Option<PartStatus> = folder.read_json(&name).await?;
        anyhow::Ok(status.map(|status| (status.identity.part, status)))
    };
    let names = folder.sizes().await.map_err(|error| unavailable(&folder, error.into()))?.into_keys();
    let reads = stream::iter(names.filter(|name| name.ends_with(".status.json"))).map(read);
    let all: Vec<_> = reads.buffered(UPLOADS_AT_ONCE).try_collect().await.map_err(|it| unavailable(&folder, it))?;
    let mut all: BTreeMap<u64, PartStatus> = all.into_iter().flatten().collect();
    for status in all.values_mut().filter(|it| matches!(it.stage, Stage::Collecting | Stage::Running)) {
        if unix_time() - status.told_unix_s > MAX_SILENCE_S {
            (status.stage, status.problem) = (Stage::Stopped, Some("its job was killed".into()));
        }
    }
    Ok(all)
}

/// Like [`read_all`], but a part is finished if its files say so, and only if all of them are there.
pub async fn read_checked(out: &Path) -> Result<BTreeMap<u64, PartStatus>, Failure> {
    let remote = Remote::new(out)?;
    let mut all = read_all(out).await?;
    let stored = remote.sizes().await.map_err(|error| unavailable(&remote, error.into()))?;
    for (part, status) in all.iter_mut().filter(|(_, status)| matches!(status.stage, Stage::Finished | Stage::Stopped))
    {
        if stored.contains_key(&manifest_name(*part)) {
            let uploaded = remote.read_json(&list_name(*part)).await.map_err(|error| unavailable(&remote, error))?;
            status.problem = ensure_stored(&uploaded.unwrap_or_default(), &stored).err().map(|loss| loss.to_string());
            status.stage = if status.problem.is_some() { Stage::Stopped } else { Stage::Finished };
        }
    }
    Ok(all)
}

/// Whether all parts are finished, and `run.json` is written.
pub async fn is_published(out: &Path) -> Result<bool, Failure> {
    let remote = Remote::new(out)?;
    let manifest = remote.read_json::<serde::de::IgnoredAny>("run.json").await;
    Ok(manifest.map_err(|error| unavailable(&remote, error))?.is_some())
}

/// Keeps the status file of one part up to date.
pub struct Board {
    writer: Arc<Writer>,
    out: Box<Path>,
    shared_index: Option<String>,
    /// The identity of some part, if one had begun before this process.
    pub earlier: Option<Identity>,
    _heartbeat: JoinSet<Infallible>,
}

struct Writer {
    remote: Remote,
    part: Part,
    /// `None` until the job knows that it belongs to this run. It is locked while it is written.
    status: Mutex<Option<PartStatus>>,
    progress: OnceLock<watch::Receiver<RunStatus>>,
}

impl Writer {
    /// Says nothing if the output was deleted meanwhile. It may belong to another run by now.
    async fn tell_again(&self, change: impl FnOnce(&mut PartStatus)) {
        let name = status_name(self.part.number);
        let told = tokio::time::timeout(TELL_TIMEOUT, self.remote.read_json::<serde::de::IgnoredAny>(&name)).await;
        if matches!(told, Ok(Ok(Some(_)))) {
            self.tell(change).await;
        }
    }

    /// A failure is only logged, because the part can go on without its status.
    async fn tell(&self, change: impl FnOnce(&mut PartStatus)) {
        let mut status = self.status.lock().await;
        let Some(status) = status.as_mut() else { return };
        change(status);
        if let Some(progress) = self.progress.get() {
            let progress = progress.borrow();
            (status.outcomes, status.failed, status.items) = (progress.outcomes, progress.failed, progress.items);
            status.usage = progress.usage.or(status.usage);
            status.reviews_off.clone_from(&progress.reviews_off);
        }
        status.told_unix_s = unix_time().round();
        let (name, text) = (status_name(self.part.number), serde_json::json!(status).to_string());
        if !matches!(tokio::time::timeout(TELL_TIMEOUT, self.remote.put(&name, text)).await, Ok(Ok(()))) {
            tracing::warn!("cannot write {name} to {}", self.remote.url());
        }
    }
}

impl Board {
    /// Fails if the run in `out` has another number of parts.
    pub async fn open(out: &Path, part: Part, shared_index: Option<&Path>) -> Result<Self, Failure> {
        let earlier = read_all(out).await?.into_values().next().map(|status| status.identity);
        if let Some(parts) = earlier.as_ref().map(|it| it.parts).filter(|parts| *parts != part.count) {
            return Err(with_advice(&format!("--out {}: its run has --parts {parts}", out.display()), out));
        }
        // Opening the index reports a wrong URL.
        let shared_index = shared_index.and_then(|place| Some(Remote::new(place).ok()?.url()));
        let (status, progress) = Default::default();
        let writer = Arc::new(Writer { remote: Remote::new(out)?, part, status, progress });
        let (mut heartbeat, own) = (JoinSet::new(), Arc::clone(&writer));
        heartbeat.spawn(async move {
            loop {
                tokio::time::sleep(TELL_INTERVAL).await;
                own.tell_again(|_| {}).await;
            }
        });
        Ok(Self { writer, out: out.into(), shared_index, earlier, _heartbeat: heartbeat })
    }

    /// Says that the part has reached a stage with these settings. Fails if another part has other ones.
    pub async fn join(&self, identity: &Identity, stage: Stage) -> Result<(), Failure> {
        let mut all = read_all(&self.out).await?;
        let own = all.remove(&self.writer.part.number);
        let (outcomes, failed, items) = own.as_ref().map_or((0, 0, None), |own| (own.outcomes, own.failed, own.items));
        let (identity, shared_index) = (identity.clone(), self.shared_index.clone());
        let (usage, reviews_off) = own.map_or((None, None), |own| (own.usage, own.reviews_off));
        let status = PartStatus {
            stage,
            outcomes,
            failed,
            items,
            usage,
            problem: None,
            reviews_off,
            told_unix_s: 0.0,
            shared_index,
            identity,
        };
        all.values().try_for_each(|other| self.ensure_agrees(other, &status))?;
        let first = self.first_to_join(&status, all.is_empty()).await;
        self.ensure_agrees(&first.map_err(|error| unavailable(&self.writer.remote, error))?, &status)?;
        *self.writer.status.lock().await = Some(status);
        self.tell(stage).await;
        Ok(())
    }

    /// Parts that start together see no status of each other. So the one that creates a file decides on the settings.
    /// While it `is_alone`, it may change them.
    async fn first_to_join(&self, own: &PartStatus, is_alone: bool) -> anyhow::Result<PartStatus> {
        let remote = &self.writer.remote;
        let name = format!("{PARTS}/first-{:?}.json", own.stage).to_lowercase();
        let text = serde_json::to_string(own)?;
        remote.put_if_absent(&name, text.clone()).await?;
        let first: PartStatus = remote.read_json(&name).await?.with_context(|| format!("{name} is gone"))?;
        if is_alone && first.identity.part == own.identity.part && self.ensure_agrees(&first, own).is_err() {
            remote.put(&name, text).await?;
            return Ok(own.clone());
        }
        // An index matters only while its part collects, which its own status shows.
        Ok(PartStatus { shared_index: first.shared_index.filter(|_| is_alone), ..first })
    }

    fn ensure_agrees(&self, other: &PartStatus, own: &PartStatus) -> Result<(), Failure> {
        let mut differences = other.identity.differences_to_part(&own.identity);
        if let (Some(was), Some(is)) = (&other.shared_index, &own.shared_index)
            && was != is
            && !is_gone(was)
        {
            differences.push(format!("shared_index (was {was}, is {is})"));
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

    /// The status has these counts from now on.
    pub fn follow(&self, progress: watch::Receiver<RunStatus>) {
        self.writer.progress.get_or_init(|| progress);
    }

    pub async fn tell(&self, stage: Stage) {
        self.writer.tell(|status| status.stage = stage).await;
    }

    pub async fn tell_finished(&self, RunManifest { identity, counts, usage, .. }: RunManifest) {
        let (stage, outcomes, items) = (Stage::Finished, counts.items, Some(counts.items));
        let usage = UsageStatus::of_finished(&usage);
        let status = PartStatus {
            stage,
            outcomes,
            failed: counts.failed(),
            items,
            usage,
            problem: None,
            reviews_off: None,
            told_unix_s: 0.0,
            shared_index: None,
            identity,
        };
        *self.writer.status.lock().await = Some(status);
        self.tell(stage).await;
    }

    pub async fn tell_stopped(&self, failure: &Failure) {
        self.writer
            .tell_again(|status| (status.stage, status.problem) = (Stage::Stopped, Some(failure.to_string())))
            .await;
    }
}
