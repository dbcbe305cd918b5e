//! Checks that the tests of a task are valid, and runs its answer on them.

use std::collections::HashSet;

use python::{dict_of, equality::Equality, examples_code, literals::is_literal, with_module};
use records::{Outcome, SingleRun};
use replies::{Arguments, AskedCall, AskedFunction, Program, ProgramNames, final_value, leaves_work_to_class};
use runtime::error::Failure;
use sandbox::protocol::MAX_EXAMPLES;

use crate::{
    expected::{Expected, has_own_classes},
    judgement::{Judgement, Reward, UNCLEAR},
    program::{MAX_ANSWER_BYTES, with_given},
    runner::ProgramRunner,
    task::{Task, TestCase},
};

/// Longest text of a value in the explanation of a failure, in characters.
const MAX_SHOWN_CHARS: usize = 200;
/// Longest CPU time that a task can allow for each call.
const MAX_TIMEOUT_S: f64 = 60.0;
/// The function that returns the answer to a deduction. No program has this name.
const IDENTITY: &str = "__answer__";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Question {
    /// Asks for the function.
    Induction,
    /// Asks for the result of a call.
    Deduction,
    /// Asks for arguments that give a certain result.
    Abduction,
}

/// What runs in the sandbox to score an answer.
struct Trial<'a> {
    function_name: &'a str,
    program: String,
    /// Python code that builds the list `examples`.
    inputs: String,
}

/// The examples of a task in the order in which they run.
struct OrderedExamples<'a> {
    /// Each example with its index in the task. The tests come first.
    examples: Vec<(usize, &'a TestCase)>,
    test_count: usize,
}

/// A task whose tests are valid.
pub struct CheckedTask<'a> {
    task: &'a Task,
    question: Question,
    /// The tests, followed by the shown examples.
    examples: Vec<(&'a TestCase, Expected)>,
    /// The index that each of `examples` has in the task.
    indices: Vec<usize>,
    /// How many of `examples` are tests.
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

        let question = self.question()?;
        if !(1..=MAX_EXAMPLES).contains(&self.examples.len()) {
            return Err(format!("{} examples; 1 to {MAX_EXAMPLES} are allowed", self.examples.len()));
        }
        let ordered = self.ordered_examples(question)?;

        let has_own_classes = has_own_classes(&self.code) || has_own_classes(&self.given);
        let mut indices = Vec::new();
        let mut examples = Vec::new();
        let mut entries = Vec::new();
        for (index, example) in ordered.examples {
            let arguments = Arguments::parse(&example.input).ok_or_else(|| {
                format!("example {index}: `input` must hold positional or keyword arguments such as \"1, b='x'\"")
            })?;
            let expected = expected(example, &self.function_name, has_own_classes)
                .ok_or_else(|| format!("example {index} has no output"))?;
            indices.push(index);
            entries.push(arguments.entry());
            examples.push((example, expected));
        }

        let inputs = self.inputs_code(&entries);
        Ok(CheckedTask { task: self, question, examples, indices, test_count: ordered.test_count, inputs })
    }

    fn question(&self) -> Result<Question, String> {
        match self.task.as_deref() {
            None | Some("induction") => Ok(Question::Induction),
            Some("deduction") => Ok(Question::Deduction),
            Some("abduction") if self.code.is_empty() => Err("an abduction needs the function as `code`".into()),
            Some("abduction") => Ok(Question::Abduction),
            Some(task) => Err(format!("task {task:?}: must be `induction`, `deduction` or `abduction`")),
        }
    }

    /// Chooses the examples that run, and decides which of them are tests.
    fn ordered_examples(&self, question: Question) -> Result<OrderedExamples<'_>, String> {
        let shown_indices: HashSet<usize> = self.shown.iter().copied().collect();
        let (held_out, shown): (Vec<_>, Vec<_>) =
            self.examples.iter().enumerate().partition(|(index, _)| !shown_indices.contains(index));

        if question == Question::Induction {
            // The held-out examples are the tests. If there are none, the shown ones are.
            let test_count = if held_out.is_empty() { shown.len() } else { held_out.len() };
            let mut examples = held_out;
            examples.extend(shown);
            return Ok(OrderedExamples { examples, test_count });
        }

        // A deduction or an abduction has one test: the example that its prompt asks about.
        let examples = if shown.is_empty() { held_out } else { shown };
        if examples.len() != 1 {
            return Err("`shown` must hold the index of the one example that the prompt asks about".into());
        }
        Ok(OrderedExamples { examples, test_count: 1 })
    }

    /// Returns Python code that builds the list `examples`. Entries that are no literals get the imports of the sample.
    fn inputs_code(&self, entries: &[String]) -> String {
        let mut inputs = examples_code(entries);
        if !entries.iter().all(|entry| is_literal(entry)) {
            let imports = with_module(&self.code, |module| module.imports()).unwrap_or_default();
            inputs.insert_str(0, &imports);
        }
        inputs
    }
}

impl CheckedTask<'_> {
    /// Returns the code that would run, or why there is none. It is the same for answers that differ only in their prose.
    pub fn essence(&self) -> String {
        match self.trial() {
            Ok(trial) => trial.program + &trial.inputs,
            Err(failure) => failure,
        }
    }

    /// Runs the answer on the tests. Floats may differ by `tolerance`. A wrong answer is no error.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn judge(&self, runner: &ProgramRunner, tolerance: f64) -> Result<Judgement, Failure> {
        let Trial { function_name, program, inputs } = match self.trial() {
            Ok(trial) => trial,
            Err(failure) => return Ok(self.without_program(failure)),
        };
        let run = runner.run_tests(function_name, &program, &inputs, self.task.cpu_limit_ms()).await?;

        let failed = self.failed_positions(&run, tolerance);
        let reward = self.reward(&run, &failed);
        let first_failed_shown = failed.iter().find(|position| **position >= self.test_count);
        let shown_failure = first_failed_shown.map(|position| self.explain(&run, *position));

        let mut wrong = Vec::new();
        let mut unfinished = Vec::new();
        for position in failed {
            match run.call(position).map(|call| &call.outcome) {
                None | Some(Outcome::Limit(_)) => unfinished.push(self.indices[position]),
                Some(_) => wrong.push(self.indices[position]),
            }
        }

        let hit_limit = run.hit_limit || run.calls.iter().any(|call| matches!(call.outcome, Outcome::Limit(_)));
        Ok(Judgement { reward, wrong, unfinished, shown_failure, hit_limit, is_void: run.is_void })
    }

    /// Returns the positions in `self.examples` on which a run does not have the expected outcome.
    fn failed_positions(&self, run: &SingleRun, tolerance: f64) -> Vec<usize> {
        let code = &self.task.code;
        let results = self.examples.iter().filter_map(|(_, expected)| expected.repr());
        let equality = Equality::new(code, &self.task.function_name, results, tolerance);

        let fails = |position: &usize| {
            let (example, expected) = &self.examples[*position];
            !run.call(*position).is_some_and(|call| expected.matches(call, &example.input, code, &equality))
        };
        (0..self.examples.len()).filter(fails).collect()
    }

    /// Computes the reward. A shown example counts as a test only if it is among the `failed` positions.
    fn reward(&self, run: &SingleRun, failed: &[usize]) -> Reward {
        let failed_tests = failed.iter().filter(|position| **position < self.test_count).count();
        let passed = self.test_count - failed_tests;
        let tests = passed + failed.len();
        let share = passed as f64 / tests as f64;

        Reward {
            // Without `partial`, rounding down gives 1 if all tests pass, and otherwise 0.
            reward: if self.task.partial { share } else { share.floor() },
            passed,
            tests,
            failure: failed.first().map(|position| self.explain(run, *position)),
        }
    }

    /// Reads the answer. The error says why there is nothing to run.
    fn trial(&self) -> Result<Trial<'_>, String> {
        if self.task.completion.len() > MAX_ANSWER_BYTES {
            return Err(format!("the answer is longer than {MAX_ANSWER_BYTES} bytes"));
        }

        match self.question {
            Question::Induction => self.induction_trial(),
            Question::Deduction => self.deduction_trial(),
            Question::Abduction => self.abduction_trial(),
        }
    }

    /// Builds the trial for an induction, in which the answer's own function runs on all examples.
    fn induction_trial(&self) -> Result<Trial<'_>, String> {
        let Task { completion, function_name, given, .. } = self.task;
        let Some(program) = Program::defining(function_name, completion, given, &self.inputs) else {
            let detail =
                if completion.trim().is_empty() { String::new() } else { format!(" that defines {function_name}") };
            return Err(format!("the answer holds no code{detail}"));
        };
        Ok(Trial { function_name, program: with_given(given, &program.source), inputs: self.inputs.clone() })
    }

    /// Builds the trial for a deduction. The answer's value is passed to a function that simply returns it, so that the
    /// value is compared like any other result.
    fn deduction_trial(&self) -> Result<Trial<'_>, String> {
        let Task { completion, function_name, given, code, .. } = self.task;
        let (TestCase { input, output, .. }, _) = self.examples[0];
        let program = with_given(given, code);
        let output = output.as_deref().unwrap_or_default();
        // A literal needs nothing of the program.
        let names = &if is_literal(output) { ProgramNames::default() } else { ProgramNames::of(&program) };
        let asked = AskedCall { name: function_name, input, output, names };

        let value = final_value(&asked, completion).ok_or(UNCLEAR)?;
        if leaves_work_to_class(&value, output, names) {
            return Err("the answer does not write out the values that the result's objects hold".into());
        }

        let definitions = if value.needs_program { program.as_str() } else { "" };
        let program = format!("{definitions}\ndef {IDENTITY}(value): return value\n");
        Ok(Trial { function_name: IDENTITY, program, inputs: inputs_from_answer(value)? })
    }

    /// Builds the trial for an abduction, in which the sample's function runs on the answer's arguments.
    fn abduction_trial(&self) -> Result<Trial<'_>, String> {
        let Task { completion, function_name, given, code, .. } = self.task;
        let (example, _) = self.examples[0];
        let program = with_given(given, code);
        let asked = AskedFunction::of(&program, function_name);
        let arguments =
            asked.final_arguments(example.output.as_deref().unwrap_or_default(), completion).ok_or(UNCLEAR)?;

        // The sample's own input is trusted, even if it is code.
        let is_sample_input = Arguments::parse(&example.input).is_some_and(|own| own.call == arguments.call);
        let inputs =
            if is_sample_input && !arguments.is_data() { self.inputs.clone() } else { inputs_from_answer(arguments)? };
        Ok(Trial { function_name, program, inputs })
    }

    /// Gives the reward 0 to an answer that has no program to run.
    fn without_program(&self, failure: String) -> Judgement {
        Judgement {
            reward: Reward { reward: 0.0, passed: 0, tests: self.test_count, failure: Some(failure) },
            wrong: Vec::new(),
            unfinished: self.indices.clone(),
            shown_failure: None,
            hit_limit: false,
            is_void: false,
        }
    }

    /// Says in words how a run fails the example at this position in `self.examples`.
    fn explain(&self, run: &SingleRun, position: usize) -> String {
        let shortened = |text: &str| text.chars().take(MAX_SHOWN_CHARS).collect::<String>();
        let (example, _) = &self.examples[position];

        let expected = match (&example.output, &example.error) {
            (Some(output), _) => format!("not {}", shortened(output)),
            (None, error) => format!("and did not raise {}", shortened(error.as_deref().unwrap_or_default())),
        };
        let did = match run.call(position).map(|call| &call.outcome) {
            None => return run.problem.clone().unwrap_or_else(|| "the function was not called".into()),
            Some(Outcome::Return(repr)) => format!("returned {}", shortened(repr)),
            Some(Outcome::Error(error)) => format!("raised {}", shortened(&error.text())),
            Some(Outcome::Limit(limit)) => format!("hit the {limit:?} limit").to_lowercase(),
        };

        if self.question != Question::Induction {
            return format!("the answer {did}, {expected}");
        }
        format!("{}({}) {did}, {expected}", self.task.function_name, shortened(&example.input))
    }
}

/// Returns Python code that builds the list `examples` from arguments that a model wrote. Fails if they are not plain data.
fn inputs_from_answer(Arguments { call, imports, .. }: Arguments) -> Result<String, &'static str> {
    let imports = imports.ok_or("the arguments must be data, not code")?;
    Ok(imports + &examples_code([dict_of(&call)]))
}

/// The outcome that passes a test. `None` if the example has none.
fn expected(example: &TestCase, function_name: &str, has_own_classes: bool) -> Option<Expected> {
    match (&example.output, &example.error) {
        (Some(output), _) => Some(Expected::value(output, has_own_classes)),
        (None, Some(error)) => {
            let (class, message) = error.split_once(':').unwrap_or((error, ""));
            Some(Expected::error(class, message, function_name))
        }
        (None, None) => None,
    }
}
