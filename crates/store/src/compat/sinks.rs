//! Continues the work of the command `sink` of releases up to 0.11.0.
//!
//! A sink named its work folder after its run on the broker, so `run` would not find the outcomes in it. And the sink of a
//! part wrote a claim into the output, but no status. Its workers followed no plan, and had settings of their own.

use std::{fs, path::Path};

use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{compat::is_state_of_sink, saved_identity, state_file},
};
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::{
    part::Part,
    sink::state::{StateEvent, read_events},
};

/// What a sink has stored about a worker.
#[derive(Deserialize)]
struct StoredWorker {
    settings: Map<String, Value>,
}

/// Whether a stopped sink has written to this folder.
pub fn is_folder_of_sink(folder: &Path) -> bool {
    is_state_of_sink(&state_file(folder, ""))
}

/// Returns the identity that is saved in `folder`. That of a sink gets the settings of its first workers, so that the
/// remaining functions are made as the finished ones were.
pub fn identity_with_workers(folder: &Path) -> Result<Option<Identity>, Failure> {
    let saved = saved_identity(folder)?;
    let Some(identity) = saved.as_ref().filter(|_| is_folder_of_sink(folder)) else { return Ok(saved) };

    let mut added = Map::new();
    for event in read_events(folder)? {
        let StateEvent::Worker(json) = event else { continue };
        let worker: StoredWorker = serde_json::from_str(&json)?;

        // A worker with one role has that role's model, which need not be the writer's.
        if worker.settings.get("role").is_some_and(|role| role != "writer") {
            continue;
        }
        for (name, value) in worker.settings {
            if !identity.settings().contains_key(&name) {
                added.entry(name).or_insert(value);
            }
        }
    }
    Ok(Some(identity.with(added)?))
}

/// If `earlier` is the work folder of a stopped sink, moves it to `folder`. Returns whether it has moved.
///
/// It cannot move to another file system, or onto other files. The run then goes on from the shards in its output.
pub fn move_work_folder(earlier: &Path, folder: &Path) -> bool {
    is_folder_of_sink(earlier) && fs::rename(earlier, folder).is_ok()
}

/// Returns the part whose claim has this file name, such as `1.of-3.json`, if the run has several parts.
pub fn claimed_part(name: &str) -> Option<Part> {
    let (number, count) = name.strip_suffix(".json")?.split_once(".of-")?;
    let part = Part { number: number.parse().ok()?, count: count.parse().ok()? };
    if part.count > 1 { Some(part) } else { None }
}
