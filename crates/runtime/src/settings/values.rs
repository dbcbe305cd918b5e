//! Writes the values of a settings file or of a Python call as the texts of their flags.

use std::{any::TypeId, ffi::OsString};

use clap::{Arg, ArgAction};
use serde_json::{Map, Value};

use crate::error::Failure;

/// The settings that take a table.
pub(super) const TABLES: [&str; 4] = ["extra_body", "llm_header", "reviewer", "reader"];
/// The settings that take a pair as a range.
const RANGES: [&str; 3] = ["pass_rate", "rules", "shown"];
/// The numbers that `false` sets to 0.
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
    let mut values = texts(&key, value);
    let is_switch = matches!(flag.get_action(), ArgAction::SetTrue);
    if is_switch || flag.get_value_parser().type_id() == TypeId::of::<bool>() {
        values = values.into_iter().map(as_truth_value).collect();
    } else if let Value::Bool(is_on) = value {
        values = Vec::from_iter(switched(flag, &key, *is_on)?.map(str::to_owned));
    }
    if !is_switch {
        return Ok(values.into_iter().map(|value| format!("--{name}={value}").into()).collect());
    }
    match values.first().map(String::as_str) {
        Some("true") => Ok(vec![format!("--{name}").into()]),
        Some("false") | None => Ok(Vec::new()),
        Some(other) => Err(Failure::Usage(format!("settings: {key} must be true or false, not `{other}`"))),
    }
}

fn as_truth_value(text: String) -> String {
    match text.to_lowercase().as_str() {
        "true" | "1" | "yes" | "on" => "true".to_owned(),
        "false" | "0" | "no" | "off" => "false".to_owned(),
        _ => text,
    }
}

/// What `true` or `false` means for a flag that takes other values. `None` leaves the flag out.
fn switched(flag: &Arg, key: &str, is_on: bool) -> Result<Option<&'static str>, Failure> {
    Ok(match (key, is_on) {
        ("review", true) => Some("on"),
        ("structured", true) => Some("json"),
        ("derive" | "repair" | "revise", true) => Some("1"),
        ("cache", true) => {
            tracing::warn!("`cache` takes the name of a folder; the answers go to the folder `true`");
            Some("true")
        }
        (_, true) => return Err(Failure::Usage(format!("settings: {key} needs a value, and cannot be true"))),
        ("review" | "structured", false) => Some("off"),
        (_, false) if OFF_AT_ZERO.contains(&key) => Some("0"),
        (_, false) => {
            if let [default, ..] = flag.get_default_values() {
                tracing::warn!("`{key}` cannot be switched off, and stays {}", default.display());
            }
            None
        }
    })
}

/// The values of a setting as they would be written on the command line.
pub(super) fn texts(key: &str, value: &Value) -> Vec<String> {
    let joined = |values: &[Value], separator| {
        let texts: Vec<String> = values.iter().map(|value| texts(key, value).concat()).collect();
        vec![texts.join(separator)]
    };
    let mut value = value.clone();
    // A run compares these texts when it is continued.
    value.sort_all_objects();
    match &value {
        Value::Null => Vec::new(),
        Value::String(text) => vec![text.clone()],
        Value::Array(ends) if ends.len() == 2 && RANGES.contains(&key) => joined(ends, ".."),
        Value::Array(prices) if !prices.is_empty() && key == "price" => joined(prices, ","),
        Value::Array(values) => values.iter().flat_map(|value| texts(key, value)).collect(),
        Value::Object(headers) if key == "llm_header" => {
            headers.iter().map(|(name, value)| format!("{name}: {}", texts("", value).concat())).collect()
        }
        Value::Object(settings) if matches!(key, "reviewer" | "reader") => vec![flags_of_role(settings)],
        other => vec![other.to_string()],
    }
}

fn flags_of_role(settings: &Map<String, Value>) -> String {
    let mut words = Vec::new();
    for (key, value) in settings {
        let flag = format!("--{}", key.replace('_', "-"));
        match value {
            Value::Bool(true) => words.push(flag),
            Value::Bool(false) => tracing::warn!("a role cannot switch `{key}` off; give it its own `llm_url`"),
            _ => words.extend(texts(&key.replace('-', "_"), value).into_iter().flat_map(|text| [flag.clone(), text])),
        }
    }
    let quoter = shlex::Quoter::new().allow_nul(true);
    quoter.join(words.iter().map(String::as_str)).expect("only a NUL byte could be refused")
}
