//! Checks the calls that a generator makes, and their results. Each error tells the model what is wrong.
//!
//! A generator's function `generate` makes ordinary calls, which may become examples. Its function `generate_wide`
//! makes wide calls, which can only be tests.

use std::{collections::BTreeSet, ops::Range};

use inputs::{generator::Types, wide};
use python::keyword_arguments;
use records::{Call, Draws, ExecutedFunction, Execution, Limit, Mark, Outcome};

use crate::{
    batch::{NewCall, has_only_literals},
    calls::{self, has_intended_outcome, returned_value},
};

/// The review draws one call for each of these random seeds. Episodes use higher seeds.
pub const SEEDS: Range<u64> = 0..200;

/// At most one in this many calls may fail, crash the function or have a new type.
const CALLS_PER_FAULT: usize = 10;

/// A generator must make this many different calls. If the function has fewer reviewed calls, as many as those are
/// enough.
const MIN_DIFFERENT: usize = 10;

/// At most this many calls also run on the mutants, and may become examples. The others only test answers.
const MAX_SCREENED: usize = 90;

/// A longer call is too long to read in a prompt, so it is not screened.
const MAX_READABLE_BYTES: usize = 600;

/// A longer call is not used at all.
const MAX_CALL_BYTES: usize = 4_000;

/// If a generator has no wide calls, `stretched` adds some for each parameter with at most this many values.
const STRETCHED_VALUES: usize = 6;

/// The runner's `draw.py` reports with these words that a value cannot be written as Python source.
const NO_DATA: &str = "a generator can pass only data";

/// The calls of a generator that are worth running.
pub struct DrawnCalls {
    /// The readable ordinary calls, then the long ordinary ones, then the wide ones.
    pub calls: Vec<NewCall>,
    /// This many of the first calls are screened.
    pub screened_count: usize,
}

/// Returns the calls to run, if the generator is varied and keeps to the types of the function and of the reviewed
/// calls. `added` has the further calls that are not in the record yet.
pub fn calls_to_try(draws: Draws, executed: &ExecutedFunction, added: &[Call]) -> Result<DrawnCalls, String> {
    let function = &executed.function;
    let reviewed_calls = || calls::in_use(executed).map(|call| &call.arguments).chain(added);
    let types = Types::new(&function.program(), &function.name, reviewed_calls());

    let draw_count = draws.len();
    let (ordinary_draws, wide_draws) = wide::split(draws);
    let ordinary = CheckedDraws::new("generate", ordinary_draws, &function.parameters, &types);
    let wide = CheckedDraws::new("generate_wide", wide_draws, &function.parameters, &types);
    if (ordinary.faults.len() + wide.faults.len()) * CALLS_PER_FAULT > draw_count {
        let descriptions: Vec<String> = [ordinary, wide].iter().filter_map(CheckedDraws::describe_faults).collect();
        return Err(descriptions.join("\n"));
    }

    let mut seen = BTreeSet::new();
    let (mut readable, long): (Vec<Call>, Vec<Call>) =
        usable_calls(ordinary.calls, &mut seen).into_iter().partition(|call| length(call) <= MAX_READABLE_BYTES);
    let wide_calls = usable_calls(wide.calls, &mut seen);
    check_variety(readable.len(), reviewed_calls().collect::<BTreeSet<_>>().len())?;

    // The first `MAX_SCREENED` calls will be screened. A third of them stay in the order in which they were drawn, so
    // that long inputs have a chance. Sorting the rest fills the other places with the shortest calls.
    if let Some(later_calls) = readable.get_mut(MAX_SCREENED / 3..) {
        later_calls.sort_by_cached_key(length);
    }
    let screened_count = readable.len().min(MAX_SCREENED);

    let mut calls: Vec<NewCall> = readable.into_iter().chain(long).map(|call| NewCall::generated(call, None)).collect();
    calls.extend(wide_calls.into_iter().map(|call| NewCall::generated(call, Some(Mark::Wide))));
    Ok(DrawnCalls { calls, screened_count })
}

/// What one of the generator's two functions has made.
struct CheckedDraws {
    function_name: &'static str,
    /// The good calls, with their arguments in the order of the parameters.
    calls: Vec<Call>,
    /// The problem of each seed that gave no good call.
    faults: Vec<String>,
}

impl CheckedDraws {
    fn new(function_name: &'static str, draws: Draws, parameters: &[String], types: &Types) -> Self {
        let mut checked = Self { function_name, calls: Vec::new(), faults: Vec::new() };
        for draw in draws {
            match draw.and_then(|call| check_call(call, parameters, types)) {
                Ok(call) => checked.calls.push(call),
                Err(fault) => checked.faults.push(fault),
            }
        }
        checked
    }

    fn describe_faults(&self) -> Option<String> {
        let first = self.faults.first()?;
        let name = self.function_name;
        let failed = self.faults.len();
        let total = failed + self.calls.len();
        Some(format!("`{name}` fails for {failed} of {total} seeds. For the first of them, {first}"))
    }
}

/// Sorts the arguments of a call as the parameters are sorted, and checks their types.
fn check_call(mut call: Call, parameters: &[String], types: &Types) -> Result<Call, String> {
    call.sort_by_key(|(name, _)| parameters.iter().position(|parameter| parameter == name).unwrap_or(usize::MAX));

    match types.mismatch(&call) {
        Some(argument) => Err(format!("it passes {argument}, which neither a call nor an annotation allows")),
        None => Ok(call),
    }
}

/// Leaves out the calls that are far too long or have been `seen`, and adds the others to `seen`.
fn usable_calls(calls: Vec<Call>, seen: &mut BTreeSet<Call>) -> Vec<Call> {
    let mut usable = Vec::new();
    for call in calls {
        if !seen.contains(&call) && length(&call) <= MAX_CALL_BYTES {
            seen.insert(call.clone());
            usable.push(call);
        }
    }
    usable
}

fn length(call: &Call) -> usize {
    keyword_arguments(call).len()
}

/// Checks that a generator makes enough different readable calls.
fn check_variety(readable_count: usize, reviewed_count: usize) -> Result<(), String> {
    if readable_count < reviewed_count.clamp(1, MIN_DIFFERENT) {
        return Err(format!(
            "`generate` gives only {readable_count} different calls of at most {MAX_READABLE_BYTES} characters"
        ));
    }
    Ok(())
}

/// Whether no generator could avoid this problem, because the function needs an argument such as a lambda.
pub fn is_unavoidable(problem: &str, executed: &ExecutedFunction) -> bool {
    problem.contains(NO_DATA) && calls::in_use(executed).all(|call| !has_only_literals(&call.arguments))
}

/// Describes the parameters for which the generator is narrow. Returns `None` if there are none.
pub fn describe_narrowness(source: &str, calls: &[NewCall], program: &str) -> Option<String> {
    let valid_inputs = wide::inputs_sentence(source).unwrap_or_default();
    let arguments = calls.iter().map(|call| &call.arguments);
    let phrase_by_parameter = wide::narrow_parameters(arguments, program, &valid_inputs, wide::FEW_VALUES);

    let phrases = Vec::from_iter(phrase_by_parameter.into_values()).join("; ");
    if phrases.is_empty() {
        return None;
    }
    Some(format!("`generate_wide` is too narrow. In all calls together, {phrases}"))
}

/// Whether a generator has `generate_wide`, but none of its wide calls that return a value goes beyond the other calls.
pub fn fails_to_widen(source: &str, executed: &ExecutedFunction) -> bool {
    let ranges_of = |is_wide: bool| {
        let returning = calls::in_use(executed).filter(|call| returned_value(call).is_some());
        wide::Ranges::of(
            returning.filter(|call| (call.mark == Some(Mark::Wide)) == is_wide).map(|call| &call.arguments),
        )
    };
    wide::is_wide(source) && ranges_of(true).beyond(&ranges_of(false)).is_empty()
}

/// *Stretches* a generator: adds a `generate_wide` for its narrow parameters, by heuristics and without a model.
/// Returns `None` if the generator has that function already, or has no narrow parameters.
pub fn stretched(source: &str, calls: &[NewCall], program: &str) -> Option<String> {
    if wide::is_wide(source) {
        return None;
    }

    let arguments: Vec<&Call> = calls.iter().map(|call| &call.arguments).collect();
    let narrow = wide::narrow_parameters(arguments.iter().copied(), program, "", STRETCHED_VALUES);
    if narrow.is_empty() {
        return None;
    }
    Some(wide::stretched(source, &arguments, program, |parameter| narrow.contains_key(parameter)))
}

/// Checks that the function accepts nearly all calls of a generator, and that their results vary. Slow calls just go
/// unused, if enough others are left.
pub fn check_results(results: &[&Execution]) -> Result<(), String> {
    let (slow, finished): (Vec<&Execution>, Vec<&Execution>) =
        results.iter().partition(|call| call.outcome == Outcome::Limit(Limit::Time));

    let count_ordinary = |calls: &[&Execution]| calls.iter().filter(|call| call.mark != Some(Mark::Wide)).count();
    if count_ordinary(&finished) < count_ordinary(&slow).min(MIN_DIFFERENT) {
        return Err("the function is too slow on most calls of `generate`, so they must be smaller".into());
    }

    check_crashes(&finished)?;
    check_returned_values(&finished)
}

fn check_crashes(results: &[&Execution]) -> Result<(), String> {
    let crashes: Vec<&Execution> = results.iter().copied().filter(|call| !has_intended_outcome(call)).collect();
    let crash_count = crashes.len();
    let total = results.len();
    if crash_count * CALLS_PER_FAULT <= total {
        return Ok(());
    }

    let first = crashes[0];
    let name = if first.mark == Some(Mark::Wide) { "generate_wide" } else { "generate" };
    let call = keyword_arguments(&first.arguments);
    let failure = match &first.outcome {
        Outcome::Error(error) => error.text(),
        _ => "it hits a limit".into(),
    };
    Err(format!(
        "the function crashes on {crash_count} of {total} calls, such as this one of `{name}`: {call:.300}: {failure:.200}"
    ))
}

fn check_returned_values(results: &[&Execution]) -> Result<(), String> {
    let values: Vec<&str> = results.iter().copied().filter_map(returned_value).collect();
    if 2 * values.len() < results.len() {
        return Err("the function refuses most calls of `generate` and `generate_wide`".into());
    }

    let all_return = values.len() == results.len();
    if all_return && BTreeSet::from_iter(values).len() < 2 {
        return Err("all calls of `generate` and `generate_wide` have the same result".into());
    }
    Ok(())
}
