//! Writes calls as Python code.

use std::fmt::Display;

use crate::literals::strings::quote;

/// Writes the code that builds the list `examples`. Each entry is an expression, such as one from [`dict_of`].
pub fn examples_code(entries: impl IntoIterator<Item = impl Display>) -> String {
    let lines: String = entries.into_iter().map(|entry| format!("    {entry},\n")).collect();
    format!("examples = [\n{lines}]\n")
}

/// Writes a [`records::Call`] as a dict: `{'a': 1, 'b': 'x'}`. An argument with the name `**` is unpacked into the
/// dict.
pub fn dict_of(call: &[(String, String)]) -> String {
    let item = |(name, source): &(String, String)| match name.as_str() {
        "**" => format!("**{source}"),
        _ => format!("{}: {source}", quote(name)),
    };
    format!("{{{}}}", call.iter().map(item).collect::<Vec<_>>().join(", "))
}

/// Writes a [`records::Call`] as it stands between parentheses: `a=1, b='x'`. An argument with the name `*` is the list
/// of the positional arguments, and is written without its name and its brackets.
pub fn keyword_arguments(call: &[(String, String)]) -> String {
    let capacity = call.iter().map(|(name, source)| name.len() + "=".len() + source.len() + ", ".len()).sum();
    let mut text = String::with_capacity(capacity);

    for (name, source) in call {
        if !text.is_empty() {
            text.push_str(", ");
        }

        if name == "*"
            && let Some(positional) = source.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'))
        {
            text.push_str(positional);
        } else {
            text.extend([name.as_str(), "=", source]);
        }
    }
    text
}
