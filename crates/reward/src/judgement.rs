//! The result of scoring an answer: its reward, and the examples on which it fails.

use records::Difference;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};

use crate::runner::NotRun;

/// The failure of a reply to a deduction or an abduction that states no answer.
pub const UNCLEAR: &str = "the reply states no clear answer";

/// The reward for an answer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Reward {
    /// From 0 to 1. If the sample's own code fails too, it is NaN, which is null in JSON.
    pub reward: f64,
    /// Number of tests that passed.
    pub passed: usize,
    /// Number of tests.
    pub tests: usize,
    /// What went wrong first. Null if all tests passed.
    pub failure: Option<String>,
}

/// A reward, and the examples that decide it.
#[derive(Clone, Debug)]
pub struct Judgement {
    /// The reward.
    pub reward: Reward,
    /// The indices of the examples on which the answer has another result.
    pub wrong: Vec<usize>,
    /// The indices of the examples on which the answer hit a limit or was not called, in the order of the calls.
    pub unfinished: Vec<usize>,
    /// What goes wrong on a shown example, if anything. It gives away no test.
    pub shown_failure: Option<String>,
    /// Whether the answer hit a limit on time, memory or output.
    pub hit_limit: bool,
    /// Whether the sandboxes failed, so that nothing is known about the answer.
    pub is_void: bool,
}

impl Judgement {
    /// Returns the judgement, or fails if the sandboxes failed so that nothing is known.
    pub fn known(self) -> Result<Self, Failure> {
        if self.is_void { Err(NotRun::SandboxFailed.into()) } else { Ok(self) }
    }

    /// The indices of the examples that are known to fail: the wrong ones and the first unfinished one. The answer was
    /// not called on the other unfinished ones, so it might pass them.
    pub fn failed(&self) -> impl Iterator<Item = usize> {
        self.wrong.iter().chain(self.unfinished.first()).copied()
    }

    /// Returns the reward, and how the answer fails the examples if it does. The prompt shows the examples in `shown`.
    pub fn difference(self, shown: &[usize]) -> (Reward, Option<Difference>) {
        let Some(failure) = self.shown_failure.as_ref().or(self.reward.failure.as_ref()) else {
            return (self.reward, None);
        };

        let fails_shown_example = self.wrong.iter().any(|index| shown.contains(index));
        let difference = Difference {
            fits_prompt: self.unfinished.is_empty() && !fails_shown_example,
            failure: failure.clone(),
            failed: self.failed().collect(),
            ..Difference::default()
        };
        (self.reward, Some(difference))
    }
}
