//! Walks through a text, and asks the other modules about each place where a secret can begin.

use super::{addresses, named, phones, shapes, text::SecretSpan};

/// For each byte, whether it continues a word.
const IS_IN_WORD: [bool; 256] = {
    let mut is_in_word = [false; 256];
    let mut byte = 0u8;
    while byte < 128 {
        is_in_word[byte as usize] = byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-');
        byte += 1;
    }
    is_in_word
};

/// Whether a text contains a password, a key, an e-mail address or a telephone number.
pub fn has_secret(text: &str) -> bool {
    !find(text).is_empty()
}

/// Returns the secrets of a text, sorted by their start. They can overlap.
pub(super) fn find(text: &str) -> Vec<SecretSpan> {
    let mut findings = scan(text);

    // Code inside a string, or in a broken line of JSON, has escapes. It is scanned again without them. Each
    // replacement is as long as its escape, so that all positions stay the same.
    let has_escapes = text.match_indices('\\').any(|(at, _)| text[at + 1..].starts_with(['"', 'n', 't']));
    if has_escapes {
        let unescaped = text.replace("\\\"", " \"").replace("\\n", " \n").replace("\\t", "  ");
        findings.extend(scan(&unescaped));
    }

    findings.sort_by_key(|finding| finding.range.start);
    findings
}

fn scan(text: &str) -> Vec<SecretSpan> {
    let bytes = text.as_bytes();
    let mut findings = Vec::new();
    let mut at = 0;

    while let Some(&byte) = bytes.get(at) {
        if byte.is_ascii_alphanumeric() {
            let length = bytes[at..].iter().take_while(|byte| IS_IN_WORD[usize::from(**byte)]).count();
            let word = at..at + length;

            if byte.is_ascii_digit() {
                findings.extend(phones::starting_at(text, at));
            } else if phones::is_telling(&text[word.clone()]) {
                findings.extend(phones::after_name(text, word.end));
            }
            findings.extend(named::values_in_list(text, word.clone()));
            findings.extend(shapes::key(text, word.clone()).or_else(|| named::value_after(text, word)));
            at += length;
            continue;
        }

        match byte {
            b'@' => findings.extend(addresses::around(text, at)),
            b'+' | b'(' => findings.extend(phones::starting_at(text, at)),
            b':' => findings.extend(shapes::url_password(text, at)),
            _ => {}
        }
        at += 1;
    }
    findings
}
