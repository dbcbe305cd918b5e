//! Reads the notation of the published Case2Code dataset.

use python::literals::strings;
use records::RaisedError;

/// Returns the `repr` that `json.dumps(repr(value))` contains.
pub fn unpack(text: &str) -> Result<String, String> {
    serde_json::from_str(text).map_err(|error| format!("not a JSON string ({error}): {text}"))
}

/// Reads a published exception: `<|EXCEPTION|> "<class 'ValueError'>: message"`. The published files do not say whether
/// the function raised it itself, so `explicit` is false.
pub fn raised(text: &str) -> Result<RaisedError, String> {
    let invalid = || format!("not an exception as published: {text}");
    let quoted = text.strip_prefix("<|EXCEPTION|>").unwrap_or(text).trim();
    let unquoted = unpack(quoted).unwrap_or_else(|_| quoted.to_owned());

    // The name of the class is written as a Python string.
    let class_and_message = unquoted.strip_prefix("<class ").ok_or_else(invalid)?;
    let class_end = strings::length(class_and_message).ok_or_else(invalid)?;
    let class = strings::value(&class_and_message[..class_end]).ok_or_else(invalid)?;

    let after_class = class_and_message[class_end..].strip_prefix('>').ok_or_else(invalid)?;
    let message = after_class.strip_prefix(": ").or_else(|| after_class.strip_prefix(':')).unwrap_or(after_class);
    Ok(RaisedError { class, message: message.to_owned(), explicit: false })
}
