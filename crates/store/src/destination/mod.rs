//! Where the output of a run goes.
//!
//! With a URL as `--out`, or with parts, a process writes to a work folder. Each finished file is uploaded from there
//! and then deleted, so whatever is left in that folder is what still has to be uploaded. All other runs write
//! straight to the output, and have no work folder.
//!
//! - [`claim`] ties a work folder and the output to each other.
//! - `moving` moves the files of written shards, and `uploads` lists them.
//! - [`backup`] copies the outcomes whose shards are not written yet, so that they are not paid for again.
//! - `finishing` uploads the rest and writes `run.json`, for which `merge` adds up the parts.
//! - [`board`] has the status of each part, and `notes` has other small files that must outlive a work folder.
//! - [`remote`] and `multipart` talk to the store, and [`names`] has the names of the files in it.

pub mod backup;
pub mod board;
pub mod claim;
mod finishing;
pub mod merge;
mod moving;
mod multipart;
pub mod names;
mod notes;
pub mod remote;
pub(crate) mod uploads;

use std::{
    path::{Path, PathBuf},
    sync::atomic::AtomicBool,
};

use tokio::sync::Mutex;

use self::{backup::Backup, remote::Remote};
use crate::part::Part;

/// How many files are uploaded or read at once.
const TRANSFERS_AT_ONCE: usize = 8;

/// Where one part of a run is written.
pub struct Destination {
    /// The work folder, or else the output itself.
    pub folder: PathBuf,
    /// The part that this process writes.
    pub part: Part,
    /// The output. `None` if `folder` is the output itself.
    pub remote: Option<Remote>,
    /// Is used only if there is a `remote`.
    pub backup: Mutex<Backup>,
    /// Whether this process has begun to upload.
    has_uploaded: AtomicBool,
    /// Whether this process has written its claim into the output.
    has_claimed: AtomicBool,
    /// Whether the shards in the work folder have the current format. Shards of an older release stay in the folder until
    /// opening the run has converted them.
    may_move_shards: AtomicBool,
}

impl Destination {
    /// `remote` is `None` if `folder` is the output itself.
    pub fn new(folder: PathBuf, remote: Option<Remote>, part: Part) -> Self {
        Self {
            backup: Mutex::new(Backup::new(&folder, part)),
            folder,
            remote,
            part,
            has_uploaded: false.into(),
            has_claimed: false.into(),
            may_move_shards: false.into(),
        }
    }
}

/// The folder in which a run writes `part` of the output `out`.
pub fn folder_of_run(out: &Path, work_dir: Option<&Path>, part: Part) -> PathBuf {
    let name = if part == Part::WHOLE { "run".into() } else { format!("run.part-{}-of-{}", part.number, part.count) };
    local_folder(out, work_dir, &name, part)
}

/// The output `out` itself, or its work folder if it is a URL or has parts. `name` is the name of that work folder.
pub fn local_folder(out: &Path, work_dir: Option<&Path>, name: &str, part: Part) -> PathBuf {
    let out_text = out.to_string_lossy();
    let is_url = out_text.contains("://");
    if !is_url && part == Part::WHOLE {
        return out.to_owned();
    }
    if let Some(work_dir) = work_dir {
        return work_dir.join(name);
    }

    // `out` becomes a relative path that cannot lead out of `.case2code-sink`.
    let out_as_path = out_text.replace("://", "/").replace("..", "up");
    Path::new(".case2code-sink").join(out_as_path.trim_start_matches('/')).join(name)
}
