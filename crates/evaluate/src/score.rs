//! Computes pass@k: the share of items that are solved by at least one of k answers.

use std::fmt;

use runtime::error::Failure;
use serde::{Deserialize, Serialize};

/// Default number of resamples for a confidence interval.
pub const RESAMPLES: u32 = 2000;
/// Separates this use of the seed from others.
const SEED_CONTEXT: &str = "case2code eval 2026-11 resamples of the items";

/// Which scores are computed, and how. None of this changes a verdict.
#[derive(Clone, Debug)]
pub struct Scoring {
    /// The values of k. If there are none, the usual ones are taken.
    pub k: Vec<usize>,
    /// Number of resamples for a confidence interval.
    pub resamples: u32,
    /// The seed of the resamples.
    pub seed: u64,
}

impl Default for Scoring {
    fn default() -> Self {
        Self { k: Vec::new(), resamples: RESAMPLES, seed: 0 }
    }
}

impl Scoring {
    /// Fails if a k cannot be computed from this many answers to each item.
    pub fn check(&self, answers: usize) -> Result<(), Failure> {
        match self.k.iter().find(|k| !(1..=answers).contains(k)) {
            Some(k) => Err(Failure::Usage(format!("--k {k}: must be from 1 to {answers}, the completions per item"))),
            None => Ok(()),
        }
    }

    /// The mean of some scores from 0 to 1 that are independent of each other, with its 95% confidence interval.
    pub fn mean_of(&self, scores: &[f64]) -> Option<(f64, [f64; 2])> {
        let count = Some(scores.len() as f64).filter(|count| *count > 0.0)?;
        let mean = scores.iter().sum::<f64>() / count;
        // At both ends, all resamples are alike. There the bound is the chance at which this result comes once in 40 times.
        let bound = 0.025_f64.powf(1.0 / count);
        let interval = match mean {
            0.0 => [0.0, 1.0 - bound],
            1.0 => [bound, 1.0],
            _ => confidence_interval(scores, self.resamples, self.seed),
        };
        Some((mean, interval))
    }

    /// The values of k for this many answers to each item.
    pub(super) fn ks(&self, answers: usize) -> Vec<usize> {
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
    /// The 95% confidence interval, from bootstrap resamples of the items.
    pub ci95: Option<[f64; 2]>,
    /// Items for which one of the first k answers in the file is right, as the published evaluation counts.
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

/// Computes pass@k. `items` says for each item which of its answers are right.
pub fn pass_at_k(items: &[Vec<bool>], k: usize, scoring: &Scoring) -> Score {
    let estimates: Vec<f64> =
        items.iter().map(|correct| unbiased(correct.len(), correct.iter().filter(|c| **c).count(), k)).collect();
    let passed = items.iter().filter(|correct| correct.iter().take(k).any(|is_correct| *is_correct)).count();
    let (unbiased, ci95) = scoring.mean_of(&estimates).unzip();
    Score { unbiased, ci95, passed, items: items.len() }
}

/// The estimate for one item with `n` answers of which `c` are right: 1 - C(n-c, k) / C(n, k).
fn unbiased(n: usize, c: usize, k: usize) -> f64 {
    if n.saturating_sub(c) < k {
        return if c > 0 { 1.0 } else { 0.0 };
    }
    1.0 - (n - c + 1..=n).map(|i| 1.0 - k as f64 / i as f64).product::<f64>()
}

/// Draws resamples of the items and returns the range that holds the middle 95% of their means.
fn confidence_interval(estimates: &[f64], resamples: u32, seed: u64) -> [f64; 2] {
    let mut stream = blake3::Hasher::new_derive_key(SEED_CONTEXT).update(&seed.to_le_bytes()).finalize_xof();
    let mut random_bytes = vec![0; estimates.len() * 8];
    let mut means: Vec<f64> = (0..resamples.max(1))
        .map(|_| {
            stream.fill(&mut random_bytes);
            let (draws, _) = random_bytes.as_chunks::<8>();
            // A random 64-bit number times the number of items, divided by 2^64, is a random index.
            let index =
                |draw: &[u8; 8]| ((u128::from(u64::from_le_bytes(*draw)) * estimates.len() as u128) >> 64) as usize;
            draws.iter().map(|draw| estimates[index(draw)]).sum::<f64>() / estimates.len() as f64
        })
        .collect();
    means.sort_by(f64::total_cmp);
    let quantile = |share: f64| means[((means.len() - 1) as f64 * share).round() as usize];
    [quantile(0.025), quantile(0.975)]
}

#[cfg(test)]
mod tests {
    use super::{Scoring, pass_at_k, unbiased};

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
    fn the_interval_is_not_empty_at_the_ends() {
        let interval =
            |score| Scoring::default().mean_of(&[score; 40]).map(|(_, it)| it.map(|end| (end * 1000.0).round()));
        assert_eq!([interval(0.0), interval(1.0)], [Some([0.0, 88.0]), Some([912.0, 1000.0])]);
    }

    #[test]
    fn scores_include_the_published_count() {
        let items = [vec![false, true], vec![true, true], vec![false, false], vec![true, false]];
        let one = pass_at_k(&items, 1, &Scoring::default());
        assert_eq!((one.unbiased, one.passed, one.items), (Some(0.5), 2, 4));
        let two = pass_at_k(&items, 2, &Scoring::default());
        assert_eq!((two.unbiased, two.passed), (Some(0.75), 3));
        let [low, high] = two.ci95.expect("there are items");
        assert!(low < 0.75 && 0.75 < high && high <= 1.0, "{low} {high}");
        assert_eq!(pass_at_k(&items, 2, &Scoring::default()), two);
        assert_eq!(pass_at_k(&[], 1, &Scoring::default()).ci95, None);
    }
}
