//! Moves files from the work folder to the output while a run works. To move a file is to upload it and then to delete
//! the local file.
//!
//! The files of a shard are a manifest that lists the others, records with the full results, and tables with the
//! samples and rejections.

use std::{
    fs,
    path::Path,
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use dataset::stages;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use runtime::{error::Failure, log_throttle::LogThrottle, output_folder::shard_manifest};

use super::{
    Destination, TRANSFERS_AT_ONCE,
    names::{is_of_records, is_shard_manifest, shard_of},
    remote::Remote,
    uploads::Uploads,
};

const UPLOAD_INTERVAL: Duration = Duration::from_secs(1);
/// After this long, the uploads of shards pause, so that the backup gets its turn.
const MAX_TURN: Duration = Duration::from_secs(30);

impl Destination {
    /// Uploads the files of shards as they appear. While the store fails, they stay on disk. This ends only if the output no
    /// longer belongs to this process.
    pub async fn keep_uploading(&self) -> Failure {
        let Some(remote) = &self.remote else { return std::future::pending().await };
        let log_throttle = LogThrottle::default();

        loop {
            tokio::time::sleep(UPLOAD_INTERVAL).await;

            let is_last = false;
            match self.upload(remote, is_last).await {
                Err(lost_claim @ Failure::Usage(_)) => return lost_claim,
                Err(error) if log_throttle.allows("upload") => {
                    tracing::warn!(%error, to = remote.url(), "cannot upload; trying again until it works");
                }
                _ => {}
            }
        }
    }

    /// Brings the backup up to date, and moves the files of written shards. `is_last` says that the process is about to end, so
    /// that nothing may be left for later.
    pub(super) async fn upload(&self, remote: &Remote, is_last: bool) -> Result<(), Failure> {
        let is_of_shard = |name: &str| shard_of(name).is_some();
        let mut backup = self.backup.lock().await;
        self.has_uploaded.store(true, Ordering::Relaxed);

        // An error of the backup is returned only at the end. Its cause may be a full disk, and moving files frees
        // space.
        let backup_result = backup.update(remote, is_last, async || Ok(self.hold_claim(remote).await?)).await;

        if self.may_move_shards.load(Ordering::Relaxed) {
            // The written shards are listed before the move, because the move might miss a shard that is written
            // meanwhile.
            let written_shards = backup.written_shards();
            let max_time = if is_last { Duration::MAX } else { MAX_TURN };
            let have_all_moved = self.move_files(remote, is_of_shard, max_time).await?;

            if have_all_moved {
                for shard in written_shards {
                    // Check the claim before deleting the shard's backup. If another process has taken the output over,
                    // it might not know the shard's files, and then needs that backup.
                    self.hold_claim(remote).await?;
                    backup.release(remote, shard).await?;
                }
            }
        }
        Ok(backup_result?)
    }

    /// Moves the records and the manifests of shards, and the other files that `is_wanted` accepts. No upload begins after
    /// `max_time`. Returns whether all files have moved.
    pub(super) async fn move_files(
        &self,
        remote: &Remote,
        is_wanted: impl Fn(&str) -> bool,
        max_time: Duration,
    ) -> Result<bool, Failure> {
        self.has_uploaded.store(true, Ordering::Relaxed);
        remote.abort_uploads(&self.folder).await;

        let groups = groups_to_move(&self.folder, is_wanted)?;
        let has_files = groups.iter().any(|names| !names.is_empty());
        if has_files || !self.has_claimed.load(Ordering::Relaxed) {
            self.hold_claim(remote).await?;
        }
        if !has_files {
            return Ok(true);
        }

        let mut uploads = Uploads::open(&self.folder)?;
        let upload_one = async |name: String| {
            let bytes = remote.upload(&self.folder, &name).await?;
            anyhow::Ok((name, bytes))
        };
        let begun_at = Instant::now();
        let has_time = || begun_at.elapsed() < max_time;

        for names in groups {
            let names_in_time = names.into_iter().take_while(|_| has_time());
            let mut uploaded = stream::iter(names_in_time).map(upload_one).buffer_unordered(TRANSFERS_AT_ONCE);
            while let Some((name, bytes)) = uploaded.try_next().await? {
                uploads.add(&name, bytes)?;
            }
        }
        // If time is left, no file was skipped for lack of it.
        Ok(has_time())
    }
}

/// Lists the files to move, in three groups that must move one after the other: manifests, records, and tables.
///
/// The sink writes the files of a shard in that same order, also during this call. So the groups are listed backwards: if a file
/// is listed, the earlier files of its shard are listed too.
fn groups_to_move(work_folder: &Path, is_wanted: impl Fn(&str) -> bool) -> anyhow::Result<[Vec<String>; 3]> {
    let files_in_subfolder = |subfolder: &str| {
        let path = work_folder.join(subfolder);
        if path.exists() { files_below(&path, &format!("{subfolder}/")) } else { Ok(Vec::new()) }
    };

    let mut tables = files_below(work_folder, "")?;
    tables.retain(|name| is_wanted(name) && !is_of_records(name) && !is_shard_manifest(name));
    let records = files_in_subfolder(stages::OUTCOMES);
    let manifests = files_in_subfolder(shard_manifest::FOLDER);
    Ok([manifests?, records?, tables])
}

/// The relative paths of all files below `folder`, without hidden ones. Each has `prefix` in front of it.
pub(super) fn files_below(folder: &Path, prefix: &str) -> anyhow::Result<Vec<String>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().into_string().ok().context("a file name is not UTF-8")?;
        if name.starts_with('.') {
            continue;
        }

        let path = format!("{prefix}{name}");
        if entry.file_type()?.is_dir() {
            paths.extend(files_below(&entry.path(), &format!("{path}/"))?);
        } else {
            paths.push(path);
        }
    }
    Ok(paths)
}
