//! Reads the lines that older releases have stored in `parts.jsonl`. Those of 0.6.0 and earlier have no scoreboard.

use evaluate::scores::{Scoreboard, UNKNOWN_TASK};
use serde::{Deserialize, Deserializer, de::Error};
use serde_json::{Map, Value, json};

/// Reads the scoreboard of a shard. Releases up to 0.10.0 did not tell the tasks apart, and kept all attempts under
/// `functions`.
pub(crate) fn read_scoreboard<'de, D: Deserializer<'de>>(from: D) -> Result<Scoreboard, D::Error> {
    let mut stored = Map::deserialize(from)?;
    if let Some(functions) = stored.remove("functions").filter(|functions| *functions != json!({})) {
        let of_task = json!({ "functions": functions, "lazy": { "right": 0, "scored": 0, "all": 0 } });
        stored.insert("by_task".to_owned(), json!({ UNKNOWN_TASK: of_task }));
    }
    Scoreboard::deserialize(Value::Object(stored)).map_err(Error::custom)
}

#[cfg(test)]
mod tests {
    use evaluate::{outcome::Outcome, scores::ScoredTask};
    use serde_json::json;

    use super::read_scoreboard;

    #[test]
    fn attempts_without_a_task_count_in_all_scores_but_those_by_task() {
        let functions = json!({ "train": { "old": { "right": 1, "scored": 2, "all": 2 } } });
        let stored = json!({ "tasks": 1, "attempts": { "right": 1, "wrong": 1 }, "functions": functions });
        let mut board = read_scoreboard(stored).expect("a scoreboard");
        board.add_task(ScoredTask { id: "new", task: "induction", split: "train", lazy_wins: None }, [Outcome::Right]);

        let totals = board.totals(0);
        assert_eq!((totals.tasks, totals.attempts[&Outcome::Right]), (2, 2));
        assert_eq!((totals.scored.score, totals.by_split["train"].score), (Some(0.75), Some(0.75)));
        assert!(totals.by_task.is_empty());
    }
}
