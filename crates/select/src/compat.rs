//! Recognises the selections, runs and samples that older releases have written.

use records::{Origin, Sample, reason::Reason};
use runtime::manifest::Identity;

use crate::sources;

/// Whether release 0.8.0 or an earlier one has written this selection. Those stored the paths of their inputs in place
/// of [`sources`], and had no `--sample`.
pub(crate) fn predates_sources(saved: &Identity) -> bool {
    !saved.settings().contains_key(sources::KEY)
}

/// Whether a run checks for benchmarks and counts what it rejects. Runs do so since release 0.8.0, which wrote format 9.
pub(crate) fn checks_for_benchmarks(run: &Identity) -> bool {
    run.first_format >= 9
}

/// Which of today's rules hold for the samples of an input. Its run may have switched one off.
pub(crate) struct Rules {
    forbids_secrets: bool,
    forbids_control_tokens: bool,
}

impl Rules {
    pub fn of(input: &Identity) -> Self {
        let lists = |setting: &str, name: &str| {
            let names = input.settings().get(setting).and_then(|names| names.as_array());
            names.is_some_and(|names| names.contains(&name.into()))
        };
        let collects_all = input.settings().get("collect").is_some_and(|profile| profile == "reference");

        let allows_secrets = ["all", Reason::Secret.as_str()].iter().any(|name| lists("without_screens", name));
        Self {
            forbids_secrets: !collects_all && !allows_secrets,
            forbids_control_tokens: !lists("skip_filters", Reason::ControlToken.as_str()),
        }
    }

    /// Whether another release has made the sample, and left a secret in it, or a control token.
    pub fn are_broken_by(&self, sample: &Sample) -> [bool; 2] {
        let version = sample.provenance.get("pipeline_version");
        if version.is_some_and(|version| version == runtime::format::VERSION) {
            return [false; 2];
        }

        [
            self.forbids_secrets && has_secret(sample),
            self.forbids_control_tokens && assemble::control_token_of(sample).is_some(),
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
