//! Measurements of a function and its examples. They become columns by which users can select samples.

use foldhash::HashMap;
use records::Measures;

use super::rules::Candidate;

/// Shares are rounded to four decimal places.
const ROUNDING: f64 = 10_000.0;

pub(super) fn measure(candidate: &Candidate) -> Measures {
    let Candidate { executed, examples, coverage, .. } = candidate;
    let mut outputs: HashMap<&str, usize> = HashMap::with_capacity_and_hasher(examples.len(), Default::default());
    for example in examples.iter().filter(|example| example.returns()) {
        *outputs.entry(&example.outcome_key).or_default() += 1;
    }
    let returning: usize = outputs.values().sum();
    let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
    Measures {
        parameters: executed.function.parameters.clone(),
        lines: count(coverage.statement_count),
        branches: count(coverage.branch_count),
        coverage: coverage.statement_share().map(rounded),
        distinct_outputs: count(outputs.len()),
        top_output_share: share(outputs.values().copied().max().unwrap_or(0), returning),
        error_share: share(examples.len() - returning, examples.len()),
        ..Measures::default()
    }
}

fn share(part: usize, whole: usize) -> f64 {
    if whole == 0 { 0.0 } else { rounded(part as f64 / whole as f64) }
}

fn rounded(share: f64) -> f64 {
    (share * ROUNDING).round() / ROUNDING
}
