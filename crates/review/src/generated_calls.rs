//! Chooses which calls of an accepted generator join the record, as examples, as wide tests or as fresh calls.

use std::collections::{BTreeMap, BTreeSet};

use assemble::review::{returns_input, special_cases};
use inputs::{fresh, wide};
use python::Variadic;
use records::{Call, ExecutedFunction, Execution, MIN_COMPARED, Mark, Origin, Outcome};

use crate::{
    batch::NewCall,
    calls::{self, has_intended_outcome, returned_value},
};

/// This many calls become examples, and further ones only if they are the first to kill a mutant.
const WANTED_CALLS: usize = 30;

/// Four examples should kill each mutant: two that the prompt can show, and two that can test an answer.
const WANTED_KILLS: usize = 4;

/// This many calls should take each path through the function. A call that raises is not wanted beyond that number.
const WANTED_PER_PATH: usize = 3;

/// A candidate scores this many points for each mutant that it kills and that has fewer than `WANTED_KILLS` kills,
/// and for each call by which its path falls short of `WANTED_PER_PATH`. For comparison, it scores 1 for a result
/// that no example has yet.
const VALUE_OF_WANTED: f64 = 4.0;

/// The cost of an example is the length of its input plus this.
const BASE_COST_BYTES: usize = 80;

/// At most this many wide calls join the record.
const WIDE_CALLS: usize = 24;

/// At most this many ordinary calls join the record in order to show special cases that only tests would have
/// otherwise. See `take_precedents`.
const MAX_PRECEDENTS: usize = 4;

/// Returns further wide calls, whose arguments have longer names in them. They are made for each place in the arguments
/// at which the names in the generator's wide calls are no longer than those in the ordinary calls.
pub fn with_longer_names(source: &str, new_calls: &[NewCall], executed: &ExecutedFunction) -> Vec<NewCall> {
    let mut ordinary_calls = Vec::new();
    let mut wide_calls = Vec::new();
    for call in new_calls {
        if call.mark == Some(Mark::Wide) {
            wide_calls.push(&call.arguments);
        } else {
            ordinary_calls.push(&call.arguments);
        }
    }
    ordinary_calls.extend(calls::in_use(executed).map(|call| &call.arguments));

    let valid_inputs = wide::inputs_sentence(source).unwrap_or_default();
    let longer = wide::with_longer_names(&ordinary_calls, &wide_calls, &executed.function.program(), &valid_inputs);
    longer.into_iter().map(|arguments| NewCall::generated(arguments, Some(Mark::Wide))).collect()
}

/// Stores a generator in the record, with the results of its calls.
///
/// The first `screened_count` results have run with the mutants, and the most telling of them become examples. Of all
/// other results, those that go farthest beyond the examples become wide tests, and the rest become fresh calls.
pub fn add(executed: &mut ExecutedFunction, source: String, results: Vec<Execution>, screened_count: usize) {
    // The generator has made these calls, which were dropped earlier. `calls::append` below adds them as dropped calls
    // of the generator, so that `make_generator_avoid_dropped_calls` finds them.
    let repeats_of_dropped = repeats_of_dropped_calls(executed, &results);

    let mut screened = results;
    let mut unscreened = screened.split_off(screened_count.min(screened.len()));
    keep_new_and_intended(&mut screened, executed);
    keep_new_and_intended(&mut unscreened, executed);

    // If the built-in writer wrote the first inputs, a search has added calls. The generator's calls replace them.
    calls::drop_where(executed, |_, call| call.origin == Some(Origin::Search));

    let examples = take_examples(executed, &mut screened);
    calls::append(executed, examples.into_iter().chain(repeats_of_dropped));
    let precedents = take_precedents(executed, &mut screened, &unscreened);
    calls::append(executed, precedents);

    let mut remaining = screened;
    remaining.append(&mut unscreened);
    let wide_tests = take_wide_tests(executed, &mut remaining);
    calls::append(executed, wide_tests);

    store_as_fresh_calls(executed, &remaining);
    executed.review.get_or_insert_default().generator = Some(source);
}

/// Returns the results that repeat a dropped call. Dropped finds of the search do not count.
fn repeats_of_dropped_calls(executed: &ExecutedFunction, results: &[Execution]) -> Vec<Execution> {
    let dropped = calls::dropped(executed).filter(|call| call.origin != Some(Origin::Search));
    let dropped_inputs: BTreeSet<&str> = dropped.map(|call| call.input.as_str()).collect();

    results.iter().filter(|call| dropped_inputs.contains(call.input.as_str())).cloned().collect()
}

/// Removes the results that crash, and those whose inputs the record has already.
fn keep_new_and_intended(results: &mut Vec<Execution>, executed: &ExecutedFunction) {
    let known_inputs: BTreeSet<&str> = executed.executions.iter().map(|call| call.input.as_str()).collect();
    results.retain(|call| has_intended_outcome(call) && !known_inputs.contains(call.input.as_str()));
}

/// Takes the examples out of the candidates, one after another: first those that kill mutants or take rare paths, and
/// then those with new results. A call that is longer than most is less welcome.
fn take_examples(executed: &ExecutedFunction, candidates: &mut Vec<Execution>) -> Vec<Execution> {
    let mut lengths: Vec<usize> = candidates.iter().map(|call| call.input.len()).collect();
    lengths.sort_unstable();
    // Two thirds of the candidates are at most this long, and all of those cost the same.
    let usual_length = lengths.get(lengths.len() * 2 / 3).copied().unwrap_or(0);

    let mut examples = ExamplesSoFar::default();
    for call in calls::in_use(executed) {
        examples.add(call.clone());
    }
    let first_taken = examples.calls.len();

    loop {
        let has_room = examples.calls.len() - first_taken < WANTED_CALLS;
        let Some(best) = examples.best_of(candidates, has_room, usual_length) else { break };
        examples.add(candidates.remove(best));
    }
    examples.calls.split_off(first_taken)
}

/// The calls in use and the generated calls that have been taken, with counts of what they show.
#[derive(Default)]
struct ExamplesSoFar {
    calls: Vec<Execution>,
    kills_by_mutant: BTreeMap<u32, usize>,
    /// How many of the calls return one of their arguments.
    returning_an_argument: usize,
}

impl ExamplesSoFar {
    fn add(&mut self, call: Execution) {
        for &mutant in &call.killed {
            *self.kills_by_mutant.entry(mutant).or_default() += 1;
        }
        if returns_argument(&call) {
            self.returning_an_argument += 1;
        }
        self.calls.push(call);
    }

    /// Returns the index of the wanted candidate with the highest value for its cost, and the first one if there is a
    /// tie.
    fn best_of(&self, candidates: &[Execution], has_room: bool, usual_length: usize) -> Option<usize> {
        let with_merit = |(index, call): (usize, &Execution)| {
            let cost = BASE_COST_BYTES + call.input.len().max(usual_length);
            Some((index, self.value_of(call, has_room)? / cost as f64))
        };

        // `max_by` returns the last of equal items, so the order is reversed.
        let merits = candidates.iter().enumerate().rev().filter_map(with_merit);
        let (best, _) = merits.max_by(|(_, left), (_, right)| left.total_cmp(right))?;
        Some(best)
    }

    /// Returns how much a call adds, or `None` if it is not wanted. Without room, a call is wanted only if it is the
    /// first to kill some mutant.
    fn value_of(&self, call: &Execution, has_room: bool) -> Option<f64> {
        let earlier_kills = || call.killed.iter().map(|mutant| self.kills_by_mutant.get(mutant).copied().unwrap_or(0));
        let has_same_path = |other: &&Execution| other.lines == call.lines && other.context_lines == call.context_lines;
        let on_same_path = self.calls.iter().filter(has_same_path).count();

        let kills_new_mutant = earlier_kills().any(|kills| kills == 0);
        let is_surplus_error = matches!(call.outcome, Outcome::Error(_)) && on_same_path >= WANTED_PER_PATH;
        let fits = has_room && !is_surplus_error;
        if !kills_new_mutant && !fits {
            return None;
        }

        let wanted_kills = earlier_kills().filter(|&kills| kills < WANTED_KILLS).count();
        let wanted_on_path = WANTED_PER_PATH.saturating_sub(on_same_path);

        let with_same_result = self.calls.iter().filter(|other| other.outcome == call.outcome).count();
        // Calls that return an argument all have new results, but together they test little.
        let with_same_behaviour = if returns_argument(call) { self.returning_an_argument } else { 0 };
        let novelty = 1.0 / ((1 + with_same_result) * (1 + with_same_behaviour)) as f64;

        Some(VALUE_OF_WANTED * (wanted_kills + wanted_on_path) as f64 + novelty)
    }
}

fn returns_argument(call: &Execution) -> bool {
    let Some(value) = returned_value(call) else { return false };
    call.arguments.iter().any(|(_, source)| source == value) || returns_input(&call.arguments, value)
}

/// Takes precedents out of the candidates: short calls with a special case, such as a repeated entry, that so far only
/// the `possible_tests` have. Without a precedent in the prompt, those tests would be unfair.
fn take_precedents(
    executed: &ExecutedFunction,
    candidates: &mut Vec<Execution>,
    possible_tests: &[Execution],
) -> Vec<Execution> {
    let known_cases: BTreeSet<_> = calls::in_use(executed).flat_map(special_cases).collect();
    let missing_cases: BTreeSet<_> =
        possible_tests.iter().flat_map(special_cases).filter(|case| !known_cases.contains(case)).collect();

    let mut precedents = Vec::new();
    for missing_case in missing_cases {
        if precedents.len() == MAX_PRECEDENTS {
            break;
        }

        let has_case = |&index: &usize| special_cases(&candidates[index]).any(|case| case == missing_case);
        let shortest = (0..candidates.len()).filter(has_case).min_by_key(|&index| candidates[index].input.len());
        if let Some(index) = shortest {
            precedents.push(candidates.remove(index));
        }
    }
    precedents
}

/// Takes the calls out of the candidates that go farthest beyond those in use. Enough candidates stay for a comparison.
fn take_wide_tests(executed: &ExecutedFunction, candidates: &mut Vec<Execution>) -> Vec<Execution> {
    let arguments_in_use = calls::in_use(executed).map(|call| &call.arguments);
    let candidate_arguments: Vec<&Call> = candidates.iter().map(|call| &call.arguments).collect();

    let mut chosen = wide::most_telling(arguments_in_use, &candidate_arguments);
    chosen.retain(|&index| matches!(candidates[index].outcome, Outcome::Return(_)));
    chosen.truncate(WIDE_CALLS.min(candidates.len().saturating_sub(MIN_COMPARED)));

    // Removing from the end keeps the remaining indices valid.
    chosen.sort_unstable();
    let mut tests = Vec::new();
    for index in chosen.into_iter().rev() {
        tests.push(Execution { mark: Some(Mark::Wide), ..candidates.remove(index) });
    }
    tests
}

/// Stores the results as the fresh calls of the record, the shortest first, if there are enough for a comparison.
fn store_as_fresh_calls(executed: &mut ExecutedFunction, results: &[Execution]) {
    let mut fresh_calls: Vec<_> =
        results.iter().filter_map(|call| fresh::example(&call.arguments, &call.outcome, Origin::Generator)).collect();

    if fresh_calls.len() >= MIN_COMPARED {
        fresh_calls.sort_by_key(|call| call.input.len());
        calls::store_fresh_calls(executed, fresh_calls);
    }
}

/// Removes the generator from the record, and drops all its calls.
pub fn remove_generator(executed: &mut ExecutedFunction, reason: &str) {
    calls::drop_where(executed, |_, call| call.origin == Some(Origin::Generator));

    let review = executed.review.get_or_insert_default();
    review.generator = None;
    review.fresh = None;
    review.refused_generator = Some(reason.to_owned());
}

/// Changes the source of the generator so that it never makes one of its dropped calls again. Episodes, the tasks in
/// which a model chooses its own calls, take their tests from the generator and must not test such calls.
pub fn make_generator_avoid_dropped_calls(executed: &mut ExecutedFunction) {
    let dropped: BTreeSet<&Call> = calls::dropped(executed)
        .filter(|call| call.origin == Some(Origin::Generator) && has_intended_outcome(call))
        .map(|call| &call.arguments)
        .collect();
    if dropped.is_empty() {
        return;
    }

    // The record passes the values for `*args` by position, but a generator returns them as one list or tuple.
    let as_generated: Vec<Call> = match Variadic::of(&executed.function.code, &executed.function.name) {
        Some(variadic) => dropped.into_iter().flat_map(|call| variadic.gathered(call)).collect(),
        None => dropped.into_iter().cloned().collect(),
    };
    if let Some(review) = &mut executed.review
        && let Some(source) = &mut review.generator
    {
        *source = fresh::without_calls(source, &as_generated);
    }
}
