//! The messages of `--derive`, with which a model writes a new function from a seed.

use serde::{Deserialize, Serialize};

pub use crate::lineage::{Ancestor, Lineage};
use crate::{Function, Generation};

/// Code from which the model is to derive a function.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Seed {
    /// Has the id and the lineage that the new function will get, but still the code of the seed.
    pub function: Function,
    /// The value of `--imports`.
    #[serde(default)]
    pub imports: Vec<String>,
    /// The first answer, if it could not be used.
    #[serde(default)]
    pub failed: Option<FailedAnswer>,
}

/// An answer without a usable function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedAnswer {
    /// What was wrong with the answer. The model reads this text.
    pub problem: String,
    /// What the answer has cost: `[prompt tokens, completion tokens]`.
    pub tokens: [u64; 2],
}

/// A seed with the model's answer, of which nothing is checked yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Derivation {
    /// The request.
    #[serde(flatten)]
    pub seed: Seed,
    /// The answer, with the tokens of all answers so far.
    pub generation: Generation,
    /// See [`crate::GeneratedInputs::repairs_left`].
    pub repairs_left: u32,
    /// See [`crate::GeneratedInputs::wants_review`].
    pub wants_review: bool,
}
