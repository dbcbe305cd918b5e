//! `verdicts.jsonl`, which has a row for each answer to a test set, to samples or to episodes.

use std::{collections::BTreeMap, fmt::Display, path::Path};

use dataset::input::split_name;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{compat, json_lines, outcome::Outcome, summary::VERDICT_KINDS, verdict::Verdict};

pub(crate) const FILE: &str = "verdicts.jsonl";
/// The kind of verdict that all tasks have.
pub const REWARD: &str = "reward";

/// A row of the file: the columns that all rows have, and in `T` those of one kind of task.
#[derive(Serialize)]
pub struct VerdictRow<'a, T> {
    /// The id of the task.
    pub id: &'a str,
    /// 1 for a right answer and 0 for a wrong one. Null if that is unknown.
    pub reward: Option<f64>,
    /// What has become of the attempt.
    pub outcome: Outcome,
    /// The other columns. `index` is the number of the answer among those to its task, from 0.
    #[serde(flatten)]
    pub details: T,
}

impl<'a, T> VerdictRow<'a, T> {
    pub(crate) fn new(id: &'a str, outcome: Outcome, details: T) -> Self {
        Self { id, reward: outcome.is_right().map(f64::from), outcome, details }
    }
}

/// Writes the file into a folder.
pub fn write<'a, T: Serialize + 'a>(
    folder: &Path,
    rows: impl IntoIterator<Item = &'a VerdictRow<'a, T>>,
) -> anyhow::Result<()> {
    json_lines::write(&folder.join(FILE), rows)
}

/// Whether an answer is right, by each kind of verdict. `None` if that is unknown.
pub type Verdicts = Vec<(&'static str, Option<bool>)>;

/// Reads the verdicts in a folder, by the id of the task and the index of the answer.
///
/// A row about a sample or an episode names its `player`, which is a model or a baseline. Only those of `model` are read,
/// and only those of the validation split if there are any.
pub fn read(folder: &Path, model: &Value) -> Result<BTreeMap<(String, usize), Verdicts>, Failure> {
    let path = folder.join(FILE);
    let invalid = |error: &dyn Display| Failure::Usage(format!("{}: {error}", path.display()));

    let mut all = BTreeMap::new();
    let mut of_validation = BTreeMap::new();
    for line in std::fs::read_to_string(&path).map_err(|error| invalid(&error))?.lines() {
        let row: Value = serde_json::from_str(line).map_err(|error| invalid(&error))?;
        if row.get("player").is_none() {
            let verdict = Verdict::deserialize(&row).map_err(|error| invalid(&error))?;
            let kinds = verdicts_on_test_item(&row, &verdict);
            all.insert((verdict.gen_answer_id, verdict.index), kinds);
        } else if row["player"] == *model {
            let id = row["id"].as_str().ok_or_else(|| invalid(&"a row has no `id`"))?;
            // The rows of a task are in the order of their indices, so the index is the number of the task's rows that
            // were read before.
            let all = if row["split"] == split_name(true) { &mut of_validation } else { &mut all };
            let index = all.range((id.to_owned(), 0)..=(id.to_owned(), usize::MAX)).count();
            all.insert((id.to_owned(), index), vec![(REWARD, row["reward"].as_f64().map(|reward| reward == 1.0))]);
        }
    }
    Ok(if of_validation.is_empty() { all } else { of_validation })
}

/// Returns all kinds of verdicts in a row about an item of a test set. `verdict` was read from the same row.
fn verdicts_on_test_item(row: &Value, verdict: &Verdict) -> Verdicts {
    let outcome = compat::outcome_in(row, verdict);
    // If the item has scoreable inputs, only a failure of the sandboxes makes an answer not scoreable.
    let is_void = outcome == Outcome::NotScoreable && verdict.clean.is_correct().is_some();
    let is_known = !matches!(outcome, Outcome::Refused | Outcome::Unanswered) && !is_void;

    let mut kinds =
        VERDICT_KINDS.map(|(kind, is_correct)| (kind, if is_known { is_correct(verdict) } else { None })).to_vec();
    kinds.push((REWARD, outcome.is_right()));
    kinds
}
