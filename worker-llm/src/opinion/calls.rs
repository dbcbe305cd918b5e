//! Reads the fields `drop` and `invalid`, which list calls.
//!
//! The model names a call by its number in the prompt, from 1. Records name it by the index of its execution. The
//! [`Listing`] that the model has seen translates between the two.

use std::collections::BTreeSet;

use records::review::Listing;

use super::{
    fields::LabelledField,
    numbers::{self, may_amend},
};

/// The calls that a field lists.
#[derive(Default)]
pub struct ListedCalls {
    /// The indices of their executions.
    pub indices: Vec<usize>,
    /// The lines of the field that follow the list.
    pub prose: String,
}

impl ListedCalls {
    /// Reads the list in one field. Returns `None` if it is unclear.
    pub fn read(field: &LabelledField, listing: &Listing) -> Option<Self> {
        let list = numbers::read(&field.text, listing.calls.len())?;

        let mut indices = Vec::new();
        for ((index, _), number) in listing.calls.iter().zip(1..) {
            if list.numbers.contains(&number) {
                indices.push(*index);
            }
        }
        Some(Self { indices, prose: list.prose })
    }

    /// Reads the first field `drop`. Returns `None` if there is none, if it is unclear, or if a later list or remark
    /// disagrees with it.
    pub fn read_dropped(fields: &[LabelledField], listing: &Listing) -> Option<Self> {
        let position = fields.iter().position(|field| field.label == "drop")?;
        let drop_field = &fields[position];
        let call_count = listing.calls.len();
        let dropped_numbers = numbers::read(&drop_field.text, call_count)?.numbers;

        if fields[position..].iter().any(|field| disagrees(field, &dropped_numbers, call_count)) {
            return None;
        }
        Self::read(drop_field, listing)
    }

    /// Returns the indices of all executions in the listing that are not in this list.
    pub fn other_indices(&self, listing: &Listing) -> Vec<usize> {
        let all_indices = listing.calls.iter().map(|(index, _)| *index);
        all_indices.filter(|index| !self.indices.contains(index)).collect()
    }
}

/// Whether a field may want other calls to be dropped than those with the numbers `dropped`.
fn disagrees(field: &LabelledField, dropped: &BTreeSet<usize>, call_count: usize) -> bool {
    let read_list = || numbers::read(&field.text, call_count);
    match field.label {
        "drop" => {
            let is_same_list = read_list().is_some_and(|list| list.numbers == *dropped);
            !is_same_list || may_amend(&field.text, dropped, call_count)
        }
        // This list names other calls on purpose, so only the prose after it counts.
        "invalid" => read_list().is_some_and(|list| may_amend(&list.prose, dropped, call_count)),
        _ => may_amend(&field.text, dropped, call_count),
    }
}
