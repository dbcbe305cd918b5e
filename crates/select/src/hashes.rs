//! Short hashes by which samples are recognised.

use dataset::output::credits;
use extraction::{CanonicalFunction, Fingerprint};
use records::Sample;

/// A hash of some texts.
pub(crate) fn hash(texts: &[&str]) -> u64 {
    let mut hasher = blake3::Hasher::new();
    for text in texts {
        // The byte 0xff separates the texts. It never occurs in UTF-8.
        hasher.update(text.as_bytes()).update(&[0xff]);
    }
    u64::from_le_bytes(*hasher.finalize().as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

/// A random number that depends only on its `purpose`, the seed and an id.
pub(crate) fn lot(purpose: &str, seed: u64, id: &str) -> u64 {
    hash(&[purpose, &seeded(id, seed)])
}

/// Adds the seed to an id, unless it is the default.
pub(crate) fn seeded(id: &str, seed: u64) -> String {
    if seed == 0 { id.to_owned() } else { format!("{id} {seed}") }
}

/// A hash of the repository of a sample, if that is known.
pub(crate) fn repository_of(sample: &Sample) -> Option<u64> {
    Some(hash(&["repository", &credits::repository_of(&sample.meta)?]))
}

/// A hash of the function of a sample. It is the same for all its variants, and with masked or mended code.
pub(crate) fn function_of(sample: &Sample) -> u64 {
    let Sample { code, traits, .. } = sample;
    hash(&[traits.switched_code.as_ref().or(traits.original_code.as_ref()).unwrap_or(code)])
}

/// Like [`function_of`], but also the same for duplicates of the function. A mended or masked function has a second key, which is
/// that of its original.
pub(crate) fn duplicate_keys(sample: &Sample) -> Vec<u64> {
    let key_of = |program: &str| Some(short(CanonicalFunction::of_program(program)?.duplicate_key()));
    let is_variant = sample.traits.switched_code.is_some();
    // Each variant has its own `code`. So variants take the hash of `function_of`, which they all share.
    let canonical_key = if is_variant { None } else { key_of(&sample.code) };

    let mut keys = vec![canonical_key.unwrap_or_else(|| function_of(sample))];
    keys.extend(sample.traits.original_code.as_deref().and_then(key_of));
    keys.dedup();
    keys
}

/// Returns the lower half of a fingerprint.
pub(crate) fn short(fingerprint: Fingerprint) -> u64 {
    u128::from_le_bytes(fingerprint.0) as u64
}
