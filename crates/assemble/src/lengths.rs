//! Makes sure that some tests are longer than the shown examples. Without such tests, an answer that gives up on long
//! inputs would earn the full reward.
//!
//! Lengths are compared for each place in the arguments that holds texts or collections. Examples are identified by
//! their indices.

use fixedbitset::FixedBitSet;
use records::Mark;

use super::{executed_example::ExecutedExample, facts::RevealedFacts};

/// At each place, this many tests should be longer than the shown examples. One test is not enough, because the end of
/// its input may not matter for its result.
const LONGER_TESTS: usize = 3;

/// A prompt gains at most this many examples in order to make longer tests fair.
const MAX_FURTHER_SHOWN: usize = 2;

/// Compares the lengths of the texts and collections in the arguments of examples.
pub(crate) struct ArgumentLengths<'a> {
    examples: &'a [ExecutedExample<'a>],
    facts: &'a RevealedFacts,
}

impl<'a> ArgumentLengths<'a> {
    pub fn new(examples: &'a [ExecutedExample<'a>], facts: &'a RevealedFacts) -> Self {
        Self { examples, facts }
    }

    /// Whether this example is one of the few longest at some place. If the prompt showed it, too few longer examples
    /// would be left for tests.
    pub fn is_among_longest(&self, index: usize) -> bool {
        self.facts.lengths_by_place.iter().any(|lengths| {
            let at_least_as_long = lengths.iter().filter(|&&length| length >= lengths[index]).count();
            at_least_as_long <= LONGER_TESTS
        })
    }

    /// Moves some of the `others` to the `shown` examples if that makes more long tests fair. Long inputs often contain
    /// special cases, such as repeated elements, which the prompt has to show first.
    pub fn show_more_for_long_tests(&self, shown: &mut Vec<usize>, others: &mut Vec<usize>) {
        for _ in 0..MAX_FURTHER_SHOWN {
            let Some(helpful) = self.shortest_helpful_example(shown, others) else { return };
            others.retain(|&index| index != helpful);
            shown.push(helpful);
        }
    }

    /// Adds fair tests that are longer than the shown examples, until each group of long examples has enough of them.
    pub fn add_long_tests(&self, shown: &[usize], tests: &mut Vec<usize>) {
        let revealed = self.facts.revealed_by(shown);

        for group in self.groups_longer_than(shown) {
            let (in_tests, unused): (Vec<usize>, Vec<usize>) =
                group.into_iter().partition(|index| tests.contains(index));
            let missing = LONGER_TESTS.saturating_sub(in_tests.len());
            tests.extend(unused.into_iter().filter(|&index| self.is_fair(index, &revealed)).take(missing));
        }
    }

    /// Returns the shortest of the `others` that makes more long tests fair when the prompt shows it.
    fn shortest_helpful_example(&self, shown: &[usize], others: &[usize]) -> Option<usize> {
        let revealed = self.facts.revealed_by(shown);
        let fair_tests_so_far = self.count_fair_long_tests(shown);

        let is_unmarked = |&index: &usize| self.examples[index].mark.is_none();
        let reveals_more = |&index: &usize| !self.facts.by_example[index].is_subset(&revealed);
        let makes_more_fair =
            |&index: &usize| self.count_fair_long_tests(&[shown, &[index]].concat()) > fair_tests_so_far;

        let helpful = others.iter().copied().filter(is_unmarked).filter(reveals_more).filter(makes_more_fair);
        helpful.min_by_key(|&index| self.examples[index].size_bytes)
    }

    /// Counts the long tests that are fair with these shown examples, up to [`LONGER_TESTS`] in each group.
    fn count_fair_long_tests(&self, shown: &[usize]) -> usize {
        let revealed = self.facts.revealed_by(shown);

        let mut count = 0;
        for group in self.groups_longer_than(shown) {
            count += group.iter().filter(|&&index| self.is_fair(index, &revealed)).take(LONGER_TESTS).count();
        }
        count
    }

    /// Returns two groups of possible tests for each place: those that are longer there than all shown examples, and
    /// those that are more than twice as long.
    fn groups_longer_than(&self, shown: &[usize]) -> Vec<Vec<usize>> {
        let mut groups = Vec::new();
        for lengths in &self.facts.lengths_by_place {
            let longest_shown = shown.iter().map(|&index| lengths[index]).max().unwrap_or(0);
            // If the prompt shows nothing at this place, or only empty values, no long tests are sought for it.
            if longest_shown == 0 {
                continue;
            }

            for limit in [longest_shown, 2 * longest_shown] {
                let longer = (0..lengths.len()).filter(|&index| lengths[index] > limit);
                groups.push(longer.filter(|&index| self.can_be_test(index)).collect());
            }
        }
        groups
    }

    fn can_be_test(&self, index: usize) -> bool {
        let example = &self.examples[index];
        example.returns() && example.mark != Some(Mark::Unfair)
    }

    /// A long test is fair if its length is the only one of its facts that the shown examples have not `revealed`.
    fn is_fair(&self, test: usize, revealed: &FixedBitSet) -> bool {
        let mut unrevealed = self.facts.by_example[test].difference(revealed);
        unrevealed.all(|fact| self.facts.about_length.contains(fact))
    }
}
