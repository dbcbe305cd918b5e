//! Reads and writes folders that have one JSON file, an *entry*, for each request. The cache and the answers of batches
//! are such folders.

use std::{
    fs,
    io::{self, ErrorKind, Write as _},
    path::{Path, PathBuf},
};

use runtime::new_file::NewFile;
use serde::{Serialize, de::DeserializeOwned};

/// The file for the request with this hash. Subfolders keep the number of files per folder small.
pub(crate) fn path(folder: &Path, hash: blake3::Hash) -> PathBuf {
    let name = hash.to_hex();
    folder.join(&name[..2]).join(format!("{name}.json"))
}

/// Reads an entry. Returns `None` if it is missing, and also, after a warning, if it cannot be read.
pub(crate) async fn read<T: DeserializeOwned>(path: &Path) -> Option<T> {
    let parsed = match tokio::fs::read(path).await {
        Ok(text) => serde_json::from_slice(&text).map_err(io::Error::from),
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        Err(error) => Err(error),
    };

    if let Err(error) = &parsed {
        tracing::warn!(entry = %path.display(), %error, "cannot read a cached answer; asking the model again");
    }
    parsed.ok()
}

/// Writes an entry, without waiting for the disk. Other processes see it only when it is complete.
pub(crate) fn write(path: &Path, entry: &impl Serialize) -> io::Result<()> {
    let mut file = NewFile::in_folder(path.parent().unwrap_or(path))?;
    file.write_all(&serde_json::to_vec(entry)?)?;
    file.commit_without_sync(path)
}

/// Lists the files in `folder` whose names begin with `prefix`, and all files below subfolders with such names.
pub(crate) fn files_below(folder: &Path, prefix: &str) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    if !folder.exists() {
        return Ok(files);
    }

    for child in fs::read_dir(folder)? {
        let child = child?;
        if !child.file_name().to_string_lossy().starts_with(prefix) {
            continue;
        }

        if child.file_type()?.is_dir() {
            files.extend(files_below(&child.path(), "")?);
        } else {
            files.push(child.path());
        }
    }
    Ok(files)
}
