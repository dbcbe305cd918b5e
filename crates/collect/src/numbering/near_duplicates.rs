//! Finds functions that are nearly equal, with MinHash and locality-sensitive hashing.
//!
//! The similarity of two functions is the Jaccard similarity of their 5-grams of words. The *signature* of a function
//! has, for each of many hash functions, the smallest hash of its 5-grams. The share of equal hashes in two signatures
//! estimates the similarity.
//!
//! A signature is cut into *bands* of a few hashes. Near-duplicates are likely to share a band. So a function is
//! compared only with its neighbours: the earlier functions with which it shares a whole band.

use super::{
    index::{Index, Kind, List},
    splits::DatasetSplit,
};

/// Number of hash functions. The estimate has a standard deviation of at most 0.045.
const HASHES: usize = 128;

/// Number of hashes in a band. Two functions share a band with a probability of 0.98 if their similarity is 0.7, and of
/// more than 0.9999 if it is 0.85.
const HASHES_PER_BAND: usize = 5;

const NGRAM_WORDS: usize = 5;

/// The index keeps at most this many functions for each band. Functions that share a band are similar to each other, so
/// a new function that is close to one that was not kept is probably close to a kept one too.
pub(crate) const MAX_BAND_ENTRIES: usize = 500;

/// Number of functions whose signatures stay in memory. The same ones are compared again and again.
const CACHE_SIZE: usize = 1 << 16;

/// The size of a [`sketch`].
pub(crate) const SKETCH_BYTES: usize = HASHES / 2;

/// The step of the random number generator SplitMix64.
const SPLITMIX_STEP: u64 = 0x9e37_79b9_7f4a_7c15;

/// For each hash function, the smallest hash of the n-grams.
pub(crate) type Signature = Box<[u32; HASHES]>;

/// Computes the signature of a function from the hashes of its words.
pub(crate) fn signature(word_hashes: &[u64]) -> Signature {
    // A function with too few words is one n-gram.
    let ngram_words = word_hashes.len().clamp(1, NGRAM_WORDS);

    let mut minimums = Box::new([u32::MAX; HASHES]);
    for ngram in word_hashes.windows(ngram_words) {
        // The n-gram seeds SplitMix64. Each number of that generator stands for one hash function.
        let mut state = ngram.iter().fold(0u64, |hash, word| mixed(hash.rotate_left(7) ^ word));
        for minimum in minimums.iter_mut() {
            state = state.wrapping_add(SPLITMIX_STEP);
            let hash = (mixed(state) >> 32) as u32;
            *minimum = (*minimum).min(hash);
        }
    }
    minimums
}

/// Returns one hash for each band of a signature. The number of the band is part of that hash.
pub(crate) fn band_hashes(signature: &Signature) -> impl Iterator<Item = u64> {
    let numbered_bands = signature.as_chunks::<HASHES_PER_BAND>().0.iter().zip(1..);
    numbered_bands.map(|(band, number)| band.iter().fold(mixed(number), |key, hash| mixed(key ^ u64::from(*hash))))
}

/// Returns a *sketch*: a short form of a signature, which the parts of a run send to each other. It keeps the lowest
/// four bits of each hash, so each byte stands for two hashes.
pub(crate) fn sketch(signature: &Signature) -> [u8; SKETCH_BYTES] {
    std::array::from_fn(|byte| {
        let upper_half = (signature[2 * byte] & 0xf) << 4;
        let lower_half = signature[2 * byte + 1] & 0xf;
        (upper_half | lower_half) as u8
    })
}

/// Estimates the similarity of two functions from their sketches. Two different hashes agree in their lowest four bits
/// by chance in 1 of 16 cases. So this estimate is never below the estimate from the full signatures, and a similarity
/// of 0.7 counts as about 0.72.
pub(crate) fn sketch_similarity(one: &[u8], other: &[u8]) -> f64 {
    let equal_halves = |(byte, other_byte): (&u8, &u8)| {
        let different_bits = byte ^ other_byte;
        u16::from(different_bits & 0xf == 0) + u16::from(different_bits >> 4 == 0)
    };
    let equal_hashes: u16 = one.iter().zip(other).map(equal_halves).sum();
    f64::from(equal_hashes) / HASHES as f64
}

/// The finalizer of SplitMix64.
fn mixed(value: u64) -> u64 {
    let value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}

/// An earlier function that shares a band with the current one.
pub(crate) struct Neighbour {
    pub similarity: f64,
    pub split: Option<DatasetSplit>,
}

/// Returns the similarity of the most similar neighbour.
pub(crate) fn highest_similarity(neighbours: &[Neighbour]) -> Option<f64> {
    neighbours.iter().map(|neighbour| neighbour.similarity).max_by(f64::total_cmp)
}

/// Stores the signatures of functions in an [`Index`], and finds their neighbours. A function is known by its number.
pub(crate) struct MinHashIndex {
    index: Index,
    /// A function is cached at its number modulo [`CACHE_SIZE`]. The vector is empty until it is first used.
    cache: Vec<Option<CachedSignature>>,
}

#[derive(Clone)]
struct CachedSignature {
    number: u64,
    stored: Box<StoredSignature>,
}

/// What the index keeps of a function.
#[derive(Clone, Copy)]
struct StoredSignature {
    /// The lower 16 bits of each hash, which are enough to estimate the similarity.
    hashes: [u16; HASHES],
    split: Option<DatasetSplit>,
}

impl MinHashIndex {
    pub fn new(index: Index) -> Self {
        Self { index, cache: Vec::new() }
    }

    /// Returns for each band of a signature the list of the functions that have this band.
    pub fn bands(&self, signature: &Signature) -> anyhow::Result<Vec<List>> {
        band_hashes(signature).map(|hash| self.index.list(Kind::Band, hash)).collect()
    }

    /// Compares a function with those in its `bands` that come before its `number`.
    pub fn neighbours(&mut self, signature: &Signature, bands: &[List], number: u64) -> anyhow::Result<Vec<Neighbour>> {
        let mut earlier_numbers: Vec<u64> = bands.iter().flat_map(|band| band.before(number)).collect();
        earlier_numbers.sort_unstable();
        earlier_numbers.dedup();

        let half_hashes = signature.map(|hash| hash as u16);
        let compare = |earlier_number| {
            let earlier = self.load(earlier_number)?;
            let equal_hashes = earlier.hashes.iter().zip(&half_hashes).filter(|(one, other)| one == other).count();
            Ok(Neighbour { similarity: equal_hashes as f64 / HASHES as f64, split: earlier.split })
        };
        earlier_numbers.into_iter().map(compare).collect()
    }

    /// Returns the split of a function that was added.
    pub fn split_of(&mut self, number: u64) -> anyhow::Result<Option<DatasetSplit>> {
        Ok(self.load(number)?.split)
    }

    /// Stores a function, and adds it to those of its bands that are not full.
    pub fn add(&self, signature: &Signature, bands: Vec<List>, number: u64, split: Option<DatasetSplit>) {
        self.index.set_record(number, StoredSignature::encode(signature, split));

        for band in bands {
            if band.before(number).count() < MAX_BAND_ENTRIES {
                self.index.append(band, number);
            }
        }
    }

    /// Returns a function from the cache, or else reads it from the index into the cache.
    fn load(&mut self, number: u64) -> anyhow::Result<&StoredSignature> {
        self.cache.resize(CACHE_SIZE, None);
        let slot = &mut self.cache[number as usize % CACHE_SIZE];

        let stored = match slot.take() {
            Some(cached) if cached.number == number => cached.stored,
            _ => Box::new(StoredSignature::decode(&self.index.record(number)?)?),
        };
        Ok(&slot.insert(CachedSignature { number, stored }).stored)
    }
}

impl StoredSignature {
    /// Returns two bytes for each hash. If the function has a split, one more byte follows, which is 1 for validation.
    fn encode(signature: &Signature, split: Option<DatasetSplit>) -> Vec<u8> {
        let hash_bytes = signature.iter().flat_map(|hash| (*hash as u16).to_le_bytes());
        let split_byte = split.map(|split| u8::from(split == DatasetSplit::Validation));
        hash_bytes.chain(split_byte).collect()
    }

    fn decode(record: &[u8]) -> anyhow::Result<Self> {
        let (byte_pairs, rest) = record.as_chunks::<2>();
        anyhow::ensure!(byte_pairs.len() == HASHES, "the index has a damaged record");

        let hashes = std::array::from_fn(|position| u16::from_le_bytes(byte_pairs[position]));
        let split = rest.first().map(|byte| DatasetSplit::validation_if(*byte == 1));
        Ok(Self { hashes, split })
    }
}
