//! Computes the share of right answers, with its confidence interval.

use std::fmt;

use records::Sample;
use serde::{Deserialize, Serialize};

use super::statistics::{FunctionSums, mean_of};
use crate::outcome::Outcome;

/// Counts some attempts.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Tally {
    pub right: u32,
    /// The attempts that are right, wrong or cut off.
    pub scored: u32,
    pub all: u32,
}

impl Tally {
    /// Counts one attempt. `is_right` is `None` if it has no verdict.
    pub fn of(is_right: Option<bool>) -> Self {
        Self { right: (is_right == Some(true)).into(), scored: is_right.is_some().into(), all: 1 }
    }

    pub fn add(&mut self, other: Self) {
        self.right += other.right;
        self.scored += other.scored;
        self.all += other.all;
    }
}

/// The share of right answers, averaged so that all functions have the same weight. `low` and `high` are the ends of
/// its 95% confidence interval.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MeanScore {
    functions: usize,
    pub(super) answers: u64,
    /// Null without any answer.
    pub score: Option<f64>,
    low: f64,
    high: f64,
}

impl MeanScore {
    /// The score of some attempts, each with the id of its task. Attempts that say nothing about the model do not count.
    pub(crate) fn of<'a>(attempts: impl Iterator<Item = (&'a str, Outcome)>) -> Self {
        let tallies = attempts.map(|(id, outcome)| (Sample::function_id_of(id), Tally::of(outcome.is_right())));
        Self::of_tallies(tallies, |tally| tally.scored)
    }

    /// The score of some tallies, each with the id of its function. `counted` selects the denominator of a function's
    /// share: either its scored attempts or all its attempts.
    pub(super) fn of_tallies<'a>(tallies: impl Iterator<Item = (&'a str, Tally)>, counted: fn(&Tally) -> u32) -> Self {
        let mut sums = FunctionSums::default();
        let mut answers = 0;
        for (function, tally) in tallies.filter(|(_, tally)| counted(tally) > 0) {
            sums.add(function, tally.right.into(), counted(&tally));
            answers += u64::from(counted(&tally));
        }

        let means = sums.means();
        let estimate = mean_of(&means);
        let (low, high) = estimate.map_or((0.0, 1.0), |estimate| (estimate.low, estimate.high));
        Self { functions: means.len(), answers, score: estimate.map(|estimate| estimate.mean), low, high }
    }
}

impl fmt::Display for MeanScore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { functions, answers, score, low, high } = self;
        let Some(score) = score else { return write!(f, "unknown") };
        let [score, low, high] = [score, low, high].map(|share| 100.0 * share);
        write!(f, "{score:.1}% ({low:.1}% to {high:.1}%; answers: {answers}, functions: {functions})")
    }
}
