//! Chooses the examples that a prompt shows.
//!
//! The prompt first gets the examples that a review has marked. Then it gains one example after another: first the
//! necessary ones, which reveal new facts about the code, and then further ones while there is room. Each step takes
//! the example with the highest ratio of value to cost.
//!
//! The ordinary examples are those that a prompt is allowed to show. The kind of a result is `None`, `True`, `False`,
//! any other value, or the class of an exception.

use records::Mark;

use super::pool::ExamplePool;
use crate::{
    candidate::SampleCandidate,
    executed_example::{ExecutedExample, returns_input},
    settings::{MIN_EXAMPLES, ShownRange},
};

/// Where possible, this many examples of each kind of result are kept for tests.
const TESTS_PER_KIND: usize = 2;

/// A kind of result is rare while the prompt shows it fewer times than this.
const MIN_SHOWN_PER_KIND: usize = 2;

/// The value of an example that only shows a rare kind of result. A new fact about the code has the value 1.
const VALUE_OF_RARE_RESULT: f64 = 0.1;

/// With more bytes than this, a prompt shows further examples only if they are necessary.
const MAX_SHOWN_BYTES: usize = 3_000;

/// A marked example is redundant if each of its facts is also revealed by at least this many other marked examples.
const ENOUGH_REPEATS: usize = 2;

/// The longest inputs are worth more as tests, so the cost of showing one is multiplied by this.
const COST_OF_LONGEST: f64 = 3.0;

/// A prompt needs no more than this many examples that return their input unchanged.
const ENOUGH_UNCHANGED: usize = 2;

/// The cost of each further example that returns its input is multiplied by this.
const COST_OF_UNCHANGED: f64 = 1_000.0;

/// How many examples a prompt shows.
#[derive(Clone, Copy)]
pub(super) struct PromptSize {
    /// The value of `--shown`.
    pub range: ShownRange,
    /// Beyond this number, the prompt gains only necessary examples.
    pub target: usize,
    /// Beyond this number, the prompt gains no examples at all.
    pub max: usize,
}

/// The ordinary examples of a pool, divided into those that the prompt shows and those that are left for tests.
pub(super) struct DividedExamples {
    pub shown: Vec<usize>,
    pub others: Vec<usize>,
}

pub(super) fn choose(candidate: &SampleCandidate, pool: &ExamplePool, size: PromptSize) -> DividedExamples {
    let mut prompt = GrowingPrompt::new(candidate, pool, size);

    while prompt.shown.len() < size.max {
        let next = prompt.best_by(GrowingPrompt::necessity).or_else(|| prompt.best_by(GrowingPrompt::benefit));
        let Some(next) = next else { break };
        prompt.show(next);
    }

    DividedExamples { shown: prompt.shown, others: prompt.others }
}

/// Returns the examples that a review wants shown. While there are more than `max`, the longest redundant one is left
/// out.
fn marked_for_prompt(pool: &ExamplePool, max: usize) -> Vec<usize> {
    let is_marked = |&index: &usize| matches!(pool.examples[index].mark, Some(Mark::Shown | Mark::Needed));
    let mut marked: Vec<usize> = (0..pool.examples.len()).filter(is_marked).collect();

    while marked.len() > max {
        let redundant = marked.iter().copied().filter(|&index| is_redundant(index, &marked, pool));
        let Some(longest) = redundant.max_by_key(|&index| pool.examples[index].size_bytes) else { break };
        marked.retain(|&index| index != longest);
    }
    marked
}

/// Whether one of the `marked` examples only repeats the others. An example with the mark `Needed` is never redundant.
fn is_redundant(index: usize, marked: &[usize], pool: &ExamplePool) -> bool {
    if pool.examples[index].mark != Some(Mark::Shown) {
        return false;
    }

    let facts_by_example = &pool.facts.by_example;
    facts_by_example[index].ones().all(|fact| {
        let repeats = marked.iter().filter(|&&other| other != index && facts_by_example[other].contains(fact));
        repeats.count() >= ENOUGH_REPEATS
    })
}

/// A prompt that gains one example after another.
struct GrowingPrompt<'a> {
    candidate: &'a SampleCandidate<'a>,
    pool: &'a ExamplePool<'a>,
    size: PromptSize,
    shown: Vec<usize>,
    /// The ordinary examples that are not shown.
    others: Vec<usize>,
    /// For each fact, how many of the shown examples reveal it.
    times_shown: Vec<usize>,
    /// For each fact, how many of the others reveal it.
    times_left: Vec<usize>,
}

impl<'a> GrowingPrompt<'a> {
    /// Starts with the marked examples.
    fn new(candidate: &'a SampleCandidate<'a>, pool: &'a ExamplePool<'a>, size: PromptSize) -> Self {
        let shown = marked_for_prompt(pool, size.range.max);
        let others: Vec<usize> = pool.ordinary.iter().copied().filter(|index| !shown.contains(index)).collect();
        let times_shown = pool.count_facts(&shown);
        let times_left = pool.count_facts(&others);

        Self { candidate, pool, size, shown, others, times_shown, times_left }
    }

    fn show(&mut self, index: usize) {
        for fact in self.pool.facts.by_example[index].ones() {
            self.times_shown[fact] += 1;
            self.times_left[fact] -= 1;
        }

        self.others.retain(|&other| other != index);
        self.shown.push(index);
    }

    /// Returns the example with the highest value for its cost, and the last one if there is a tie. Examples for which
    /// `value_of` returns `None` are left out.
    fn best_by(&self, value_of: fn(&Self, usize) -> Option<f64>) -> Option<usize> {
        let shown_unchanged = self.shown.iter().filter(|&&index| self.returns_input(index)).count();
        let has_enough_unchanged = shown_unchanged >= ENOUGH_UNCHANGED;

        let with_merit = |&index: &usize| {
            let value = value_of(self, index)?;
            if self.is_last_test_of_its_kind(index) {
                return None;
            }
            Some((index, value / self.cost(index, has_enough_unchanged)))
        };

        let merits = self.others.iter().filter_map(with_merit);
        let (best, _) = merits.max_by(|(_, left), (_, right)| left.total_cmp(right))?;
        Some(best)
    }

    fn cost(&self, index: usize, has_enough_unchanged: bool) -> f64 {
        let length_factor = if self.pool.lengths.is_among_longest(index) { COST_OF_LONGEST } else { 1.0 };
        let result_factor = if has_enough_unchanged && self.returns_input(index) { COST_OF_UNCHANGED } else { 1.0 };
        self.pool.costs[index] * length_factor * result_factor
    }

    fn returns_input(&self, index: usize) -> bool {
        let example = &self.pool.examples[index];
        example.result.is_ok_and(|output| returns_input(example.arguments, output))
    }

    /// Whether the example must be held out, because nothing else could test its kind of result.
    fn is_last_test_of_its_kind(&self, index: usize) -> bool {
        let can_hold_out_examples = self.pool.ordinary.len() > self.size.max;

        can_hold_out_examples
            && self.pool.count_same_kind(&self.others, index) == 1
            && !self.candidate.is_sole_refusal(&self.pool.examples[index])
    }

    /// Whether enough examples of the same kind remain for tests if the prompt shows this one.
    fn leaves_enough_tests(&self, index: usize) -> bool {
        self.pool.count_same_kind(&self.others, index) > TESTS_PER_KIND
    }

    /// Returns how much a reader would miss without the example, or `None` if the example is not necessary.
    fn necessity(&self, index: usize) -> Option<f64> {
        let new_facts = self.pool.essential_facts(index).filter(|&fact| self.times_shown[fact] == 0).count();
        if new_facts > 0 {
            return Some(new_facts as f64);
        }

        // A single example does not tell a reader under which condition a result occurs.
        let has_rare_result =
            self.pool.examples[index].returns() && self.pool.count_same_kind(&self.shown, index) < MIN_SHOWN_PER_KIND;
        if has_rare_result && self.leaves_enough_tests(index) { Some(VALUE_OF_RARE_RESULT) } else { None }
    }

    /// Returns how much an unnecessary example adds, or `None` if the prompt has no room for it.
    fn benefit(&self, index: usize) -> Option<f64> {
        if !self.has_room_for(index) {
            return None;
        }

        // A second example for a fact confirms what the reader has guessed from the first.
        let confirmed_facts = self.pool.essential_facts(index).filter(|&fact| self.times_shown[fact] == 1).count();
        // Showing a new fact is useful if another example has it too, because that example may then be a fair test.
        let helps_a_test = |&fact: &usize| self.times_shown[fact] == 0 && self.times_left[fact] > 1;
        let facts_for_tests = self.pool.facts.by_example[index].ones().filter(helps_a_test).count();

        let gain = (1 + confirmed_facts + facts_for_tests) as f64;
        Some(gain.sqrt() / self.penalty(index) as f64)
    }

    fn has_room_for(&self, index: usize) -> bool {
        let shown_count = self.shown.len();
        if shown_count >= self.size.target {
            return false;
        }

        let bytes: usize = self.shown.iter().chain([&index]).map(|&shown| self.pool.examples[shown].size_bytes).sum();
        if bytes > MAX_SHOWN_BYTES && shown_count >= self.size.range.min {
            return false;
        }

        shown_count < MIN_EXAMPLES || self.leaves_enough_tests(index)
    }

    /// Returns a divisor for the benefit. It grows if the example has the same outcome as shown ones, returns one of
    /// its arguments, or is among the last that can test a fact.
    fn penalty(&self, index: usize) -> usize {
        let example = &self.pool.examples[index];
        let is_alike = |other: &ExecutedExample| {
            let both_raise = !other.returns() && !example.returns();
            both_raise || other.outcome_key == example.outcome_key
        };
        let alike = self.shown.iter().filter(|&&shown| is_alike(&self.pool.examples[shown])).count();

        let returns_argument = example.arguments.iter().any(|(_, source)| *source == example.outcome_key);

        let left_for_rarest_fact = self.pool.essential_facts(index).map(|fact| self.times_left[fact]).min();
        // The count includes this example. At 1, showing it leaves no test for the fact, and at 2 only one.
        let penalty_for_lost_test = match left_for_rarest_fact {
            Some(1) => 9,
            Some(2) => 3,
            _ => 0,
        };

        1 + alike * alike + usize::from(returns_argument) + penalty_for_lost_test
    }
}
