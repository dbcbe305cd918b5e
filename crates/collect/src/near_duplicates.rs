//! Finds functions that are nearly equal.
//!
//! MinHash estimates the Jaccard similarity of their 5-grams of words. Locality-sensitive hashing selects which earlier
//! functions are compared.

use super::index::{Index, Kind, List};

/// Number of hash functions. The estimate has a standard deviation of at most 0.045.
const HASHES: usize = 128;

/// Hashes in a band. Functions are compared if all hashes of one band are equal. The probability is 0.98 for a
/// similarity of 0.7, and more than 0.9999 for 0.85.
const BAND_ROWS: usize = 5;

const NGRAM_WORDS: usize = 5;

/// For each hash function, the smallest hash of the n-grams.
pub(super) type Signature = Box<[u32; HASHES]>;

/// Computes the signature of a function.
pub(super) fn signature(word_hashes: &[u64]) -> Signature {
    let mut smallest = Box::new([u32::MAX; HASHES]);
    for ngram in word_hashes.windows(NGRAM_WORDS.min(word_hashes.len().max(1))) {
        let mut state = ngram.iter().fold(0u64, |hash, word| mixed(hash.rotate_left(7) ^ word));
        for minimum in smallest.iter_mut() {
            state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
            *minimum = (*minimum).min((mixed(state) >> 32) as u32);
        }
    }
    smallest
}

/// One hash for each band of a signature.
pub(super) fn band_hashes(signature: &Signature) -> impl Iterator<Item = u64> {
    let hash = |(rows, band): (&[u32], u64)| rows.iter().fold(mixed(band), |key, row| mixed(key ^ u64::from(*row)));
    signature.chunks_exact(BAND_ROWS).zip(1..).map(hash)
}

pub(super) const SKETCH_BYTES: usize = HASHES / 2;

/// A short form of a signature, which parts send to each other. It keeps four bits of each hash.
pub(super) fn sketch(signature: &Signature) -> [u8; SKETCH_BYTES] {
    std::array::from_fn(|at| (signature[2 * at] << 4 | signature[2 * at + 1] & 15) as u8)
}

/// Estimates the similarity of two functions from their sketches. Different hashes have the same four bits once in 16
/// times. So the estimate is never below that from the signatures, and a similarity of 0.7 counts as about 0.72.
pub(super) fn sketch_similarity(one: &[u8], other: &[u8]) -> f64 {
    let equal = |bits: u8| u16::from(bits & 15 == 0) + u16::from(bits >> 4 == 0);
    f64::from(one.iter().zip(other).map(|(one, other)| equal(one ^ other)).sum::<u16>()) / HASHES as f64
}

/// The finalizer of SplitMix64.
fn mixed(value: u64) -> u64 {
    let value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}

/// Functions with the same band are similar. Of very many, some are enough to find others.
pub(super) const MAX_BAND_ENTRIES: usize = 500;

/// Number of functions whose records stay in memory. The same ones are compared again and again.
const CACHED: usize = 1 << 16;

/// What the index keeps of a function.
#[derive(Clone, Copy)]
struct Entry {
    /// Half of each hash is enough to compare it.
    hashes: [u16; HASHES],
    is_for_validation: Option<bool>,
}

/// The signatures of functions.
pub(super) struct MinHashIndex {
    index: Index,
    /// The place of an item is its number modulo the length.
    cache: Vec<Option<(u64, Box<Entry>)>>,
}

/// An earlier function that shares a band with the current one.
pub(super) struct Neighbour {
    pub similarity: f64,
    /// Its split, if it has one.
    pub is_for_validation: Option<bool>,
}

impl MinHashIndex {
    pub fn new(index: Index) -> Self {
        Self { index, cache: Vec::new() }
    }

    /// The functions in each band of a signature.
    pub fn bands(&self, signature: &Signature) -> anyhow::Result<Vec<List>> {
        band_hashes(signature).map(|hash| self.index.list(Kind::Band, hash)).collect()
    }

    /// The functions in these bands that come before `item`.
    pub fn neighbours(&mut self, signature: &Signature, bands: &[List], item: u64) -> anyhow::Result<Vec<Neighbour>> {
        let mut items: Vec<u64> = bands.iter().flat_map(|band| band.before(item)).collect();
        items.sort_unstable();
        items.dedup();
        let own = signature.map(|hash| hash as u16);
        let neighbour = |item| {
            let Entry { hashes, is_for_validation } = self.entry(item)?;
            let equal = hashes.iter().zip(&own).filter(|(one, other)| one == other).count();
            Ok(Neighbour { similarity: equal as f64 / HASHES as f64, is_for_validation: *is_for_validation })
        };
        items.into_iter().map(neighbour).collect()
    }

    /// The split of an item that was added.
    pub fn split_of(&mut self, item: u64) -> anyhow::Result<Option<bool>> {
        Ok(self.entry(item)?.is_for_validation)
    }

    /// Adds a function to its bands.
    pub fn add(&self, signature: &Signature, bands: Vec<List>, item: u64, is_for_validation: Option<bool>) {
        let hashes = signature.iter().flat_map(|hash| (*hash as u16).to_le_bytes());
        self.index.set_record(item, hashes.chain(is_for_validation.map(u8::from)).collect());
        for band in bands.into_iter().filter(|band| band.before(item).count() < MAX_BAND_ENTRIES) {
            self.index.append(band, item);
        }
    }

    fn entry(&mut self, item: u64) -> anyhow::Result<&Entry> {
        self.cache.resize(CACHED, None);
        let place = &mut self.cache[item as usize % CACHED];
        let entry = match place.take().filter(|(cached, _)| *cached == item) {
            Some((_, entry)) => entry,
            None => {
                let record = self.index.record(item)?;
                let (pairs, split) = record.as_chunks::<2>();
                anyhow::ensure!(pairs.len() == HASHES, "the index has a damaged record");
                let hashes = std::array::from_fn(|at| u16::from_le_bytes(pairs[at]));
                Box::new(Entry { hashes, is_for_validation: split.first().map(|split| *split == 1) })
            }
        };
        Ok(&place.insert((item, entry)).1)
    }
}
