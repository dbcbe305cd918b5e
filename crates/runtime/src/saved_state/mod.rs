//! What a stopped process needs to continue: files that survive a crash, and the settings it was started with.
//!
//! - This file replaces and reads whole files, and locks their folder
//! - `journal`: a file to which lines are appended
//! - `conflicts`: refuses to continue work with other settings

mod conflicts;
mod journal;

use std::{
    fmt::Display,
    fs::{self, TryLockError},
    io::{self, ErrorKind, Write},
    path::Path,
};

use anyhow::Context;
use serde::de::DeserializeOwned;

pub use self::{
    conflicts::{advice_to_start_anew, differences, ensure_same_identity, with_advice},
    journal::Journal,
};
use crate::{
    error::Failure,
    folder_guard::exit_if_lost,
    lock_file::{LockFile, means_no_locks},
    new_file::NewFile,
};

/// Replaces a file in one step. After a crash it has either the old content or the new one.
pub fn replace(path: &Path, content: &[u8]) -> anyhow::Result<()> {
    replace_with(path, |file| file.write_all(content))
}

/// Like [`replace`], for content that is too large for the memory. `fill` writes the content.
pub fn replace_with(path: &Path, fill: impl FnOnce(&mut NewFile) -> io::Result<()>) -> anyhow::Result<()> {
    let write = || -> io::Result<()> {
        exit_if_lost(path);
        let mut file = NewFile::beside(path)?;
        fill(&mut file)?;
        file.commit(path)
    };
    write().with_context(|| format!("writing {}", path.display()))
}

/// Reads a JSON file. Returns `None` if it does not exist.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> anyhow::Result<Option<T>> {
    let content = match fs::read(path) {
        Ok(text) => serde_json::from_slice(&text).map(Some).map_err(anyhow::Error::from),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(anyhow::Error::from(error)),
    };
    content.with_context(|| format!("reading {}", path.display()))
}

/// Creates a folder and locks it, so that no other process uses it until the result is dropped. `location` is for error
/// messages.
pub fn lock_folder(folder: &Path, location: impl Display) -> Result<LockFile, Failure> {
    let usage_error = |message: &dyn Display| Failure::Usage(format!("{location}: {message}"));
    fs::create_dir_all(folder).map_err(|error| usage_error(&error))?;

    LockFile::take(&folder.join("lock")).map_err(|error| match error {
        TryLockError::WouldBlock => usage_error(&"another process uses this folder"),
        TryLockError::Error(error) if means_no_locks(&error) => usage_error(&format!(
            "this file system has no locks ({error}); choose another folder, or ask the administrator to mount Lustre with \
             `flock`, and NFS in version 4 or with its lock service"
        )),
        TryLockError::Error(error) => usage_error(&error),
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_bare_file_name_has_a_folder() {
        assert!(crate::new_file::sync_folder_of(std::path::Path::new("state.json")).is_ok());
    }
}
