//! Reads the output of `case2code collect` as input, so that users can run their own filter between `collect` and
//! `run`.
//!
//! The module `record` describes the columns of that output. The user's filter may have dropped columns, or stored the
//! records in another format.

use std::sync::Once;

use records::{Function, KnownCall, Meta, RawCode};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tables::Columns;

use super::record::{PACKED, Packed};
use crate::{
    CollectSettings,
    parsing::size_limit::{MAX_DEPTH, depth},
};

/// The columns to read besides `id` and `code`. All belong to records except `function_name`. Only samples have that
/// column, so it shows that a row is no record.
pub(crate) const COLUMNS: [&str; 9] =
    ["name", "parameters", "context", "meta", "calls", "extraction", "validation", PACKED, "function_name"];

/// Whether this run recognises records. Their code is in the column `code`.
pub(crate) fn are_read(settings: &CollectSettings) -> bool {
    matches!(settings.content_column.as_str(), "content" | "code")
}

/// Whether a row is a record. A record may lack columns: the user's filter may have dropped them, and CSV and Parquet
/// leave out empty cells.
pub(crate) fn is_record(row: &Columns, settings: &CollectSettings) -> bool {
    let Some(code) = text_in(row, "code") else { return false };
    if !are_read(settings) || has_value(row, "content") {
        return false;
    }

    let has_parameters = has_value(row, "parameters") && nested::<Vec<Value>>(row, "parameters").is_ok();
    let has_name = text_in(row, "name").is_some_and(|name| code.contains(name));
    if has_parameters && has_name && has_any_value(row, &["context", "meta"]) {
        return true;
    }

    // The checks below recognise records that have lost some of the columns above.
    if text_in(row, PACKED).and_then(Packed::read).is_some() {
        return true;
    }

    let has_meta_of_function = has_value(row, "meta") && (has_parameters || has_name);
    let has_columns_of_record =
        has_any_value(row, &["context", "calls", "extraction", "validation"]) || has_meta_of_function;
    has_columns_of_record && has_content_of_record(row, code)
}

/// Whether the cells of a row are like those of a record. Other tables use the same names for their columns.
fn has_content_of_record(row: &Columns, code: &str) -> bool {
    let is_one_function =
        |module: &python::Module| module.statements.len() == 1 && extraction::definitions(module).len() == 1;

    !has_any_value(row, &["import_code", "function_name"])
        && nested::<Meta>(row, "meta").is_ok()
        && nested::<Vec<KnownCall>>(row, "calls").is_ok()
        && text_in(row, "context").is_none_or(may_be_context)
        && python::with_module(code, is_one_function) == Ok(true)
}

/// Whether a text is empty, or is Python that defines something. A single word or number would be valid Python too.
fn may_be_context(text: &str) -> bool {
    let defines_something =
        |module: &python::Module| module.statements.iter().any(|statement| !statement.node.is_expr_stmt());
    text.is_empty() || python::with_module(text, defines_something) == Ok(true)
}

/// Returns the required columns that are missing from a table of records. The list is empty for any other table.
pub(crate) fn lost_columns(has_column: impl Fn(&str) -> bool) -> Vec<&'static str> {
    if !looks_like_records(&has_column) {
        return Vec::new();
    }

    // The column `packed` contains `meta`.
    let needed: &[&str] = if has_column(PACKED) { &["code", "context"] } else { &["code", "context", "meta"] };
    needed.iter().copied().filter(|name| !has_column(name)).collect()
}

/// Whether a table has the column `packed`, or two other signs of records.
fn looks_like_records(has_column: impl Fn(&str) -> bool) -> bool {
    if has_column("content") {
        return false;
    }

    let typical_columns = ["parameters", "context", "calls", "extraction", "validation"];
    let names_its_functions = has_column("name") || (has_column("id") && has_column("context"));
    let has_named_code = names_its_functions && has_column("code");
    let signs = typical_columns.into_iter().filter(|name| has_column(name)).count() + usize::from(has_named_code);
    has_column(PACKED) || signs >= 2
}

/// Says once which columns a table of records has lost. Its functions can still be read.
pub(crate) fn warn_of_lost_columns(has_column: impl Fn(&str) -> bool) {
    static WARNING: Once = Once::new();
    let describe_loss = |column| match column {
        "context" => "lacks `context`, so its functions lose their imports and helpers".to_owned(),
        "meta" => "lacks `meta` and `packed`, so its functions lose their licences".to_owned(),
        other => format!("lacks `{other}`"),
    };

    let losses = Vec::from_iter(lost_columns(has_column).into_iter().map(describe_loss));
    if !losses.is_empty() {
        WARNING.call_once(|| tracing::warn!("a table looks like records of `collect`, but {}", losses.join(", and ")));
    }
}

/// Adds the function in a record to the record's raw code. An error names a column that is not as `collect` writes it.
pub(crate) fn complete(mut raw: RawCode, row: &Columns) -> Result<RawCode, String> {
    let mut code = markup::normalize(&raw.content).to_string();
    if !code.ends_with('\n') {
        code.push('\n');
    }
    let context = markup::normalize(text_in(row, "context").unwrap_or_default()).to_string();
    let mut function = Function { code, context, ..Function::default() };

    // So far, `raw.meta` has the columns beside `meta`, such as `license`. They win over the entries of `meta`.
    let kept_columns = std::mem::take(&mut raw.meta).into_iter().filter(|(_, value)| !value.is_null());
    match text_in(row, PACKED).filter(|text| !text.is_empty()) {
        Some(packed) => restore_from_packed(&mut function, packed, row, kept_columns)?,
        None => restore_from_columns(&mut function, row, kept_columns)?,
    }
    raw.meta = std::mem::take(&mut function.meta);

    if let Some(cell) = row.get("validation").filter(|cell| !cell.is_null()) {
        function.validation = is_true(cell);
    }

    raw.import_code = if function.context.is_empty() { Vec::new() } else { vec![function.context.clone()] };
    raw.collected = Some(Box::new(function));
    Ok(raw)
}

/// Gives a function the nested values in the column `packed`, with the user's edits in the other columns.
fn restore_from_packed(
    function: &mut Function,
    packed: &str,
    row: &Columns,
    kept_columns: impl Iterator<Item = (String, Value)>,
) -> Result<(), String> {
    let packed = Packed::read(packed).ok_or(format!("column `{PACKED}` is not as `collect` writes it"))?;

    let mut meta: Meta = nested(row, "meta").unwrap_or_default();
    meta.extend(kept_columns);
    let calls = if has_value(row, "calls") { nested(row, "calls").ok() } else { None };

    packed.restore(function, meta, calls);
    Ok(())
}

/// Gives a function the nested values of a record that has lost the column `packed`.
fn restore_from_columns(
    function: &mut Function,
    row: &Columns,
    kept_columns: impl Iterator<Item = (String, Value)>,
) -> Result<(), String> {
    function.calls = nested(row, "calls")?;

    function.extraction = nested(row, "extraction")?;
    if let Some(extraction) = &mut function.extraction {
        // The column has an empty name if the function was no method.
        extraction.method.take_if(|name| name.is_empty());
    }

    function.meta = nested(row, "meta")?;
    function.meta.extend(kept_columns);
    Ok(())
}

/// Whether a cell says `true`. A table library may have made a text or a number of it.
fn is_true(cell: &Value) -> bool {
    let is_true_as_text = cell.as_str().is_some_and(|text| ["true", "1", "1.0"].contains(&&*text.to_lowercase()));
    *cell == true || *cell == 1.0 || is_true_as_text
}

/// Reads a cell with a list or an object. An empty cell gives the default.
fn nested<T: DeserializeOwned + Default>(row: &Columns, name: &str) -> Result<T, String> {
    let Some(cell) = row.get(name).filter(|cell| !cell.is_null() && *cell != "") else { return Ok(T::default()) };

    // CSV has the value as text.
    let mut value = cell.as_str().and_then(tables::nested_value).unwrap_or_else(|| cell.clone());
    if depth(&value) > MAX_DEPTH + 1 {
        return Err(format!("column `{name}` is nested more than {MAX_DEPTH} deep"));
    }

    // Arrow fills the fields that an object lacks with null.
    if let Value::Object(fields) = &mut value {
        fields.retain(|_, field| !field.is_null());
    }
    serde_json::from_value(value).map_err(|error| format!("column `{name}` is not as `collect` writes it: {error}"))
}

fn text_in<'a>(row: &'a Columns, column: &str) -> Option<&'a str> {
    row.get(column).and_then(Value::as_str)
}

fn has_value(row: &Columns, column: &str) -> bool {
    row.get(column).is_some_and(|value| !value.is_null())
}

fn has_any_value(row: &Columns, columns: &[&str]) -> bool {
    columns.iter().any(|column| has_value(row, column))
}
