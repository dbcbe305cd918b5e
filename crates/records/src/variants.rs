//! The records of `--variants`.
//!
//! A model derives a function with switches from a seed. Each switch has a sentence that describes it.

use serde::{Deserialize, Serialize};

use crate::{Call, Function, Generation, review::judgement::Attempt};

/// The values of all switches: one bit for each. The switches that turn a rule on come first.
pub type Setting = u32;

/// A seed that is to become a function with switches, on its way to the model.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SwitchRequest {
    /// Has the id and the lineage that the new function will get, but still the code of the seed.
    pub function: Function,
    /// The value of `--imports`.
    pub imports: Vec<String>,
    /// The value of `--variants`.
    pub count: u32,
    /// The answer in which the model has written the function, with the tokens of all answers so far.
    pub generation: Generation,
    /// What the model is asked.
    pub question: SwitchQuestion,
}

/// The questions about a function with switches, in their order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum SwitchQuestion {
    /// Write the function.
    Write,
    /// Write the function again, because the earlier `answer` has this `problem`.
    Repair { answer: String, problem: String },
    /// Does each sentence say all that its switch does? `evidence` has a call for each switch.
    Review { draft: Draft, evidence: String },
    /// Answer the prompt of this variant, without seeing the function.
    Attempt { draft: Draft, variant: Box<Variant>, prompt: String },
    /// Add to the sentences what the blind reader could not infer from them. `evidence` has the reader's notes and
    /// mistakes.
    Clarify { draft: Draft, evidence: String },
}

/// A function with switches that has passed its checks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Draft {
    /// See [`crate::Traits::switched_code`].
    pub switched_code: String,
    /// See [`crate::Traits::generator`].
    pub generator: String,
    /// Whether the reviewer has mended the function. It may do so once.
    pub is_mended: bool,
    /// Whether a review has accepted the function.
    pub is_reviewed: bool,
    /// The result of the blind reader's attempt at one variant.
    pub attempt: Attempt,
}

/// The model's answer to a [`SwitchRequest`], of which nothing is checked yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SwitchReply {
    /// The request.
    #[serde(flatten)]
    pub request: SwitchRequest,
    /// The text of the answer, without the model's thoughts. Null if the model has given no complete answer.
    pub answer: Option<String>,
    /// The verdict in the answer to a review, if it is clear.
    pub opinion: Option<crate::review::judgement::Opinion>,
    /// See [`crate::GeneratedInputs::wants_review`].
    pub wants_review: bool,
}

/// The variants of an executed function.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Variants {
    /// See [`crate::Traits::switched_code`].
    pub switched_code: String,
    /// See [`crate::Traits::generator`].
    pub generator: String,
    /// The variants. No two of them have the same results.
    pub all: Vec<Variant>,
}

/// A function with its switches set.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Variant {
    /// The values of the switches.
    pub setting: Setting,
    /// The variant's own program, without switches.
    pub code: String,
    /// Calls with the `repr` of their results. The first ones show each rule alone.
    pub calls: Vec<(Call, String)>,
    /// How many of the first calls the prompt shows. These calls rule out every other setting.
    pub shown: usize,
    /// The number of the variant's mutants, which are copies with one small change.
    pub mutants: u32,
    /// The number of mutants whose result differs from the variant's on at least one shown call. Any other mutant
    /// differs at most on a [wide](crate::Mark::Wide) call.
    pub killed: u32,
    /// A hash of the variant's results on the calls that all settings of its function are tried on.
    pub behaviour: String,
}
