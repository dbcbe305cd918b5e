//! Converts the values in a settings file or in a Python call to command-line arguments.

use std::{any::TypeId, ffi::OsString};

use clap::{Arg, ArgAction};
use serde_json::{Map, Value};

use crate::error::Failure;

/// The settings whose value may be an object: a table in TOML, or a dict in Python.
pub(super) const TAKING_OBJECTS: [&str; 4] = ["extra_body", "llm_header", "reviewer", "reader"];
/// The settings that take a list of two values as a range.
const RANGES: [&str; 3] = ["pass_rate", "rules", "shown"];
/// The numeric settings for which `false` means 0.
const OFF_AT_ZERO: [&str; 10] = [
    "derive",
    "distractors",
    "float_tolerance",
    "inputs",
    "min_mutation_score",
    "mutants",
    "reattempts",
    "repair",
    "revise",
    "variants",
];

/// The arguments that give a flag this value.
pub(super) fn arguments(flag: &Arg, value: &Value) -> Result<Vec<OsString>, Failure> {
    let name = flag.get_long().unwrap_or_default();
    let key = name.replace('-', "_");
    let value_texts = texts(&key, value);

    // A switch is a flag without a value.
    if matches!(flag.get_action(), ArgAction::SetTrue) {
        return match value_texts.into_iter().next().map(as_truth_value).as_deref() {
            Some("true") => Ok(vec![format!("--{name}").into()]),
            Some("false") | None => Ok(Vec::new()),
            Some(other) => Err(Failure::Usage(format!("settings: {key} must be true or false, not `{other}`"))),
        };
    }

    let takes_bool = flag.get_value_parser().type_id() == TypeId::of::<bool>();
    let flag_values = match value {
        _ if takes_bool => value_texts.into_iter().map(as_truth_value).collect(),
        Value::Bool(true) => vec![meaning_of_true(&key)?.to_owned()],
        Value::Bool(false) => Vec::from_iter(meaning_of_false(flag, &key).map(str::to_owned)),
        _ => value_texts,
    };
    Ok(flag_values.into_iter().map(|text| format!("--{name}={text}").into()).collect())
}

/// Writes the usual words for yes and no as `true` and `false`. Any other text stays as it is.
fn as_truth_value(text: String) -> String {
    match text.to_lowercase().as_str() {
        "true" | "1" | "yes" | "on" => "true".to_owned(),
        "false" | "0" | "no" | "off" => "false".to_owned(),
        _ => text,
    }
}

/// The value that `true` stands for in a setting that is not a boolean.
fn meaning_of_true(key: &str) -> Result<&'static str, Failure> {
    match key {
        "review" => Ok("on"),
        "structured" => Ok("json"),
        "derive" | "repair" | "revise" => Ok("1"),
        "cache" => {
            tracing::warn!("`cache` takes the name of a folder; the answers go to the folder `true`");
            Ok("true")
        }
        _ => Err(Failure::Usage(format!("settings: {key} needs a value, and cannot be true"))),
    }
}

/// The value that `false` stands for in a setting that is not a boolean. `None` leaves the flag out.
fn meaning_of_false(flag: &Arg, key: &str) -> Option<&'static str> {
    if matches!(key, "review" | "structured") {
        return Some("off");
    }
    if OFF_AT_ZERO.contains(&key) {
        return Some("0");
    }

    if let Some(default) = flag.get_default_values().first() {
        tracing::warn!("`{key}` cannot be switched off, and stays {}", default.display());
    }
    None
}

/// The values of a setting as they would be written on the command line.
pub(super) fn texts(key: &str, value: &Value) -> Vec<String> {
    // A value such as `extra_body` becomes JSON text, which is compared when a run is continued. The keys are sorted,
    // so that their order does not count as a difference.
    let mut value = value.clone();
    value.sort_all_objects();

    match &value {
        Value::Null => Vec::new(),
        Value::String(text) => vec![text.clone()],
        Value::Array(ends) if ends.len() == 2 && RANGES.contains(&key) => vec![joined(key, ends, "..")],
        Value::Array(prices) if !prices.is_empty() && key == "price" => vec![joined(key, prices, ",")],
        Value::Array(values) => values.iter().flat_map(|value| texts(key, value)).collect(),
        Value::Object(headers) if key == "llm_header" => {
            headers.iter().map(|(name, value)| format!("{name}: {}", texts("", value).concat())).collect()
        }
        Value::Object(settings) if matches!(key, "reviewer" | "reader") => vec![flags_of_role(settings)],
        other => vec![other.to_string()],
    }
}

fn joined(key: &str, values: &[Value], separator: &str) -> String {
    let value_texts: Vec<String> = values.iter().map(|value| texts(key, value).concat()).collect();
    value_texts.join(separator)
}

/// The value of `--reviewer` or `--reader`. Each of these flags configures the model for one role, and takes that
/// model's settings as a quoted command line.
fn flags_of_role(settings: &Map<String, Value>) -> String {
    let mut words = Vec::new();
    for (key, value) in settings {
        let flag = format!("--{}", key.replace('_', "-"));
        match value {
            Value::Bool(true) => words.push(flag),
            Value::Bool(false) => tracing::warn!("a role cannot switch `{key}` off; give it its own `llm_url`"),
            _ => {
                for text in texts(&key.replace('-', "_"), value) {
                    words.extend([flag.clone(), text]);
                }
            }
        }
    }

    let quoter = shlex::Quoter::new().allow_nul(true);
    quoter.join(words.iter().map(String::as_str)).expect("only a NUL byte could be refused")
}
