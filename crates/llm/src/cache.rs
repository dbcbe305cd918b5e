//! Keeps the servers' replies in a folder, so that the same request is never sent, and paid for, twice.
//!
//! | format | what changed |
//! | --- | --- |
//! | 1 | An entry is a [`Format1Entry`] |
//! | 2 | An entry is a [`Reply`]. Its name is the hash of the same request with another order of fields |
//! | 3 | `format.json` names the format, and a reply can have further answers |
//!
//! Entries of older formats are read where they are, so older programs can share the folder.

use std::{
    io::{Error, ErrorKind, Write},
    path::{Path, PathBuf},
};

use runtime::error::Failure;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::protocol::{Choice, Reply, Request};

/// The format that this program writes.
const FORMAT: u64 = 3;
const FORMAT_FILE: &str = "format.json";

#[derive(Serialize, Deserialize)]
struct FormatFile {
    format: u64,
}

#[derive(Deserialize)]
struct Format1Entry {
    answers: Vec<Choice>,
    prompt_tokens: u64,
    cached_tokens: u64,
    completion_tokens: u64,
}

/// A folder of replies.
///
/// An entry is named after the hash of the API and the request's whole body. The server's address is not part of it, so
/// servers with different models of the same name must not share a folder.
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
        let prepared = prepare(folder).map(|()| Self { folder: folder.to_owned() });
        prepared.map_err(|error| Failure::Usage(format!("--cache {}: {error}", folder.display())))
    }

    /// The stored reply. `None` also if the entry cannot be read.
    pub async fn get(&self, request: &Request) -> Option<Reply> {
        if let Some(reply) = read(&self.path(request.hash())).await {
            return Some(reply);
        }
        for hash in format_1_hashes(request) {
            if let Some(entry) = read(&self.path(hash)).await {
                let Format1Entry { answers, prompt_tokens, cached_tokens, completion_tokens } = entry;
                return Some(Reply { prompt_tokens, cached_tokens, completion_tokens, ..Reply::of(answers)? });
            }
        }
        None
    }

    /// Stores a reply. A failure is only logged, because the reply itself can still be used.
    pub async fn put(&self, request: &Request, reply: &Reply) {
        let (path, reply) = (self.path(request.hash()), reply.clone());
        let written = tokio::task::spawn_blocking(move || write(&path, &reply)).await;
        if let Ok(Err(error)) = written {
            tracing::warn!(folder = %self.folder.display(), %error, "cannot write an answer to the cache");
        }
    }

    fn path(&self, hash: blake3::Hash) -> PathBuf {
        entry_path(&self.folder, hash)
    }
}

/// The file for the request with this hash. Subfolders keep the number of files per folder small.
pub(crate) fn entry_path(folder: &Path, hash: blake3::Hash) -> PathBuf {
    let name = hash.to_hex();
    folder.join(&name[..2]).join(format!("{name}.json"))
}

/// Checks the format of the folder before anything is written to it.
fn prepare(folder: &Path) -> std::io::Result<()> {
    let path = folder.join(FORMAT_FILE);
    let FormatFile { format } = match std::fs::read(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => FormatFile { format: 2 },
        text => serde_json::from_slice(&text?)
            .map_err(|error| Error::other(format!("{FORMAT_FILE} does not name a format: {error}")))?,
    };
    match format {
        ..FORMAT => {
            // The file must not be empty after a power cut.
            let mut file = shared_file_in(folder)?;
            file.write_all(&serde_json::to_vec(&FormatFile { format: FORMAT })?)?;
            file.as_file().sync_all()?;
            file.persist(path)?;
            Ok(())
        }
        // A temporary file shows whether the folder is writable.
        FORMAT => tempfile::NamedTempFile::new_in(folder).map(drop),
        _ => Err(Error::other(format!(
            "the cache has format {format} and this version reads only formats up to {FORMAT}, so upgrade case2code \
             or choose another folder"
        ))),
    }
}

/// The names that the entry of a request can have in format 1. There, the fields of `--extra-body` came after our own
/// and before the prompt. `stop` can be of either kind.
fn format_1_hashes(request: &Request) -> Vec<blake3::Hash> {
    const OWN: [&str; 8] = ["model", "temperature", "top_p", "max_tokens", "seed", "n", "stop", "response_format"];
    let hash = |is_stop_extra: bool| {
        let mut fields: Vec<_> = request.body.clone().into_iter().collect();
        fields.sort_by_key(|(name, _)| match name.as_str() {
            "messages" | "prompt" => usize::MAX,
            "stop" if is_stop_extra => OWN.len(),
            name => OWN.iter().position(|own| *own == name).unwrap_or(OWN.len()),
        });
        Request { body: fields.into_iter().collect(), ..*request }.hash_in_format(1)
    };
    if request.body.contains_key("stop") { vec![hash(false), hash(true)] } else { vec![hash(false)] }
}

pub(crate) async fn read<T: DeserializeOwned>(path: &Path) -> Option<T> {
    let entry = match tokio::fs::read(path).await {
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        text => text.and_then(|text| Ok(serde_json::from_slice(&text)?)),
    };
    entry
        .inspect_err(|error: &Error| {
            tracing::warn!(entry = %path.display(), %error, "cannot read a cached answer; asking the model again");
        })
        .ok()
}

/// A temporary file with the permissions that the umask allows, so that other users of the cache can read it.
pub(crate) fn shared_file_in(folder: &Path) -> std::io::Result<tempfile::NamedTempFile> {
    std::fs::create_dir_all(folder)?;
    tempfile::Builder::new().make_in(folder, |path| std::fs::File::create_new(path))
}

pub(crate) fn write(path: &Path, entry: &impl Serialize) -> std::io::Result<()> {
    let mut file = shared_file_in(path.parent().unwrap_or(path))?;
    file.write_all(&serde_json::to_vec(entry)?)?;
    file.persist(path)?;
    Ok(())
}

/// The files in those entries of a folder whose names begin with `prefix`.
pub(crate) fn files_below(folder: &Path, prefix: &str) -> std::io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    if !folder.exists() {
        return Ok(files);
    }
    for entry in std::fs::read_dir(folder)? {
        let entry = entry?;
        if !entry.file_name().to_string_lossy().starts_with(prefix) {
            continue;
        }
        if entry.file_type()?.is_dir() {
            files.extend(files_below(&entry.path(), "")?);
        } else {
            files.push(entry.path());
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_have_the_permissions_of_other_files() -> std::io::Result<()> {
        let folder = tempfile::tempdir()?;
        let [entry, other] = ["ab/entry.json", "other"].map(|name| folder.path().join(name));
        write(&entry, &Reply::default())?;
        std::fs::write(&other, "")?;
        assert_eq!(entry.metadata()?.permissions(), other.metadata()?.permissions());
        Ok(())
    }
}
