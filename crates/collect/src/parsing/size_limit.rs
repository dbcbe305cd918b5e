//! Limits the size of items, so that every queue can carry them ([`json_size::MAX_BYTES`]).

use records::{Function, Rejection, json_size, reason::Reason};
use serde_json::{Value, json};

/// The maximum nesting depth of a value. Each stage puts values a level deeper, and JSON parsers stop at 127.
pub(crate) const MAX_DEPTH: usize = 64;

/// The rejection of an item that is too large keeps this many bytes of its code.
const KEPT_BYTES: usize = 200;

/// Rejects a function that is too large for a queue.
pub(crate) fn reject_if_too_large(function: Function) -> Result<Function, Box<Rejection>> {
    let bytes = size_bytes(&function);
    if bytes <= json_size::MAX_BYTES {
        return Ok(function);
    }

    let detail = format!("`{}`: longer than {} bytes with its context", function.name, json_size::MAX_BYTES);
    let record = shortened(&function.code, bytes);
    Err(Box::new(Rejection::new(function.id, Reason::TooLarge, detail, &record)))
}

/// Shortens the record of a rejection if it is too large, and turns it into text if it is nested too deeply.
pub(crate) fn shortened_rejection(mut rejection: Box<Rejection>) -> Box<Rejection> {
    let bytes = json_size::of_value(&rejection.record);
    if bytes > json_size::MAX_BYTES {
        let code = ["code", "content"].into_iter().find_map(|name| rejection.record[name].as_str());
        let text = code.or(rejection.record.as_str()).unwrap_or_default();
        rejection.record = shortened(text, bytes);
    } else if depth(&rejection.record) > MAX_DEPTH {
        rejection.record = Value::String(rejection.record.to_string());
    }
    rejection
}

/// How many levels of lists and objects a value has.
pub(crate) fn depth(value: &Value) -> usize {
    match value {
        Value::Array(values) => 1 + values.iter().map(depth).max().unwrap_or(0),
        Value::Object(fields) => 1 + fields.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}

/// Returns the approximate size of a function as JSON.
fn size_bytes(function: &Function) -> usize {
    // All fields are named, so that the compiler points here when one is added.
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
        has_long_context: _,
    } = function;

    let arguments = calls.iter().flat_map(|call| &call.arguments).flat_map(|(name, source)| [name, source]);
    let results = calls.iter().flat_map(|call| &call.expected);
    let texts = [id, name, code, context].into_iter().chain(parameters).chain(arguments).chain(results);
    texts.map(|text| json_size::text_bytes(text)).sum::<usize>() + json_size::of_table(meta)
}

/// Returns what replaces a record that is too large: its size, and the start of its text.
fn shortened(text: &str, bytes: usize) -> Value {
    let end = text.floor_char_boundary(KEPT_BYTES);
    json!({"bytes": bytes, "start": text[..end]})
}
