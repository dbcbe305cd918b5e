//! Finds out whether a lazy answer wins. A run asks that before it chooses its questions, and `eval` and `solve` ask it
//! for the score beside the model's. [`assemble::questions::lazy`] lists the lazy answers.

use std::collections::{BTreeMap, BTreeSet};

use assemble::{
    Task,
    questions::{QuestionsToCheck, lazy::LazyAnswers},
};
use markup::fences::closed_python_blocks;
use python::{
    equality::Equality,
    examples_code,
    literals::{Value, repr::to_expression, strings::quote},
};
use records::{Call, Example, ExampleCall, Sample};
use replies::{Arguments, ProgramNames, written_result};
use runtime::error::Failure;
use sandbox::protocol::MAX_EXAMPLES;

use crate::{
    comparison::Referee,
    expected::{Expected, has_own_classes},
    program::with_given,
};

const EVALUATOR: &str = include_str!("lazy_calls.py");

/// A lazy call that takes more steps counts as wrong. Unlike a time limit, this is the same on every machine.
const MAX_STEPS: u32 = 50_000;
/// The CPU time for a call that hangs where no steps are counted, as in `9 ** 10**9`.
const CPU_LIMIT_MS: u64 = 200;
/// After this many calls that end their process, the remaining ones stay unknown.
const MAX_ENDED_PROCESSES: usize = 12;

/// An expression, with the imports that it needs besides those of the program.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Expression {
    source: String,
    imports: String,
}

impl Referee<'_> {
    /// Returns for each call whether it makes a fair question: no lazy call wins its abduction, or the answer to its
    /// deduction builds the result. What could not be checked is not fair. Returns `None` if the sandboxes fail.
    ///
    /// # Errors
    /// No sandbox or worker can run the code.
    pub async fn check_questions(self, questions: &QuestionsToCheck) -> Result<Option<Vec<bool>>, Failure> {
        let Some(wins) = self.answers_win(questions).await? else { return Ok(None) };

        let is_fair = |((task, _), wins): (&(Task, Example), Option<bool>)| wins == Some(*task == Task::Deduction);
        Ok(Some(questions.calls.iter().zip(wins).map(is_fair).collect()))
    }

    /// Whether some lazy answer to the sample earns the reward. `None` if that is unknown, and for an episode.
    ///
    /// # Errors
    /// No sandbox or worker can run the code.
    pub async fn lazy_answer_wins(self, sample: &Sample) -> Result<Option<bool>, Failure> {
        if sample.task == Task::Induction.as_str() {
            return Ok(if sample.is_episode() { None } else { self.constant_or_argument_wins(sample) });
        }
        let Some(example) = asked_example(sample) else { return Ok(None) };

        let code = with_given(&sample.given, &sample.code);
        let shown_code = closed_python_blocks(&sample.prompt).into_iter().next().unwrap_or_else(|| code.clone());
        if sample.task == Task::Deduction.as_str() {
            let lazy_answers = LazyAnswers::new(&shown_code, &sample.function_name);
            return Ok(Some(lazy_answers.guess_of(&arguments_of(example), &result_of(example)).is_some()));
        }

        let calls = vec![(Task::Abduction, example.clone())];
        let questions = QuestionsToCheck { function_name: sample.function_name.clone(), code, shown_code, calls };
        Ok(self.answers_win(&questions).await?.and_then(|wins| wins[0]))
    }

    /// The lazy answer to an induction remembers the shown examples, and otherwise returns a constant or an argument.
    fn constant_or_argument_wins(self, sample: &Sample) -> Option<bool> {
        let held_out = sample.examples.iter().enumerate().filter(|(index, _)| !sample.shown.contains(index));
        let tests = Vec::from_iter(held_out.map(|(_, test)| test));
        let Some(first) = tests.first() else { return (!sample.examples.is_empty()).then_some(true) };

        let returns = |test: &Example, value: Option<&String>| {
            let both = test.output.as_ref().zip(value);
            both.is_some_and(|(output, value)| Value::parse(output).equals(&Value::parse(value), self.float_tolerance))
        };
        let returns_argument = |test: &Example, parameter: &str| {
            returns(test, arguments_of(test).iter().find(|(name, _)| name == parameter).map(|(_, value)| value))
        };

        let constant_wins = tests.iter().all(|test| returns(test, first.output.as_ref()));
        Some(
            constant_wins
                || arguments_of(first).iter().any(|(name, _)| tests.iter().all(|test| returns_argument(test, name))),
        )
    }

    /// Returns for each call whether one of the answers that are tried gives its result, or `None` where that is unknown.
    /// These are the lazy calls for an abduction, and the sample's own answer for a deduction.
    async fn answers_win(self, questions: &QuestionsToCheck) -> Result<Option<Vec<Option<bool>>>, Failure> {
        let QuestionsToCheck { function_name, code, calls, .. } = questions;
        let answers = answers_to_try(questions);
        let Some(results) = self.evaluate(code, answers.iter().flatten().collect()).await? else { return Ok(None) };

        let has_own_classes = has_own_classes(code);
        let mut wins = Vec::new();
        for ((_, example), tried) in calls.iter().zip(&answers) {
            let output = example.output.as_deref().unwrap_or_default();
            let expected = Expected::value(output, has_own_classes);
            let equality = Equality::new(code, function_name, [output].into_iter(), self.float_tolerance);

            let known = Vec::from_iter(tried.iter().filter_map(|answer| results.get(answer)));
            let has_won = known.iter().any(|call| expected.matches(call, &example.input, code, &equality));
            wins.push((has_won || known.len() == tried.len()).then_some(has_won));
        }
        Ok(Some(wins))
    }

    /// Evaluates expressions after the program. One that was never reached has no entry. Returns `None` if the sandboxes
    /// fail.
    async fn evaluate<'e>(
        self,
        code: &str,
        expressions: BTreeSet<&'e Expression>,
    ) -> Result<Option<BTreeMap<&'e Expression, ExampleCall>>, Failure> {
        let program = format!("{code}\n\n{EVALUATOR}");
        let entry = |Expression { source, imports }: &&Expression| {
            format!("dict(imports={}, expression={}, max_steps={MAX_STEPS})", quote(imports), quote(source))
        };

        let mut remaining = Vec::from_iter(expressions);
        let mut results = BTreeMap::new();
        let mut ended_processes = 0;
        while !remaining.is_empty() && ended_processes < MAX_ENDED_PROCESSES {
            let batch_size = remaining.len().min(MAX_EXAMPLES);
            let inputs = examples_code(remaining[..batch_size].iter().map(entry));
            let run = self.runner.run_tests("__evaluate__", &program, &inputs, CPU_LIMIT_MS).await?;
            if run.is_void {
                return Ok(None);
            }
            if run.calls.is_empty() {
                break;
            }

            let called = run.calls.len().min(batch_size);
            ended_processes += usize::from(called < batch_size);
            results.extend(remaining.drain(..called).zip(run.calls));
        }
        Ok(Some(results))
    }
}

/// Returns the answers to try for each call.
fn answers_to_try(
    QuestionsToCheck { function_name, code, shown_code, calls }: &QuestionsToCheck,
) -> Vec<Vec<Expression>> {
    let names = ProgramNames::of(code);
    let lazy_answers = LazyAnswers::new(shown_code, function_name);

    let answers = |(task, example): &(Task, Example)| {
        let result = result_of(example);
        let imports = written_result(&result, &names).and_then(|value| value.imports).unwrap_or_default();
        if *task == Task::Deduction {
            return vec![Expression { source: result, imports }];
        }

        let call = |arguments| Expression { source: format!("{function_name}({arguments})"), imports: imports.clone() };
        lazy_answers.calls(&arguments_of(example), &result).into_iter().map(call).collect()
    };
    calls.iter().map(answers).collect()
}

/// Returns the call that a deduction or an abduction asks about, if it returns a value.
fn asked_example(sample: &Sample) -> Option<&Example> {
    let index = sample.shown.first().copied().unwrap_or(0);
    sample.examples.get(index).filter(|example| example.output.is_some())
}

fn arguments_of(example: &Example) -> Call {
    Arguments::parse(&example.input).map(Arguments::without_brackets).unwrap_or_default()
}

fn result_of(example: &Example) -> String {
    to_expression(example.output.as_deref().unwrap_or_default())
}
