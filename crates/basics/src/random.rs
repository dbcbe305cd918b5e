//! Random choices that depend only on the run's seed and an id, so that every run makes the same ones.

use std::io::{BufReader, Read as _};

/// Changing this text changes every random choice.
const KEY_CONTEXT: &str = "case2code assemble 2026-11 draws of a sample, rows and arrangements";

/// A random number generator. It reads the output of BLAKE3, which no version of a library can change.
pub struct Random {
    stream: BufReader<blake3::OutputReader>,
}

impl Random {
    /// `seed` is the seed of the run, and `id` is usually the id of a sample.
    pub fn new(seed: u64, id: &str) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key(KEY_CONTEXT);
        hasher.update(&seed.to_le_bytes()).update(id.as_bytes());
        Self { stream: BufReader::with_capacity(blake3::BLOCK_LEN, hasher.finalize_xof()) }
    }

    /// A generator whose numbers depend only on `text`.
    pub fn of(text: &str) -> Self {
        Self::new(0, text)
    }

    /// A number from `min` to `max`, including both.
    pub fn between(&mut self, min: i64, max: i64) -> i64 {
        let width = usize::try_from(max.saturating_sub(min)).unwrap_or(0).saturating_add(1);
        min.saturating_add_unsigned(self.below(width) as u64)
    }

    /// Returns true in `percent` of 100 calls.
    pub fn chance(&mut self, percent: usize) -> bool {
        self.below(100) < percent
    }

    /// Chooses an item. Panics if `items` is empty.
    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }

    /// A number from 0 to `bound - 1`, or 0 if `bound` is 0.
    pub fn below(&mut self, bound: usize) -> usize {
        // Multiplying 64 random bits by `bound` and dropping the lower 64 bits scales them to the range. For small
        // bounds, the result is almost uniform.
        let product = u128::from(self.next()) * bound as u128;
        usize::try_from(product >> 64).unwrap_or(0)
    }

    /// Returns true with this probability.
    pub fn with_probability(&mut self, probability: f64) -> bool {
        // Dropping 11 of the 64 bits leaves 53, which an f64 holds exactly. The fraction is from 0 to just below 1.
        let fraction = (self.next() >> 11) as f64 / (1u64 << 53) as f64;
        fraction < probability
    }

    /// Brings the items into random order.
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for end in (1..items.len()).rev() {
            items.swap(end, self.below(end + 1));
        }
    }

    /// Chooses an item with a probability in proportion to its weight. Returns `None` if all weights are 0.
    pub fn choose_weighted<'a, T>(&mut self, items: &'a [T], weight: impl Fn(&T) -> usize) -> Option<&'a T> {
        let total_weight = items.iter().map(&weight).sum();
        let mut remaining = self.below(total_weight);

        for item in items {
            let item_weight = weight(item);
            if remaining < item_weight {
                return Some(item);
            }
            remaining -= item_weight;
        }
        None
    }

    fn next(&mut self) -> u64 {
        let mut bytes = [0; 8];
        self.stream.read_exact(&mut bytes).expect("the reader has no end and no errors");
        u64::from_le_bytes(bytes)
    }
}
