//! Computes pass@k: the share of items that are solved by at least one of k answers.

use std::fmt;

use runtime::error::Failure;
use serde::{Deserialize, Serialize};

use super::statistics::{by_function, mean_of};

/// Which scores are computed. This changes no verdict.
#[derive(Clone, Debug, Default)]
pub struct Scoring {
    /// The values of k. If there are none, the usual ones are taken.
    pub k: Vec<usize>,
}

impl Scoring {
    /// Fails if a k cannot be computed from this many answers to each item.
    pub fn check(&self, answers: usize) -> Result<(), Failure> {
        match self.k.iter().find(|k| !(1..=answers).contains(k)) {
            Some(k) => Err(Failure::Usage(format!("--k {k}: must be from 1 to {answers}, the completions per item"))),
            None => Ok(()),
        }
    }

    /// The values of k for this many answers to each item.
    pub(crate) fn ks(&self, answers: usize) -> Vec<usize> {
        if !self.k.is_empty() {
            return self.k.clone();
        }
        [1, 2, 5, 10, 20, 50, 100].into_iter().filter(|k| *k < answers).chain([answers]).collect()
    }
}

/// pass@k for one k and one kind of verdict.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Score {
    /// The unbiased estimate of pass@k (Chen et al. 2021, arXiv 2107.03374). `None` if there are no items.
    pub unbiased: Option<f64>,
    /// The 95% confidence interval.
    pub ci95: Option<[f64; 2]>,
    /// The number of items for which one of the first k answers in the file is right. This is how the published
    /// evaluation counts solved items.
    pub passed: usize,
    /// Number of items.
    pub items: usize,
}

impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.unbiased, self.ci95) {
            (Some(mean), Some([low, high])) => {
                f.pad(&format!("{:.1}% [{:.1}, {:.1}]", mean * 100.0, low * 100.0, high * 100.0))
            }
            _ => f.pad("-"),
        }
    }
}

/// Computes pass@k. `items` has the id of each item, and says which of its answers are right.
pub fn pass_at_k(items: &[(&str, Vec<bool>)], k: usize) -> Score {
    let estimate_for_item = |correct: &[bool]| {
        let right = correct.iter().filter(|is_correct| **is_correct).count();
        unbiased(correct.len(), right, k)
    };
    // The items of one function are averaged first, so that all functions have the same weight.
    let estimate = mean_of(&by_function(items.iter().map(|(id, correct)| (*id, estimate_for_item(correct)))));
    let unbiased = estimate.map(|estimate| estimate.mean);
    let ci95 = estimate.map(|estimate| [estimate.low, estimate.high]);

    let passed = items.iter().filter(|(_, correct)| correct.iter().take(k).any(|is_correct| *is_correct)).count();
    Score { unbiased, ci95, passed, items: items.len() }
}

/// The estimate for one item with `n` answers of which `c` are right: 1 - C(n-c, k) / C(n, k).
fn unbiased(n: usize, c: usize, k: usize) -> f64 {
    // With fewer than k wrong answers, every choice of k answers includes a right one, unless no answer is right at
    // all.
    if n.saturating_sub(c) < k {
        return if c > 0 { 1.0 } else { 0.0 };
    }
    // The product equals C(n-c, k) / C(n, k), but needs no huge binomial coefficients.
    let chance_that_all_fail = (n - c + 1..=n).map(|i| 1.0 - k as f64 / i as f64).product::<f64>();
    1.0 - chance_that_all_fail
}

#[cfg(test)]
mod tests {
    use super::{pass_at_k, unbiased};

    #[test]
    fn the_estimate_is_exact() {
        // Compares the formula with a count over all ways to draw k of n answers.
        for n in 1..=7usize {
            for c in 0..=n {
                for k in 1..=n {
                    let draws: Vec<u32> = (0..1u32 << n).filter(|set| set.count_ones() as usize == k).collect();
                    let passed = draws.iter().filter(|set| *set & ((1 << c) - 1) != 0).count();
                    let expected = passed as f64 / draws.len() as f64;
                    assert!((unbiased(n, c, k) - expected).abs() < 1e-12, "n {n} c {c} k {k}");
                }
            }
        }
    }

    #[test]
    fn scores_include_the_published_count() {
        let items =
            [("a", vec![false, true]), ("b", vec![true, true]), ("c", vec![false, false]), ("d", vec![true, false])];
        let one = pass_at_k(&items, 1);
        assert_eq!((one.unbiased, one.passed, one.items), (Some(0.5), 2, 4));
        let two = pass_at_k(&items, 2);
        assert_eq!((two.unbiased, two.passed), (Some(0.75), 3));
        let [low, high] = two.ci95.expect("there are items");
        assert!(low < 0.75 && 0.75 < high && high <= 1.0, "{low} {high}");
        assert_eq!(pass_at_k(&[], 1).ci95, None);
    }
}
