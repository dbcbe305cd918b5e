//! Reads the records of `collect` as input, so that a user's own filter fits between `collect` and `run`.

use records::{Function, Meta, RawCode};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tables::Columns;

use super::{
    CollectSettings,
    settings::ItemRules,
    size_limit::{MAX_DEPTH, depth},
};

/// The columns of a record besides `id` and `code`.
pub(super) const COLUMNS: [&str; 7] = ["name", "parameters", "context", "meta", "calls", "extraction", "validation"];

/// Whether rows can be records. A run of an older release has taken them for raw code, and keeps its items.
pub(super) fn are_read(settings: &CollectSettings) -> bool {
    settings.item_rules > ItemRules::V3 && matches!(settings.content_column.as_str(), "content" | "code")
}

/// Whether a row is a record. A filter may have dropped `meta`, or turned an empty context into null.
pub(super) fn is_record(row: &Columns) -> bool {
    let has = |name: &&str| row.get(*name).is_some_and(|value| !value.is_null());
    let has_parameters = has(&"parameters") && nested::<Vec<Value>>(row, "parameters").is_ok();
    let text = |name: &str| row.get(name).and_then(Value::as_str);
    let defines_name = text("name").zip(text("code")).is_some_and(|(name, code)| code.contains(name));
    has_parameters && defines_name && !has(&"content") && ["context", "meta"].iter().any(has)
}

/// Adds what a record knows to its raw code. An error names a column that is not as `collect` writes it.
pub(super) fn complete(mut raw: RawCode, row: &Columns) -> Result<RawCode, String> {
    let text = |name: &str| row.get(name).and_then(Value::as_str).unwrap_or_default();
    let mut code = python::normalize(&raw.content).to_string();
    if !code.ends_with('\n') {
        code.push('\n');
    }
    let function = Function {
        code,
        context: python::normalize(text("context")).to_string(),
        calls: nested(row, "calls")?,
        extraction: nested(row, "extraction")?,
        // A table may have made a text or a number of it.
        validation: row.get("validation").is_some_and(|value| *value == true || *value == 1.0)
            || ["true", "1", "1.0"].contains(&text("validation").to_lowercase().as_str()),
        ..Function::default()
    };
    let mut meta: Meta = nested(row, "meta")?;
    meta.extend(raw.meta.into_iter().filter(|(_, value)| !value.is_null()));
    raw.meta = meta;
    raw.import_code = Vec::from_iter(Some(function.context.clone()).filter(|context| !context.is_empty()));
    raw.collected = Some(Box::new(function));
    Ok(raw)
}

/// Reads a list or an object. CSV has it as text, and Arrow fills the fields that it lacks with null.
fn nested<T: DeserializeOwned + Default>(row: &Columns, name: &str) -> Result<T, String> {
    let Some(cell) = row.get(name).filter(|cell| !cell.is_null() && *cell != "") else { return Ok(T::default()) };
    let mut value = cell.as_str().and_then(tables::nested_value).unwrap_or_else(|| cell.clone());
    if depth(&value) > MAX_DEPTH + 1 {
        return Err(format!("column `{name}` is nested more than {MAX_DEPTH} deep"));
    }
    if let Value::Object(fields) = &mut value {
        fields.retain(|_, field| !field.is_null());
    }
    serde_json::from_value(value).map_err(|error| format!("column `{name}` is not as `collect` writes it: {error}"))
}
