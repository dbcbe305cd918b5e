//! What a run knows before it starts a model or a sandbox.

use collect::{CollectSettings, Listing};
use runtime::manifest::Identity;

/// The input files and the settings.
pub struct Setup {
    pub listing: Listing,
    /// Inputs on the Hub are pinned to their commits here.
    pub collect: CollectSettings,
    /// All that decides which items there are.
    pub collected: Identity,
    /// The same with the settings of the later stages.
    pub identity: Identity,
    /// `identity` in the form of the release that began the run.
    pub comparable: Identity,
}
