//! Checks a generator, and chooses the calls of it that become examples. Each error says to the model what is wrong.

use std::{collections::BTreeSet, ops::Range};

use inputs::generator::Types;
use python::{
    keyword_arguments,
    presentation::syntax::{Nodes, variable},
    with_module,
};
use records::{Call, Draws, ExecutedFunction, Execution, Origin, Outcome};

use crate::{
    calls::{self, NewCall, is_intended},
    rewrite::{allowed_imports, modules_of},
};

/// The seeds of the calls that are checked. A comparison takes higher ones.
pub const SEEDS: Range<u64> = 0..160;
const MAX_SOURCE_BYTES: usize = 6_000;
/// At most one in so many calls may fail, crash the function or have a new type.
const CALLS_PER_FAULT: usize = 10;
/// A generator makes so many different calls, unless the function has fewer reviewed ones.
const MIN_DIFFERENT: usize = 10;
/// So many of its calls run with the mutants. Nobody would read one that is longer than this.
const MAX_TRIED: usize = 90;
const MAX_CALL_BYTES: usize = 600;
/// So many of them join the record, and further ones only if they are the first to kill a mutant.
const WANTED_CALLS: usize = 30;
/// Each mutant should be killed by two examples to show, and by two to test an answer with.
const WANTED_KILLS: usize = 4;
/// So many calls should take each way through the function, and at most so many raise the same exception.
const WANTED_PER_PATH: usize = 3;

/// What the syntax tree says against a generator.
pub fn check_source(source: &str, executed: &ExecutedFunction) -> Result<(), String> {
    let name = executed.function.name.as_str();
    let uses_function =
        |module: &python::Module| Nodes::of_module(module).expressions.into_iter().any(|it| variable(it) == Some(name));
    if source.len() > MAX_SOURCE_BYTES {
        Err("it is far too long".into())
    } else if let Some(module) = modules_of(source, &allowed_imports(&executed.function)).first() {
        Err(format!("it imports {module}, which is not allowed"))
    } else if with_module(source, uses_function) != Ok(false) {
        // `--names mask` would leave it without that name.
        Err(format!("it uses `{name}` itself"))
    } else {
        Ok(())
    }
}

/// The calls to try, if the generator is varied and keeps to the types of the reviewed calls.
pub fn calls_to_try(draws: Draws, executed: &ExecutedFunction) -> Result<Vec<NewCall>, String> {
    let reviewed = || executed.executions.iter().filter(|it| it.is_in_use()).map(|it| &it.arguments);
    let (types, parameters, count) = (Types::of(reviewed()), &executed.function.parameters, draws.len());
    let checked = |call: Result<Call, String>| {
        let mut call = call?;
        call.sort_by_key(|(name, _)| parameters.iter().position(|it| it == name).unwrap_or(usize::MAX));
        types.mismatch(&call).map_or(Ok(call), |what| Err(format!("it passes {what}, which none of the calls does")))
    };
    let (calls, faults): (Vec<_>, Vec<_>) = draws.into_iter().map(checked).partition(Result::is_ok);
    if let Some(Err(fault)) = faults.first().filter(|_| faults.len() * CALLS_PER_FAULT > count) {
        return Err(format!("{} of {count} seeds fail. For the first of them, {fault}", faults.len()));
    }
    let mut seen = BTreeSet::new();
    let calls = calls.into_iter().flatten().filter(|call| seen.insert(call.clone()));
    let mut calls: Vec<Call> = calls.filter(|call| keyword_arguments(call).len() <= MAX_CALL_BYTES).collect();
    if calls.len() < MIN_DIFFERENT.min(reviewed().count()).max(1) {
        return Err(format!(
            "{count} seeds give only {} different calls of at most {MAX_CALL_BYTES} characters",
            calls.len()
        ));
    }
    // The first ones are as they come, so that long inputs have a chance. The others are the shortest.
    calls.get_mut(MAX_TRIED / 3..).unwrap_or_default().sort_by_cached_key(|call| keyword_arguments(call).len());
    calls.truncate(MAX_TRIED);
    Ok(calls.into_iter().map(|arguments| NewCall { arguments, origin: Origin::Generator, mark: None }).collect())
}

/// Adds the most telling of the `tried` calls to the record, if the function takes nearly all of them.
pub fn add_calls(
    executed: &mut ExecutedFunction,
    tried: &[NewCall],
    measured: Option<Box<ExecutedFunction>>,
) -> Result<(), String> {
    let mut measured =
        calls::results(executed, tried, measured).ok_or("its calls cannot be built from their source")?;
    check_results(&measured.executions)?;
    calls::renumber_kills(&mut measured, &mut executed.mutants);
    let mut known: Vec<Execution> = executed.executions.iter().filter(|it| it.is_in_use()).cloned().collect();
    measured.executions.retain(|it| is_intended(it) && known.iter().all(|known| known.input != it.input));
    let first = known.len();
    choose(&mut known, measured.executions);
    calls::append(executed, ExecutedFunction { executions: known.split_off(first), ..measured });
    Ok(())
}

fn check_results(results: &[Execution]) -> Result<(), String> {
    let (crashes, count) = (results.iter().filter(|it| !is_intended(it)), results.len());
    let values =
        results.iter().filter_map(|it| if let Outcome::Return(value) = &it.outcome { Some(value) } else { None });
    if let Some(first) = crashes.clone().next().filter(|_| crashes.clone().count() * CALLS_PER_FAULT > count) {
        let how = if let Outcome::Error(error) = &first.outcome { error.text() } else { "it hits a limit".into() };
        let (crashes, call) = (crashes.count(), keyword_arguments(&first.arguments));
        Err(format!("the function crashes on {crashes} of {count} calls, such as {call:.300}: {how:.200}"))
    } else if 2 * values.clone().count() < count {
        Err("the function refuses most of its calls".into())
    } else if values.clone().count() == count && values.collect::<BTreeSet<_>>().len() < 2 {
        Err("all of its calls have the same result".into())
    } else {
        Ok(())
    }
}

/// Moves candidates to `calls`: those that kill mutants or take rare ways first, then those with new results. A call
/// that is longer than most is less welcome.
fn choose(calls: &mut Vec<Execution>, mut candidates: Vec<Execution>) {
    let mut lengths: Vec<usize> = candidates.iter().map(|it| it.input.len()).collect();
    lengths.sort_unstable();
    let usual_length = lengths.get(lengths.len() * 2 / 3).copied().unwrap_or(0);
    for count in 0.. {
        let kills = |mutant: &u32| calls.iter().filter(|it| it.killed.contains(mutant)).count();
        let merit = |candidate: &Execution| {
            let same_path = calls
                .iter()
                .filter(|it| (&it.lines, &it.context_lines) == (&candidate.lines, &candidate.context_lines));
            let (same_path, same_result) =
                (same_path.count(), calls.iter().filter(|it| it.outcome == candidate.outcome).count());
            let is_first = candidate.killed.iter().any(|mutant| kills(mutant) == 0);
            let is_surplus = matches!(candidate.outcome, Outcome::Error(_)) && same_path >= WANTED_PER_PATH;
            let wanted = candidate.killed.iter().filter(|mutant| kills(mutant) < WANTED_KILLS).count();
            let news =
                (4 * wanted + 4 * WANTED_PER_PATH.saturating_sub(same_path)) as f64 + 1.0 / (1 + same_result) as f64;
            (is_first || count < WANTED_CALLS && !is_surplus)
                .then(|| news / (80 + candidate.input.len().max(usual_length)) as f64)
        };
        let merits = candidates.iter().enumerate().rev().filter_map(|(at, it)| Some((merit(it)?, at)));
        let Some((_, best)) = merits.max_by(|a, b| a.0.total_cmp(&b.0)) else { return };
        calls.push(candidates.remove(best));
    }
}
