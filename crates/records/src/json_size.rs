//! Computes how long values are as JSON without writing them. Records must stay below the size that brokers accept.

use serde_json::{Map, Value};

/// Limit for a function, for a list of executions and for a rejection, each as JSON. With this, every message stays
/// below 16 MiB, the default limit of RabbitMQ 4.
pub const MAX_BYTES: usize = 4 << 20;

/// Length in bytes of a text as a JSON string without the quotes (RFC 8259, section 7).
pub fn text_bytes(text: &str) -> usize {
    let escaped_length = |byte: &u8| match byte {
        b'"' | b'\\' | b'\n' | b'\r' | b'\t' | 0x08 | 0x0c => 2,
        // Other control characters are written as `\u00XX`.
        0..0x20 => 6,
        _ => 1,
    };

    // The sum for 32 bytes is at most 32 * 6 and fits into a `u8`. That lets the compiler add many lengths in one
    // instruction.
    let chunk_length = |chunk: &[u8]| usize::from(chunk.iter().map(escaped_length).sum::<u8>());
    text.as_bytes().chunks(32).map(chunk_length).sum()
}

/// Approximate length in bytes of a value as JSON.
pub fn of_value(value: &Value) -> usize {
    match value {
        // A text has two quotes and a comma.
        Value::String(text) => text_bytes(text) + 3,
        // An array has two brackets.
        Value::Array(values) => values.iter().map(of_value).sum::<usize>() + 2,
        Value::Object(object) => of_table(object),
        // No number is longer than this.
        Value::Null | Value::Bool(_) | Value::Number(_) => 24,
    }
}

/// Approximate length in bytes of a JSON object.
pub fn of_table(object: &Map<String, Value>) -> usize {
    // Each entry has two quotes, a colon and a comma. The object has two braces.
    object.iter().map(|(name, value)| text_bytes(name) + of_value(value) + 4).sum::<usize>() + 2
}
