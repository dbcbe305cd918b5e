//! The result of comparing a model's answer with the function of a sample.
//!
//! Both run on the sample's examples, and on fresh inputs.

use crate::{Call, Example};

/// An answer equals a function only if it has the same results on at least this many fresh inputs.
pub const MIN_COMPARED: usize = 10;

/// Whether an answer is the same function as that of a sample.
#[derive(Clone, Debug, PartialEq)]
pub enum Comparison {
    /// The answer has the same results on all examples, and on enough fresh inputs.
    Equal {
        /// The number of fresh inputs.
        compared: usize,
    },
    /// The answer has another result somewhere, or does not finish.
    Differs(Difference),
    /// No difference is known, but the comparison is incomplete.
    Unknown(Unknown),
}

/// Where an answer differs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Difference {
    /// Whether the answer finishes on all examples, and is right on those that the prompt shows.
    pub fits_prompt: bool,
    /// What goes wrong. The text names a held-out test only if nothing else is known.
    pub failure: String,
    /// The indices of the examples that the answer fails.
    pub failed: Vec<usize>,
    /// The number of fresh inputs that the answer was called on. The calls stop at the first that does not finish.
    pub compared: usize,
    /// The fresh inputs on which the answer differs, with the true results, in the order of the calls.
    pub fresh: Vec<Example>,
}

/// Why a comparison is incomplete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unknown {
    /// The sandboxes failed on one of the two programs.
    SandboxFailed,
    /// The answer passes all examples, but there are fewer than [`MIN_COMPARED`] fresh inputs.
    TooFewInputs {
        /// The number of fresh inputs.
        compared: usize,
    },
}

/// What a generator gives for each random seed: a call, or what went wrong.
pub type Draws = Vec<Result<Call, String>>;
