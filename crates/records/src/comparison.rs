use crate::{Call, Example};

/// An answer equals a function only if it has the same results on at least so many fresh inputs.
pub const MIN_COMPARED: usize = 10;

/// Whether an answer is the same function as that of a sample.
#[derive(Clone, Debug, PartialEq)]
pub enum Comparison {
    /// It has the same results on all examples, and on enough fresh inputs.
    Equal {
        /// The number of these inputs.
        compared: usize,
    },
    /// It has another result somewhere, or does not finish.
    Differs(Difference),
    /// No difference is known, but the comparison is incomplete.
    Unknown(Unknown),
}

/// Where an answer differs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Difference {
    /// Whether it finishes on all examples, and is right on those that the prompt shows.
    pub fits_prompt: bool,
    /// What goes wrong. It names a held-out test only if nothing else is known.
    pub failure: String,
    /// The indices of the examples that it fails.
    pub failed: Vec<usize>,
    /// The number of fresh inputs that it was called on. One that it does not finish is the last.
    pub compared: usize,
    /// Those of them on which it differs, with the true results, in the order of the calls.
    pub fresh: Vec<Example>,
}

/// Why a comparison is incomplete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unknown {
    /// The sandboxes failed on one of the two programs.
    SandboxFailed,
    /// The answer passes all examples, but there are fewer than [`MIN_COMPARED`] fresh inputs.
    TooFewInputs {
        /// Their number.
        compared: usize,
    },
}

/// What a generator gives for each seed: a call, or what went wrong.
pub type Draws = Vec<Result<Call, String>>;
