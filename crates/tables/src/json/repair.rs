//! Mends what Python's `json.dumps` writes and JSON does not allow.

/// Replaces `NaN`, `Infinity` and `-Infinity` with `null`.
pub(super) fn replace_non_finite(json: &[u8]) -> Vec<u8> {
    let (mut repaired, mut rest, mut is_in_text) = (Vec::with_capacity(json.len()), json, false);
    while let Some(&byte) = rest.first() {
        let words: [&[u8]; 3] = [b"NaN", b"Infinity", b"-Infinity"];
        if !is_in_text && let Some(after) = words.iter().find_map(|word| rest.strip_prefix(*word)) {
            repaired.extend(b"null");
            rest = after;
            continue;
        }
        is_in_text ^= byte == b'"';
        let (taken, after) = rest.split_at(rest.len().min(if byte == b'\\' { 2 } else { 1 }));
        repaired.extend(taken);
        rest = after;
    }
    repaired
}

/// Replaces surrogate escapes without their other half, which Python's `json.dumps` writes but JSON parsers reject.
/// Returns `None` if there are none.
pub fn replace_lone_surrogates(json: &[u8]) -> Option<Vec<u8>> {
    let code_unit = |at: usize| {
        let digits = json.get(at..at + 6)?.strip_prefix(b"\\u")?;
        u16::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()
    };
    let (mut repaired, mut at, mut is_changed) = (Vec::with_capacity(json.len()), 0, false);
    while at < json.len() {
        let length = match (code_unit(at), code_unit(at + 6)) {
            (Some(0xd800..=0xdbff), Some(0xdc00..=0xdfff)) => 12,
            (Some(0xd800..=0xdfff), _) => {
                is_changed = true;
                repaired.extend(b"\\ufffd");
                at += 6;
                continue;
            }
            _ if json[at] == b'\\' => 2,
            _ => 1,
        };
        repaired.extend(&json[at..(at + length).min(json.len())]);
        at += length;
    }
    is_changed.then_some(repaired)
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
