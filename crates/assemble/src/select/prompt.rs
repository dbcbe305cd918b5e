//! Chooses the examples that a prompt shows.

use records::Mark;

use super::pool::Pool;
use crate::{
    candidate::Candidate,
    evidence::Evidence,
    examples::{ExecutedExample, returns_input},
    settings::ShownRange,
};

/// Two examples of each kind of behaviour are kept for tests where possible.
const TESTS_PER_KIND: usize = 2;
/// With more bytes than this, a prompt shows further examples only if they are necessary.
const MAX_SHOWN_BYTES: usize = 3_000;
/// An example repeats others if so many of them reveal each thing that it does.
const REPEATS: usize = 2;
/// The longest inputs are worth more as tests, so showing one counts so many times as much.
const COST_OF_LONGEST: f64 = 3.0;
/// After so many examples that return their input, a further one counts so many times as much.
const ENOUGH_UNCHANGED: usize = 2;
const COST_OF_UNCHANGED: f64 = 1_000.0;

/// How many examples a prompt shows.
#[derive(Clone, Copy)]
pub(super) struct Size {
    /// What the user has asked for.
    pub range: ShownRange,
    /// Beyond this number, it gains only necessary examples.
    pub target: usize,
    pub max: usize,
}

/// Divides the ordinary examples into the shown ones and the others.
///
/// The prompt first gets the marked examples, then those that reveal everything about the code, and then further ones.
pub(super) fn choose(candidate: &Candidate, pool: &Pool, size: Size) -> (Vec<usize>, Vec<usize>) {
    let shown = marked_for_prompt(pool.examples, pool.evidence, size.range.max);
    let others: Vec<usize> = pool.ordinary.iter().copied().filter(|index| !shown.contains(index)).collect();
    let (times_shown, times_left) = (pool.count_facts(&shown), pool.count_facts(&others));
    let mut prompt = Prompt { pool, size, shown, others, times_shown, times_left };
    while prompt.shown.len() < size.max
        && let Some(next) =
            prompt.best(candidate, Prompt::necessity).or_else(|| prompt.best(candidate, Prompt::benefit))
    {
        prompt.show(next);
    }
    (prompt.shown, prompt.others)
}

/// The examples that a review wants shown. Beyond `max`, those are left out that only repeat others.
fn marked_for_prompt(examples: &[ExecutedExample], evidence: &Evidence, max: usize) -> Vec<usize> {
    let is_marked = |at: &usize| matches!(examples[*at].mark, Some(Mark::Shown | Mark::Needed));
    let mut shown: Vec<usize> = (0..examples.len()).filter(is_marked).collect();
    while shown.len() > max {
        let times_shown = |fact: usize| shown.iter().filter(|it| evidence.facts[**it].contains(fact)).count();
        let repeats = |at: &usize| {
            examples[*at].mark == Some(Mark::Shown) && evidence.facts[*at].ones().all(|it| times_shown(it) > REPEATS)
        };
        let Some(longest) = shown.iter().copied().filter(repeats).max_by_key(|at| examples[*at].size_bytes) else {
            break;
        };
        shown.retain(|at| *at != longest);
    }
    shown
}

/// A prompt that gains one example after another.
struct Prompt<'a> {
    pool: &'a Pool<'a>,
    size: Size,
    shown: Vec<usize>,
    others: Vec<usize>,
    /// For each fact, how many of the shown examples reveal it.
    times_shown: Vec<usize>,
    /// For each fact, how many of the others reveal it.
    times_left: Vec<usize>,
}

impl Prompt<'_> {
    /// The example with the highest `value` for its cost.
    fn best(&self, candidate: &Candidate, value: fn(&Self, usize) -> Option<f64>) -> Option<usize> {
        let has_enough_unchanged = self.shown.iter().filter(|it| self.returns_input(**it)).count() >= ENOUGH_UNCHANGED;
        let merit = |index: usize| {
            let value = value(self, index).filter(|_| !self.is_last_test(candidate, index))?;
            let by_length = if self.pool.lengths.is_among_longest(index) { COST_OF_LONGEST } else { 1.0 };
            let by_result = if has_enough_unchanged && self.returns_input(index) { COST_OF_UNCHANGED } else { 1.0 };
            Some(value / (self.pool.costs[index] * by_length * by_result))
        };
        let merits = self.others.iter().filter_map(|index| Some((merit(*index)?, *index)));
        merits.max_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, index)| index)
    }

    fn returns_input(&self, index: usize) -> bool {
        let example = &self.pool.examples[index];
        example.result.is_ok_and(|output| returns_input(example.arguments, output))
    }

    /// Whether the example must be held out, because nothing else could test its kind of result.
    fn is_last_test(&self, candidate: &Candidate, index: usize) -> bool {
        self.pool.count_of_kind(&self.others, index) == 1
            && self.pool.ordinary.len() > self.size.max
            && !candidate.is_sole_refusal(&self.pool.examples[index])
    }

    /// How much a reader would miss without the example, if anything.
    fn necessity(&self, index: usize) -> Option<f64> {
        let new_facts = self.pool.essential_facts(index).filter(|it| self.times_shown[*it] == 0).count();
        if new_facts > 0 {
            return Some(new_facts as f64);
        }
        // One example does not show when a rare result occurs.
        let is_rare = self.pool.examples[index].returns() && self.pool.count_of_kind(&self.shown, index) < 2;
        (is_rare && self.leaves_enough_tests(index)).then_some(0.1)
    }

    fn leaves_enough_tests(&self, index: usize) -> bool {
        self.pool.count_of_kind(&self.others, index) > TESTS_PER_KIND
    }

    /// How much an example adds that is not necessary. `None` if the prompt has no room for it.
    fn benefit(&self, index: usize) -> Option<f64> {
        let count = self.shown.len();
        let bytes: usize = self.shown.iter().chain([&index]).map(|it| self.pool.examples[*it].size_bytes).sum();
        let is_long = bytes > MAX_SHOWN_BYTES && count >= self.size.range.min;
        if count >= self.size.target || is_long || count >= 3 && !self.leaves_enough_tests(index) {
            return None;
        }
        // A second example confirms a rule.
        let confirms = self.pool.essential_facts(index).filter(|it| self.times_shown[*it] == 1).count();
        let is_new = |fact: &usize| self.times_shown[*fact] == 0 && self.times_left[*fact] > 1;
        let new_forms = self.pool.evidence.facts[index].ones().filter(is_new).count();
        Some(((1 + confirms + new_forms) as f64).sqrt() / self.penalty(index) as f64)
    }

    /// Grows if the example is like shown ones, changes nothing, or is among the last that can test a rule.
    fn penalty(&self, index: usize) -> usize {
        let example = &self.pool.examples[index];
        let is_alike = |other: &ExecutedExample| {
            other.outcome_key == example.outcome_key || !other.returns() && !example.returns()
        };
        let alike = self.shown.iter().filter(|it| is_alike(&self.pool.examples[**it])).count();
        let is_unchanged = example.arguments.iter().any(|(_, source)| *source == example.outcome_key);
        let needed_as_test = match self.pool.essential_facts(index).map(|it| self.times_left[it]).min() {
            Some(1) => 9,
            Some(2) => 3,
            _ => 0,
        };
        1 + alike * alike + usize::from(is_unchanged) + needed_as_test
    }

    fn show(&mut self, index: usize) {
        for fact in self.pool.evidence.facts[index].ones() {
            self.times_shown[fact] += 1;
            self.times_left[fact] -= 1;
        }
        self.others.retain(|other| *other != index);
        self.shown.push(index);
    }
}
