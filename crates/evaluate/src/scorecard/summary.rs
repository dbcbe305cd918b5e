//! Sums up a scorecard: the score of each player, overall and by the number of rules that a variant has switched on.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use dataset::output::pages;
use serde::Serialize;
use serde_json::{Value, json};

use super::ScorecardRow;
use crate::scores::{MeanScore, Totals, count_each};

/// The content of `summary.json`.
#[derive(Serialize)]
pub struct Summary {
    format: u64,
    title: String,
    settings: Value,
    /// Null without a model.
    result: Option<Totals>,
    /// The model comes first, and then the baselines.
    players: Vec<Player>,
}

/// The scores of the model or of one baseline.
#[derive(Serialize)]
struct Player {
    name: String,
    all: MeanScore,
    by_rules: BTreeMap<u32, MeanScore>,
    /// The number of answers with each finish reason, such as `stop` or `length`. Answers whose reason is `unknown` do
    /// not count in the scores.
    finish_reasons: BTreeMap<&'static str, usize>,
}

impl Player {
    fn of(name: &str, scored: &[&ScorecardRow]) -> Self {
        let rows = || scored.iter().copied().filter(|row| row.details.player == name);
        let score_with = |rules| score_of(rows().filter(|row| row.details.rules == Some(rules)));
        let numbers_of_rules = BTreeSet::from_iter(rows().filter_map(|row| row.details.rules));

        Self {
            name: name.to_owned(),
            all: score_of(rows()),
            by_rules: numbers_of_rules.into_iter().map(|rules| (rules, score_with(rules))).collect(),
            finish_reasons: count_each(&[], rows().map(|row| row.details.finish_reason.unwrap_or("unknown"))),
        }
    }
}

fn score_of<'a>(rows: impl Iterator<Item = &'a ScorecardRow<'a>>) -> MeanScore {
    MeanScore::of(rows.map(|row| (row.id, row.outcome)))
}

impl Summary {
    /// `result` is `None` without a model.
    pub(super) fn of(title: &str, settings: Value, scored: &[&ScorecardRow], result: Option<Totals>) -> Self {
        let mut names = Vec::new();
        for answer in scored.iter().map(|row| &row.details) {
            if !names.contains(&answer.player) {
                names.push(answer.player);
            }
        }
        let players = names.into_iter().map(|name| Player::of(name, scored)).collect();
        Self { format: crate::format::FORMAT, title: title.to_owned(), settings, result, players }
    }

    pub(super) fn page(&self) -> anyhow::Result<String> {
        let result = self.result.as_ref().map(Totals::to_string);
        pages::render(
            include_str!("report.html"),
            &json!({ "summary": self, "result": result, "identity": format!("{:#}", self.settings) }),
        )
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.title)?;
        if let Some(result) = &self.result {
            write!(f, "{result}")?;
        }

        for Player { name, all, by_rules, finish_reasons } in &self.players {
            let role = if self.settings["model"] == *name { "model" } else { "baseline" };
            writeln!(f, "\n{role}: {name}\n  score       {all}")?;
            // Without any right answer, the scores by rules would all be 0.
            if all.score > Some(0.0) {
                for (rules, score) in by_rules {
                    writeln!(f, "  rules on: {rules} {score}")?;
                }
            }
            for (reason, count) in finish_reasons {
                let is_ordinary = ["stop", "length", "unknown"].contains(reason);
                if !is_ordinary {
                    writeln!(f, "  {reason}: {count} answers")?;
                }
            }
        }
        Ok(())
    }
}
