//! Recognises the input of a run that an older release has begun.
//!
//! Such a run goes on under today's collector, but keeps the identity that it has stored. Its parts must agree on that
//! identity, and their shared index is named after it. The rules in an identity say in which form it describes files:
//!
//! | rules | releases | the form |
//! | --- | --- | --- |
//! | 1 | up to 0.6.0 | `file_times`, or `content_identity` for a run of format 1 |
//! | 2 | 0.7.0 | `file_times` |
//! | 3, 4 and 5 | 0.8.0, 0.9.0 and 0.10.0 | `file_digests`, which is nearly today's |
//! | 6 | 0.11.0 | today's |

mod content_identity;
mod file_digests;
pub(crate) mod file_names;
mod file_times;

use std::path::PathBuf;

use runtime::{error::Failure, format::ITEM_RULES, manifest::Identity};
use serde::Deserialize as _;
use serde_json::{Map, Value, json};

use crate::{CURRENT_RULES, CollectSettings, InputIdentity, Listing};

pub(crate) const RULES_OF_0_6: u64 = 1;
/// The rules of the runs that 0.8.0 has begun.
pub const RULES_OF_0_8: u64 = 3;
/// The rules of the runs that 0.10.0 has begun.
pub const RULES_OF_0_10: u64 = 5;

/// Returns the rules with which a run began.
pub fn rules_of(run: &Identity) -> u64 {
    run.settings().get(ITEM_RULES).and_then(Value::as_u64).unwrap_or(RULES_OF_0_6)
}

/// The input of a command that continues the `saved` run.
#[derive(Clone, Copy)]
pub struct ContinuedInput<'a> {
    /// The identity of the run, or of another part of it.
    pub saved: &'a Identity,
    /// The command's arguments.
    pub arguments: &'a [PathBuf],
    /// The files of the arguments.
    pub listing: &'a Listing,
    /// The command's settings.
    pub settings: &'a CollectSettings,
}

impl ContinuedInput<'_> {
    /// Returns the command's `identity` in the form of the saved one. Unchanged files are described alike in both then.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn in_saved_form(&self, identity: Identity) -> Result<Identity, Failure> {
        let rules = rules_of(self.saved);
        if rules >= CURRENT_RULES || !self.saved.settings().contains_key("inputs") {
            return Ok(identity);
        }

        let files = if self.saved.has_content_hashes() {
            content_identity::describe(self.arguments, self.settings)?
        } else if rules < RULES_OF_0_8 {
            file_times::describe(self)?
        } else if rules <= RULES_OF_0_10 {
            file_digests::describe(self, &identity)?
        } else {
            json!({})
        };

        let mut restated = Map::from(identity.with(files)?);
        if self.saved.settings().contains_key(ITEM_RULES) {
            restated.insert(ITEM_RULES.into(), json!(rules));
        } else {
            restated.shift_remove(ITEM_RULES);
        }
        Ok(Identity::new(restated)?)
    }

    /// Returns what an identity says about the files of a setting.
    fn files_in(identity: &Identity, setting: &str) -> Option<InputIdentity> {
        InputIdentity::deserialize(identity.settings().get(setting)?).ok()
    }

    /// Whether a file's licence may change without a change in the items that a part has. Parts that take turns rely on
    /// the numbers of items, and `--licenses` makes one item of a whole file.
    fn tolerates_other_licenses(&self) -> bool {
        self.saved.parts <= 1 || self.saved.shared_index || self.settings.licenses.is_empty()
    }
}

/// Says that the input counts as unchanged, although its hash cannot be computed again.
fn warn_of_weak_check(cause: &str, compared: &str) {
    tracing::warn!(
        "an older release has begun the run, and {cause}; the input counts as unchanged, because {compared} are the same"
    );
}
