//! One attempt at a sample or at an episode.

use llm::Answer;
use serde_json::Value;

use crate::{judge::Finding, outcome::Outcome};

/// A judged answer. If the attempt has none, the error holds the outcome that says why.
pub type Attempt = Result<Judged, Outcome>;

/// An answer with its verdict.
pub struct Judged {
    /// How the attempt has ended.
    pub ending: Ending,
    /// The model's last turn.
    pub answer: Answer,
    /// Whether the answer is right, and what goes wrong if it is not.
    pub finding: Finding,
    /// All turns of an episode, in the form that chat templates take.
    pub messages: Vec<Value>,
    /// Whether a tool call was garbled, or beyond the budget.
    pub has_mistakes: bool,
}

/// Returns the outcome under which an attempt is counted.
pub fn outcome_of(attempt: &Attempt) -> Outcome {
    match attempt {
        Ok(judged) if judged.finding.failure == reward::UNCLEAR => Outcome::Unclear,
        Ok(judged) => Outcome::of(judged.ending == Ending::CutOff, judged.finding.passes()),
        Err(outcome) => *outcome,
    }
}

/// How an attempt has ended. Only an attempt that ends with `Answer` can be right.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The model has answered.
    Answer,
    /// A turn has reached the token limit.
    CutOff,
    /// The tool calls of an episode cannot be read.
    GarbledCalls,
    /// The tool calls of an episode have gone beyond its budget.
    TooManyCalls,
}

impl Ending {
    pub(crate) fn of(answer: &Answer) -> Self {
        if answer.is_unfinished() { Self::CutOff } else { Self::Answer }
    }

    /// The value of the column `finish_reason`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Answer => "stop",
            Self::CutOff => "length",
            Self::GarbledCalls => "garbled_calls",
            Self::TooManyCalls => "too_many_calls",
        }
    }

    /// Explains why an attempt with this ending fails. The text is empty for an ordinary answer.
    pub(crate) fn describe(self) -> &'static str {
        match self {
            Self::Answer => "",
            Self::CutOff => "the answer is cut off",
            Self::GarbledCalls => "its tool calls cannot be read",
            Self::TooManyCalls => "it went on calling tools when none was left",
        }
    }
}
