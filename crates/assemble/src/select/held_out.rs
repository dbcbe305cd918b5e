//! Chooses the tests of a sample among the examples that its prompt does not show.

use fixedbitset::FixedBitSet;
use records::{Mark, Origin};

use super::{
    pool::{ExamplePool, MIN_HELD_OUT},
    selection::ExampleSelection,
};
use crate::executed_example::{ExecutedExample, ORDINARY_VALUE};

/// Beyond this number of ordinary tests, a sample gains only necessary ones.
const MAX_HELD_OUT: usize = 24;

/// Only a few tests may raise the same exception, so that they do not dominate a partial reward.
const MAX_TESTS_PER_ERROR: usize = 3;

/// Only a few tests may have an empty input or result, because those say little and are often accidents.
const MAX_EMPTY_TESTS: usize = 3;

/// Chooses the tests among the `others` and the wide examples. Each test is fair, given the `shown` examples.
pub(super) fn choose(pool: &ExamplePool, shown: &[usize], others: Vec<usize>) -> Vec<usize> {
    let revealed = pool.facts.revealed_by(shown);

    let mut fair = others;
    fair.retain(|&index| is_fair(pool, index, &revealed));
    fair.sort_by(|&left, &right| pool.costs[left].total_cmp(&pool.costs[right]));
    let mut tests = without_surplus(pool, fair);

    let fair_wide = pool.wide.iter().filter(|&&index| pool.facts.by_example[index].is_subset(&revealed));
    tests.extend(fair_wide);
    pool.lengths.add_long_tests(shown, &mut tests);
    tests
}

/// If refusals are much of the prompt and no test has one, makes tests of those that repeat another shown refusal.
pub(super) fn test_refusals(pool: &ExamplePool, selection: &mut ExampleSelection) {
    if !selection.lacks_tests_of_refusals(pool.examples) {
        return;
    }

    // The order of the record decides, so that each rendering and the blind reader get the same tests.
    let mut refusals = selection.shown.clone();
    refusals.retain(|&index| !pool.examples[index].returns() && pool.examples[index].origin != Some(Origin::Question));
    refusals.sort_unstable();

    let test_limit = selection.tests.len() + MAX_TESTS_PER_ERROR;
    for refusal in refusals.into_iter().rev() {
        let others = Vec::from_iter(selection.shown.iter().copied().filter(|&index| index != refusal));
        let revealed = pool.facts.revealed_by(&others);
        let is_fair = |index: usize| pool.essential_facts(index).all(|fact| revealed.contains(fact));

        if selection.tests.len() < test_limit && is_fair(refusal) {
            selection.shown = others;
            selection.tests.push(refusal);
        }
    }
}

fn is_fair(pool: &ExamplePool, index: usize, revealed: &FixedBitSet) -> bool {
    match pool.examples[index].mark {
        Some(Mark::Unfair) => false,
        // The review wants this test, so less is required. The prompt must reveal its facts about the code, but need
        // not show the types and special cases of its values.
        Some(Mark::Test) => pool.essential_facts(index).all(|fact| revealed.contains(fact)),
        _ => pool.facts.by_example[index].is_subset(revealed),
    }
}

/// Goes through the fair examples in their order. Keeps each one that the review has marked or that tests a new fact,
/// and further ones while there is room.
fn without_surplus(pool: &ExamplePool, fair: Vec<usize>) -> Vec<usize> {
    let mut tests: Vec<usize> = Vec::new();
    let mut tests_by_fact = pool.count_facts(&tests);

    for index in fair {
        let example = &pool.examples[index];
        let tests_of_rarest_fact = pool.essential_facts(index).map(|fact| tests_by_fact[fact]).min().unwrap_or(0);

        let is_necessary = tests_of_rarest_fact == 0 || example.mark == Some(Mark::Test);
        let is_second_test_of_a_fact = tests_of_rarest_fact == 1;
        let is_welcome = is_second_test_of_a_fact || pool.count_same_kind(&tests, index) < max_of_kind(example);

        if is_necessary || (is_welcome && has_room_for(example, &tests, pool)) {
            for fact in pool.essential_facts(index) {
                tests_by_fact[fact] += 1;
            }
            tests.push(index);
        }
    }
    tests
}

fn has_room_for(example: &ExecutedExample, tests: &[usize], pool: &ExamplePool) -> bool {
    if tests.len() >= MAX_HELD_OUT {
        return false;
    }
    if !example.is_empty() {
        return true;
    }

    let empty_tests = tests.iter().filter(|&&test| pool.examples[test].is_empty()).count();
    empty_tests < MAX_EMPTY_TESTS
}

/// Returns a limit for the example: it is wanted only while fewer tests than this have its kind of result.
fn max_of_kind(example: &ExecutedExample) -> usize {
    if !example.returns() {
        return MAX_TESTS_PER_ERROR;
    }

    match example.origin {
        // The search finds corner cases, in which reasonable answers differ most. So few of them become tests.
        Some(Origin::Search) => MIN_HELD_OUT,
        Some(Origin::Generator) if example.kind() == ORDINARY_VALUE => MAX_HELD_OUT,
        _ => MAX_HELD_OUT / 2,
    }
}
