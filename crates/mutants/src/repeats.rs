//! Mutants that drop a repeated call in all its places.
//!
//! Take `a.lower() == b.lower()`. The input `a='X', b='X'` kills both mutants that drop one call, yet the wrong answer
//! `a == b` passes it. Only a mutant that drops both calls makes the search look for `a='x', b='X'`.

use crate::sites::{Site, SiteFinder};

/// Calls that bring values into a normal form.
const NORMALISERS: [&str; 9] = ["abs", "casefold", "lower", "normpath", "replace", "round", "set", "strip", "upper"];

impl SiteFinder<'_, '_> {
    /// Notes that the last site drops a call of this name.
    pub fn note_dropped(&mut self, name: &str) {
        let name = NORMALISERS.into_iter().find(|it| *it == name);
        self.dropped.extend(name.zip(self.sites.last().cloned()));
    }

    /// Adds one mutant for each call that was noted more than once, and forgets the notes.
    ///
    /// Call it at the start and the end of each block. Reaching any place of a mutant marks its first line as run, so
    /// all places must be in one block.
    pub fn drop_repeats(&mut self) {
        let mut dropped = std::mem::take(&mut self.dropped);
        dropped.sort_by_key(|(name, site)| (*name, site.whole.start()));
        dropped.dedup_by(|(name, inner), (other, outer)| name == other && outer.whole.contains_range(inner.whole));
        for group in dropped.chunk_by(|a, b| a.0 == b.0) {
            if let [(_, first), others @ ..] = group
                && !others.is_empty()
            {
                self.sites.push(Site { others: others.iter().map(|(_, it)| it.clone()).collect(), ..first.clone() });
            }
        }
    }
}
