//! Compares two evaluations of the same tasks, answer by answer.

use std::{collections::BTreeMap, fmt, path::Path};

use records::Sample;
use runtime::{error::Failure, saved_state::differences};
use serde::Serialize;
use serde_json::{Map, Value};

use super::{
    DEFAULT_TOLERANCE, format,
    verdict_file::{self, REWARD, Verdicts},
};

/// How two evaluations differ. This is what `compare --json` prints.
#[derive(Debug, Serialize)]
pub struct Comparison {
    /// Number of completions that only the first evaluation has.
    only_first: usize,
    only_second: usize,
    /// The conditions that differ, each with both values.
    differs: BTreeMap<String, [Value; 2]>,
    paired: Vec<PairedVerdicts>,
    /// Number of answers to samples or episodes whose reward is unknown in either evaluation.
    #[serde(skip_serializing_if = "Option::is_none")]
    unknown: Option<usize>,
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
    let ((first_conditions, a), (second_conditions, b)) = (read(first)?, read(second)?);
    let conditions = [first_conditions, second_conditions];
    let values = |name: &String| conditions.each_ref().map(|table| table.get(name).cloned().unwrap_or_default());
    let differs = conditions.iter().flat_map(Map::keys).map(|name| (name.clone(), values(name)));
    let kinds_of = |all: &Answers| Vec::from_iter(all.values().take(1).flatten().map(|(kind, _)| *kind));
    if kinds_of(&a) != kinds_of(&b) {
        return Err(Failure::Usage("one evaluation is of a test set, and the other of samples or episodes".into()));
    }
    let common: Vec<_> = a.iter().filter_map(|(key, a)| Some((key, a, b.get(key)?))).collect();
    let paired = kinds_of(&a).into_iter().enumerate().map(|(at, kind)| {
        let pairs: Vec<_> =
            common.iter().filter_map(|(key, a, b)| Some((key, (a.get(at)?.1?, b.get(at)?.1?)))).collect();
        let count = |pair| pairs.iter().filter(|(_, other)| *other == pair).count();
        let [both, first, second, neither] = [(true, true), (true, false), (false, true), (false, false)].map(count);
        let changed = pairs.iter().filter(|(_, (a, b))| a != b);
        let changed: Vec<_> = changed.map(|((id, index), (_, b))| (id.clone(), *index, *b)).collect();
        let p = if kind == REWARD { p_value_by_function(&changed) } else { mcnemar_p_value(first, second) };
        PairedVerdicts { kind, both, first, second, neither, p, changed }
    });
    let paired: Vec<PairedVerdicts> = paired.collect();
    let known = paired.iter().find(|it| it.kind == REWARD).map(|it| it.both + it.first + it.second + it.neither);
    if known == Some(0) {
        return Err(Failure::Usage("no task has a known reward in both evaluations".into()));
    }
    Ok(Comparison {
        only_first: a.len() - common.len(),
        only_second: b.len() - common.len(),
        differs: differs.filter(|(_, [a, b])| a != b).collect(),
        paired,
        unknown: known.map(|known| common.len() - known),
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
        if let Some(unknown) = self.unknown {
            writeln!(f, "p counts functions. Below 0.05, the difference is unlikely to be chance.")?;
            if unknown > 0 {
                writeln!(f, "ignored: {unknown} answers whose reward is unknown in A or B")?;
            }
        }
        let ignored = self.only_first + self.only_second;
        if ignored > 0 {
            writeln!(f, "ignored: {ignored} completions that only one evaluation has")?;
        }
        for PairedVerdicts { kind, changed, .. } in self.paired.iter().filter(|it| ["clean", REWARD].contains(&it.kind))
        {
            for (id, index, is_second) in changed {
                writeln!(f, "only {} is right ({kind}): {id} #{index}", if *is_second { "B" } else { "A" })?;
            }
        }
        Ok(())
    }
}

/// By the id of the task and the index of the answer.
type Answers = BTreeMap<(String, usize), Verdicts>;

/// Everything that the verdicts of an evaluation depend on except the answers, and those verdicts.
fn read(folder: &Path) -> Result<(Map<String, Value>, Answers), Failure> {
    format::check(folder)?;
    if !folder.join(verdict_file::FILE).exists() {
        let message =
            format!("{}: no finished output of `eval` or `benchmark`: it has no verdicts.jsonl", folder.display());
        return Err(Failure::Usage(message));
    }
    let summary = format::read(folder, "summary.json")?.unwrap_or_default();
    let answers = verdict_file::read(folder, &summary["settings"]["model"])?;
    let conditions = match summary["identity"].as_object().cloned() {
        Some(mut conditions) => {
            conditions.remove("completions");
            conditions.insert("items".into(), summary["items"].clone()); // the identity of format 2 lacks it
            conditions
        }
        None if answers.is_empty() => {
            return Err(Failure::Usage(format!(
                "{}: no model was scored here, but only the baselines",
                folder.display()
            )));
        }
        None => {
            let mut conditions = summary["settings"].as_object().cloned().unwrap_or_default();
            conditions.remove("model");
            conditions.entry("float_tolerance").or_insert(DEFAULT_TOLERANCE.into()); // 0.5.0 knew no other
            conditions
        }
    };
    Ok((conditions, answers))
}

/// The answers to one function are not independent. So each function counts once, for the side that wins more of its tasks.
fn p_value_by_function(changed: &[(String, usize, bool)]) -> f64 {
    let mut leads = BTreeMap::<&str, i64>::new();
    for (id, _, is_second) in changed {
        *leads.entry(Sample::function_id_of(id)).or_default() += if *is_second { -1 } else { 1 };
    }
    let with_sign = |sign| leads.values().filter(|lead| lead.signum() == sign).count();
    mcnemar_p_value(with_sign(1), with_sign(-1))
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
    use super::{mcnemar_p_value, p_value_by_function};

    #[test]
    fn the_variants_of_a_function_count_once() {
        let wins = |name: &'static str| (0..5).map(move |setting| (format!("{name}/variant-{setting}"), 0, true));
        let changed = Vec::from_iter(wins("f").chain(wins("g")));
        assert!((p_value_by_function(&changed) - 0.5).abs() < 1e-12);
    }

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
