//! Checks our own samples for secrets and control tokens, which an older release may have left in them.
//!
//! A sample does not say which release has collected its code, so all are checked. The tables of other programs are not.

use dataset::input::Dataset;
use records::{Origin, Sample, reason::Reason};
use serde_json::Value;

use crate::sources;

/// The checks for the samples of one input. A run that has led to it may have switched one off.
pub(crate) struct Checks {
    is_run: bool,
    forbids_secrets: bool,
    forbids_control_tokens: bool,
}

impl Checks {
    pub fn of(input: &Dataset) -> Self {
        let sources = sources::of(std::slice::from_ref(input));
        let lists = |setting: &str, name: &str| {
            let mut names = sources.iter().filter_map(|source| source[setting].as_array()).flatten();
            names.any(|listed| listed == name)
        };
        let collects_all = sources.iter().any(|source| source["collect"] == "reference");
        let allows_secrets = ["all", Reason::Secret.as_str()].iter().any(|name| lists("without_screens", name));

        Self {
            is_run: input.identity.settings().get("writer").is_some_and(Value::is_string),
            forbids_secrets: !collects_all && !allows_secrets,
            forbids_control_tokens: !lists("skip_filters", Reason::ControlToken.as_str()),
        }
    }

    /// Whether a sample has a secret, and whether it has a control token.
    pub fn faults_of(&self, sample: &Sample) -> [bool; 2] {
        // The format `reference` has no provenance.
        let is_ours = self.is_run || sample.provenance.contains_key("pipeline_version");
        [
            is_ours && self.forbids_secrets && has_secret(sample),
            is_ours && self.forbids_control_tokens && assemble::control_token_of(sample).is_some(),
        ]
    }
}

/// Looks where the collector looks: at the code, and at the calls that people have written.
fn has_secret(sample: &Sample) -> bool {
    let code = if sample.code.is_empty() { &sample.completion } else { &sample.code };
    let calls = sample
        .examples
        .iter()
        .filter(|example| matches!(example.origin, Some(Origin::Doctest | Origin::Test | Origin::CallSite)));

    let mut texts = [code].into_iter().chain(&sample.traits.original_code).chain(calls.map(|call| &call.input));
    texts.any(|text| collect::has_secret(text))
}
