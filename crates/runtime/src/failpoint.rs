//! Points in the code at which a test can abort the process. With `CASE2CODE_FAILPOINT=NAME=N` it aborts when it
//! reaches the point `NAME` for the `N`th time. Release builds have no such points.

use std::sync::{
    OnceLock,
    atomic::{AtomicI64, Ordering},
};

/// The point that a test has chosen with `CASE2CODE_FAILPOINT`.
struct ArmedFailpoint {
    name: String,
    /// The process aborts at the pass that brings this count to 0.
    passes_left: AtomicI64,
}

/// Aborts the process if the test chose this point and its count is reached.
pub fn pass(name: &str) {
    if is_hit(name) {
        std::process::abort();
    }
}

/// Aborts the process if the test chose the message with this `body`. With `CASE2CODE_FAILPOINT=deliver:TEXT=1`, every
/// message that contains `TEXT` crashes its worker. The variable needs a count, but it is ignored here.
pub fn deliver(body: &[u8]) {
    if let Some(armed) = armed()
        && let Some(text) = armed.name.strip_prefix("deliver:")
        && body.windows(text.len().max(1)).any(|window| window == text.as_bytes())
    {
        std::process::abort();
    }
}

/// Panics if the test chose this record, with `CASE2CODE_FAILPOINT=panic:ID=1`.
pub fn panic_at(id: &str) {
    let Some(armed) = armed() else { return };
    assert!(armed.name.strip_prefix("panic:") != Some(id), "the failpoint of {id}");
}

/// Whether the sandbox should fail on this program. With `CASE2CODE_FAILPOINT=sandbox:TEXT=1`, it fails on all programs
/// that contain `TEXT`.
pub fn breaks_sandbox(program: &str) -> bool {
    let Some(armed) = armed() else { return false };
    armed.name.strip_prefix("sandbox:").is_some_and(|text| program.contains(text))
}

/// Counts a pass of the point `name`, and returns whether the process should abort now. Unlike [`pass`], this lets the
/// caller write half of its data before it aborts.
pub fn is_hit(name: &str) -> bool {
    let Some(armed) = armed() else { return false };
    if armed.name != name {
        return false;
    }

    let passes_left_before = armed.passes_left.fetch_sub(1, Ordering::SeqCst);
    passes_left_before == 1
}

fn armed() -> Option<&'static ArmedFailpoint> {
    static ARMED: OnceLock<Option<ArmedFailpoint>> = OnceLock::new();
    if cfg!(debug_assertions) { ARMED.get_or_init(read_variable).as_ref() } else { None }
}

fn read_variable() -> Option<ArmedFailpoint> {
    let text = std::env::var("CASE2CODE_FAILPOINT").ok()?;
    let (name, passes) = text.rsplit_once('=')?;
    Some(ArmedFailpoint { name: name.to_owned(), passes_left: AtomicI64::new(passes.parse().ok()?) })
}
