//! Joins the shards of a run and those of its retry. No table of samples is written again.

use std::{
    collections::HashSet,
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use assemble::AssembleSettings;
use collect::KnownFunctions;
use dataset::{
    output::{Layout, ShardFileWriter, counts::RunManifest, read, rows::REJECTED},
    stages::{self, StageWriter},
};
use records::{RawRejection, message::ItemKey};
use runtime::{manifest::Identity, output_folder::shard_manifest, parallel, print_note};
use store::{
    destination::merge,
    items::item_keys,
    sink::manifest::{self, Manifest},
};

use super::failed::{FailedFunctions, function_to_retry, shard_files};

/// A run and its retry.
pub struct Joining {
    /// The folder of the run.
    pub from: PathBuf,
    pub run: RunManifest,
    pub failed: FailedFunctions,
    /// The folder and the `run.json` of the retry. `None` if no function had failed.
    pub inner: Option<(PathBuf, RunManifest)>,
}

impl Joining {
    /// Writes all shards to `out`, and returns its `run.json`.
    pub fn write(self, out: &Path, identity: Identity) -> anyhow::Result<RunManifest> {
        let layout = Layout::of(&AssembleSettings::from_identity(identity.settings())?).for_run(&identity);
        if self.from.join(stages::OUTCOMES).exists() {
            fs::create_dir_all(out.join(stages::FOLDER))?;
            stages::write_format_version(out)?;
        }

        let mut shards = shard_files(&self.from)?.into_iter();
        let write_shard = |(shard, files): (u64, Vec<PathBuf>)| self.write_shard(shard, &files, out, layout);
        parallel::for_each_in_order(|| shards.next(), write_shard, |written| written)?;

        let Self { mut run, failed, inner, .. } = self;
        for (stage, reason) in failed.by_shard.into_values().flatten() {
            run.counts.remove_failure(stage, reason);
        }
        if let Some((folder, inner_run)) = inner {
            for file in shard_files(&folder)?.values().flatten() {
                link_or_copy(&folder, out, file)?;
            }
            run.last_process = None;
            merge::add_work(&mut run, inner_run);
        }

        let mut joined = RunManifest::new(identity, run.counts.clone());
        joined.versions = run.versions_with_own();
        joined.usage = run.usage;
        joined.workers = run.workers;
        joined.last_process = run.last_process;
        Ok(joined)
    }

    /// Links the `files` of a shard of the run. Those that mention a failed function are written without it.
    fn write_shard(&self, shard: u64, files: &[PathBuf], out: &Path, layout: Layout) -> anyhow::Result<()> {
        let has_failures = self.failed.by_shard.contains_key(&shard);
        let is_changed =
            |file: &&PathBuf| has_failures && (file.starts_with(REJECTED) || file.starts_with(stages::FOLDER));
        for file in files.iter().filter(|file| !is_changed(file)) {
            link_or_copy(&self.from, out, file)?;
        }

        let file_in = |folder: &str| files.iter().filter(is_changed).find(|file| file.starts_with(folder));
        let Some(table) = file_in(REJECTED) else { return Ok(()) };
        let retried = write_rejections(&self.from.join(table), shard, out, layout)?;
        let is_retried = |key: ItemKey| key.is_function && retried.contains(&key.id);

        if let Some(records) = file_in(stages::OUTCOMES) {
            let mut writer = StageWriter::new(out, shard)?;
            for record in stages::records(&self.from.join(records))? {
                let record = record?;
                if !is_retried(item_keys::of_outcome(&record)?.key) {
                    writer.add(&record)?;
                }
            }
            writer.close()?.commit()?;
        }
        self.write_manifest(shard, out, is_retried)
    }

    fn write_manifest(&self, shard: u64, out: &Path, is_retried: impl Fn(ItemKey) -> bool) -> anyhow::Result<()> {
        let Some(old) = Manifest::open(&shard_manifest::path(&self.from, shard))? else { return Ok(()) };
        let (mut head, mut known, mut items) = old.body::<KnownFunctions>()?;

        items.retain(|item| !is_retried(item.key));
        known.forget_failed();
        for &(stage, reason) in &self.failed.by_shard[&shard] {
            head.notes.of_functions.remove_failure(stage, reason);
        }

        // A table that the user has changed keeps its old size here, by which readers notice the change.
        for (name, bytes) in std::mem::take(&mut head.files) {
            let was_unchanged = fs::metadata(self.from.join(&name)).is_ok_and(|file| file.len() == bytes);
            match fs::metadata(out.join(&name)) {
                Ok(file) if was_unchanged => head.files.insert(name, file.len()),
                Err(_) if was_unchanged => None,
                _ => head.files.insert(name, bytes),
            };
        }
        manifest::publish(out, shard, &shard_manifest::encode(&head, &known, &items)?)
    }
}

/// Warns if files of the run in the folder `from` are missing or changed. The retry copies the run's counts, so these
/// would be wrong for the new output.
///
/// `named` is the path or URL that the user has given, for the message.
pub fn warn_of_changed_files(from: &Path, named: &Path) -> anyhow::Result<()> {
    let mut changed = Vec::new();
    for &shard in shard_files(from)?.keys() {
        let Some(Manifest { head, .. }) = Manifest::open(&shard_manifest::path(from, shard))? else { continue };
        changed.extend(head.files.keys().filter(|name| !head.has_unchanged(from, name)).cloned());
    }

    if let Some(first) = changed.first() {
        print_note!(
            "{}: files that are missing or have changed since the run: {}, such as {first}. The retry does not restore \
             them, and its counts still include their old rows",
            named.display(),
            changed.len()
        );
    }
    Ok(())
}

/// Copies a table of rejections without the functions that were tried again. Returns the hashes of their ids.
fn write_rejections(table: &Path, shard: u64, out: &Path, layout: Layout) -> anyhow::Result<HashSet<u64>> {
    let mut retried = HashSet::new();
    let mut writer = ShardFileWriter::new(&out.join(REJECTED), shard, layout)?;

    for rejection in read::rows::<RawRejection>(table) {
        let rejection = rejection?;
        if function_to_retry(&rejection).is_some() {
            retried.insert(item_keys::of_rejection(&rejection.parsed()?).id);
        } else {
            writer.add(rejection)?;
        }
    }
    writer.finish()?;
    Ok(retried)
}

/// `file` is a path within both folders. A written shard never changes, so the two may share it.
fn link_or_copy(from: &Path, to: &Path, file: &Path) -> anyhow::Result<()> {
    let (source, target) = (fs::canonicalize(from.join(file))?, to.join(file));
    fs::create_dir_all(target.parent().unwrap_or(to))?;
    // Copying onto an existing link would empty the source.
    if target.exists() {
        fs::remove_file(&target)?;
    }
    let written = fs::hard_link(&source, &target).or_else(|_| fs::copy(&source, &target).map(drop));
    written.with_context(|| format!("writing {}", target.display()))
}
