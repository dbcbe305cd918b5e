//! Writes a sample in the form that the published test set has.

use python::literals::strings::json_ascii;
use records::{Example, Sample};
use serde_json::{Value, json};

/// Writes a sample as a row of the published test set.
pub(crate) fn published_row(sample: &Sample) -> Value {
    let block = python::examples_code(sample.examples.iter().map(|example| format!("dict({})", example.input)));
    let block = block.trim_end();
    let entries = python::entries(block).unwrap_or_default();
    let as_dict = |entry: &Option<records::Call>| json_ascii(&python::dict_of(entry.as_deref().unwrap_or_default()));

    let mut row = json!({
        "id": sample.id,
        "prompt": sample.prompt,
        "func_name": sample.function_name,
        "example_str": block,
        "example_inputs": entries.iter().map(as_dict).collect::<Vec<_>>(),
        "parsed_inputs": entries,
        "example_outputs": sample.examples.iter().map(|example| published_output(example, &sample.code)).collect::<Vec<_>>(),
        "choosed_example_idx": sample.shown, // spelt as published
        "code": sample.code,
        "exec_code": sample.code,
        "exec_status": true,
        "output": format!("The function is:\n\n```python\n{}\n```", sample.code),
    });

    if !sample.given.is_empty() {
        row["given"] = json!(sample.given);
    }
    if !sample.traits.behaviour.is_empty() {
        row["behaviour"] = json!(sample.traits.behaviour);
    }
    if let Some(family) = &sample.traits.family {
        row["family"] = json!(family);
    }
    if let Some(original) = &sample.traits.original_code {
        row["original_code"] = json!(original);
    }
    row
}

/// What an example returned or raised, as the published script prints it.
fn published_output(example: &Example, code: &str) -> Value {
    if let Some(repr) = &example.output {
        return json!({ "return": json_ascii(repr) });
    }
    let error = example.error.as_deref().unwrap_or_default();
    let (class, message) = error.split_once(": ").unwrap_or((error, ""));
    // The published script contains the program, so the program's own classes belong to `__main__` there.
    let class = if defines_class(code, class) { format!("__main__.{class}") } else { class.to_owned() };
    json!({ "error": format!("<|EXCEPTION|> {}", json_ascii(&format!("<class '{class}'>: {message}"))) })
}

fn defines_class(code: &str, name: &str) -> bool {
    let mut definitions = code.lines().filter_map(|line| line.trim_start().strip_prefix("class "));
    definitions.any(|definition| definition.split(['(', ':']).next().is_some_and(|defined| defined.trim() == name))
}
