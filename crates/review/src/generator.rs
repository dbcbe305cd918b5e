//! Checks a generator, and chooses the calls of it that become examples. Each error says to the model what is wrong.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use assemble::review::{returns_input, special_cases};
use inputs::{fresh, generator::Types, wide};
use python::{Variadic, keyword_arguments};
use records::{Call, Draws, ExecutedFunction, Execution, Limit, MIN_COMPARED, Mark, Origin, Outcome};

use crate::table::{self, NewCall, is_intended};

/// The seeds of the calls in the table. Episodes take higher ones.
pub const SEEDS: Range<u64> = 0..200;
/// At most one in so many calls may fail, crash the function or have a new type.
const CALLS_PER_FAULT: usize = 10;
/// A generator makes so many different calls, unless the function has fewer reviewed ones.
const MIN_DIFFERENT: usize = 10;
/// So many of its calls run with the mutants, if they are short enough to read. The others only test answers.
const MAX_SCREENED: usize = 90;
const MAX_READABLE_BYTES: usize = 600;
const MAX_CALL_BYTES: usize = 4_000;
/// So many of them join the record, and further ones only if they are the first to kill a mutant.
const WANTED_CALLS: usize = 30;
/// Each mutant should be killed by two examples to show, and by two to test an answer with.
const WANTED_KILLS: usize = 4;
/// So many calls should take each way through the function, and at most so many raise the same exception.
const WANTED_PER_PATH: usize = 3;

/// So many calls that go beyond the examples join the record.
const WIDE_CALLS: usize = 24;
/// So many ordinary calls may join it for their sake.
const MAX_PRECEDENTS: usize = 4;
/// Without wide calls, a parameter with at most so many values is stretched. That costs no tokens.
const STRETCHED_VALUES: usize = 6;

/// What the runner's `draw.py` says of a value that has no source.
const NO_DATA: &str = "a generator can pass only data";

/// The calls to try, if the generator is varied and keeps to the types of the function and of the reviewed calls. Also
/// returns how many of the first ones may become examples.
pub fn calls_to_try(
    draws: Draws,
    executed: &ExecutedFunction,
    added: &[Call],
) -> Result<(Vec<NewCall>, usize), String> {
    let reviewed = || executed.executions.iter().filter(|it| it.is_in_use()).map(|it| &it.arguments).chain(added);
    let types = Types::new(&executed.function.program(), &executed.function.name, reviewed());
    let (parameters, count) = (&executed.function.parameters, draws.len());
    let (ordinary, wide) = wide::split(draws);
    let checked = |call: Result<Call, String>| {
        let mut call = call?;
        call.sort_by_key(|(name, _)| parameters.iter().position(|it| it == name).unwrap_or(usize::MAX));
        types
            .mismatch(&call)
            .map_or(Ok(call), |what| Err(format!("it passes {what}, which neither a call nor an annotation allows")))
    };
    let (calls, faults): (Vec<_>, Vec<_>) = ordinary.into_iter().map(checked).partition(Result::is_ok);
    let (wide, wide_faults): (Vec<_>, Vec<_>) = wide.into_iter().map(checked).partition(Result::is_ok);
    if (faults.len() + wide_faults.len()) * CALLS_PER_FAULT > count {
        let describe = |(name, faults, good): (&str, Draws, usize)| {
            let first = faults.first()?.as_ref().err()?;
            Some(format!(
                "`{name}` fails for {} of {} seeds. For the first of them, {first}",
                faults.len(),
                faults.len() + good
            ))
        };
        let both = [("generate", faults, calls.len()), ("generate_wide", wide_faults, wide.len())];
        return Err(Vec::from_iter(both.into_iter().filter_map(describe)).join("\n"));
    }
    let mut seen = BTreeSet::new();
    let calls = calls.into_iter().flatten().filter(|call| seen.insert(call.clone()));
    let length = |call: &Call| keyword_arguments(call).len();
    let calls = calls.filter(|call| length(call) <= MAX_CALL_BYTES);
    let (mut calls, long): (Vec<Call>, Vec<Call>) = calls.partition(|call| length(call) <= MAX_READABLE_BYTES);
    if calls.len() < MIN_DIFFERENT.min(reviewed().collect::<BTreeSet<_>>().len()).max(1) {
        return Err(format!(
            "`generate` gives only {} different calls of at most {MAX_READABLE_BYTES} characters",
            calls.len()
        ));
    }
    // The first ones are as they come, so that long inputs have a chance. The others are the shortest.
    calls.get_mut(MAX_SCREENED / 3..).unwrap_or_default().sort_by_cached_key(length);
    let screened = calls.len().min(MAX_SCREENED);
    let new_call = |arguments| NewCall { arguments, origin: Origin::Generator, mark: None };
    let wide = wide.into_iter().flatten().filter(|call| length(call) <= MAX_CALL_BYTES && seen.insert(call.clone()));
    let wide = wide.map(|arguments| NewCall { mark: Some(Mark::Wide), ..new_call(arguments) });
    Ok((calls.into_iter().chain(long).map(new_call).chain(wide).collect(), screened))
}

/// Whether no generator can avoid this problem, because the function needs an argument such as a lambda.
pub fn is_impossible(executed: &ExecutedFunction, problem: &str) -> bool {
    let mut reviewed = executed.executions.iter().filter(|call| call.is_in_use());
    problem.contains(NO_DATA) && reviewed.all(|call| !table::has_only_literals(&call.arguments))
}

/// Says where the calls of a generator have too few values to tell a rule from a list of cases.
pub fn narrowness(source: &str, calls: &[NewCall], program: &str) -> Option<String> {
    let inputs = wide::inputs_sentence(source).unwrap_or_default();
    let narrow = wide::narrow_parameters(calls.iter().map(|it| &it.arguments), program, &inputs, wide::FEW_VALUES);
    let phrases = Vec::from_iter(narrow.into_values()).join("; ");
    (!phrases.is_empty()).then(|| format!("`generate_wide` is too narrow. In all calls together, {phrases}"))
}

/// Adds wide calls for the narrow parameters to a generator. `None` if it has its own, or needs none.
pub fn stretched(source: &str, calls: &[NewCall], program: &str) -> Option<String> {
    if wide::is_wide(source) {
        return None;
    }
    let calls = Vec::from_iter(calls.iter().map(|it| &it.arguments));
    let narrow = wide::narrow_parameters(calls.iter().copied(), program, "", STRETCHED_VALUES);
    (!narrow.is_empty()).then(|| wide::stretched(source, &calls, program, |parameter| narrow.contains_key(parameter)))
}

/// Further wide calls, for the places at which the generator's own have no longer names than the examples.
pub fn longer_names(source: &str, calls: &[NewCall], executed: &ExecutedFunction) -> Vec<NewCall> {
    let arguments = |is_wide| {
        calls.iter().filter(move |call| (call.mark == Some(Mark::Wide)) == is_wide).map(|call| &call.arguments)
    };
    let written = executed.executions.iter().filter(|call| call.is_in_use()).map(|call| &call.arguments);
    let ordinary = Vec::from_iter(arguments(false).chain(written));
    let inputs = wide::inputs_sentence(source).unwrap_or_default();
    let longer =
        wide::with_longer_names(&ordinary, &Vec::from_iter(arguments(true)), &executed.function.program(), &inputs);
    longer
        .into_iter()
        .map(|arguments| NewCall { arguments, origin: Origin::Generator, mark: Some(Mark::Wide) })
        .collect()
}

/// Adds a generator with the results of its calls to the table. The most telling of the first `screened` may become
/// examples. Of the others, those that go farthest beyond the examples become tests, and the rest are fresh calls.
pub fn add(executed: &mut ExecutedFunction, source: String, mut results: Vec<Execution>, screened: usize) {
    let known: BTreeSet<&str> = executed.executions.iter().map(|it| &*it.input).collect();
    let dropped = table::dropped(executed).filter(|it| it.origin != Some(Origin::Search));
    let dropped: BTreeSet<&str> = dropped.map(|it| &*it.input).collect();
    let returned: Vec<Execution> = results.iter().filter(|it| dropped.contains(&*it.input)).cloned().collect();
    let mut unscreened = results.split_off(screened.min(results.len()));
    for rows in [&mut results, &mut unscreened] {
        rows.retain(|it| is_intended(it) && !known.contains(&*it.input));
    }
    // If rules went first, there was a search.
    table::drop_where(executed, |_, execution| execution.origin == Some(Origin::Search));
    let chosen = choose(executed, &mut results);
    table::append(executed, chosen.into_iter().chain(returned));
    let precedents = take_precedents(executed, &mut results, &unscreened);
    table::append(executed, precedents);
    results.append(&mut unscreened);
    let wide = take_wide(executed, &mut results);
    table::append(executed, wide);
    let example = |it: &Execution| fresh::example(&it.arguments, &it.outcome, Origin::Generator);
    let mut fresh: Vec<_> = results.iter().filter_map(example).collect();
    if fresh.len() >= MIN_COMPARED {
        fresh.sort_by_key(|it| it.input.len());
        table::set_fresh(executed, fresh);
    }
    executed.review.get_or_insert_default().generator = Some(source);
}

/// Takes short calls out of the candidates that show the special cases of the `wide` ones, such as a repeated entry.
/// Without one of them in the prompt, those would be unfair tests.
fn take_precedents(executed: &ExecutedFunction, candidates: &mut Vec<Execution>, wide: &[Execution]) -> Vec<Execution> {
    let known: BTreeSet<_> =
        executed.executions.iter().filter(|call| call.is_in_use()).flat_map(special_cases).collect();
    let mut lacking: BTreeSet<_> = wide.iter().flat_map(special_cases).filter(|case| !known.contains(case)).collect();
    let mut taken = Vec::new();
    while let Some(case) = lacking.pop_first().filter(|_| taken.len() < MAX_PRECEDENTS) {
        let fitting = (0..candidates.len()).filter(|at| special_cases(&candidates[*at]).any(|own| own == case));
        let shortest = fitting.min_by_key(|at| candidates[*at].input.len());
        taken.extend(shortest.map(|at| candidates.remove(at)));
    }
    taken
}

/// Takes the calls out of the candidates that go farthest beyond those in use. Enough stay for a comparison.
fn take_wide(executed: &ExecutedFunction, candidates: &mut Vec<Execution>) -> Vec<Execution> {
    let in_use = executed.executions.iter().filter(|it| it.is_in_use()).map(|it| &it.arguments);
    let mut chosen = wide::most_telling(in_use, &Vec::from_iter(candidates.iter().map(|it| &it.arguments)));
    chosen.retain(|at| matches!(candidates[*at].outcome, Outcome::Return(_)));
    chosen.truncate(WIDE_CALLS.min(candidates.len().saturating_sub(MIN_COMPARED)));
    chosen.sort_unstable();
    chosen.into_iter().rev().map(|at| Execution { mark: Some(Mark::Wide), ..candidates.remove(at) }).collect()
}

/// Leaves the generator out, with all its rows.
pub fn remove(executed: &mut ExecutedFunction, why: &str) {
    table::drop_where(executed, |_, execution| execution.origin == Some(Origin::Generator));
    let review = executed.review.get_or_insert_default();
    (review.generator, review.fresh, review.refused_generator) = (None, None, Some(why.to_owned()));
}

/// Changes the generator so that it makes none of its calls that were dropped. Otherwise episodes would test them.
pub fn avoid_dropped_calls(executed: &mut ExecutedFunction) {
    let dropped = table::dropped(executed).filter(|call| call.origin == Some(Origin::Generator) && is_intended(call));
    let dropped: BTreeSet<&Call> = dropped.map(|call| &call.arguments).collect();
    if dropped.is_empty() {
        return;
    }

    let as_generated: Vec<Call> = match Variadic::of(&executed.function.code, &executed.function.name) {
        Some(variadic) => dropped.into_iter().flat_map(|call| variadic.gathered(call)).collect(),
        None => dropped.into_iter().cloned().collect(),
    };
    if let Some(source) = executed.review.as_mut().and_then(|review| review.generator.as_mut()) {
        *source = fresh::without_calls(source, &as_generated);
    }
}

/// Whether the function takes nearly all calls of a generator. Slow calls only go unused, if enough others are left.
pub fn check_results(results: &[&Execution]) -> Result<(), String> {
    let (slow, results): (Vec<&Execution>, Vec<&Execution>) =
        results.iter().partition(|call| call.outcome == Outcome::Limit(Limit::Time));
    let ordinary = |calls: &[&Execution]| calls.iter().filter(|call| call.mark != Some(Mark::Wide)).count();
    if ordinary(&results) < ordinary(&slow).min(MIN_DIFFERENT) {
        return Err("the function is too slow on most calls of `generate`, so they must be smaller".into());
    }
    let (crashes, count) = (results.iter().filter(|it| !is_intended(it)), results.len());
    let values =
        results.iter().filter_map(|it| if let Outcome::Return(value) = &it.outcome { Some(value) } else { None });
    if let Some(first) = crashes.clone().next().filter(|_| crashes.clone().count() * CALLS_PER_FAULT > count) {
        let how = if let Outcome::Error(error) = &first.outcome { error.text() } else { "it hits a limit".into() };
        let (crashes, call) = (crashes.count(), keyword_arguments(&first.arguments));
        let name = if first.mark == Some(Mark::Wide) { "generate_wide" } else { "generate" };
        Err(format!(
            "the function crashes on {crashes} of {count} calls, such as this one of `{name}`: {call:.300}: {how:.200}"
        ))
    } else if 2 * values.clone().count() < count {
        Err("the function refuses most calls of `generate` and `generate_wide`".into())
    } else if values.clone().count() == count && values.collect::<BTreeSet<_>>().len() < 2 {
        Err("all calls of `generate` and `generate_wide` have the same result".into())
    } else {
        Ok(())
    }
}

/// What the examples so far show.
#[derive(Default)]
struct Shown {
    kills: BTreeMap<u32, usize>,
    calls: Vec<Execution>,
    /// How many of them return one of their arguments.
    returned_arguments: usize,
}

impl Shown {
    fn add(&mut self, call: Execution) {
        call.killed.iter().for_each(|mutant| *self.kills.entry(*mutant).or_default() += 1);
        self.returned_arguments += usize::from(returns_argument(&call));
        self.calls.push(call);
    }

    /// How much a call adds. `None` if it is not wanted. Without room, only the first kill of a mutant is.
    fn news(&self, call: &Execution, has_room: bool) -> Option<f64> {
        let kills = || call.killed.iter().map(|mutant| self.kills.get(mutant).copied().unwrap_or(0));
        let has_same_path = |it: &&Execution| (&it.lines, &it.context_lines) == (&call.lines, &call.context_lines);
        let same_path = self.calls.iter().filter(has_same_path).count();
        let same_result = self.calls.iter().filter(|it| it.outcome == call.outcome).count();
        let is_surplus = matches!(call.outcome, Outcome::Error(_)) && same_path >= WANTED_PER_PATH;
        let wanted = kills().filter(|count| *count < WANTED_KILLS).count() + WANTED_PER_PATH.saturating_sub(same_path);
        let is_wanted = kills().any(|count| count == 0) || has_room && !is_surplus;
        // Calls that return an argument all have new results, but together they test little.
        let like_it = if returns_argument(call) { self.returned_arguments } else { 0 };
        is_wanted.then(|| 4.0 * wanted as f64 + 1.0 / ((1 + same_result) * (1 + like_it)) as f64)
    }
}

fn returns_argument(call: &Execution) -> bool {
    let Outcome::Return(value) = &call.outcome else { return false };
    call.arguments.iter().any(|(_, source)| source == value) || returns_input(&call.arguments, value)
}

/// Takes the examples out of the candidates: those that kill mutants or take rare ways first, then those with new
/// results. A call that is longer than most is less welcome.
fn choose(executed: &ExecutedFunction, candidates: &mut Vec<Execution>) -> Vec<Execution> {
    let mut lengths: Vec<usize> = candidates.iter().map(|it| it.input.len()).collect();
    lengths.sort_unstable();
    let usual_length = lengths.get(lengths.len() * 2 / 3).copied().unwrap_or(0);
    let mut shown = Shown::default();
    executed.executions.iter().filter(|it| it.is_in_use()).for_each(|it| shown.add(it.clone()));
    let first = shown.calls.len();
    loop {
        let has_room = shown.calls.len() - first < WANTED_CALLS;
        let merit = |it: &Execution| Some(shown.news(it, has_room)? / (80 + it.input.len().max(usual_length)) as f64);
        let merits = candidates.iter().enumerate().rev().filter_map(|(at, it)| Some((merit(it)?, at)));
        match merits.max_by(|a, b| a.0.total_cmp(&b.0)) {
            Some((_, best)) => shown.add(candidates.remove(best)),
            None => return shown.calls.split_off(first),
        }
    }
}
