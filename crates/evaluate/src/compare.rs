//! Compares two evaluations of the same test set, completion by completion.

use std::{collections::BTreeMap, fmt, path::Path};

use runtime::{error::Failure, saved_state::differences};
use serde::Serialize;
use serde_json::{Map, Value};

use super::{format, summary::VERDICT_KINDS, verdict::Verdict};

/// How two evaluations differ. This is what `compare --json` prints.
#[derive(Debug, Serialize)]
pub struct Comparison {
    /// Number of completions that only the first evaluation has.
    only_first: usize,
    only_second: usize,
    /// The conditions that differ, each with both values.
    differs: BTreeMap<String, [Value; 2]>,
    paired: Vec<PairedVerdicts>,
}

/// How many completions are right in both evaluations, in one, or in neither, by one kind of verdict.
#[derive(Debug, Serialize)]
struct PairedVerdicts {
    kind: &'static str,
    both: usize,
    first: usize,
    second: usize,
    neither: usize,
    p: f64,
    /// The completions that are right in only one evaluation: item, index, and whether it is the second.
    changed: Vec<(String, usize, bool)>,
}

/// Compares the output folders of two evaluations.
pub fn compare(first: &Path, second: &Path) -> Result<Comparison, Failure> {
    let conditions = [read_conditions(first)?, read_conditions(second)?];
    let values = |name: &String| conditions.each_ref().map(|table| table.get(name).cloned().unwrap_or_default());
    let differs = conditions.iter().flat_map(Map::keys).map(|name| (name.clone(), values(name)));
    let (a, b) = (read_verdicts(first)?, read_verdicts(second)?);
    let common: Vec<(&Verdict, &Verdict)> = a.iter().filter_map(|(key, a)| Some((a, b.get(key)?))).collect();
    let paired = VERDICT_KINDS.map(|(kind, is_correct)| {
        let pairs: Vec<_> = common.iter().filter_map(|(a, b)| Some((a, (is_correct(a)?, is_correct(b)?)))).collect();
        let count = |pair| pairs.iter().filter(|(_, other)| *other == pair).count();
        let [both, first, second, neither] = [(true, true), (true, false), (false, true), (false, false)].map(count);
        let changed = pairs.iter().filter(|(_, (a, b))| a != b);
        let changed = changed.map(|(row, (_, b))| (row.gen_answer_id.clone(), row.index, *b)).collect();
        PairedVerdicts { kind, both, first, second, neither, p: mcnemar_p_value(first, second), changed }
    });
    Ok(Comparison {
        only_first: a.len() - common.len(),
        only_second: b.len() - common.len(),
        differs: differs.filter(|(_, [a, b])| a != b).collect(),
        paired: paired.into(),
    })
}

impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "{:9}{:>8}{:>8}{:>8}{:>8}{:>14}",
            "right in", "both", "only A", "only B", "neither", "McNemar's p"
        )?;
        for PairedVerdicts { kind, both, first, second, neither, p, .. } in &self.paired {
            writeln!(f, "{kind:9}{both:8}{first:8}{second:8}{neither:8}{p:14.2e}")?;
        }
        for difference in self.differs.iter().flat_map(|(name, [a, b])| differences(name, a, b)) {
            writeln!(f, "warning: the conditions differ: {difference}")?;
        }
        let ignored = self.only_first + self.only_second;
        if ignored > 0 {
            writeln!(f, "ignored: {ignored} completions that only one evaluation has")?;
        }
        for (id, index, is_second) in self.paired.iter().filter(|it| it.kind == "clean").flat_map(|it| &it.changed) {
            writeln!(f, "only {} is right (clean): {id} #{index}", if *is_second { "B" } else { "A" })?;
        }
        Ok(())
    }
}

/// Everything that verdicts depend on, except the completions.
fn read_conditions(folder: &Path) -> Result<Map<String, Value>, Failure> {
    format::check(folder)?;
    let summary = format::read(folder, "summary.json")?.unwrap_or_default();
    let mut conditions = summary["identity"].as_object().cloned().unwrap_or_default();
    conditions.remove("completions");
    conditions.insert("items".into(), summary["items"].clone()); // the identity of format 2 lacks it
    Ok(conditions)
}

/// The verdicts of an evaluation, by the id of the item and the number of the completion.
fn read_verdicts(folder: &Path) -> Result<BTreeMap<(String, usize), Verdict>, Failure> {
    let path = folder.join("verdicts.jsonl");
    let usage_error = |error: &dyn fmt::Display| Failure::Usage(format!("{}: {error}", path.display()));
    let text = std::fs::read_to_string(&path).map_err(|error| usage_error(&error))?;
    let row = |line| {
        let row: Verdict = serde_json::from_str(line).map_err(|error| usage_error(&error))?;
        Ok(((row.gen_answer_id.clone(), row.index), row))
    };
    text.lines().map(row).collect()
}

/// The p-value of McNemar's exact test: the probability of a split at least this uneven if both sides were equally
/// good.
fn mcnemar_p_value(first: usize, second: usize) -> f64 {
    let (n, fewer) = (first + second, first.min(second));
    // Sums 2^-n * C(n, i), with logarithms because n may be large.
    let (mut term, mut sum) = (-(n as f64) * std::f64::consts::LN_2, 0.0);
    for i in 0..=fewer {
        sum += term.exp();
        term += ((n - i) as f64 / (i + 1) as f64).ln();
    }
    (2.0 * sum).min(1.0)
}

#[cfg(test)]
mod tests {
    use super::mcnemar_p_value;

    #[test]
    fn p_values_are_those_of_the_sign_test() {
        for (first, second, expected) in [(0, 0, 1.0), (0, 1, 1.0), (0, 6, 0.03125), (6, 0, 0.03125), (2, 8, 0.109_375)]
        {
            assert!((mcnemar_p_value(first, second) - expected).abs() < 1e-12, "{first} {second}");
        }
        assert!(mcnemar_p_value(5000, 5000) > 0.99);
        assert!(mcnemar_p_value(100, 2000) < 1e-100);
    }
}
