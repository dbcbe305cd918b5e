//! Keeps the servers' replies in a folder, so that the same request is never sent, and paid for, twice.
//!
//! | format | what changed |
//! | --- | --- |
//! | 1 | An entry is a list of answers with their token counts. The module `compat` reads it |
//! | 2 | An entry is a [`Reply`]. Its name is the hash of the same request with another order of fields |
//! | 3 | `format.json` names the format, and a reply can have further answers |
//!
//! Entries of older formats are not converted on disk, so older programs can share the folder.

use std::{
    cmp::Ordering,
    io::{self, ErrorKind, Write as _},
    path::{Path, PathBuf},
};

use runtime::{error::Failure, new_file::NewFile};
use serde::{Deserialize, Serialize};

use crate::{
    compat, entry_files,
    protocol::{Reply, Request},
};

/// The format that this program writes.
const FORMAT: u64 = 3;
const FORMAT_FILE: &str = "format.json";
/// A folder without `format.json` counts as having this format.
const LAST_FORMAT_WITHOUT_FILE: u64 = 2;

#[derive(Serialize, Deserialize)]
struct FormatFile {
    format: u64,
}

/// A folder of replies.
///
/// An entry is named after the hash of the API and the request's whole body. The server's address is not part of the
/// hash. So two servers must not share a folder if they serve different models under the same name.
///
/// Several processes can share a folder, because an entry appears only when it is complete.
#[derive(Debug)]
pub(crate) struct Cache {
    folder: PathBuf,
}

impl Cache {
    /// Opens the folder, or creates it.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the folder cannot be created or written to, or has a newer format.
    pub fn open(folder: &Path) -> Result<Self, Failure> {
        prepare(folder).map_err(|error| Failure::Usage(format!("--cache {}: {error}", folder.display())))?;
        Ok(Self { folder: folder.to_owned() })
    }

    /// Returns the stored reply, or `None` if its entry is missing or cannot be read.
    pub async fn get(&self, request: &Request) -> Option<Reply> {
        if let Some(reply) = entry_files::read(&self.path_of(request)).await {
            return Some(reply);
        }
        compat::read_format_1_entry(&self.folder, request).await
    }

    /// Stores a reply. A failure is only logged, because the reply itself can still be used.
    pub async fn put(&self, request: &Request, reply: &Reply) {
        let path = self.path_of(request);
        let reply = reply.clone();
        let Ok(written) = tokio::task::spawn_blocking(move || entry_files::write(&path, &reply)).await else { return };

        if let Err(error) = written {
            tracing::warn!(folder = %self.folder.display(), %error, "cannot write an answer to the cache");
        }
    }

    fn path_of(&self, request: &Request) -> PathBuf {
        entry_files::path(&self.folder, request.hash())
    }
}

/// Makes sure that this program can write to the folder. It checks the format before it writes anything.
fn prepare(folder: &Path) -> io::Result<()> {
    let format = read_format(folder)?;
    match format.cmp(&FORMAT) {
        Ordering::Less => write_format(folder),
        // Creating a temporary file shows whether the folder is writable.
        Ordering::Equal => NewFile::in_folder(folder).map(drop),
        Ordering::Greater => Err(io::Error::other(format!(
            "the cache has format {format} and this version reads only formats up to {FORMAT}, so upgrade case2code \
             or choose another folder"
        ))),
    }
}

fn read_format(folder: &Path) -> io::Result<u64> {
    let text = match std::fs::read(folder.join(FORMAT_FILE)) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(LAST_FORMAT_WITHOUT_FILE),
        Err(error) => return Err(error),
    };

    let FormatFile { format } = serde_json::from_slice(&text)
        .map_err(|error| io::Error::other(format!("{FORMAT_FILE} does not name a format: {error}")))?;
    Ok(format)
}

/// Writes `format.json` and syncs it to disk, because the file must not be empty after a power cut.
fn write_format(folder: &Path) -> io::Result<()> {
    let mut file = NewFile::in_folder(folder)?;
    file.write_all(&serde_json::to_vec(&FormatFile { format: FORMAT })?)?;
    file.sync_content()?;
    file.commit_without_sync(&folder.join(FORMAT_FILE))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_have_the_permissions_of_other_files() -> io::Result<()> {
        let folder = tempfile::tempdir()?;
        let [entry, other] = ["ab/entry.json", "other"].map(|name| folder.path().join(name));
        entry_files::write(&entry, &Reply::default())?;
        std::fs::write(&other, "")?;
        assert_eq!(entry.metadata()?.permissions(), other.metadata()?.permissions());
        Ok(())
    }
}
