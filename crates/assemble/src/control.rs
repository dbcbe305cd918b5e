//! Writes the control of a prompt: the same text, with the outputs shuffled among the calls. It shows names, types and
//! form, but no rule.

use std::path::Path;

use basics::{random::Random, usage::UsageError};
use python::{answer::Arguments, literals::is_literal, presentation::signature, with_module};
use records::{Example, Execution, Function, Outcome, RaisedError};
use serde::{Deserialize, Serialize};

use super::{
    examples::ExecutedExample,
    program::Program,
    render::{self, Notation},
    wording::{BaseWording, Wording},
};

/// What is needed of a sample. The fields are those of [`records::Sample`].
#[derive(Deserialize)]
pub struct ControlSource {
    prompt: String,
    function_name: String,
    code: String,
    given: String,
    /// Only those that the prompt shows, in its order.
    examples: Vec<Example>,
}

/// Two prompts that differ only in the order of their outputs.
#[derive(Serialize)]
pub struct Pair {
    prompt: String,
    control_prompt: String,
}

/// The wordings that a prompt may have. New prompts get the first.
pub struct Controls([Wording; 4]);

impl Controls {
    /// Knows the built-in wordings, and that of the file.
    ///
    /// # Errors
    /// The file is no valid wording.
    pub fn new(file: Option<&Path>) -> Result<Self, UsageError> {
        let own = Wording::load(file, BaseWording::Strict).or_else(|_| Wording::load(file, BaseWording::Reference))?;
        let built_in = |base| Wording::load(None, base);
        Ok(Self([
            own,
            built_in(BaseWording::Strict)?,
            built_in(BaseWording::TestSet)?,
            built_in(BaseWording::Reference)?,
        ]))
    }

    /// A prompt in an unknown notation is worded anew. Returns `None` if its examples or its code cannot be read.
    pub fn pair(&self, request: &ControlSource) -> Option<Pair> {
        let executions: Vec<Execution> = request.examples.iter().map(execution).collect::<Option<_>>()?;
        let shown = Vec::from_iter(executions.iter().enumerate().filter_map(ExecutedExample::new));
        if shown.is_empty() {
            return None;
        }
        let shown = Vec::from_iter(&shown);
        let with_control = |prompt: String| {
            let (notation, text) = Notation::find(&prompt, &request.function_name, &shown, &self.0)?;
            let shuffled = shuffled(&shown, &mut Random::of(&prompt));
            let control_prompt = prompt.replacen(&text, &notation.write(&Vec::from_iter(&shuffled)), 1);
            Some(Pair { prompt, control_prompt })
        };
        with_control(request.prompt.clone()).or_else(|| with_control(self.new_prompt(request, &shown)?))
    }

    fn new_prompt(&self, request: &ControlSource, shown: &[&ExecutedExample]) -> Option<String> {
        let ControlSource { function_name, code, given, .. } = request;
        let parameters = with_module(code, |module| {
            let definition = module.definitions().into_iter().rfind(|it| it.name == *function_name)?;
            Some(definition.parameters)
        });
        let function = Function { parameters: parameters.ok()??, ..Function::default() };
        let program = Program {
            function_name: function_name.clone(),
            signature: signature(code, function_name)?,
            ..Program::default()
        };
        Some(render::induction(&function, &program, given, shown, &self.0[0], &mut Random::of(code)).prompt)
    }
}

fn execution(example: &Example) -> Option<Execution> {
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
        killed: Vec::new(),
        origin: None,
        mark: None,
        effects: Default::default(),
    })
}

/// Some outputs may stay. If each had to move, a predicate would turn into its opposite, which is a rule too.
fn shuffled<'a>(shown: &[&ExecutedExample<'a>], random: &mut Random) -> Vec<ExecutedExample<'a>> {
    let can_differ = shown.windows(2).any(|pair| pair[0].outcome_key != pair[1].outcome_key);
    let mut sources = shown.to_vec();
    while can_differ && sources.iter().zip(shown).all(|(source, call)| source.outcome_key == call.outcome_key) {
        random.shuffle(&mut sources);
    }
    let pairs = shown.iter().zip(sources);
    pairs.map(|(call, source)| ExecutedExample { arguments: call.arguments, ..source.clone() }).collect()
}
