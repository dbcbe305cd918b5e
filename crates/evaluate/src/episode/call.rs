//! What a model may pass to the hidden function, and what it may read of the result.

use python::{dict_of, examples_code, literals::Literal};
use records::{Call, Outcome, RaisedError, SingleRun};
use replies::Arguments;
use reward::expected::WRONG_SIGNATURE;
use serde_json::Value;

const MAX_INPUT_BYTES: usize = 16 << 10;
/// A longer result is cut, because it would fill the model's context.
pub(super) const MAX_OUTPUT_CHARS: usize = 2_000;

/// Restores the builtin names before the arguments are built. The program may have given these names to its own data and
/// helpers, which arguments must not reach.
///
/// The import has a second purpose. `visible_result` searches the input that the sandbox reports for the names in
/// [`REFLECTION`]. The sandbox does not report an input whose code consists only of literals. Code that begins with
/// this import never consists only of literals, so the input is always reported.
const BUILTINS: &str =
    "from builtins import set, frozenset, dict, list, tuple, range, bytes, bytearray, float, complex, Ellipsis\n";
/// If a string argument contains one of these attribute names, the function could reveal its own code by passing the
/// string to `str.format` or `getattr`.
const REFLECTION: [&str; 7] =
    ["__globals__", "__code__", "__builtins__", "__subclasses__", "gi_frame", "gi_code", "tb_frame"];

/// What is needed to read the arguments of a call.
pub(super) struct Signature {
    pub name: String,
    pub parameters: Vec<String>,
    /// The number of parameters without a default.
    pub required: usize,
}

impl Signature {
    /// Writes a JSON value as Python arguments. Parsers of tool calls make such values from a model's text.
    fn arguments_in(&self, value: &Value) -> String {
        match value {
            Value::Object(named) if self.is_object_of_parameters(value) => {
                named.iter().map(|(name, value)| format!("{name}={}", source_of(value))).collect::<Vec<_>>().join(", ")
            }
            // If the function needs several arguments, a list holds them. Otherwise the list is itself the argument.
            Value::Array(values) if self.required > 1 => values.iter().map(source_of).collect::<Vec<_>>().join(", "),
            value => source_of(value),
        }
    }

    /// Whether the value is an object with at least one key, and all its keys are parameters.
    fn is_object_of_parameters(&self, value: &Value) -> bool {
        value
            .as_object()
            .is_some_and(|named| !named.is_empty() && named.keys().all(|key| self.parameters.contains(key)))
    }

    /// Turns a model's text into Python arguments. Models often add a fence, write the whole call, or use JSON.
    fn arguments_in_text(&self, text: &str) -> String {
        let text = text.trim().trim_start_matches("```python").trim_start_matches("```json").trim_matches('`').trim();
        let inside_call = text.strip_prefix(&self.name).and_then(|rest| rest.strip_prefix('(')?.strip_suffix(')'));
        let text = inside_call.unwrap_or(text);

        // A number of more than 18 digits may not fit into 64 bits, so reading the text as JSON could round it.
        let has_long_number = text.split(|c: char| !c.is_ascii_digit()).any(|digits| digits.len() > 18);
        // `imports` is `Some` only if the arguments are plain data in Python's syntax.
        let is_python = || Arguments::parse(text).is_some_and(|arguments| arguments.imports.is_some());
        match serde_json::from_str::<Vec<Value>>(&format!("[{text}]")).as_deref() {
            // Python unpacks the object itself, so that the long number stays exact.
            Ok([named]) if self.is_object_of_parameters(named) && has_long_number => format!("**{text}"),
            Ok([named]) if self.is_object_of_parameters(named) => self.arguments_in(named),
            Ok(values) if !has_long_number && !is_python() => {
                values.iter().map(source_of).collect::<Vec<_>>().join(", ")
            }
            _ => text.to_owned(),
        }
    }

    /// The same call with a name for each argument, if all are literals.
    fn with_names(&self, call: &Call) -> Option<Call> {
        let mut named = Vec::new();
        for (name, source) in call {
            match (name.as_str(), Literal::parse(source)?) {
                // The name `*` stands for the list of all positional arguments.
                ("*", Literal::List(values)) if values.len() <= self.parameters.len() => {
                    named.extend(self.parameters.iter().cloned().zip(values.iter().map(Literal::source)));
                }
                ("*" | "**", _) => return None,
                (_, value) => named.push((name.clone(), value.source())),
            }
        }
        Some(named)
    }
}

/// Writes a JSON value as a Python literal.
fn source_of(value: &Value) -> String {
    let joined = |parts: Vec<String>| parts.join(", ");
    match value {
        Value::Null => "None".into(),
        Value::Bool(value) => Literal::Bool(*value).source(),
        Value::Number(number) => number.to_string(),
        Value::String(text) => Literal::Str(text.clone()).source(),
        Value::Array(values) => format!("[{}]", joined(values.iter().map(source_of).collect())),
        Value::Object(entries) => {
            let entry = |(key, value): (&String, &Value)| {
                format!("{}: {}", Literal::Str(key.clone()).source(), source_of(value))
            };
            format!("{{{}}}", joined(entries.iter().map(entry).collect()))
        }
    }
}

/// Reads the message that a model has given to the tool `call`. The error is a text for the model.
///
/// Returns the code that builds the list `examples` with this one input, and the named arguments if all are literals.
pub(super) fn inputs_of(message: &Value, signature: &Signature) -> Result<(String, Option<Call>), String> {
    let input = match message.get("input") {
        Some(Value::String(text)) if text.len() <= MAX_INPUT_BYTES => signature.arguments_in_text(text),
        Some(value) => signature.arguments_in(value),
        None if signature.is_object_of_parameters(message) => signature.arguments_in(message),
        None => return Err("`input` must hold the arguments, such as \"7, 'a b'\"".into()),
    };
    if input.len() > MAX_INPUT_BYTES {
        return Err(format!("the input is longer than {MAX_INPUT_BYTES} bytes"));
    }

    let Arguments { call, imports, .. } =
        Arguments::parse(&input).ok_or("the input must hold the arguments of one call, such as \"7, 'a b'\"")?;
    let imports =
        imports.ok_or("the arguments must be values, without variables, objects, lambdas or comprehensions")?;
    Ok((format!("{BUILTINS}{imports}{}", examples_code([dict_of(&call)])), signature.with_names(&call)))
}

/// What the model may know about a call: the result, or an error.
pub(super) fn visible_result(run: SingleRun) -> Result<String, String> {
    let Some(call) = run.calls.into_iter().next() else {
        return Err("the arguments cannot be evaluated".into());
    };
    let input = call.input.to_lowercase();
    if let Some(name) = REFLECTION.iter().find(|name| input.contains(*name)) {
        return Err(format!("the arguments must not contain `{name}`"));
    }

    match call.outcome {
        Outcome::Return(repr) => Ok(repr),
        Outcome::Error(error) if error.explicit => Err(error.text()),
        Outcome::Error(error) if error.message.starts_with(WRONG_SIGNATURE) => Err(error.message),
        // Only the class is shown, because Python's own messages name the function's variables, attributes and helpers.
        Outcome::Error(error) => {
            let class = RaisedError { message: String::new(), ..error }.text();
            Err(format!("the function crashes with {class}"))
        }
        Outcome::Limit(limit) => Err(format!("the call hit the {limit:?} limit").to_lowercase()),
    }
}

/// Cuts a long result.
pub(super) fn shortened(text: String) -> String {
    match text.char_indices().nth(MAX_OUTPUT_CHARS) {
        Some((end, _)) => format!("{}… ({} characters in all)", &text[..end], text.chars().count()),
        None => text,
    }
}
