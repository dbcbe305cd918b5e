//! The review of an executed function: what goes to the model, what comes back, and what the record keeps of it.
//!
//! The reviewer judges the function and its calls, and writes a generator. The blind reader tries to write the
//! function, and asks for the results of calls that it cannot infer from the prompt. The function that it writes is the
//! *blind attempt*.

pub(crate) mod judgement;
pub(crate) mod record;

use serde::{Deserialize, Serialize};

pub use self::{
    judgement::{Attempt, Fault, Opinion},
    record::{Review, Rewrite},
};
pub use crate::compat::Format4Marks;
use crate::{Call, ExecutedFunction, Function};

/// A function for which inputs are to be written, in a run that may review it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Submitted {
    /// The function.
    #[serde(flatten)]
    pub function: Function,
    /// Whether the function may be reviewed. This is false if the run has no columns for reviews.
    pub reviewable: bool,
}

/// An executed function on its way back to the model.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReviewRequest {
    /// The record so far. The model does not see this record. It sees only `question`.
    #[serde(flatten)]
    pub executed: ExecutedFunction,
    /// What to ask.
    pub question: Question,
    /// Where the review goes on once the answer has come.
    pub phase: Asked,
}

/// The phase of a review that waits for the model, with what is needed to go on.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, strum::AsRefStr, strum::VariantNames)]
#[serde(rename_all = "snake_case")]
pub enum Asked {
    /// Waits for the review itself.
    Review,
    /// Waits for a better generator. The reviewer's additions are applied to the calls once it has come.
    Generator(Additions),
    /// Waits for the reviewer to choose among the calls that the search for further inputs has found.
    Finds,
    /// Waits for a blind attempt at the prompt with this plan.
    Attempt(Box<PromptPlan>),
    /// Waits for the reviewer to choose among the calls that the reader has asked for, and those that refute its
    /// attempt.
    Evidence,
}

/// What a reviewer has said about the function's calls, and what has not been applied to them yet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Additions {
    /// Further calls.
    pub calls: Vec<Call>,
    /// See [`Opinion::invalid`].
    pub invalid: Vec<usize>,
    /// A generator that works, but whose inputs vary too little. This generator is used if neither the model nor the
    /// built-in heuristics can make its inputs more varied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub narrow_generator: Option<String>,
}

/// What a prompt asks for, and which calls it shows and tests.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PromptPlan {
    /// See [`crate::Sample::function_name`].
    pub function_name: String,
    /// See [`crate::Sample::code`].
    pub code: String,
    /// See [`crate::Sample::given`].
    pub given: String,
    /// For each example, the index of its execution.
    pub rows: Vec<usize>,
    /// The examples that the prompt shows, as indices into `rows`.
    pub shown: Vec<usize>,
}

/// What a model is asked about an executed function.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Question {
    /// Judge the function and its calls, add calls and a generator, and rewrite it.
    Review(Listing),
    /// Mend a generator.
    Generator {
        /// The function and some of its calls.
        listing: Listing,
        /// The source of the generator.
        source: String,
        /// What is wrong with the generator.
        problem: String,
    },
    /// Answer this prompt, and name the calls whose results it leaves open.
    Attempt(String),
    /// Judge these calls of the reader, and the function once more.
    Questions(Listing),
    /// Judge only these calls: those that the search for further inputs has found, or those on which a blind attempt
    /// has another result than the function.
    Calls(Listing),
}

/// A function and some of its calls, as a reviewer sees them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Listing {
    /// The program without comments.
    pub program: String,
    /// For each call, the index of its execution and a line with its result.
    pub calls: Vec<(usize, String)>,
    /// The starts of some calls that are too long to be examples.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub long_calls: Vec<String>,
}

/// An executed function with the model's answer to a [`Question`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReviewReply {
    /// The record so far.
    #[serde(flatten)]
    pub executed: ExecutedFunction,
    /// The answer.
    pub answer: ReviewAnswer,
    /// A copy of [`ReviewRequest::phase`].
    pub phase: Asked,
}

/// The answer to the [`Question`] of the same name.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReviewAnswer {
    /// The reviewer's opinion. Null if the answer is unusable.
    Review(Option<Opinion>),
    /// The source of the mended generator. Null if the answer has none.
    Generator(Option<String>),
    /// An opinion of which only the fault, a mended program and the kept calls count. Null if the answer is unusable.
    Questions(Option<Opinion>),
    /// The text of the reader's answer. Null if there is none, or if it was cut off.
    Attempt(Option<String>),
    /// Indices of the executions to keep. Null if the answer is unusable.
    Calls(Option<Vec<usize>>),
}
