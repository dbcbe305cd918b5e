//! The result of the test of `--review auto`, and the messages that explain it to the user.

use serde::{Deserialize, Serialize};

/// Why a review is wrong. The later a cause stands here, the easier it is for the user to mend.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum MistakeCause {
    /// The model's review is wrong or unusable.
    Judgement,
    /// The server has given no answer.
    Refused,
    /// The answer has reached the token limit.
    CutOff,
}

/// How a model has done in the test of `--review auto`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Grade {
    /// Whether the model may review.
    pub has_passed: bool,
    /// What the model got right and wrong, as a part of a sentence.
    pub explanation: String,
    /// The cause to mend first, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) cause: Option<MistakeCause>,
}

impl Grade {
    /// Logs whether the run goes on with or without reviews.
    pub fn log(&self) {
        let explanation = &self.explanation;
        if self.has_passed {
            tracing::info!("the model reviews the functions: {explanation}");
        } else {
            let advice = self.advice();
            tracing::warn!(
                "the model has failed the review test, so the run continues as with --review off: {explanation}. {advice}"
            );
        }
    }

    /// Whether the model has failed because a server gave no answer. It may pass on another server.
    pub fn is_fault_of_server(&self) -> bool {
        !self.has_passed && self.cause == Some(MistakeCause::Refused)
    }

    /// A sentence for `run.json` if the model has failed.
    pub fn failure(&self) -> Option<String> {
        if self.has_passed {
            return None;
        }
        Some(format!("--review auto is off, because the model has failed its test: {}", self.explanation))
    }

    /// Returns an error message if the model may not derive functions.
    pub fn objection_to_deriving(&self) -> Option<String> {
        if self.has_passed {
            return None;
        }
        let explanation = &self.explanation;
        Some(format!(
            "--derive needs a strong model, and this one has failed the test of --review auto: {explanation}. Take \
             another model or another --reviewer, or choose --review on or --review off to go on with this one"
        ))
    }

    /// What the user can do about a failed test.
    pub fn advice(&self) -> &'static str {
        match self.cause {
            Some(MistakeCause::CutOff) => "Start a new run with a higher --max-tokens",
            Some(MistakeCause::Judgement) => "Take a stronger model, or insist with --review on",
            Some(MistakeCause::Refused) | None => "Fix that, and start a new run",
        }
    }
}
