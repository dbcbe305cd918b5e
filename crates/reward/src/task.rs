//! An answer together with its tests, as a client sends it or as it is made from a sample.

use python::with_module;
use records::{Example, Sample, Traits};
use runtime::error::Failure;
use sandbox::protocol::MAX_EXAMPLES;
use serde::Deserialize;

use crate::{program::MIN_ANSWER_TIME_MS, runner::ProgramRunner};

/// CPU time for the program that checks whether a task's imports work.
const MAX_IMPORT_MS: u64 = 30_000;

/// Whether the text of a failure says that something cannot be imported.
pub fn is_about_import(failure: &str) -> bool {
    ["ModuleNotFoundError", "ImportError"].iter().any(|class| failure.contains(class))
}

/// An answer and its tests. The fields are columns of a sample, so a row of the dataset can be sent as it is, with the
/// model's answer in place of `completion`.
#[derive(Clone, Debug, Deserialize)]
pub struct Task {
    /// The text of the model's answer.
    pub completion: String,
    /// The function that the answer must define.
    pub function_name: String,
    /// Inputs with their expected results.
    pub examples: Vec<TestCase>,
    /// Indices of the examples that the prompt showed. The other examples are the tests. A shown example counts as a
    /// test too, but only if the answer fails on it. If the prompt showed every example, all of them are tests.
    #[serde(default, deserialize_with = "null_as_default")]
    pub shown: Vec<usize>,
    /// The sample's own code. An abduction runs it. Inputs such as `datetime.date(2024, 2, 29)` use its imports.
    #[serde(default, deserialize_with = "null_as_default")]
    pub code: String,
    /// The code that the prompt gives. It runs before the answer, and inputs can use it.
    #[serde(default, deserialize_with = "null_as_default")]
    pub given: String,
    /// Python code that draws new inputs. It is used only in an episode.
    #[serde(default)]
    pub generator: Option<String>,
    /// The kind of question: `induction`, which is the default, `deduction` or `abduction`.
    #[serde(default)]
    pub task: Option<String>,
    /// CPU seconds that each call may take. The default is 1.
    #[serde(default)]
    pub timeout: Option<f64>,
    /// The column `level`, for metrics.
    #[serde(default)]
    pub level: serde_json::Value,
    /// Whether the reward is the share of the tests that pass. Otherwise it is 1 if all pass, and 0 if not.
    #[serde(default, deserialize_with = "null_as_default")]
    pub partial: bool,
}

/// The fields of a [`records::Example`] that scoring needs. Others, such as `origin`, may have any value.
#[derive(Clone, Debug, Deserialize)]
pub struct TestCase {
    pub(super) input: String,
    pub(super) output: Option<String>,
    pub(super) error: Option<String>,
}

impl From<&Example> for TestCase {
    fn from(Example { input, output, error, .. }: &Example) -> Self {
        Self { input: input.clone(), output: output.clone(), error: error.clone() }
    }
}

impl Task {
    /// Returns the task of scoring an answer to a sample.
    pub fn of(sample: &Sample, completion: &str) -> Self {
        Self {
            completion: completion.to_owned(),
            function_name: sample.function_name.clone(),
            examples: sample.examples.iter().map(TestCase::from).collect(),
            shown: sample.shown.clone(),
            code: sample.code.clone(),
            given: sample.given.clone(),
            generator: None,
            task: Some(sample.task.clone()),
            timeout: None,
            level: sample.traits.level.into(),
            partial: false,
        }
    }

    /// Returns a copy of the task that tests the same answer on `examples`. The answer must pass all of them.
    pub fn with_examples<'e>(&self, examples: impl IntoIterator<Item = &'e Example>) -> Self {
        let examples = examples.into_iter().take(MAX_EXAMPLES).map(Into::into).collect();
        Self { examples, shown: Vec::new(), partial: false, ..self.clone() }
    }

    /// The function and its examples, without a prompt.
    pub fn to_sample(&self) -> Sample {
        let example = |TestCase { input, output, error }| Example { input, output, error, origin: None };
        Sample {
            function_name: self.function_name.clone(),
            code: self.code.clone(),
            given: self.given.clone(),
            examples: self.examples.iter().cloned().map(example).collect(),
            traits: Traits {
                generator: self.generator.clone().filter(|source| !source.trim().is_empty()),
                ..Traits::default()
            },
            ..Sample::default()
        }
    }

    /// The CPU time of each call.
    pub fn cpu_limit_ms(&self) -> u64 {
        self.timeout.map_or(MIN_ANSWER_TIME_MS, |seconds| (seconds * 1000.0) as u64)
    }

    /// Returns a message if the task's own code, or its inputs, need a package that the sandbox lacks. No answer is to blame
    /// for that.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn missing_package(&self, runner: &ProgramRunner) -> Result<Option<String>, Failure> {
        let imports = [&self.given, &self.code]
            .map(|code| with_module(code, |module| module.imports()).unwrap_or_default())
            .concat();
        if imports.is_empty() {
            return Ok(None);
        }

        // Only the imports matter. The runner needs a function to call, so the program gets an empty one.
        let program = imports.lines().filter(|line| !line.contains("__future__")).collect::<Vec<_>>().join("\n");
        let run =
            runner.run_tests("f", &format!("{program}\ndef f(): pass\n"), "examples = [{}]\n", MAX_IMPORT_MS).await?;

        let problem = run.problem.filter(|problem| is_about_import(problem));
        Ok(problem
            .map(|problem| format!("the row's own code does not run ({problem}); start the server with --imports")))
    }
}

/// For `deserialize_with`: reads `null` like a missing field.
pub fn null_as_default<'de, D: serde::Deserializer<'de>, T: Default + Deserialize<'de>>(
    from: D,
) -> Result<T, D::Error> {
    <Option<T> as Deserialize>::deserialize(from).map(Option::unwrap_or_default)
}
