//! The secrets of a project. One file may name a key that others repeat without a telling name.

use aho_corasick::AhoCorasick;
use inputs::calls::CallIndex;

use super::{named, text::has_letter_and_digit};

/// The search needs memory for each byte of the values.
const MAX_TOTAL_BYTES: usize = 1 << 18;

#[derive(Debug, Default)]
pub(crate) struct ProjectSecrets {
    /// `None` if there are no secrets.
    search: Option<AhoCorasick>,
}

impl ProjectSecrets {
    /// Takes the distinctive ones among these values.
    pub fn new<'a>(values: impl IntoIterator<Item = &'a str>) -> Self {
        let mut values = Vec::from_iter(values);
        // A value of a known form, such as an address, is found without this search.
        values.retain(|value| is_distinctive(value) && !super::has_secret(value));
        values.sort_unstable_by_key(|value| (value.len(), *value));
        values.dedup();
        let mut bytes = 0;
        values.retain(|value| {
            bytes += value.len();
            bytes <= MAX_TOTAL_BYTES
        });
        let search = (!values.is_empty()).then(|| AhoCorasick::new(values).expect("the size is limited"));
        Self { search }
    }

    /// Takes the texts that are passed to a parameter with a telling name.
    pub fn passed_in(calls: &CallIndex) -> Self {
        Self::new(passed_secrets(calls))
    }

    pub fn is_empty(&self) -> bool {
        self.search.is_none()
    }

    /// Those that a text contains. They can overlap.
    pub(super) fn in_text<'t>(&self, text: &'t str) -> impl Iterator<Item = &'t str> {
        let matches = self.search.iter().flat_map(move |search| search.find_overlapping_iter(text));
        matches.map(|found| &text[found.range()])
    }
}

/// The texts that these calls pass to a parameter with a telling name.
pub(super) fn passed_secrets(calls: &CallIndex) -> impl Iterator<Item = &str> {
    calls.passed_texts().filter(|(parameter, text)| named::is_secret(parameter, text)).map(|(_, text)| text)
}

/// A weak password, such as `password123` or the hexadecimal digits, may occur in other files by chance.
pub(super) fn is_distinctive(value: &str) -> bool {
    let changes = value.as_bytes().windows(2).filter(|pair| pair[0].is_ascii_digit() != pair[1].is_ascii_digit());
    let is_mixed = value.len() >= 8 && has_letter_and_digit(value) && changes.count() >= 3;
    is_mixed || named::is_secret("key", value)
}
