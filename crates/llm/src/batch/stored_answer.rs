//! Keeps the answers of batches on disk. Each answer is stored twice:
//!
//! - It has a file of its own in the subfolder `answers`, where the hash of its request finds it.
//! - It is a line in its batch's *packed* file, `NAME.answers.jsonl`. A backup copies only these files, because it
//!   cannot copy millions of small ones.

use std::{
    fs::{self, File},
    io::{BufReader, Write},
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};

use super::saved::Batch;
use crate::{entry_files, protocol::Reply};

/// The subfolder that has one file for each answer.
pub(crate) const ANSWERS_FOLDER: &str = "answers";

/// The answer to one request of a batch.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredAnswer {
    reply: Reply,
    /// A copy of the reply's field, which the JSON of a [`Reply`] leaves out.
    reasoning_tokens: u64,
}

impl StoredAnswer {
    pub fn new(reply: Reply) -> Self {
        Self { reasoning_tokens: reply.reasoning_tokens, reply }
    }

    pub fn into_reply(self) -> Reply {
        Reply { reasoning_tokens: self.reasoning_tokens, ..self.reply }
    }

    /// The file for the answer to the request with this hash.
    pub fn path(batches_folder: &Path, hash: blake3::Hash) -> PathBuf {
        entry_files::path(&batches_folder.join(ANSWERS_FOLDER), hash)
    }

    /// Appends the answer to a packed file.
    pub fn pack(&self, hash: &str, packed_file: &mut impl Write) -> anyhow::Result<()> {
        serde_json::to_writer(&mut *packed_file, &(hash, self))?;
        Ok(packed_file.write_all(b"\n")?)
    }
}

/// Rebuilds the subfolder `answers` from the packed files. It is missing after the state has come back from a backup.
pub(super) fn unpack_if_missing(batches_folder: &Path, batches: &[Batch]) -> anyhow::Result<()> {
    let answers_folder = batches_folder.join(ANSWERS_FOLDER);
    // The folder gets its real name only when it is complete.
    let temporary_folder = batches_folder.join(".unpacked");

    if !answers_folder.exists() {
        for batch in batches {
            // An unfinished batch has no packed file.
            let Ok(packed_file) = File::open(batch.answers_path()) else { continue };
            unpack(packed_file, &temporary_folder)?;
        }
    }

    if temporary_folder.exists() {
        nix::unistd::syncfs(File::open(batches_folder)?)?;
        fs::rename(temporary_folder, answers_folder)?;
    }
    Ok(())
}

fn unpack(packed_file: File, folder: &Path) -> anyhow::Result<()> {
    for line in serde_json::Deserializer::from_reader(BufReader::new(packed_file)).into_iter() {
        let (hash, answer): (String, StoredAnswer) = line?;
        entry_files::write(&entry_files::path(folder, hash.parse()?), &answer)?;
    }
    Ok(())
}
