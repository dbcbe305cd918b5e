//! The pieces of a run's identity that its stored state is compared by.
//!
//! The identity of a run describes the input, and has all settings that change the output. A run is saved with its
//! identity, and only a command with the same identity may continue it.

use assemble::AssembleSettings;
use collect::InputIdentity;
use records::message::RunId;
use runtime::manifest::Identity;
use serde::{Deserialize as _, Serialize};
use serde_json::json;

/// Returns what an identity says about the input files. Returns `None` for a run of format 1, and for the output of a
/// command other than a run.
pub fn input_of(identity: &Identity) -> Option<InputIdentity> {
    InputIdentity::deserialize(identity.settings().get("inputs")?).ok()
}

/// Returns those settings of the identity that control how samples are assembled.
pub fn of_samples(settings: &AssembleSettings) -> anyhow::Result<Identity> {
    Identity::new(json!({ "wording_file": settings.wording }))?.with(settings.identity())
}

/// Derives the id of a run from a hash of `source`.
pub fn derive_run_id(source: impl Serialize) -> RunId {
    let hash = blake3::hash(json!(source).to_string().as_bytes());
    RunId(hash.to_hex()[..16].to_owned())
}
