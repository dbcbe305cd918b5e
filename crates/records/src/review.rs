//! The review of an executed function: what goes to the model, what comes back, and what the record keeps of it.

use serde::{Deserialize, Serialize};

use crate::{Call, Example, ExecutedFunction, Execution, Function, Mark, Mutant, reason::Reason};

/// What a model has found, and what the interpreter has made of that.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Review {
    /// Why the function must not become a sample.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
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
    /// See [`crate::Traits::generator`]. It has passed all checks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generator: Option<String>,
    /// What was wrong with the last generator that was not taken.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused_generator: Option<String>,
    /// How the first blind attempt went.
    pub attempt: Attempt,
    /// Number of blind attempts that were compared.
    pub attempts: u32,
    /// Whether the last attempt has fitted its prompt, and still differed from the function.
    #[serde(skip_serializing_if = "crate::function::is_false")]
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
    differences: Vec<usize>,
    /// So many executions at the end are counterexamples.
    counterexamples: usize,
}

/// Why a model rejects a function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    /// `buggy`, `trivial`, `not_inferable` or `needs_objects`.
    pub reason: Reason,
    /// The model's explanation.
    pub sentence: String,
}

/// Another program for the same function, executed on the same inputs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rewrite {
    /// See [`Function::context`].
    pub context: String,
    /// See [`Function::code`].
    pub code: String,
    /// One for each execution of the original. Null if that was dropped before.
    pub executions: Vec<Option<Execution>>,
    /// See [`ExecutedFunction::mutants`].
    pub mutants: Option<Vec<Mutant>>,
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

impl ExecutedFunction {
    /// The indices of the executions that are not dropped.
    pub fn used_indices(&self) -> Vec<usize> {
        (0..self.executions.len()).filter(|at| self.executions[*at].is_in_use()).collect()
    }

    /// The same record without the dropped calls. This is what samples are made from.
    pub fn in_use(mut self) -> Self {
        if let Some(rewrite) = self.review.as_mut().and_then(|review| review.rewrite.as_mut()) {
            let mut originals = self.executions.iter();
            rewrite.executions.retain(|_| originals.next().is_some_and(Execution::is_in_use));
        }
        self.executions.retain(Execution::is_in_use);
        self
    }

    /// The same record with the rewrite in place of the function, if there is one.
    pub fn rewritten(&self) -> Option<Self> {
        let Rewrite { context, code, executions, mutants } = self.review.as_ref()?.rewrite.clone()?;
        let marked = |(own, original): (Option<Execution>, &Execution)| Execution {
            mark: original.mark,
            ..own.unwrap_or_else(|| original.clone())
        };
        let executions = executions.into_iter().zip(&self.executions).map(marked).collect();
        let function = Function { context, code, ..self.function.clone() };
        Some(Self { function, executions, mutants, ..self.clone() })
    }

    pub(crate) fn with_marks_for_format_4(mut self) -> Self {
        let old = self.review.as_mut().map(|review| std::mem::take(&mut review.format_4)).unwrap_or_default();
        let first = self.executions.len().saturating_sub(old.counterexamples);
        for (index, execution) in self.executions.iter_mut().enumerate() {
            if index >= first {
                execution.mark = Some(Mark::Counterexample);
            } else if old.differences.contains(&index) {
                execution.mark = Some(Mark::FailedTest);
            }
        }
        self
    }
}

/// A function for which inputs are to be written, in a run that may review it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Submitted {
    /// The function. Older workers read only these fields.
    #[serde(flatten)]
    pub function: Function,
    /// False if a release without reviews has begun the run.
    #[serde(default)]
    pub reviewable: bool,
}

/// An executed function on its way back to the model.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReviewRequest {
    /// The record so far. The model sees only the question.
    #[serde(flatten)]
    pub executed: ExecutedFunction,
    /// What to ask.
    pub question: Question,
    /// Where the review goes on. Messages of 0.4.0 and older do not say it.
    #[serde(default)]
    pub phase: Option<Asked>,
}

/// The phase of a review that waits for the model, with what is needed to go on.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Asked {
    /// For the review itself.
    Review,
    /// For a better generator. The table is filled once that has come.
    Generator(Additions),
    /// Which finds of the search to keep.
    Finds,
    /// For a blind attempt at the prompt with this plan.
    Attempt(Box<PromptPlan>),
    /// Which of the reader's questions and counterexamples to keep.
    Evidence,
}

/// What a reviewer has said about the table of calls, and is not in it yet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Additions {
    /// Further calls.
    pub calls: Vec<Call>,
    /// See [`Opinion::invalid`].
    pub invalid: Vec<usize>,
    /// A generator that works, but is too narrow. It is used if its repair or its stretching fails.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub narrow_generator: Option<String>,
}

/// What a prompt asks for, and which rows of the table it shows and tests.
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
    /// The places in `rows` that the prompt shows.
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
        /// The generator.
        source: String,
        /// What is wrong with it.
        problem: String,
    },
    /// Answer this prompt, and name the calls whose results it leaves open.
    Attempt(String),
    /// Judge these calls of the reader, and the function once more.
    Questions(Listing),
    /// Judge only these calls, which the search has found.
    Calls(Listing),
}

/// A function and some of its calls, as a reviewer sees them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Listing {
    /// The program without comments and docstrings.
    pub program: String,
    /// For each call, the index of its execution and a line with its result.
    pub calls: Vec<(usize, String)>,
}

/// An executed function with the model's answer to a [`Question`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReviewReply {
    /// The record so far.
    #[serde(flatten)]
    pub executed: ExecutedFunction,
    /// The answer.
    pub answer: ReviewAnswer,
    /// That of the request.
    #[serde(default)]
    pub phase: Option<Asked>,
}

/// The answer to the [`Question`] of the same name.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReviewAnswer {
    /// Null if the answer is unusable.
    Review(Option<Opinion>),
    /// The source. Null if the answer has none.
    Generator(Option<String>),
    /// Only the fault, a mended program and the kept calls. Null if the answer is unusable.
    Questions(Option<Opinion>),
    /// The text. Null if there is none, or if it was cut off.
    Attempt(Option<String>),
    /// Indices of the executions to keep. Null if the answer is unusable.
    Calls(Option<Vec<usize>>),
}

/// What a model says about a function. Nothing of it is checked yet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Opinion {
    /// Why the function must not become a sample.
    pub fault: Option<Fault>,
    /// Indices of the executions to keep.
    pub kept: Vec<usize>,
    /// Those of them whose input is invalid, but handled on purpose.
    pub invalid: Vec<usize>,
    /// Python code that builds a list `examples` of further inputs.
    pub examples: Option<String>,
    /// A cleaner program. With a fault, it is the mended one.
    pub rewrite: Option<String>,
    /// Python code that defines `generate(rng)`.
    #[serde(default)]
    pub generator: Option<String>,
}
