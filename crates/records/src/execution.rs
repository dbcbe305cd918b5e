//! What running a function has shown: the result of each call, and the mutants that the calls were tried on.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Call, Origin, is_false};

/// One call of the function.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Execution {
    /// The `repr` of the dict of keyword arguments, taken before the call.
    pub input: String,
    /// `[name, source]` of each argument in order. The source is the `repr` if that is a Python literal, otherwise the
    /// original expression.
    pub arguments: Call,
    /// How the call ended.
    pub outcome: Outcome,
    /// Whether evaluating the output's `repr` gives the same value again. False for NaN, cyclic values and subclasses
    /// of builtin types.
    pub literal: bool,
    /// The lines of [`Function::code`](crate::Function::code) that ran, counted from 1. Null if they were not measured.
    pub lines: Option<Vec<u32>>,
    /// The lines of [`Function::context`](crate::Function::context) that ran during the call, counted from 1.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub context_lines: Vec<u32>,
    /// How many lines of the program the call has executed, counting each repetition. Counting stops at 1,000. Null if
    /// lines were not measured, and in records before format 12.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<u32>,
    /// Indices of the [mutants](Mutant) that this input kills, which means that their result differs. In old records,
    /// which have no `origin`, a mutant may be missing from the list if five earlier inputs have already killed it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub killed: Vec<u32>,
    /// Where the input comes from. Records in versions 1 and 2 of the format lack this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Origin>,
    /// What the call did besides returning. This is recorded only by the second execution, which checks that the
    /// results are stable.
    #[serde(default, skip_serializing_if = "Effects::is_empty")]
    pub effects: Effects,
    /// What the review has decided about the call. Null for an ordinary call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mark: Option<Mark>,
    /// What the sandbox has found out about questions on this call.
    #[serde(default, skip_serializing_if = "QuestionChecks::is_empty")]
    pub questions: QuestionChecks,
}

impl Execution {
    /// The length of the execution in bytes as JSON.
    pub fn json_bytes(&self) -> usize {
        serde_json::to_vec(self).map_or(usize::MAX, |json| json.len())
    }

    /// Whether this is a wide call that a generator has made. No mutant is run on such a call.
    pub fn is_wide_call_of_generator(&self) -> bool {
        self.mark == Some(Mark::Wide) && self.origin != Some(Origin::Search)
    }

    /// Whether a sample may contain the call.
    pub fn is_in_use(&self) -> bool {
        self.mark != Some(Mark::Dropped)
    }
}

/// What a review has decided about a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mark {
    /// No sample contains the call. Its measurements may be older than those of the other calls.
    Dropped,
    /// The blind reader has seen the call, so the prompt goes on showing it.
    Shown,
    /// The prompt must show the call, because it answers a question of the reader, contradicts the blind attempt, or
    /// varies what no other call does.
    Needed,
    /// The call is a test, because it resembles a call that is marked as `Needed`.
    Test,
    /// The call's input goes beyond those of the examples, so no prompt shows it. It is a test if it runs only code
    /// that the shown calls run too.
    Wide,
    /// The call must not be a test. An answer that fits the prompt has failed it, and the prompt shows nothing like it.
    Unfair,
    /// The reader has asked for the call's result. Only a record in review has this mark.
    Question,
    /// The call is a test that the blind attempt has failed, although the attempt fits the prompt. Since format 5, only
    /// a record in review has this mark.
    FailedTest,
    /// The call was added only because the blind attempt differs on it. Since format 5, only a record in review has
    /// this mark.
    Counterexample,
}

/// Whether a call makes a fair deduction and a fair abduction. `None` means that this was not checked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct QuestionChecks {
    /// Whether the result, written as code, builds an equal value. Only results with objects need this check.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_rebuilt: Option<bool>,
    /// Whether all lazy calls are known to return something else.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub beats_lazy_calls: Option<bool>,
}

impl QuestionChecks {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// What a call does that its result does not show.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Effects {
    /// Whether the call writes to stdout.
    #[serde(skip_serializing_if = "is_false")]
    pub prints: bool,
    /// Whether the result has an object whose `repr` leaves out the value of a field.
    #[serde(skip_serializing_if = "is_false")]
    pub hides_fields: bool,
    /// The parameters whose arguments the call changes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<String>,
}

impl Effects {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A copy of the program with one small change. If the mutant has the same results as the program on all examples, then
/// the examples cannot distinguish the two.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mutant {
    /// The line of [`Function::program`](crate::Function::program) that is different, counted from 1.
    pub line: u32,
    /// The text of that line in the mutant.
    pub code: String,
    /// The kind of change. Older releases did not record this.
    #[serde(default)]
    pub kind: MutantKind,
    /// Where the change starts in [`Function::program`](crate::Function::program), in bytes.
    /// It is 0 if `kind` is missing.
    #[serde(default)]
    pub offset: u32,
}

/// The kinds of changes that mutants make.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MutantKind {
    /// A condition always holds, or never.
    Condition,
    /// A comparison is replaced by another, or a test for `None` becomes a test for truth.
    Comparison,
    /// An operator is replaced by another, or an operand or a bound of a slice is missing or different.
    Operator,
    /// A number, a truth value or a flag has another value.
    Constant,
    /// This text is replaced by another. A bytes literal is stored as Latin-1.
    Text(String),
    /// A part of a regular expression, a format or a set of characters is different.
    Pattern,
    /// A call of the function with this name is replaced by its argument.
    DroppedCall(String),
    /// A call is different in another way.
    Call,
    /// A statement is deleted or replaced, or a loop ends early.
    Statement,
    /// The record is from a release that did not store the kind.
    #[default]
    Unknown,
}

/// How a call ended: `{"return": …}`, `{"error": …}` or `{"limit": …}`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The call returned a value with this `repr`.
    Return(String),
    /// The call raised this exception.
    Error(RaisedError),
    /// The call hit this limit.
    Limit(Limit),
}

/// The [`RaisedError::class`] of a call that ended its process, for example with `os._exit`. No Python class has this
/// name.
pub const PROCESS_ENDED: &str = "<process>";

/// An exception that a call raised.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RaisedError {
    /// The name of its class: `ValueError`, `json.decoder.JSONDecodeError`.
    #[serde(rename = "type")]
    pub class: String,
    /// The `str` of the exception.
    pub message: String,
    /// Whether a `raise` or `assert` statement of the function or its context raised it.
    pub explicit: bool,
}

impl RaisedError {
    /// Returns `ValueError: message`, or only the class if there is no message. The sandbox runs the code as the
    /// module `program`. That name is left out of the classes that the code itself defines.
    pub fn text(&self) -> String {
        let class = self.class.strip_prefix("program.").unwrap_or(&self.class);
        if self.message.is_empty() { class.to_owned() } else { format!("{class}: {}", self.message) }
    }
}

/// A limit that the sandbox sets for each input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Limit {
    /// CPU time, or the time that a program waits without using the CPU.
    Time,
    /// Address space.
    Memory,
    /// Length of the output's `repr`.
    Output,
}

/// The environment that a function ran in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SandboxInfo {
    /// `docker`, `namespace`, `process`, `socket` or `none`.
    pub backend: String,
    /// Python version: `major.minor.micro`.
    pub python: String,
    /// Digest of the container image, if the backend uses one.
    pub image_digest: Option<String>,
    /// The versions of the packages of `--imports`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub packages: BTreeMap<String, String>,
}
