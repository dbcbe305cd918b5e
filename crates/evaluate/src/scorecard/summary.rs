//! The scores by the number of rules, with intervals that count functions.

use std::{collections::BTreeMap, fmt};

use dataset::output::pages;
use serde::Serialize;
use serde_json::{Value, json};

use super::Scored;
use crate::scoreboard::{Score, Scoreboard, Totals};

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

#[derive(Serialize)]
struct Player {
    name: String,
    all: Score,
    by_rules: BTreeMap<u32, Score>,
    /// The numbers of its answers, by how they ended. Those that are `unknown` do not count.
    finish_reasons: BTreeMap<&'static str, u64>,
}

/// Adds up rows of one player.
fn totals<'a>(rows: impl Iterator<Item = &'a Scored<'a>>, old_answers: u64) -> Totals {
    let mut board = Scoreboard::default();
    for of_task in Vec::from_iter(rows).chunk_by(|_, next| next.details.index > 0) {
        board.add_task(of_task[0].details.split, of_task[0].id, of_task.iter().map(|row| row.outcome));
    }
    board.totals(old_answers)
}

impl Summary {
    /// `old_answers` is `None` without a model.
    pub(super) fn of(title: &str, settings: Value, scored: &[Scored], old_answers: Option<u64>) -> Self {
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
                        .or_insert_with(|| totals(own().filter(|it| it.details.rules == Some(rules)), 0).scored);
                }
            }
            Player { name: name.to_owned(), all: totals(own(), 0).scored, by_rules, finish_reasons }
        };
        let players = names.into_iter().map(player).collect();
        let of_model = scored.iter().filter(|it| settings["model"] == it.details.player);
        let result = old_answers.map(|count| totals(of_model, count));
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
            for (rules, score) in by_rules.iter().filter(|_| all.score > Some(0.0)) {
                writeln!(f, "  rules on: {rules} {score}")?;
            }
            for (reason, count) in
                finish_reasons.iter().filter(|(reason, _)| !["stop", "length", "unknown"].contains(reason))
            {
                writeln!(f, "  {reason}: {count} answers")?;
            }
        }
        Ok(())
    }
}
