//! The names of the files in an output that is written through work folders.

use runtime::output_folder::PARTS;

use crate::part::Part;

/// The `run.json` of a finished part.
pub fn manifest_name(part: u64) -> String {
    format!("{PARTS}/{part}.json")
}

/// The files that a finished part has uploaded.
pub fn list_name(part: u64) -> String {
    format!("{PARTS}/{part}.files.json")
}

/// What the job of a part says about itself.
pub fn status_name(part: u64) -> String {
    format!("{PARTS}/{part}.status.json")
}

/// Which work folder writes a part.
pub fn claim_name(part: Part) -> String {
    format!("{PARTS}/{}.of-{}.json", part.number, part.count)
}

/// The shard that a file belongs to.
pub fn shard_of(name: &str) -> Option<u64> {
    name.rsplit_once("/part-")?.1.split_once('.')?.0.parse().ok()
}

/// Whether a file is in `stages/`.
pub fn is_of_records(name: &str) -> bool {
    name.starts_with("stages/")
}
