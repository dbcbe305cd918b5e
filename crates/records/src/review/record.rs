//! What a record keeps of its review.

use serde::{Deserialize, Serialize};

use super::judgement::{Attempt, Fault};
use crate::{Call, Example, Execution, Mutant};

/// What a model has found, and what the interpreter has made of that.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Review {
    /// Why the function must not become a sample.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
    /// Whether the function's name gives the answer away, or misleads.
    #[serde(skip_serializing_if = "crate::is_false")]
    pub masks_name: bool,
    /// Number of the first calls that are marked as dropped.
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
    /// The calls that are to show the bug. Once that program has run, those whose results it has changed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub witnesses: Vec<Call>,
    /// Why that program has not become a sample.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused_mending: Option<String>,
    /// See [`crate::Traits::generator`]. It has passed all checks.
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
    /// The rows of the table that only test answers, the smallest first. Null until they have run, and after the review.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fresh: Option<Vec<Example>>,
    /// The value of `--shown` under which calls were marked as shown.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub shown: String,
    /// Empty once the record is read.
    #[serde(flatten, skip_serializing)]
    pub format_4: Format4Marks,
}

/// What format 4 stored in place of marks.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Format4Marks {
    /// Indices of the executions on which the attempt has another result.
    pub(crate) differences: Vec<usize>,
    /// So many executions at the end are counterexamples.
    pub(crate) counterexamples: usize,
}

/// Another program for the same function, executed on the same inputs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rewrite {
    /// See [`Function::context`](crate::Function::context).
    pub context: String,
    /// See [`Function::code`](crate::Function::code).
    pub code: String,
    /// One for each execution of the original. Null if that was dropped before.
    pub executions: Vec<Option<Execution>>,
    /// See [`ExecutedFunction::mutants`](crate::ExecutedFunction::mutants).
    pub mutants: Option<Vec<Mutant>>,
}
