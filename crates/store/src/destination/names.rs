//! The names of the files in an output that is written through work folders.

use dataset::stages;
use runtime::output_folder::{PARTS, shard_manifest};

use crate::part::Part;

/// The note with the plan of a run on a fleet.
pub const PLAN_NOTE: &str = "plan.json";

/// The `run.json` of a finished part.
pub fn manifest_name(part: u64) -> String {
    format!("{PARTS}/{part}.json")
}

/// The file that says that a part or an undivided run is finished.
pub fn final_name(part: Part) -> String {
    if part == Part::WHOLE { "run.json".to_owned() } else { manifest_name(part.number) }
}

/// The list of the files that a finished part has uploaded.
pub fn list_name(part: u64) -> String {
    format!("{PARTS}/{part}.files.json")
}

/// The file in which the job of a part says what it does.
pub fn status_name(part: u64) -> String {
    format!("{PARTS}/{part}.status.json")
}

/// The file that says which work folder writes a part.
pub fn claim_name(part: Part) -> String {
    format!("{PARTS}/{}.of-{}.json", part.number, part.count)
}

/// The folder of a part's [backup](super::backup), with a slash at its end.
pub fn backup_prefix(part: Part) -> String {
    format!("{PARTS}/{}.backup/", part.number)
}

/// The shard that a file belongs to. For `data/part-00007.parquet`, it is 7.
pub fn shard_of(name: &str) -> Option<u64> {
    let (_folder, rest) = name.rsplit_once("/part-")?;
    let (number, _extension) = rest.split_once('.')?;
    number.parse().ok()
}

/// Whether a file is in `stages/`.
pub fn is_of_stages(name: &str) -> bool {
    name.starts_with("stages/")
}

/// Whether a file has the records of a shard.
pub fn is_of_records(name: &str) -> bool {
    name.starts_with(stages::OUTCOMES)
}

/// Whether a file is the manifest of a shard.
pub fn is_shard_manifest(name: &str) -> bool {
    name.starts_with(shard_manifest::FOLDER)
}

/// The note with the usage of a part on a fleet.
pub fn ledger_note(part: Part) -> String {
    format!("{}.usage.json", part.number)
}
