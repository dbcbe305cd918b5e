//! Chooses the examples that a prompt shows, and the held-out ones that test an answer.

mod held_out;
mod pool;
mod prompt;

use basics::random::Random;
use records::Mark;

use self::{
    pool::{MIN_HELD_OUT, Pool},
    prompt::Size,
};
use super::{candidate::Candidate, evidence::Evidence, examples::ExecutedExample, settings::ShownRange};

/// How many examples a prompt of the reference profile shows. Only the runs of older releases have the maximum.
const REFERENCE: ShownRange = ShownRange { min: 3, max: 10 };

/// The examples of a sample, by their indices. Others are left out.
pub(crate) struct Selection {
    /// In the order of the prompt.
    pub shown: Vec<usize>,
    pub tests: Vec<usize>,
}

impl Selection {
    /// The shown examples and the tests, in the order of the column `examples`.
    pub fn all(&self) -> Vec<usize> {
        let mut all = [&self.shown[..], &self.tests].concat();
        all.sort_unstable();
        all
    }
}

/// Chooses the examples of the strict profile.
pub(crate) fn strict(candidate: &Candidate, evidence: &Evidence, range: ShownRange, random: &mut Random) -> Selection {
    let pool = Pool::new(candidate.examples, evidence, random);
    let size = prompt_size(&pool, range, random);
    let (mut shown, mut others) = prompt::choose(candidate, &pool, size);
    let awaits_marks = candidate.executed.review.is_some() && pool.count_marked(Mark::Shown) == 0;
    if awaits_marks {
        if !pool.wide.is_empty() {
            pool.lengths.reveal(&mut shown, &mut others);
        }
        // This is the order that they will have once they are marked, so the blind reader gets the final prompt.
        shown.sort_unstable();
    }
    random.shuffle(&mut shown);
    let tests = held_out::choose(&pool, &shown, others);
    Selection { shown, tests }
}

fn prompt_size(pool: &Pool, range: ShownRange, random: &mut Random) -> Size {
    let ordinary = pool.ordinary.len();
    let available = ordinary.saturating_sub(MIN_HELD_OUT).max(ordinary.min(3));
    // Truth values say little, so a prompt needs many of them.
    let says_little = pool.examples.iter().all(|it| it.kind() != "a value");
    let drawn = random_count(if says_little { range.min.midpoint(range.max) } else { range.min }, range.max, random);
    Size {
        range,
        target: if pool.count_marked(Mark::Shown) > 0 { range.min } else { drawn },
        max: available.min(range.max + pool.count_marked(Mark::Needed)),
    }
}

/// The examples that a prompt of the reference profile shows: a random choice.
pub(crate) fn reference(examples: &[ExecutedExample], has_maximum: bool, random: &mut Random) -> Vec<usize> {
    let max = if has_maximum { REFERENCE.max.min(examples.len()) } else { examples.len() };
    let count = random_count(REFERENCE.min.min(examples.len()), max, random);
    let mut order: Vec<usize> = (0..examples.len()).collect();
    random.shuffle(&mut order);
    order.truncate(count);
    order
}

/// The examples that a sample can ask about, in random order. Their arguments and their output are literals.
pub(crate) fn askable(examples: &[ExecutedExample], random: &mut Random) -> Vec<usize> {
    let is_askable =
        |example: &ExecutedExample| example.returns() && example.has_literal_output && example.has_literal_arguments;
    let mut order: Vec<usize> = (0..examples.len()).filter(|index| is_askable(&examples[*index])).collect();
    order.retain(|index| !examples[*index].is_wide());
    random.shuffle(&mut order);
    order
}

fn random_count(min: usize, max: usize, random: &mut Random) -> usize {
    min + random.below(max.saturating_sub(min) + 1)
}
