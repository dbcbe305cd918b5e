//! What the search asks of a sandbox in one round, and what the sandbox reports.

use crate::Input;

/// What the sandbox does in a round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Goal {
    /// It reports every input. If the round has none, it takes the list `examples`.
    #[default]
    Measure,
    /// It reports the inputs that kill a wanted mutant, or that show a rare result or path if the round wants variety.
    Explore,
    /// Of each group it reports the first input that kills the required mutants.
    Shrink,
    /// It runs no mutant, and reports each input that ends within its steps.
    Weigh,
}

/// The inputs that a sandbox tries together.
#[derive(Clone, Debug, Default)]
pub struct Round {
    /// What to report.
    pub goal: Goal,
    /// The inputs to try.
    pub candidates: Vec<Candidate>,
    /// For each mutant, how many more inputs should kill it.
    pub wanted_kills: Vec<u32>,
    /// For [`Goal::Measure`]: from this input on, a mutant stops running once it has its wanted kills.
    pub first_screened: usize,
    /// Whether the sandbox also reports inputs that only show a rare result or path.
    pub wants_variety: bool,
    /// The result and the path of each example so far.
    pub seen: Vec<(String, String)>,
    /// The steps that the function may take for one input.
    pub max_steps: u64,
    /// What is left of the function's budget.
    pub steps_left: u64,
    /// Whether an operation on a large value takes no steps.
    pub ignores_weights: bool,
}

/// An input to try.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// The input.
    pub input: Input,
    /// For [`Goal::Shrink`]: the index of the find that it would replace. For [`Goal::Weigh`]: its index in `examples`.
    pub group: usize,
    /// For [`Goal::Shrink`]: the mutants that it must kill.
    pub required: Vec<u32>,
}

impl Candidate {
    /// Returns a candidate that belongs to no particular group, and need not kill any mutant.
    pub(crate) fn plain(input: Input) -> Self {
        Self { input, group: 0, required: Vec::new() }
    }
}

/// How a call of the unchanged function ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CallStatus {
    /// It returned a value that a sample can show.
    Returned,
    /// It raised an exception on purpose.
    Raised,
    /// It failed by accident, or no sample can show its result.
    Failed,
    /// It took too long, or the budget did not reach it.
    #[default]
    TooSlow,
}

/// What the sandbox has found out about an input. The program may have forged it.
#[derive(Clone, Debug, Default)]
pub struct Observation {
    /// The index of the input in its round.
    pub index: usize,
    /// How the call ended.
    pub status: CallStatus,
    /// A text that identifies the result. It is equal for equal results.
    pub result: String,
    /// A text that identifies the path through the function. It is equal for calls that reach the same places.
    pub path: String,
    /// All mutants that have another result.
    pub killed: Vec<u32>,
}
