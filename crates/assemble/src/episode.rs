//! Turns a finished sample into the task of an episode.

use inputs::wide::inputs_sentence;
use minijinja::{Environment, context};
use presentation::signature;
use python::literals::repr;
use records::{Example, Origin, Sample};

use super::{
    executed_example::passes_only_data,
    text::{code_block, error_in_one_line},
};

pub use super::masking::masked;

const TEMPLATE: &str = include_str!("../../../prompts/episode.jinja");

/// Whether a model could write most of the inputs. It may pass values, but no lambdas or objects of the program.
pub fn is_callable(sample: &Sample) -> bool {
    let writable_inputs = sample.examples.iter().filter(|example| passes_only_data(example)).count();
    2 * writable_inputs > sample.examples.len()
}

/// Returns the indices of up to `count` examples that show how the function is called. At least one example is left
/// out, so that it can test the model's answer.
pub fn first_examples(sample: &Sample, count: usize) -> Vec<usize> {
    let examples = &sample.examples;
    let wanted = count.min(examples.len().saturating_sub(1));

    // Ordinary calls come first, because the model is meant to find the edge cases itself. Within each of the two
    // groups, the inputs that the automatic search has found come last.
    let mut candidates: Vec<usize> = (0..examples.len()).filter(|&index| passes_only_data(&examples[index])).collect();
    candidates.sort_by_key(|&index| {
        let is_from_search = examples[index].origin == Some(Origin::Search);
        (is_edge_case(&examples[index]), is_from_search)
    });

    let mut chosen: Vec<usize> = Vec::new();
    while chosen.len() < wanted && !candidates.is_empty() {
        let has_new_output =
            |&index: &usize| chosen.iter().all(|&other| examples[other].output != examples[index].output);
        // If all remaining outputs are repeats, the first candidate is taken anyway.
        let position = candidates.iter().position(has_new_output).unwrap_or(0);
        chosen.push(candidates.remove(position));
    }
    chosen
}

/// Whether the call raises an exception, returns `None`, or has an empty argument or result.
fn is_edge_case(example: &Example) -> bool {
    let is_empty = |value: &str| matches!(value, "''" | "[]" | "{}" | "()" | "0");
    let Some(output) = example.output.as_deref() else { return true };

    let mut arguments = example.input.split(", ").filter_map(|argument| argument.split_once('='));
    let has_empty_argument = arguments.any(|(_name, value)| is_empty(value));
    has_empty_argument || output == "None" || is_empty(output)
}

/// Writes the first message of an episode. It has the shown examples of the sample, and tells the model how many
/// `calls` of the function and how many `checks` of an answer it may use.
///
/// # Errors
/// The sample's code does not define its function.
pub fn prompt(sample: &Sample, calls: u32, checks: u32) -> anyhow::Result<String> {
    let name = &sample.function_name;
    let signature = signature(&sample.code, name).ok_or_else(|| anyhow::anyhow!("`code` does not define `{name}`"))?;

    let shown = sample.shown.iter().filter_map(|&index| sample.examples.get(index));
    let examples: Vec<String> = shown.map(|example| describe_call(name, example)).collect();
    let given = if sample.given.is_empty() { String::new() } else { code_block(&sample.given) };
    let inputs = sample.traits.generator.as_deref().and_then(inputs_sentence);

    let values = context! { name, signature => signature.text, given, examples, calls, checks, inputs };
    Ok(Environment::new().render_str(TEMPLATE, values)?)
}

fn describe_call(name: &str, example: &Example) -> String {
    let Example { input, output, error, .. } = example;
    match output {
        Some(output) => format!("{name}({input}) returns {}", repr::to_source(output)),
        None => format!("{name}({input}) raises {}", error_in_one_line(error.as_deref().unwrap_or_default())),
    }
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
