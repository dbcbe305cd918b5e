//! Refuses to continue saved work with other settings. The message says what differs, and how to start anew.

use std::{fmt::Display, path::Path};

use serde_json::{Map, Value};

use crate::error::Failure;

/// If two lists differ and are longer than this together, a message only names the setting.
const MAX_SHOWN_BYTES: usize = 300;

/// Checks that work is continued with the settings with which it began. An error names `location`, where the work is
/// saved, and what differs.
pub fn ensure_same_identity(before: &Value, now: &Value, location: impl Display) -> Result<(), Failure> {
    let differences = differences("", before, now);
    if differences.is_empty() {
        return Ok(());
    }

    Err(Failure::Usage(format!(
        "{location} was begun with different inputs or settings: {}; use the same ones, or choose another folder",
        differences.join(", ")
    )))
}

/// The sentence that tells the user how to delete the work in `place`, which is a folder or a URL.
pub fn advice_to_start_anew(place: &Path) -> String {
    let place = place.to_string_lossy();
    let place = place.strip_prefix("file://").unwrap_or(&place);
    let is_folder = !place.contains("://");

    match shlex::try_quote(place) {
        Ok(word) if is_folder => {
            format!("To discard its results and start from scratch, run `rm -r {word}` and repeat the command")
        }
        _ => {
            format!("To discard its results and start from scratch, delete all files in {place} and repeat the command")
        }
    }
}

/// Adds [`advice_to_start_anew`] to a refusal.
pub fn with_advice(refusal: &dyn Display, place: &Path) -> Failure {
    Failure::Conflict { problem: refusal.to_string(), advice: advice_to_start_anew(place) }
}

/// Describes each difference between two values of the setting `name`, as in `seed (was 1, is 2)`. Objects are compared
/// key by key. An empty `name` means that the values are objects with all settings.
pub fn differences(name: &str, before: &Value, now: &Value) -> Vec<String> {
    if before == now {
        return Vec::new();
    }
    if let (Value::Object(before), Value::Object(now)) = (before, now) {
        return differences_of_objects(name, before, now);
    }

    let is_hash = name.ends_with(".hash");
    let is_long_list = before.is_array() && before.to_string().len() + now.to_string().len() > MAX_SHOWN_BYTES;
    if is_hash || is_long_list { vec![name.to_owned()] } else { vec![format!("{name} (was {before}, is {now})")] }
}

fn differences_of_objects(name: &str, before: &Map<String, Value>, now: &Map<String, Value>) -> Vec<String> {
    let is_top_level = name.is_empty();
    let new_keys = now.keys().filter(|key| !before.contains_key(*key));

    let mut found = Vec::new();
    for key in before.keys().chain(new_keys) {
        // Another version of the program may have more or fewer settings, so a missing one is no difference.
        let is_in_both = before.contains_key(key) && now.contains_key(key);
        if is_top_level && !is_in_both {
            continue;
        }

        let inner_name = if is_top_level { key.clone() } else { format!("{name}.{key}") };
        let value_before = before.get(key).unwrap_or(&Value::Null);
        let value_now = now.get(key).unwrap_or(&Value::Null);
        found.extend(differences(&inner_name, value_before, value_now));
    }
    found
}
