//! How release 0.7.0 reads licences. Licences decide which items a run has, so a run that 0.7.0 has begun goes on
//! reading them in this way.

mod header;
mod texts;

pub use self::header::license_of;
use self::texts::recognise;
use super::names::Declaration;

/// A text up to this length is read as the name of a licence.
const MAX_NAME_BYTES: usize = 150;

/// Judges the text of a licence file, or a field of metadata.
pub(super) fn of_text(text: &str) -> Declaration {
    if text.len() <= MAX_NAME_BYTES {
        return Declaration::of_name(text);
    }
    recognise(text).map_or(Declaration::Unclear, |id| Declaration::Exact(id.to_owned()))
}
