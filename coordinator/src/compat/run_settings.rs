//! Lets `case2code run` accept the flags of older releases, and join runs in parts that they have begun.

use assemble::AssembleSettings;
use collect::{CollectSettings, CollectorVersion};
use runtime::manifest::Identity;
use serde_json::json;

/// Switches the collector's screen `context_too_long` off if the flags skip a filter of that name. The first release
/// had this check among the filters of `assemble`.
pub fn skip_moved_filter(assemble: &AssembleSettings, collect: &mut CollectSettings) {
    let rule = "context_too_long".to_owned();
    if assemble.skip_filters.contains(&rule) && !collect.without_screens.contains(&rule) {
        collect.without_screens.push(rule);
    }
}

/// Gives a new part the format of 0.7.0 if the other parts were begun by 0.6.0 or 0.7.0, because all parts need the same
/// columns.
pub fn with_format_of_older_parts(identity: Identity, collect: &CollectSettings) -> anyhow::Result<Identity> {
    // A new part collects in the same way as the other parts. So the older way shows that such a release began them.
    if collect.predates_0_8() { identity.with(json!({ "first_format": 7 })) } else { Ok(identity) }
}

/// Whether 0.10.0 or an older release has begun the run. Those collected and asked in the same way for all tasks, and the
/// run goes on so, because its items are numbered and its answers paid for.
pub fn treats_all_tasks_alike(run: &Identity) -> bool {
    CollectorVersion::of_run(run) < CollectorVersion::V6
}
