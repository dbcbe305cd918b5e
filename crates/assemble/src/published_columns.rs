//! Writes the columns that the published Case2Code files have besides `id`, `prompt` and `output`.

use markup::without_reasoning;
use python::{entries, literals::strings::json_ascii};
use records::WriteMethod;
use replies::examples_block;
use serde_json::{Map, Value, json};

use super::{candidate::SampleCandidate, executed_example::ExecutedExample, settings::AssembleSettings};

/// Returns the columns that `--keep-raw` and `--for-eval` ask for. `shown` has the indices of the shown examples.
pub(crate) fn published_columns(
    settings: &AssembleSettings,
    candidate: &SampleCandidate,
    shown: &[usize],
) -> Map<String, Value> {
    let SampleCandidate { executed, program, examples, .. } = candidate;
    let mut columns = Vec::new();

    if settings.keep_raw || settings.for_eval {
        columns.extend([
            ("code", json!(executed.function.code)),
            ("func_name", json!(program.function_name)),
            ("example_str", json!(examples_source(candidate))),
            ("exec_status", json!(true)),
            ("example_inputs", examples.iter().map(|example| json_ascii(example.input)).collect()),
            ("example_outputs", examples.iter().map(published_outcome).collect()),
        ]);
    }
    if settings.for_eval {
        columns.extend([
            ("parsed_inputs", examples.iter().map(|example| json!(example.arguments)).collect()),
            ("exec_code", json!(program.source)),
            // The published files spell this name so.
            ("choosed_example_idx", json!(shown)),
        ]);
    }

    columns.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// Returns Python code that builds the list of inputs, with one entry for each entry of `example_outputs`.
fn examples_source(candidate: &SampleCandidate) -> String {
    if let Some(source) = source_written_by_model(candidate) {
        return source;
    }

    python::examples_code(candidate.examples.iter().map(|example| {
        if example.is_positional() {
            python::dict_of(example.arguments)
        } else {
            format!("dict({})", example.keyword_arguments())
        }
    }))
}

/// Returns the code with which the model built the inputs, unless inputs were added or dropped afterwards.
fn source_written_by_model(candidate: &SampleCandidate) -> Option<String> {
    let SampleCandidate { executed, examples, .. } = candidate;
    if executed.generation.method != WriteMethod::Plain.into() || examples.len() != executed.executions.len() {
        return None;
    }

    let block = examples_block(&without_reasoning(&executed.generation.completion)).ok()?;
    let has_other_length = entries(&block.source).is_some_and(|entries| entries.len() != examples.len());
    if has_other_length { None } else { Some(block.source) }
}

/// Returns what an example returned or raised, as the published script prints it.
fn published_outcome(example: &ExecutedExample) -> Value {
    match example.result {
        Ok(repr) => json!({ "return": json_ascii(repr) }),
        Err(raised) => {
            let text = json_ascii(&format!("<class '{}'>: {}", raised.class, raised.message));
            json!({ "error": format!("<|EXCEPTION|> {text}") })
        }
    }
}
