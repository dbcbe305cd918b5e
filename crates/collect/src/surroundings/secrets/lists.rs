//! Reads the texts in a list, a tuple, a set or a dict. The code need not parse, and may be cut off.

use super::text::skip_leading;

/// A list ends after this many bytes without a text, or at this depth of brackets. So each byte is read only a few times.
const MAX_GAP_BYTES: usize = 200;
const MAX_DEPTH: usize = 4;

/// The content of a string literal that is a whole entry.
pub(super) struct ListedText<'a> {
    pub text: &'a str,
    pub place: Place,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    Item,
    Key,
    Value,
}

/// Returns the texts in what follows a name, as in `= ["…", "…"]`, `: set = set(["…"])` or `in ("…", "…")`.
pub(super) fn texts_after_name(after_name: &str) -> Vec<ListedText<'_>> {
    let rest = after_name.trim_start_matches(['"', '\'', ']', ' ']);
    let after_annotation = rest.strip_prefix(':').and_then(|rest| skip_leading(rest, "_.[]|, ").strip_prefix('='));
    let after_operator = || ["=", ":", "in ", "not in "].iter().find_map(|operator| rest.strip_prefix(operator));
    let Some(value) = after_annotation.or_else(after_operator).map(str::trim_start) else { return Vec::new() };

    let argument = ["set(", "frozenset(", "tuple(", "list("].iter().find_map(|call| value.strip_prefix(call));
    argument.unwrap_or(value).strip_prefix(['[', '(', '{']).map(texts_in).unwrap_or_default()
}

/// `rest` begins after the opening bracket.
fn texts_in(mut rest: &str) -> Vec<ListedText<'_>> {
    let mut texts = Vec::new();
    let mut depth = 1;
    let mut previous_sign = ',';
    let mut gap_bytes = 0;

    while let Some(sign) = rest.chars().next()
        && (1..MAX_DEPTH).contains(&depth)
        && gap_bytes < MAX_GAP_BYTES
    {
        rest = &rest[sign.len_utf8()..];
        gap_bytes += 1;

        match sign {
            '"' | '\'' => {
                let (text, after) = rest.split_once([sign, '\n']).unwrap_or((rest, ""));
                let place = place_between(previous_sign, after).filter(|_| depth == 1);
                texts.extend(place.map(|place| ListedText { text, place }));
                rest = after;
                gap_bytes = 0;
            }
            '#' => {
                let comment_bytes = rest.bytes().take(MAX_GAP_BYTES).take_while(|byte| *byte != b'\n').count();
                rest = &rest[rest.floor_char_boundary(comment_bytes)..];
                gap_bytes += comment_bytes;
                continue;
            }
            '[' | '(' | '{' => depth += 1,
            ']' | ')' | '}' => depth -= 1,
            // These letters may be the prefix of a literal.
            ' ' | '\t' | '\r' | '\n' | 'b' | 'r' | 'u' => continue,
            _ => {}
        }
        previous_sign = sign;
    }
    texts
}

/// Returns `None` if the literal is only a part of an expression.
fn place_between(previous_sign: char, after: &str) -> Option<Place> {
    match (previous_sign, after.trim_start().chars().next()) {
        (',', Some(':')) => Some(Place::Key),
        (',', Some(',' | ']' | ')' | '}' | '#') | None) => Some(Place::Item),
        (':', Some(',' | '}' | '#') | None) => Some(Place::Value),
        _ => None,
    }
}
