//! Runs the reference solution of an item to find its *scoreable* inputs: the inputs on which the solution gives the
//! expected output every time. The other inputs are excluded. The published script is the evaluation script of the
//! original Case2Code release.

use std::collections::BTreeMap;

use assemble::published;
use python::{equality::is_library_value, literals::Value};
use records::{CallStyle, ExampleCall, Limit, Outcome, RepeatedRun};
use reward::{
    expected::{Expected, has_own_classes},
    program::MIN_ANSWER_TIME_MS,
    runner::{NotRun, ProgramRunner},
};
use runtime::error::Failure;
use serde::{Deserialize, Serialize};

use super::{
    item::{ExpectedOutput, Item},
    published::EXCEPTION_MARK,
};

/// Names that the published script assigns itself. It cannot call a function with such a name.
const SCRIPT_NAMES: [&str; 8] = ["r", "ex", "e", "examples", "sys", "copy", "json", "print"];

/// An answer may take this many times the CPU time of the reference solution.
const ANSWER_TIME_FACTOR: u64 = 20;

/// Why an input is excluded from scoring. If several reasons apply, the first one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Exclusion {
    /// The reference solution does not run.
    CodeFails,
    /// The test set has no readable output for this input.
    NoOutput,
    /// The reference solution hits a limit or ends its process.
    Limit,
    /// The output contains a memory address.
    Address,
    /// The reference solution gives another output when it runs again.
    Unstable,
    /// The reference solution gives another output than the test set.
    NotReproduced,
}

/// One input of an item.
#[derive(Clone, Debug)]
pub struct Input {
    /// The `repr` of its arguments. Empty if it is not known.
    pub arguments: String,
    /// What an answer must do on this input, or why the input is excluded from scoring.
    pub expected: Result<Expected, Exclusion>,
    /// Whether the prompt shows this input.
    pub shown: bool,
    /// Whether the prompt shows neither this input nor one that equals it.
    pub held_out: bool,
}

/// What the reference solution of an item did.
#[derive(Clone, Debug)]
pub struct ReferenceOutcomes {
    /// The inputs, in the order of the examples.
    pub inputs: Vec<Input>,
    /// How answers must be called for the clean verdict.
    pub call_style: CallStyle,
    /// CPU time that an answer may take for each call, in milliseconds. `None` for the usual limit.
    pub cpu_limit_ms: Option<u64>,
    /// Why the reference solution does not run, if it does not.
    pub problem: Option<String>,
    /// Whether the sandboxes failed on the reference solution.
    pub is_void: bool,
}

impl ReferenceOutcomes {
    /// Runs the reference solution twice. If the solution itself fails, all inputs are excluded, which is not an `Err`.
    pub async fn compute(item: &Item, runner: &ProgramRunner, tolerance: f64) -> Result<Self, Failure> {
        let call_style =
            if SCRIPT_NAMES.contains(&item.func_name.as_str()) { CallStyle::Apart } else { CallStyle::Published };
        let run = runner.run_twice(item.function(&item.code), &item.example_str, call_style).await?;
        let is_void = run == Err(NotRun::SandboxFailed);

        Ok(match run.unwrap_or_else(|why| RepeatedRun::Failed(why.to_string())) {
            RepeatedRun::Called { first, second, cpu_ms } => Self {
                inputs: inputs(item, &first, &second, tolerance),
                call_style,
                cpu_limit_ms: cpu_ms.map(|time| (time * ANSWER_TIME_FACTOR).max(MIN_ANSWER_TIME_MS)),
                problem: None,
                is_void,
            },
            RepeatedRun::Failed(problem) => {
                let input = |at| {
                    let shown = item.choosed_example_idx.contains(&at);
                    Input { arguments: String::new(), expected: Err(Exclusion::CodeFails), shown, held_out: !shown }
                };
                let inputs = (0..item.example_outputs.len()).map(input).collect();
                Self { inputs, call_style, cpu_limit_ms: None, problem: Some(problem), is_void }
            }
        })
    }

    /// The indices of the scoreable inputs.
    pub fn scoreable(&self) -> impl Iterator<Item = usize> {
        self.inputs.iter().enumerate().filter(|(_, input)| input.expected.is_ok()).map(|(at, _)| at)
    }
}

/// The inputs of an item, given the calls of both executions of the reference solution.
fn inputs(item: &Item, first: &[ExampleCall], second: &[ExampleCall], tolerance: f64) -> Vec<Input> {
    let values: Vec<Option<Value>> = first.iter().map(input_value).collect();
    let shown_values: Vec<&Option<Value>> = item.choosed_example_idx.iter().filter_map(|at| values.get(*at)).collect();

    let input = |call: &ExampleCall| {
        let second_call = second.iter().find(|other| other.index == call.index);
        let output = item.example_outputs.get(call.index);
        let shown = item.choosed_example_idx.contains(&call.index);
        let has_same_arguments = |shown_value: &&Option<Value>| {
            let (Some(value), Some(shown_value)) = (&values[call.index], shown_value) else { return false };
            value.equals(shown_value, 0.0)
        };
        Input {
            arguments: call.input.clone(),
            expected: expected_outcome(item, call, second_call, output, tolerance),
            shown,
            held_out: !shown && !shown_values.iter().any(has_same_arguments),
        }
    };
    first.iter().map(input).collect()
}

/// The arguments of a call as a value. `None` if they are unknown or contain a memory address.
fn input_value(call: &ExampleCall) -> Option<Value> {
    let value = Value::parse(&call.input);
    (!call.input.is_empty() && !value.has_address()).then_some(value)
}

/// Decides what an answer must do on one input, given both calls of the reference solution and the test set's `output`.
fn expected_outcome(
    item: &Item,
    first: &ExampleCall,
    second: Option<&ExampleCall>,
    output: Option<&ExpectedOutput>,
    tolerance: f64,
) -> Result<Expected, Exclusion> {
    let observed = observed_outcome(item, first).ok_or(Exclusion::Limit)?;
    let published = output.and_then(published_outcome).ok_or(Exclusion::NoOutput)?;

    if let Expected::Value { repr, .. } = &observed
        && Value::parse(repr).has_address()
    {
        return Err(Exclusion::Address);
    }

    let repeated = second.and_then(|call| observed_outcome(item, call));
    let is_stable = repeated.is_some_and(|repeated| observed.is_same(&repeated, 0.0));
    if !is_stable {
        return Err(Exclusion::Unstable);
    }

    // The observed outcome is returned, because the published outcome does not say whether the value consists of
    // builtin types.
    if observed.is_same(&published, tolerance) { Ok(observed) } else { Err(Exclusion::NotReproduced) }
}

/// What a call of the reference solution did. `None` if it hit a limit or ended the process.
fn observed_outcome(item: &Item, call: &ExampleCall) -> Option<Expected> {
    match &call.outcome {
        Outcome::Return(repr) => {
            let defines_classes = has_own_classes(&item.code) || has_own_classes(&item.given);
            let is_builtin = call.literal || (!defines_classes && is_library_value(repr));
            Some(Expected::Value { repr: repr.clone(), is_builtin })
        }
        Outcome::Error(error) if error.class == records::PROCESS_ENDED => None,
        Outcome::Error(error) => Some(Expected::error(&error.class, &error.message, &item.func_name)),
        Outcome::Limit(Limit::Time | Limit::Memory | Limit::Output) => None,
    }
}

/// The outcome that the test set expects. `None` if it cannot be read.
fn published_outcome(output: &ExpectedOutput) -> Option<Expected> {
    if let Some(returned) = &output.returned {
        let repr = published::unpack(returned).ok()?;
        return Some(Expected::Value { repr, is_builtin: true });
    }
    // The text may begin with what the function printed.
    let text = output.error.as_deref()?;
    let raised = published::raised(&text[text.rfind(EXCEPTION_MARK)?..]).ok()?;
    // Only the class is compared with the observed outcome, so the message and the function's name are not needed.
    Some(Expected::error(&raised.class, "", ""))
}

/// How many inputs an item has, and which of them are excluded from scoring.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExcludedInputs {
    /// The id of the item.
    pub id: String,
    /// Number of inputs.
    pub inputs: usize,
    /// Number of inputs that the prompt shows.
    pub shown: usize,
    /// Number of held-out inputs. The prompt shows neither them nor inputs that equal them.
    pub held_out: usize,
    /// Whether a shown input is scoreable.
    #[serde(default)]
    pub shown_scoreable: bool,
    /// Whether a held-out input is scoreable.
    #[serde(default)]
    pub held_out_scoreable: bool,
    /// The excluded inputs by index, with the reason.
    #[serde(rename = "aside")]
    pub reasons: BTreeMap<usize, Exclusion>,
    /// Why the reference solution does not run, if it does not.
    pub problem: Option<String>,
}

impl ExcludedInputs {
    /// Sums up what the reference solution has shown.
    pub fn new(item: &Item, reference: &ReferenceOutcomes) -> Self {
        let count = |is_counted: fn(&Input) -> bool| reference.inputs.iter().filter(|input| is_counted(input)).count();
        let exclusion = |(at, input): (usize, &Input)| Some((at, *input.expected.as_ref().err()?));
        Self {
            id: item.id.clone(),
            inputs: reference.inputs.len(),
            shown: count(|input| input.shown),
            held_out: count(|input| input.held_out),
            shown_scoreable: count(|input| input.shown && input.expected.is_ok()) > 0,
            held_out_scoreable: count(|input| input.held_out && input.expected.is_ok()) > 0,
            reasons: reference.inputs.iter().enumerate().filter_map(exclusion).collect(),
            problem: reference.problem.clone(),
        }
    }

    /// Whether no input of the item is scoreable.
    pub fn excludes_all_inputs(&self) -> bool {
        self.reasons.len() == self.inputs
    }
}
