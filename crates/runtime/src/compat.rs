//! Converts the identities that older releases have stored. An identity is the input and the settings of a run.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use crate::format::ITEM_RULES;

/// The format of a stored identity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum IdentityFormat {
    V1,
    V2,
    V3,
    /// Format 4 and all later ones.
    V4,
}

impl IdentityFormat {
    /// Recognises the format of the `stored` settings.
    pub fn of(stored: &Map<String, Value>) -> Self {
        match stored.get("schema").and_then(Value::as_u64) {
            Some(4..) => Self::V4,
            Some(3) => Self::V3,
            Some(2) => Self::V2,
            // Formats 1 and 2 both call themselves schema 1, so their fields tell them apart.
            _ if has_content_hashes(stored) || stored.contains_key("rendering_blake3") => Self::V1,
            _ => Self::V2,
        }
    }

    /// The release that wrote this format. `None` for the formats in which a release stores its version.
    pub fn release(self) -> Option<&'static str> {
        match self {
            Self::V1 => Some("0.1.0 (a76d395)"),
            Self::V2 => Some("0.1.0 (8f9fe95)"),
            Self::V3 | Self::V4 => None,
        }
    }

    /// Returns the `stored` settings together with those that did not exist yet in this format. Each added setting gets
    /// the value that describes how the old release behaved.
    pub fn complete(self, stored: &Map<String, Value>) -> Map<String, Value> {
        let has_auto_writer = stored.get("writer").is_some_and(|writer| writer == "auto");
        let has_model = stored.get("writer").is_some_and(|writer| writer != "builtin");

        // A setting keeps its first value, so the value for an older format wins over that for a newer one.
        let mut settings = stored.clone();
        let mut add_if_missing = |name: &str, value: Value| {
            settings.entry(name).or_insert(value);
        };

        if self == Self::V1 {
            add_if_missing("mutants", json!(0));
            add_if_missing("min_mutation_score", json!(0.0));
            add_if_missing("legacy_columns", json!(true));
            add_if_missing("frugal", json!(false));
        }
        if self <= Self::V2 {
            add_if_missing("legacy_columns", json!(false));
            add_if_missing("frugal", json!(has_auto_writer));
            add_if_missing("files", json!("legacy"));
            add_if_missing("answers", json!(1));
            add_if_missing("added_inputs", json!(0));
            add_if_missing("keep_raw", json!(false));
            add_if_missing("for_eval", json!(false));
        }
        add_if_missing("derive", json!(0));
        add_if_missing("variants", json!(0));
        if self <= Self::V3 && has_model {
            add_if_missing("review", json!("off"));
        }

        settings
    }

    /// Prepares `now`, the settings of a command, for a comparison with the `stored` ones. Format 1 wrote some settings
    /// in another way, which must not count as a difference.
    pub fn align(self, now: &mut Map<String, Value>, stored: &Map<String, Value>) {
        if self != Self::V1 {
            return;
        }

        // Format 1 listed the screen `context_too_long` under `skip_filters`, so its `without_screens` never contains
        // that name.
        if let Some(Value::Array(screens)) = now.get_mut("without_screens") {
            screens.retain(|screen| screen != "context_too_long");
        }

        // Format 1 stored these lists in another order. Removing a list from `now` leaves it out of the comparison.
        for name in ["task", "skip_filters"] {
            if now.get(name).and_then(as_set) == stored.get(name).and_then(as_set) {
                now.remove(name);
            }
        }
    }
}

fn as_set(list: &Value) -> Option<BTreeSet<String>> {
    Some(list.as_array()?.iter().map(Value::to_string).collect())
}

/// The format in which a run began, for an identity that does not store it. All runs before format 4 count as format 3,
/// because they have the same columns once they are upgraded.
pub(crate) fn first_format(stored: &Map<String, Value>) -> u64 {
    if stored.get("reviewable") == Some(&Value::Bool(true)) { 4 } else { 3 }
}

/// Turns `--names auto` into `--names keep` for a run that began before format 11. `auto` became the default only then,
/// and the older run has kept all names.
pub(crate) fn keep_names(settings: &mut Map<String, Value>, first_format: u64) {
    if first_format < 11
        && let Some(names) = settings.get_mut("names")
        && *names == "auto"
    {
        *names = json!("keep");
    }
}

/// Adds the setting `ITEM_RULES` if it is missing. Its value is the version of the rules by which a run's input
/// becomes items of work. Runs of 0.6.0 and older lack it, and have version 1.
pub(crate) fn add_item_rules(settings: &mut Map<String, Value>) {
    settings.entry(ITEM_RULES).or_insert(json!(1));
}

/// Whether the input files are identified by their bytes. Format 1 did that, and a run that began in format 1 keeps
/// doing so.
pub(crate) fn has_content_hashes(stored: &Map<String, Value>) -> bool {
    stored.get("inputs").is_some_and(Value::is_array)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::manifest::Identity;

    #[test]
    fn an_older_identity_gains_settings_but_is_written_as_it_was() -> anyhow::Result<()> {
        let cases = [
            (json!({ "schema": 1, "inputs": [], "writer": "auto", "gone": 1 }), json!([0, true, false, "legacy"])),
            (json!({ "schema": 1, "writer": "auto", "mutants": 60 }), json!([60, false, true, "legacy"])),
            (json!({ "schema": 3, "writer": "auto", "files": "all" }), json!([null, null, null, "all"])),
        ];
        for (stored, expected) in cases {
            let identity = Identity::from_json(&stored, "the test")?;
            let added = ["mutants", "legacy_columns", "frugal", "files"].map(|name| identity.settings().get(name));
            assert_eq!(json!(added), expected);
            assert_eq!(json!(identity).to_string(), stored.to_string());
        }
        Ok(())
    }
}
