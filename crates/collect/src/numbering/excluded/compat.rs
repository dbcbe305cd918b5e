//! The manifests of 0.9.0 count failed functions, but do not mark them. Only the table then says which have failed.

use std::collections::BTreeMap;

use records::reason::Reason;
use serde::Deserialize;

use super::known::KnownFunction;

/// What the notes in a manifest say about failed functions.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct FailureNotes {
    of_functions: FunctionCounts,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct FunctionCounts {
    rejected: BTreeMap<Reason, u64>,
}

impl FailureNotes {
    /// Whether the notes count failures, although none of the manifest's `rejected_functions` is marked.
    pub fn hide_failures(&self, rejected_functions: &[KnownFunction]) -> bool {
        let counts_failures = self.of_functions.rejected.keys().any(|reason| reason.is_failure());
        counts_failures && !rejected_functions.iter().any(|function| function.has_failed)
    }
}
