//! The review of an executed function: what goes to the model, what comes back, and what the record keeps of it.
//!
//! The reviewer judges the function and its calls. The writer adds calls, a generator, a rewrite or a fix, which the
//! sandbox checks. The blind reader tries to write the function, and asks for the results of calls that it cannot infer
//! from the prompt. The function that it writes is the *blind attempt*.

pub(crate) mod judgement;
pub(crate) mod record;

use serde::{Deserialize, Serialize};

pub use self::{
    judgement::{Attempt, Fault, Judgement, Judgements, Opinion},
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
    #[serde(deserialize_with = "crate::compat::question")]
    pub question: Question,
    /// Where the review goes on once the answer has come.
    pub phase: Asked,
}

/// The phase of a review that waits for the model, with what is needed to go on.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, strum::AsRefStr, strum::VariantNames)]
#[serde(rename_all = "snake_case")]
pub enum Asked {
    /// Waits for the reviewer's first opinion.
    Review,
    /// Waits for the fix of a bug.
    Fix,
    /// Waits for further calls.
    FurtherCalls,
    /// Waits for a generator. The further calls run together with its own.
    Generator(Additions),
    /// Waits for a better generator.
    BetterGenerator(Additions),
    /// Waits for the reviewer to choose among the further calls of a function without a generator, and those that
    /// the search has found.
    Finds,
    /// Waits for a cleaner version of the function.
    Rewrite,
    /// Waits for a blind attempt at the prompt with this plan.
    Attempt(Box<PromptPlan>),
    /// Waits for the reviewer to choose among the new calls of the prompt, the calls that the reader has asked for,
    /// and those that refute its attempt.
    Evidence,
}

/// What the writer has added to a function, and what has not run yet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Additions {
    /// Further calls.
    pub calls: Vec<Call>,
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
    /// Judge the function or its calls. This is the only question for the reviewer.
    Judge {
        /// The function and the calls to judge.
        listing: Listing,
        /// What to judge, as far as the model is trusted with it.
        judgements: Judgements,
    },
    /// Fix a bug.
    Fix {
        /// The function and some of its calls.
        listing: Listing,
        /// The reviewer's description of the bug.
        bug: String,
    },
    /// Write calls that show the decisions of the code.
    FurtherCalls(Listing),
    /// Write a generator.
    Generator {
        /// The function and some of its calls.
        listing: Listing,
        /// The generator to write again, if one has failed a check.
        refused: Option<RefusedGenerator>,
    },
    /// Write this program more cleanly.
    Rewrite(String),
    /// Answer this prompt. This is the only question for the blind reader.
    Attempt(String),
}

/// A generator that has failed a check.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RefusedGenerator {
    /// Its source.
    pub source: String,
    /// What is wrong with it.
    pub problem: String,
}

/// A model's fix of a bug. Nothing of it is checked yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Fix {
    /// The program without the bug.
    pub program: String,
    /// Python code that builds a list `examples` of calls whose results the fix should change.
    pub examples: Option<String>,
}

/// A function and some of its calls, as a model sees them.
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

impl Listing {
    /// The indices of the listed executions.
    pub fn indices(&self) -> Vec<usize> {
        self.calls.iter().map(|(index, _)| *index).collect()
    }
}

/// An executed function with the model's answer to a [`Question`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReviewReply {
    /// The record so far.
    #[serde(flatten)]
    pub executed: ExecutedFunction,
    /// The answer.
    #[serde(deserialize_with = "crate::compat::answer")]
    pub answer: ReviewAnswer,
    /// A copy of [`ReviewRequest::phase`].
    pub phase: Asked,
}

/// The answer to the [`Question`] of the same name.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReviewAnswer {
    /// The reviewer's opinion. Null if the answer is unusable.
    Judge(Option<Opinion>),
    /// Null if the answer has no fix.
    Fix(Option<Fix>),
    /// Python code that builds a list `examples`. Null if the answer has none.
    FurtherCalls(Option<String>),
    /// The source of the generator. Null if the answer has none.
    Generator(Option<String>),
    /// The cleaner program. Null if the answer has none.
    Rewrite(Option<String>),
    /// The text of the reader's answer. Null if there is none, or if it was cut off.
    Attempt(Option<String>),
}
