//! Draws the calls of a function with switches, and finds its faults.

use std::{collections::BTreeSet, fmt, ops::Range};

use evaluate::runner::NotRun;
use inputs::wide;
use python::{answer::functions_in, dict_of, examples_code, keyword_arguments, marshalled_examples};
use records::{Call, Draws, variants::Setting};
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
    /// So many are ordinary.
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
    /// The values of the others.
    pub base: Setting,
    /// The index of a call on which it acts then.
    pub call: usize,
    /// The `repr` of the result without the switch.
    pub off: String,
    /// The same with it.
    pub on: String,
    /// Short calls on which it acts in some settings.
    pub telling: Vec<usize>,
}

/// A function without a fault.
#[derive(Clone, Debug)]
pub struct Checked {
    /// It draws ordinary and wide calls.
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
    if let (Ok(calls), true) = (&drawn, !wide::is_wide(generator)) {
        combined =
            wide::combined(&wide::stretched(generator, &Vec::from_iter(&calls.all), &switched.program, |_| true));
        drawn = draw(workshop, switched, &combined).await?;
    }
    let is_stretched = wide::is_stretched(&combined);
    let calls = match drawn {
        Ok(calls) => calls,
        Err(problem) => return Ok(Err(problem.into())),
    };
    // Nobody has promised that a stretched call is valid. If it crashes, it is no test.
    let tried = calls.at(0..if is_stretched { calls.ordinary } else { calls.all.len() });
    let mut digests: Vec<Vec<u32>> = Vec::new();
    for work in [&TRY_CALLS, &TRY_CALLS_AGAIN] {
        match workshop.run(work, switched, tried.clone(), vec![json!(calls.ordinary)]).await?.remove(0) {
            Ok(Ok(own)) => digests.push(own),
            Ok(Err(fault)) => return Ok(Err(fault)),
            Err(cause) => return Ok(Err(format!("it cannot be tried: {cause}").into())),
        }
    }
    if let Some(at) = digests[0].iter().zip(&digests[1]).position(|(first, second)| first != second) {
        let call = format!("{}({:.400})", switched.name, keyword_arguments(&calls.all[at]));
        return Ok(Err(format!("{call} has another result in another process; does it go through a set?").into()));
    }
    let steps = (0..switched.switches.len()).map(|bit| json!([bit, calls.ordinary])).collect();
    let (mut effects, mut idle) = (Vec::new(), Vec::new());
    let found = workshop.run(&EFFECT, switched, calls.at(0..calls.ordinary), steps).await?;
    for (switch, effect) in switched.switches.iter().zip(found) {
        match effect {
            Ok(Some(effect)) => effects.push(effect),
            Ok(None) => idle.push(&*switch.name),
            Err(cause) => return Ok(Err(format!("the switch {} cannot be tried: {cause}", switch.name).into())),
        }
    }
    if !idle.is_empty() {
        let problem = "these switches change fewer than 3 results in 100 calls of `generate`";
        return Ok(Err(format!("{problem}: {}", idle.join(", ")).into()));
    }
    Ok(Ok(Checked { generator: combined, is_stretched, calls, effects }))
}

async fn draw(workshop: Workshop<'_>, switched: &Switched, generator: &str) -> Result<Result<Calls, String>, Failure> {
    let draws = workshop.runner.draw("", &wide::marked(generator), SEEDS, true).await?;
    let draws = draws.ok_or_else(|| anyhow::anyhow!("{}: {}", switched.name, NotRun::SandboxFailed))?;
    let has_own_wide_calls = wide::is_wide(generator) && !wide::is_stretched(generator);
    let draws = draws.map_err(|problem| format!("`generate` is of no use: {problem}"));
    Ok(draws.and_then(|draws| calls_of(draws, switched, has_own_wide_calls)))
}

/// The different calls among the draws of a marked generator. The error says why they are too few.
fn calls_of(draws: Draws, switched: &Switched, has_own_wide_calls: bool) -> Result<Calls, String> {
    let parameters = functions_in(&switched.program)
        .into_iter()
        .rfind(|it| it.name == switched.name)
        .map(|it| it.parameters)
        .unwrap_or_default();
    let (mut seen, mut fault) = (BTreeSet::new(), None);
    let mut usable = |draws: Draws, max_bytes: usize| {
        let mut calls = Vec::new();
        for draw in draws {
            match draw {
                Err(problem) => _ = fault.get_or_insert(problem),
                Ok(call) if keyword_arguments(&call).len() > max_bytes => {}
                Ok(call) if marshalled_examples(&examples_code([dict_of(&call)])).is_none() => {
                    fault.get_or_insert("it passes more than plain data".into());
                }
                Ok(mut call) => {
                    call.sort_by_key(|(name, _)| parameters.iter().position(|it| it == name));
                    calls.extend(seen.insert(call.clone()).then_some(call));
                }
            }
        }
        calls
    };
    let (ordinary, wide) = wide::split(draws);
    let (mut all, wide) = (usable(ordinary, MAX_CALL_BYTES), usable(wide, MAX_WIDE_CALL_BYTES));
    let why = fault.map(|fault| format!("for some seeds, {fault}; ")).unwrap_or_default();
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
    let (ordinary, telling) = (all.len(), wide::most_telling(&all, &Vec::from_iter(&wide)));
    all.extend(telling.into_iter().take(MAX_WIDE_CALLS).map(|at| wide[at].clone()));
    Ok(Calls { all, ordinary })
}
