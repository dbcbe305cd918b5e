//! Random choices that are the same in every run.

use std::io::{BufReader, Read as _};

/// A random number generator whose numbers depend only on the seed.
pub struct Random(BufReader<blake3::OutputReader>);

impl Random {
    /// A generator whose numbers depend only on `seed`.
    pub fn new(seed: u64) -> Self {
        Self::of(seed.to_le_bytes())
    }

    /// A generator whose numbers depend only on `text`.
    pub fn of(text: impl AsRef<[u8]>) -> Self {
        Self(BufReader::with_capacity(1024, blake3::Hasher::new().update(text.as_ref()).finalize_xof()))
    }

    /// The next 64 bits.
    pub fn bits(&mut self) -> u64 {
        let mut bytes = [0; 8];
        self.0.read_exact(&mut bytes).expect("the output of the hash has no end");
        u64::from_le_bytes(bytes)
    }

    /// A number from 0 to `end - 1`, or 0 if `end` is 0.
    pub fn below(&mut self, end: usize) -> usize {
        // The remainder is less than a usize, so the conversion cannot fail.
        usize::try_from(self.bits() % (end.max(1) as u64)).unwrap_or(0)
    }

    /// A number from `min` to `max`, including both.
    pub fn between(&mut self, min: i64, max: i64) -> i64 {
        let width = u64::try_from(max.saturating_sub(min)).unwrap_or(0).saturating_add(1);
        min.saturating_add(i64::try_from(self.bits() % width).unwrap_or(0))
    }

    /// Returns true with this probability.
    pub fn chance(&mut self, percent: usize) -> bool {
        self.below(100) < percent
    }

    /// Chooses an item. There must be one.
    pub fn pick<'t, T>(&mut self, from: &'t [T]) -> &'t T {
        let at = self.below(from.len());
        &from[at]
    }
}
