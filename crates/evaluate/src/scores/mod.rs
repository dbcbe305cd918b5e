//! Sums up the outcomes of attempts, for `eval`, `benchmark` and `solve`.
//!
//! - A [`MeanScore`] is the share of right answers among some attempts, and [`pass_at_k`] the share of solved items.
//! - A [`Scoreboard`] collects all attempts of a model. Its [`Totals`] are the field `result` that all three commands
//!   write.
//! - [`statistics`] gives each function the same weight in these scores, and computes all intervals.

mod board;
mod mean;
pub mod pass_at_k;
pub mod statistics;

use std::{collections::BTreeMap, fmt::Display};

pub use self::{
    board::{Scoreboard, ScoredTask, TaskScore, Totals, UNKNOWN_TASK},
    mean::MeanScore,
};

/// Counts how often each value occurs. The values in `always_listed` appear even if their count is 0.
pub(crate) fn count_each<T: Copy + Ord>(always_listed: &[T], values: impl Iterator<Item = T>) -> BTreeMap<T, usize> {
    let mut counts: BTreeMap<T, usize> = always_listed.iter().map(|value| (*value, 0)).collect();
    for value in values {
        *counts.entry(value).or_default() += 1;
    }
    counts
}

/// Adds each count of `other` to the count with the same key.
pub fn add_counts<K: Clone + Ord>(counts: &mut BTreeMap<K, u64>, other: &BTreeMap<K, u64>) {
    for (key, count) in other {
        *counts.entry(key.clone()).or_default() += count;
    }
}

/// Lists names with their counts, such as `3 right, 1 wrong`.
pub fn list_counts(counts: impl IntoIterator<Item = (impl Display, impl Display)>) -> String {
    Vec::from_iter(counts.into_iter().map(|(name, count)| format!("{count} {name}"))).join(", ")
}
