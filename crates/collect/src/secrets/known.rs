//! The secrets that an item may repeat. Each rejection of the collector passes through [`KnownSecrets::mask`].

use std::{cmp::Reverse, collections::BTreeSet, sync::Arc};

use records::{Function, Rejection};
use serde_json::Value;

use super::{MAX_FILE_VALUES, ProjectSecrets, is_active, mask_text, mask_value, repeated_in, without_repeats};
use crate::{CollectSettings, size_limit::shortened_rejection};

/// Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct KnownSecrets {
    of_file: Arc<[String]>,
    of_other_files: Vec<Arc<ProjectSecrets>>,
}

impl KnownSecrets {
    /// Begins with those of the item's own file or row.
    pub fn of_file(values: &[String]) -> Self {
        Self { of_file: values.into(), of_other_files: Vec::new() }
    }

    pub fn add(&mut self, of_other_files: Arc<ProjectSecrets>) {
        self.of_other_files.extend((!of_other_files.is_empty()).then_some(of_other_files));
    }

    /// Those of other files in a function, in its hints, or in the `source` that its rejection would show.
    pub fn in_function(&self, function: &Function, source: &str) -> Vec<String> {
        let mut texts = vec![&*function.code, &*function.context, source];
        texts.extend(function.extraction.iter().map(|extraction| &*extraction.notes));
        texts.extend(function.calls.iter().flat_map(|call| &call.arguments).map(|(_, value)| value.as_str()));
        texts.extend(function.calls.iter().filter_map(|call| call.expected.as_deref()));
        texts.into_iter().flat_map(|text| self.in_text(text, &[])).collect()
    }

    /// The rejection as it is stored: without secrets, and shortened if it is too long.
    pub fn mask(&self, mut rejection: Box<Rejection>, settings: &CollectSettings) -> Box<Rejection> {
        if is_active(settings) {
            self.mask_repeats(&mut rejection, settings);

            // What is left shows by its own name or form.
            let mut values = Vec::new();
            mask_value(&mut rejection.record, &mut values);
            mask_text(&mut rejection.detail, &mut values);
        }
        shortened_rejection(rejection)
    }

    fn mask_repeats(&self, Rejection { record, detail, .. }: &mut Rejection, settings: &CollectSettings) {
        let (of_file, searched) = if settings.has_current_rules() {
            (&*self.of_file, Some(record))
        } else {
            (&[][..], record.get_mut("content"))
        };
        let mask = |text: &mut String| {
            let values = self.in_text(text, of_file);
            if !values.is_empty() {
                *text = without_repeats(text, &values);
            }
        };

        mask(detail);
        searched.into_iter().for_each(|value| for_each_text(value, &mask));
    }

    /// The longest come first, so that masking leaves no part of a value that contains another.
    fn in_text(&self, text: &str, of_file: &[String]) -> Vec<String> {
        let own = repeated_in(text, of_file).map(String::as_str);
        let others = self.of_other_files.iter().flat_map(|secrets| secrets.in_text(text));
        let mut values = BTreeSet::new();
        values.extend(own.chain(others).map(|value| (Reverse(value.len()), value)));
        values.into_iter().take(MAX_FILE_VALUES + of_file.len()).map(|(_, value)| value.to_owned()).collect()
    }
}

fn for_each_text(value: &mut Value, change: &impl Fn(&mut String)) {
    match value {
        Value::String(text) => change(text),
        Value::Array(entries) => entries.iter_mut().for_each(|entry| for_each_text(entry, change)),
        Value::Object(table) => table.values_mut().for_each(|entry| for_each_text(entry, change)),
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
