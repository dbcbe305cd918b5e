//! Continues the runs of older releases with the same settings.

use collect::compat::{RULES_OF_0_10, rules_of};
use runtime::manifest::Identity;

/// Whether 0.10.0 or an older release has begun the run. Those collected and asked in the same way for all tasks, and the
/// run goes on so, because its stored settings say so, and its answers are paid for.
pub fn treats_all_tasks_alike(run: &Identity) -> bool {
    rules_of(run) <= RULES_OF_0_10
}
