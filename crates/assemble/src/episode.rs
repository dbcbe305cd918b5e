//! Turns a finished sample into the task of an episode, in which a model may call the function before it answers.

use inputs::wide::inputs_sentence;
use minijinja::{Environment, context};
use python::{
    answer::Arguments,
    literals::{repr, strings::quote},
    presentation::{signature, with_masked_parameters},
    with_module,
};
use records::{Example, Measures, Origin, Sample, Traits};

use super::{
    program::{MASKED_NAMES, mask_name},
    render::{code_block, one_line},
};

const TEMPLATE: &str = include_str!("../../../prompts/episode.jinja");

/// The same sample with names that say nothing, for the function and its parameters. Its prompt is empty.
/// `None` if other names could change what it does, or if the given code or an example names the function.
pub fn masked(sample: &Sample) -> Option<Sample> {
    let Sample { function_name: name, code, given, examples, .. } = sample;
    let mentions = |text: &str| text.split(|it| !is_in_word(it)).any(|word| word == name);
    let is_in_code = |it: &Example| !is_data(it) && mentions(&it.input);
    if mentions(given) || examples.iter().any(is_in_code) {
        return None;
    }
    let is_masked = MASKED_NAMES.contains(&name.as_str());
    let (code, function_name) = if is_masked { (code.clone(), name.clone()) } else { mask_name(code, name)? };
    let (code, renames) = with_masked_parameters(&code, &function_name)?;
    let renamed = |it: &Example| Some(Example { input: renames.in_arguments(&it.input)?, ..it.clone() });
    let examples: Vec<Example> = examples.iter().map(renamed).collect::<Option<_>>()?;
    let generator = sample.traits.generator.as_ref().map(|generator| {
        let sentence =
            inputs_sentence(generator).map(|it| format!("\n\nINPUTS = {}\n", quote(&renames.in_sentence(&it))));
        renames.in_generator(generator) + &sentence.unwrap_or_default()
    });
    // A message may name the function. Where data has that word too, it must keep its meaning.
    let has_name = |it: &Example| mentions(&it.input) || it.output.as_deref().is_some_and(mentions);
    let is_in_data = sample.examples.iter().any(has_name) || generator.as_deref().is_some_and(mentions);
    let hide = |text: &str| -> String {
        let words = text.split_inclusive(|it: char| !is_in_word(it));
        words
            .map(|it| {
                if it.trim_end_matches(|it| !is_in_word(it)) == name {
                    it.replacen(name, &function_name, 1)
                } else {
                    it.into()
                }
            })
            .collect()
    };
    let code = with_module(&code, |module| module.with_texts(&hide, is_in_data)).ok()?;
    let examples =
        examples.into_iter().map(|it: Example| Example { error: it.error.as_deref().map(hide), ..it }).collect();
    let parameters = with_module(&code, |module| module.definitions().into_iter().rfind(|it| it.name == function_name));
    Some(Sample {
        prompt: String::new(),
        completion: code_block(&code),
        measures: Measures { parameters: parameters.ok()??.parameters, ..sample.measures.clone() },
        traits: Traits { generator, ..sample.traits.clone() },
        function_name,
        code,
        examples,
        ..sample.clone()
    })
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

fn is_data(example: &Example) -> bool {
    Arguments::parse(&example.input).is_some_and(|it| it.imports.is_some())
}

/// Whether a model can write most of the inputs. It may pass values, but no lambdas or objects of the program.
pub fn is_callable(sample: &Sample) -> bool {
    2 * sample.examples.iter().filter(|it| is_data(it)).count() > sample.examples.len()
}

/// The indices of up to `count` examples that show how the function is called. At least one example stays a test.
pub fn first_examples(sample: &Sample, count: usize) -> Vec<usize> {
    let examples = &sample.examples;
    let mut candidates: Vec<usize> = (0..examples.len()).filter(|at| is_data(&examples[*at])).collect();
    // Ordinary calls come first. Edge cases are for the model to find.
    candidates.sort_by_key(|at| (is_edge_case(&examples[*at]), examples[*at].origin >= Some(Origin::Search)));
    let mut chosen: Vec<usize> = Vec::new();
    while chosen.len() < count.min(examples.len().saturating_sub(1)) && !candidates.is_empty() {
        let is_new = |at: &usize| chosen.iter().all(|other| examples[*other].output != examples[*at].output);
        let next = candidates.iter().position(is_new).unwrap_or(0);
        chosen.push(candidates.remove(next));
    }
    chosen
}

/// Whether the call raises an exception, or has an empty argument or result.
fn is_edge_case(Example { input, output, .. }: &Example) -> bool {
    let is_empty = |value: &str| matches!(value, "''" | "[]" | "{}" | "()" | "0");
    let mut arguments = input.split(", ").filter_map(|argument| Some(argument.split_once('=')?.1));
    arguments.any(is_empty) || output.as_deref().is_none_or(|output| output == "None" || is_empty(output))
}

/// The question, with the shown examples of the sample and the model's budget.
///
/// # Errors
/// The sample's code does not define its function.
pub fn prompt(sample: &Sample, calls: u32, checks: u32) -> anyhow::Result<String> {
    let name = &sample.function_name;
    let signature = signature(&sample.code, name).ok_or_else(|| anyhow::anyhow!("`code` does not define `{name}`"))?;
    let line = |Example { input, output, error, .. }: &Example| match output {
        Some(output) => format!("{name}({input}) returns {}", repr::to_source(output)),
        None => format!("{name}({input}) raises {}", one_line(error.as_deref().unwrap_or_default())),
    };
    let examples: Vec<String> = sample.shown.iter().filter_map(|at| sample.examples.get(*at)).map(line).collect();
    let given = if sample.given.is_empty() { String::new() } else { code_block(&sample.given) };
    let inputs = sample.traits.generator.as_deref().and_then(inputs_sentence);
    let values = context! { name, signature => signature.text, given, examples, calls, checks, inputs };
    Ok(Environment::new().render_str(TEMPLATE, values)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ordinary_calls_with_different_results_come_first_and_one_stays_a_test() {
        let calls =
            [("a=''", "1"), ("a=lambda: 1", "5"), ("a='x'", "2"), ("a='y'", "2"), ("a='q'", "None"), ("a='zz'", "3")];
        let example = |(input, output): (&str, &str)| Example {
            input: input.into(),
            output: Some(output.into()),
            error: None,
            origin: None,
        };
        let mut sample = Sample { examples: calls.map(example).into(), ..Sample::default() };
        assert_eq!(first_examples(&sample, 2), [2, 5]);
        sample.examples.drain(..4);
        assert_eq!(first_examples(&sample, 2), [1]);
    }
}
