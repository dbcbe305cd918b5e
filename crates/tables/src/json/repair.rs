//! Mends what Python's `json.dumps` writes and JSON does not allow.

const NON_FINITE_NUMBERS: [&[u8]; 3] = [b"NaN", b"Infinity", b"-Infinity"];
/// The length of an escape such as `\ud83d`.
const UNICODE_ESCAPE_BYTES: usize = 6;

/// Replaces `NaN`, `Infinity` and `-Infinity` with `null`.
pub(super) fn replace_non_finite(json: &[u8]) -> Vec<u8> {
    let mut repaired = Vec::with_capacity(json.len());
    let mut rest = json;
    let mut is_in_string = false;

    while let Some(&byte) = rest.first() {
        if !is_in_string && let Some(after) = NON_FINITE_NUMBERS.iter().find_map(|word| rest.strip_prefix(*word)) {
            repaired.extend(b"null");
            rest = after;
            continue;
        }

        if byte == b'"' {
            is_in_string = !is_in_string;
        }
        let (copied, after) = rest.split_at(plain_length(rest));
        repaired.extend(copied);
        rest = after;
    }
    repaired
}

/// Replaces the escape of each surrogate that lacks its other half. Python's `json.dumps` writes these, but JSON
/// parsers reject them. Returns `None` if there are none.
pub fn replace_lone_surrogates(json: &[u8]) -> Option<Vec<u8>> {
    let is_high = |unit: u16| (0xd800..=0xdbff).contains(&unit);
    let is_low = |unit: u16| (0xdc00..=0xdfff).contains(&unit);

    let mut repaired = Vec::with_capacity(json.len());
    let mut rest = json;
    let mut is_changed = false;

    while !rest.is_empty() {
        let length = match escaped_code_unit(rest) {
            Some(unit) if is_high(unit) && escaped_code_unit(&rest[UNICODE_ESCAPE_BYTES..]).is_some_and(is_low) => {
                2 * UNICODE_ESCAPE_BYTES
            }
            Some(unit) if is_high(unit) || is_low(unit) => {
                repaired.extend(b"\\ufffd");
                rest = &rest[UNICODE_ESCAPE_BYTES..];
                is_changed = true;
                continue;
            }
            _ => plain_length(rest),
        };

        repaired.extend(&rest[..length]);
        rest = &rest[length..];
    }
    is_changed.then_some(repaired)
}

/// How many bytes at the start of `json` are copied together. A backslash takes the next byte along, so that this byte
/// neither ends a string nor begins an escape.
fn plain_length(json: &[u8]) -> usize {
    if matches!(json, [b'\\', _, ..]) { 2 } else { 1 }
}

/// Reads an escape such as `\ud83d` at the start of `json`.
fn escaped_code_unit(json: &[u8]) -> Option<u16> {
    let digits = json.get(..UNICODE_ESCAPE_BYTES)?.strip_prefix(b"\\u")?;
    u16::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::replace_lone_surrogates;

    #[test]
    fn halves_of_surrogate_pairs_are_replaced() {
        let cases = [
            (r#""\ud83d\ude00""#, None),
            (r#""\\ud83d""#, None),
            (r#""\ud83d.""#, Some(r#""\ufffd.""#)),
            (r#""\ude00\ud83d\ude00""#, Some(r#""\ufffd\ud83d\ude00""#)),
            (r#""\\\ud83d""#, Some(r#""\\\ufffd""#)),
        ];
        for (json, expected) in cases {
            let repaired = replace_lone_surrogates(json.as_bytes());
            assert_eq!(repaired.as_deref(), expected.map(str::as_bytes), "{json}");
        }
    }
}
