//! Asks the true function of a sample for the results of fresh inputs. These come from its generator. Without one, or if
//! that gives too few, they are changed copies of the examples.

use std::collections::HashSet;

use inputs::{
    fresh::{changed_copies, example},
    generator::Types,
    search::{MAX_PROCESSES, trial_limit},
};
use python::{answer::Arguments, dict_of, examples_code, keyword_arguments, marshalled_examples, with_module};
use records::{Call, Example, Function, MIN_COMPARED, Origin, Sample};
use runtime::{attempt::StageError, error::Failure};
use sandbox::Executor;

use crate::runner::ProgramRunner;

/// A generator is asked for so many calls at once.
const DRAWS: u64 = 300;

/// Gives an input that cannot be built, such as the 30th of February, an argument that the function refuses.
const BUILD_EACH: &str = "def _built(build):
    try:
        return build()
    except Exception:
        return {'no such parameter': 0}
";

/// Fresh calls with their results.
#[derive(Debug, Default)]
pub struct FreshCalls {
    /// None is among the examples. Of each origin, the smallest come first.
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

/// The same. The executor `budget` first drops the calls that take too many steps.
///
/// # Errors
/// The same as for [`fresh_calls`].
pub async fn fresh_calls_within(
    runner: &ProgramRunner,
    sample: &Sample,
    seed: u32,
    budget: Option<&Executor>,
) -> Result<Option<FreshCalls>, Failure> {
    let (mut known, mut fresh) = (KnownCalls::of(sample), FreshCalls::default());
    if let Some(generator) = &sample.traits.generator {
        // The review has taken its calls from the seeds below these.
        let first = (u64::from(seed) + 1) * DRAWS;
        let Some(draws) = runner.draw(&sample.code, generator, first..first + DRAWS, false).await? else {
            return Ok(None);
        };
        let draws = draws.unwrap_or_else(|problem| vec![Err(problem)]);
        if draws.iter().all(Result::is_err) {
            fresh.broken_generator = draws.first().and_then(|draw| draw.clone().err());
        }
        let mut calls: Vec<Call> = draws.into_iter().flatten().collect();
        if let Some(variadic) = python::Variadic::of(&sample.code, &sample.function_name) {
            calls.iter_mut().for_each(|call| variadic.spread(call));
        }
        calls.retain(|call| known.types.mismatch(call).is_none() && known.is_new(call));
        calls.sort_by_cached_key(|call| (keyword_arguments(call).len(), call.clone()));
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

/// The calls of a sample, and the fresh ones so far.
struct KnownCalls {
    types: Types,
    /// Their arguments are sorted by name.
    calls: HashSet<Call>,
}

impl KnownCalls {
    fn of(sample: &Sample) -> Self {
        let calls = sample.examples.iter().filter_map(|it| Arguments::parse(&it.input));
        let calls: Vec<Call> = calls.map(|arguments| arguments.without_brackets()).collect();
        let mut known = Self { types: Types::new(&sample.code, &sample.function_name, &calls), calls: HashSet::new() };
        calls.iter().for_each(|call| _ = known.is_new(call));
        known
    }

    fn is_new(&mut self, call: &Call) -> bool {
        let mut call = call.clone();
        call.sort_unstable();
        self.calls.insert(call)
    }

    fn changed_copies(&mut self, sample: &Sample, seed: u32) -> Vec<Call> {
        let Some(function) = function_of(sample) else { return Vec::new() };
        let mut calls = changed_copies(&function, &code_of(&sample.examples), seed);
        // An argument may have a type that only its annotation names, but none of its parts may.
        calls.retain(|call| !self.types.has_new_part(call) && self.is_new(call));
        calls
    }
}

/// Calls the true function. Leaves out inputs that are outside its domain, or on which it is slow.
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
    let (mut calls, mut examples) = (&calls[..], Vec::new());
    // A call that hits a limit ends its process.
    for _ in 0..MAX_PROCESSES {
        if calls.is_empty() {
            break;
        }
        let mut list = examples_code(calls.iter().map(|call| dict_of(call)));
        if marshalled_examples(&list).is_none() {
            let entries = calls.iter().map(|call| format!("_built(lambda: {})", dict_of(call)));
            list = format!("{BUILD_EACH}{}", examples_code(entries));
        }
        let run = runner
            .run_tests(&sample.function_name, &sample.code, &list, trial_limit(&sample.code).as_millis() as u64)
            .await?;
        if run.is_void {
            return Ok(None);
        }
        examples.extend(run.calls.iter().zip(calls).filter_map(|(ran, call)| example(call, &ran.outcome, origin)));
        calls = calls.get(run.calls.len().max(1)..).unwrap_or_default();
    }
    Ok(Some(examples))
}

/// Code that builds the list `examples`.
pub fn code_of<'a>(examples: impl IntoIterator<Item = &'a Example>) -> String {
    examples_code(examples.into_iter().filter_map(|it| Some(Arguments::parse(&it.input)?.entry())))
}

/// Splits the program of a sample into the function and its context.
pub fn function_of(sample: &Sample) -> Option<Function> {
    let definitions = with_module(&sample.code, |module| module.definitions()).ok()?;
    let definition = definitions.into_iter().rfind(|it| it.name == sample.function_name)?;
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
