//! Continues the work of the command `sink` of releases up to 0.11.0.
//!
//! A sink named its work folder after its run on the broker, so `run` would not find the outcomes in it. And the sink of a
//! part wrote a claim into the output, but no status.

use std::{fs, path::Path};

use runtime::output_folder::{compat::is_state_of_sink, state_file};

use crate::part::Part;

/// Whether this is the work folder of a stopped sink.
pub fn is_work_folder(folder: &Path) -> bool {
    is_state_of_sink(&state_file(folder, ""))
}

/// If `earlier` is the work folder of a stopped sink, moves it to `folder`. Returns whether it has moved.
///
/// It cannot move to another file system, or onto other files. The run then goes on from the shards in its output.
pub fn move_work_folder(earlier: &Path, folder: &Path) -> bool {
    is_work_folder(earlier) && fs::rename(earlier, folder).is_ok()
}

/// Returns the part whose claim has this file name, such as `1.of-3.json`, if the run has several parts.
pub fn claimed_part(name: &str) -> Option<Part> {
    let (number, count) = name.strip_suffix(".json")?.split_once(".of-")?;
    let part = Part { number: number.parse().ok()?, count: count.parse().ok()? };
    if part.count > 1 { Some(part) } else { None }
}
