//! The examples that a sample has: those that its prompt shows, and its tests.

use crate::executed_example::ExecutedExample;

/// Refusals are much of a prompt if it has at least this many, and if they are at least [`MIN_REFUSAL_SHARE`] of it.
const MIN_REFUSALS: usize = 3;
const MIN_REFUSAL_SHARE: f64 = 0.33;

/// The examples of a sample. An example that is in neither list is left out.
#[derive(Clone)]
pub(crate) struct ExampleSelection {
    /// The shown examples, in the order of the prompt.
    pub shown: Vec<usize>,
    pub tests: Vec<usize>,
}

impl ExampleSelection {
    /// Returns a selection in which all examples that are not `shown` are tests.
    pub fn testing_the_rest(shown: Vec<usize>, example_count: usize) -> Self {
        let tests = (0..example_count).filter(|index| !shown.contains(index)).collect();
        Self { shown, tests }
    }

    /// Returns the shown examples and the tests, in the order of the column `examples`.
    pub fn all(&self) -> Vec<usize> {
        let mut all = [&self.shown[..], &self.tests].concat();
        all.sort_unstable();
        all
    }

    /// Whether many shown calls raise an exception, but no test does. An answer could then memorise those calls, and check
    /// nothing.
    pub fn lacks_tests_of_refusals(&self, examples: &[ExecutedExample]) -> bool {
        let count_refusals = |indices: &[usize]| indices.iter().filter(|&&index| !examples[index].returns()).count();
        let shown = count_refusals(&self.shown);
        let are_many = shown >= MIN_REFUSALS && shown as f64 >= MIN_REFUSAL_SHARE * self.shown.len() as f64;
        are_many && count_refusals(&self.tests) == 0
    }
}
