//! Limits the size of items, so that every queue can carry them ([`json_size::MAX_BYTES`]).

use records::{Function, Rejection, json_size, reason::Reason};
use serde_json::{Value, json};

/// Nesting depth of values. Each stage puts them a level deeper, and JSON parsers stop at 127.
pub(super) const MAX_DEPTH: usize = 64;

/// Bytes that are kept of a record that is too long.
const KEPT_BYTES: usize = 200;

/// Rejects a function that is too long.
pub(super) fn limited(function: Function) -> Result<Function, Box<Rejection>> {
    if size_bytes(&function) <= json_size::MAX_BYTES {
        return Ok(function);
    }
    let detail = format!("`{}`: longer than {} bytes with its context", function.name, json_size::MAX_BYTES);
    let record = shortened(&function.code, size_bytes(&function));
    Err(Box::new(Rejection::new(function.id, Reason::TooLarge, detail, &record)))
}

/// Shortens a rejection that is too long or too deep.
pub(super) fn shortened_rejection(mut rejection: Box<Rejection>) -> Box<Rejection> {
    let bytes = json_size::of_value(&rejection.record);
    if bytes > json_size::MAX_BYTES {
        let text = ["code", "content"].into_iter().find_map(|name| rejection.record[name].as_str());
        rejection.record = shortened(text.or(rejection.record.as_str()).unwrap_or_default(), bytes);
    } else if depth(&rejection.record) > MAX_DEPTH {
        rejection.record = Value::String(rejection.record.to_string());
    }
    rejection
}

/// How many levels of lists and objects a value has.
pub(super) fn depth(value: &Value) -> usize {
    match value {
        Value::Array(values) => 1 + values.iter().map(depth).max().unwrap_or(0),
        Value::Object(table) => 1 + table.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}

/// Approximate size as JSON.
fn size_bytes(function: &Function) -> usize {
    let Function {
        id,
        name,
        parameters,
        code,
        context,
        meta,
        calls,
        validation: _,
        lineage: _,
        extraction: _,
        is_mendable: _,
    } = function;
    let arguments = calls.iter().flat_map(|call| &call.arguments).flat_map(|(name, source)| [name, source]);
    let results = calls.iter().flat_map(|call| &call.expected);
    let texts = [id, name, code, context].into_iter().chain(parameters).chain(arguments).chain(results);
    texts.map(|text| json_size::text_bytes(text)).sum::<usize>() + json_size::of_table(meta)
}

/// The size and the start of a record.
fn shortened(text: &str, bytes: usize) -> Value {
    let end = text.floor_char_boundary(KEPT_BYTES);
    json!({"bytes": bytes, "start": text[..end]})
}
