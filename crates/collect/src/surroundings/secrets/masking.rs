//! Replaces secrets with [`MASK`], in texts and in JSON.

use serde_json::Value;

use super::{named, search::find, text::has_letter_and_digit};

pub(crate) const MASK: &str = "<masked>";

/// At most this many secrets of a text are also masked where they are repeated. Each takes a pass over the text.
const MAX_REPEATED_VALUES: usize = 32;
/// The repeats of a shorter secret are not masked.
const MIN_REPEATED_BYTES: usize = 6;

/// Returns those of a file's secrets that a text repeats. A password that is a plain word does not count, because it
/// may occur by chance.
pub(super) fn repeated_in<'a>(text: &'a str, file_secrets: &'a [String]) -> impl Iterator<Item = &'a String> {
    file_secrets.iter().filter(move |value| is_unusual(value) && text.contains(value.as_str()))
}

/// Whether a value is long, or mixes letters and digits, so that it is unlikely to occur by chance.
fn is_unusual(value: &str) -> bool {
    value.len() >= 16 || (value.len() >= MIN_REPEATED_BYTES && has_letter_and_digit(value))
}

/// Masks each of a file's secrets that `text` repeats.
pub(crate) fn without_repeats(text: &str, file_secrets: &[String]) -> String {
    let mut masked = text.to_owned();
    for secret in repeated_in(text, file_secrets) {
        masked = masked.replace(secret, MASK);
    }
    masked
}

/// Applies [`mask_text`] to each text in some JSON. A field whose name reveals a secret is masked as a whole.
pub(super) fn mask_json(value: &mut Value, seen_secrets: &mut Vec<String>) {
    match value {
        Value::String(text) => mask_text(text, seen_secrets),
        Value::Array(entries) => entries.iter_mut().for_each(|entry| mask_json(entry, seen_secrets)),
        Value::Object(fields) => {
            for (name, field) in fields {
                if field.as_str().is_some_and(|text| named::is_secret(name, text)) {
                    *field = MASK.into();
                } else {
                    mask_json(field, seen_secrets);
                }
            }
        }
        _ => {}
    }
}

/// Masks the secrets of a text, and adds them to `seen_secrets`. Then it masks all repeats of the `seen_secrets`.
pub(super) fn mask_text(text: &mut String, seen_secrets: &mut Vec<String>) {
    // `done` is the end of the last secret so far. `masked_start` is `text[..done]` with its secrets masked.
    let mut masked_start = String::new();
    let mut done = 0;

    for finding in find(text) {
        let range = finding.range;
        if range.len() >= MIN_REPEATED_BYTES && seen_secrets.len() < MAX_REPEATED_VALUES {
            seen_secrets.push(text[range.clone()].to_owned());
        }

        // Secrets that overlap share one mask.
        if range.start >= done {
            masked_start.extend([&text[done..range.start], MASK]);
        }
        done = done.max(range.end);
    }
    text.replace_range(..done, &masked_start);

    for secret in seen_secrets {
        *text = text.replace(secret.as_str(), MASK);
    }
}
