//! Reads the records of `collect` as input, so that a user's own filter fits between `collect` and `run`.

use std::sync::Once;

use records::{Function, KnownCall, Meta, RawCode};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tables::Columns;

use super::{
    CollectSettings,
    record::{PACKED, Packed},
    settings::ItemRules,
    size_limit::{MAX_DEPTH, depth},
};

/// The columns of a record besides `id` and `code`, and the one that tells a sample from it.
pub(super) const COLUMNS: [&str; 9] =
    ["name", "parameters", "context", "meta", "calls", "extraction", "validation", PACKED, "function_name"];

/// Whether rows can be records. A run of an older release has taken them for raw code, and keeps its items.
pub(super) fn are_read(settings: &CollectSettings) -> bool {
    settings.item_rules > ItemRules::V3 && matches!(settings.content_column.as_str(), "content" | "code")
}

/// Whether a row is a record. A filter may have dropped columns, and CSV and Parquet leave out empty cells.
pub(super) fn is_record(row: &Columns, settings: &CollectSettings) -> bool {
    let has = |name: &&str| row.get(*name).is_some_and(|value| !value.is_null());
    let text = |name: &str| row.get(name).and_then(Value::as_str);
    let Some(code) = text("code").filter(|_| are_read(settings) && !has(&"content")) else { return false };

    let has_parameters = has(&"parameters") && nested::<Vec<Value>>(row, "parameters").is_ok();
    let has_name = text("name").is_some_and(|name| code.contains(name));
    if has_parameters && has_name && ["context", "meta"].iter().any(has) {
        return true;
    }
    if !settings.has_current_rules() {
        return false;
    }
    if text(PACKED).and_then(Packed::read).is_some() {
        return true;
    }

    // Other tables use these names too, so their content must fit.
    let has_own_columns = ["context", "calls", "extraction", "validation"].iter().any(has)
        || has(&"meta") && (has_parameters || has_name);
    has_own_columns
        && !["import_code", "function_name"].iter().any(has)
        && nested::<Meta>(row, "meta").is_ok()
        && nested::<Vec<KnownCall>>(row, "calls").is_ok()
        && text("context").is_none_or(may_be_context)
        && python::with_module(code, |module| module.statements.len() == 1 && module.definitions().len() == 1)
            == Ok(true)
}

/// A word or a number in another table's column `context` is Python too, but defines nothing.
fn may_be_context(text: &str) -> bool {
    let defines = |module: &python::Module| module.statements.iter().any(|statement| !statement.node.is_expr_stmt());
    text.is_empty() || python::with_module(text, defines) == Ok(true)
}

/// The columns that a table of records needs and lacks. Empty for any other table. `has` says whether it has a column.
pub(super) fn lost_columns(has: impl Fn(&str) -> bool) -> Vec<&'static str> {
    let own = ["parameters", "context", "calls", "extraction", "validation"];
    let has_key = has("name") || has("id") && has("context");
    let signs = own.into_iter().filter(|name| has(name)).count() + usize::from(has_key && has("code"));
    if has("content") || !has(PACKED) && signs < 2 {
        return Vec::new();
    }

    let needed: &[&str] = if has(PACKED) { &["code", "context"] } else { &["code", "context", "meta"] };
    needed.iter().copied().filter(|name| !has(name)).collect()
}

/// Says once which columns a table of records has lost. Its functions can still be read.
pub(super) fn warn_of_lost_columns(has: impl Fn(&str) -> bool) {
    static WARNING: Once = Once::new();
    let loss_of = |column| match column {
        "context" => "lacks `context`, so its functions lose their imports and helpers".to_owned(),
        "meta" => "lacks `meta` and `packed`, so its functions lose their licences".to_owned(),
        other => format!("lacks `{other}`"),
    };
    let losses = Vec::from_iter(lost_columns(has).into_iter().map(loss_of));
    if !losses.is_empty() {
        WARNING.call_once(|| tracing::warn!("a table looks like records of `collect`, but {}", losses.join(", and ")));
    }
}

/// Adds what a record knows to its raw code. An error names a column that is not as `collect` writes it.
pub(super) fn complete(mut raw: RawCode, row: &Columns) -> Result<RawCode, String> {
    let text = |name: &str| row.get(name).and_then(Value::as_str).unwrap_or_default();
    let mut code = python::normalize(&raw.content).to_string();
    if !code.ends_with('\n') {
        code.push('\n');
    }
    let mut function =
        Function { code, context: python::normalize(text("context")).to_string(), ..Function::default() };

    // Columns beside `meta`, such as `license`, win over its entries.
    let columns = std::mem::take(&mut raw.meta).into_iter().filter(|(_, value)| !value.is_null());
    if text(PACKED).is_empty() {
        function.calls = nested(row, "calls")?;
        function.extraction = nested(row, "extraction")?;
        function.extraction.iter_mut().for_each(|extraction| _ = extraction.method.take_if(|name| name.is_empty()));
        raw.meta = nested(row, "meta")?;
        raw.meta.extend(columns);
    } else {
        let packed = Packed::read(text(PACKED)).ok_or(format!("column `{PACKED}` is not as `collect` writes it"))?;
        let mut meta: Meta = nested(row, "meta").unwrap_or_default();
        meta.extend(columns);
        let calls = row.get("calls").filter(|cell| !cell.is_null()).and_then(|_| nested(row, "calls").ok());
        packed.restore(&mut function, meta, calls);
        raw.meta = std::mem::take(&mut function.meta);
    }

    // A table may have made a text or a number of it.
    if let Some(cell) = row.get("validation").filter(|cell| !cell.is_null()) {
        let is_true_as_text = ["true", "1", "1.0"].contains(&text("validation").to_lowercase().as_str());
        function.validation = *cell == true || *cell == 1.0 || is_true_as_text;
    }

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
