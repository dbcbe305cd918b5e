//! Combines the calls of a function, their repetitions and the findings of the search into an [`ExecutedFunction`].
//!
//! The search adds inputs to the written ones, and finds out which mutants each input kills. The stability check
//! repeats each call under other conditions.

use python::{Variadic, entries};
use records::{
    Effects, ExecutedFunction, Execution, Function, GeneratedInputs, Limit, Origin, Outcome, QuestionChecks,
    SandboxInfo, json_size,
};

use crate::{
    job::Job,
    report::{Argument, Call, JSON_BYTES_PER_LINE_NUMBER},
    search::{AddedInput, SearchFindings},
    stability::is_stable,
};

/// All that the sandboxes have found out about a function.
pub(super) struct FunctionResults {
    /// One call for each input, in the order of the inputs. Those that the search has added come last.
    pub calls: Vec<Call>,
    /// The calls of the stability check. `None` if the check is switched off.
    pub repeated_calls: Option<Vec<Call>>,
    pub findings: SearchFindings,
}

impl FunctionResults {
    /// Makes the record. `job` has made the calls, and `origin_of` returns the origin of a written input by its index.
    pub fn into_record(
        self,
        input: &GeneratedInputs,
        job: &Job<'_>,
        origin_of: &dyn Fn(usize) -> Origin,
        sandbox: SandboxInfo,
    ) -> ExecutedFunction {
        let Self { calls, repeated_calls, findings } = self;
        let stable = repeated_calls.as_ref().map(|repeated_calls| is_stable(&calls, repeated_calls));

        let mut recorder = CallRecorder {
            function: &input.function,
            variadic: job.variadic(),
            repeated_calls: repeated_calls.as_deref().unwrap_or_default(),
            findings: &findings,
            origin_of,
            written_count: calls.len().saturating_sub(findings.added_inputs.len()),
            example_sources: example_sources(job.examples, &calls),
            json_bytes: 0,
        };
        let executions = calls.into_iter().map(|call| recorder.record(call)).collect();

        let mut generation = input.generation.clone();
        generation.method.mutated |= !findings.added_examples.is_empty();

        ExecutedFunction {
            function: input.function.clone(),
            generation,
            executions,
            stable,
            mutants: Some(findings.mutants),
            sandbox,
            behaviour: findings.behaviour,
            review: None,
            lacks_verdict: false,
            needs_wide_tests: true,
            mismatch: None,
            variants: None,
            original: None,
        }
    }
}

/// Turns the calls of one function into the executions of its record.
struct CallRecorder<'a> {
    function: &'a Function,
    /// The parameter `*args`, if its list in an example was passed by position.
    variadic: Option<Variadic>,
    /// The calls of the stability check. Line coverage and side effects are measured only during these calls, so both
    /// are taken from here.
    repeated_calls: &'a [Call],
    findings: &'a SearchFindings,
    origin_of: &'a dyn Fn(usize) -> Origin,
    /// The number of inputs before those that the search has added.
    written_count: usize,
    /// See [`example_sources`].
    example_sources: Vec<Option<records::Call>>,
    /// The approximate size of the calls so far.
    json_bytes: usize,
}

impl CallRecorder<'_> {
    fn record(&mut self, mut call: Call) -> Execution {
        let index = call.index;
        let repeated_call = self.repeated_calls.iter().find(|repeated| repeated.index == index);
        let mut lines = repeated_call.and_then(|repeated| ExecutedLines::of(self.function, repeated));

        // The broker refuses a record that is too long, and the worker would try to publish it forever. So once the
        // calls fill a message, each further one is recorded only as having hit the output limit.
        let line_count = lines.as_ref().map_or(0, ExecutedLines::count);
        self.json_bytes += call.json_bytes() + JSON_BYTES_PER_LINE_NUMBER * line_count;
        if self.json_bytes > json_size::MAX_BYTES {
            call = Call::unfinished(index, Outcome::Limit(Limit::Output));
            lines = None;
        }

        let effects = checked_effects(&call, repeated_call);
        let steps = repeated_call.filter(|_| lines.is_some()).and_then(|repeated| repeated.steps);
        let (context_lines, function_lines) = match lines {
            Some(lines) => (lines.in_context, Some(lines.in_function)),
            None => (Vec::new(), None),
        };

        Execution {
            mark: None,
            questions: QuestionChecks::default(),
            steps,
            effects,
            lines: function_lines,
            context_lines,
            origin: Some(self.origin(index)),
            arguments: self.arguments_as_source(index, call.arguments),
            input: call.input,
            outcome: call.outcome,
            literal: call.is_literal,
            killed: self.killed_mutants(index),
        }
    }

    /// Returns the input with this index, if the search has added it.
    fn added_input(&self, index: usize) -> Option<&AddedInput> {
        let position = index.checked_sub(self.written_count)?;
        self.findings.added_inputs.get(position)
    }

    fn origin(&self, index: usize) -> Origin {
        match self.added_input(index) {
            Some(added) => added.origin,
            None => (self.origin_of)(index),
        }
    }

    fn killed_mutants(&self, index: usize) -> Vec<u32> {
        if let Some(added) = self.added_input(index) {
            return added.killed.clone();
        }

        let Some(kills_by_input) = &self.findings.kills_by_written_input else { return Vec::new() };
        kills_by_input.get(&index).cloned().unwrap_or_default()
    }

    /// Returns the name and the source code of each argument. The source is the `repr()` of the value, unless that is no
    /// literal and the code of the examples has an expression for the argument.
    fn arguments_as_source(&self, index: usize, arguments: Vec<Argument>) -> records::Call {
        let example = self.example_sources.get(index).and_then(Option::as_ref);

        let mut sources = Vec::with_capacity(arguments.len());
        for Argument { name, repr, is_literal } in arguments {
            let expression = if is_literal { None } else { example.and_then(|example| expression_of(&name, example)) };
            sources.push((name, expression.unwrap_or(repr)));
        }

        if let Some(variadic) = &self.variadic {
            variadic.spread(&mut sources);
        }
        sources
    }
}

/// Returns the source text of each example's arguments. The list is empty if it is not needed, because all arguments
/// are literals, or if it does not match the calls.
fn example_sources(examples_code: &str, calls: &[Call]) -> Vec<Option<records::Call>> {
    let are_all_literals = calls.iter().flat_map(|call| &call.arguments).all(|argument| argument.is_literal);
    if are_all_literals {
        return Vec::new();
    }

    // The code may build more or fewer examples than it shows, for example in a loop.
    match entries(examples_code) {
        Some(sources) if sources.len() == calls.len() => sources,
        _ => Vec::new(),
    }
}

/// Returns the expression that an example gives for a parameter. As in a Python dict, the last of several entries wins.
fn expression_of(parameter: &str, example: &records::Call) -> Option<String> {
    let (_, expression) = example.iter().rfind(|(name, _)| name == parameter)?;
    Some(expression.clone())
}

/// Returns what the repetition of `call` did besides returning. The program may have forged the names of the changed
/// arguments, so only names of real arguments are kept.
fn checked_effects(call: &Call, repeated_call: Option<&Call>) -> Effects {
    let Some(repeated_call) = repeated_call else { return Effects::default() };
    let reported = &repeated_call.effects;

    let names = call.arguments.iter().map(|argument| &argument.name);
    Effects {
        prints: reported.prints,
        hides_fields: reported.hides_fields,
        changes: names.filter(|name| reported.changes.contains(name)).cloned().collect(),
    }
}

/// The lines that a call has executed. A program is the context of a function, followed by the function. The lines of
/// each of the two count from 1.
struct ExecutedLines {
    in_context: Vec<u32>,
    in_function: Vec<u32>,
}

impl ExecutedLines {
    /// Returns `None` for a call that has hit a limit, because its lines were not measured.
    fn of(function: &Function, call: &Call) -> Option<Self> {
        if matches!(call.outcome, Outcome::Limit(_)) {
            return None;
        }

        let program_length = function.program().lines().count();
        let context_length = (program_length - function.code.lines().count()) as u32;

        // The program may have forged the numbers, so those outside of both ranges are dropped.
        let context_range = 1..=context_length;
        let function_range = context_length + 1..=program_length as u32;
        let in_context = call.lines.iter().copied().filter(|line| context_range.contains(line));
        let in_function = call.lines.iter().filter(|line| function_range.contains(line));

        Some(Self {
            in_context: in_context.collect(),
            in_function: in_function.map(|line| line - context_length).collect(),
        })
    }

    fn count(&self) -> usize {
        self.in_context.len() + self.in_function.len()
    }
}
