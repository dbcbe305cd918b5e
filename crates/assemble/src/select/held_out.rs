//! Chooses the tests of a sample.

use fixedbitset::FixedBitSet;
use records::{Mark, Origin};

use super::pool::{MIN_HELD_OUT, Pool};
use crate::examples::ExecutedExample;

const MAX_HELD_OUT: usize = 24;
/// Few tests raise the same exception, so that they do not dominate a partial reward.
const MAX_TESTS_PER_ERROR: usize = 3;
/// Few tests have an empty input or result, because those say little and are often accidents.
const MAX_EMPTY_TESTS: usize = 3;

/// Chooses among the `others` and the wide examples. A test needs nothing that the `shown` ones do not reveal.
pub(super) fn choose(pool: &Pool, shown: &[usize], mut others: Vec<usize>) -> Vec<usize> {
    let revealed = pool.evidence.of(shown);
    others.retain(|index| is_fair(pool, *index, &revealed));
    others.sort_by(|a, b| pool.costs[*a].total_cmp(&pool.costs[*b]));
    let mut tests = without_surplus(pool, others);
    tests.extend(pool.wide.iter().filter(|index| pool.evidence.facts[**index].is_subset(&revealed)));
    pool.lengths.add_tests(shown, &mut tests);
    tests
}

fn is_fair(pool: &Pool, index: usize, revealed: &FixedBitSet) -> bool {
    match pool.examples[index].mark {
        Some(Mark::Unfair) => false,
        Some(Mark::Test) => pool.essential_facts(index).all(|it| revealed.contains(it)),
        _ => pool.evidence.facts[index].is_subset(revealed),
    }
}

/// Keeps each example that is marked or tests something new, and further ones while there is room.
fn without_surplus(pool: &Pool, fair: Vec<usize>) -> Vec<usize> {
    let mut tests: Vec<usize> = Vec::new();
    let mut times_tested = pool.count_facts(&tests);
    for index in fair {
        let example = &pool.examples[index];
        let least_tested = pool.essential_facts(index).map(|fact| times_tested[fact]).min().unwrap_or(0);
        let is_necessary = least_tested == 0 || example.mark == Some(Mark::Test);
        let is_surplus =
            example.is_empty() && tests.iter().filter(|it| pool.examples[**it].is_empty()).count() >= MAX_EMPTY_TESTS;
        let has_room = tests.len() < MAX_HELD_OUT && !is_surplus;
        if is_necessary || has_room && (least_tested == 1 || pool.count_of_kind(&tests, index) < max_of_kind(example)) {
            pool.essential_facts(index).for_each(|fact| times_tested[fact] += 1);
            tests.push(index);
        }
    }
    tests
}

/// With so many tests of its kind, an example is not wanted any more.
fn max_of_kind(example: &ExecutedExample) -> usize {
    match example.origin {
        _ if !example.returns() => MAX_TESTS_PER_ERROR,
        // The finds of the search are corner cases, in which reasonable answers differ most.
        Some(Origin::Search) => MIN_HELD_OUT,
        Some(Origin::Generator) if example.kind() == "a value" => MAX_HELD_OUT,
        _ => MAX_HELD_OUT / 2,
    }
}
