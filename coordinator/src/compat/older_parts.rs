//! Lets a part join a run in parts that an older release has begun.

use collect::compat::{RULES_OF_0_8, rules_of};
use runtime::manifest::Identity;
use serde_json::json;

/// Gives a new part the format of 0.7.0 if the other parts were begun by 0.6.0 or 0.7.0, because all parts need the same
/// columns.
pub fn with_their_format(identity: Identity) -> anyhow::Result<Identity> {
    // A new part takes the rules of the other parts, so the rules show which release began them.
    if rules_of(&identity) < RULES_OF_0_8 { identity.with(json!({ "first_format": 7 })) } else { Ok(identity) }
}
