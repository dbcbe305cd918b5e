//! The secrets of a project. One file may name a key that others repeat without a telling name.

use std::{cmp::Reverse, collections::BTreeSet};

use aho_corasick::AhoCorasick;
use inputs::calls::CallIndex;
use records::{Function, Rejection};
use serde_json::Value;

use super::{MAX_FILE_VALUES, named, text::has_letter_and_digit, without_repeats};

/// The search needs memory for each byte of the values.
const MAX_TOTAL_BYTES: usize = 1 << 18;

#[derive(Debug, Default)]
pub(crate) struct ProjectSecrets {
    /// `None` if there are no secrets.
    search: Option<AhoCorasick>,
}

impl ProjectSecrets {
    /// Takes the secrets of the files, and the texts that are passed to a parameter with a telling name.
    pub fn new(of_files: &[String], calls: &CallIndex) -> Self {
        let passed = calls.passed_texts().filter(|(parameter, text)| named::is_secret(parameter, text));
        let mut values: Vec<&str> = of_files.iter().map(String::as_str).collect();
        values.extend(passed.map(|(_, text)| text));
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

    /// The project's secrets in a function, in its hints, or in the `source` that its rejection would show.
    pub fn in_function(&self, function: &Function, source: &str) -> Vec<String> {
        let mut texts = vec![&*function.code, &*function.context, source];
        texts.extend(function.extraction.iter().map(|extraction| &*extraction.notes));
        texts.extend(function.calls.iter().flat_map(|call| &call.arguments).map(|(_, value)| value.as_str()));
        texts.into_iter().flat_map(|text| self.in_text(text)).collect()
    }

    /// Masks the project's secrets in the source and the detail of a rejection.
    pub fn mask(&self, rejection: &mut Rejection) {
        rejection.detail = without_repeats(&rejection.detail, &self.in_text(&rejection.detail));
        if let Some(Value::String(source)) = rejection.record.get_mut("content") {
            *source = without_repeats(source, &self.in_text(source));
        }
    }

    /// The longest come first, so that masking leaves no part of a value that contains another.
    fn in_text(&self, text: &str) -> Vec<String> {
        let matches = self.search.iter().flat_map(|search| search.find_overlapping_iter(text));
        let mut values = BTreeSet::new();
        values.extend(matches.map(|found| (Reverse(found.len()), &text[found.range()])));
        values.into_iter().take(MAX_FILE_VALUES).map(|(_, value)| value.to_owned()).collect()
    }
}

/// A weak password, such as `password123` or the hexadecimal digits, may occur in other files by chance.
fn is_distinctive(value: &str) -> bool {
    let changes = value.as_bytes().windows(2).filter(|pair| pair[0].is_ascii_digit() != pair[1].is_ascii_digit());
    let is_mixed = value.len() >= 8 && has_letter_and_digit(value) && changes.count() >= 3;
    is_mixed || named::is_secret("key", value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_distinctive_values_are_masked_and_no_part_stays() {
        let values = ["zz99zz99", "Ab12Cd34-zz99zz99", "0123456789abcdef", "password123"].map(str::to_owned);
        let secrets = ProjectSecrets::new(&values, &CallIndex::new(Vec::new(), 1));
        let text = values.join(" ");
        assert_eq!(without_repeats(&text, &secrets.in_text(&text)), "<masked> <masked> 0123456789abcdef password123");
    }
}
