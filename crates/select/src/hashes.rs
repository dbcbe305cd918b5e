//! Short hashes by which samples are recognised.

use python::{CanonicalFunction, Fingerprint};
use records::Sample;

/// A hash of some texts.
pub(crate) fn hash(texts: &[&str]) -> u64 {
    let mut hasher = blake3::Hasher::new();
    texts.iter().for_each(|text| _ = hasher.update(text.as_bytes()).update(&[0xff]));
    u64::from_le_bytes(*hasher.finalize().as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

/// A hash of the function of a sample. It is the same for all its variants.
pub(crate) fn function_of(sample: &Sample) -> u64 {
    hash(&[sample.traits.switched_code.as_ref().unwrap_or(&sample.code)])
}

/// Like [`function_of`], but also the same for duplicates of the function.
pub(crate) fn duplicate_key(sample: &Sample) -> u64 {
    let function = sample.traits.switched_code.is_none().then(|| CanonicalFunction::of_program(&sample.code)).flatten();
    function.map_or_else(|| function_of(sample), |function| short(function.duplicate_key()))
}

pub(crate) fn short(fingerprint: Fingerprint) -> u64 {
    u128::from_le_bytes(fingerprint.0) as u64
}
