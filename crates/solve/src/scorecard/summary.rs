//! The scores by the number of rules, with intervals that count functions.

use std::{collections::BTreeMap, fmt};

use dataset::output::pages;
use evaluate::score::Scoring;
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
    fn of<'a>(answers: impl IntoIterator<Item = &'a Scored<'a>>, scoring: &Scoring) -> Self {
        let mut by_function = BTreeMap::<&str, Vec<f64>>::new();
        for (task, reward) in answers.into_iter().filter_map(|it| Some((it.details.task, it.reward?))) {
            by_function.entry(task.function_id()).or_default().push(reward);
        }
        let means = by_function.values().map(|rewards| rewards.iter().sum::<f64>() / rewards.len() as f64);
        let (score, interval) = scoring.mean_of(&Vec::from_iter(means)).unzip();
        let (functions, [low, high]) = (by_function.len(), interval.unwrap_or([0.0, 1.0]));
        Self { functions, answers: by_function.values().map(Vec::len).sum(), score, low, high }
    }
}

impl Summary {
    pub(super) fn of(title: &str, settings: Value, scored: &[Scored], scoring: &Scoring) -> Self {
        let mut names = Vec::new();
        for answer in scored.iter().map(|row| &row.details) {
            if !names.contains(&answer.player) {
                names.push(answer.player);
            }
        }
        let player = |name: &str| {
            let own = || scored.iter().filter(|it| it.details.player == name);
            let (mut by_rules, mut finish_reasons) = (BTreeMap::new(), BTreeMap::new());
            for answer in own().map(|row| &row.details) {
                *finish_reasons.entry(answer.finish_reason.unwrap_or("unknown")).or_default() += 1;
                if let Some(rules) = answer.rules {
                    by_rules
                        .entry(rules)
                        .or_insert_with(|| Score::of(own().filter(|it| it.details.rules == Some(rules)), scoring));
                }
            }
            Player { name: name.to_owned(), all: Score::of(own(), scoring), by_rules, finish_reasons }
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
