//! The scores by the number of rules, with intervals that count functions.

use std::{collections::BTreeMap, fmt};

use dataset::output::pages;
use serde::Serialize;
use serde_json::{Value, json};

use super::Scored;

/// The content of `summary.json`.
#[derive(Serialize)]
pub struct Summary {
    format: u64,
    title: String,
    settings: Value,
    /// The model comes first, and then the baselines.
    players: Vec<Player>,
}

#[derive(Serialize)]
struct Player {
    name: String,
    all: Score,
    by_rules: BTreeMap<u32, Score>,
    /// The numbers of its answers, by how they ended. Those that are `unknown` do not count.
    finish_reasons: BTreeMap<&'static str, u64>,
}

/// The mean reward, in which each function counts once, with a 95% interval.
#[derive(Serialize)]
struct Score {
    functions: usize,
    answers: usize,
    /// Null without any answer.
    score: Option<f64>,
    low: f64,
    high: f64,
}

impl Score {
    fn of<'a>(answers: impl IntoIterator<Item = &'a Scored<'a>>) -> Self {
        let mut by_function = BTreeMap::<&str, Vec<f64>>::new();
        for (task, reward) in answers.into_iter().filter_map(|it| Some((it.task, it.reward?))) {
            by_function.entry(task.function_id()).or_default().push(reward);
        }
        let means = by_function.values().map(|rewards| rewards.iter().sum::<f64>() / rewards.len() as f64);
        let functions = by_function.len();
        let score = (functions > 0).then(|| means.sum::<f64>() / functions as f64);
        let (low, high) = score.map_or((0.0, 1.0), |score| wilson(score, functions as f64));
        Self { functions, answers: by_function.values().map(Vec::len).sum(), score, low, high }
    }
}

/// Wilson's 95% interval for a share of `count` trials. It is not empty at 0 or 1, as a bootstrap's would be.
fn wilson(share: f64, count: f64) -> (f64, f64) {
    const Z: f64 = 1.96;
    let weight = Z * Z / count;
    let middle = (share + weight / 2.0) / (1.0 + weight);
    let half = Z * (share * (1.0 - share) / count + weight / (4.0 * count)).sqrt() / (1.0 + weight);
    ((middle - half).max(0.0), (middle + half).min(1.0))
}

impl Summary {
    pub(super) fn of(title: &str, settings: Value, scored: &[Scored]) -> Self {
        let mut names = Vec::new();
        for answer in scored {
            if !names.contains(&answer.player) {
                names.push(answer.player);
            }
        }
        let player = |name: &str| {
            let own = || scored.iter().filter(|it| it.player == name);
            let (mut by_rules, mut finish_reasons) = (BTreeMap::new(), BTreeMap::new());
            for answer in own() {
                *finish_reasons.entry(answer.finish_reason.unwrap_or("unknown")).or_default() += 1;
                if let Some(rules) = answer.rules {
                    by_rules.entry(rules).or_insert_with(|| Score::of(own().filter(|it| it.rules == Some(rules))));
                }
            }
            Player { name: name.to_owned(), all: Score::of(own()), by_rules, finish_reasons }
        };
        let players = names.into_iter().map(player).collect();
        Self { format: evaluate::format::FORMAT, title: title.to_owned(), settings, players }
    }

    pub(super) fn page(&self) -> anyhow::Result<String> {
        pages::render(
            include_str!("report.html"),
            &json!({ "summary": self, "identity": format!("{:#}", self.settings) }),
        )
    }
}

impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { functions, answers, score, low, high } = self;
        let score = score.map_or("unknown".into(), |score| format!("{:.1}%", 100.0 * score));
        write!(f, "{score:>7}  ({:.0}% to {:.0}%; {answers} answers, {functions} functions)", 100.0 * low, 100.0 * high)
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.title)?;
        for Player { name, all, by_rules, finish_reasons } in &self.players {
            writeln!(f, "\n{name}\n  all         {all}")?;
            for (rules, score) in by_rules.iter().filter(|_| all.score > Some(0.0)) {
                writeln!(f, "  rules on: {rules} {score}")?;
            }
            for (reason, count) in finish_reasons.iter().filter(|(reason, _)| **reason != "stop") {
                writeln!(f, "  {reason}: {count} answers")?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_interval_is_that_of_the_tables() {
        let rounded = |(low, high): (f64, f64)| ((low * 1000.0).round(), (high * 1000.0).round());
        assert_eq!(rounded(super::wilson(0.5, 40.0)), (352.0, 648.0));
        assert_eq!(rounded(super::wilson(0.0, 40.0)), (0.0, 88.0));
    }
}
