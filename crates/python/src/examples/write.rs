//! Writes calls as Python code.

use std::fmt::Display;

use crate::literals::strings::quote;

/// The code that builds the list `examples`. Each entry is an expression, such as one from [`dict_of`].
pub fn examples_code(entries: impl IntoIterator<Item = impl Display>) -> String {
    let lines: String = entries.into_iter().map(|entry| format!("    {entry},\n")).collect();
    format!("examples = [\n{lines}]\n")
}

/// A [`records::Call`] as a dict: `{'a': 1, 'b': 'x'}`.
pub fn dict_of(call: &[(String, String)]) -> String {
    let item = |(name, source): &(String, String)| match name.as_str() {
        "**" => format!("**{source}"),
        _ => format!("{}: {source}", quote(name)),
    };
    format!("{{{}}}", call.iter().map(item).collect::<Vec<_>>().join(", "))
}

/// A [`records::Call`] as it stands between parentheses: `a=1, b='x'`.
pub fn keyword_arguments(call: &[(String, String)]) -> String {
    let mut text = String::with_capacity(call.iter().map(|(name, source)| name.len() + source.len() + 3).sum());
    for (name, source) in call {
        let separator = if text.is_empty() { "" } else { ", " };
        match source.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).filter(|_| name == "*") {
            Some(positional) => text.extend([separator, positional]),
            None => text.extend([separator, name, "=", source]),
        }
    }
    text
}
