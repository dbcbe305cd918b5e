//! Where a derived function comes from. With `--derive`, a model writes a new function from a seed.

use serde::{Deserialize, Serialize};

/// Where a derived function comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Lineage {
    /// See [`crate::Traits::parent`].
    pub parent: String,
    /// See [`crate::Traits::level`].
    pub level: u32,
    /// See [`crate::Traits::family`].
    pub family: String,
    /// The number of this function among those that are derived from its seed, from 1.
    pub variant: u32,
    /// The source of the seed, without comments and docstrings.
    pub seed: String,
    /// What the model meant the function to do. Only the reviewer sees it.
    pub intent: String,
    /// Whether the reviewer has mended an unintended bug in the function. That is allowed once.
    #[serde(skip_serializing_if = "crate::is_false")]
    pub is_mended: bool,
}

/// The name, level, family and split of a sample from which a new function is derived.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ancestor {
    /// The name of the function. If it is empty, the last function is meant.
    pub name: String,
    /// See [`crate::Traits::level`].
    pub level: u32,
    /// See [`crate::Traits::family`].
    pub family: Option<String>,
    /// Whether the row is in the validation split.
    pub validation: bool,
}
