//! Older releases chose other files from the input folders. A run that such a release began keeps that choice.

use std::path::PathBuf;

use collect::{CollectSettings, Listing};
use runtime::manifest::Identity;

/// Lists the input in the older way, if only that gives as many files as the `saved` run has.
///
/// `current` is today's listing. The returned settings make the collector list the input in the older way too.
pub fn older_listing(
    arguments: &[PathBuf],
    settings: &CollectSettings,
    current: &Listing,
    saved: &Identity,
) -> Option<(Listing, CollectSettings)> {
    let saved_count = saved.settings().get("inputs")?["files"].as_u64()?;
    let has_saved_count = |listing: &Listing| listing.inputs.len() as u64 == saved_count;
    if has_saved_count(current) {
        return None;
    }

    let older_settings = CollectSettings { has_older_listing: true, ..settings.clone() };
    let listing = Listing::of(arguments, &older_settings).ok().filter(has_saved_count)?;
    Some((listing, older_settings))
}
