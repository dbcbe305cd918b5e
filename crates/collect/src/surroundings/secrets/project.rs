//! The secrets of a project. One file may name a key that other files repeat without a telling name.

use aho_corasick::AhoCorasick;
use inputs::calls::CallIndex;

use super::{
    named,
    search::has_secret,
    text::{count_changes, has_letter_and_digit},
};

/// The size of all secrets together is limited, because the search needs memory for each of their bytes.
const MAX_TOTAL_BYTES: usize = 1 << 18;

/// Searches texts for all secrets of a project at once.
#[derive(Debug, Default)]
pub(crate) struct ProjectSecrets {
    /// `None` if there are no secrets.
    search: Option<AhoCorasick>,
}

impl ProjectSecrets {
    /// Takes the distinctive ones among these values. If they are too many, it takes the shortest.
    pub fn new<'a>(values: impl IntoIterator<Item = &'a str>) -> Self {
        // A value with a known shape, such as an address, is found without this search.
        let mut values: Vec<&str> =
            values.into_iter().filter(|value| is_distinctive(value) && !has_secret(value)).collect();
        values.sort_unstable_by_key(|value| (value.len(), *value));
        values.dedup();

        let mut total_bytes = 0;
        let mut kept = Vec::new();
        for value in values {
            total_bytes += value.len();
            if total_bytes > MAX_TOTAL_BYTES {
                break;
            }
            kept.push(value);
        }

        if kept.is_empty() {
            return Self::default();
        }
        Self { search: Some(AhoCorasick::new(kept).expect("the size is limited")) }
    }

    /// Takes the texts that are passed to a parameter with a telling name.
    pub fn passed_in(calls: &CallIndex) -> Self {
        Self::new(passed_secrets(calls))
    }

    pub fn is_empty(&self) -> bool {
        self.search.is_none()
    }

    /// Returns the secrets that a text contains. They can overlap.
    pub(super) fn in_text<'t>(&self, text: &'t str) -> impl Iterator<Item = &'t str> {
        let matches = self.search.iter().flat_map(move |search| search.find_overlapping_iter(text));
        matches.map(|found| &text[found.range()])
    }
}

/// Returns the texts that these calls pass to a parameter with a telling name.
pub(super) fn passed_secrets(calls: &CallIndex) -> impl Iterator<Item = &str> {
    calls.passed_texts().filter(|(parameter, text)| named::is_secret(parameter, text)).map(|(_, text)| text)
}

/// Whether a value is unlikely to occur in another file by chance. A weak password, such as `password123` or the
/// hexadecimal digits, is not distinctive.
pub(super) fn is_distinctive(value: &str) -> bool {
    let mixes_digits = value.len() >= 8 && has_letter_and_digit(value) && count_changes(value, u8::is_ascii_digit) >= 3;

    // `key` is a vague name, beside which only a value that looks random is a secret. So this tests for such a value.
    mixes_digits || named::is_secret("key", value)
}
