//! What a record keeps of its review.

use serde::{Deserialize, Serialize};

use super::judgement::{Attempt, Fault, Judgement, Judgements};
use crate::{Call, Example, Execution, Mutant, compat::Format4Marks};

/// What the reviewer has said about a function, and what running the code has shown about that.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Review {
    /// The judgements that were not made, because the reviewer has failed their part of the review test.
    #[serde(skip_serializing_if = "Judgements::is_empty")]
    pub untrusted: Judgements,
    /// Why the function must not become a sample.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
    /// Whether the writer has found that fault, beside inputs for the run's other tasks. No reviewer was asked then. Only
    /// records before format 13 have this.
    #[serde(skip_serializing_if = "crate::is_false")]
    pub is_by_writer: bool,
    /// Whether the function's name gives the answer away, or misleads.
    #[serde(skip_serializing_if = "crate::is_false")]
    pub masks_name: bool,
    /// How many of the calls that the function had before its review are marked as dropped.
    pub dropped_calls: u32,
    /// Number of calls that the model has added.
    pub added_calls: u32,
    /// The clean version of the function. It has had the same results in every comparison.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rewrite: Option<Rewrite>,
    /// Why the model's rewrite was not taken.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused_rewrite: Option<String>,
    /// The model's rewrite, until it is checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposed_rewrite: Option<String>,
    /// The program in which the model has mended the fault, until it is tried.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposed_mending: Option<String>,
    /// The calls that are meant to show the bug. Once `proposed_mending` has run, only those whose results it has
    /// changed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub witnesses: Vec<Call>,
    /// Why the mended program has not become a sample.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused_mending: Option<String>,
    /// The generator of inputs, once it has passed all checks. See [`crate::Traits::generator`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generator: Option<String>,
    /// Why the last refused generator was refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused_generator: Option<String>,
    /// How the first blind attempt went.
    pub attempt: Attempt,
    /// Number of blind attempts that were compared.
    pub attempts: u32,
    /// Whether the last attempt has fitted its prompt, and still differed from the function.
    #[serde(skip_serializing_if = "crate::is_false")]
    pub is_open: bool,
    /// Number of the reader's questions that the prompt answers.
    pub questions: u32,
    /// The indices of the calls that the reviewer is being asked about.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub listed: Vec<usize>,
    /// Calls that only serve to compare answers with the function, the smallest first. Null until they have run, and
    /// after the review.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fresh: Option<Vec<Example>>,
    /// The value of `--shown` under which calls were marked as shown.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub shown: String,
    /// What format 4 stored in place of marks. Reading a record converts this to marks, and leaves it empty.
    #[serde(flatten, skip_serializing)]
    pub format_4: Format4Marks,
}

impl Review {
    /// Whether a trusted model has made this judgement.
    pub fn has_judged(&self, judgement: Judgement) -> bool {
        !self.untrusted.contains(judgement)
    }

    /// Whether a trusted model has judged the function and its calls in every respect.
    pub fn is_whole(&self) -> bool {
        !self.is_by_writer && self.untrusted.spare_review()
    }

    /// The judgements that the function has passed. A function with a fault has passed none.
    pub fn passed(&self) -> Judgements {
        if self.fault.is_some() { Judgements::default() } else { Judgements::OF_REVIEW.without(self.untrusted) }
    }
}

/// Another program for the same function, executed on the same inputs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rewrite {
    /// See [`Function::context`](crate::Function::context).
    pub context: String,
    /// See [`Function::code`](crate::Function::code).
    pub code: String,
    /// One entry for each execution of the original. It is null if that call was dropped before the rewrite ran.
    pub executions: Vec<Option<Execution>>,
    /// See [`ExecutedFunction::mutants`](crate::ExecutedFunction::mutants).
    pub mutants: Option<Vec<Mutant>>,
}
