//! Where the output of a run goes. With a URL or with parts, it is written to a work folder. Each finished file is
//! uploaded from there and then deleted, so whatever is left in the folder is what has to be uploaded.

pub mod board;
mod merge;
mod multipart;
mod remote;
mod uploads;

use std::{
    collections::HashSet,
    convert::Infallible,
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use anyhow::{Context as _, anyhow, ensure};
use dataset::output::{card, counts::RunManifest, report, rows::Row};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use records::{Rejection, Sample};
use runtime::{
    error::Failure,
    failpoint,
    log_throttle::LogThrottle,
    manifest::Identity,
    output_folder::{OutputFolder, PARTS, is_unfinished, read_manifest},
    saved_state,
};

use self::{
    remote::Remote,
    uploads::{Sizes, Uploads, ensure_stored},
};
use crate::part::Part;

const UPLOAD_INTERVAL: Duration = Duration::from_secs(1);
/// A process that is told to stop must end soon, even if the store is down.
const ABORT_TIMEOUT: Duration = Duration::from_secs(10);
const UPLOADS_AT_ONCE: usize = 8;
/// The file in the work folder that says where its files have gone.
const MARK: &str = ".uploaded-to.json";
/// The folder in the work folder to which the shards for the report are downloaded.
const COPIES: &str = ".report";

pub struct Destination {
    /// The folder to write to.
    pub folder: PathBuf,
    part: Part,
    remote: Option<Remote>,
    has_uploaded: AtomicBool,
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

/// Gives an empty work folder the state of its part if that is finished. So a part that runs twice does nothing twice.
pub async fn recall_finished_part(out: &Path, folder: &Path, part: Part) -> Result<(), Failure> {
    if folder.join("run.json").exists() || is_unfinished(folder) {
        return Ok(());
    }
    let remote = Remote::new(out)?;
    let recall = async {
        let Some(manifest) = remote.read_json::<RunManifest>(&manifest_name(part.number)).await? else { return Ok(()) };
        let uploaded: Sizes = remote.read_json(&list_name(part.number)).await?.unwrap_or_default();
        fs::create_dir_all(folder)?;
        Uploads::restore(folder, &uploaded)?;
        saved_state::replace(&folder.join(MARK), &serde_json::to_vec(&remote.url())?)?;
        saved_state::replace(&folder.join("run.json"), manifest.to_text().as_bytes())
    };
    recall.await.map_err(|error| unavailable(&remote, error))
}

impl Destination {
    /// Fails if the place cannot be reached or has other files. The user then learns that before the run, not after it.
    pub async fn open(out: &Path, work_dir: Option<&Path>, name: &str, part: Part) -> Result<Self, Failure> {
        let folder = local_folder(out, work_dir, name, part);
        if folder == out {
            return Ok(Self { folder, remote: None, part, has_uploaded: false.into() });
        }
        let remote = Remote::new(out)?;
        // A sink whose --parts was forgotten has begun to use the folder as its own.
        let is_unopened = is_unfinished(out) && OutputFolder::discard_if_unopened(out)?;
        let refuse = |problem: &str| Err(Failure::Usage(format!("--out {}: {problem}", out.display())));
        match saved_state::read_json::<String>(&folder.join(MARK))? {
            Some(url) if url != remote.url() => {
                return refuse(&format!("the run in {} goes to {url}; choose another --work-dir", folder.display()));
            }
            None if !folder.join("run.json").exists() => {
                let is_foreign = |(name, _): &(String, u64)| {
                    std::future::ready(
                        !is_of_other_part(name, part)
                            && *name != board::status_name(part.number)
                            && !(is_unopened && (name == "README.md" || name.starts_with(".state/"))),
                    )
                };
                let foreign =
                    ::remote::again_if_cut(|| async { remote.files().try_filter(is_foreign).try_next().await });
                if foreign.await.map_err(|error| unavailable(&remote, error.into()))?.is_some() {
                    return refuse(
                        "there are files already; choose another place, or continue their run with its --work-dir",
                    );
                }
            }
            _ => {}
        }
        Ok(Self { folder, remote: Some(remote), part, has_uploaded: false.into() })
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

    /// Uploads the files of shards as they appear. While the store fails, they stay on disk.
    pub async fn keep_uploading(&self) -> Infallible {
        let Some(remote) = &self.remote else { return std::future::pending().await };
        let log_throttle = LogThrottle::default();
        loop {
            tokio::time::sleep(UPLOAD_INTERVAL).await;
            if let Err(error) = self.move_files(remote, |name| shard_of(name).is_some()).await
                && log_throttle.allows("upload")
            {
                tracing::warn!(
                    error = format!("{error:#}"),
                    to = remote.url(),
                    "cannot upload; trying again until it works"
                );
            }
        }
    }

    /// Uploads the rest of a finished run. `run.json` comes last, from the part that finishes last.
    /// If `result` is an error, this uploads nothing more and aborts the open uploads.
    pub async fn finish_after(&self, result: Result<(), Failure>) -> Result<(), Failure> {
        let Some(remote) = &self.remote else { return result };
        let result = match result {
            Ok(()) => self.finish_at(remote).await.map_err(|error| unavailable(remote, error)),
            failure => failure,
        };
        // Another process may own the folder if this one has never got to upload.
        if self.has_uploaded.load(Ordering::Relaxed) {
            let _ = tokio::time::timeout(ABORT_TIMEOUT, remote.abort_uploads(&self.folder)).await;
        }
        result
    }

    async fn finish_at(&self, remote: &Remote) -> anyhow::Result<()> {
        let own: RunManifest = read_manifest(&self.folder)?;
        let _ = fs::remove_dir_all(self.folder.join(COPIES)); // only a killed process leaves it
        let own_name = if self.part == Part::WHOLE { "run.json".to_owned() } else { manifest_name(self.part.number) };
        let is_published = remote.read_json::<RunManifest>("run.json").await?.is_some();
        if is_published {
            let is_own = remote.read_json(&own_name).await?.as_ref() == Some(&own);
            ensure!(is_own, "it holds the output of another run; choose another place");
        }
        self.move_files(remote, |name| name.contains('/')).await?;
        let (uploaded, stored) = (Uploads::open(&self.folder)?.earlier, remote.sizes().await?);
        ensure_complete(&own, &uploaded, &stored).map_err(|problem| {
            anyhow!("{problem}; put them back, or delete {} and the output to begin again", self.folder.display())
        })?;
        if let Some(folder) = remote.folder() {
            remove_unfinished_copies(&folder, &uploaded)?;
        }
        if is_published {
            return Ok(());
        }
        if self.part == Part::WHOLE {
            return self.publish(remote, &own, stored).await;
        }
        remote.put(&list_name(self.part.number), serde_json::to_string(&uploaded)?).await?;
        remote.put(&own_name, own.to_text()).await?;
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
                anyhow!("part {number}: {problem}; put them back, or make the part again, as docs/fleet.md says")
            })?;
        }
        self.publish(remote, &run, stored).await?;
        let (items, samples) = (run.counts.items, run.counts.samples);
        runtime::print_note!("all {} parts are finished: {samples} samples from {items} items", self.part.count);
        Ok(())
    }

    /// Writes the report, the dataset card and `run.json` of the whole run.
    async fn publish(&self, remote: &Remote, run: &RunManifest, stored: Sizes) -> anyhow::Result<()> {
        let mut names: Vec<String> = stored.into_keys().collect();
        names.sort_by_key(|name| shard_of(name));
        let in_folders = |folders: &[&str]| -> Vec<&String> {
            let in_folder = |folder: &&str| {
                let start = format!("{folder}/part-");
                names.iter().filter(move |name| name.starts_with(&start))
            };
            folders.iter().flat_map(in_folder).collect()
        };
        let copies = self.folder.join(COPIES);
        fs::create_dir_all(&copies)?;
        let wanted = [Sample::FOLDERS, Rejection::FOLDERS].map(|folders| report::parts_to_read(in_folders(folders)));
        let downloads = stream::iter(wanted.concat()).map(|name| remote.download(&copies, name));
        downloads.buffer_unordered(UPLOADS_AT_ONCE).try_collect::<()>().await?;
        failpoint::pass("report.downloaded");
        let report = report::render(run, &copies)?;
        fs::remove_dir_all(&copies)?;
        let folders: Vec<&str> = Sample::FOLDERS.iter().copied().filter(|it| !in_folders(&[it]).is_empty()).collect();
        for (name, text) in [("report.html", report), ("README.md", card::render(Some(run), &folders)?)] {
            saved_state::replace(&self.folder.join(name), text.as_bytes())?;
            remote.put(name, text).await?;
        }
        remote.put("run.json", run.to_text()).await
    }

    async fn move_files(&self, remote: &Remote, is_wanted: impl Fn(&str) -> bool) -> anyhow::Result<()> {
        self.has_uploaded.store(true, Ordering::Relaxed);
        remote.abort_uploads(&self.folder).await;
        let mut names = files(&self.folder, "")?;
        names.retain(|name| is_wanted(name));
        if names.is_empty() {
            return Ok(());
        }
        if !self.folder.join(MARK).exists() {
            saved_state::replace(&self.folder.join(MARK), &serde_json::to_vec(&remote.url())?)?;
        }
        let mut uploads = Uploads::open(&self.folder)?;
        let upload = async |name: String| anyhow::Ok((remote.upload(&self.folder, &name).await?, name));
        let moves = stream::iter(names).map(upload).buffer_unordered(UPLOADS_AT_ONCE);
        moves.try_for_each(|(bytes, name)| std::future::ready(uploads.add(&name, bytes))).await
    }
}

/// Fails if files of a run or a part have been deleted, moved or cut off since their upload.
fn ensure_complete(run: &RunManifest, uploaded: &Sizes, stored: &Sizes) -> anyhow::Result<()> {
    // The list may lack files that another version has uploaded, so the shards are counted as well.
    let part = Part::in_identity(&run.identity);
    let shards: HashSet<u64> = stored.keys().filter_map(|name| shard_of(name)).filter(|it| part.has(*it)).collect();
    let missing = run.counts.items.div_ceil(run.identity.shard_size.max(1)).saturating_sub(shards.len() as u64);
    ensure!(missing == 0, "{missing} uploaded shards are gone");
    ensure_stored(uploaded, stored)
}

/// A file is copied into a folder as `NAME#1` or `NAME#2`, and then renamed. A killed process leaves that copy, and the
/// store does not list it. Programs that read all of `data/` would take it for a shard.
fn remove_unfinished_copies(folder: &Path, uploaded: &Sizes) -> anyhow::Result<()> {
    let is_copy = |name: &&String| name.rsplit_once('#').is_some_and(|(name, _)| uploaded.contains_key(name));
    let names = if uploaded.is_empty() { Vec::new() } else { files(folder, "")? };
    for name in names.iter().filter(is_copy) {
        match fs::remove_file(folder.join(name)) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error).context(name.clone()),
            _ => {}
        }
    }
    Ok(())
}

fn manifest_name(part: u64) -> String {
    format!("{PARTS}/{part}.json")
}

fn list_name(part: u64) -> String {
    format!("{PARTS}/{part}.files.json")
}

fn unavailable(remote: &Remote, error: anyhow::Error) -> Failure {
    Failure::Unavailable(format!("--out {}: {error:#}", remote.url()))
}

/// The shard that a file belongs to.
fn shard_of(name: &str) -> Option<u64> {
    name.rsplit_once("/part-")?.1.split_once('.')?.0.parse().ok()
}

fn is_of_other_part(name: &str, part: Part) -> bool {
    let number = name.strip_prefix(PARTS).and_then(|name| name.strip_prefix('/')?.split_once('.')?.0.parse().ok());
    number.or(shard_of(name)).map_or(part != Part::WHOLE && name.starts_with("stages/"), |number| !part.has(number))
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
