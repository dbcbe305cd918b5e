//! Lets `case2code run` accept the flags of older releases, and continue their runs with the same settings.

use assemble::AssembleSettings;
use collect::{
    CollectSettings,
    compat::{RULES_OF_0_10, rules_of},
};
use runtime::manifest::Identity;

/// Switches the collector's screen `context_too_long` off if the flags skip a filter of that name. The first release
/// had this check among the filters of `assemble`.
pub fn skip_moved_filter(assemble: &AssembleSettings, collect: &mut CollectSettings) {
    let rule = "context_too_long".to_owned();
    if assemble.skip_filters.contains(&rule) && !collect.without_screens.contains(&rule) {
        collect.without_screens.push(rule);
    }
}

/// Whether 0.10.0 or an older release has begun the run. Those collected and asked in the same way for all tasks, and the
/// run goes on so, because its stored settings say so, and its answers are paid for.
pub fn treats_all_tasks_alike(run: &Identity) -> bool {
    rules_of(run) <= RULES_OF_0_10
}
