//! Sees to it that tests are longer than the shown examples. Otherwise an answer wins that gives up on longer inputs.

use fixedbitset::FixedBitSet;
use records::Mark;

use super::{evidence::Evidence, examples::ExecutedExample};

/// So many tests should be longer, at each place. The end of one input may not matter for its result.
const LONGER_TESTS: usize = 3;
/// A prompt gains at most so many examples for them.
const MAX_FURTHER_SHOWN: usize = 2;

/// The lengths of the texts and collections in the arguments of examples.
pub(crate) struct Lengths<'a> {
    examples: &'a [ExecutedExample<'a>],
    evidence: &'a Evidence,
}

impl<'a> Lengths<'a> {
    pub fn new(examples: &'a [ExecutedExample<'a>], evidence: &'a Evidence) -> Self {
        Self { examples, evidence }
    }

    /// Whether a prompt with this example would leave few longer ones at some place.
    pub fn is_among_longest(&self, index: usize) -> bool {
        let is_rare =
            |lengths: &Vec<usize>| lengths.iter().filter(|length| **length >= lengths[index]).count() <= LONGER_TESTS;
        self.evidence.lengths.iter().any(is_rare)
    }

    /// For each place, the possible tests that are longer there than all shown examples, and those over twice as long.
    fn longer_than(&self, shown: &[usize]) -> Vec<Vec<usize>> {
        let longer = |lengths: &Vec<usize>, factor: usize| {
            let longest = factor * shown.iter().map(|index| lengths[*index]).max().unwrap_or(0);
            let can_test =
                |index: &usize| self.examples[*index].returns() && self.examples[*index].mark != Some(Mark::Unfair);
            (0..lengths.len()).filter(|index| longest > 0 && lengths[*index] > longest).filter(can_test).collect()
        };
        self.evidence.lengths.iter().flat_map(|lengths| [longer(lengths, 1), longer(lengths, 2)]).collect()
    }

    /// Being long is the one thing that such a test need not share with a shown example.
    fn is_fair(&self, test: usize, revealed: &FixedBitSet) -> bool {
        self.evidence.facts[test].difference(revealed).all(|fact| self.evidence.of_length.contains(fact))
    }

    /// The number of longer tests that are fair with these examples, as far as they are wanted.
    fn fair_count(&self, shown: &[usize]) -> usize {
        let revealed = self.evidence.of(shown);
        let count = |longer: &Vec<usize>| {
            longer.iter().filter(|test| self.is_fair(**test, &revealed)).take(LONGER_TESTS).count()
        };
        self.longer_than(shown).iter().map(count).sum()
    }

    /// Shows some of the `others` if that makes longer tests fair. Long inputs often have special cases, such as repeats.
    pub fn reveal(&self, shown: &mut Vec<usize>, others: &mut Vec<usize>) {
        for _ in 0..MAX_FURTHER_SHOWN {
            let revealed = self.evidence.of(shown);
            let before = self.fair_count(shown);
            let is_new = |index: &usize| {
                self.examples[*index].mark.is_none() && !self.evidence.facts[*index].is_subset(&revealed)
            };
            let helps = |index: &usize| self.fair_count(&[&shown[..], &[*index]].concat()) > before;
            let helpful = others.iter().copied().filter(is_new).filter(helps);
            let Some(best) = helpful.min_by_key(|index| self.examples[*index].size_bytes) else { return };
            others.retain(|index| *index != best);
            shown.push(best);
        }
    }

    /// Adds fair tests that are longer than the shown examples.
    pub fn add_tests(&self, shown: &[usize], tests: &mut Vec<usize>) {
        let revealed = self.evidence.of(shown);
        for longer in self.longer_than(shown) {
            let (taken, free): (Vec<usize>, Vec<usize>) = longer.into_iter().partition(|index| tests.contains(index));
            let fair = free.into_iter().filter(|test| self.is_fair(*test, &revealed));
            tests.extend(fair.take(LONGER_TESTS.saturating_sub(taken.len())));
        }
    }
}
