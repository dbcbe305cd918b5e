//! Writes a file that appears under its name only when it is complete. Closing the file and giving it its name are
//! separate steps, so that all files of a shard (a batch of functions whose results are written together) can be on
//! disk before the first one appears.

use std::{
    fs::{self, File},
    io::{self, BufWriter, ErrorKind},
    path::{Path, PathBuf},
};

use anyhow::Context;
use runtime::{failpoint, folder_guard::exit_if_lost};
use tempfile::TempPath;

/// A file that appears under its name only when it is complete.
///
/// Until then it has a temporary name. This name starts with a dot, so that the pattern `data/*` does not match it. It
/// is always the same, so that a new process overwrites what a killed one has left.
pub(crate) struct AtomicFile {
    folder: PathBuf,
    path: PathBuf,
    /// Dropping this deletes the temporary file.
    temporary: TempPath,
}

impl AtomicFile {
    pub fn new(folder: &Path, name: &str) -> io::Result<Self> {
        let temporary = TempPath::try_from_path(folder.join(format!(".{name}.tmp")))?;
        Ok(Self { folder: folder.to_owned(), path: folder.join(name), temporary })
    }

    /// The context for errors that happen while the file is written.
    pub fn error_context(&self) -> String {
        format!("writing {}", self.path.display())
    }

    /// Creates the temporary file, and its folder if necessary.
    pub fn create(&self) -> anyhow::Result<BufWriter<File>> {
        exit_if_lost(&self.path);
        let file = fs::create_dir_all(&self.folder).and_then(|()| File::create(&self.temporary));
        file.map(BufWriter::new).with_context(|| self.error_context())
    }

    /// Waits until the temporary file is on disk. `file` is the result of [`Self::create`], or `None` if there were no
    /// rows to write.
    pub fn close(self, file: Option<BufWriter<File>>) -> anyhow::Result<ClosedFile> {
        let Some(file) = file else { return Ok(ClosedFile { file: self, bytes: None }) };

        let bytes = sync_and_measure(file).with_context(|| self.error_context())?;
        Ok(ClosedFile { file: self, bytes: Some(bytes) })
    }
}

/// A complete file that has not got its name yet.
pub struct ClosedFile {
    file: AtomicFile,
    /// The size of the file. `None` if it has no rows, in which case no file should exist under the final name.
    pub bytes: Option<u64>,
}

impl ClosedFile {
    /// The path that the file has after [`Self::commit`].
    pub fn path(&self) -> &Path {
        &self.file.path
    }

    /// Renames the file to its final name. Without rows, deletes an older file of that name instead.
    /// In both cases, the change is on disk when the call returns.
    pub fn commit(self) -> anyhow::Result<()> {
        let context = self.file.error_context();
        let AtomicFile { folder, path, temporary } = self.file;
        exit_if_lost(&path);

        if self.bytes.is_some() {
            failpoint::pass("part.before_rename");
            temporary.persist(&path).with_context(|| context)?;
            failpoint::pass("part.renamed");
        } else {
            match fs::remove_file(&path) {
                Ok(()) => {}
                Err(error) if error.kind() != ErrorKind::NotFound => return Err(error).with_context(|| context),
                // Without a folder, there is nothing to sync.
                Err(_) if !folder.exists() => return Ok(()),
                // There was no older file to delete.
                Err(_) => {}
            }
        }

        // The folder may be new, so its parent must be synced as well.
        sync_folder(&folder)?;
        folder.parent().map_or(Ok(()), sync_folder)
    }
}

/// Waits until the file is on disk, and returns its size in bytes.
fn sync_and_measure(file: BufWriter<File>) -> io::Result<u64> {
    let file = file.into_inner().map_err(io::IntoInnerError::into_error)?;
    file.sync_all()?;
    Ok(file.metadata()?.len())
}

fn sync_folder(folder: &Path) -> anyhow::Result<()> {
    let synced = File::open(folder).and_then(|folder| folder.sync_all());
    synced.with_context(|| format!("writing {}", folder.display()))
}
