//! The policy of the search for inputs that kill surviving mutants, and its budget. The sandbox only carries it out.

use std::{collections::HashSet, time::Duration};

use records::{Function, Outcome};
use runtime::random::Random;

use crate::{Input, Variations, facts::ProgramFacts};

/// If mutants survive, this many inputs with small changes are tried.
const NEAR_CANDIDATES: usize = 80;
/// After them come this many with large changes of the first inputs, which are usually the most typical ones.
const DISTANT_CANDIDATES: usize = 30;
/// The search goes on while the examples kill fewer than this share of the mutants.
const GOOD_SCORE_PERCENT: usize = 75;
/// Number of inputs in each later round of the search.
const LATER_CANDIDATES: usize = 250;
const MAX_ROUNDS: usize = 4;
/// The builtin writer only guesses its inputs, so the search is wider. It tries this many inputs in a round.
const WIDE_CANDIDATES: usize = 600;
/// Calls with data frames are far slower than others, so a round has fewer of them.
const WIDE_CANDIDATES_WITH_PANDAS: usize = 200;
const MAX_WIDE_ROUNDS: usize = 12;
/// The wide search ends after this many rounds in a row without a find. With a good score, half as many are enough.
const MAX_IDLE_ROUNDS: usize = 4;
/// CPU time for one mutant or one candidate. Usually all of them together need far less.
pub const TRIAL_LIMIT: Duration = Duration::from_millis(200);
/// A function is not measured if its mutants take longer than this, for example because the program forges reports.
/// No further round begins if the earlier ones together took longer.
pub const MAX_TIME: Duration = Duration::from_secs(60);
/// A longer program is not measured. No sample contains one.
pub const MAX_PROGRAM_BYTES: usize = 200_000;
/// A function is not measured if its mutants or inputs end this many processes.
pub const MAX_PROCESSES: usize = 5;

/// The limits of a round, by their names in the runner. A step is a turn of a loop or a recursive call.
pub const BUDGET: [(&str, i64); 9] = [
    ("max_steps", 5_000),           // of one call of the function itself
    ("spare_steps", 50),            // A mutant may take three times the steps of the function, and this many more.
    ("max_measure_steps", 300_000), // of all calls with examples. A function that needs more is not measured.
    ("max_candidate_steps", 1_000), // of one call with a further input
    ("mean_search_steps", 75),      // for each further input
    ("max_kills", 5),               // A mutant is tried until this many examples kill it.
    ("min_results", 6),             // If fewer examples return a value, inputs are added.
    ("max_added", 6),
    ("max_added_text", 300), // longest result of an added input, in characters
];

/// The rounds of the search for one function.
pub struct Search<'a> {
    function: &'a Function,
    is_wide: bool,
    round: usize,
    idle_rounds: usize,
}

impl<'a> Search<'a> {
    /// `are_guessed` says whether rules wrote the first inputs.
    pub fn new(function: &'a Function, are_guessed: bool) -> Self {
        Self { function, is_wide: are_guessed, round: 0, idle_rounds: 0 }
    }

    /// The random choices about `subject` in this round.
    pub fn random(&self, subject: &str) -> Random {
        Random::new(self.round as u64, subject)
    }

    /// The inputs to try in the first round. `examples` is the code that builds the known ones.
    pub fn first_round(&self, examples: &str) -> Vec<Input> {
        let Some(mut variations) = Variations::new(self.function, examples, self.random(examples)) else {
            return Vec::new();
        };
        [variations.take(NEAR_CANDIDATES), variations.take_distant(DISTANT_CANDIDATES, &[0, 1, 2, 3, 4])].concat()
    }

    /// The inputs to try next. `None` if the search is over.
    pub fn next_round(&mut self, examples: &str, progress: &Progress) -> Option<Vec<Input>> {
        let Progress { ref useful, is_weak, is_complete } = *progress;
        let (max_rounds, max_idle_rounds) = match (self.is_wide, is_weak) {
            (true, true) => (MAX_WIDE_ROUNDS, MAX_IDLE_ROUNDS),
            (true, false) if !is_complete => (MAX_WIDE_ROUNDS, MAX_IDLE_ROUNDS / 2),
            _ => (MAX_ROUNDS, usize::from(is_weak)),
        };
        self.round += 1;
        if self.round >= max_rounds || self.idle_rounds >= max_idle_rounds {
            return None;
        }
        let variations = Variations::new(self.function, examples, self.random(examples))?;
        let candidates = if self.is_wide {
            let is_slow = ProgramFacts::of(&self.function.context).imports_pandas;
            let count = if is_slow { WIDE_CANDIDATES_WITH_PANDAS } else { WIDE_CANDIDATES };
            variations.take_wide(count, useful, useful.is_empty() || is_weak && self.idle_rounds > 0)
        } else {
            variations.take_distant(LATER_CANDIDATES, useful)
        };
        Some(candidates).filter(|candidates| !candidates.is_empty())
    }

    /// Notes whether a later round has found a useful input.
    pub fn end_round(&mut self, has_found: bool) {
        self.idle_rounds = if has_found { 0 } else { self.idle_rounds + 1 };
    }
}

/// How far the search has come.
pub struct Progress {
    /// The indices of the inputs that are the first to kill some mutant. Empty if no input returns a value.
    useful: Vec<usize>,
    /// Whether many mutants survive, or the examples are too few or too alike for a sample.
    is_weak: bool,
    /// Whether all mutants are killed, and the function has no others.
    is_complete: bool,
}

impl Progress {
    /// `calls` has the outcome of each example, and which of `count` mutants it kills.
    pub fn of<'a>(calls: impl Iterator<Item = (&'a Outcome, &'a Vec<u32>)>, count: usize, max_mutants: usize) -> Self {
        let (mut killed, mut useful, mut results) = (HashSet::<u32>::new(), Vec::new(), Vec::new());
        for (index, (outcome, mutants)) in calls.enumerate() {
            let before = killed.len();
            killed.extend(mutants);
            useful.extend((killed.len() > before).then_some(index));
            if let Outcome::Return(result) = outcome {
                results.push(result);
            }
        }
        let is_varied = results.len() > 2 && results.iter().any(|result| *result != results[0]);
        Self {
            useful: if results.is_empty() { Vec::new() } else { useful },
            is_weak: !is_varied || killed.len() * 100 < count * GOOD_SCORE_PERCENT,
            is_complete: killed.len() == count && count < max_mutants,
        }
    }
}
