//! Answers in JSON: makes a schema of a function's parameters, and converts the answers to Python code.
//!
//! With a schema, even a small model cannot misspell a parameter or answer in prose. The crate `inputs` infers the
//! types of the parameters.

mod schema;
mod values;

use inputs::{Type, parameter_types};
use markup::fences::OpeningFence;
use records::{Function, WriteMethod, reason::Reason};
use serde_json::{Map, Value, json};

use self::{schema::type_schema, values::to_literal};

// The schema asks for a number of inputs between these two.
const MIN_INPUTS: usize = 3;
const MAX_INPUTS: usize = 10;

/// The names and types of a function's parameters.
#[derive(Clone, Debug)]
pub struct InputsSchema {
    parameters: Vec<(String, Type)>,
}

/// Inputs from an answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExtractedInputs {
    /// Python code that builds the list `examples`.
    pub source: String,
    /// How the inputs were written. `Salvaged` if the answer was cut short and only its complete part is used.
    pub method: WriteMethod,
}

impl InputsSchema {
    /// `None` if the function has no parameter that can be passed by name, or needs an argument that JSON cannot
    /// express.
    pub fn of_function(function: &Function) -> Option<Self> {
        let mut parameters = parameter_types(&function.program(), &function.name).ok()?;

        // An optional parameter that JSON cannot express is left to its default.
        parameters.retain(|parameter| !parameter.is_optional || type_schema(&parameter.kind).is_some());
        if parameters.is_empty() || parameters.iter().any(|parameter| type_schema(&parameter.kind).is_none()) {
            return None;
        }

        Some(Self { parameters: parameters.into_iter().map(|parameter| (parameter.name, parameter.kind)).collect() })
    }

    /// The JSON schema of an answer: `{"examples": [{"a": …}, …]}`.
    pub fn to_json(&self) -> Value {
        let properties = self.parameters.iter().filter_map(|(name, kind)| Some((name.clone(), type_schema(kind)?)));
        let names: Vec<&String> = self.parameters.iter().map(|(name, _)| name).collect();

        json!({
            "type": "object",
            "properties": {
                "examples": {
                    "type": "array",
                    "minItems": MIN_INPUTS,
                    "maxItems": MAX_INPUTS,
                    "items": {
                        "type": "object",
                        "properties": Value::Object(properties.collect()),
                        "required": names,
                        "additionalProperties": false,
                    },
                },
            },
            "required": ["examples"],
            "additionalProperties": false,
        })
    }

    /// Converts an answer to Python code. If the answer was cut short, the inputs before the cut are used.
    ///
    /// # Errors
    /// The reason for which the answer contains no inputs: [`Reason::UnparsableCompletion`] if it is no JSON.
    pub fn convert_answer(&self, answer: &str) -> Result<ExtractedInputs, Reason> {
        let text = without_fence(answer.trim());
        if text.is_empty() {
            return Err(Reason::EmptyCompletion);
        }

        let (inputs, method) = match serde_json::from_str::<Value>(text) {
            // Some models leave out the object around the list.
            Ok(answer) => (answer.get("examples").unwrap_or(&answer).clone(), WriteMethod::Structured),
            Err(_) => (complete_inputs(text).ok_or(Reason::UnparsableCompletion)?, WriteMethod::Salvaged),
        };

        let mut lines: Vec<String> = Vec::new();
        for input in inputs.as_array().into_iter().flatten().filter_map(Value::as_object) {
            if let Some(line) = self.python_entry(input)
                && !lines.contains(&line)
            {
                lines.push(line);
            }
        }

        if lines.is_empty() {
            return Err(Reason::NoExamples);
        }
        Ok(ExtractedInputs { source: python::examples_code(lines), method })
    }

    /// Writes one input as `dict(name=…)`. `None` if the input has no argument for any parameter.
    fn python_entry(&self, input: &Map<String, Value>) -> Option<String> {
        let mut call = records::Call::new();
        for (name, parameter_type) in &self.parameters {
            if let Some(value) = input.get(name) {
                call.push((name.clone(), to_literal(value, parameter_type).source()));
            }
        }
        if call.is_empty() { None } else { Some(python::dict_of(&call)) }
    }
}

/// The content of the code block, if the answer begins with one. The closing fence may follow the JSON on its line.
fn without_fence(text: &str) -> &str {
    let (first_line, content) = text.split_once('\n').unwrap_or((text, ""));
    if OpeningFence::of(first_line).is_none() {
        return text;
    }
    content.split_once("```").map_or(content, |(content, _)| content).trim()
}

/// Parses the inputs that precede the cut in a truncated answer. `None` if the text is not JSON or contains no list.
fn complete_inputs(text: &str) -> Option<Value> {
    if !text.starts_with(['{', '[']) {
        return None;
    }

    // The inputs are the values after the first bracket. They are read one by one.
    let mut rest = &text[text.find('[')? + 1..];
    let mut inputs = Vec::new();
    loop {
        rest = rest.trim_start_matches([',', ' ', '\n', '\r', '\t']);
        let mut values = serde_json::Deserializer::from_str(rest).into_iter::<Value>();
        match values.next() {
            // Inputs are objects. Anything else at the end is incomplete.
            Some(Ok(input)) if input.is_object() => {
                let end = values.byte_offset();
                inputs.push(input);
                rest = &rest[end..];
            }
            _ => return Some(inputs.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_may_stand_in_a_fence() {
        for text in ["[1]", "```\n[1]```", "```json \n[1]\n```\nDone.", "```json title=a\n[1]\n```", "```json\n[1]"] {
            assert_eq!(without_fence(text), "[1]", "{text}");
        }
    }
}
