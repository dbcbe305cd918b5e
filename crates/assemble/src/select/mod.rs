//! Chooses the examples that a prompt shows, and the held-out ones that test an answer.
//!
//! Examples are identified by their indices throughout. `pool` holds what is known about them, `prompt` chooses the
//! shown ones, and `held_out` chooses the tests.
//!
//! The strict profile chooses the examples by what they reveal about the code. The reference profile chooses them at
//! random, like the published dataset.

mod held_out;
mod pool;
mod prompt;
mod selection;

use basics::random::Random;
use records::Mark;

pub(crate) use self::selection::ExampleSelection;
use self::{
    pool::{ExamplePool, MIN_HELD_OUT},
    prompt::{DividedExamples, PromptSize},
};
use super::{
    candidate::SampleCandidate,
    executed_example::{ExecutedExample, ORDINARY_VALUE},
    facts::RevealedFacts,
    settings::{MIN_EXAMPLES, ShownRange},
};

/// How many examples a prompt of the reference profile shows. The maximum applies only with
/// [`crate::AssembleSettings::has_form_of_test_set`].
const REFERENCE_RANGE: ShownRange = ShownRange { min: 3, max: 10 };

/// Chooses the shown examples and the tests for the strict profile.
pub(crate) fn strict(
    candidate: &SampleCandidate,
    facts: &RevealedFacts,
    range: ShownRange,
    random: &mut Random,
) -> ExampleSelection {
    let pool = ExamplePool::new(candidate.examples, facts, random);
    let size = prompt_size(&pool, range, random);
    let DividedExamples { mut shown, mut others } = prompt::choose(candidate, &pool, size);

    // A review marks the examples of the first prompt as shown, and later prompts keep the marked ones.
    let is_first_prompt_of_review = candidate.is_reviewed() && pool.count_marked(Mark::Shown) == 0;
    if is_first_prompt_of_review {
        if !pool.wide.is_empty() {
            pool.lengths.show_more_for_long_tests(&mut shown, &mut others);
        }
        // A later prompt finds these examples by their marks, and so has them in ascending order before the shuffle.
        // Sorting now makes the shuffle start from that same order for the first prompt.
        shown.sort_unstable();
    }
    random.shuffle(&mut shown);

    let tests = held_out::choose(&pool, &shown, others);
    let mut selection = ExampleSelection { shown, tests };
    held_out::test_refusals(&pool, &mut selection);
    selection
}

fn prompt_size(pool: &ExamplePool, range: ShownRange, random: &mut Random) -> PromptSize {
    // Truth values say little, so a prompt that has no other results needs many examples.
    let results_say_little = pool.examples.iter().all(|example| example.kind() != ORDINARY_VALUE);
    let fewest = if results_say_little { range.min.midpoint(range.max) } else { range.min };
    let drawn = random_count(fewest, range.max, random);

    // Once a review has chosen the shown examples, the prompt is only filled up to the minimum.
    let target = if pool.count_marked(Mark::Shown) > 0 { range.min } else { drawn };

    // Some examples are left for tests, unless the prompt would then have too few.
    let showable = pool.ordinary.len();
    let beyond_tests = showable.saturating_sub(MIN_HELD_OUT);
    let fewest_for_prompt = showable.min(MIN_EXAMPLES);
    let available = beyond_tests.max(fewest_for_prompt);
    // The examples that a review has found necessary may exceed the maximum of `--shown`.
    let max = available.min(range.max + pool.count_marked(Mark::Needed));

    PromptSize { range, target, max }
}

/// Chooses the shown examples for the reference profile, at random.
pub(crate) fn reference(examples: &[ExecutedExample], has_maximum: bool, random: &mut Random) -> Vec<usize> {
    let min = REFERENCE_RANGE.min.min(examples.len());
    let max = if has_maximum { REFERENCE_RANGE.max.min(examples.len()) } else { examples.len() };
    let count = random_count(min, max, random);

    let mut shown: Vec<usize> = (0..examples.len()).collect();
    random.shuffle(&mut shown);
    shown.truncate(count);
    shown
}

/// Returns a number from `min` to `max`, including both.
fn random_count(min: usize, max: usize, random: &mut Random) -> usize {
    min + random.below(max.saturating_sub(min) + 1)
}
