//! Identifies files by their bytes, whatever their time or folder.

use std::{fs::File, io, os::unix::fs::FileExt as _};

use runtime::{error::Failure, parallel};
use serde::{Deserialize, Serialize};

use super::Input;

/// Each part of a run reads this much at its start. In a larger input, large files are only sampled.
const MAX_WHOLE_INPUT_BYTES: u64 = 4 << 30;
const SAMPLED_BLOCKS: u64 = 64;
const BLOCK_BYTES: usize = 64 << 10;
/// A thread takes so many files at once.
const FILES_PER_JOB: usize = 64;

/// What a run remembers of an input file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileDigest {
    /// Its name in ids.
    pub name: String,
    /// Its size.
    pub bytes: u64,
    /// A hash of its bytes or its ETag, and of the licence that its folders give it.
    pub hash: String,
    /// If only blocks of it were read: its modification time, in seconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sampled_at: Option<i64>,
}

/// # Errors
/// A file cannot be read.
pub fn digests_of(inputs: &[Input], threads: usize) -> Result<Vec<FileDigest>, Failure> {
    let is_large = inputs.iter().map(Input::size_bytes).sum::<u64>() > MAX_WHOLE_INPUT_BYTES;
    let of_files = |files: &[Input]| Vec::from_iter(files.iter().map(|file| digest_of(file, is_large)));
    parallel::map(threads, inputs.chunks(FILES_PER_JOB), of_files).into_iter().flatten().collect()
}

fn digest_of(input: &Input, is_in_large_input: bool) -> Result<FileDigest, Failure> {
    let bytes = input.size_bytes();
    let sampled = input.version.filter(|_| is_in_large_input && bytes > SAMPLED_BLOCKS * BLOCK_BYTES as u64);
    let mut hasher = blake3::Hasher::new();
    let read = match &input.object {
        Some(object) => hasher.update_reader(object.version.as_bytes()).map(drop),
        // It is a broken link, or stdin.
        None if input.version.is_none() => Ok(()),
        None if sampled.is_some() => add_blocks(input, &mut hasher),
        None => input.open().and_then(|file| hasher.update_reader(file).map(drop)),
    };
    // The reader rejects a file that it may not read.
    if let Some(error) = read.err().filter(|error| error.kind() != io::ErrorKind::PermissionDenied) {
        return Err(input.unavailable(&error));
    }
    // A later commit is as true of unchanged files, so only the licence counts.
    let license = input.origin.as_ref().and_then(|origin| origin.license.as_deref());
    let hash = hasher.update(license.unwrap_or_default().as_bytes()).finalize().to_hex()[..16].to_owned();
    Ok(FileDigest { name: input.name.clone(), bytes, hash, sampled_at: sampled.map(|version| version.modified.0) })
}

/// The blocks are spread evenly, from the file's first byte to its last.
fn add_blocks(input: &Input, hasher: &mut blake3::Hasher) -> io::Result<()> {
    let file = File::open(&input.path)?;
    let mut block = vec![0; BLOCK_BYTES];
    for number in 0..SAMPLED_BLOCKS {
        file.read_exact_at(&mut block, (input.size_bytes() - BLOCK_BYTES as u64) * number / (SAMPLED_BLOCKS - 1))?;
        hasher.update(&block);
    }
    Ok(())
}
