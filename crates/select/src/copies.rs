//! Keeps a function that has moved or was copied from being in a merged dataset twice.

use std::collections::HashMap;

use records::Sample;

use crate::{counts::Step, hashes::hash};

/// Further samples with the same id and code are meant, as from another seed, and stay. So do variants and other kinds of task.
#[derive(Default)]
pub(crate) struct Copies {
    /// For each function and task, its first input and the hash of its id and code there.
    first: HashMap<u64, (usize, u64)>,
    removed: u64,
}

impl Copies {
    /// Whether an earlier input has the sample's function under another id, or written otherwise. `key` identifies the function.
    pub fn removes(&mut self, key: u64, input: usize, sample: &Sample) -> bool {
        let first = self.first.get(&with_task(key, sample));
        let is_copy = first.is_some_and(|(first_input, id)| *first_input != input && *id != id_of(sample));
        self.removed += u64::from(is_copy);
        is_copy
    }

    pub fn keep(&mut self, key: u64, input: usize, sample: &Sample) {
        if sample.traits.switched_code.is_none() {
            self.first.entry(with_task(key, sample)).or_insert((input, id_of(sample)));
        }
    }

    pub fn step(&self) -> Step {
        Step { rows: self.removed, ..Step::new("an earlier input has a copy of the function") }
    }
}

fn with_task(key: u64, sample: &Sample) -> u64 {
    key ^ hash(&[&format!("{:?}", sample.task)])
}

fn id_of(sample: &Sample) -> u64 {
    // One of two samples may have a masked name.
    let code = sample.code.replace(&format!("{}(", sample.function_name), "(");
    hash(&[sample.function_id().split('@').next().unwrap_or_default(), &code])
}
