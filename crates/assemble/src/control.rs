//! Writes the *control* of a prompt: the same text, with the outputs shuffled among the calls. A control shows the
//! names, the types and the form of the task, but not how the outputs follow from the inputs.

use std::path::Path;

use basics::{random::Random, usage::UsageError};
use presentation::signature;
use python::literals::is_literal;
use records::{Example, Execution, Function, Outcome, RaisedError};
use replies::Arguments;
use serde::{Deserialize, Serialize};

use super::{
    executed_example::ExecutedExample,
    notation::Notation,
    program::{PreparedProgram, parameters_of},
    render,
    wording::{BaseWording, Wording},
};

/// The fields of a sample that its control is made from. They are those of [`records::Sample`].
#[derive(Deserialize)]
pub struct ControlSource {
    prompt: String,
    function_name: String,
    code: String,
    given: String,
    /// Only the examples that the prompt shows, in the order of the prompt.
    examples: Vec<Example>,
}

/// Two prompts that differ only in the order of their outputs.
#[derive(Serialize)]
pub struct PromptWithControl {
    prompt: String,
    control_prompt: String,
}

/// Writes the controls of prompts.
pub struct Controls {
    /// The wordings that a prompt may have. A prompt that has to be worded anew gets the first one.
    wordings: [Wording; 4],
}

impl Controls {
    /// Loads the wording of `file`, and the built-in wordings.
    ///
    /// # Errors
    /// The file is no valid wording.
    pub fn new(file: Option<&Path>) -> Result<Self, UsageError> {
        // It is unknown which profile the file was written for, so it is tried on top of both built-in wordings.
        let preferred =
            Wording::load(file, BaseWording::Strict).or_else(|_| Wording::load(file, BaseWording::Reference))?;
        let strict = Wording::load(None, BaseWording::Strict)?;
        let test_set = Wording::load(None, BaseWording::TestSet)?;
        let reference = Wording::load(None, BaseWording::Reference)?;

        Ok(Self { wordings: [preferred, strict, test_set, reference] })
    }

    /// Returns the prompt of a sample with its control. A prompt in an unknown notation is worded anew.
    ///
    /// Returns `None` if the examples or the code of the sample cannot be read.
    pub fn pair(&self, source: &ControlSource) -> Option<PromptWithControl> {
        let executions: Vec<Execution> = source.examples.iter().map(to_execution).collect::<Option<_>>()?;
        let examples: Vec<ExecutedExample> = executions.iter().enumerate().filter_map(ExecutedExample::new).collect();
        if examples.is_empty() {
            return None;
        }
        let shown: Vec<&ExecutedExample> = examples.iter().collect();

        if let Some(pair) = self.with_control(source.prompt.clone(), &source.function_name, &shown) {
            return Some(pair);
        }
        let new_prompt = self.new_prompt(source, &shown)?;
        self.with_control(new_prompt, &source.function_name, &shown)
    }

    /// Returns `None` if the prompt does not contain the examples in a known notation.
    fn with_control(
        &self,
        prompt: String,
        function_name: &str,
        shown: &[&ExecutedExample],
    ) -> Option<PromptWithControl> {
        let (notation, examples_text) = Notation::find(&prompt, function_name, shown, &self.wordings)?;

        let shuffled = with_shuffled_outputs(shown, &mut Random::of(&prompt));
        let shuffled_text = notation.write(&Vec::from_iter(&shuffled));
        let control_prompt = prompt.replacen(&examples_text, &shuffled_text, 1);
        Some(PromptWithControl { prompt, control_prompt })
    }

    fn new_prompt(&self, source: &ControlSource, shown: &[&ExecutedExample]) -> Option<String> {
        let ControlSource { function_name, code, given, .. } = source;
        let function = Function { parameters: parameters_of(code, function_name)?, ..Function::default() };
        let program = PreparedProgram {
            function_name: function_name.clone(),
            signature: signature(code, function_name)?,
            ..PreparedProgram::default()
        };

        let rendered = render::induction(&function, &program, given, shown, &self.wordings[0], &mut Random::of(code));
        Some(rendered.prompt)
    }
}

/// Turns an example of a finished sample back into an execution, without measurements.
fn to_execution(example: &Example) -> Option<Execution> {
    let outcome = match &example.error {
        None => Outcome::Return(example.output.clone()?),
        Some(error) => {
            let (class, message) = error.split_once(": ").unwrap_or((error, ""));
            Outcome::Error(RaisedError { class: class.into(), message: message.into(), explicit: true })
        }
    };

    Some(Execution {
        input: example.input.clone(),
        arguments: Arguments::parse(&example.input)?.without_brackets(),
        outcome,
        literal: example.output.as_deref().is_some_and(is_literal),
        lines: None,
        context_lines: Vec::new(),
        steps: None,
        questions: Default::default(),
        killed: Vec::new(),
        origin: None,
        mark: None,
        effects: Default::default(),
    })
}

/// Shuffles the outcomes among the calls until at least one call has another outcome.
///
/// Some calls may keep their outcomes. If every outcome had to change, a function that returns `True` or `False` would
/// simply be negated, and the control would still show a pattern.
fn with_shuffled_outputs<'a>(shown: &[&ExecutedExample<'a>], random: &mut Random) -> Vec<ExecutedExample<'a>> {
    let has_different_outcomes = shown.windows(2).any(|pair| pair[0].outcome_key != pair[1].outcome_key);
    let changes_nothing = |donors: &[&ExecutedExample]| {
        donors.iter().zip(shown).all(|(donor, call)| donor.outcome_key == call.outcome_key)
    };

    // Each call gets the outcome of the donor at its position.
    let mut donors = shown.to_vec();
    while has_different_outcomes && changes_nothing(&donors) {
        random.shuffle(&mut donors);
    }

    shown
        .iter()
        .zip(donors)
        .map(|(call, donor)| ExecutedExample { arguments: call.arguments, ..donor.clone() })
        .collect()
}
