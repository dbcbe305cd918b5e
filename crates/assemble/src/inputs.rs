//! Finds repeated inputs.

use std::{borrow::Cow, collections::hash_map::Entry};

use foldhash::{HashMap, HashSet};
use python::literals::repr;

/// A set of inputs. Each input is a list of the names and values of its arguments.
///
/// Two inputs are equal even if they differ in the order of arguments, or of the entries of sets and dicts. Sorting all
/// of these is slow, so it is done only for inputs that have the same checksum.
pub(crate) struct SeenInputs<'a> {
    /// For each checksum, the first input that has it.
    first_by_checksum: HashMap<u32, &'a [(String, String)]>,
    /// The inputs that share their checksum with another one, with their arguments, sets and dicts in sorted order.
    normalized: HashSet<Vec<(&'a str, Cow<'a, str>)>>,
}

impl<'a> SeenInputs<'a> {
    /// Returns an empty set with room for `count` inputs.
    pub fn with_capacity(count: usize) -> Self {
        Self {
            first_by_checksum: HashMap::with_capacity_and_hasher(count, Default::default()),
            normalized: HashSet::default(),
        }
    }

    /// Adds an input, and returns whether it is new.
    pub fn insert(&mut self, input: &'a [(String, String)]) -> bool {
        match self.first_by_checksum.entry(checksum(input)) {
            Entry::Vacant(entry) => {
                entry.insert(input);
                true
            }
            Entry::Occupied(first) => {
                self.normalized.insert(normalize(first.get()));
                self.normalized.insert(normalize(input))
            }
        }
    }
}

/// Sums up the squares of the bytes, so equal inputs have equal checksums, whatever the order of their entries.
fn checksum(input: &[(String, String)]) -> u32 {
    let bytes = input.iter().flat_map(|(_, value)| value.bytes()).filter(|byte| !byte.is_ascii_whitespace());
    bytes.map(|byte| u32::from(byte).pow(2)).fold(0, u32::wrapping_add)
}

fn normalize(input: &[(String, String)]) -> Vec<(&str, Cow<'_, str>)> {
    let mut arguments: Vec<_> = input.iter().map(|(name, value)| (name.as_str(), repr::canonical(value))).collect();
    arguments.sort_unstable();
    arguments
}

#[cfg(test)]
mod tests {
    use super::SeenInputs;

    #[test]
    fn an_input_is_new_once() {
        let cases = [
            ("12", true),
            ("21", true),
            ("12", false),
            ("{'x': 1, 'y': 2}", true),
            ("{'y': 1, 'x': 2}", true),
            ("{'y': 2, 'x': 1}", false),
            ("{C.B, C.A}", true),
            ("{C.B,C.A}", false),
            ("[1, 2]", true),
            ("[2, 1]", true),
            ("[2, 1]", false),
        ];
        let values = cases.map(|(value, _)| vec![("a".to_owned(), value.to_owned())]);
        let mut inputs = SeenInputs::with_capacity(values.len());
        for (value, (text, is_new)) in values.iter().zip(cases) {
            assert_eq!(inputs.insert(value), is_new, "{text}");
        }
    }
}
