//! Identifies files by a hash of their bytes, so that they are recognised after they were touched or moved.

use std::{fs::File, io, os::unix::fs::FileExt as _};

use runtime::{error::Failure, parallel};
use serde::{Deserialize, Serialize};

use crate::{Input, Inputs};

/// If all input files together have at most this size, each is hashed whole. Otherwise the large files are sampled:
/// only some blocks of them are read. The limit is needed because every process of a run with `--parts` hashes the
/// input when it starts.
const MAX_WHOLE_INPUT_BYTES: u64 = 4 << 30;

/// How many blocks of a sampled file are read.
const SAMPLED_BLOCKS: u64 = 64;
const BLOCK_BYTES: usize = 64 << 10;

/// A thread takes this many files at once.
const FILES_PER_JOB: usize = 64;

/// The start of a file's BLAKE3 hash.
type ShortHash = [u8; 8];

/// What a run remembers of an input file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileDigest {
    /// The name that the file has in ids.
    pub name: String,
    /// Its size.
    pub bytes: u64,
    /// A hash of its bytes or its ETag, and of the licence that its folders give it.
    pub hash: String,
    /// Its modification time, in seconds since 1970. It is stored only if the hash does not cover the whole file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sampled_at: Option<i64>,
}

/// The digests of a list of files.
#[derive(Clone, Debug, Default)]
pub struct Digests {
    inputs: Inputs,
    /// One hash for each input.
    hashes: Vec<ShortHash>,
}

impl Digests {
    /// Hashes all inputs.
    ///
    /// # Errors
    /// A file cannot be read.
    pub(crate) fn of(inputs: &Inputs, threads: usize) -> Result<Self, Failure> {
        let mut files = inputs.iter();
        let mut hashes = Vec::with_capacity(inputs.len());

        let next_job = || {
            let job = Vec::from_iter(files.by_ref().take(FILES_PER_JOB));
            if job.is_empty() { None } else { Some(job) }
        };
        let hash_job = |job: Vec<Input>| job.iter().map(|file| hash_of(file, inputs)).collect();
        let keep_hashes = |job_hashes: Result<Vec<ShortHash>, Failure>| {
            hashes.extend(job_hashes?);
            Ok::<(), Failure>(())
        };
        parallel::for_each_in_order_on(Some(threads), next_job, hash_job, keep_hashes)?;

        Ok(Self { inputs: inputs.clone(), hashes })
    }

    /// Returns the digests in the order of the files.
    pub fn iter(&self) -> impl Iterator<Item = FileDigest> {
        self.inputs.iter().zip(&self.hashes).map(|(input, hash)| {
            let modified_s = input.version.map(|version| version.modified_s);
            FileDigest {
                bytes: input.size_bytes(),
                hash: format!("{:016x}", u64::from_be_bytes(*hash)),
                sampled_at: if is_sampled(&input, &self.inputs) { modified_s } else { None },
                name: input.name,
            }
        })
    }
}

fn is_sampled(input: &Input, all_inputs: &Inputs) -> bool {
    all_inputs.bytes() > MAX_WHOLE_INPUT_BYTES && input.size_bytes() > SAMPLED_BLOCKS * BLOCK_BYTES as u64
}

fn hash_of(input: &Input, all_inputs: &Inputs) -> Result<ShortHash, Failure> {
    let mut hasher = blake3::Hasher::new();

    // Missing permission does not end the run, because the reader rejects such a file later.
    if let Err(error) = hash_content(input, all_inputs, &mut hasher)
        && error.kind() != io::ErrorKind::PermissionDenied
    {
        return Err(input.unavailable(&error));
    }

    // Of a file's origin, only the licence is hashed. The commit is left out, because the file may be unchanged in a
    // later commit.
    let license = input.origin.as_ref().and_then(|origin| origin.license.as_deref());
    hasher.update(license.unwrap_or_default().as_bytes());

    Ok(*hasher.finalize().as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

fn hash_content(input: &Input, all_inputs: &Inputs, hasher: &mut blake3::Hasher) -> io::Result<()> {
    if let Some(object) = &input.object {
        hasher.update(object.version.as_bytes());
        return Ok(());
    }

    // A broken link and stdin have no version, and nothing to hash.
    if input.version.is_none() {
        return Ok(());
    }

    if is_sampled(input, all_inputs) {
        return hash_blocks(input, hasher);
    }
    hasher.update_reader(input.open()?)?;
    Ok(())
}

/// Hashes blocks that are spread evenly from the file's first byte to its last.
fn hash_blocks(input: &Input, hasher: &mut blake3::Hasher) -> io::Result<()> {
    let file = File::open(&input.path)?;
    let last_offset = input.size_bytes() - BLOCK_BYTES as u64;

    let mut block = vec![0; BLOCK_BYTES];
    for number in 0..SAMPLED_BLOCKS {
        file.read_exact_at(&mut block, last_offset * number / (SAMPLED_BLOCKS - 1))?;
        hasher.update(&block);
    }
    Ok(())
}
