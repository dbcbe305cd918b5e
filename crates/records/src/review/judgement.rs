//! What the reviewer and the blind reader have found.

use serde::{Deserialize, Serialize};

use crate::reason::Reason;

/// Why a model rejects a function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    /// `buggy`, `trivial`, `not_inferable` or `needs_objects`.
    pub reason: Reason,
    /// The model's explanation.
    pub sentence: String,
}

/// How a model has fared that saw only the prompt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Attempt {
    /// There was no attempt, or it got no complete answer.
    #[default]
    None,
    /// The answer passed the tests, and had the same results on all ordinary fresh inputs.
    Passed,
    /// The answer fitted the shown examples, and differed on a test or on another ordinary input.
    Differed,
    /// The answer did not fit the shown examples.
    Failed,
    /// It could not be found out whether the answer differs on ordinary inputs.
    Unknown,
}

/// What a model says about a function. Nothing of it is checked yet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Opinion {
    /// Why the function must not become a sample.
    pub fault: Option<Fault>,
    /// Indices of the executions to keep.
    pub kept: Vec<usize>,
    /// Indices of the executions whose input is invalid, but which the function handles on purpose.
    pub invalid: Vec<usize>,
    /// Python code that builds a list `examples` of further inputs.
    pub examples: Option<String>,
    /// A cleaner program. If there is a `fault`, this is the program in which the model has mended it.
    pub rewrite: Option<String>,
    /// Python code that defines `generate(rng)`, which makes random inputs for the function.
    #[serde(default)]
    pub generator: Option<String>,
    /// See [`Review::masks_name`](super::record::Review::masks_name).
    #[serde(default)]
    pub masks_name: bool,
}
