//! Sums up a scorecard: the score of each player, overall and by the number of rules that a variant has switched on.

use std::{collections::BTreeMap, fmt};

use dataset::output::pages;
use serde::Serialize;
use serde_json::{Value, json};

use super::{AttemptDetails, ScorecardRow};
use crate::scoreboard::{MeanScore, Scoreboard, ScoredTask, Totals};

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
    finish_reasons: BTreeMap<&'static str, u64>,
}

impl Player {
    fn of(name: &str, scored: &[ScorecardRow]) -> Self {
        let rows = || scored.iter().filter(|row| row.details.player == name);
        let score_with = |rules| totals(rows().filter(|row| row.details.rules == Some(rules)), 0).scored;

        let mut by_rules = BTreeMap::new();
        let mut finish_reasons = BTreeMap::new();
        for answer in rows().map(|row| &row.details) {
            *finish_reasons.entry(answer.finish_reason.unwrap_or("unknown")).or_default() += 1;
            if let Some(rules) = answer.rules {
                by_rules.entry(rules).or_insert_with(|| score_with(rules));
            }
        }
        Self { name: name.to_owned(), all: totals(rows(), 0).scored, by_rules, finish_reasons }
    }
}

/// Adds up rows of one player. `old_answers` is the number of answers that were stored already. It does not affect the
/// scores, so callers that need only a score pass 0.
fn totals<'a>(rows: impl Iterator<Item = &'a ScorecardRow<'a>>, old_answers: u64) -> Totals {
    let mut board = Scoreboard::default();
    // The rows of a task follow each other, and the first has the index 0.
    for attempts in Vec::from_iter(rows).chunk_by(|_, next| next.details.index > 0) {
        let AttemptDetails { task, split, lazy_wins, .. } = attempts[0].details;
        board.add_task(
            ScoredTask { id: attempts[0].id, task, split, lazy_wins },
            attempts.iter().map(|row| row.outcome),
        );
    }
    board.totals(old_answers)
}

impl Summary {
    /// `old_answers` is `None` without a model.
    pub(super) fn of(title: &str, settings: Value, scored: &[ScorecardRow], old_answers: Option<u64>) -> Self {
        let mut names = Vec::new();
        for answer in scored.iter().map(|row| &row.details) {
            if !names.contains(&answer.player) {
                names.push(answer.player);
            }
        }
        let players = names.into_iter().map(|name| Player::of(name, scored)).collect();

        let model_rows = scored.iter().filter(|row| settings["model"] == row.details.player);
        let result = old_answers.map(|count| totals(model_rows, count));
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
