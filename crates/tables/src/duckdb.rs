//! Reads a list or a struct as DuckDB writes it into CSV: `[{'input': 'x=1', 'output': 2, 'error': NULL}]`.
//!
//! Each `read_…` function takes its part from the start of `rest`, and moves `rest` behind it.

use serde_json::Value;

const MAX_DEPTH: usize = 32;

/// Returns `None` unless the whole text is one list or struct. In this format, nothing tells a number from a text. So
/// every plain value but `NULL` becomes a text.
pub(crate) fn value_of(text: &str) -> Option<Value> {
    let mut rest = text.trim();
    if !rest.starts_with(['[', '{']) {
        return None;
    }

    let value = read_value(&mut rest, 0)?;
    rest.is_empty().then_some(value)
}

fn read_value(rest: &mut &str, depth: usize) -> Option<Value> {
    if depth >= MAX_DEPTH {
        return None;
    }

    *rest = rest.trim_start_matches(' ');
    match rest.chars().next()? {
        '[' => read_items(rest, ']', |rest| read_value(rest, depth + 1)).map(Value::Array),
        '{' => {
            let fields = read_items(rest, '}', |rest| read_field(rest, depth + 1))?;
            Some(Value::Object(fields.into_iter().collect()))
        }
        '\'' => read_quoted(rest).map(Value::String),
        _ => read_unquoted(rest),
    }
}

/// Reads the items between two brackets. `rest` must begin with the opening one.
fn read_items<T>(rest: &mut &str, closing: char, mut read_item: impl FnMut(&mut &str) -> Option<T>) -> Option<Vec<T>> {
    *rest = &rest[1..];

    let mut items = Vec::new();
    while !rest.starts_with(closing) {
        if !items.is_empty() {
            *rest = rest.strip_prefix(", ")?;
        }
        items.push(read_item(rest)?);
    }

    *rest = &rest[1..];
    Some(items)
}

/// Reads `'name': value`.
fn read_field(rest: &mut &str, depth: usize) -> Option<(String, Value)> {
    let name = read_quoted(rest)?;
    *rest = rest.strip_prefix(':')?;
    Some((name, read_value(rest, depth)?))
}

fn read_quoted(rest: &mut &str) -> Option<String> {
    let mut chars = rest.strip_prefix('\'')?.chars();
    let mut text = String::new();

    loop {
        match chars.next()? {
            '\'' => break,
            '\\' => text.push(chars.next()?),
            other => text.push(other),
        }
    }

    *rest = chars.as_str();
    Some(text)
}

fn read_unquoted(rest: &mut &str) -> Option<Value> {
    let (word, after) = rest.split_at(rest.find([',', ']', '}'])?);
    *rest = after;
    Some(if word == "NULL" { Value::Null } else { word.into() })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::value_of;

    #[test]
    fn only_some_texts_have_quotes() {
        let text =
            "[{'input': 'x=\\'a\\\\n\\'', 'output': None, 'error': NULL}, {'input': two words, 'output': [1, 2]}]";
        let first = json!({ "input": "x='a\\n'", "output": "None", "error": null });
        assert_eq!(value_of(text), Some(json!([first, { "input": "two words", "output": ["1", "2"] }])));
        assert_eq!([value_of("[a"), value_of("[a] b"), value_of("{a: 1}")], [None, None, None]);
    }
}
