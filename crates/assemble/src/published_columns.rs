//! The columns that the published files have beside `id`, `prompt` and `output`.

use python::{entries, examples_block, literals::strings::json_ascii, without_reasoning};
use records::WriteMethod;
use serde_json::{Map, Value, json};

use super::{candidate::Candidate, examples::ExecutedExample, settings::AssembleSettings};

/// The columns that `--keep-raw` and `--for-eval` ask for.
pub(crate) fn published_columns(
    settings: &AssembleSettings,
    candidate: &Candidate,
    shown: &[usize],
) -> Map<String, Value> {
    let Candidate { executed, program, examples, .. } = candidate;
    let mut columns = Vec::new();
    if settings.keep_raw || settings.for_eval {
        columns.extend([
            ("code", json!(executed.function.code)),
            ("func_name", json!(program.function_name)),
            ("example_str", json!(examples_source(candidate))),
            ("exec_status", json!(true)),
            ("example_inputs", examples.iter().map(|example| json_ascii(example.input)).collect()),
            ("example_outputs", examples.iter().map(outcome).collect()),
        ]);
    }
    if settings.for_eval {
        columns.extend([
            ("parsed_inputs", examples.iter().map(|example| json!(example.arguments)).collect()),
            ("exec_code", json!(program.source)),
            ("choosed_example_idx", json!(shown)), // spelt as published
        ]);
    }
    columns.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// The code that builds the inputs. It is the model's own, unless inputs were added or dropped: the list has to match
/// `example_outputs`.
fn examples_source(Candidate { executed, examples, .. }: &Candidate) -> String {
    if executed.generation.method == WriteMethod::Plain.into()
        && examples.len() == executed.executions.len()
        && let Ok(block) = examples_block(&without_reasoning(&executed.generation.completion))
        && entries(&block.source).is_none_or(|entries| entries.len() == examples.len())
    {
        return block.source;
    }
    python::examples_code(examples.iter().map(|example| match example.is_positional() {
        true => python::dict_of(example.arguments),
        false => format!("dict({})", example.keyword_arguments()),
    }))
}

/// What an example returned or raised, as the published script prints it.
fn outcome(example: &ExecutedExample) -> Value {
    match example.result {
        Ok(repr) => json!({ "return": json_ascii(repr) }),
        Err(raised) => {
            let text = json_ascii(&format!("<class '{}'>: {}", raised.class, raised.message));
            json!({ "error": format!("<|EXCEPTION|> {text}") })
        }
    }
}
