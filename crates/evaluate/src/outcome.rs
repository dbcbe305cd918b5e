//! What has become of one attempt at a task. Test sets, samples and episodes have the same outcomes.

use llm::Answer;
use serde::{Deserialize, Serialize};

/// The column `outcome` of `verdicts.jsonl`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The answer passes all tests.
    Right,
    /// It fails one.
    Wrong,
    /// The token limit has ended it. That counts as a failure.
    CutOff,
    /// The request has failed, or the file has no such answer.
    Unanswered,
    /// The server has refused or cut the prompt.
    Refused,
    /// The task has no valid test, or the sandboxes have failed.
    NotScoreable,
}

impl Outcome {
    /// Each with its name in a sentence.
    pub const ALL: [(Self, &str); 6] = [
        (Self::Right, "right"),
        (Self::Wrong, "wrong"),
        (Self::CutOff, "cut off"),
        (Self::Unanswered, "unanswered"),
        (Self::Refused, "refused"),
        (Self::NotScoreable, "not scoreable"),
    ];

    /// That of an answer which has been judged.
    pub fn of(is_cut_off: bool, passes: bool) -> Self {
        match (is_cut_off, passes) {
            (true, _) => Self::CutOff,
            (false, true) => Self::Right,
            (false, false) => Self::Wrong,
        }
    }

    /// `None` if the attempt says nothing about the model.
    pub fn is_right(self) -> Option<bool> {
        match self {
            Self::Right => Some(true),
            Self::Wrong | Self::CutOff => Some(false),
            Self::Unanswered | Self::Refused | Self::NotScoreable => None,
        }
    }
}

/// The answer of the model, or why there is none. A filter of the provider says nothing about the model.
pub fn answered(reply: Option<Answer>) -> Result<Answer, Outcome> {
    match reply {
        Some(answer) if answer.is_refused => Err(Outcome::Refused),
        Some(answer) if !answer.is_filtered => Ok(answer),
        _ => Err(Outcome::Unanswered),
    }
}
