//! Keeps the ids of merged samples distinct.

use std::collections::HashMap;

use records::Sample;

use crate::hashes::{function_of, hash};

/// For the hash of each id that is taken, a hash of its content. A function with several samples has an entry of its own.
#[derive(Default)]
pub(crate) struct Ids(HashMap<u64, u64>);

impl Ids {
    /// The id for a sample: its own, or with `@2`, `@3` and so on after the function's id. `None` if the same sample is
    /// there already.
    pub fn free_id(&self, sample: &Sample) -> Option<String> {
        let function = sample.function_id();
        if self.0.contains_key(&whatever_number(sample)) {
            return None;
        }
        let mut id = sample.id.clone();
        for number in 2.. {
            let [(of_function, code), (of_sample, content)] = entries(&id, sample);
            match (self.0.get(&of_function), self.0.get(&of_sample)) {
                (_, Some(known)) if *known == content => return None,
                (known, None) if known.is_none_or(|known| *known == code) => break,
                _ => id = format!("{function}@{number}{}", &sample.id[function.len()..]),
            }
        }
        Some(id)
    }

    pub fn take(&mut self, id: &str, sample: &Sample) {
        self.0.extend(entries(id, sample).into_iter().chain([(whatever_number(sample), 0)]));
    }
}

/// The entries of the function and of the sample. They have the same key if the function has only this sample.
fn entries(id: &str, sample: &Sample) -> [(u64, u64); 2] {
    let content = hash(&[&sample.code, sample.prompt.trim_end(), sample.completion.trim_end()]);
    [(hash(&[Sample::function_id_of(id)]), function_of(sample)), (hash(&[id]), content)]
}

/// A hash that stays the same if a merge changes the id.
fn whatever_number(sample: &Sample) -> u64 {
    let (mut function, rest) = sample.id.split_at(sample.function_id().len());
    while let Some((start, _)) = function.rsplit_once('@').filter(|(_, number)| number.parse::<u32>().is_ok()) {
        function = start;
    }
    hash(&[function, rest, &sample.code, sample.prompt.trim_end(), sample.completion.trim_end()])
}
