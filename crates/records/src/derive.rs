//! A function that a model derives from a seed (`--derive`).

use serde::{Deserialize, Serialize};

use crate::{Function, Generation};

/// Where a derived function comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Lineage {
    /// See [`crate::Traits::parent`].
    pub parent: String,
    /// See [`crate::Traits::level`].
    pub level: u32,
    /// See [`crate::Traits::family`].
    pub family: String,
    /// Its number among the functions of its seed, from 1.
    pub variant: u32,
    /// The source of the seed, without comments and docstrings.
    pub seed: String,
    /// What the model meant the function to do. Only the reviewer sees it.
    pub intent: String,
    /// Whether the reviewer has mended an accident in it. It may do so once.
    #[serde(skip_serializing_if = "crate::function::is_false")]
    pub is_mended: bool,
}

/// What a row of a finished dataset says about its function.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ancestor {
    /// The name of the function. If it is empty, the last function is meant.
    pub name: String,
    /// See [`crate::Traits::level`].
    pub level: u32,
    /// See [`crate::Traits::family`].
    pub family: Option<String>,
    /// Whether the row is in the validation split.
    pub validation: bool,
}

/// Code from which the model is to derive a function.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Seed {
    /// The item. It has the id and the lineage of the new function, and the code of the seed.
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
    /// What was wrong with it. The model reads this text.
    pub problem: String,
    /// The prompt and completion tokens that it has cost.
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
