//! Converts records that older releases have stored.

use serde::{Deserialize, Deserializer, de::Error as _};
use serde_json::{Value, json};

use crate::{Execution, Mark};

/// What a review stored in format 4, where an execution had no [`Mark`] yet.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Format4Marks {
    /// Indices of the executions on which the blind attempt has another result.
    differences: Vec<usize>,
    /// The number of executions at the end of the list that are counterexamples.
    counterexamples: usize,
}

impl Format4Marks {
    /// Gives the executions the marks that later formats would have stored.
    pub(crate) fn apply_to(self, executions: &mut [Execution]) {
        let first_counterexample = executions.len().saturating_sub(self.counterexamples);
        for (index, execution) in executions.iter_mut().enumerate() {
            if index >= first_counterexample {
                execution.mark = Some(Mark::Counterexample);
            } else if self.differences.contains(&index) {
                execution.mark = Some(Mark::FailedTest);
            }
        }
    }
}

/// Reads the question of a review. A message of format 12 may still wait in a queue, and asks the reviewer in one of three
/// ways.
pub(crate) fn question<'de, D: Deserializer<'de>, Q: Deserialize<'de>>(deserializer: D) -> Result<Q, D::Error> {
    let judge =
        |listing: &Value, judgements: &[&str]| json!({ "judge": { "listing": listing, "judgements": judgements } });

    let stored = Value::deserialize(deserializer)?;
    let current = match only_field(&stored) {
        Some(("review", listing)) => judge(listing, &["correct", "nontrivial", "inferable", "realistic", "name"]),
        Some(("questions", listing)) => judge(listing, &["correct", "realistic"]),
        Some(("calls", listing)) => judge(listing, &["realistic"]),
        _ => stored,
    };
    Q::deserialize(current).map_err(D::Error::custom)
}

/// Reads the answer to the question of a review, like [`question`].
pub(crate) fn answer<'de, D: Deserializer<'de>, A: Deserialize<'de>>(deserializer: D) -> Result<A, D::Error> {
    let stored = Value::deserialize(deserializer)?;
    let current = match only_field(&stored) {
        Some(("review" | "questions", opinion)) => json!({ "judge": opinion }),
        Some(("calls", Value::Null)) => json!({ "judge": null }),
        Some(("calls", kept)) => json!({ "judge": { "kept": kept } }),
        _ => stored,
    };
    A::deserialize(current).map_err(D::Error::custom)
}

/// The name and the content of an enum's variant in JSON.
fn only_field(variant: &Value) -> Option<(&str, &Value)> {
    let (name, content) = variant.as_object()?.iter().next()?;
    Some((name, content))
}
