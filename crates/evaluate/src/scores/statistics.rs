//! All intervals and p-values. Their unit is the function: answers to one task are not independent, nor are the tasks of
//! one function. So each function gives one score from 0 to 1. `tests/statistics.rs` simulates the coverage.

use std::collections::BTreeMap;

use records::Sample;
use serde::Serialize;
use statrs::function::beta::{beta_reg, inv_beta_reg};

/// The chance that each end of a 95% interval may miss the truth.
const TAIL: f64 = 0.025;
/// The quantile of the normal distribution for that tail.
const Z: f64 = 1.959_963_984_540_054;

/// A mean with its 95% confidence interval.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Estimate {
    /// The observed mean.
    pub mean: f64,
    /// The lower end.
    pub low: f64,
    /// The upper end.
    pub high: f64,
}

/// The sum and the number of the values of each function, by its id.
#[derive(Default)]
pub(super) struct FunctionSums<'a>(BTreeMap<&'a str, (f64, f64)>);

impl<'a> FunctionSums<'a> {
    /// Adds `count` values of a function, which add up to `sum`.
    pub fn add(&mut self, function: &'a str, sum: f64, count: u32) {
        let (total_sum, total_count) = self.0.entry(function).or_default();
        *total_sum += sum;
        *total_count += f64::from(count);
    }

    /// The mean of each function, in the order of their ids.
    pub fn means(self) -> Vec<f64> {
        self.0.into_values().map(|(sum, count)| sum / count).collect()
    }
}

/// The mean of each function, given values with the ids of their tasks. The order is that of the functions' ids.
pub fn by_function<'a>(values: impl IntoIterator<Item = (&'a str, f64)>) -> Vec<f64> {
    let mut sums = FunctionSums::default();
    for (id, value) in values {
        sums.add(Sample::function_id_of(id), value, 1);
    }
    sums.means()
}

/// The mean of independent scores, with the Clopper-Pearson interval. `None` without a score.
///
/// Scores between 0 and 1 count as parts of a win. They vary less than wins and losses, so the interval is then wider
/// than it has to be.
pub fn mean_of(scores: &[f64]) -> Option<Estimate> {
    if scores.is_empty() {
        return None;
    }

    let count = scores.len() as f64;
    let wins: f64 = scores.iter().sum();
    let lower_end = |wins: f64| if wins > 0.0 { inv_beta_reg(wins, count - wins + 1.0, TAIL) } else { 0.0 };
    Some(Estimate { mean: wins / count, low: lower_end(wins), high: 1.0 - lower_end(count - wins) })
}

/// The mean of paired differences from -1 to 1, with the interval of Bonett and Price (2012). That is the normal
/// interval after adding one win for each side. `None` without a difference.
pub fn mean_difference(differences: &[f64]) -> Option<Estimate> {
    if differences.is_empty() {
        return None;
    }
    let count = differences.len() as f64;
    let sum: f64 = differences.iter().sum();

    let centre = sum / (count + 2.0);
    let variance = (sum_of_squares(differences) + 2.0) / (count + 2.0) - centre * centre;
    let margin = Z * (variance / (count + 2.0)).sqrt();
    Some(Estimate { mean: sum / count, low: (centre - margin).max(-1.0), high: (centre + margin).min(1.0) })
}

/// The two-sided p-value of McNemar's exact test.
///
/// That test counts differences of one size. Differences of several sizes are treated like a set of equally large ones
/// with the same sum and the same sum of squares.
pub fn p_value(differences: &[f64]) -> f64 {
    let gains: f64 = differences.iter().map(|difference| difference.max(0.0)).sum();
    let losses: f64 = differences.iter().map(|difference| (-difference).max(0.0)).sum();
    if gains == losses {
        return 1.0;
    }

    // `size` is the size of these equal differences. `more` and `fewer` are their numbers on the two sides.
    let size = sum_of_squares(differences) / (gains + losses);
    let more = gains.max(losses) / size;
    let fewer = gains.min(losses) / size;
    // `beta_reg` gives the chance of at most `fewer` heads in `more + fewer` tosses of a fair coin.
    (2.0 * beta_reg(more, fewer + 1.0, 0.5)).min(1.0)
}

fn sum_of_squares(values: &[f64]) -> f64 {
    values.iter().map(|value| value * value).sum()
}
