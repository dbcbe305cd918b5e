//! Reads a list or an object that a cell has as text.

use serde_json::Value;

use crate::duckdb;

/// Reads a list or an object that was saved as text: as JSON, or as Python prints it.
pub fn nested_value(text: &str) -> Option<Value> {
    let text = text.trim();
    if !text.starts_with(['[', '{']) {
        return None;
    }

    serde_json::from_str(text).ok().or_else(|| python::literals::parse_as_json(&with_commas(text)))
}

/// Like [`nested_value`], but it also reads what DuckDB writes. Use this only for a column that can hold nothing else,
/// because in DuckDB's format nearly any text in brackets is a list.
pub fn list_or_object(text: &str) -> Option<Value> {
    nested_value(text).or_else(|| duckdb::value_of(text))
}

/// Adds the commas that numpy leaves out when it prints an array. Without them, Python would read `['a' 'b']` as
/// `['ab']`.
fn with_commas(text: &str) -> String {
    let mut result = String::new();
    let mut letters = text.chars();
    let mut is_after_item = false;

    while let Some(letter) = letters.next() {
        if letter.is_whitespace() {
            result.push(letter);
            continue;
        }

        let may_begin_item = !",:]})".contains(letter);
        if is_after_item && may_begin_item && result.ends_with(char::is_whitespace) {
            result.push(',');
        }
        result.push(letter);
        is_after_item = !",:[{(".contains(letter);

        if letter == '\'' || letter == '"' {
            copy_rest_of_string(&mut letters, letter, &mut result);
        }
    }
    result
}

/// Copies letters up to and including the closing quote.
fn copy_rest_of_string(letters: &mut std::str::Chars, quote: char, result: &mut String) {
    while let Some(letter) = letters.next() {
        result.push(letter);

        if letter == quote {
            break;
        }
        if letter == '\\' {
            result.extend(letters.next());
        }
    }
}
