//! Converts records that older releases have stored.

use serde::Deserialize;

use crate::{Execution, Mark};

/// What a review stored in format 4, where an execution had no [`Mark`] yet.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Format4Marks {
    /// Indices of the executions on which the blind attempt has another result.
    differences: Vec<usize>,
    /// The number of executions at the end of the list that are counterexamples.
    counterexamples: usize,
}

impl Format4Marks {
    /// Gives the executions the marks that later formats would have stored.
    pub(crate) fn apply_to(self, executions: &mut [Execution]) {
        let first_counterexample = executions.len().saturating_sub(self.counterexamples);
        for (index, execution) in executions.iter_mut().enumerate() {
            if index >= first_counterexample {
                execution.mark = Some(Mark::Counterexample);
            } else if self.differences.contains(&index) {
                execution.mark = Some(Mark::FailedTest);
            }
        }
    }
}
