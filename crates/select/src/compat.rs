//! Recognises the selections that older releases have written.

use runtime::manifest::Identity;

use crate::sources;

/// Whether release 0.8.0 or an earlier one has written this selection. Those stored the paths of their inputs in place
/// of [`sources`], and had no `--sample`.
pub(crate) fn predates_sources(saved: &Identity) -> bool {
    !saved.settings().contains_key(sources::KEY)
}
