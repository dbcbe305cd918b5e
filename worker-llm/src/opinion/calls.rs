//! Reads the field `drop`, which lists calls.
//!
//! The model names a call by its number in the prompt, from 1. Records name it by the index of its execution. The
//! [`Listing`] that the model has seen translates between the two.

use std::collections::BTreeSet;

use records::review::Listing;

use super::{
    fields::LabelledField,
    numbers::{self, may_amend},
};

/// Returns the indices of the listed executions that the first field `drop` does not name. Returns `None` if there is no
/// such field, if it is unclear, or if a later list or remark disagrees with it.
pub fn kept_calls(fields: &[LabelledField], listing: &Listing) -> Option<Vec<usize>> {
    let position = fields.iter().position(|field| field.label == "drop")?;
    let call_count = listing.calls.len();
    let dropped = numbers::read(&fields[position].text, call_count)?;

    if fields[position..].iter().any(|field| disagrees(field, &dropped, call_count)) {
        return None;
    }
    let numbered = listing.indices().into_iter().zip(1..);
    Some(numbered.filter(|(_, number)| !dropped.contains(number)).map(|(index, _)| index).collect())
}

/// Whether a field may want other calls to be dropped than those with the numbers `dropped`.
fn disagrees(field: &LabelledField, dropped: &BTreeSet<usize>, call_count: usize) -> bool {
    let is_other_list =
        field.label == "drop" && numbers::read(&field.text, call_count).is_none_or(|list| list != *dropped);
    is_other_list || may_amend(&field.text, dropped, call_count)
}
