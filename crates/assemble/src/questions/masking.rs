//! Masks the names in a function's questions, because a name such as `find_max` tells the result.

use basics::profile::Profile;
use presentation::{Renames, masked_names};
use python::{
    syntax::{Names as NameSet, Nodes, mentioned},
    with_module,
};
use records::{Call, Sample};

use crate::{
    candidate::SampleCandidate,
    executed_example::ExecutedExample,
    finish::with_imports_of_results,
    program::{MASKED_NAMES, PreparedProgram, parameters_of},
    settings::{AnswerForm, AssembleSettings, Names},
    text::is_word_character,
};

/// A function's program and calls, with the masked names that its questions show.
pub(super) struct Masked {
    pub program: PreparedProgram,
    /// The arguments of each example.
    calls: Vec<Call>,
    renames: Renames,
}

impl Masked {
    /// Keeps all names if the settings want that.
    pub fn of(candidate: &SampleCandidate, settings: &AssembleSettings) -> Self {
        let SampleCandidate { program, examples, .. } = candidate;
        let PreparedProgram { answer, source, function_name, .. } = program;
        let parameters = parameters_of(source, function_name).unwrap_or_default();

        let renames = if wants_mask(settings) {
            masked_names(&[answer, source], function_name, &MASKED_NAMES, &names_in(examples, source, &parameters))
        } else {
            Renames::default()
        };

        let argument = |(name, value): &(String, String)| (renames.apply(name), value.clone());
        let calls = examples.iter().map(|example| example.arguments.iter().map(argument).collect()).collect();
        let program = PreparedProgram {
            answer: renames.in_program(answer),
            source: renames.in_program(source),
            function_name: renames.apply(function_name),
            ..PreparedProgram::clone(program)
        };
        Self { program, calls, renames }
    }

    /// Returns the candidate's examples with the new names of their arguments.
    pub fn examples<'a>(&'a self, candidate: &SampleCandidate<'a>) -> Vec<ExecutedExample<'a>> {
        let pairs = candidate.examples.iter().zip(&self.calls);
        pairs.map(|(example, arguments)| ExecutedExample { arguments, ..example.clone() }).collect()
    }

    /// Corrects the columns that come from the record. Other commands know the function by its `original_code`.
    pub fn note_in(&self, sample: &mut Sample, original: &PreparedProgram) {
        if self.renames == Renames::default() {
            return;
        }

        sample.traits.masked = true;
        sample.traits.original_code = Some(with_imports_of_results(&original.source, &sample.examples));
        for parameter in &mut sample.measures.parameters {
            *parameter = self.renames.apply(parameter);
        }
    }
}

fn wants_mask(settings: &AssembleSettings) -> bool {
    // Docstrings and comments speak of the old names, and so do the published columns.
    let shows_only_code = !settings.docstrings && settings.answer_form() != AnswerForm::Source;
    let has_published_columns = settings.keep_raw || settings.for_eval;

    match settings.names {
        Names::Auto => settings.profile == Profile::Strict && shows_only_code && !has_published_columns,
        Names::Mask => !has_published_columns,
        Names::Keep => false,
    }
}

/// Returns the names that the examples depend on: those in the code of arguments and results, and the keys of `**kwargs`.
fn names_in(examples: &[ExecutedExample], program: &str, parameters: &[String]) -> NameSet {
    // The message of a caught exception may name a function or a variable.
    let has_try = with_module(program, |module| Nodes::of_module(module).statements.iter().any(|it| it.is_try_stmt()));
    let may_return_names = has_try.unwrap_or(true);

    let mut names = NameSet::new();
    for example in examples {
        for (name, source) in example.arguments {
            names.extend(mentioned(source));
            names.extend((!parameters.contains(name)).then(|| name.clone()));
        }

        let result = example.result.unwrap_or_default();
        names.extend(mentioned(result));
        if may_return_names {
            // A letter cannot be an old name, and is needed as a new one.
            let words = result.split(|letter| !is_word_character(letter)).filter(|word| word.len() > 1);
            names.extend(words.map(str::to_owned));
        }
    }
    names
}
