//! Reads rows of published data sets that already contain a model's answers, so that no model has to be asked. A
//! *completion* is one such answer. It holds example inputs for the row's function.

use markup::normalize;
use python::with_module;
use records::{Function, GeneratedInputs, Generation, Rejection, WriteMethod, read_record, reason::Reason};
use replies::{follow_up_examples_block, merged};
use serde::Deserialize;
use serde_json::{Map, Value};

/// A published row. Different tools wrote different columns, so any of them can be missing.
#[derive(Deserialize)]
struct PublishedRow {
    gen_answer_id: Option<Value>,
    id: Option<Value>,
    code: Option<String>,
    func_name: Option<String>,
    import_code: Option<Vec<String>>,
    /// The inputs that somebody has already extracted from the completions.
    example_str: Option<String>,
    /// One completion, or a list of completions from several rounds or attempts.
    #[serde(default)]
    completions: Value,
    /// One number, or one for each completion.
    #[serde(default)]
    num_gen_tokens: Value,
    model: Option<String>,
    temperature: Option<f64>,
}

/// Reads line `number` of `source`: one of our own records, or a published row with `code`, `func_name`, and
/// `example_str` or `completions`. Missing columns become `unknown` or 0 in the record.
///
/// # Errors
/// A [`Rejection`] if the line is neither, or if its code or completions cannot be used.
pub fn read_inputs(source: &str, number: u64, line: &[u8]) -> Result<GeneratedInputs, Box<Rejection>> {
    let position = format!("{source}:{number}");
    let columns: Map<String, Value> = serde_json::from_slice(line).unwrap_or_default();

    let has_published_column = ["code", "completions", "example_str"].iter().any(|name| columns.contains_key(*name));
    if columns.contains_key("function") || !has_published_column {
        return read_record(source, number, line);
    }
    read_published_row(&columns, &position)
}

/// Converts a published row. `position` says where it stands, as `source:number`.
fn read_published_row(columns: &Map<String, Value>, position: &str) -> Result<GeneratedInputs, Box<Rejection>> {
    let reject =
        |reason, detail: &str| Box::new(Rejection::new(position, reason, format!("{position}: {detail}"), columns));

    let row: PublishedRow = serde_json::from_value(Value::Object(columns.clone()))
        .map_err(|error| reject(Reason::Unreadable, &format!("not a published row: {error}")))?;
    let Some(code) = row.code.filter(|code| !code.trim().is_empty()) else {
        return Err(reject(Reason::Unreadable, "a published row with no `code`: the function is missing"));
    };
    let id = id_as_text(row.gen_answer_id.or(row.id)).unwrap_or_else(|| position.to_owned());
    let function = find_function(id, &code, row.func_name.as_deref(), row.import_code.unwrap_or_default())
        .map_err(|(reason, detail)| reject(reason, &detail))?;

    let completions = as_list(row.completions);
    if row.example_str.is_none() && !completions.iter().any(Value::is_string) {
        return Err(reject(Reason::Unreadable, "a published row with neither `example_str` nor `completions`"));
    }
    let inputs = find_inputs(row.example_str.as_deref(), &completions)
        .map_err(|reason| Box::new(Rejection::of(&function, reason, format!("{position}: {}", reason.describe()))))?;

    let generation = Generation {
        model: row.model.unwrap_or_else(|| "unknown".into()),
        prompt: "published".into(),
        temperature: row.temperature.unwrap_or_default(),
        completion_tokens: as_list(row.num_gen_tokens).iter().filter_map(Value::as_u64).sum(),
        completion: inputs.completion,
        method: inputs.method.into(),
        ..Generation::default()
    };
    let examples = inputs.examples;
    Ok(GeneratedInputs { function, examples, generation, repairs_left: 0, wants_review: false })
}

fn id_as_text(id: Option<Value>) -> Option<String> {
    match id? {
        Value::String(text) if !text.is_empty() => Some(text),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

fn as_list(value: Value) -> Vec<Value> {
    match value {
        Value::Array(values) => values,
        value => vec![value],
    }
}

/// The inputs of one or more completions.
struct MergedInputs {
    /// Python code that builds the list `examples`.
    examples: String,
    /// The texts of the completions that have given inputs.
    completion: String,
    method: WriteMethod,
}

/// Takes the inputs from `example_str` if possible, and otherwise from the completions.
fn find_inputs(example_str: Option<&str>, completions: &[Value]) -> Result<MergedInputs, Reason> {
    let first_reason = match merge_completions(example_str) {
        Ok(inputs) => return Ok(inputs),
        Err(reason) => reason,
    };

    // If both fail, `max` picks the reason of the text that came closer to being usable, as `Reason` is ordered that
    // way.
    let texts = completions.iter().filter_map(Value::as_str);
    merge_completions(texts).map_err(|second_reason| first_reason.max(second_reason))
}

/// Merges the inputs of all completions. If none has inputs, the error is that of the first completion.
fn merge_completions<'a>(completions: impl IntoIterator<Item = &'a str>) -> Result<MergedInputs, Reason> {
    let mut so_far: Option<MergedInputs> = None;
    let mut first_error = None;

    for completion in completions {
        let block = match follow_up_examples_block(completion) {
            Ok(block) => block,
            Err(reason) => {
                first_error.get_or_insert(reason);
                continue;
            }
        };

        let Some(inputs) = &mut so_far else {
            let method = if block.salvaged { WriteMethod::Salvaged } else { WriteMethod::Plain };
            so_far = Some(MergedInputs { examples: block.source, completion: completion.to_owned(), method });
            continue;
        };
        if let Some(all_examples) = merged(&inputs.examples, &block.source) {
            inputs.examples = all_examples;
            inputs.completion = format!("{}\n{completion}", inputs.completion);
            if block.salvaged {
                inputs.method = WriteMethod::Salvaged;
            }
        }
    }

    so_far.ok_or(first_error.unwrap_or(Reason::EmptyCompletion))
}

/// Finds the function `name` in `code`, or the last function if there is no name. All other code becomes its context.
fn find_function(
    id: String,
    code: &str,
    name: Option<&str>,
    imports: Vec<String>,
) -> Result<Function, (Reason, String)> {
    let code = normalize(code);
    let definitions =
        with_module(&code, extraction::definitions).map_err(|error| (Reason::SyntaxError, error.to_string()))?;

    let last_match = definitions.into_iter().rfind(|definition| name.is_none_or(|name| definition.name == name));
    let Some(definition) = last_match else {
        let name = name.map(|name| format!(" `{name}`")).unwrap_or_default();
        return Err((Reason::NoFunction, format!("`code` defines no top-level function{name}")));
    };

    // If the same text occurs several times, the last one counts, as in Python.
    let (before, after) = code.rsplit_once(definition.code.trim_end()).unwrap_or_default();
    let parts = imports.iter().map(|line| line.trim_end()).chain([before.trim(), after.trim()]);
    let context: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();

    Ok(Function {
        id,
        name: definition.name,
        parameters: definition.parameters,
        code: definition.code,
        context: context.join("\n"),
        ..Function::default()
    })
}
