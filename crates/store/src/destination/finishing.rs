//! The last uploads of a process.
//!
//! A finished part uploads the rest of its files, and checks that the output has all of them. The part that finishes
//! last also publishes the run: it writes the report, the dataset card and, at the very end, `run.json`.
//!
//! Paid work is the results for which a model has been called.

use std::{collections::HashSet, fs, io::ErrorKind, path::Path, sync::atomic::Ordering, time::Duration};

use anyhow::{Context as _, anyhow, ensure};
use dataset::output::{card, counts::RunManifest, credits::Credits, report};
use runtime::{
    error::Failure,
    failpoint,
    output_folder::{PART_FOLDERS, is_unfinished, read_manifest, saved_identity, state_file},
    print_note, saved_state,
};
use tokio::time::timeout;

use super::{
    Destination, backup, merge,
    moving::files_below,
    names::{final_name, list_name, manifest_name, shard_of},
    remote::{Remote, unavailable},
    uploads::{Sizes, Uploads, ensure_stored},
};
use crate::{compat, part::Part};

/// A process that is told to stop must end soon, even if the store is down.
const ABORT_TIMEOUT: Duration = Duration::from_secs(10);

impl Destination {
    /// Uploads the remaining files of a part whose work has ended with `result`. After a failure, it uploads only the
    /// work that is paid for.
    pub async fn finish_after(&self, result: Result<(), Failure>) -> Result<(), Failure> {
        let Some(remote) = &self.remote else { return result };

        let result = match result {
            Ok(()) => self.finish_part(remote).await.map_err(|error| unavailable(remote, error)),
            Err(failure) => {
                self.upload_paid_work(remote, &failure).await;
                Err(failure)
            }
        };

        // If this process has never begun to upload, the unfinished uploads may be those of a process that owns the folder.
        if self.has_uploaded.load(Ordering::Relaxed) {
            let _ = timeout(ABORT_TIMEOUT, remote.abort_uploads(&self.folder)).await;
        }
        result
    }

    /// Uploads all paid work of a process that ends early, because the work folder may be lost when the process ends.
    async fn upload_paid_work(&self, remote: &Remote, failure: &Failure) {
        let has_open_run = is_unfinished(&self.folder) && saved_identity(&self.folder).is_ok_and(|run| run.is_some());
        // A new work folder receives the results of batches before it opens the run.
        let has_batches = llm::salvage::batch_files(&state_file(&self.folder, "")).is_ok_and(|files| !files.is_empty());
        let has_paid_work = has_open_run || has_batches;
        if !has_paid_work || !self.has_claimed.load(Ordering::Relaxed) {
            return;
        }

        // With these failures the process ends of its own accord, so no signal limits its time.
        let may_take_any_time = matches!(failure, Failure::Limit(_) | Failure::Waiting(_));
        let time_limit = if may_take_any_time { Duration::MAX } else { ABORT_TIMEOUT };
        let is_last = true;
        let is_saved_or_taken_over = match timeout(time_limit, self.upload(remote, is_last)).await {
            // `Failure::Usage` means that the output no longer belongs to this process, so there is nothing to warn of.
            Ok(upload) => matches!(upload, Ok(()) | Err(Failure::Usage(_))),
            Err(_elapsed) => false,
        };
        if !is_saved_or_taken_over {
            tracing::warn!("the latest results are only in {}, and not in the output", self.folder.display());
        }
    }

    /// Uploads the rest of a finished part, and publishes the run if no other part is unfinished. After a crash at any point,
    /// this can be repeated.
    async fn finish_part(&self, remote: &Remote) -> anyhow::Result<()> {
        let manifest: RunManifest = read_manifest(&self.folder)?;
        let is_published = remote.read_json::<RunManifest>("run.json").await?.is_some();
        if is_published {
            let stored_manifest: Option<RunManifest> = remote.read_json(&final_name(self.part)).await?;
            ensure!(
                stored_manifest.as_ref() == Some(&manifest),
                "it holds the output of another run; choose another place"
            );
        }

        let uploaded = self.move_remaining_files(remote, is_published).await?;
        let stored = remote.sizes().await?;
        ensure_complete(&manifest, &uploaded, &stored).map_err(|problem| {
            anyhow!("{problem}; put them back. {}", saved_state::advice_to_start_anew(remote.url().as_ref()))
        })?;
        if let Some(output_folder) = remote.folder() {
            remove_unfinished_copies(&output_folder, &uploaded)?;
        }

        if is_published {
            return backup::remove(remote, self.part, &stored).await;
        }

        self.hold_claim(remote).await?;
        if self.part == Part::WHOLE {
            self.publish(remote, &manifest, &stored).await?;
            return backup::remove(remote, self.part, &stored).await;
        }

        remote.put(&list_name(self.part.number), serde_json::to_string(&uploaded)?).await?;
        remote.put(&final_name(self.part), manifest.to_text()).await?;
        backup::remove(remote, self.part, &stored).await?;
        self.publish_if_all_parts_are_finished(remote).await
    }

    /// Moves all files that are in subfolders of the work folder. Unless the run is published, it also deletes the outdated
    /// tables in the output. Returns all files that the part has uploaded.
    async fn move_remaining_files(&self, remote: &Remote, is_published: bool) -> anyhow::Result<Sizes> {
        let is_in_subfolder = |name: &str| name.contains('/');
        self.move_files(remote, is_in_subfolder, Duration::MAX).await.map_err(anyhow::Error::msg)?;

        let uploads = Uploads::open(&self.folder)?;
        let outdated_tables = uploads.outdated()?;
        if !is_published {
            for name in &outdated_tables {
                self.hold_claim(remote).await?;
                remote.delete(name).await?;
            }
        }
        Ok(uploads.earlier)
    }

    async fn publish_if_all_parts_are_finished(&self, remote: &Remote) -> anyhow::Result<()> {
        let mut parts: Vec<RunManifest> = Vec::new();
        for number in 0..self.part.count {
            let Some(part) = remote.read_json(&manifest_name(number)).await? else {
                print_note!(
                    "this part is done. Part {number} is not finished in this --out yet; the last part writes run.json"
                );
                return Ok(());
            };
            parts.push(part);
        }

        let mut run = parts[0].clone();
        for part in &parts[1..] {
            merge::add(&mut run, part.clone())?;
        }

        // The output is listed and checked again. A part that ended long ago may have lost files since, and a part that has
        // only just ended may have files that the earlier listing lacks.
        let stored = remote.sizes().await?;
        for (number, part) in (0..).zip(&parts) {
            let uploaded = remote.read_json(&list_name(number)).await?.unwrap_or_default();
            ensure_complete(part, &uploaded, &stored).map_err(|problem| {
                anyhow!("part {number}: {problem}; put them back, or repeat the command of part {number}")
            })?;
        }

        self.publish(remote, &run, &stored).await?;
        let items = run.counts.items;
        let samples = run.counts.samples;
        print_note!("all {} parts are finished: {samples} samples from {items} items", self.part.count);
        if run.counts.failed() > 0 {
            print_note!(
                "{} functions have failed in all parts, which `case2code retry` tries again",
                run.counts.failed()
            );
        }
        Ok(())
    }

    /// Writes the report, the dataset card and `run.json` of the whole run. Parts that end together all do this.
    async fn publish(&self, remote: &Remote, run: &RunManifest, stored: &Sizes) -> anyhow::Result<()> {
        let (report, credits) = read_report_and_credits(remote, run.clone()).await?;
        failpoint::pass("report.downloaded");

        let has_files = |folder: &&str| stored.keys().any(|name| name.starts_with(&format!("{folder}/part-")));
        let used_folders: Vec<&str> = PART_FOLDERS.into_iter().filter(has_files).collect();
        let card = card::render(Some(run), &used_folders, &credits)?;

        for (name, text) in [("report.html", report), ("README.md", card)] {
            saved_state::replace(&self.folder.join(name), text.as_bytes())?;
            self.put_file_of_whole_run(remote, name, text).await?;
        }
        self.put_file_of_whole_run(remote, "run.json", run.to_text()).await
    }

    async fn put_file_of_whole_run(&self, remote: &Remote, name: &str, text: String) -> anyhow::Result<()> {
        if self.part == Part::WHOLE { remote.put(name, text).await } else { remote.put_shared(name, text).await }
    }
}

/// Reads the tables in the output. Returns the text of the report, and the credits for the dataset card.
async fn read_report_and_credits(remote: &Remote, run: RunManifest) -> anyhow::Result<(String, Credits)> {
    let tables = remote.tables().await?;
    let reading = tokio::task::spawn_blocking(move || {
        let report = report::render(&run, &tables)?;
        let credits = Credits::read(&tables.samples)?;
        Ok((report, credits))
    });
    reading.await?
}

/// Fails if files of a run or a part have been deleted, moved or cut off since their upload.
fn ensure_complete(run: &RunManifest, uploaded: &Sizes, stored: &Sizes) -> anyhow::Result<()> {
    compat::uploaded_shards::ensure_none_is_missing(run, stored)?;
    ensure_stored(uploaded, stored)
}

/// Removes the temporary files of interrupted uploads from an output that is a local folder.
///
/// The store copies a file into a folder as `NAME#1` or `NAME#2`, and then renames it. A killed process leaves that copy, and
/// the store does not list it. Programs that read all of `data/` would take it for a shard. Only copies of this part's shards
/// are removed, because another part may be writing any other file right now.
fn remove_unfinished_copies(output_folder: &Path, uploaded: &Sizes) -> anyhow::Result<()> {
    let subfolders: HashSet<&str> =
        uploaded.keys().filter_map(|name| name.split_once('/')).map(|(subfolder, _)| subfolder).collect();
    let mut names = Vec::new();
    for subfolder in subfolders {
        names.extend(files_below(&output_folder.join(subfolder), &format!("{subfolder}/"))?);
    }

    for name in names {
        let Some((original, _)) = name.rsplit_once('#') else { continue };
        let is_of_own_shard = shard_of(original).is_some() && uploaded.contains_key(original);
        if !is_of_own_shard {
            continue;
        }

        if let Err(error) = fs::remove_file(output_folder.join(&name))
            && error.kind() != ErrorKind::NotFound
        {
            return Err(error).context(name);
        }
    }
    Ok(())
}
