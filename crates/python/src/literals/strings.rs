//! Reads and writes quoted strings: Python string literals as `repr` writes them, and JSON strings.

use std::fmt::Write as _;

/// Returns the length in bytes of the string literal at the start of the text, or `None` if the literal does not end.
pub fn length(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let quote = *bytes.first()?;

    let mut offset = 1;
    loop {
        offset += memchr::memchr2(quote, b'\\', bytes.get(offset..)?)?;
        if bytes[offset] == quote {
            return Some(offset + 1);
        }

        // Skip the backslash and the byte that it escapes, which may be a quote.
        offset += 2;
    }
}

/// Returns the value of a string literal, or `None` if the text is anything else, such as a literal with the prefix
/// `b`.
pub fn value(literal: &str) -> Option<String> {
    let literal = literal.trim();
    if !literal.starts_with(['\'', '"']) || length(literal)? != literal.len() {
        return None;
    }

    let mut value = String::new();
    let mut rest = &literal[1..literal.len() - 1];
    while let Some((before, escape)) = rest.split_once('\\') {
        let (character, after_escape) = read_escape(escape)?;
        value.push_str(before);
        value.push(character);
        rest = after_escape;
    }
    value.push_str(rest);
    Some(value)
}

/// Reads the text after a backslash. Returns the character that the escape stands for, and the text after the escape.
fn read_escape(text: &str) -> Option<(char, &str)> {
    let (kind, rest) = text.split_at_checked(1)?;
    let read_hex = |digit_count: usize| {
        let (digits, after_digits) = rest.split_at_checked(digit_count)?;
        Some((char::from_u32(u32::from_str_radix(digits, 16).ok()?)?, after_digits))
    };

    match kind {
        "n" => Some(('\n', rest)),
        "r" => Some(('\r', rest)),
        "t" => Some(('\t', rest)),
        "\\" => Some(('\\', rest)),
        "'" => Some(('\'', rest)),
        "\"" => Some(('"', rest)),
        "x" => read_hex(2),
        "u" => read_hex(4),
        "U" => read_hex(8),
        _ => None,
    }
}

/// Writes a JSON string as Python's `json.dumps` does, with all non-ASCII characters escaped.
pub fn json_ascii(text: &str) -> String {
    let mut json = String::with_capacity(text.len() + 2);
    json.push('"');
    for c in text.chars() {
        match c {
            '"' | '\\' => json.extend(['\\', c]),
            '\n' => json.push_str("\\n"),
            '\r' => json.push_str("\\r"),
            '\t' => json.push_str("\\t"),
            '\u{8}' => json.push_str("\\b"),
            '\u{c}' => json.push_str("\\f"),
            ' '..='~' => json.push(c),
            _ => {
                for unit in c.encode_utf16(&mut [0; 2]) {
                    // Writing to a String cannot fail.
                    let _ = write!(json, "\\u{unit:04x}");
                }
            }
        }
    }
    json.push('"');
    json
}

/// Writes a string as a Python literal.
pub fn quote(text: &str) -> String {
    let mut quoted = String::from("'");
    for character in text.chars() {
        match character {
            '\'' => quoted.push_str("\\'"),
            '\\' => quoted.push_str("\\\\"),
            '\n' => quoted.push_str("\\n"),
            '\r' => quoted.push_str("\\r"),
            '\t' => quoted.push_str("\\t"),
            control if control.is_control() => quoted.push_str(&format!("\\U{:08x}", u32::from(control))),
            plain => quoted.push(plain),
        }
    }
    quoted.push('\'');
    quoted
}

#[cfg(test)]
mod tests {
    use super::{json_ascii, length, value};

    #[test]
    fn literals_are_read_and_written_as_json() {
        let table = [
            ("'a'", "a", r#""a""#),
            (r#""it's""#, "it's", r#""it's""#),
            (r"'\n\\\x00'", "\n\\\0", r#""\n\\\u0000""#),
            ("'是😀'", "是😀", r#""\u662f\ud83d\ude00""#),
            (r"'\u200b'", "\u{200b}", r#""\u200b""#),
        ];
        for (literal, text, json) in table {
            assert_eq!(value(literal).as_deref(), Some(text));
            assert_eq!(json_ascii(text), json);
        }
        for other in ["a", "b'a'", "'a' + 'b'", "'a", r"'\ud800'"] {
            assert_eq!(value(other), None, "{other}");
        }
        assert_eq!(length(r"'a\'b' rest"), Some(6));
    }
}
