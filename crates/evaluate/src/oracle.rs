//! Compares an answer with the true function on inputs that the sample does not have. To the search for inputs
//! ([`inputs::search`]), the answer is one more mutant.
//!
//! The function and the answer run in processes of their own. The answer never sees what the function returns.

use std::collections::HashMap;

use inputs::{
    Input,
    search::{Goal, MAX_PROCESSES, MAX_RESULT_CHARS, Observation, Round, Search, Status, TRIAL_LIMIT},
};
use python::{answer::Arguments, with_module};
use records::{Example, ExecutedFunction, Function, Outcome, PROCESS_ENDED, Sample};
use runtime::error::Failure;
use tokio::sync::Mutex;

use crate::{
    DEFAULT_TOLERANCE,
    reward::{Judgement, Task},
    runner::ProgramRunner,
};

/// Gives an input that cannot be built, such as the 30th of February, an argument that the function refuses.
const BUILD_EACH: &str = "def _built(build):
    try:
        return build()
    except Exception:
        return {'no such parameter': 0}
";

/// The true function of a sample.
pub struct Oracle<'a> {
    runner: &'a ProgramRunner,
    sample: &'a Sample,
    /// The calls of the function so far, by their arguments. `None` if no sample can show the result.
    calls: Mutex<HashMap<String, Option<Example>>>,
}

impl<'a> Oracle<'a> {
    /// Runs nothing yet.
    pub fn new(runner: &'a ProgramRunner, sample: &'a Sample) -> Self {
        Self { runner, sample, calls: Mutex::default() }
    }

    /// The calls on which an answer has another result, the smallest first. Also says what goes wrong on the first.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn differences(&self, answer: &str) -> Result<Option<(Vec<Example>, String)>, Failure> {
        let Some(function) = function_of(self.sample) else { return Ok(None) };
        let mut search = Search::against_answer(&function, &examples_code(self.sample.examples.iter()));
        while let Some(round) = search.next_round() {
            let observations = self.run_round(answer, &round).await?;
            search.end_round(&round, observations, 0);
        }
        search.finds.sort_by_cached_key(|find| find.input.size());
        let differences = self.call_function(search.finds.iter().map(|find| &find.input).collect()).await?;
        let differences: Vec<Example> = differences.into_iter().map(|(_, example)| example).collect();
        // Alone, because the result of a call must not depend on earlier ones.
        let task = self.task(answer, differences.iter().take(1));
        let Ok(task) = task.check() else { return Ok(None) };
        Ok(task.score(self.runner, DEFAULT_TOLERANCE).await?.failure.map(|failure| (differences, failure)))
    }

    /// A small call on which the answer in `task` has another result. Its author may know the results of `known` calls.
    ///
    /// Unlike in [`Self::differences`], an answer that hits a limit differs. Otherwise it could earn a reward by hanging
    /// wherever it does not know the result. But a right answer may be slow on an input that is longer than all examples.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn first_difference(
        &self,
        task: &Task,
        tolerance: f64,
        known: usize,
    ) -> Result<Option<Example>, Failure> {
        let longest = self.sample.examples.iter().map(|it| it.input.len()).max().unwrap_or(0);
        let Some(function) = function_of(self.sample) else { return Ok(None) };
        let mut search = Search::against_answer(&function, &examples_code(self.sample.examples.iter()));
        while let Some(round) = search.next_round() {
            if round.goal == Goal::Measure {
                search.end_round(&round, self.known_results(), 0);
                continue;
            }
            let calls = self.call_function(round.candidates.iter().map(|it| &it.input).collect()).await?;
            let examples = calls.iter().map(|(_, example)| example.into()).collect();
            if let Ok(task) = (Task { examples, shown: Vec::new(), ..task.clone() }).check() {
                let Judgement { wrong, unfinished, .. } = task.judge(self.runner, tolerance).await?;
                let hung = unfinished.first().filter(|at| **at <= known || calls[**at].1.input.len() <= longest);
                if let Some(at) = wrong.iter().chain(hung).min() {
                    return Ok(Some(calls[*at].1.clone()));
                }
            }
            search.end_round(&round, Vec::new(), 0);
        }
        Ok(None)
    }

    /// Executes the function on the examples of `sample`, followed by the differences of an answer.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn measure(&self, sample: &Sample, differences: &[Example]) -> Result<Option<ExecutedFunction>, Failure> {
        let Some(function) = function_of(sample) else { return Ok(None) };
        self.runner.measure(&function, &examples_code(sample.examples.iter().chain(differences))).await
    }

    /// The first round of a search needs no call, because the sample has its results.
    fn known_results(&self) -> Vec<Observation> {
        self.sample.examples.iter().zip(0..).map(|(it, index)| observe(index, it, Vec::new())).collect()
    }

    /// Reports the inputs of a round that kill the answer.
    async fn run_round(&self, answer: &str, round: &Round) -> Result<Vec<Observation>, Failure> {
        if round.goal == Goal::Measure {
            return Ok(self.known_results());
        }
        let calls = self.call_function(round.candidates.iter().map(|it| &it.input).collect()).await?;
        let (mut observations, mut rest) = (Vec::new(), &calls[..]);
        // A call that hits a limit ends its process. It shows nothing: a right answer may be slower than the function.
        for _ in 0..MAX_PROCESSES {
            let task = self.task(answer, rest.iter().map(|(_, example)| example));
            let Ok(task) = task.check() else { break }; // there are none left
            let judgement = task.judge(self.runner, DEFAULT_TOLERANCE).await?;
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
    async fn call_function(&self, inputs: Vec<&Input>) -> Result<Vec<(usize, Example)>, Failure> {
        let (Sample { function_name, code, .. }, mut calls) = (self.sample, self.calls.lock().await);
        let new: Vec<&Input> =
            inputs.iter().copied().filter(|it| !calls.contains_key(&it.keyword_arguments())).collect();
        calls.extend(new.iter().map(|input| (input.keyword_arguments(), None)));
        let mut rest = &new[..];
        for _ in 0..MAX_PROCESSES {
            if rest.is_empty() {
                break;
            }
            let list: String = rest.iter().map(|it| format!("    lambda: {}", it.line().trim_start())).collect();
            let list = format!("{BUILD_EACH}examples = [_built(it) for it in [\n{list}]]\n");
            let run = self.runner.run_tests(function_name, code, &list, TRIAL_LIMIT.as_millis() as u64).await?;
            calls.extend(
                run.calls.iter().zip(rest).map(|(call, it)| (it.keyword_arguments(), example(it, &call.outcome))),
            );
            rest = rest.get(run.calls.len().max(1)..).unwrap_or_default();
        }
        let known = |(index, input): (usize, &&Input)| Some((index, calls.get(&input.keyword_arguments())?.clone()?));
        Ok(inputs.iter().enumerate().filter_map(known).collect())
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
fn example(input: &Input, outcome: &Outcome) -> Option<Example> {
    let (output, error) = match outcome {
        Outcome::Return(repr) if repr.len() <= MAX_RESULT_CHARS && !repr.contains(" at 0x") => {
            (Some(repr.clone()), None)
        }
        Outcome::Error(error) if error.explicit && error.class != PROCESS_ENDED => (None, Some(error.text())),
        _ => return None,
    };
    let input = Some(input.keyword_arguments()).filter(|it| !it.contains("__import__"))?;
    Some(Example { input, output, error, origin: None })
}

/// Code that builds the list `examples`.
fn examples_code<'a>(examples: impl Iterator<Item = &'a Example>) -> String {
    let lines = examples.filter_map(|it| Some(format!("    {},\n", Arguments::parse(&it.input)?.example)));
    format!("examples = [\n{}]\n", lines.collect::<String>())
}

/// Splits the program of a sample into the function and its context.
fn function_of(sample: &Sample) -> Option<Function> {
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
        calls: Vec::new(),
        meta: Default::default(),
    })
}
