//! Holds the examples of a function, with all that is needed to choose the shown ones and the tests.

use basics::random::Random;
use records::{Mark, Origin};

use crate::{executed_example::ExecutedExample, facts::RevealedFacts, lengths::ArgumentLengths};

/// This many examples are left for tests, if enough others remain to be shown.
pub(super) const MIN_HELD_OUT: usize = 4;

/// The cost of an example is raised by a random percentage below this one, so that the samples of a function differ.
const NOISE_PERCENT: usize = 30;

/// An example of this length costs twice as much as an empty one.
const BYTES_THAT_DOUBLE_COST: f64 = 120.0;

/// The examples to choose from. They are named by their indices in `examples`.
pub(super) struct ExamplePool<'a> {
    pub examples: &'a [ExecutedExample<'a>],
    pub facts: &'a RevealedFacts,
    pub lengths: ArgumentLengths<'a>,
    /// The examples that a prompt may show.
    pub ordinary: Vec<usize>,
    /// The examples that go beyond the ordinary ones, and can only be tests.
    pub wide: Vec<usize>,
    /// The [`cost`] of each example, with noise.
    pub costs: Vec<f64>,
}

impl<'a> ExamplePool<'a> {
    pub fn new(examples: &'a [ExecutedExample<'a>], facts: &'a RevealedFacts, random: &mut Random) -> Self {
        let (wide, ordinary) = (0..examples.len()).partition(|&index| examples[index].is_wide());

        let mut costs = Vec::with_capacity(examples.len());
        for example in examples {
            let noise = random.below(NOISE_PERCENT) as f64 / 100.0;
            costs.push(cost(example) * (1.0 + noise));
        }

        Self { examples, facts, lengths: ArgumentLengths::new(examples, facts), ordinary, wide, costs }
    }

    pub fn count_marked(&self, mark: Mark) -> usize {
        self.examples.iter().filter(|example| example.mark == Some(mark)).count()
    }

    /// Counts the examples in `group` that have the same kind of result as the example `index`.
    pub fn count_same_kind(&self, group: &[usize], index: usize) -> usize {
        let kind = self.examples[index].kind();
        group.iter().filter(|&&other| self.examples[other].kind() == kind).count()
    }

    /// Counts for each fact how many examples in `group` reveal it.
    pub fn count_facts(&self, group: &[usize]) -> Vec<usize> {
        // The length of a bit set is its number of bits, set or not. So each fact of an ordinary example is below it.
        let fact_count = self.facts.revealed_by(&self.ordinary).len();

        let mut counts = vec![0; fact_count];
        for &index in group {
            for fact in self.facts.by_example[index].ones() {
                counts[fact] += 1;
            }
        }
        counts
    }

    /// Returns the facts about the code that an example reveals.
    pub fn essential_facts(&self, index: usize) -> impl Iterator<Item = usize> {
        self.facts.by_example[index].intersection(&self.facts.essential)
    }
}

/// Estimates how unwelcome an example is to a reader. Short inputs that people or a model wrote are best.
fn cost(example: &ExecutedExample) -> f64 {
    let origin_factor = match example.origin {
        Some(Origin::Search) => 2.5,
        Some(Origin::Rules) => 1.4,
        Some(Origin::Generator) => 1.2,
        _ => 1.0,
    };
    origin_factor * (1.0 + example.size_bytes as f64 / BYTES_THAT_DOUBLE_COST)
}
