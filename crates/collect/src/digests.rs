//! Identifies files by their bytes, whatever their time or folder.

use std::{fs::File, io, os::unix::fs::FileExt as _};

use runtime::{error::Failure, parallel};
use serde::{Deserialize, Serialize};

use super::{Input, Inputs};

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

/// The digests of a list of files.
#[derive(Clone, Debug, Default)]
pub struct Digests {
    inputs: Inputs,
    hashes: Vec<[u8; 8]>,
}

impl Digests {
    /// # Errors
    /// A file cannot be read.
    pub(super) fn of(inputs: &Inputs, threads: usize) -> Result<Self, Failure> {
        let (mut files, mut hashes) = (inputs.iter(), Vec::with_capacity(inputs.len()));
        let next_job = || Some(Vec::from_iter(files.by_ref().take(FILES_PER_JOB))).filter(|job| !job.is_empty());
        let of_files = |files: Vec<Input>| files.iter().map(|file| hash_of(file, inputs)).collect();
        let take = |more: Result<Vec<_>, Failure>| more.map(|more| hashes.extend(more));
        parallel::for_each_in_order_on(Some(threads), next_job, of_files, take)?;
        Ok(Self { inputs: inputs.clone(), hashes })
    }

    /// In the order of the files.
    pub fn iter(&self) -> impl Iterator<Item = FileDigest> {
        self.inputs.iter().zip(&self.hashes).map(|(input, hash)| FileDigest {
            bytes: input.size_bytes(),
            hash: format!("{:016x}", u64::from_be_bytes(*hash)),
            sampled_at: input.version.filter(|_| is_sampled(&input, &self.inputs)).map(|version| version.modified.0),
            name: input.name,
        })
    }
}

fn is_sampled(input: &Input, all: &Inputs) -> bool {
    all.bytes() > MAX_WHOLE_INPUT_BYTES && input.size_bytes() > SAMPLED_BLOCKS * BLOCK_BYTES as u64
}

fn hash_of(input: &Input, all: &Inputs) -> Result<[u8; 8], Failure> {
    let mut hasher = blake3::Hasher::new();
    let read = match &input.object {
        Some(object) => hasher.update_reader(object.version.as_bytes()).map(drop),
        // It is a broken link, or stdin.
        None if input.version.is_none() => Ok(()),
        None if is_sampled(input, all) => add_blocks(input, &mut hasher),
        None => input.open().and_then(|file| hasher.update_reader(file).map(drop)),
    };
    // The reader rejects a file that it may not read.
    if let Some(error) = read.err().filter(|error| error.kind() != io::ErrorKind::PermissionDenied) {
        return Err(input.unavailable(&error));
    }
    // A later commit is as true of unchanged files, so only the licence counts.
    let license = input.origin.as_ref().and_then(|origin| origin.license.as_deref());
    let hash = hasher.update(license.unwrap_or_default().as_bytes()).finalize();
    Ok(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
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
