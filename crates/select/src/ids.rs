//! Keeps the ids of merged samples distinct.

use std::collections::HashMap;

use records::Sample;

use crate::hashes::{function_of, hash};

/// The ids of the samples that have been kept, and of their functions.
#[derive(Default)]
pub(crate) struct TakenIds {
    /// For the hash of each id, a hash of what it names. Each kept sample's [`hash_without_numbers`] is a key too, with
    /// the value 0, because only its presence matters.
    contents: HashMap<u64, u64>,
}

/// The hash of an id, and the hash of what the id names.
struct TakenId {
    id: u64,
    content: u64,
}

impl TakenIds {
    /// Returns the id for a sample: its own, or one with `@2`, `@3` and so on after the function's id. Returns `None` if
    /// the same sample has been kept already.
    pub fn free_id(&self, sample: &Sample) -> Option<String> {
        let function_id = sample.function_id();
        if self.contents.contains_key(&hash_without_numbers(sample)) {
            return None;
        }

        let mut id = sample.id.clone();
        // Each pass checks `id`. If it is taken, `number` goes into the id for the next pass.
        for number in 2.. {
            let [of_function, of_sample] = taken_ids(&id, sample);
            let known_sample = self.contents.get(&of_sample.id);
            if known_sample == Some(&of_sample.content) {
                return None;
            }

            let known_function = self.contents.get(&of_function.id);
            let names_other_function = known_function.is_some_and(|known| *known != of_function.content);
            if known_sample.is_none() && !names_other_function {
                break;
            }
            id = format!("{function_id}@{number}{}", &sample.id[function_id.len()..]);
        }
        Some(id)
    }

    pub fn take(&mut self, id: &str, sample: &Sample) {
        for taken in taken_ids(id, sample) {
            self.contents.insert(taken.id, taken.content);
        }
        self.contents.insert(hash_without_numbers(sample), 0);
    }
}

/// Returns the ids that the function and the sample would take. The two are the same if the function has only this
/// sample.
fn taken_ids(id: &str, sample: &Sample) -> [TakenId; 2] {
    let content = hash(&[&sample.code, sample.prompt.trim_end(), sample.completion.trim_end()]);
    [
        TakenId { id: hash(&[Sample::function_id_of(id)]), content: function_of(sample) },
        TakenId { id: hash(&[id]), content },
    ]
}

/// Hashes a sample with its id, but without any `@2` that earlier merges have added to the id.
fn hash_without_numbers(sample: &Sample) -> u64 {
    let (mut function, rest) = sample.id.split_at(sample.function_id().len());
    while let Some((start, number)) = function.rsplit_once('@')
        && number.parse::<u32>().is_ok()
    {
        function = start;
    }
    hash(&[function, rest, &sample.code, sample.prompt.trim_end(), sample.completion.trim_end()])
}
