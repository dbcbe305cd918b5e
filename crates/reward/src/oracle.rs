//! Makes fresh calls.
//!
//! The inputs come from the sample's generator. If there is no generator, or if it gives too few inputs, the inputs are
//! changed copies of the examples.

use std::collections::HashSet;

use inputs::{
    fresh::{changed_copies, example},
    generator::Types,
    search::{MAX_PROCESSES, TRIAL_LIMIT},
};
use python::{dict_of, examples_code, keyword_arguments, marshalled_examples, with_module};
use records::{Call, Example, Function, MIN_COMPARED, Origin, Sample};
use replies::Arguments;
use runtime::{attempt::StageError, error::Failure};
use sandbox::Executor;

use crate::runner::ProgramRunner;

/// The number of calls that are requested from a generator at once.
const DRAWS: u64 = 300;

/// The CPU time for a call whose steps were not counted. It is short, because somebody waits for a reward.
const UNCOUNTED_LIMIT_MS: u64 = 100;

/// Python code that builds one input. If that fails, as for the 30th of February, it gives an argument that the function
/// refuses instead, so that the other inputs still run.
const BUILD_EACH: &str = "def _built(build):
    try:
        return build()
    except Exception:
        return {'no such parameter': 0}
";

/// Fresh calls with their results.
#[derive(Debug, Default)]
pub struct FreshCalls {
    /// The calls, none of which is among the examples. Among the calls of one origin, the smallest come first.
    pub calls: Vec<Example>,
    /// Why the generator has made no call at all.
    pub broken_generator: Option<String>,
}

/// Makes fresh calls. A seed always gives the same ones. `None` if the sandboxes fail on this sample.
///
/// # Errors
/// Fails if no sandbox or worker can run the code.
pub async fn fresh_calls(runner: &ProgramRunner, sample: &Sample, seed: u32) -> Result<Option<FreshCalls>, Failure> {
    fresh_calls_within(runner, sample, seed, None).await
}

/// Like [`fresh_calls`], but the executor `budget` first drops the calls that take too many steps.
///
/// # Errors
/// The same as for [`fresh_calls`].
pub async fn fresh_calls_within(
    runner: &ProgramRunner,
    sample: &Sample,
    seed: u32,
    budget: Option<&Executor>,
) -> Result<Option<FreshCalls>, Failure> {
    let mut known = KnownCalls::of(sample);
    let mut fresh = FreshCalls::default();

    if let Some(generator) = &sample.traits.generator {
        // Each draw has a seed of its own for the generator. The review has used the first `DRAWS` of those seeds, so
        // `seed` 0 gets the second block of that size, `seed` 1 the third, and so on.
        let first = (u64::from(seed) + 1) * DRAWS;
        let Some(draws) = runner.draw(&sample.code, generator, first..first + DRAWS, false).await? else {
            return Ok(None);
        };
        let draws = draws.unwrap_or_else(|problem| vec![Err(problem)]);
        if draws.iter().all(Result::is_err) {
            fresh.broken_generator = draws.first().and_then(|draw| draw.clone().err());
        }

        let calls = known.usable_draws(sample, draws.into_iter().flatten().collect());
        let Some(generated) = results(runner, sample, calls, Origin::Generator, budget).await? else { return Ok(None) };
        fresh.calls = generated;
    }

    if fresh.calls.len() < MIN_COMPARED {
        let copies = known.changed_copies(sample, seed);
        let Some(changed) = results(runner, sample, copies, Origin::Search, budget).await? else { return Ok(None) };
        fresh.calls.extend(changed);
    }
    Ok(Some(fresh))
}

/// Whether a sample may have enough fresh calls. This runs no code.
pub fn may_have_fresh_calls(sample: &Sample) -> bool {
    sample.traits.generator.is_some() || KnownCalls::of(sample).changed_copies(sample, 0).len() >= MIN_COMPARED
}

/// The calls of a sample's examples, and the fresh calls that have been made so far.
struct KnownCalls {
    /// The types that the function's arguments may have.
    types: Types,
    /// The arguments of each call are sorted by name.
    calls: HashSet<Call>,
}

impl KnownCalls {
    fn of(sample: &Sample) -> Self {
        let parsed = sample.examples.iter().filter_map(|example| Arguments::parse(&example.input));
        let calls: Vec<Call> = parsed.map(|arguments| arguments.without_brackets()).collect();

        let mut known = Self { types: Types::new(&sample.code, &sample.function_name, &calls), calls: HashSet::new() };
        for call in &calls {
            known.insert(call);
        }
        known
    }

    /// Remembers a call, and returns whether it is new.
    fn insert(&mut self, call: &Call) -> bool {
        let mut call = call.clone();
        call.sort_unstable();
        self.calls.insert(call)
    }

    /// Remembers the calls, and returns those that are new.
    fn keep_new(&mut self, calls: Vec<Call>) -> Vec<Call> {
        let mut new_calls = Vec::with_capacity(calls.len());
        for call in calls {
            if self.insert(&call) {
                new_calls.push(call);
            }
        }
        new_calls
    }

    /// Returns the calls of a generator that are new and have the right types, the shortest first.
    fn usable_draws(&mut self, sample: &Sample, mut calls: Vec<Call>) -> Vec<Call> {
        if let Some(variadic) = python::Variadic::of(&sample.code, &sample.function_name) {
            calls.iter_mut().for_each(|call| variadic.spread(call));
        }
        calls.retain(|call| self.types.mismatch(call).is_none());

        let mut calls = self.keep_new(calls);
        calls.sort_by_cached_key(|call| (keyword_arguments(call).len(), call.clone()));
        calls
    }

    /// Makes new calls by changing the examples.
    fn changed_copies(&mut self, sample: &Sample, seed: u32) -> Vec<Call> {
        let Some(function) = function_of(sample) else { return Vec::new() };
        let mut calls = changed_copies(&function, &code_of(&sample.examples), seed);
        // An argument itself is allowed to have a new type. But its elements, keys and values must have types that are
        // already known for that place in the argument.
        calls.retain(|call| !self.types.has_new_part(call));
        self.keep_new(calls)
    }
}

/// Calls the true function. Leaves out inputs that are outside its domain, or on which it is slow.
/// Returns `None` if the sandboxes fail on this sample.
async fn results(
    runner: &ProgramRunner,
    sample: &Sample,
    mut calls: Vec<Call>,
    origin: Origin,
    budget: Option<&Executor>,
) -> Result<Option<Vec<Example>>, Failure> {
    if let Some(executor) = budget {
        calls = match executor.affordable(sample, &calls).await {
            Ok(affordable) => affordable,
            Err(StageError::Failed(_)) => return Ok(None),
            Err(outage) => return Err(Failure::Unavailable(outage.to_string())),
        };
    }

    // pandas needs about a millisecond for the smallest operation.
    let has_long_limit = budget.is_some() || python::imports_package(&sample.code, &["pandas"]);
    let cpu_limit_ms = if has_long_limit { TRIAL_LIMIT.as_millis() as u64 } else { UNCOUNTED_LIMIT_MS };

    let mut remaining = &calls[..];
    let mut examples = Vec::new();
    // A call that hits a limit ends its process, so the calls after it run in a new one.
    for _ in 0..MAX_PROCESSES {
        if remaining.is_empty() {
            break;
        }

        let inputs = inputs_code(remaining);
        let run = runner.run_tests(&sample.function_name, &sample.code, &inputs, cpu_limit_ms).await?;
        if run.is_void {
            return Ok(None);
        }

        examples.extend(run.calls.iter().zip(remaining).filter_map(|(ran, call)| example(call, &ran.outcome, origin)));
        // If the process reported no call at all, one is skipped anyway, so that the loop moves on.
        let finished = run.calls.len().max(1);
        remaining = remaining.get(finished..).unwrap_or_default();
    }
    Ok(Some(examples))
}

/// Returns code that builds the list `examples` from calls. Inputs that are not plain data are built one by one.
fn inputs_code(calls: &[Call]) -> String {
    let plain = examples_code(calls.iter().map(|call| dict_of(call)));
    if marshalled_examples(&plain).is_some() {
        return plain;
    }

    let entries = calls.iter().map(|call| format!("_built(lambda: {})", dict_of(call)));
    format!("{BUILD_EACH}{}", examples_code(entries))
}

/// Returns Python code that builds the list `examples` from the inputs of these examples.
pub fn code_of<'a>(examples: impl IntoIterator<Item = &'a Example>) -> String {
    examples_code(examples.into_iter().filter_map(|example| Some(Arguments::parse(&example.input)?.entry())))
}

/// Splits the program of a sample into the function and its context.
pub fn function_of(sample: &Sample) -> Option<Function> {
    let definitions = with_module(&sample.code, extraction::definitions).ok()?;
    let definition = definitions.into_iter().rfind(|definition| definition.name == sample.function_name)?;
    let (context, code) = sample.code.split_at(sample.code.rfind(definition.code.trim_end())?);

    Some(Function {
        id: sample.function_id().to_owned(),
        name: definition.name,
        parameters: definition.parameters,
        code: code.to_owned(),
        context: context.to_owned(),
        ..Function::default()
    })
}
