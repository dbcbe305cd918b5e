//! Keeps the ids of merged samples distinct.

use std::collections::HashMap;

use records::Sample;

use crate::hashes::{function_of, hash};

/// The ids of the samples that have been kept, and of their functions.
#[derive(Default)]
pub(crate) struct TakenIds {
    /// For the hash of each id, a hash of what it names. Each kept sample's [`ContentHashes::with_id`] is a key too, with
    /// the value 0, because only its presence matters.
    contents: HashMap<u64, u64>,
}

/// The hash of an id, and the hash of what the id names.
struct TakenId {
    id: u64,
    content: u64,
}

/// What a sample and its function are recognised by.
#[derive(Clone, Copy)]
pub(crate) struct ContentHashes {
    sample: u64,
    function: u64,
    /// A hash of the sample and its original id. A merge may have added a suffix such as `@2` to the id, which is ignored.
    with_id: u64,
}

impl ContentHashes {
    pub fn of(sample: &Sample) -> Self {
        let (mut function_id, rest) = sample.id.split_at(sample.function_id().len());
        while let Some((start, number)) = function_id.rsplit_once('@')
            && number.parse::<u32>().is_ok()
        {
            function_id = start;
        }

        let content = hash(&[&sample.code, sample.prompt.trim_end(), sample.completion.trim_end()]);
        Self { sample: content, function: function_of(sample), with_id: content ^ hash(&[function_id, rest]) }
    }
}

impl TakenIds {
    /// Returns the id for a sample: its own, or one with `@2`, `@3` and so on after the function's id. Returns `None` if
    /// the same sample has been kept already.
    pub fn free_id(&self, sample: &Sample, content: ContentHashes) -> Option<String> {
        let function_id = sample.function_id();
        if self.contents.contains_key(&content.with_id) {
            return None;
        }

        let mut id = sample.id.clone();
        // Each pass checks `id`. If it is taken, `number` goes into the id for the next pass.
        for number in 2.. {
            let [of_function, of_sample] = taken_ids(&id, content);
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

    pub fn take(&mut self, id: &str, content: ContentHashes) {
        for taken in taken_ids(id, content) {
            self.contents.insert(taken.id, taken.content);
        }
        self.contents.insert(content.with_id, 0);
    }
}

/// Returns the ids that the function and the sample would take. The two are the same if the function has only this
/// sample.
fn taken_ids(id: &str, content: ContentHashes) -> [TakenId; 2] {
    [
        TakenId { id: hash(&[Sample::function_id_of(id)]), content: content.function },
        TakenId { id: hash(&[id]), content: content.sample },
    ]
}
