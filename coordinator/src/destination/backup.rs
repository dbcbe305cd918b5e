//! Copies what is paid for from the state to the output, so that a lost work folder costs next to nothing.
//!
//! The new lines of a journal become a small *piece*. Pieces go once their shard is in the output. Batches are copied whenever
//! they change, and the usage and the cursor twice a minute. All of it is in `parts/K.backup/`, which goes when the part is finished.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::{self, BufRead as _, BufReader, ErrorKind, Seek as _, SeekFrom},
    path::{Path, PathBuf},
    time::{Duration, Instant, SystemTime},
};

use runtime::{failpoint, output_folder::state_file, saved_state};

use super::{names::backup_prefix, remote::Remote, uploads::Sizes};
use crate::{
    part::Part,
    progress::usage,
    sink::{
        journal::{self, ShardJournal},
        shards::WORDING_FILE,
    },
};

/// The state file that says how many bytes of each journal are in pieces. Until it exists, the pieces may have more.
const COPIED: &str = "copied-journals.json";
/// Marks a work folder that has received all state files of the backup. If one is missing after that, the run has
/// deleted it, and it is not restored.
const FILES_RESTORED: &str = "files-restored";
/// The state file of the cursor of `run --fleet`.
pub const CURSOR_FILE: &str = "published.json";
const PIECE_PREFIX: &str = "journal-";
const MAX_PIECE_BYTES: usize = 32 << 20;

/// The time between two backups. For pieces, it grows with their number, so that a slow shard does not make thousands.
const MIN_INTERVAL: Duration = Duration::from_secs(5);
const INTERVAL_PER_PIECE: Duration = Duration::from_secs(1);
const MAX_INTERVAL: Duration = Duration::from_secs(120);

/// These files change all the time, and a bucket may keep every version. So they wait this long between two copies.
const BUSY_FILES: [&str; 2] = [usage::FILE, CURSOR_FILE];
const BUSY_FILE_INTERVAL: Duration = Duration::from_secs(24);

/// The size of a copied file, and when it was changed if this process has copied it.
type Stamp = (u64, Option<SystemTime>);

/// What the output has of the state of one part.
pub struct Backup {
    folder: PathBuf,
    prefix: String,
    /// By their names in the state.
    files: BTreeMap<String, Stamp>,
    /// Their names in the output, by their shards in the part.
    pieces: BTreeMap<u64, BTreeSet<String>>,
    /// When this process has last copied each of the [`BUSY_FILES`].
    busy_files_copied_at: BTreeMap<String, Instant>,
    files_copied_at: Instant,
    journals_copied_at: Instant,
}

impl Backup {
    /// It knows nothing of the output until [`Self::take_over`].
    pub fn new(folder: &Path, part: Part) -> Self {
        Self {
            folder: folder.to_owned(),
            prefix: backup_prefix(part),
            files: BTreeMap::new(),
            pieces: BTreeMap::new(),
            busy_files_copied_at: BTreeMap::new(),
            files_copied_at: Instant::now(),
            journals_copied_at: Instant::now(),
        }
    }

    /// Lists the backup, and gives a new work folder those files that it lacks. The output must be claimed, because until
    /// then an earlier process may still be writing.
    pub async fn take_over(&mut self, remote: &Remote) -> anyhow::Result<()> {
        let mark = state_file(&self.folder, FILES_RESTORED);
        let is_restored = mark.exists();
        failpoint::pass("backup.before_restore");
        for (name, bytes) in remote.sizes().await? {
            let Some(own_name) = name.strip_prefix(&self.prefix) else { continue };
            if let Some(shard) = shard_of_piece(own_name) {
                self.pieces.entry(shard).or_default().insert(name);
                continue;
            }
            let path = state_file(&self.folder, own_name);
            if !is_restored && !path.exists() {
                remote.download(&name, &path).await?;
            }
            self.files.insert(own_name.to_owned(), (bytes, None));
        }
        if is_restored { Ok(()) } else { saved_state::replace(&mark, b"") }
    }

    /// Copies what has changed, unless the last time was too recent. `may_write` must succeed before anything is written.
    pub async fn update(
        &mut self,
        remote: &Remote,
        is_last: bool,
        may_write: impl AsyncFn() -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        if !is_last && self.files_copied_at.elapsed() < MIN_INTERVAL {
            return Ok(());
        }
        // Files that have not arrived yet would count as deleted.
        if !state_file(&self.folder, FILES_RESTORED).exists() {
            return Ok(());
        }
        may_write().await?;
        let pieces = self.pieces.values().map(BTreeSet::len).sum::<usize>();
        let interval = INTERVAL_PER_PIECE.saturating_mul(pieces as u32).min(MAX_INTERVAL);
        let mut of_journals = Ok(());
        if is_last || self.journals_copied_at.elapsed() >= interval {
            of_journals = self.copy_journals(remote).await.inspect(|()| self.journals_copied_at = Instant::now());
        }
        if is_last {
            self.busy_files_copied_at.clear();
        }
        self.copy_files(remote).await?;
        self.files_copied_at = Instant::now();
        of_journals
    }

    async fn copy_journals(&mut self, remote: &Remote) -> anyhow::Result<()> {
        let path = state_file(&self.folder, COPIED);
        let Some(mut copied) = saved_state::read_json::<BTreeMap<u64, u64>>(&path)? else { return Ok(()) };
        let shards = ShardJournal::shards_in(&self.folder)?;
        copied.retain(|shard, _| shards.binary_search(shard).is_ok());
        for shard in shards {
            let mut start = copied.get(&shard).copied().unwrap_or(0);
            while let Some(lines) = lines_after(&journal::path_of(&self.folder, shard), start)? {
                let name =
                    format!("{}{PIECE_PREFIX}{shard:05}-{:.16}.jsonl.zst", self.prefix, blake3::hash(&lines).to_hex());
                start += lines.len() as u64;
                let is_all = lines.len() < MAX_PIECE_BYTES;
                let piece = tokio::task::spawn_blocking(move || zstd::bulk::compress(&lines, 1)).await??;
                self.pieces.entry(shard).or_default().insert(name.clone());
                remote.put_bytes(&name, piece).await?;
                failpoint::pass("backup.piece_written");
                copied.insert(shard, start);
                saved_state::replace(&path, &serde_json::to_vec(&copied)?)?;
                if is_all {
                    break;
                }
            }
        }
        Ok(())
    }

    async fn copy_files(&mut self, remote: &Remote) -> anyhow::Result<()> {
        let mut names = llm::salvage::batch_files(&state_file(&self.folder, ""))?;
        names.extend([usage::FILE, usage::LIMIT_FILE, usage::PRICE_FILE, CURSOR_FILE, WORDING_FILE].map(str::to_owned));
        let mut gone: BTreeSet<String> = self.files.keys().cloned().collect();
        for name in names {
            let Some(file) = open_if_there(&state_file(&self.folder, &name))? else { continue };
            gone.remove(&name);
            let metadata = file.metadata()?;
            let stamp = (metadata.len(), Some(metadata.modified()?));
            // The large files are written only once.
            let is_from_earlier = name.ends_with(".jsonl") && self.files.get(&name) == Some(&(stamp.0, None));
            let may_wait = self.busy_files_copied_at.get(&name).is_some_and(|at| at.elapsed() < BUSY_FILE_INTERVAL);
            if !is_from_earlier && !may_wait && self.files.get(&name) != Some(&stamp) {
                remote.upload_file(file.into(), &self.folder, &format!("{}{name}", self.prefix)).await?;
                if BUSY_FILES.contains(&name.as_str()) {
                    self.busy_files_copied_at.insert(name.clone(), Instant::now());
                }
                self.files.insert(name, stamp);
            }
        }
        for name in gone {
            remote.discard(&format!("{}{name}", self.prefix)).await?;
            self.files.remove(&name);
        }
        Ok(())
    }

    /// The shards that have pieces, but no journal any more. So their files are written.
    pub fn written_shards(&self) -> Vec<u64> {
        let is_restored = is_restored_to(&self.folder);
        self.pieces.keys().copied().filter(|it| is_restored && !journal::path_of(&self.folder, *it).exists()).collect()
    }

    /// Deletes the pieces of a shard whose files are all in the output.
    pub async fn release(&mut self, remote: &Remote, shard: u64) -> anyhow::Result<()> {
        for name in self.pieces.get(&shard).into_iter().flatten() {
            remote.discard(name).await?;
        }
        self.pieces.remove(&shard);
        Ok(())
    }

    /// The pieces that the journals may lack, with their shards. Call [`Self::note_restored`] once they have them.
    pub fn pieces_to_restore(&self) -> Vec<(u64, String)> {
        let pieces = self.pieces.iter().filter(|_| !is_restored_to(&self.folder));
        pieces.flat_map(|(shard, names)| names.iter().map(|name| (*shard, name.clone()))).collect()
    }

    /// The journals are copied only from now on, and in full. So nothing depends on the pieces of another work folder being
    /// like them.
    pub fn note_restored(&self) -> anyhow::Result<()> {
        let path = state_file(&self.folder, COPIED);
        if path.exists() { Ok(()) } else { saved_state::replace(&path, b"{}") }
    }
}

/// Whether a work folder has all outcomes of the backup. A command can end before it has taken them over.
pub fn is_restored_to(folder: &Path) -> bool {
    state_file(folder, COPIED).exists()
}

/// Deletes the backup of a finished part. `stored` are all files of the output.
pub async fn remove(remote: &Remote, part: Part, stored: &Sizes) -> anyhow::Result<()> {
    let prefix = backup_prefix(part);
    for name in stored.keys().filter(|name| name.starts_with(&prefix)) {
        remote.discard(name).await?;
    }
    if let Some(out) = remote.folder() {
        let _ = fs::remove_dir_all(out.join(prefix)); // a part without a backup has no such folder
    }
    Ok(())
}

/// Makes journals in the state of `folder` from the pieces in the output folder `out`, for the shards that are wanted.
pub fn unpack_pieces(out: &Path, part: Part, folder: &Path, is_wanted: impl Fn(u64) -> bool) -> io::Result<()> {
    fs::create_dir_all(state_file(folder, ""))?;
    for entry in fs::read_dir(out.join(backup_prefix(part))).into_iter().flatten() {
        let entry = entry?;
        let Some(shard) = shard_of_piece(&entry.file_name().to_string_lossy()) else { continue };
        // A piece may be on its way, or may have been deleted or emptied.
        let is_complete = entry.path().extension().is_some_and(|extension| extension == "zst");
        if let Some(piece) = open_if_there(&entry.path())?.filter(|_| is_complete && is_wanted(shard))
            && piece.metadata()?.len() > 0
        {
            let journal = File::options().append(true).create(true).open(journal::path_of(folder, shard))?;
            zstd::stream::copy_decode(piece, journal)?;
        }
    }
    Ok(())
}

/// `name` is without the folder.
fn shard_of_piece(name: &str) -> Option<u64> {
    name.strip_prefix(PIECE_PREFIX)?.split('-').next()?.parse().ok()
}

fn open_if_there(path: &Path) -> io::Result<Option<File>> {
    match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        file => file.map(Some),
    }
}

/// The complete lines of a journal from a position on, up to the size of a piece. `None` if there are none.
fn lines_after(journal: &Path, start: u64) -> io::Result<Option<Vec<u8>>> {
    let Some(mut file) = open_if_there(journal)? else { return Ok(None) };
    file.seek(SeekFrom::Start(start))?;
    let (mut file, mut lines) = (BufReader::new(file), Vec::new());
    while lines.len() < MAX_PIECE_BYTES && file.read_until(b'\n', &mut lines)? > 0 {}
    lines.truncate(lines.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1));
    Ok(Some(lines).filter(|lines| !lines.is_empty()))
}
