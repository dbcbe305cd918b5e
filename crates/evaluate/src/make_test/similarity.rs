//! Finds functions with similar code. A test item that is almost in the training data would measure
//! what the model has memorised.

use std::collections::{HashMap, HashSet};

use records::Sample;

/// Number of tokens in a shingle. Shorter shingles would match boilerplate, longer ones would miss edited functions.
const SHINGLE_TOKENS: usize = 8;
/// A shingle that occurs in more functions than this is boilerplate and is ignored.
const MAX_FUNCTIONS_PER_SHINGLE: usize = 200;

/// Compares a few candidate functions with all others by their *shingles*, which are all runs of a few consecutive
/// tokens. It holds only the shingles of the candidates, so the other functions can be read one at a time.
pub(super) struct SimilarityIndex {
    /// The shingles of the candidates, by their hash.
    shingles: HashMap<u64, ShingleUse>,
    /// For each candidate, the largest number of shingles that it shares with another function.
    most_shared: Vec<usize>,
}

/// Where a shingle occurs.
#[derive(Default)]
struct ShingleUse {
    /// The indices of the candidates that contain the shingle.
    candidates: Vec<usize>,
    /// How many of all functions contain it.
    functions: usize,
}

impl ShingleUse {
    fn is_boilerplate(&self) -> bool {
        self.functions > MAX_FUNCTIONS_PER_SHINGLE
    }
}

impl SimilarityIndex {
    /// Indexes the candidates, given one sample of each.
    pub(super) fn new<'a>(candidates: impl ExactSizeIterator<Item = &'a Sample>) -> Self {
        let mut index = Self { shingles: HashMap::new(), most_shared: vec![0; candidates.len()] };
        for (candidate, sample) in candidates.enumerate() {
            for shingle in shingles(sample) {
                index.shingles.entry(shingle).or_default().candidates.push(candidate);
            }
        }
        index
    }

    /// Counts the shingles of one function. Must be called for all functions before the first [`Self::compare`].
    pub(super) fn count(&mut self, sample: &Sample) {
        for shingle in shingles(sample) {
            if let Some(usage) = self.shingles.get_mut(&shingle) {
                usage.functions += 1;
            }
        }
    }

    /// Compares the candidates with one function. `is_itself` says whether a candidate is that same function.
    pub(super) fn compare(&mut self, sample: &Sample, is_itself: impl Fn(usize) -> bool) {
        let mut shared = HashMap::<usize, usize>::new();
        for usage in shingles(sample).iter().filter_map(|shingle| self.shingles.get(shingle)) {
            if usage.is_boilerplate() {
                continue;
            }
            for candidate in usage.candidates.iter().filter(|candidate| !is_itself(**candidate)) {
                *shared.entry(*candidate).or_default() += 1;
            }
        }

        for (candidate, count) in shared {
            self.most_shared[candidate] = self.most_shared[candidate].max(count);
        }
    }

    /// Whether a candidate has at least half of its shingles in common with another function. `sample` is its sample.
    pub(super) fn has_similar(&self, candidate: usize, sample: &Sample) -> bool {
        let counted = shingles(sample).iter().filter(|shingle| !self.shingles[*shingle].is_boilerplate()).count();
        // If nothing is counted, the function is all boilerplate, and many others are like it.
        2 * self.most_shared[candidate] >= counted
    }
}

/// Hashes of all shingles of a sample's code, without the function's own name.
fn shingles(sample: &Sample) -> HashSet<u64> {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    // Each token is a word or a single other character.
    let tokens = sample.code.split_inclusive(|c| !is_word(c)).flat_map(|part| {
        let (word, other) = part.split_at(part.find(|c| !is_word(c)).unwrap_or(part.len()));
        [word, other.trim()]
    });
    let tokens: Vec<&str> = tokens.filter(|token| !token.is_empty() && *token != sample.function_name).collect();

    let hash = |shingle: &[&str]| {
        let digest = blake3::hash(shingle.join("\0").as_bytes());
        digest.as_bytes().iter().take(8).fold(0, |hash, byte| hash << 8 | u64::from(*byte))
    };
    // Code that is shorter than a shingle gives one shingle with all its tokens. `windows` panics on a length of 0.
    let shingle_length = SHINGLE_TOKENS.min(tokens.len().max(1));
    tokens.windows(shingle_length).map(hash).collect()
}
