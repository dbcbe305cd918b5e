//! Lets a part join a run in parts that an older release has begun.

use std::path::Path;

use collect::{
    CURRENT_RULES, CollectSettings,
    compat::{RULES_OF_0_8, RULES_OF_0_10, rules_of},
};
use runtime::{error::Failure, manifest::Identity};
use serde_json::json;

/// Gives a new part the format of 0.7.0 if the other parts were begun by 0.6.0 or 0.7.0, because all parts need the same
/// columns.
pub fn with_their_format(identity: Identity) -> anyhow::Result<Identity> {
    // A new part takes the rules of the other parts, so the rules show which release began them.
    if rules_of(&identity) < RULES_OF_0_8 { identity.with(json!({ "first_format": 7 })) } else { Ok(identity) }
}

/// Fails if today's collector may give an item of the `run` to another part than its release did. Some functions would
/// then be made twice, and others never. `advice` says how to make the remaining ones in a new run.
///
/// Only parts without `--shared-index` are at risk, because they take the items in turn, by number.
pub fn ensure_same_items(
    run: &Identity,
    settings: &CollectSettings,
    out: &Path,
    advice: impl FnOnce() -> String,
) -> Result<(), Failure> {
    let rules = rules_of(run);
    let takes_turns = run.parts > 1 && !run.shared_index;

    // 0.10.0 finds the same items, but accepts other ones. With these two flags, that changes which items there are.
    let counts_accepted = !settings.exclude.is_empty() || settings.max_functions.is_some();
    let has_same_numbers = rules == CURRENT_RULES || (rules == RULES_OF_0_10 && !counts_accepted);
    if has_same_numbers || !takes_turns {
        return Ok(());
    }

    Err(Failure::Usage(format!(
        "--out {}: an older release has begun this run, and may have divided its functions among the parts in another \
         way. Finish it with that release, or go on in a new run.{}",
        out.display(),
        advice()
    )))
}
