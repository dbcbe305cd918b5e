//! The record of a function that has run.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{
    Execution, Function, Generation, Mark, Mutant, SandboxInfo,
    review::record::{Review, Rewrite},
};

/// A function and the outcome of each of its example inputs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub struct ExecutedFunction {
    /// The function that was executed.
    pub function: Function,
    /// How its inputs were written.
    pub generation: Generation,
    /// One execution for each example, in the order of the list `examples`.
    pub executions: Vec<Execution>,
    /// Whether a second execution under different conditions had the same outcomes. Null if there was none.
    pub stable: Option<bool>,
    /// Copies of the program with one small change each. Empty if they could not be measured, and null with `--mutants 0`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mutants: Option<Vec<Mutant>>,
    /// The environment of the execution.
    pub sandbox: SandboxInfo,
    /// Equal for functions that have the same results on a fixed set of inputs. Empty if it was not measured.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub behaviour: String,
    /// Null if no model has reviewed the function.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub review: Option<Box<Review>>,
    /// Whether a reviewer was asked, but has given no usable verdict.
    #[serde(default, skip_serializing_if = "crate::is_false")]
    pub lacks_verdict: bool,
    /// Where the answer of its finished sample has failed on that sample's examples.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mismatch: Option<String>,
    /// Only for a function with switches. Its variants have the calls, so it has no executions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variants: Option<Box<crate::variants::Variants>>,
    /// Only if a reviewer has mended a collected function: the record with the bug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub original: Option<Box<Self>>,
}

impl ExecutedFunction {
    /// The record of a function that has not been called.
    pub fn without_calls(function: Function, generation: Generation, sandbox: SandboxInfo) -> Self {
        Self {
            function,
            generation,
            executions: Vec::new(),
            stable: None,
            mutants: None,
            sandbox,
            behaviour: String::new(),
            review: None,
            lacks_verdict: false,
            mismatch: None,
            variants: None,
            original: None,
        }
    }

    /// The function that the run has numbered. For a mended function, that is its original.
    pub fn collected(&self) -> &Function {
        self.original.as_ref().map_or(&self.function, |original| &original.function)
    }

    /// Gives a mended function up for this reason. The original takes its place, with all tokens that were spent.
    pub fn unmended(mut self, why: String) -> Self {
        let Some(mut original) = self.original.take() else { return self };
        original.generation.prompt_tokens = self.generation.prompt_tokens;
        original.generation.completion_tokens = self.generation.completion_tokens;
        original.review.get_or_insert_default().refused_mending = Some(why);
        *original
    }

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

    fn with_marks_for_format_4(mut self) -> Self {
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

impl Serialize for ExecutedFunction {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Self::serialize(self, serializer)
    }
}

impl<'de> Deserialize<'de> for ExecutedFunction {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::deserialize(deserializer).map(Self::with_marks_for_format_4)
    }
}
