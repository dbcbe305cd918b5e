//! Continues work that was begun with flags which 0.11.0 was the last release to accept.
//!
//! No flag can repeat these settings. So they are left out when stored settings become flags, and are set afterwards.

use assemble::AssembleSettings;
use collect::{CollectSettings, Files};
use runtime::manifest::Identity;
use serde_json::{Map, Value};

/// A screen of the collector that the first release had among the filters of `assemble`.
const MOVED_FILTER: &str = "context_too_long";

/// The value of `--files` that read the files of the first release.
const LEGACY_FILES: &str = "legacy";

/// Removes the values that flags refuse from the stored `settings` of a run.
pub fn remove(settings: &mut Map<String, Value>) {
    settings.retain(|name, value| name != "files" || value != LEGACY_FILES);

    if let Some(Value::Array(filters)) = settings.get_mut("skip_filters") {
        filters.retain(|filter| filter != MOVED_FILTER);
    }
}

/// Gives `run` the retired settings of the `saved` run, or of another of its parts.
pub fn restore_run(saved: &Identity, collect: &mut CollectSettings, samples: &mut AssembleSettings) {
    if saved.settings().get("files").is_some_and(|files| files == LEGACY_FILES) {
        collect.files = Files::Legacy;
    }

    // Settings that cannot be read differ from those of the command, which then says so.
    let Ok(stored) = AssembleSettings::from_identity(saved.settings()) else { return };
    samples.restore_retired(&stored);

    let screen = MOVED_FILTER.to_owned();
    if samples.skip_filters.contains(&screen) && !collect.without_screens.contains(&screen) {
        collect.without_screens.push(screen);
    }
}

/// Gives `vary` the retired settings of its `saved` output. Three of them had no effect, but are compared.
pub fn restore_vary(saved: &Identity, samples: &mut AssembleSettings) {
    let Ok(stored) = AssembleSettings::from_identity(saved.settings()) else { return };

    samples.restore_retired(&stored);
    samples.shown = stored.shown;
    samples.min_mutation_score = stored.min_mutation_score;
    samples.max_output_chars = stored.max_output_chars;
}
