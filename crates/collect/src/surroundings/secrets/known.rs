//! The secrets that an item may repeat. Each rejection of the collector passes through [`KnownSecrets::mask`].
//!
//! To mask a secret is to replace it with a placeholder.

use std::{cmp::Reverse, collections::BTreeSet, sync::Arc};

use records::{Function, Rejection};
use serde_json::Value;

use super::{
    MAX_FILE_VALUES, is_active,
    masking::{mask_json, mask_text, repeated_in, without_repeats},
    project::ProjectSecrets,
};
use crate::{CollectSettings, parsing::size_limit::shortened_rejection};

/// The secrets of an item's own file, and those of other files of its project. This is cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct KnownSecrets {
    of_file: Arc<[String]>,
    of_other_files: Vec<Arc<ProjectSecrets>>,
}

impl KnownSecrets {
    /// Begins with the secrets of the item's own file or row.
    pub fn of_file(values: &[String]) -> Self {
        Self { of_file: values.into(), of_other_files: Vec::new() }
    }

    /// Adds secrets of other files.
    pub fn add(&mut self, secrets: Arc<ProjectSecrets>) {
        if !secrets.is_empty() {
            self.of_other_files.push(secrets);
        }
    }

    /// Returns the secrets of other files that occur in a function, in its notes or calls, or in the `source` that its
    /// rejection would show.
    pub fn in_function(&self, function: &Function, source: &str) -> Vec<String> {
        let mut texts = vec![&*function.code, &*function.context, source];
        texts.extend(function.extraction.iter().map(|extraction| &*extraction.notes));
        texts.extend(function.calls.iter().flat_map(|call| &call.arguments).map(|(_, value)| value.as_str()));
        texts.extend(function.calls.iter().filter_map(|call| call.expected.as_deref()));

        texts.into_iter().flat_map(|text| self.in_text(text, &[])).collect()
    }

    /// Returns the rejection as it is stored: without secrets, and shortened if it is too long.
    pub fn mask(&self, mut rejection: Box<Rejection>, settings: &CollectSettings) -> Box<Rejection> {
        if is_active(settings) {
            self.mask_repeats(&mut rejection);

            // The remaining secrets are found by their name or their shape.
            let mut seen_secrets = Vec::new();
            mask_json(&mut rejection.record, &mut seen_secrets);
            mask_text(&mut rejection.detail, &mut seen_secrets);
        }

        shortened_rejection(rejection)
    }

    /// Masks the known secrets in the detail and the record of a rejection.
    fn mask_repeats(&self, rejection: &mut Rejection) {
        let mask = |text: &mut String| {
            let secrets = self.in_text(text, &self.of_file);
            if !secrets.is_empty() {
                *text = without_repeats(text, &secrets);
            }
        };

        mask(&mut rejection.detail);
        for_each_text(&mut rejection.record, &mask);
    }

    /// Returns those of `file_secrets` and of the other files' secrets that a text contains. The longest come first. If
    /// one secret contains another, masking the shorter one first would leave the rest of the longer one visible.
    fn in_text(&self, text: &str, file_secrets: &[String]) -> Vec<String> {
        let from_file = repeated_in(text, file_secrets).map(String::as_str);
        let from_other_files = self.of_other_files.iter().flat_map(|secrets| secrets.in_text(text));

        let mut longest_first = BTreeSet::new();
        for secret in from_file.chain(from_other_files) {
            longest_first.insert((Reverse(secret.len()), secret));
        }

        let limit = MAX_FILE_VALUES + file_secrets.len();
        longest_first.into_iter().take(limit).map(|(_, secret)| secret.to_owned()).collect()
    }
}

fn for_each_text(value: &mut Value, change: &impl Fn(&mut String)) {
    match value {
        Value::String(text) => change(text),
        Value::Array(entries) => entries.iter_mut().for_each(|entry| for_each_text(entry, change)),
        Value::Object(fields) => fields.values_mut().for_each(|field| for_each_text(field, change)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_distinctive_values_are_masked_and_no_part_stays() {
        let values = ["zz99zz99", "Ab12Cd34-zz99zz99", "0123456789abcdef", "password123"];
        let mut secrets = KnownSecrets::default();
        secrets.add(Arc::new(ProjectSecrets::new(values)));

        let text = values.join(" ");
        let masked = without_repeats(&text, &secrets.in_text(&text, &[]));
        assert_eq!(masked, "<masked> <masked> 0123456789abcdef password123");
    }
}
