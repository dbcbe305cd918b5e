//! Recognises the selections and runs that older releases have written.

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
