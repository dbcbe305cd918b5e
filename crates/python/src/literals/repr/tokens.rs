//! Splits a `repr` into tokens, and answers questions that need nothing but the tokens and their brackets.

use crate::literals::strings;

/// The names that `is_literal` accepts: three constants, and the builtin types that a `repr` may call.
const LITERAL_NAMES: [&str; 8] = ["True", "False", "None", "set", "frozenset", "float", "bytearray", "complex"];

/// Deeper nesting is not read. CPython's parser stops at 200.
pub(crate) const MAX_DEPTH: usize = 100;

/// Returns the token at the start of the text: a string, a number, a name such as `datetime.date`, or any other
/// character. Returns `None` at the end of the text, and at a string that does not end.
pub(crate) fn next_token(text: &str) -> Option<&str> {
    let bytes = text.as_bytes();
    let length = match *bytes.first()? {
        b'\'' | b'"' => strings::length(text)?,
        b'-' if bytes.get(1).is_some_and(u8::is_ascii_digit) => word_length(bytes),
        first if is_word_byte(first) => word_length(bytes),
        _ => 1,
    };
    Some(&text[..length])
}

/// Returns the length of the number or name at the start of `bytes`. The first byte always belongs to it.
fn word_length(bytes: &[u8]) -> usize {
    for offset in 1..bytes.len() {
        // The sign in `1e-05` belongs to the number.
        let is_sign_of_exponent = bytes[offset - 1] == b'e' && matches!(bytes[offset], b'-' | b'+');
        if !is_word_byte(bytes[offset]) && !is_sign_of_exponent {
            return offset;
        }
    }
    bytes.len()
}

/// Whether the byte can be part of a number or a dotted name. All bytes of characters beyond ASCII can.
fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.') || !byte.is_ascii()
}

pub(super) fn closing_bracket(opening: u8) -> u8 {
    match opening {
        b'(' => b')',
        b'[' => b']',
        _ => b'}',
    }
}

/// Whether the text consists only of literals and calls of builtin types, such as `[1, float('nan'), set()]`. Python
/// can read such a text without any import.
pub fn is_literal(text: &str) -> bool {
    // The first `depth` bytes are the closing brackets that are still to come.
    let mut expected_brackets = [0; MAX_DEPTH];
    let mut depth = 0;

    let mut rest = text;
    while let Some(token) = next_token(rest) {
        rest = &rest[token.len()..];
        let innermost_bracket = expected_brackets[..depth].last().copied();
        match token.as_bytes()[0] {
            b'\'' | b'"' | b'0'..=b'9' | b' ' | b',' | b'-' | b'+' => {}
            opening @ (b'(' | b'[' | b'{') if depth < MAX_DEPTH => {
                expected_brackets[depth] = closing_bracket(opening);
                depth += 1;
            }
            closing @ (b')' | b']' | b'}') if innermost_bracket == Some(closing) => depth -= 1,
            b':' if innermost_bracket == Some(b'}') => {}
            // The prefix of a bytes literal is a token of its own.
            b'b' if token == "b" && rest.starts_with(['\'', '"']) => {}
            _ if LITERAL_NAMES.contains(&token) => {}
            _ => return false,
        }

        // Separators are frequent, and need not be read as tokens.
        let separators = rest.bytes().take_while(|byte| matches!(byte, b' ' | b',')).count();
        rest = &rest[separators..];
    }
    rest.is_empty() && depth == 0
}

/// Splits the `repr` of a dict whose keys are strings into pairs. Each pair holds a key and the `repr` of its value.
pub fn split_dict(repr: &str) -> Option<Vec<(String, String)>> {
    let mut rest = repr.trim().strip_prefix('{')?.strip_suffix('}')?;
    let mut pairs = Vec::new();
    while !rest.is_empty() {
        let key = next_token(rest)?;
        let after_key = rest[key.len()..].strip_prefix(": ")?;
        let (value, after_value) = after_key.split_at(item_length(after_key)?);

        pairs.push((strings::value(key)?, value.to_owned()));
        rest = after_value.trim_start_matches([',', ' ']);
    }
    Some(pairs)
}

/// Returns the length of the text up to its first comma outside of brackets, or `None` if quotes or brackets do not
/// match.
fn item_length(text: &str) -> Option<usize> {
    let mut length = 0;
    let mut depth = 0u32;
    while length < text.len() {
        let token = next_token(&text[length..])?;
        match token {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth = depth.checked_sub(1)?,
            "," if depth == 0 => break,
            _ => {}
        }
        length += token.len();
    }
    (depth == 0).then_some(length)
}
