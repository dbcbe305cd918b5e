//! How 0.7.0 reads licences. They decide which items a run has, so a run that it began goes on with these rules.

mod header;
mod texts;

pub use self::header::license_of;
use self::texts::recognise;
use super::names::Claim;

/// A longer text is no mere name of a licence.
const MAX_NAME_BYTES: usize = 150;

pub(super) fn of_text(text: &str) -> Claim {
    if text.len() <= MAX_NAME_BYTES {
        return Claim::of_name(text);
    }
    recognise(text).map_or(Claim::Unclear, |id| Claim::Exact(id.to_owned()))
}
