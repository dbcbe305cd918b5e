//! The record of a function that has run.
//!
//! The reviewer may drop calls, so that no sample uses them. It may mend the function, or rewrite it without changing
//! its results.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{
    Execution, Function, Generation, Mutant, SandboxInfo,
    review::record::{Review, Rewrite},
};

/// A function and the outcome of each of its example inputs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
// With this attribute, serde derives plain functions instead of implementing its traits. The implementations at the end
// of this file call them, so that reading a record can also convert an old format.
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
    /// Copies of the program with one small change each. Empty if they could not be measured, and null with
    /// `--mutants 0`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mutants: Option<Vec<Mutant>>,
    /// The environment of the execution.
    pub sandbox: SandboxInfo,
    /// A fingerprint that is equal for functions with the same results on a fixed set of inputs. Empty if it was not
    /// measured.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub behaviour: String,
    /// What the review has found. Null if no model has reviewed the function.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub review: Option<Box<Review>>,
    /// Whether a reviewer was asked, but has given no usable verdict.
    #[serde(default, skip_serializing_if = "crate::is_false")]
    pub lacks_verdict: bool,
    /// Whether an induction of the function must have a test beyond its shown values. This is false in records before
    /// format 13, which got such tests only from a generator.
    #[serde(default, skip_serializing_if = "crate::is_false")]
    pub needs_wide_tests: bool,
    /// Set if the finished sample's own answer fails the sample's examples. The text says where.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mismatch: Option<String>,
    /// The variants that `--variants` makes of the function. Each has its own calls, so `executions` is empty then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variants: Option<Box<crate::variants::Variants>>,
    /// If a reviewer has mended a bug in a collected function, this is the record of the function with the bug.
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
            needs_wide_tests: false,
            mismatch: None,
            variants: None,
            original: None,
        }
    }

    /// The function as it was collected, by which the run knows the item. For a mended function, that is its original.
    pub fn collected(&self) -> &Function {
        self.original.as_ref().map_or(&self.function, |original| &original.function)
    }

    /// Gives up a mended function, and returns the record of its original. That record notes `why`, and counts all
    /// tokens that were spent. A record that is not mended stays as it is.
    pub fn unmended(mut self, why: String) -> Self {
        let Some(mut original) = self.original.take() else { return self };
        original.generation.prompt_tokens = self.generation.prompt_tokens;
        original.generation.completion_tokens = self.generation.completion_tokens;
        original.review.get_or_insert_default().refused_mending = Some(why);
        *original
    }

    /// The indices of the executions that are not dropped.
    pub fn used_indices(&self) -> Vec<usize> {
        (0..self.executions.len()).filter(|index| self.executions[*index].is_in_use()).collect()
    }

    /// Returns the same record without the dropped calls. This is what samples are made from.
    pub fn in_use(mut self) -> Self {
        if let Some(rewrite) = self.review.as_mut().and_then(|review| review.rewrite.as_mut()) {
            // The rewrite has one entry for each execution of the original, so both lists lose the same positions.
            let mut is_in_use = self.executions.iter().map(Execution::is_in_use);
            rewrite.executions.retain(|_| is_in_use.next().unwrap_or(false));
        }
        self.executions.retain(Execution::is_in_use);
        self
    }

    /// Returns the same record with the reviewer's rewrite in place of the function. `None` if there is no rewrite.
    pub fn rewritten(&self) -> Option<Self> {
        let Rewrite { context, code, executions: rewrite_executions, mutants } =
            self.review.as_ref()?.rewrite.clone()?;

        let mut executions = Vec::with_capacity(rewrite_executions.len());
        for (rewritten, original) in rewrite_executions.into_iter().zip(&self.executions) {
            // The rewrite has not run on calls that were dropped before. The `mark`, which is the review's decision
            // about a call, is always taken from the original.
            let execution = rewritten.unwrap_or_else(|| original.clone());
            executions.push(Execution { mark: original.mark, ..execution });
        }

        let function = Function { context, code, ..self.function.clone() };
        Some(Self { function, executions, mutants, ..self.clone() })
    }
}

impl Serialize for ExecutedFunction {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // This calls the derived function, not this method.
        Self::serialize(self, serializer)
    }
}

impl<'de> Deserialize<'de> for ExecutedFunction {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // This calls the derived function, not this method.
        let mut executed = Self::deserialize(deserializer)?;

        if let Some(review) = &mut executed.review {
            std::mem::take(&mut review.format_4).apply_to(&mut executed.executions);
        }
        Ok(executed)
    }
}
