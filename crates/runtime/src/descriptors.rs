//! The limit of open files and connections.

use nix::sys::resource::{Resource, getrlimit, setrlimit};

/// Raises the limit as far as the process is allowed to. The usual limit of 1,024 is too low for the input files and
/// `--concurrency` connections.
pub fn raise_limit() {
    let limits = getrlimit(Resource::RLIMIT_NOFILE);
    let raised = limits.and_then(|(_, hard_limit)| setrlimit(Resource::RLIMIT_NOFILE, hard_limit, hard_limit));
    if let Err(error) = raised {
        tracing::warn!(%error, "cannot raise the limit of open files (`ulimit -n`)");
    }
}
