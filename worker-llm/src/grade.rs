//! The result of the test of `--review auto`, and the messages that explain it to the user.

use records::review::Judgements;
use serde::Serialize;

/// How a model has done in the test of `--review auto`. The module `compat` reads it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Grade {
    /// The name of the model, if it is known.
    pub model: Option<String>,
    /// The judgements that the model is not asked for.
    pub untrusted: Judgements,
    /// What the model got right and wrong, as a part of a sentence.
    pub explanation: String,
    /// Whether an answer has reached the token limit.
    pub is_cut_off: bool,
}

impl Grade {
    /// Whether this model has taken the test.
    pub fn is_of(&self, model: &str) -> bool {
        self.model.as_deref() == Some(model)
    }

    /// Logs what the model judges.
    pub fn log(&self) {
        match self.failure() {
            None => tracing::info!("the model reviews the functions: {}", self.explanation),
            Some(failure) => tracing::warn!("{failure}. {}", self.advice()),
        }
    }

    /// A sentence for `status` and `doctor` if the model is not trusted with every judgement.
    pub fn failure(&self) -> Option<String> {
        if self.untrusted.is_empty() {
            return None;
        }
        let subjects = self.untrusted.subjects();
        Some(format!("the model is not asked to judge {subjects}. In the review test, {}", self.explanation))
    }

    /// Returns an error message if the model may not derive functions.
    pub fn objection_to_deriving(&self) -> Option<String> {
        if self.untrusted.spare_review() {
            return None;
        }
        let explanation = &self.explanation;
        Some(format!(
            "--derive needs a strong model, and this one has failed the test of --review auto: {explanation}. Take \
             another model or another --reviewer, or choose --review on or --review off to go on with this one"
        ))
    }

    fn advice(&self) -> &'static str {
        if self.is_cut_off {
            "Some answers were cut off, so start a new run with a higher --max-tokens"
        } else {
            "Name a stronger model with --reviewer, or insist with --review on"
        }
    }
}
