//! Keeps a function that has moved or was copied from being in a merged dataset twice.

use std::collections::HashMap;

use records::Sample;

use crate::{counts::Removal, hashes::hash};

/// Recognises a function that an earlier input has under another id, or with other code.
///
/// Further samples with the same id and code are intended, such as those from another seed, and stay. So do variants,
/// and samples with another kind of task.
#[derive(Default)]
pub(crate) struct Copies {
    /// By the hash of a function and a kind of task.
    first: HashMap<u64, FirstOccurrence>,
    removed: u64,
}

struct FirstOccurrence {
    /// The position of its dataset among the inputs of the command.
    input: usize,
    /// The result of `id_and_code_hash` for the first sample.
    id_and_code: u64,
}

impl Copies {
    /// Whether the sample is a copy of a function that another input has. `key` identifies the function.
    pub fn is_copy(&self, key: u64, input: usize, sample: &Sample) -> bool {
        let Some(first) = self.first.get(&with_task(key, sample)) else { return false };
        first.input != input && first.id_and_code != id_and_code_hash(sample)
    }

    pub fn count_removed(&mut self) {
        self.removed += 1;
    }

    /// Notes that a sample is kept, so that later copies of its function are recognised.
    pub fn keep(&mut self, key: u64, input: usize, sample: &Sample) {
        // Variants are not noted, so they never count as copies.
        if sample.traits.switched_code.is_none() {
            self.first
                .entry(with_task(key, sample))
                .or_insert(FirstOccurrence { input, id_and_code: id_and_code_hash(sample) });
        }
    }

    pub fn step(&self) -> Removal {
        Removal { rows: self.removed, ..Removal::new("an earlier input has a copy of the function") }
    }
}

fn with_task(key: u64, sample: &Sample) -> u64 {
    key ^ hash(&[&format!("{:?}", sample.task)])
}

fn id_and_code_hash(sample: &Sample) -> u64 {
    // The hash leaves out what may be masked, and the `@2` that a merge adds to an id.
    let unmasked = sample.traits.original_code.as_ref().filter(|_| !sample.traits.mended).unwrap_or(&sample.code);
    let names = [sample.source_name(), &sample.function_name];
    let code = names.iter().fold(unmasked.clone(), |code, name| code.replace(&format!("{name}("), "("));
    hash(&[sample.function_id().split('@').next().unwrap_or_default(), &code])
}
