//! Reads the output of the batches that older releases have written.

/// In the `custom_id` of a batch of version 0.3.0, this mark and the number of the attempt follow the sample's id.
const ATTEMPT_MARK: &str = "#attempt-";

/// Splits a `custom_id` of version 0.3.0 into the id of the sample and the number of the attempt.
pub(super) fn split_custom_id(custom_id: &str) -> Option<(String, u32)> {
    let (id, attempt) = custom_id.rsplit_once(ATTEMPT_MARK)?;
    Some((id.to_owned(), attempt.parse().ok()?))
}
