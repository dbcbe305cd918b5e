//! Ends a process whose folder is deleted or moved while it works.
//!
//! The lock file disappears with the folder, so a new run can begin under the same name. Without this guard, the old
//! process would write into the files of the new run.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, Weak},
};

use parking_lot::Mutex;

use crate::error::Failure;

static GUARDS: Mutex<Vec<Weak<FolderGuard>>> = Mutex::new(Vec::new());

/// Guards a folder until it is dropped.
pub(crate) struct FolderGuard {
    folder: PathBuf,
    is_lost: Box<dyn Fn(&Path) -> bool + Send + Sync>,
}

impl FolderGuard {
    /// Begins to guard `folder`. `is_lost` gets the folder, and says whether it has been deleted or moved.
    pub fn new(folder: &Path, is_lost: impl Fn(&Path) -> bool + Send + Sync + 'static) -> Arc<Self> {
        let guard = Arc::new(Self { folder: folder.to_owned(), is_lost: Box::new(is_lost) });
        GUARDS.lock().push(Arc::downgrade(&guard));
        guard
    }
}

/// Ends the process if `file` is in a guarded folder that has been deleted or moved. Call this before changing a file.
///
/// The process exits at once, because cleaning up would delete files of the new run.
pub fn exit_if_lost(file: &Path) {
    let guards = GUARDS.lock();
    for guard in guards.iter().filter_map(Weak::upgrade) {
        if file.starts_with(&guard.folder) && (guard.is_lost)(&guard.folder) {
            let folder = guard.folder.display();
            let failure =
                Failure::Unavailable(format!("{folder} was deleted or moved while this process worked in it"));
            crate::print_note!("error: {failure}; repeat the command, unless another one has taken its place");
            std::process::exit(failure.exit_code().into());
        }
    }
}
