//! The identities that each release has stored, and what they mean today.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

/// The format of a stored identity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Format {
    V1,
    V2,
    V3,
    V4,
}

impl Format {
    /// Formats 1 and 2 both call themselves schema 1, so their fields tell them apart.
    pub fn of(stored: &Map<String, Value>) -> Self {
        match stored.get("schema").and_then(Value::as_u64) {
            Some(4..) => Self::V4,
            Some(3) => Self::V3,
            Some(2) => Self::V2,
            _ if has_content_hashes(stored) || stored.contains_key("rendering_blake3") => Self::V1,
            _ => Self::V2,
        }
    }

    /// The release that wrote this format. Later ones store their version.
    pub fn release(self) -> Option<&'static str> {
        match self {
            Self::V1 => Some("0.1.0 (a76d395)"),
            Self::V2 => Some("0.1.0 (8f9fe95)"),
            Self::V3 | Self::V4 => None,
        }
    }

    /// The stored settings, and those that their release did not have, with the values that say what it did.
    pub fn complete(self, stored: &Map<String, Value>) -> Map<String, Value> {
        let is_auto = stored.get("writer").is_some_and(|writer| writer == "auto");
        // The last format without the setting, the setting, and its value up to that format. The first match holds.
        let added = [
            (Self::V1, "mutants", json!(0)),
            (Self::V1, "min_mutation_score", json!(0.0)),
            (Self::V1, "legacy_columns", json!(true)),
            (Self::V1, "frugal", json!(false)),
            (Self::V2, "legacy_columns", json!(false)),
            (Self::V2, "frugal", json!(is_auto)),
            (Self::V2, "files", json!("legacy")),
            (Self::V2, "answers", json!(1)),
            (Self::V2, "added_inputs", json!(0)),
            (Self::V2, "keep_raw", json!(false)),
            (Self::V2, "for_eval", json!(false)),
            (Self::V4, "derive", json!(0)),
            (Self::V4, "variants", json!(0)),
        ];
        let has_model = stored.get("writer").is_some_and(|writer| writer != "builtin");
        let added = added.into_iter().chain(has_model.then(|| (Self::V3, "review", json!("off"))));
        let mut settings = stored.clone();
        for (_, name, value) in added.filter(|(last, ..)| self <= *last) {
            settings.entry(name).or_insert(value);
        }
        settings
    }

    /// Changes the settings of a command where this format has stored the same ones differently.
    pub fn align(self, now: &mut Map<String, Value>, stored: &Map<String, Value>) {
        if self != Self::V1 {
            return;
        }
        if let Some(Value::Array(screens)) = now.get_mut("without_screens") {
            screens.retain(|screen| screen != "context_too_long"); // it was one of `skip_filters`
        }
        // These lists have another order than in the command.
        for name in ["task", "skip_filters"] {
            let entries = |list: &Value| Some(list.as_array()?.iter().map(Value::to_string).collect::<BTreeSet<_>>());
            if now.get(name).and_then(entries) == stored.get(name).and_then(entries) {
                now.remove(name);
            }
        }
    }
}

/// The first format of a run that does not store it. All runs before format 4 have the same columns, once they are upgraded.
pub(super) fn first_format(stored: &Map<String, Value>) -> u64 {
    if stored.get("reviewable") == Some(&Value::Bool(true)) { 4 } else { 3 }
}

/// A run that began before format 11 keeps all names under `--names auto`, which was not yet the default.
pub(super) fn keep_names(settings: &mut Map<String, Value>, first_format: u64) {
    if let Some(names) = settings.get_mut("names").filter(|names| *names == "auto" && first_format < 11) {
        *names = json!("keep");
    }
}

/// Format 1 identifies input files by their bytes. A run that it began keeps these hashes.
pub(super) fn has_content_hashes(stored: &Map<String, Value>) -> bool {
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
