//! Compares two evaluations of the same tasks, answer by answer.
//!
//! An evaluation may have several kinds of verdict. Its conditions are the settings that its verdicts depend on.

use std::{collections::BTreeMap, fmt, path::Path};

use runtime::{error::Failure, saved_state::differences};
use serde::Serialize;
use serde_json::{Map, Value};

use super::{
    compat, format,
    scores::statistics::{Estimate, by_function, mean_difference, mean_of, p_value},
    verdict_file::{self, REWARD, Verdicts},
};

/// How two evaluations differ. This is what `compare --json` prints.
#[derive(Debug, Serialize)]
pub struct Comparison {
    /// The names of the two models.
    names: [String; 2],
    #[serde(skip)]
    folders: [String; 2],
    /// Number of completions that only the first evaluation has.
    only_first: usize,
    /// Number of completions that only the second evaluation has.
    only_second: usize,
    /// The conditions that differ, each with both values.
    differs: BTreeMap<String, [Value; 2]>,
    /// The comparison by each kind of verdict.
    paired: Vec<PairedVerdicts>,
    /// Number of answers whose reward is unknown in either evaluation.
    unknown: usize,
}

/// How many completions are right in both evaluations, in one, or in neither, by one kind of verdict.
#[derive(Debug, Serialize)]
struct PairedVerdicts {
    kind: &'static str,
    both: usize,
    first: usize,
    second: usize,
    neither: usize,
    /// The number of functions that these answers are about. Each counts once in the fields below.
    functions: usize,
    /// The scores of both evaluations on these answers. Null without any.
    scores: [Option<Estimate>; 2],
    /// The second score minus the first.
    difference: Option<Estimate>,
    /// The p-value of the difference.
    p: f64,
    /// The completions that are right in only one evaluation: item, index, and whether it is the second.
    changed: Vec<(String, usize, bool)>,
}

/// An answer that has a verdict in both evaluations.
struct Pair<'a> {
    id: &'a str,
    index: usize,
    /// Whether the answer is right in the first and in the second evaluation.
    is_right: [bool; 2],
}

impl PairedVerdicts {
    fn of(kind: &'static str, pairs: &[Pair]) -> Self {
        let count = |is_right| pairs.iter().filter(|pair| pair.is_right == is_right).count();
        // `a` and `b` have one score for each function, in the first and in the second evaluation.
        let [a, b] = [0, 1].map(|side| by_function(pairs.iter().map(|pair| (pair.id, f64::from(pair.is_right[side])))));
        let differences = Vec::from_iter(a.iter().zip(&b).map(|(a, b)| b - a));
        let changed = pairs.iter().filter(|pair| pair.is_right[0] != pair.is_right[1]);

        Self {
            kind,
            both: count([true, true]),
            first: count([true, false]),
            second: count([false, true]),
            neither: count([false, false]),
            functions: differences.len(),
            scores: [mean_of(&a), mean_of(&b)],
            difference: mean_difference(&differences),
            p: p_value(&differences),
            changed: changed.map(|pair| (pair.id.to_owned(), pair.index, pair.is_right[1])).collect(),
        }
    }
}

/// Compares the output folders of two evaluations.
pub fn compare(first: &Path, second: &Path) -> Result<Comparison, Failure> {
    let a = read(first)?;
    let b = read(second)?;
    let kinds = kinds_of(&a.answers);
    if kinds != kinds_of(&b.answers) {
        return Err(Failure::Usage("one evaluation is of a test set, and the other of samples or episodes".into()));
    }

    let common = a.answers.keys().filter(|key| b.answers.contains_key(key)).count();
    let mut paired = Vec::new();
    let mut unknown = 0;
    for (position, kind) in kinds.into_iter().enumerate() {
        let pairs = pairs(&a.answers, &b.answers, position);
        if kind == REWARD {
            unknown = common - pairs.len();
        }
        paired.push(PairedVerdicts::of(kind, &pairs));
    }
    if unknown == common {
        let message = "no task has a known reward in both evaluations; score both models on the same tasks";
        return Err(Failure::Usage(message.into()));
    }

    Ok(Comparison {
        names: [a.name, b.name],
        folders: [first, second].map(|folder| folder.display().to_string()),
        only_first: a.answers.len() - common,
        only_second: b.answers.len() - common,
        differs: differing_conditions(a.conditions, &b.conditions),
        paired,
        unknown,
    })
}

/// Returns the kinds of verdicts that an evaluation has. All its answers have the same ones.
fn kinds_of(answers: &Answers) -> Vec<&'static str> {
    let Some(verdicts) = answers.values().next() else { return Vec::new() };
    verdicts.iter().map(|(kind, _)| *kind).collect()
}

/// Pairs the answers for which both evaluations know the kind of verdict at this `position`.
fn pairs<'a>(first: &'a Answers, second: &Answers, position: usize) -> Vec<Pair<'a>> {
    let is_right = |verdicts: &Verdicts| verdicts.get(position).and_then(|(_, is_right)| *is_right);

    let mut pairs = Vec::new();
    for (key, verdicts) in first {
        if let Some(in_first) = is_right(verdicts)
            && let Some(in_second) = second.get(key).and_then(is_right)
        {
            let (id, index) = key;
            pairs.push(Pair { id, index: *index, is_right: [in_first, in_second] });
        }
    }
    pairs
}

/// Returns the conditions that have different values. A condition that only one evaluation has is left out, because a
/// file of answers does not record the settings with which the answers were generated.
fn differing_conditions(first: Map<String, Value>, second: &Map<String, Value>) -> BTreeMap<String, [Value; 2]> {
    let mut differing = BTreeMap::new();
    for (name, value) in first {
        if let Some(other) = second.get(&name)
            && value != *other
        {
            differing.insert(name, [value, other.clone()]);
        }
    }
    differing
}

fn in_percent(estimate: Option<Estimate>) -> String {
    let Some(Estimate { mean, low, high }) = estimate else { return "-".into() };
    format!("{:.1} [{:.1}, {:.1}]", 100.0 * mean, 100.0 * low, 100.0 * high)
}

impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { names, folders, unknown, .. } = self;
        writeln!(f, "A  {}  ({})\nB  {}  ({})\n", folders[0], names[0], folders[1], names[1])?;

        writeln!(f, "{:9}{:>22}{:>22}{:>24}{:>13}{:>11}", "score, %", "A", "B", "B - A", "McNemar's p", "functions")?;
        for PairedVerdicts { kind, scores, difference, p, functions, .. } in &self.paired {
            let [a, b, difference] = [scores[0], scores[1], *difference].map(in_percent);
            let p = if *p < 0.001 { format!("{p:.1e}") } else { format!("{p:.3}") };
            writeln!(f, "{kind:9}{a:>22}{b:>22}{difference:>24}{p:>13}{functions:11}")?;
        }
        writeln!(f, "The 95% intervals and p count functions. Below 0.05, the difference is unlikely to be chance.\n")?;

        writeln!(f, "{:9}{:>8}{:>8}{:>8}{:>8}", "right in", "both", "only A", "only B", "neither")?;
        for PairedVerdicts { kind, both, first, second, neither, .. } in &self.paired {
            writeln!(f, "{kind:9}{both:8}{first:8}{second:8}{neither:8}")?;
        }

        for difference in self.differs.iter().flat_map(|(name, [a, b])| differences(name, a, b)) {
            writeln!(f, "warning: the conditions differ: {difference}")?;
        }
        if *unknown > 0 {
            writeln!(f, "ignored: {unknown} answers whose reward is unknown in A or B")?;
        }
        let ignored = self.only_first + self.only_second;
        if ignored > 0 {
            writeln!(f, "ignored: {ignored} completions that only one evaluation has")?;
        }

        // The changed answers are listed for one kind of verdict: `clean` for a test set, and otherwise the reward.
        let listed = self.paired.iter().find(|paired| ["clean", REWARD].contains(&paired.kind));
        if let Some(PairedVerdicts { kind, changed, .. }) = listed {
            for (id, index, is_second) in changed {
                writeln!(f, "only {} is right ({kind}): {id} #{index}", if *is_second { "B" } else { "A" })?;
            }
        }
        Ok(())
    }
}

/// The verdicts on all answers, by the id of the task and the index of the answer.
type Answers = BTreeMap<(String, usize), Verdicts>;

/// One of the two evaluations.
struct StoredEvaluation {
    name: String,
    /// Everything that the verdicts depend on, except the answers.
    conditions: Map<String, Value>,
    answers: Answers,
}

fn read(folder: &Path) -> Result<StoredEvaluation, Failure> {
    format::check(folder)?;
    if !folder.join(verdict_file::FILE).exists() {
        let message =
            format!("{}: no finished output of `eval` or `benchmark`: it has no verdicts.jsonl", folder.display());
        return Err(Failure::Usage(message));
    }

    let mut summary = format::read(folder, "summary.json")?.unwrap_or_default();
    compat::upgrade_summary(&mut summary);
    let answers = verdict_file::read(folder, &summary["settings"]["model"])?;
    // Only the summary of a test set has an `identity`.
    let conditions = match summary["identity"].as_object() {
        Some(identity) => conditions_of_test_set(identity.clone(), folder)?,
        None if answers.is_empty() => {
            return Err(Failure::Usage(format!(
                "{}: no model was scored here, but only the baselines",
                folder.display()
            )));
        }
        None => conditions_of_scorecard(&summary),
    };

    let named = summary["model"].as_str().or(summary["settings"]["model"].as_str()).map(str::to_owned);
    let name = named.or(format::generation_setting(folder, "model")?).unwrap_or_else(|| "answers from a file".into());
    Ok(StoredEvaluation { name, conditions, answers })
}

fn conditions_of_test_set(identity: Map<String, Value>, folder: &Path) -> Result<Map<String, Value>, Failure> {
    let mut conditions = identity;
    conditions.remove("completions");

    if let Some(Value::Object(mut sampling)) = format::read_generation(folder)? {
        sampling.retain(|name, _| !["model", "format"].contains(&name.as_str()));
        conditions.extend(sampling);
    }
    Ok(conditions)
}

fn conditions_of_scorecard(summary: &Value) -> Map<String, Value> {
    let mut conditions = summary["settings"].as_object().cloned().unwrap_or_default();
    conditions.remove("model");
    conditions.remove("completions");
    conditions
}
