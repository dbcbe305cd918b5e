//! Takes over the work folder of the command `sink` of releases up to 0.11.0. That folder was named after its run on the
//! broker, so `run` would not find the outcomes in it.

use std::{fs, path::Path};

use runtime::output_folder::{compat::is_state_of_sink, state_file};

/// If `earlier` is the work folder of a stopped sink, moves it to `folder`. Returns whether it has moved.
///
/// It cannot move to another file system, or onto other files. The run then goes on from the shards in its output.
pub fn move_to(folder: &Path, earlier: &Path) -> bool {
    is_state_of_sink(&state_file(earlier, "")) && fs::rename(earlier, folder).is_ok()
}
