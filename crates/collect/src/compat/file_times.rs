//! Identifies an input file as a run of 0.7.0 or older did: by its size and its modification time.

use crate::listing::input::{FileVersion, Input};

/// Returns the text and the version that stand for an input in the identity of such a run.
pub(crate) fn label_and_version(input: Input) -> (String, FileVersion) {
    if let Some(object) = &input.object {
        return (format!("{}\0{}", input.name, object.version), FileVersion::of_size(object.size));
    }

    let label = match input.origin.as_ref().and_then(|origin| origin.license.as_ref()) {
        Some(license) => format!("{}\0{license}", input.name),
        None => input.name,
    };
    (label, input.version.unwrap_or_default())
}
