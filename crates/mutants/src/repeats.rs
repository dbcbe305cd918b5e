//! Mutants that drop a repeated call in all its places.
//!
//! Take `a.lower() == b.lower()`. The input `a='X', b='X'` kills both mutants that drop one call, yet the wrong answer
//! `a == b` passes it. Only a mutant that drops both calls makes the search look for `a='x', b='X'`.

use crate::sites::{DroppedCall, Site, SiteFinder};

/// Calls that bring values into a normal form.
const NORMALISERS: [&str; 9] = ["abs", "casefold", "lower", "normpath", "replace", "round", "set", "strip", "upper"];

impl SiteFinder<'_, '_> {
    /// Notes that the last site drops a call of this name, if it is one of the [`NORMALISERS`].
    pub fn note_dropped(&mut self, name: &str) {
        if let Some(name) = NORMALISERS.into_iter().find(|normaliser| *normaliser == name)
            && let Some(site) = self.sites.last()
        {
            self.dropped.push(DroppedCall { name, site: site.clone() });
        }
    }

    /// Adds one mutant for each call that was noted more than once, and forgets the notes.
    ///
    /// Call it at the start and the end of each block. Reaching any place of a mutant marks its first line as run, so
    /// all places must be in one block.
    pub fn drop_repeats(&mut self) {
        let mut dropped = std::mem::take(&mut self.dropped);
        dropped.sort_by_key(|call| (call.name, call.site.whole.start()));
        // The places of one mutant must not overlap. So of nested calls, only the outer one is dropped.
        dropped.dedup_by(|inner, outer| inner.name == outer.name && outer.site.whole.contains_range(inner.site.whole));

        for same_name in dropped.chunk_by(|left, right| left.name == right.name) {
            if let [first, repeats @ ..] = same_name
                && !repeats.is_empty()
            {
                let others = repeats.iter().map(|call| call.site.clone()).collect();
                self.sites.push(Site { others, ..first.site.clone() });
            }
        }
    }
}
