//! The examples to choose from.

use basics::random::Random;
use records::{Mark, Origin};

use crate::{evidence::Evidence, examples::ExecutedExample, lengths::Lengths};

/// So many examples are left for tests, if enough others remain to be shown.
pub(super) const MIN_HELD_OUT: usize = 4;

/// The examples of a function, and what both choices must know about them. Examples are named by their indices.
pub(super) struct Pool<'a> {
    pub examples: &'a [ExecutedExample<'a>],
    pub evidence: &'a Evidence,
    pub lengths: Lengths<'a>,
    /// Those that a prompt may show.
    pub ordinary: Vec<usize>,
    /// Those that can only be tests.
    pub wide: Vec<usize>,
    /// The [`cost`] of each, with some noise, so that the samples of a function differ.
    pub costs: Vec<f64>,
}

impl<'a> Pool<'a> {
    pub fn new(examples: &'a [ExecutedExample<'a>], evidence: &'a Evidence, random: &mut Random) -> Self {
        let (wide, ordinary) = (0..examples.len()).partition(|at| examples[*at].is_wide());
        let costs = examples.iter().map(|it| cost(it) * (1.0 + random.below(30) as f64 / 100.0)).collect();
        Self { examples, evidence, lengths: Lengths::new(examples, evidence), ordinary, wide, costs }
    }

    pub fn count_marked(&self, mark: Mark) -> usize {
        self.examples.iter().filter(|it| it.mark == Some(mark)).count()
    }

    /// How many of `indices` have the same kind of result as the example `like`.
    pub fn count_of_kind(&self, indices: &[usize], like: usize) -> usize {
        indices.iter().filter(|it| self.examples[**it].kind() == self.examples[like].kind()).count()
    }

    /// For each fact, how many of `indices` reveal it.
    pub fn count_facts(&self, indices: &[usize]) -> Vec<usize> {
        let mut counts = vec![0; self.evidence.of(&self.ordinary).len()];
        for fact in indices.iter().flat_map(|index| self.evidence.facts[*index].ones()) {
            counts[fact] += 1;
        }
        counts
    }

    pub fn essential_facts(&self, index: usize) -> impl Iterator<Item = usize> {
        self.evidence.facts[index].intersection(&self.evidence.essential)
    }
}

/// How unwelcome an example is to a reader. Short inputs that people wrote are best.
fn cost(example: &ExecutedExample) -> f64 {
    let by_origin = match example.origin {
        Some(Origin::Search) => 2.5,
        Some(Origin::Rules) => 1.4,
        Some(Origin::Generator) => 1.2,
        _ => 1.0,
    };
    by_origin * (1.0 + example.size_bytes as f64 / 120.0)
}
