//! Reads rows of published data sets, whose answers from a model are already paid for.

use python::{follow_up_examples_block, merged, normalize, with_module};
use records::{Function, GeneratedInputs, Generation, Rejection, WriteMethod, read_record, reason::Reason};
use serde::Deserialize;
use serde_json::{Map, Value};

/// A published row. Different tools wrote different columns, so any of them can be missing.
#[derive(Deserialize)]
struct Row {
    gen_answer_id: Option<Value>,
    id: Option<Value>,
    code: Option<String>,
    func_name: Option<String>,
    import_code: Option<Vec<String>>,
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
/// `example_str` or `completions`. What a row does not say is `unknown` or 0 in the record.
///
/// # Errors
/// A [`Rejection`] if the line is neither, or if its code or completions cannot be used.
pub fn read_inputs(source: &str, number: u64, line: &[u8]) -> Result<GeneratedInputs, Box<Rejection>> {
    let position = format!("{source}:{number}");
    let raw: Map<String, Value> = serde_json::from_slice(line).unwrap_or_default();
    let is_published = ["code", "completions", "example_str"].iter().any(|column| raw.contains_key(*column));
    if raw.contains_key("function") || !is_published {
        return read_record(source, number, line);
    }
    let reject = |reason, detail: &str| {
        Box::new(Rejection::new(position.clone(), reason, format!("{position}: {detail}"), &raw))
    };
    let row: Row = serde_json::from_value(Value::Object(raw.clone()))
        .map_err(|error| reject(Reason::Unreadable, &format!("not a published row: {error}")))?;
    let Some(code) = row.code.filter(|code| !code.trim().is_empty()) else {
        return Err(reject(Reason::Unreadable, "a published row with no `code`: the function is missing"));
    };
    let id = match row.gen_answer_id.or(row.id) {
        Some(Value::String(id)) if !id.is_empty() => id,
        Some(Value::Number(id)) => id.to_string(),
        _ => position.clone(),
    };
    let function = find_function(id, &code, row.func_name.as_deref(), row.import_code.unwrap_or_default())
        .map_err(|(reason, detail)| reject(reason, &detail))?;
    let completions = as_list(row.completions);
    if row.example_str.is_none() && !completions.iter().any(Value::is_string) {
        return Err(reject(Reason::Unreadable, "a published row with neither `example_str` nor `completions`"));
    }
    // Somebody has already extracted `example_str` from the completions, so it comes first.
    let extracted: Vec<Value> = row.example_str.into_iter().map(Value::from).collect();
    let (examples, completion, method) = merge_completions(&extracted)
        .or_else(|reason| merge_completions(&completions).map_err(|other| reason.max(other)))
        .map_err(|reason| Box::new(Rejection::of(&function, reason, format!("{position}: {}", reason.describe()))))?;
    let generation = Generation {
        model: row.model.unwrap_or_else(|| "unknown".into()),
        prompt: "published".into(),
        prompt_sha256: String::new(),
        temperature: row.temperature.unwrap_or_default(),
        top_p: 0.0,
        seed: None,
        prompt_tokens: 0,
        completion_tokens: as_list(row.num_gen_tokens).iter().filter_map(Value::as_u64).sum(),
        finish_reason: String::new(),
        completion,
        method: method.into(),
        ..Generation::default()
    };
    Ok(GeneratedInputs { function, examples, generation, repairs_left: 0, wants_review: false, declined: None })
}

fn as_list(value: Value) -> Vec<Value> {
    match value {
        Value::Array(values) => values,
        value => vec![value],
    }
}

/// Merges the inputs of all completions. Returns them as Python code, with the text of the completions that contain
/// inputs. If there is none, the error is that of the first completion.
fn merge_completions(completions: &[Value]) -> Result<(String, String, WriteMethod), Reason> {
    let mut all: Result<(String, String, WriteMethod), Reason> = Err(Reason::EmptyCompletion);
    for (nth, completion) in completions.iter().filter_map(Value::as_str).enumerate() {
        let block = follow_up_examples_block(completion);
        match (&mut all, block) {
            (Ok((examples, text, method)), Ok(block)) => {
                if let Some(merged) = merged(examples, &block.source) {
                    *examples = merged;
                    *text = format!("{text}\n{completion}");
                    *method = if block.salvaged { WriteMethod::Salvaged } else { *method };
                }
            }
            (Err(_), Ok(block)) => {
                let method = if block.salvaged { WriteMethod::Salvaged } else { WriteMethod::Plain };
                all = Ok((block.source, completion.to_owned(), method));
            }
            (Err(first), Err(reason)) if nth == 0 => *first = reason,
            (_, Err(_)) => {}
        }
    }
    all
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
        with_module(&code, |module| module.definitions()).map_err(|error| (Reason::SyntaxError, error.to_string()))?;
    let mut definitions = definitions.into_iter().rev();
    let Some(definition) = definitions.find(|definition| name.is_none_or(|name| definition.name == name)) else {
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
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        calls: Vec::new(),
        meta: Map::new(),
    })
}
