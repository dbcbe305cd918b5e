//! What has become of one attempt at a task. Test sets, samples and episodes have the same outcomes.

use llm::Answer;
use serde::{Deserialize, Serialize};

/// The column `outcome` of `verdicts.jsonl`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The answer passes all tests.
    Right,
    /// The answer fails a test.
    Wrong,
    /// The reply to a deduction or an abduction states no answer. This counts as a failure.
    Unclear,
    /// The token limit has ended the answer. This counts as a failure.
    CutOff,
    /// The request has failed, or the file has no such answer.
    Unanswered,
    /// The server has refused or cut the prompt.
    Refused,
    /// The task has no valid test, or the sandboxes have failed.
    NotScoreable,
}

impl Outcome {
    /// All outcomes, each with the words that name it in a summary.
    pub const ALL: [(Self, &str); 7] = [
        (Self::Right, "right"),
        (Self::Wrong, "wrong"),
        (Self::Unclear, "unclear"),
        (Self::CutOff, "cut off"),
        (Self::Unanswered, "unanswered"),
        (Self::Refused, "refused"),
        (Self::NotScoreable, "not scoreable"),
    ];

    /// Returns the outcome of an answer that has been judged.
    pub fn of(is_cut_off: bool, passes: bool) -> Self {
        if is_cut_off {
            Self::CutOff
        } else if passes {
            Self::Right
        } else {
            Self::Wrong
        }
    }

    /// Whether the answer is right. Returns `None` if the attempt says nothing about the model.
    pub fn is_right(self) -> Option<bool> {
        match self {
            Self::Right => Some(true),
            Self::Wrong | Self::Unclear | Self::CutOff => Some(false),
            Self::Unanswered | Self::Refused | Self::NotScoreable => None,
        }
    }
}

/// Returns the model's answer, or the outcome that says why there is none. An answer that the provider has filtered
/// counts as unanswered, because it says nothing about the model.
pub fn answered(reply: Option<Answer>) -> Result<Answer, Outcome> {
    match reply {
        Some(answer) if answer.is_refused => Err(Outcome::Refused),
        Some(answer) if !answer.is_filtered => Ok(answer),
        _ => Err(Outcome::Unanswered),
    }
}
