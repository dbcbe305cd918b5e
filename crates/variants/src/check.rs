//! Draws the calls of a function with switches, and finds its faults.
//!
//! A generator's `generate` gives ordinary calls, and its `generate_wide` gives wide calls. Without `generate_wide`,
//! wide calls are stretched from ordinary ones.

use std::{collections::BTreeSet, fmt, ops::Range};

use inputs::wide;
use python::{dict_of, examples_code, keyword_arguments, marshalled_examples};
use records::{Call, Draws, variants::Setting};
use replies::functions_in;
use reward::runner::NotRun;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    lab::{EFFECT, TRY_CALLS, TRY_CALLS_AGAIN, Workshop},
    switches::Switched,
};

/// The seeds of the calls from which all variants take their examples and tests.
const SEEDS: Range<u64> = 0..460;
const MIN_CALLS: usize = 100;
const MIN_WIDE_CALLS: usize = 20;
const MAX_CALL_BYTES: usize = 1_000;
const MAX_WIDE_CALL_BYTES: usize = 2_000;
const MAX_WIDE_CALLS: usize = 48;

/// What is wrong with a function, in words for its author.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Fault {
    pub problem: String,
    /// The text of the line that has raised an exception.
    pub line: Option<String>,
}

impl From<String> for Fault {
    fn from(problem: String) -> Self {
        Self { problem, line: None }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.problem)?;
        self.line.iter().try_for_each(|line| write!(f, ", in the line `{line}`"))
    }
}

/// The calls of a generator. Their arguments are literals.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Calls {
    /// The ordinary calls, the shortest first, and then the wide ones, the most telling first.
    pub all: Vec<Call>,
    /// The number of ordinary calls.
    pub ordinary: usize,
}

impl Calls {
    /// Some of the calls, with their indices.
    pub fn at(&self, indices: impl IntoIterator<Item = usize>) -> Vec<(usize, &Call)> {
        indices.into_iter().filter_map(|at| Some((at, self.all.get(at)?))).collect()
    }
}

/// What one switch does.
#[derive(Clone, Debug, Deserialize)]
pub struct Effect {
    /// The values of the other switches in this example.
    pub base: Setting,
    /// The index of a call whose result the switch changes, given `base`.
    pub call: usize,
    /// The `repr` of the result without the switch.
    pub off: String,
    /// The `repr` of the result with the switch.
    pub on: String,
    /// The indices of short calls that reveal the switch: in some settings, flipping it changes their result.
    pub telling: Vec<usize>,
}

/// A function without a fault.
#[derive(Clone, Debug)]
pub struct Checked {
    /// The Python code that draws ordinary and wide calls.
    pub generator: String,
    /// Whether its author has written no `generate_wide`.
    pub is_stretched: bool,
    pub calls: Calls,
    /// One for each switch.
    pub effects: Vec<Effect>,
}

/// Tries a function with many settings, on the calls of its generator.
pub async fn check(
    workshop: Workshop<'_>,
    switched: &Switched,
    generator: &str,
) -> Result<Result<Checked, Fault>, Failure> {
    let mut combined = wide::combined(generator);
    let mut drawn = draw(workshop, switched, &combined).await?;
    // A generator without `generate_wide` gets one that stretches the calls just drawn, and is then run again.
    if !wide::is_wide(generator)
        && let Ok(calls) = &drawn
    {
        let every_parameter = |_: &str| true;
        let stretched = wide::stretched(generator, &Vec::from_iter(&calls.all), &switched.program, every_parameter);
        combined = wide::combined(&stretched);
        drawn = draw(workshop, switched, &combined).await?;
    }
    let is_stretched = wide::is_stretched(&combined);
    let calls = match drawn {
        Ok(calls) => calls,
        Err(problem) => return Ok(Err(problem.into())),
    };

    if let Some(fault) = try_calls_twice(workshop, switched, &calls, is_stretched).await? {
        return Ok(Err(fault));
    }

    let effects = find_effects(workshop, switched, &calls).await?;
    Ok(effects.map(|effects| Checked { generator: combined, is_stretched, calls, effects }))
}

/// Runs the calls under two hash seeds. Returns a fault if the lab finds one, or if the two runs differ.
async fn try_calls_twice(
    workshop: Workshop<'_>,
    switched: &Switched,
    calls: &Calls,
    is_stretched: bool,
) -> Result<Option<Fault>, Failure> {
    // Stretched calls are made automatically and might be invalid, so they are skipped here. If one setting
    // crashes on such a call later, the tasks of that setting just lose that test.
    let tried_count = if is_stretched { calls.ordinary } else { calls.all.len() };
    let tried = calls.at(0..tried_count);

    let mut digests_by_run: Vec<Vec<u32>> = Vec::new();
    for work in [&TRY_CALLS, &TRY_CALLS_AGAIN] {
        let output = workshop.run(work, switched, tried.clone(), vec![json!(calls.ordinary)]).await?.remove(0);
        match output {
            Ok(Ok(digests)) => digests_by_run.push(digests),
            Ok(Err(fault)) => return Ok(Some(fault)),
            Err(cause) => return Ok(Some(format!("it cannot be tried: {cause}").into())),
        }
    }

    let mut pairs = digests_by_run[0].iter().zip(&digests_by_run[1]);
    let Some(unstable) = pairs.position(|(first, second)| first != second) else { return Ok(None) };
    let call = format!("{}({:.400})", switched.name, keyword_arguments(&calls.all[unstable]));
    Ok(Some(format!("{call} has another result in another process; does it go through a set?").into()))
}

/// Finds the effect of each switch. A switch that hardly ever changes a result is a fault.
async fn find_effects(
    workshop: Workshop<'_>,
    switched: &Switched,
    calls: &Calls,
) -> Result<Result<Vec<Effect>, Fault>, Failure> {
    let steps = (0..switched.switches.len()).map(|bit| json!([bit, calls.ordinary])).collect();
    let outputs = workshop.run(&EFFECT, switched, calls.at(0..calls.ordinary), steps).await?;

    let mut effects = Vec::new();
    let mut idle_switches = Vec::new();
    for (switch, output) in switched.switches.iter().zip(outputs) {
        match output {
            Ok(Some(effect)) => effects.push(effect),
            Ok(None) => idle_switches.push(&*switch.name),
            Err(cause) => return Ok(Err(format!("the switch {} cannot be tried: {cause}", switch.name).into())),
        }
    }

    if !idle_switches.is_empty() {
        let problem = "these switches change fewer than 3 results in 100 calls of `generate`";
        return Ok(Err(format!("{problem}: {}", idle_switches.join(", ")).into()));
    }
    Ok(Ok(effects))
}

/// Runs a generator on all seeds. The inner error says why the generator is of no use.
async fn draw(workshop: Workshop<'_>, switched: &Switched, generator: &str) -> Result<Result<Calls, String>, Failure> {
    let checks_repeatability = true;
    let draws = workshop.runner.draw("", &wide::marked(generator), SEEDS, checks_repeatability).await?;
    let draws = draws.ok_or_else(|| anyhow::anyhow!("{}: {}", switched.name, NotRun::SandboxFailed))?;
    let has_own_wide_calls = wide::is_wide(generator) && !wide::is_stretched(generator);
    let draws = draws.map_err(|problem| format!("`generate` is of no use: {problem}"));
    Ok(draws.and_then(|draws| calls_of(draws, switched, has_own_wide_calls)))
}

/// Keeps the usable calls among the draws of a generator, each only once.
#[derive(Default)]
struct CallFilter {
    /// The parameters of the function. The arguments of each call are put in this order.
    parameters: Vec<String>,
    seen: BTreeSet<Call>,
    /// What was wrong with the first faulty draw.
    first_problem: Option<String>,
}

impl CallFilter {
    fn usable_calls(&mut self, draws: Draws, max_bytes: usize) -> Vec<Call> {
        let mut calls = Vec::new();
        for draw in draws {
            let mut call = match draw {
                Ok(call) => call,
                Err(problem) => {
                    self.first_problem.get_or_insert(problem);
                    continue;
                }
            };
            if keyword_arguments(&call).len() > max_bytes {
                continue;
            }
            if marshalled_examples(&examples_code([dict_of(&call)])).is_none() {
                self.first_problem.get_or_insert("it passes more than plain data".into());
                continue;
            }

            call.sort_by_key(|(name, _)| self.parameters.iter().position(|parameter| parameter == name));
            let is_new = self.seen.insert(call.clone());
            if is_new {
                calls.push(call);
            }
        }
        calls
    }
}

/// Splits the draws into ordinary and wide calls, and orders both. The error says why there are too few.
fn calls_of(draws: Draws, switched: &Switched, has_own_wide_calls: bool) -> Result<Calls, String> {
    let function = functions_in(&switched.program).into_iter().rfind(|function| function.name == switched.name);
    let parameters = function.map(|function| function.parameters).unwrap_or_default();
    let mut filter = CallFilter { parameters, ..CallFilter::default() };

    let (ordinary_draws, wide_draws) = wide::split(draws);
    let mut all = filter.usable_calls(ordinary_draws, MAX_CALL_BYTES);
    let wide = filter.usable_calls(wide_draws, MAX_WIDE_CALL_BYTES);

    let why = filter.first_problem.map(|problem| format!("for some seeds, {problem}; ")).unwrap_or_default();
    let too_few = |name: &str, count: usize, least: usize, bytes: usize| {
        format!(
            "`{name}` is of no use: {why}it gives only {count} of the {least} different calls that are needed, of at most {bytes} characters"
        )
    };
    if all.len() < MIN_CALLS {
        return Err(too_few("generate", all.len(), MIN_CALLS, MAX_CALL_BYTES));
    }
    if has_own_wide_calls && wide.len() < MIN_WIDE_CALLS {
        return Err(too_few("generate_wide", wide.len(), MIN_WIDE_CALLS, MAX_WIDE_CALL_BYTES));
    }

    all.sort_by_cached_key(|call| (keyword_arguments(call).len(), call.clone()));
    let ordinary = all.len();
    let telling = wide::most_telling(&all, &Vec::from_iter(&wide));
    all.extend(telling.into_iter().take(MAX_WIDE_CALLS).map(|at| wide[at].clone()));
    Ok(Calls { all, ordinary })
}
