//! Compares an answer with the true function on inputs that the sample does not have.
//!
//! The function and the answer run in processes of their own. The answer never sees what the function returns.

use std::collections::BTreeMap;

use evaluate::{DEFAULT_TOLERANCE, reward::Task, runner::ProgramRunner};
use inputs::{Input, Variations};
use python::{answer::Arguments, entries, literals::Literal, with_module};
use records::{Example, ExecutedFunction, Function, Outcome, PROCESS_ENDED, Sample};
use runtime::{error::Failure, random::Random};
use tokio::sync::OnceCell;

/// So many inputs are changed copies of the examples, and so many more are changed copies of those.
const FIRST_PROBES: usize = 150;
const SECOND_PROBES: usize = 100;
/// So many more are examples with a shifted number.
const SHIFTED_PROBES: usize = 100;
/// A difference gets so many changed copies, so that one can be shown and another one tested.
const NEAR_PROBES: usize = 40;
/// If a parameter holds this many digits and no other number, it is meant for digits.
const MIN_DIGITS: usize = 30;
/// A call that takes longer shows nothing: a right answer may be slower than the function.
const CALL_LIMIT_MS: u64 = 50;
/// A call that hits a limit ends its process. The later inputs get a new one, up to this number of processes.
const MAX_PROCESSES: usize = 3;
/// A longer result is no good example.
const MAX_OUTPUT_BYTES: usize = 300;
const SHRINK_ROUNDS: usize = 4;
/// In each round, so many differences get so many simpler inputs.
const SHRUNK: usize = 3;
const SIMPLER_INPUTS: usize = 20;
/// So many differences are offered to the sample.
const MAX_COUNTEREXAMPLES: usize = 16;

/// An input, and what the true function does with it.
#[derive(Clone)]
pub struct Probe {
    input: Input,
    example: Example,
}

/// The true function of a sample.
pub struct Oracle<'a> {
    runner: &'a ProgramRunner,
    sample: &'a Sample,
    /// Made when the first answer needs them. `None` if the inputs of the sample cannot be changed.
    probes: OnceCell<Option<(Variations, Vec<Probe>)>>,
}

impl<'a> Oracle<'a> {
    pub fn new(runner: &'a ProgramRunner, sample: &'a Sample) -> Self {
        Self { runner, sample, probes: OnceCell::new() }
    }

    /// The inputs on which an answer has another result, the smallest first. Also says what goes wrong on the first.
    pub async fn differences(&self, answer: &str) -> Result<Option<(Vec<Probe>, String)>, Failure> {
        let Some((_, probes)) = self.probes().await? else { return Ok(None) };
        let differences = self.differing(answer, probes).await?;
        if differences.is_empty() {
            return Ok(None);
        }
        // Alone, because the result of a call must not depend on earlier ones.
        let task = self.task(answer, &differences[..1]);
        let Ok(task) = task.check() else { return Ok(None) };
        Ok(task.score(self.runner, DEFAULT_TOLERANCE).await?.failure.map(|failure| (differences, failure)))
    }

    /// Shrinks the differences of an answer. Then executes the function on the examples of `sample`, followed by the
    /// simplest differences.
    pub async fn measure(
        &self,
        sample: &Sample,
        answer: &str,
        mut differences: Vec<Probe>,
    ) -> Result<Option<ExecutedFunction>, Failure> {
        let Some(function) = function_of(sample) else { return Ok(None) };
        let mut tried: Vec<Input> = differences.iter().map(|it| it.input.clone()).collect();
        for _ in 0..SHRINK_ROUNDS {
            let Some((variations, _)) = self.probes().await? else { break };
            let before = tried.len();
            for difference in differences.iter().take(SHRUNK) {
                let simpler = variations.simpler(&difference.input).into_iter().filter(|it| !tried.contains(it));
                tried.extend(simpler.take(SIMPLER_INPUTS).collect::<Vec<_>>());
            }
            let simpler = self.differing(answer, &self.run_function(&tried[before..]).await?).await?;
            if simpler.is_empty() {
                break;
            }
            differences.extend(simpler);
            differences.sort_by_cached_key(|it| it.input.size());
        }
        if let (Some((variations, _)), Some(first)) = (self.probes().await?, differences.first()) {
            let near = Variations::new(&function, &examples_code([&first.example].into_iter()), Random::of(answer));
            let mut near = near.map(|mut near| near.take(NEAR_PROBES)).unwrap_or_default();
            near.retain(|input| variations.admits(input) && !tried.contains(input));
            near.retain(suits(&examples_code(self.sample.examples.iter())));
            near.sort_by_cached_key(Input::size);
            differences.extend(self.differing(answer, &self.run_function(&near).await?).await?);
        }
        let further = differences.iter().take(MAX_COUNTEREXAMPLES).map(|it| &it.example);
        self.runner.measure(&function, &examples_code(sample.examples.iter().chain(further))).await
    }

    async fn probes(&self) -> Result<&Option<(Variations, Vec<Probe>)>, Failure> {
        let make = async || {
            let returning = examples_code(self.sample.examples.iter().filter(|it| it.output.is_some()));
            let random = Random::of(self.sample.function_id());
            let variations = function_of(self.sample).and_then(|it| Variations::new(&it, &returning, random));
            let Some(mut variations) = variations else { return Ok(None) };
            let mut inputs = variations.take(FIRST_PROBES);
            inputs.extend(variations.take_shifted(SHIFTED_PROBES));
            variations.build_on(inputs.iter().cloned());
            inputs.extend(variations.take(SECOND_PROBES));
            inputs.retain(suits(&returning));
            // Small inputs come first, because large ones may end the process.
            inputs.sort_by_cached_key(Input::size);
            Ok(Some((variations, self.run_function(&inputs).await?)))
        };
        self.probes.get_or_try_init(make).await
    }

    /// Calls the true function. Leaves out inputs that are outside its domain, or whose result no sample can show.
    async fn run_function(&self, mut inputs: &[Input]) -> Result<Vec<Probe>, Failure> {
        let (Sample { function_name, code, .. }, mut probes) = (self.sample, Vec::new());
        for _ in 0..MAX_PROCESSES {
            if inputs.is_empty() {
                break;
            }
            let list = format!("examples = [\n{}]\n", inputs.iter().map(Input::line).collect::<String>());
            let run = self.runner.run_tests(function_name, code, &list, CALL_LIMIT_MS).await?;
            if run.examples.is_none() && inputs.len() > 1 {
                // One of them cannot be built, such as the 30th of February.
                let list =
                    inputs.iter().map(|it| format!("    lambda: {}", it.line().trim_start())).collect::<String>();
                let list = format!("{BUILD_EACH}examples = [_built(it) for it in [\n{list}]]\n");
                let run = self.runner.run_tests(function_name, code, &list, CALL_LIMIT_MS).await?;
                probes.extend(run.calls.iter().zip(inputs).filter_map(|(call, input)| probe(input, &call.outcome)));
                break;
            }
            probes.extend(run.calls.iter().zip(inputs).filter_map(|(call, input)| probe(input, &call.outcome)));
            inputs = inputs.get(run.calls.len().max(1)..).unwrap_or_default();
        }
        Ok(probes)
    }

    async fn differing(&self, answer: &str, mut probes: &[Probe]) -> Result<Vec<Probe>, Failure> {
        let mut differences = Vec::new();
        for _ in 0..MAX_PROCESSES {
            let task = self.task(answer, probes);
            let Ok(task) = task.check() else { break }; // there are none left
            let judgement = task.judge(self.runner, DEFAULT_TOLERANCE).await?;
            differences.extend(judgement.wrong.iter().map(|index| probes[*index].clone()));
            let Some(unfinished) = judgement.unfinished.first() else { break };
            let last_wrong = judgement.wrong.last().unwrap_or(&0);
            probes = &probes[unfinished.max(last_wrong) + 1..];
        }
        Ok(differences)
    }

    fn task(&self, answer: &str, probes: &[Probe]) -> Task {
        let examples = probes.iter().map(|it| (&it.example).into()).collect();
        Task {
            examples,
            shown: Vec::new(),
            timeout: Some(CALL_LIMIT_MS as f64 / 1000.0),
            ..Task::of(self.sample, answer)
        }
    }
}

/// Gives an input that cannot be built an argument that the function refuses.
const BUILD_EACH: &str = "def _built(build):
    try:
        return build()
    except Exception:
        return {'no such parameter': 0}
";

/// Whether a prompt can show an input, and it has digits where the list `examples` has nothing else.
fn suits(examples: &str) -> impl Fn(&Input) -> bool + use<> {
    let are_digits = |value: &Literal| {
        let mut all = Vec::new();
        value.walk(&mut |part| {
            if let Literal::Int(number) = part {
                all.push((0..=9).contains(number));
            }
        });
        all
    };
    let mut digits = BTreeMap::<String, Vec<bool>>::new();
    for Input(arguments) in entries(examples).into_iter().flatten().filter_map(|entry| Input::parse(&entry?)) {
        arguments.into_iter().for_each(|(name, value)| digits.entry(name).or_default().extend(are_digits(&value)));
    }
    digits.retain(|_, all| all.len() >= MIN_DIGITS && !all.contains(&false));
    move |input| {
        let has_other_number =
            |(name, value): &(String, Literal)| digits.contains_key(name) && are_digits(value).contains(&false);
        !input.0.iter().any(has_other_number) && !input.line().contains("__import__")
    }
}

fn probe(input: &Input, outcome: &Outcome) -> Option<Probe> {
    let (output, error) = match outcome {
        Outcome::Return(repr) if repr.len() <= MAX_OUTPUT_BYTES && !repr.contains(" at 0x") => {
            (Some(repr.clone()), None)
        }
        Outcome::Error(error) if error.explicit && error.class != PROCESS_ENDED => (None, Some(error.text())),
        _ => return None,
    };
    Some(Probe {
        input: input.clone(),
        example: Example { input: input.keyword_arguments(), output, error, origin: None },
    })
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_of_digits_stay_digits() {
        let input = |source: &str| Input::parse(&[("a".into(), source.into())]).expect("a literal");
        let (many, few) = (suits(&format!("examples = [dict(a={:?})]", [7; 30])), suits("examples = [dict(a=[7])]"));
        assert!(many(&input("[0, 9]")) && !many(&input("[12, 4]")) && few(&input("[12, 4]")));
    }
}
