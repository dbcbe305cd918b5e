//! Compares an answer with the true function: on the examples of its sample, and then on fresh inputs. Reviews and `solve` do
//! it here, and episodes get their fresh calls here. Fresh inputs come from the generator of the sample. Without one they come from the
//! search ([`inputs::search`]), to which the answer is one more mutant.
//!
//! The function and the answer run in processes of their own. The answer never sees what the function returns.

use std::collections::HashMap;

use inputs::{
    Input,
    generator::Types,
    search::{Goal, MAX_DIFFERENCES, MAX_PROCESSES, MAX_RESULT_CHARS, Observation, Round, Search, Status, TRIAL_LIMIT},
};
use python::{answer::Arguments, dict_of, examples_code, keyword_arguments, marshalled_examples, with_module};
use records::{
    Call, Comparison, Difference, Example, ExecutedFunction, Function, Origin, Outcome, PROCESS_ENDED, RunMode, Sample,
    Unknown,
};
use runtime::{error::Failure, random::Random};
use tokio::sync::{Mutex, OnceCell};

use crate::{
    DEFAULT_TOLERANCE,
    reward::{Judgement, Reward, Task},
    runner::{ALL_ATTEMPTS_FAILED, ProgramRunner, sandbox_failure},
};

/// An answer is compared on so many calls of a generator.
const GENERATED_CALLS: u64 = 200;
/// A call that only tests an answer is left out if its result is longer.
const MAX_FRESH_RESULT_CHARS: usize = 4_000;

/// Gives an input that cannot be built, such as the 30th of February, an argument that the function refuses.
const BUILD_EACH: &str = "def _built(build):
    try:
        return build()
    except Exception:
        return {'no such parameter': 0}
";

/// What a comparison is for. It decides which answers get fresh inputs.
#[derive(Clone, Copy, Debug)]
pub enum Purpose {
    /// To find examples for a prompt, against any answer that fits it.
    Examples,
    /// The same, unless the answer fails most tests. Then it has only copied the prompt.
    ExamplesIfPlausible,
}

/// Why a comparison ends early.
enum Interruption {
    Unknown(Unknown),
    Failure(Failure),
}

impl From<Failure> for Interruption {
    fn from(failure: Failure) -> Self {
        Self::Failure(failure)
    }
}

const NO_FRESH_INPUTS: Interruption = Interruption::Unknown(Unknown::NoFreshInputs);
const SANDBOX_FAILED: Interruption = Interruption::Unknown(Unknown::SandboxFailed);

/// The true function of a sample.
pub struct Oracle<'a> {
    runner: &'a ProgramRunner,
    sample: &'a Sample,
    /// The calls of the generator with their results, the smallest first.
    generated: OnceCell<Vec<Example>>,
    /// The known results by their arguments, from the sample and from later calls. `None` if no sample can show one.
    calls: Mutex<HashMap<Call, Option<Example>>>,
}

impl<'a> Oracle<'a> {
    /// Runs nothing yet. The examples of the sample decide which calls its generator makes.
    pub fn new(runner: &'a ProgramRunner, sample: &'a Sample) -> Self {
        Self { runner, sample, generated: OnceCell::new(), calls: Mutex::default() }
    }

    /// Calls with their results, the smallest first, on which to test answers for a reward. The generator is asked for
    /// `count` of them. Empty if there can be none.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn fresh_calls(&self, seed: u32, count: u64) -> Result<Vec<Example>, Failure> {
        let calls = match (&self.sample.traits.generator, function_of(self.sample)) {
            (Some(generator), _) => self.draw(generator, seed, count).await,
            (None, None) => Ok(Vec::new()),
            (None, Some(function)) => {
                let (inputs, types) =
                    (Search::tests_of_answers(&function, &code_of(&self.sample.examples), seed), self.types());
                // An argument may have a type that only its annotation names, but none of its parts may.
                let calls = inputs.iter().map(Input::to_call).filter(|call| !types.has_new_part(call)).collect();
                let examples = self.call_function(calls, MAX_FRESH_RESULT_CHARS).await;
                examples.map(|examples| examples.into_iter().map(|(_, it)| it).collect())
            }
        };
        calls.map_err(|it| if let Interruption::Failure(failure) = it { failure } else { sandbox_failure() })
    }

    fn types(&self) -> Types {
        let known: Vec<Call> =
            self.sample.examples.iter().filter_map(|it| Some(Arguments::parse(&it.input)?.call)).collect();
        Types::of(&known)
    }

    /// The calls of the generator with their results, the smallest first.
    async fn draw(&self, generator: &str, seed: u32, count: u64) -> Result<Vec<Example>, Interruption> {
        // The review has taken its examples from the seeds below these.
        let first = (u64::from(seed) + 1) * count;
        let draws = match self.runner.draw(&self.sample.code, generator, first..first + count, false).await? {
            Err(problem) if problem == ALL_ATTEMPTS_FAILED => return Err(SANDBOX_FAILED),
            draws => draws.unwrap_or_default(),
        };
        let types = self.types();
        let mut calls: Vec<Call> = draws.into_iter().flatten().filter(|call| types.mismatch(call).is_none()).collect();
        calls.sort_by_cached_key(|call| (keyword_arguments(call).len(), call.clone()));
        calls.dedup();
        let examples = self.call_function(calls, MAX_FRESH_RESULT_CHARS).await?;
        Ok(examples.into_iter().map(|(_, it)| Example { origin: Some(Origin::Generator), ..it }).collect())
    }

    /// The fresh calls on which the answer in `task` has another result.
    async fn fresh_differences(&self, task: &Task) -> Result<Vec<Example>, Interruption> {
        let Some(generator) = &self.sample.traits.generator else { return self.differences(&task.completion).await };
        let seed = Random::of(&code_of(&self.sample.examples)).below(u32::MAX as usize) as u32;
        let calls = self.generated.get_or_try_init(|| self.draw(generator, seed, GENERATED_CALLS)).await?;
        let task = Task { examples: calls.iter().map(Into::into).collect(), shown: Vec::new(), ..task.clone() };
        let Judgement { wrong, unfinished, .. } = self.judge(&task, DEFAULT_TOLERANCE).await?.ok_or(NO_FRESH_INPUTS)?;
        if wrong.is_empty() && unfinished.len() == calls.len() {
            return Err(NO_FRESH_INPUTS);
        }
        Ok(wrong.into_iter().take(MAX_DIFFERENCES).map(|at| calls[at].clone()).collect())
    }

    /// Scores the answer of `task` on its examples, and compares it with the function.
    ///
    /// # Errors
    /// Fails if the task is invalid, or if no sandbox or worker can run the code.
    pub async fn compare(&self, task: &Task, purpose: Purpose) -> Result<(Reward, Comparison), Failure> {
        let checked = task.check().map_err(|problem| anyhow::anyhow!("{}: {problem}", self.sample.id))?;
        let judgement = checked.judge(self.runner, DEFAULT_TOLERANCE).await?;
        let (reward, difference) = match judgement.comparison(&task.shown) {
            (reward, Comparison::Differs(difference)) => (reward, difference),
            (reward, Comparison::Equal) => (reward, Difference { fits_prompt: true, ..Difference::default() }),
            unknown => return Ok(unknown),
        };
        let wants_fresh = match purpose {
            Purpose::Examples => difference.fits_prompt,
            Purpose::ExamplesIfPlausible => difference.fits_prompt && difference.failed.len() <= reward.passed,
        };
        let fresh = if wants_fresh { self.compare_fresh(task).await? } else { Comparison::Equal };
        let comparison = match fresh {
            Comparison::Differs(Difference { fresh, failure, .. }) => {
                Comparison::Differs(Difference { fresh, failure, ..difference })
            }
            unknown @ Comparison::Unknown(_) if reward.failure.is_none() => unknown,
            _ if difference.failure.is_empty() => Comparison::Equal,
            _ => Comparison::Differs(difference),
        };
        Ok((reward, comparison))
    }

    /// Compares the answer of `task` with the function on fresh inputs alone.
    ///
    /// # Errors
    /// See [`Self::compare`].
    pub async fn compare_fresh(&self, task: &Task) -> Result<Comparison, Failure> {
        let fresh = match self.fresh_differences(task).await {
            Ok(fresh) => fresh,
            Err(Interruption::Unknown(why)) => return Ok(Comparison::Unknown(why)),
            Err(Interruption::Failure(failure)) => return Err(failure),
        };
        let Some(example) = fresh.first() else { return Ok(Comparison::Equal) };
        let failure = self.failure_on(task, example, DEFAULT_TOLERANCE).await?;
        Ok(Comparison::Differs(Difference { fits_prompt: true, fresh, failure, ..Difference::default() }))
    }

    /// What the answer of `task` does on one input. It runs alone, because it could otherwise return the other inputs.
    ///
    /// # Errors
    /// See [`Self::compare`].
    pub async fn failure_on(&self, task: &Task, example: &Example, tolerance: f64) -> Result<String, Failure> {
        let task = Task { examples: vec![example.into()], shown: Vec::new(), ..task.clone() };
        let task = task.check().map_err(|problem| anyhow::anyhow!(problem))?;
        let failure = task.judge(self.runner, tolerance).await?.reward.failure;
        Ok(failure.unwrap_or_else(|| "the result depends on earlier calls".into()))
    }

    /// The fresh calls on which an answer has another result, the smallest first.
    async fn differences(&self, answer: &str) -> Result<Vec<Example>, Interruption> {
        let function = function_of(self.sample).ok_or(NO_FRESH_INPUTS)?;
        let (mut search, mut finished) = (Search::against_answer(&function, &code_of(&self.sample.examples)), 0);
        while let Some(round) = search.next_round() {
            let observations = self.run_round(answer, &round, &mut finished).await?;
            search.end_round(&round, observations, 0);
        }
        search.finds.sort_by_cached_key(|find| find.input.size());
        let differences = self
            .call_function(search.finds.iter().map(|find| find.input.to_call()).collect(), MAX_RESULT_CHARS)
            .await?;
        (finished > 0).then(|| differences.into_iter().map(|(_, example)| example).collect()).ok_or(NO_FRESH_INPUTS)
    }

    /// `None` if the task has no examples.
    async fn judge(&self, task: &Task, tolerance: f64) -> Result<Option<Judgement>, Interruption> {
        let Ok(task) = task.check() else { return Ok(None) };
        let judgement = task.judge(self.runner, tolerance).await?;
        if judgement.is_void { Err(SANDBOX_FAILED) } else { Ok(Some(judgement)) }
    }

    /// Executes the function on the examples of `sample`, followed by the differences of an answer.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn measure(&self, sample: &Sample, differences: &[Example]) -> Result<Option<ExecutedFunction>, Failure> {
        let Some(function) = function_of(sample) else { return Ok(None) };
        self.runner.measure(&function, &code_of(sample.examples.iter().chain(differences)), RunMode::Measured).await
    }

    /// The first round of a search needs no call, because the sample has its results.
    fn known_results(&self) -> Vec<Observation> {
        self.sample.examples.iter().zip(0..).map(|(it, index)| observe(index, it, Vec::new())).collect()
    }

    /// Reports the inputs of a round that kill the answer, and counts those on which it has `finished`.
    async fn run_round(
        &self,
        answer: &str,
        round: &Round,
        finished: &mut usize,
    ) -> Result<Vec<Observation>, Interruption> {
        if round.goal == Goal::Measure {
            return Ok(self.known_results());
        }
        let calls = self
            .call_function(round.candidates.iter().map(|it| it.input.to_call()).collect(), MAX_RESULT_CHARS)
            .await?;
        let (mut observations, mut rest) = (Vec::new(), &calls[..]);
        // A call that hits a limit ends its process. It shows nothing: a right answer may be slower than the function.
        for _ in 0..MAX_PROCESSES {
            let task = self.task(answer, rest.iter().map(|(_, example)| example));
            let Some(judgement) = self.judge(&task, DEFAULT_TOLERANCE).await? else { break };
            *finished += rest.len() - judgement.unfinished.len();
            observations.extend(judgement.wrong.iter().map(|at| observe(rest[*at].0, &rest[*at].1, vec![0])));
            let Some(unfinished) = judgement.unfinished.first() else { break };
            rest = &rest[unfinished.max(judgement.wrong.last().unwrap_or(&0)) + 1..];
        }
        if round.goal == Goal::Shrink {
            observations.dedup_by_key(|it| round.candidates[it.index].group);
        }
        Ok(observations)
    }

    /// Calls the true function. Leaves out inputs that are outside its domain, or whose result no sample can show. The
    /// others come with their indices.
    async fn call_function(
        &self,
        calls: Vec<Call>,
        max_result_chars: usize,
    ) -> Result<Vec<(usize, Example)>, Interruption> {
        let (Sample { function_name, code, .. }, mut results) = (self.sample, self.calls.lock().await);
        if results.is_empty() {
            let returning =
                self.sample.examples.iter().filter_map(|it| Some((Arguments::parse(&it.input)?, it.output.clone()?)));
            results.extend(returning.map(|(arguments, output)| {
                let call = arguments.without_brackets();
                let example = example(&call, &Outcome::Return(output), max_result_chars);
                (call, example)
            }));
        }
        let new: Vec<&Call> = calls.iter().filter(|call| !results.contains_key(*call)).collect();
        let mut rest = &new[..];
        for _ in 0..MAX_PROCESSES {
            if rest.is_empty() {
                break;
            }
            let mut list = examples_code(rest.iter().map(|call| dict_of(call)));
            if marshalled_examples(&list).is_none() {
                let entries = rest.iter().map(|call| format!("_built(lambda: {})", dict_of(call)));
                list = format!("{BUILD_EACH}{}", examples_code(entries));
            }
            let run = self.runner.run_tests(function_name, code, &list, TRIAL_LIMIT.as_millis() as u64).await?;
            if run.problem.as_deref() == Some(ALL_ATTEMPTS_FAILED) {
                return Err(SANDBOX_FAILED);
            }
            results.extend(
                run.calls
                    .iter()
                    .zip(rest)
                    .map(|(ran, call)| ((*call).clone(), example(call, &ran.outcome, max_result_chars))),
            );
            rest = rest.get(run.calls.len().max(1)..).unwrap_or_default();
        }
        let known = |(index, call)| Some((index, results.entry(call).or_default().clone()?));
        Ok(calls.into_iter().enumerate().filter_map(known).collect())
    }

    fn task<'e>(&self, answer: &str, examples: impl Iterator<Item = &'e Example>) -> Task {
        let (examples, timeout) = (examples.map(Into::into).collect(), Some(TRIAL_LIMIT.as_secs_f64()));
        Task { examples, shown: Vec::new(), timeout, ..Task::of(self.sample, answer) }
    }
}

fn observe(index: usize, example: &Example, killed: Vec<u32>) -> Observation {
    let status = if example.output.is_some() { Status::Returned } else { Status::Raised };
    Observation { index, status, killed, ..Observation::default() }
}

/// `None` if no prompt can show the call.
fn example(call: &Call, outcome: &Outcome, max_result_chars: usize) -> Option<Example> {
    let (output, error) = match outcome {
        Outcome::Return(repr) if repr.len() <= max_result_chars && !repr.contains(" at 0x") => {
            (Some(repr.clone()), None)
        }
        Outcome::Error(error) if error.explicit && error.class != PROCESS_ENDED => (None, Some(error.text())),
        _ => return None,
    };
    let input = Some(keyword_arguments(call)).filter(|it| !it.contains("__import__"))?;
    Some(Example { input, output, error, origin: None })
}

/// Code that builds the list `examples`.
pub(crate) fn code_of<'a>(examples: impl IntoIterator<Item = &'a Example>) -> String {
    examples_code(examples.into_iter().filter_map(|it| Some(Arguments::parse(&it.input)?.entry())))
}

/// Splits the program of a sample into the function and its context.
pub(crate) fn function_of(sample: &Sample) -> Option<Function> {
    let definitions = with_module(&sample.code, |module| module.definitions()).ok()?;
    let definition = definitions.into_iter().rfind(|it| it.name == sample.function_name)?;
    let (context, code) = sample.code.split_at(sample.code.rfind(definition.code.trim_end())?);
    Some(Function {
        id: sample.function_id().to_owned(),
        name: definition.name,
        parameters: definition.parameters,
        code: code.to_owned(),
        context: context.to_owned(),
        validation: false,
        lineage: None,
        calls: Vec::new(),
        meta: Default::default(),
    })
}
