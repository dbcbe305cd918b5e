//! Where the output of a run goes. With a URL or with parts, it is written to a work folder. Each finished file is
//! uploaded from there and then deleted, so whatever is left in the folder is what has to be uploaded. Until then, the output
//! has a [`backup`] of the paid work.

pub mod backup;
pub mod board;
pub mod claim;
mod merge;
mod multipart;
pub mod names;
mod notes;
pub mod remote;
pub mod uploads;

use std::{
    collections::HashSet,
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

use anyhow::{Context as _, anyhow, ensure};
use dataset::{
    output::{card, counts::RunManifest, credits::Credits, report},
    stages,
};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use runtime::{
    error::Failure,
    failpoint,
    log_throttle::LogThrottle,
    manifest::Identity,
    output_folder::{PART_FOLDERS, is_unfinished, read_manifest, saved_identity, shard_manifest, state_file},
    saved_state,
};
use tokio::sync::Mutex;

use self::{
    backup::Backup,
    claim::Claim,
    names::{final_name, is_of_records, is_shard_manifest, list_name, manifest_name, shard_of},
    remote::{Remote, unavailable},
    uploads::{Sizes, Uploads, ensure_stored},
};
use crate::part::Part;

const UPLOAD_INTERVAL: Duration = Duration::from_secs(1);
/// A process that is told to stop must end soon, even if the store is down.
const ABORT_TIMEOUT: Duration = Duration::from_secs(10);
/// After so long, uploads of shards make way for the backup.
const MAX_TURN: Duration = Duration::from_secs(30);
const UPLOADS_AT_ONCE: usize = 8;

pub struct Destination {
    /// The folder to write to.
    pub folder: PathBuf,
    pub part: Part,
    pub remote: Option<Remote>,
    /// Only `run` has one. A sink cannot make a work folder again.
    pub backup: Option<Mutex<Backup>>,
    has_uploaded: AtomicBool,
    has_claimed: AtomicBool,
    /// Those of an older release stay until opening the run has converted them.
    may_move_shards: AtomicBool,
}

/// The folder that a process writes to. `out` may be a URL, and `name` is that of the run or its part.
pub fn local_folder(out: &Path, work_dir: Option<&Path>, name: &str, part: Part) -> PathBuf {
    let text = out.to_string_lossy();
    match work_dir {
        _ if !text.contains("://") && part == Part::WHOLE => out.to_owned(),
        Some(work_dir) => work_dir.join(name),
        None => {
            let below = text.replace("://", "/").replace("..", "up");
            Path::new(".case2code-sink").join(below.trim_start_matches('/')).join(name)
        }
    }
}

impl Destination {
    /// `remote` is `None` if `folder` is the output itself.
    pub fn new(folder: PathBuf, remote: Option<Remote>, part: Part, backup: Option<Backup>) -> Self {
        Self {
            folder,
            remote,
            part,
            backup: backup.map(Mutex::new),
            has_uploaded: false.into(),
            has_claimed: false.into(),
            may_move_shards: false.into(),
        }
    }

    /// Ties the work folder and the output to each other. Without `identity`, the claim keeps the one that it has.
    pub async fn claim(&self, identity: Option<&Identity>) -> Result<(), Failure> {
        let Some(remote) = &self.remote else { return Ok(()) };
        if self.has_claimed.load(Ordering::Relaxed) {
            self.ensure_still_claimed(remote).await?;
        }
        Claim::write(remote, self.part, &self.folder, identity).await.map_err(|error| unavailable(remote, error))?;
        self.has_claimed.store(true, Ordering::Relaxed);
        self.may_move_shards.fetch_or(identity.is_some(), Ordering::Relaxed);
        Ok(())
    }

    /// Claims the output, and then takes what its backup has.
    pub async fn take_over(&self) -> Result<(), Failure> {
        self.claim(None).await?;
        let (Some(remote), Some(backup)) = (&self.remote, &self.backup) else { return Ok(()) };
        let is_current = saved_identity(&self.folder)?.is_some_and(|run| run.older_release().is_none());
        self.may_move_shards.store(is_current, Ordering::Relaxed);
        backup.lock().await.take_over(remote).await.map_err(|error| unavailable(remote, error))
    }

    async fn ensure_still_claimed(&self, remote: &Remote) -> Result<(), Failure> {
        let claim = Claim::read(remote, self.part).await.map_err(|error| unavailable(remote, error))?;
        if claim.map(|claim| claim.start).is_some_and(|start| claim::start_of(&self.folder) == Some(start)) {
            return Ok(());
        }
        Err(Failure::Usage(format!(
            "--out {} was deleted, or taken over from another --work-dir, while this process ran; repeat the command",
            remote.url()
        )))
    }

    /// Must succeed before each upload. A sink claims its output only once it has a run, because it may be refused until then.
    async fn hold_claim(&self, remote: &Remote) -> Result<(), Failure> {
        if self.has_claimed.load(Ordering::Relaxed) {
            return self.ensure_still_claimed(remote).await;
        }
        match saved_identity(&self.folder)? {
            Some(identity) => self.claim(Some(&identity)).await,
            None => Ok(()),
        }
    }

    /// Reads the input and settings of every other part that has finished.
    pub async fn finished_parts(&self) -> Result<Vec<Identity>, Failure> {
        let (Some(remote), mut parts) = (&self.remote, Vec::new()) else { return Ok(Vec::new()) };
        for number in (0..self.part.count).filter(|number| *number != self.part.number) {
            let part = remote.read_json::<RunManifest>(&manifest_name(number)).await;
            parts.extend(part.map_err(|error| unavailable(remote, error))?.map(|part| part.identity));
        }
        Ok(parts)
    }

    /// Uploads the files of shards as they appear. While the store fails, they stay on disk. Ends if the output no longer
    /// belongs to this process.
    pub async fn keep_uploading(&self) -> Failure {
        let Some(remote) = &self.remote else { return std::future::pending().await };
        let log_throttle = LogThrottle::default();
        loop {
            tokio::time::sleep(UPLOAD_INTERVAL).await;
            match self.upload(remote, false).await {
                Err(refusal @ Failure::Usage(_)) => return refusal,
                Err(error) if log_throttle.allows("upload") => {
                    tracing::warn!(%error, to = remote.url(), "cannot upload; trying again until it works");
                }
                _ => {}
            }
        }
    }

    /// Brings the backup up to date, and moves the files of written shards.
    async fn upload(&self, remote: &Remote, is_last: bool) -> Result<(), Failure> {
        let is_of_shard = |name: &str| shard_of(name).is_some();
        let Some(backup) = &self.backup else {
            return self.move_files(remote, is_of_shard, Duration::MAX).await.map(drop);
        };
        let backup = &mut *backup.lock().await;
        self.has_uploaded.store(true, Ordering::Relaxed);
        // On a full disk, the backup may fail until files have moved.
        let updated = backup.update(remote, is_last, async || Ok(self.hold_claim(remote).await?)).await;
        if !self.may_move_shards.load(Ordering::Relaxed) {
            return Ok(updated?);
        }
        let written = backup.written_shards();
        if self.move_files(remote, is_of_shard, if is_last { Duration::MAX } else { MAX_TURN }).await? {
            for shard in written {
                // A process that has taken over meanwhile may not know the files of the shard.
                self.hold_claim(remote).await?;
                backup.release(remote, shard).await?;
            }
        }
        Ok(updated?)
    }

    /// A process that ends early leaves all its paid work in the output, because its work folder may go with it.
    async fn upload_before_ending(&self, remote: &Remote, failure: &Failure) {
        let has_run = is_unfinished(&self.folder) && saved_identity(&self.folder).is_ok_and(|run| run.is_some());
        // A new work folder takes the results of batches before it opens the run.
        let has_batches = llm::salvage::batch_files(&state_file(&self.folder, "")).is_ok_and(|files| !files.is_empty());
        if self.backup.is_none() || !self.has_claimed.load(Ordering::Relaxed) || !(has_run || has_batches) {
            return;
        }
        let is_in_no_hurry = matches!(failure, Failure::Limit(_) | Failure::Waiting(_));
        let timeout = if is_in_no_hurry { Duration::MAX } else { ABORT_TIMEOUT };
        match tokio::time::timeout(timeout, self.upload(remote, true)).await {
            Ok(Ok(()) | Err(Failure::Usage(_))) => {}
            _ => tracing::warn!("the latest results are only in {}, and not in the output", self.folder.display()),
        }
    }

    /// Uploads the rest of a finished run. `run.json` comes last, from the part that finishes last.
    /// If `result` is an error, this uploads what is paid for, and aborts the open uploads.
    pub async fn finish_after(&self, result: Result<(), Failure>) -> Result<(), Failure> {
        let Some(remote) = &self.remote else { return result };
        let result = match result {
            Ok(()) => self.finish_at(remote).await.map_err(|error| unavailable(remote, error)),
            Err(failure) => {
                self.upload_before_ending(remote, &failure).await;
                Err(failure)
            }
        };
        // Another process may own the folder if this one has never got to upload.
        if self.has_uploaded.load(Ordering::Relaxed) {
            let _ = tokio::time::timeout(ABORT_TIMEOUT, remote.abort_uploads(&self.folder)).await;
        }
        result
    }

    async fn finish_at(&self, remote: &Remote) -> anyhow::Result<()> {
        let own: RunManifest = read_manifest(&self.folder)?;
        let own_name = final_name(self.part);
        let is_published = remote.read_json::<RunManifest>("run.json").await?.is_some();
        if is_published {
            let is_own = remote.read_json(&own_name).await?.as_ref() == Some(&own);
            ensure!(is_own, "it holds the output of another run; choose another place");
        }
        self.move_files(remote, |name| name.contains('/'), Duration::MAX).await.map_err(anyhow::Error::msg)?;
        let uploads = Uploads::open(&self.folder)?;
        for name in uploads.outdated()?.iter().filter(|_| !is_published) {
            self.hold_claim(remote).await?;
            remote.delete(name).await?;
        }
        let uploaded = uploads.earlier;
        let stored = remote.sizes().await?;
        ensure_complete(&own, &uploaded, &stored).map_err(|problem| {
            anyhow!("{problem}; put them back. {}", saved_state::advice_to_start_anew(remote.url().as_ref()))
        })?;
        if let Some(folder) = remote.folder() {
            remove_unfinished_copies(&folder, &uploaded)?;
        }
        if is_published {
            return backup::remove(remote, self.part, &stored).await;
        }
        self.hold_claim(remote).await?;
        if self.part == Part::WHOLE {
            self.publish(remote, &own, &stored).await?;
            return backup::remove(remote, self.part, &stored).await;
        }
        remote.put(&list_name(self.part.number), serde_json::to_string(&uploaded)?).await?;
        remote.put(&own_name, own.to_text()).await?;
        backup::remove(remote, self.part, &stored).await?;
        let mut parts: Vec<RunManifest> = Vec::new();
        for number in 0..self.part.count {
            let Some(part) = remote.read_json(&manifest_name(number)).await? else {
                runtime::print_note!(
                    "this part is done. Part {number} is not finished in this --out yet; the last part writes run.json"
                );
                return Ok(());
            };
            parts.push(part);
        }
        let mut run = parts[0].clone();
        parts[1..].iter().try_for_each(|part| merge::add(&mut run, part.clone()))?;
        // Other parts may have ended long ago, or only just now.
        let stored = remote.sizes().await?;
        for (number, part) in (0..).zip(&parts) {
            let uploaded = remote.read_json(&list_name(number)).await?.unwrap_or_default();
            ensure_complete(part, &uploaded, &stored).map_err(|problem| {
                anyhow!("part {number}: {problem}; put them back, or repeat the command of part {number}. With a sink, make the part again, as docs/legacy.md says")
            })?;
        }
        self.publish(remote, &run, &stored).await?;
        let (items, samples) = (run.counts.items, run.counts.samples);
        runtime::print_note!("all {} parts are finished: {samples} samples from {items} items", self.part.count);
        Ok(())
    }

    /// Writes the report, the dataset card and `run.json` of the whole run. Parts that end together all do this.
    async fn publish(&self, remote: &Remote, run: &RunManifest, stored: &Sizes) -> anyhow::Result<()> {
        let (tables, own_run) = (remote.tables().await?, run.clone());
        let read = move || anyhow::Ok((report::render(&own_run, &tables)?, Credits::read(&tables.samples)?));
        let (report, credits) = tokio::task::spawn_blocking(read).await??;
        failpoint::pass("report.downloaded");
        let has_files = |folder: &&str| stored.keys().any(|name| name.starts_with(&format!("{folder}/part-")));
        let folders: Vec<&str> = PART_FOLDERS.into_iter().filter(has_files).collect();
        let put = |name: &'static str, text: String| async move {
            if self.part == Part::WHOLE { remote.put(name, text).await } else { remote.put_shared(name, text).await }
        };
        for (name, text) in [("report.html", report), ("README.md", card::render(Some(run), &folders, &credits)?)] {
            saved_state::replace(&self.folder.join(name), text.as_bytes())?;
            put(name, text).await?;
        }
        put("run.json", run.to_text()).await
    }

    /// Begins no upload after `max_time`. Returns whether all files have moved.
    async fn move_files(
        &self,
        remote: &Remote,
        is_wanted: impl Fn(&str) -> bool,
        max_time: Duration,
    ) -> Result<bool, Failure> {
        self.has_uploaded.store(true, Ordering::Relaxed);
        remote.abort_uploads(&self.folder).await;
        // The files of a shard appear and move in one order: manifest, records, tables. Listing them backwards misses no earlier one.
        let mut tables = files(&self.folder, "")?;
        tables.retain(|name| is_wanted(name) && !is_of_records(name) && !is_shard_manifest(name));
        let [records, manifests] = [stages::OUTCOMES, shard_manifest::FOLDER].map(|folder| {
            let path = self.folder.join(folder);
            if path.exists() { files(&path, &format!("{folder}/")) } else { Ok(Vec::new()) }
        });
        let steps = [manifests?, records?, tables];
        let has_files = steps.iter().any(|names| !names.is_empty());
        if has_files || !self.has_claimed.load(Ordering::Relaxed) {
            self.hold_claim(remote).await?;
        }
        if !has_files {
            return Ok(true);
        }
        let mut uploads = Uploads::open(&self.folder)?;
        let upload = async |name: String| anyhow::Ok((remote.upload(&self.folder, &name).await?, name));
        let begun = Instant::now();
        let has_time = || begun.elapsed() < max_time;
        for names in steps {
            let names = names.into_iter().take_while(|_| has_time());
            let moves = stream::iter(names).map(upload).buffer_unordered(UPLOADS_AT_ONCE);
            moves.try_for_each(|(bytes, name)| std::future::ready(uploads.add(&name, bytes))).await?;
        }
        Ok(has_time())
    }
}

/// Fails if files of a run or a part have been deleted, moved or cut off since their upload.
fn ensure_complete(run: &RunManifest, uploaded: &Sizes, stored: &Sizes) -> anyhow::Result<()> {
    if run.identity.max_shard_size.is_some() {
        return ensure_stored(uploaded, stored);
    }
    // The list may lack files that an older release has uploaded, so the shards are counted as well.
    let part = Part::in_identity(&run.identity);
    let shards: HashSet<u64> = stored.keys().filter_map(|name| shard_of(name)).filter(|it| part.has(*it)).collect();
    let missing = run.counts.items.div_ceil(run.identity.shard_size.max(1)).saturating_sub(shards.len() as u64);
    ensure!(missing == 0, "{missing} uploaded shards are gone");
    ensure_stored(uploaded, stored)
}

/// A file is copied into a folder as `NAME#1` or `NAME#2`, and then renamed. A killed process leaves that copy, and the
/// store does not list it. Programs that read all of `data/` would take it for a shard. Only copies of this part's
/// shards are removed, because another part may be writing any other file right now.
fn remove_unfinished_copies(folder: &Path, uploaded: &Sizes) -> anyhow::Result<()> {
    let is_own_shard = |name: &str| shard_of(name).is_some() && uploaded.contains_key(name);
    let is_copy = |name: &&String| name.rsplit_once('#').is_some_and(|(name, _)| is_own_shard(name));
    let tables: HashSet<&str> = uploaded.keys().filter_map(|name| Some(name.split_once('/')?.0)).collect();
    let mut names = Vec::new();
    for table in tables {
        names.extend(files(&folder.join(table), &format!("{table}/"))?);
    }
    for name in names.iter().filter(is_copy) {
        match fs::remove_file(folder.join(name)) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error).context(name.clone()),
            _ => {}
        }
    }
    Ok(())
}

/// The names of all files below `folder`, without hidden ones. Puts `prefix` in front of each.
fn files(folder: &Path, prefix: &str) -> anyhow::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().into_string().ok().context("a file name is not UTF-8")?;
        if name.starts_with('.') {
            continue;
        }
        let path = format!("{prefix}{name}");
        match entry.file_type()?.is_dir() {
            true => names.extend(files(&entry.path(), &format!("{path}/"))?),
            false => names.push(path),
        }
    }
    Ok(names)
}
