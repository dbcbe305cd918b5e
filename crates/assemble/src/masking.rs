//! Masks a finished sample for an episode: the function and its parameters get names that reveal nothing.

use inputs::wide::inputs_sentence;
use presentation::with_masked_parameters;
use python::{literals::strings::quote, with_module};
use records::{Example, Measures, Sample, Traits};

use super::{
    executed_example::passes_only_data,
    program::{MASKED_NAMES, NamedProgram, mask_name, parameters_of},
    text::{code_block, contains_word, is_word_character},
};

/// Returns a copy of the sample in which the names of the function and of its parameters say nothing. The prompt of the
/// copy is empty.
///
/// Returns `None` if other names could change what the function does, or if the given code or the code of an example
/// names the function.
pub fn masked(sample: &Sample) -> Option<Sample> {
    if is_name_used_outside_of_answer(sample) {
        return None;
    }

    let NamedProgram { source, function_name } = with_masked_function_name(sample)?;
    let (code, renames) = with_masked_parameters(&source, &function_name)?;

    let mut examples = Vec::new();
    for example in &sample.examples {
        examples.push(Example { input: renames.in_arguments(&example.input)?, ..example.clone() });
    }

    let generator = sample.traits.generator.as_ref().map(|generator| {
        let mut renamed = renames.in_generator(generator);
        // The sentence `INPUTS` describes the valid inputs, and may name the parameters too.
        if let Some(sentence) = inputs_sentence(generator) {
            renamed += &format!("\n\nINPUTS = {}\n", quote(&renames.in_sentence(&sentence)));
        }
        renamed
    });

    // Strings in the code may name the function too, such as the messages of exceptions. If inputs or outputs contain
    // the same word, the code may compute with it. Then only the strings in `raise` statements are changed.
    let hide_name = |text: &str| replace_word(text, &sample.function_name, &function_name);
    let is_name_in_data = is_name_in_data(sample, generator.as_deref());
    let code = with_module(&code, |module| module.with_texts(&hide_name, is_name_in_data)).ok()?;
    for example in &mut examples {
        example.error = example.error.as_deref().map(hide_name);
    }

    Some(Sample {
        prompt: String::new(),
        completion: code_block(&code),
        measures: Measures { parameters: parameters_of(&code, &function_name)?, ..sample.measures.clone() },
        traits: Traits { generator, ..sample.traits.clone() },
        function_name,
        code,
        examples,
        ..sample.clone()
    })
}

/// Whether the function's name occurs in the given code, or in an argument that is code, such as a lambda.
fn is_name_used_outside_of_answer(sample: &Sample) -> bool {
    let name = &sample.function_name;
    let has_name_in_code = |example: &Example| !passes_only_data(example) && contains_word(&example.input, name);

    contains_word(&sample.given, name) || sample.examples.iter().any(has_name_in_code)
}

/// Returns the code of the sample with a masked name for the function. A name that is masked already stays.
fn with_masked_function_name(sample: &Sample) -> Option<NamedProgram> {
    if MASKED_NAMES.contains(&sample.function_name.as_str()) {
        return Some(NamedProgram { source: sample.code.clone(), function_name: sample.function_name.clone() });
    }
    mask_name(&sample.code, &sample.function_name)
}

/// Whether the function's name occurs as a word in an input, in an output or in the generator.
fn is_name_in_data(sample: &Sample, generator: Option<&str>) -> bool {
    let has_name = |text: &str| contains_word(text, &sample.function_name);
    let example_has_name =
        |example: &Example| has_name(&example.input) || example.output.as_deref().is_some_and(has_name);

    sample.examples.iter().any(example_has_name) || generator.is_some_and(has_name)
}

/// Replaces `old` by `new` wherever `old` is a whole word.
fn replace_word(text: &str, old: &str, new: &str) -> String {
    let is_separator = |character: char| !is_word_character(character);

    let mut replaced = String::new();
    for word_with_separator in text.split_inclusive(is_separator) {
        if word_with_separator.trim_end_matches(is_separator) == old {
            replaced += &word_with_separator.replacen(old, new, 1);
        } else {
            replaced += word_with_separator;
        }
    }
    replaced
}
