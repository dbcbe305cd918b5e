//! A function with switches (`--variants`), and the variants that setting them gives.

use serde::{Deserialize, Serialize};

use crate::{Call, Function, Generation, review::judgement::Attempt};

/// The values of all switches: one bit for each, the rules first.
pub type Setting = u32;

/// A seed that is to become a function with switches, on its way to the model.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SwitchRequest {
    /// The item. It has the id and the lineage of the new function, and the code of the seed.
    pub function: Function,
    /// The value of `--imports`.
    pub imports: Vec<String>,
    /// The value of `--variants`.
    pub count: u32,
    /// The first answer, with the tokens of all answers so far.
    pub generation: Generation,
    /// What the model is asked.
    pub question: SwitchQuestion,
}

/// The questions about a function with switches, in their order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum SwitchQuestion {
    /// Write it.
    Write,
    /// Write it again, because this answer has this problem.
    Repair { answer: String, problem: String },
    /// Does each sentence say all that its switch does? `evidence` has a call for each switch.
    Review { draft: Draft, evidence: String },
    /// Answer the prompt of this variant, without seeing the function.
    Attempt { draft: Draft, variant: Box<Variant>, prompt: String },
    /// Add to the sentences what the blind reader could not tell. `evidence` has its notes and its mistakes.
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
    /// Whether a review has accepted it.
    pub is_reviewed: bool,
    /// How the blind attempt went.
    pub attempt: Attempt,
}

/// The model's answer to a [`SwitchRequest`], of which nothing is checked yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SwitchReply {
    /// The request.
    #[serde(flatten)]
    pub request: SwitchRequest,
    /// The text, without thoughts. Null if the model has given no complete answer.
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
    /// No two have the same results.
    pub all: Vec<Variant>,
}

/// A function with its switches set.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Variant {
    /// The values of the switches.
    pub setting: Setting,
    /// Its own program, without switches.
    pub code: String,
    /// Calls with the `repr` of their results. The first ones show each rule alone.
    pub calls: Vec<(Call, String)>,
    /// So many of the first calls are for the prompt. They rule out every other setting.
    pub shown: usize,
    /// The number of its mutants.
    pub mutants: u32,
    /// Those of them that the shown calls kill. Only a wide call may kill a further one.
    pub killed: u32,
    /// A hash of its results on the calls of the survey.
    pub behaviour: String,
}
