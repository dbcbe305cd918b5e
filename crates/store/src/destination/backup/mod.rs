//! Backs up the state of a run's work folder in the output, so that few model requests must be paid for again if the
//! work folder is lost.
//!
//! The backup has two kinds of files:
//!
//! - The new lines of a journal become a small file, called a piece. The pieces of a shard are deleted once the shard
//!   is in the output.
//! - Other state files are copied whole: batches whenever they change, the usage and the cursor at longer intervals.
//!
//! All of it is in `parts/K.backup/`, which is deleted when the part is finished.
//!
//! K is the part's number.

mod pieces;

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    time::{Duration, Instant, SystemTime},
};

use llm::usage;
use runtime::{failpoint, output_folder::state_file, saved_state};

pub use self::pieces::unpack_pieces;
use self::pieces::{MAX_PIECE_BYTES, open_if_exists, piece_name, read_lines_from, shard_of_piece};
use super::{names::backup_prefix, remote::Remote, uploads::Sizes};
use crate::{
    part::Part,
    sink::{
        journal::{self, ShardJournal},
        shards::WORDING_FILE,
    },
};

/// The state file that says how many bytes of each journal are in pieces. It is created when the journals have been restored
/// from the backup. Until then, the pieces may have outcomes that the journals lack.
const COPIED_BYTES_FILE: &str = "copied-journals.json";
/// Marks a work folder that has received all state files of the backup. If one is missing after that, the run has
/// deleted it, and it is not restored.
const FILES_RESTORED_MARK: &str = "files-restored";
/// The state file of the cursor of `run --fleet`.
pub const CURSOR_FILE: &str = "published.json";

/// The least time between two backups.
const MIN_INTERVAL: Duration = Duration::from_secs(5);
/// The time between two copies of the journals grows with the number of pieces, so that a slow shard does not produce
/// thousands of pieces.
const INTERVAL_PER_PIECE: Duration = Duration::from_secs(1);
const MAX_JOURNAL_INTERVAL: Duration = Duration::from_secs(120);

/// These files change all the time, and a bucket may keep every version. So they wait [`BUSY_FILE_INTERVAL`] between two copies.
const BUSY_FILES: [&str; 2] = [usage::FILE, CURSOR_FILE];
const BUSY_FILE_INTERVAL: Duration = Duration::from_secs(24);

/// How many bytes of each journal are in pieces, by the journal's shard.
type CopiedBytes = BTreeMap<u64, u64>;

/// The size and the modification time of a state file, which show whether the file has changed.
#[derive(PartialEq)]
struct FileVersion {
    bytes: u64,
    /// `None` for a copy in the backup that an earlier process has made.
    modified: Option<SystemTime>,
}

/// Knows what the output has of the state of one part, and adds what is new.
pub struct Backup {
    work_folder: PathBuf,
    /// The folder of the backup in the output, with a slash at its end.
    prefix: String,
    /// The state files in the backup, by their names in the state.
    files: BTreeMap<String, FileVersion>,
    /// For each shard of the part, the names that its pieces have in the output.
    pieces: BTreeMap<u64, BTreeSet<String>>,
    /// When this process has last copied each of the [`BUSY_FILES`].
    busy_files_copied_at: BTreeMap<String, Instant>,
    files_copied_at: Instant,
    journals_copied_at: Instant,
}

impl Backup {
    /// The result knows nothing of the output until [`Self::take_over`] is called.
    pub fn new(work_folder: &Path, part: Part) -> Self {
        Self {
            work_folder: work_folder.to_owned(),
            prefix: backup_prefix(part),
            files: BTreeMap::new(),
            pieces: BTreeMap::new(),
            busy_files_copied_at: BTreeMap::new(),
            files_copied_at: Instant::now(),
            journals_copied_at: Instant::now(),
        }
    }

    /// Lists the backup, and gives a new work folder those state files that it lacks. The output must be claimed, because until
    /// then an earlier process may still be writing.
    pub async fn take_over(&mut self, remote: &Remote) -> anyhow::Result<()> {
        let mark = state_file(&self.work_folder, FILES_RESTORED_MARK);
        let needs_files = !mark.exists();
        failpoint::pass("backup.before_restore");

        for (name_in_output, bytes) in remote.sizes().await? {
            let Some(name) = name_in_output.strip_prefix(&self.prefix) else { continue };
            if let Some(shard) = shard_of_piece(name) {
                self.pieces.entry(shard).or_default().insert(name_in_output);
                continue;
            }

            let path = state_file(&self.work_folder, name);
            if needs_files && !path.exists() {
                remote.download(&name_in_output, &path).await?;
            }
            self.files.insert(name.to_owned(), FileVersion { bytes, modified: None });
        }

        if needs_files {
            saved_state::replace(&mark, b"")?;
        }
        Ok(())
    }

    /// The pieces that the journals may lack, each with its shard. Call [`Self::note_restored`] once the journals have them.
    pub fn pieces_to_restore(&self) -> Vec<(u64, String)> {
        if is_restored_to(&self.work_folder) {
            return Vec::new();
        }
        self.pieces.iter().flat_map(|(shard, names)| names.iter().map(|name| (*shard, name.clone()))).collect()
    }

    /// Notes that the journals have all outcomes of the pieces. Only from now on are the journals copied.
    ///
    /// The counts of copied bytes begin empty, so each journal is copied from its first line. The sizes of earlier
    /// pieces would not say where to go on, because another work folder may have had the lines in another order.
    pub fn note_restored(&self) -> anyhow::Result<()> {
        let path = state_file(&self.work_folder, COPIED_BYTES_FILE);
        if !path.exists() {
            saved_state::replace(&path, b"{}")?;
        }
        Ok(())
    }

    /// Copies what has changed, unless the last backup is too recent. `is_last` says that the process is about to end.
    /// All changes are then copied at once, whatever the intervals. `ensure_may_write` must succeed before anything is
    /// written.
    pub async fn update(
        &mut self,
        remote: &Remote,
        is_last: bool,
        ensure_may_write: impl AsyncFn() -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        if !is_last && self.files_copied_at.elapsed() < MIN_INTERVAL {
            return Ok(());
        }
        // State files that the work folder has not received yet would count as deleted, and be deleted in the backup too.
        if !state_file(&self.work_folder, FILES_RESTORED_MARK).exists() {
            return Ok(());
        }
        ensure_may_write().await?;

        // The state files are copied even if copying the journals fails.
        let mut journals_result = Ok(());
        if is_last || self.journals_copied_at.elapsed() >= self.journal_interval() {
            journals_result = self.copy_journals(remote).await;
            if journals_result.is_ok() {
                self.journals_copied_at = Instant::now();
            }
        }

        // Forgetting when the busy files were copied makes them due at once.
        if is_last {
            self.busy_files_copied_at.clear();
        }
        self.copy_state_files(remote).await?;
        self.files_copied_at = Instant::now();
        journals_result
    }

    fn journal_interval(&self) -> Duration {
        let piece_count: usize = self.pieces.values().map(BTreeSet::len).sum();
        INTERVAL_PER_PIECE.saturating_mul(piece_count as u32).min(MAX_JOURNAL_INTERVAL)
    }

    /// Uploads the new lines of all journals. It does nothing until the journals are restored.
    async fn copy_journals(&mut self, remote: &Remote) -> anyhow::Result<()> {
        let copied_bytes_file = state_file(&self.work_folder, COPIED_BYTES_FILE);
        let Some(mut copied_bytes) = saved_state::read_json::<CopiedBytes>(&copied_bytes_file)? else { return Ok(()) };

        let open_shards = ShardJournal::shards_in(&self.work_folder)?;
        copied_bytes.retain(|shard, _| open_shards.binary_search(shard).is_ok());

        for shard in open_shards {
            let journal = journal::path_of(&self.work_folder, shard);
            let mut position = copied_bytes.get(&shard).copied().unwrap_or(0);

            while let Some(lines) = read_lines_from(&journal, position)? {
                let has_reached_end = lines.len() < MAX_PIECE_BYTES;
                position += lines.len() as u64;
                self.upload_piece(remote, shard, lines).await?;

                copied_bytes.insert(shard, position);
                saved_state::replace(&copied_bytes_file, &serde_json::to_vec(&copied_bytes)?)?;
                if has_reached_end {
                    break;
                }
            }
        }
        Ok(())
    }

    async fn upload_piece(&mut self, remote: &Remote, shard: u64, lines: Vec<u8>) -> anyhow::Result<()> {
        let name_in_output = self.name_in_output(&piece_name(shard, &lines));
        let compressed = tokio::task::spawn_blocking(move || zstd::bulk::compress(&lines, 1)).await??;

        self.pieces.entry(shard).or_default().insert(name_in_output.clone());
        remote.put_bytes(&name_in_output, compressed).await?;
        failpoint::pass("backup.piece_written");
        Ok(())
    }

    /// Uploads the state files that have changed, and deletes the copies of those that the run has deleted.
    async fn copy_state_files(&mut self, remote: &Remote) -> anyhow::Result<()> {
        let mut names = llm::salvage::batch_files(&state_file(&self.work_folder, ""))?;
        names.extend([usage::FILE, usage::LIMIT_FILE, usage::PRICE_FILE, CURSOR_FILE, WORDING_FILE].map(str::to_owned));

        // Each file that still exists is taken out of this set.
        let mut deleted: BTreeSet<String> = self.files.keys().cloned().collect();
        for name in names {
            let Some(file) = open_if_exists(&state_file(&self.work_folder, &name))? else { continue };
            deleted.remove(&name);

            let metadata = file.metadata()?;
            let version = FileVersion { bytes: metadata.len(), modified: Some(metadata.modified()?) };
            if self.has_copy(&name, &version) || self.is_copied_too_recently(&name) {
                continue;
            }

            remote.upload_file(file.into(), &self.work_folder, &self.name_in_output(&name)).await?;
            if BUSY_FILES.contains(&name.as_str()) {
                self.busy_files_copied_at.insert(name.clone(), Instant::now());
            }
            self.files.insert(name, version);
        }

        for name in deleted {
            remote.discard(&self.name_in_output(&name)).await?;
            self.files.remove(&name);
        }
        Ok(())
    }

    /// Whether the backup has this version of a state file.
    fn has_copy(&self, name: &str, version: &FileVersion) -> bool {
        let Some(copy) = self.files.get(name) else { return false };

        match copy.modified {
            Some(_) => copy == version,
            // Only the size of an earlier process's copy is known. That is enough for the large `.jsonl` files of batches,
            // because they are written only once.
            None => name.ends_with(".jsonl") && copy.bytes == version.bytes,
        }
    }

    fn is_copied_too_recently(&self, name: &str) -> bool {
        self.busy_files_copied_at.get(name).is_some_and(|copied_at| copied_at.elapsed() < BUSY_FILE_INTERVAL)
    }

    fn name_in_output(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }

    /// The shards that have pieces, but no journal any more. The sink deletes a journal when it has written the shard's files.
    pub fn written_shards(&self) -> Vec<u64> {
        // Before the restore, a journal may be missing only because the work folder is new.
        if !is_restored_to(&self.work_folder) {
            return Vec::new();
        }
        self.pieces.keys().copied().filter(|shard| !journal::path_of(&self.work_folder, *shard).exists()).collect()
    }

    /// Deletes the pieces of a shard whose files are all in the output.
    pub async fn release(&mut self, remote: &Remote, shard: u64) -> anyhow::Result<()> {
        let Some(names) = self.pieces.get(&shard) else { return Ok(()) };
        for name in names {
            remote.discard(name).await?;
        }
        self.pieces.remove(&shard);
        Ok(())
    }
}

/// Whether a work folder has all outcomes of the backup. A command can end before it has taken them over.
pub fn is_restored_to(work_folder: &Path) -> bool {
    state_file(work_folder, COPIED_BYTES_FILE).exists()
}

/// Deletes the backup of a finished part. `stored` are all files of the output.
pub async fn remove(remote: &Remote, part: Part, stored: &Sizes) -> anyhow::Result<()> {
    let prefix = backup_prefix(part);
    for name in stored.keys().filter(|name| name.starts_with(&prefix)) {
        remote.discard(name).await?;
    }

    if let Some(out) = remote.folder() {
        // The error is ignored because a part without a backup has no such folder.
        let _ = fs::remove_dir_all(out.join(prefix));
    }
    Ok(())
}
