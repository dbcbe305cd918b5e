//! Finds functions with similar code. A test item that is almost in the training data would measure memory.

use std::collections::{HashMap, HashSet};

use records::Sample;

/// Number of tokens in a shingle. Shorter shingles would match boilerplate, longer ones would miss edited functions.
const SHINGLE_TOKENS: usize = 8;
/// A shingle that occurs in more functions than this is boilerplate and is ignored.
const MAX_FUNCTIONS_PER_SHINGLE: usize = 200;

/// Compares a few functions with all others by shingles: all runs of a few consecutive tokens. It holds only the shingles
/// of the few, so the others can be read one at a time.
pub(super) struct SimilarityIndex {
    /// The few functions that contain a shingle, and how many of all functions do.
    shingles: HashMap<u64, (Vec<usize>, usize)>,
    /// For each of the few, the largest number of shingles that it shares with another function.
    shared: Vec<usize>,
}

impl SimilarityIndex {
    /// Indexes a few functions by one sample of each.
    pub(super) fn new<'a>(few: impl ExactSizeIterator<Item = &'a Sample>) -> Self {
        let mut index = Self { shingles: HashMap::new(), shared: vec![0; few.len()] };
        for (at, sample) in few.enumerate() {
            for shingle in shingles(sample) {
                index.shingles.entry(shingle).or_default().0.push(at);
            }
        }
        index
    }

    /// Counts the shingles of one function. Must be called for all functions before the first [`Self::compare`].
    pub(super) fn count(&mut self, sample: &Sample) {
        for shingle in shingles(sample) {
            if let Some((_, functions)) = self.shingles.get_mut(&shingle) {
                *functions += 1;
            }
        }
    }

    /// Compares the few functions with another one. `is_itself` says which of the few are the same function.
    pub(super) fn compare(&mut self, sample: &Sample, is_itself: impl Fn(usize) -> bool) {
        let mut shared = HashMap::<usize, usize>::new();
        for (few, functions) in shingles(sample).iter().filter_map(|shingle| self.shingles.get(shingle)) {
            if *functions <= MAX_FUNCTIONS_PER_SHINGLE {
                few.iter().filter(|at| !is_itself(**at)).for_each(|at| *shared.entry(*at).or_default() += 1);
            }
        }
        shared.into_iter().for_each(|(at, shared)| self.shared[at] = self.shared[at].max(shared));
    }

    /// Whether one of the few functions has at least half of its shingles in common with another function.
    pub(super) fn has_similar(&self, at: usize, sample: &Sample) -> bool {
        let is_counted = |shingle: &u64| self.shingles[shingle].1 <= MAX_FUNCTIONS_PER_SHINGLE;
        // If nothing is counted, the function is all boilerplate, and many others are like it.
        2 * self.shared[at] >= shingles(sample).iter().filter(|shingle| is_counted(shingle)).count()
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
    tokens.windows(SHINGLE_TOKENS.min(tokens.len().max(1))).map(hash).collect()
}
