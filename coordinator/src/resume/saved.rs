//! The identity that a run has stored, in any format, and whether a command fits it.

use std::{collections::BTreeSet, fmt::Display, path::PathBuf};

use collect::{CollectSettings, content_identity};
use dataset::output::read;
use records::{Rejection, Sample};
use runtime::{
    error::Failure,
    format::{VERSION, ensure_readable},
    saved_state::ensure_same_identity,
};
use serde_json::{Map, Value, json};

use crate::identity::to_map;

/// Hashes of templates, each with the key that names the user's own. Built-in templates may change in an upgrade.
const TEMPLATES: [(&str, &str); 4] = [
    ("wording", "wording_file"),
    ("prompt_sha256", "prompts_dir"),
    ("structured_prompt_sha256", "prompts_dir"),
    ("repair_prompt_sha256", "prompts_dir"),
];

/// The format of a stored identity. Formats 1 and 2 both call themselves schema 1.
pub fn format_of(identity: &Value) -> u64 {
    match identity["schema"].as_u64() {
        Some(schema @ 2..) => schema,
        _ if identity["inputs"].is_array() || identity.get("rendering_blake3").is_some() => 1,
        _ => 2,
    }
}

/// The program that has stored an identity, if the format tells.
pub fn release_of(identity: &Value) -> Option<&'static str> {
    match format_of(identity) {
        1 => Some("0.1.0 (a76d395)"),
        2 => Some("0.1.0 (8f9fe95)"),
        _ => None,
    }
}

/// The versions that took part in a finished run, and this one. `run` is its `run.json`.
pub fn versions_after(run: &Value) -> Vec<String> {
    let released = || release_of(&run["identity"]).map(str::to_owned).into_iter().collect();
    let mut versions: Vec<String> = serde_json::from_value(run["versions"].clone()).unwrap_or_else(|_| released());
    if !versions.iter().any(|version| version == VERSION) {
        versions.push(VERSION.to_owned());
    }
    versions
}

/// Settings that a format does not have, with the values that say what its program did.
pub fn implied_settings(identity: &Value) -> Map<String, Value> {
    match format_of(identity) {
        1 => to_map(json!({ "mutants": 0, "min_mutation_score": 0.0, "legacy_columns": true, "frugal": false,
 "files": "legacy" })),
        2 => to_map(json!({
            "answers": 1, "added_inputs": 0, "keep_raw": false, "for_eval": false, "legacy_columns": false,
            "frugal": identity["writer"] == "auto", "files": "legacy",
        })),
        _ => Map::new(),
    }
}

/// The files that a command reads.
#[derive(Clone, Copy)]
pub struct Sources<'a> {
    pub arguments: &'a [PathBuf],
    pub settings: &'a CollectSettings,
}

/// Checks that a command with the identity `now` continues the run that has stored `saved` at `location`.
pub fn ensure_continues(
    saved: &Value,
    now: &Map<String, Value>,
    sources: Option<Sources<'_>>,
    location: impl Display,
) -> Result<(), Failure> {
    ensure_readable(format_of(saved), &location)?;
    let mut now = now.clone();
    for (hash, own) in TEMPLATES {
        if now.get(own).is_none_or(Value::is_null) {
            now.remove(hash);
        }
    }
    // The user's templates may move, because their hashes are compared.
    for key in ["schema", "version", "wording_file", "prompts_dir"] {
        now.remove(key);
    }
    if saved["version"] != VERSION {
        now.remove("sandbox_image_digest"); // the image contains a part of the program
    }
    if format_of(saved) == 1 {
        if let Some(Value::Array(screens)) = now.get_mut("without_screens") {
            screens.retain(|screen| screen != "context_too_long"); // it was one of `skip_filters`
        }
        // Format 1 has these lists in another order than the command.
        for key in ["task", "skip_filters"] {
            let entries = |list: &Value| Some(list.as_array()?.iter().map(Value::to_string).collect::<BTreeSet<_>>());
            if now.get(key).and_then(entries) == entries(&saved[key]) {
                now.remove(key);
            }
        }
    }
    if let Some(Sources { arguments, settings }) = sources.filter(|_| saved["inputs"].is_array()) {
        let mut excluded = Vec::new();
        for folder in &settings.exclude {
            excluded.extend(read::parts::<Sample>(folder)?.into_iter().chain(read::parts::<Rejection>(folder)?));
        }
        let inputs = tokio::task::block_in_place(|| content_identity::of_arguments(arguments, settings))?;
        now.insert("inputs".into(), inputs);
        now.insert("decontaminate".into(), content_identity::of_files(&settings.decontaminate)?);
        now.insert("exclude".into(), content_identity::of_files(&excluded)?);
    }
    let mut before = implied_settings(saved);
    before.extend(to_map(saved.clone()));
    ensure_same_identity(&Value::Object(before), &Value::Object(now), location)
}
