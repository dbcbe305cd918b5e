//! Scores an answer with the tests that come with it: examples of a sample that the prompt did not show. An answer that
//! contradicts the shown examples fails as well, even if it passes all tests.

use std::collections::HashSet;

use python::{
    entries,
    literals::{Value, is_literal, repr, strings::quote},
    program_defining, with_module, without_reasoning,
};
use records::{Outcome, SingleRun, text_or_messages};
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use worker_exec::protocol::MAX_EXAMPLES;

use super::{
    completion::{extract_program, with_given},
    reference::{Expected, MIN_ANSWER_TIME_MS, without_module},
    runner::ProgramRunner,
};

/// Longest text of a value in the explanation of a failure, in characters.
const MAX_SHOWN_CHARS: usize = 200;
/// Largest answer. A longer one gets the reward 0.
const MAX_ANSWER_BYTES: usize = 1 << 20;
/// Longest CPU time that a task can allow for each call.
const MAX_TIMEOUT_S: f64 = 60.0;

/// An answer and its tests. The fields are columns of a sample, so a row of the dataset can be sent as it is, with the
/// model's answer in place of `completion`.
#[derive(Clone, Debug, Deserialize)]
pub struct Task {
    /// The model's answer: a text, or a list of messages.
    #[serde(deserialize_with = "text_or_messages")]
    pub completion: String,
    /// The function that the answer must define.
    pub function_name: String,
    /// Inputs with their expected results.
    pub examples: Vec<TestCase>,
    /// Indices of the examples that the prompt showed. The others are the tests. If there are no others, all are. A shown
    /// example counts as a test only if the answer fails it.
    #[serde(default, deserialize_with = "null_as_default")]
    pub shown: Vec<usize>,
    /// The sample's own code. Only its imports are used, for inputs such as `datetime.date(2024, 2, 29)`.
    #[serde(default, deserialize_with = "null_as_default")]
    pub code: String,
    /// The code that the prompt gives. It runs before the answer, and inputs can use it.
    #[serde(default, deserialize_with = "null_as_default")]
    pub given: String,
    /// The kind of question. The tests are meant for `induction`, which is the default.
    #[serde(default)]
    pub task: Option<String>,
    /// CPU seconds that each call may take. The default is 1.
    #[serde(default)]
    pub timeout: Option<f64>,
    /// Whether the reward is the share of the tests that pass. Otherwise it is 1 if all pass, and 0 if not.
    #[serde(default, deserialize_with = "null_as_default")]
    pub partial: bool,
}

/// The fields of a [`records::Example`] that scoring needs. Others, such as `origin`, may have any value.
#[derive(Clone, Debug, Deserialize)]
pub struct TestCase {
    input: String,
    output: Option<String>,
    error: Option<String>,
}

/// The reward for an answer.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Reward {
    /// From 0 to 1.
    pub reward: f64,
    /// Number of tests that passed.
    pub passed: usize,
    /// Number of tests.
    pub tests: usize,
    /// What went wrong first. Null if all tests passed.
    pub failure: Option<String>,
}

/// A task whose tests are valid.
pub struct CheckedTask<'a> {
    task: &'a Task,
    /// The tests, followed by the shown examples.
    examples: Vec<(&'a TestCase, Expected)>,
    test_count: usize,
    /// Python code that builds the list `examples` from their inputs.
    inputs: String,
}

impl Task {
    /// Checks the tests.
    ///
    /// # Errors
    /// The message says what is wrong with the task.
    pub fn check(&self) -> Result<CheckedTask<'_>, String> {
        if !self.function_name.chars().all(|c| c.is_alphanumeric() || c == '_') || self.function_name.is_empty() {
            return Err(format!("function_name {:?} is no name of a function", self.function_name));
        }
        if self.timeout.is_some_and(|seconds| !(0.001..=MAX_TIMEOUT_S).contains(&seconds)) {
            return Err(format!("timeout must be more than 0 and at most {MAX_TIMEOUT_S} seconds"));
        }
        if let Some(task) = self.task.as_ref().filter(|task| *task != "induction") {
            return Err(format!("task {task:?}: only answers to `induction` can be scored"));
        }
        if !(1..=MAX_EXAMPLES).contains(&self.examples.len()) {
            return Err(format!("{} examples; 1 to {MAX_EXAMPLES} are allowed", self.examples.len()));
        }
        let shown: HashSet<usize> = self.shown.iter().copied().collect();
        let (mut numbered, shown): (Vec<_>, Vec<_>) =
            self.examples.iter().enumerate().partition(|(index, _)| !shown.contains(index));
        let test_count = if numbered.is_empty() { shown.len() } else { numbered.len() };
        numbered.extend(shown);
        let (mut examples, mut inputs, mut needs_imports) = (Vec::new(), "examples = [\n".to_owned(), false);
        for (index, example) in numbered {
            let arguments = entries(&format!("examples = [dict({})]", example.input)).and_then(|mut all| all.pop()?);
            let arguments = arguments.ok_or_else(|| {
                format!("example {index}: `input` must hold keyword arguments such as \"a=1, b='x'\"")
            })?;
            needs_imports |= arguments.iter().any(|(_, source)| !is_literal(source));
            let items: Vec<String> =
                arguments.iter().map(|(name, source)| format!("{}: {source}", quote(name))).collect();
            inputs.push_str(&format!("    {{{}}},\n", items.join(", ")));
            examples.push((example, expected(example).ok_or_else(|| format!("example {index} has no output"))?));
        }
        inputs.push_str("]\n");
        if needs_imports {
            let imports = with_module(&self.code, |module| module.imports()).unwrap_or_default();
            inputs.insert_str(0, &imports);
        }
        Ok(CheckedTask { task: self, examples, test_count, inputs })
    }
}

impl CheckedTask<'_> {
    /// Runs the answer on the tests. Floats may differ by `tolerance`.
    ///
    /// # Errors
    /// Programs cannot be run at all. An answer that fails gets the reward 0.
    pub async fn score(&self, runner: &ProgramRunner, tolerance: f64) -> Result<Reward, Failure> {
        let Task { completion, function_name, .. } = self.task;
        if completion.len() > MAX_ANSWER_BYTES {
            return Ok(self.without_result(format!("the answer is longer than {MAX_ANSWER_BYTES} bytes")));
        }
        let program = program_defining(function_name, completion)
            .unwrap_or_else(|| extract_program(&without_reasoning(completion)));
        if program.is_empty() {
            return Ok(self.without_result("the answer holds no code".into()));
        }
        let program = with_given(&self.task.given, &program);
        let cpu_limit_ms = self.task.timeout.map_or(MIN_ANSWER_TIME_MS, |seconds| (seconds * 1000.0) as u64);
        let run = runner.run_tests(function_name, &program, &self.inputs, cpu_limit_ms).await?;
        let fails = |index: &usize| {
            let expected = &self.examples[*index].1;
            !run.call(*index).is_some_and(|call| expected.matches(&call.outcome, call.literal, tolerance))
        };
        let failed: Vec<usize> = (0..self.examples.len()).filter(fails).collect();
        let passed = self.test_count - failed.iter().filter(|index| **index < self.test_count).count();
        let tests = passed + failed.len();
        let share = passed as f64 / tests as f64;
        Ok(Reward {
            reward: if self.task.partial { share } else { share.floor() },
            passed,
            tests,
            failure: failed.first().map(|index| self.explain(&run, *index)),
        })
    }

    /// The reward 0, for an answer that has no program to run.
    fn without_result(&self, failure: String) -> Reward {
        Reward { reward: 0.0, passed: 0, tests: self.test_count, failure: Some(failure) }
    }

    fn explain(&self, run: &SingleRun, index: usize) -> String {
        let shortened = |text: &str| text.chars().take(MAX_SHOWN_CHARS).collect::<String>();
        let (example, _) = &self.examples[index];
        let expected = match (&example.output, &example.error) {
            (Some(output), _) => format!("not {}", shortened(output)),
            (None, error) => format!("and did not raise {}", shortened(error.as_deref().unwrap_or_default())),
        };
        let did = match run.call(index).map(|call| &call.outcome) {
            None => return run.problem.clone().unwrap_or_else(|| "the function was not called".into()),
            Some(Outcome::Return(repr)) => format!("returned {}", shortened(repr)),
            Some(Outcome::Error(error)) => format!("raised {}", shortened(&error.text())),
            Some(Outcome::Limit(limit)) => format!("hit the {limit:?} limit").to_lowercase(),
        };
        format!("{}({}) {did}, {expected}", self.task.function_name, shortened(&example.input))
    }
}

/// The outcome that passes a test. `None` if the example has none.
fn expected(example: &TestCase) -> Option<Expected> {
    match (&example.output, &example.error) {
        (Some(output), _) => {
            // Values such as `inf` have no literal, so the sandbox does not say whether their type is builtin.
            let is_builtin = is_literal(output) && repr::to_source(output) == *output;
            Some(Expected::Value { value: Value::parse(output), is_builtin })
        }
        (None, Some(error)) => {
            let class = error.split(':').next().unwrap_or_default();
            Some(Expected::Error(without_module(class).to_owned()))
        }
        (None, None) => None,
    }
}

/// For `deserialize_with`: reads `null` like a missing field.
pub(super) fn null_as_default<'de, D: serde::Deserializer<'de>, T: Default + Deserialize<'de>>(
    from: D,
) -> Result<T, D::Error> {
    Option::deserialize(from).map(Option::unwrap_or_default)
}
