//! Closes a file of a shard, and gives it its name. These are separate steps, so that all files of a shard (a batch of
//! functions whose results are written together) can be on disk before the first one appears.

use std::{
    fs,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};

use anyhow::Context;
use runtime::{
    failpoint,
    folder_guard::exit_if_lost,
    new_file::{self, NewFile},
};

/// Begins the file that will be `path`, and creates its folder if necessary.
pub(crate) fn create(path: &Path) -> anyhow::Result<NewFile> {
    exit_if_lost(path);
    fs::create_dir_all(folder_of(path)).and_then(|()| NewFile::beside(path)).with_context(|| writing(path))
}

/// The context for errors that happen while a file is written.
pub(crate) fn writing(path: &Path) -> String {
    format!("writing {}", path.display())
}

fn folder_of(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

/// A file that is completely written, but still has its temporary name.
pub struct ClosedFile {
    path: PathBuf,
    file: Option<NewFile>,
    /// The size of the file. `None` if it has no rows, in which case no file should exist under the final name.
    pub bytes: Option<u64>,
}

impl ClosedFile {
    /// Waits until the content is on disk. `file` is the result of [`create`], or `None` if there were no rows to write.
    pub(crate) fn new(path: PathBuf, mut file: Option<NewFile>) -> anyhow::Result<Self> {
        let bytes = file.as_mut().map(NewFile::sync_content).transpose().with_context(|| writing(&path))?;
        Ok(Self { path, file, bytes })
    }

    /// The path that the file has after [`Self::commit`].
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Renames the file to its final name. Without rows, deletes an older file of that name instead.
    /// In both cases, the change is on disk when the call returns.
    pub fn commit(self) -> anyhow::Result<()> {
        exit_if_lost(&self.path);
        replace_or_remove(&self.path, self.file).with_context(|| writing(&self.path))
    }
}

fn replace_or_remove(path: &Path, file: Option<NewFile>) -> io::Result<()> {
    match file {
        Some(file) => {
            failpoint::pass("part.before_rename");
            file.commit_without_sync(path)?;
            failpoint::pass("part.renamed");
        }
        None => match fs::remove_file(path) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            // Without a folder, there is nothing to sync.
            Err(_) if !folder_of(path).exists() => return Ok(()),
            _ => {}
        },
    }

    // The folder may be new, so its own name must be synced as well.
    new_file::sync_folder_of(path)?;
    new_file::sync_folder_of(folder_of(path))
}
