//! Restores the type of a cell when the file format has not preserved that type. CSV stores every value as text, and
//! pandas stores integers as floats if their column has an empty cell.

use serde_json::{Value, json};
use tables::list_or_object;

use crate::output::columns::{Column, ColumnType};

/// The strings that programs write for a missing number, in lower case.
const EMPTY_NUMBERS: [&str; 6] = ["", "nan", "na", "<na>", "none", "null"];

/// [`parse_scalar`] leaves longer texts as they are.
const MAX_SCALAR_BYTES: usize = 24;
/// A longer text is no number, even in a column of numbers.
const MAX_NUMBER_BYTES: usize = 31;

/// Converts a cell to the type of its column. An empty cell becomes null. The error names the column.
pub(super) fn typed(cell: Value, column: &Column) -> Result<Value, String> {
    match column.column_type {
        ColumnType::Text if may_hold_messages(column) && is_messages(&cell) => Ok(nested(cell)),
        ColumnType::OptionalText | ColumnType::OptionalJson if cell == "" => Ok(Value::Null),
        ColumnType::Text | ColumnType::OptionalText if cell.is_number() => Ok(as_text(&cell).into()),
        ColumnType::Text | ColumnType::OptionalText => Ok(cell),
        ColumnType::Flag => convert_scalar(&cell, column, as_flag, "true or false"),
        ColumnType::Count | ColumnType::OptionalCount => convert_scalar(&cell, column, as_count, "a count"),
        ColumnType::Share | ColumnType::OptionalShare => convert_scalar(&cell, column, as_share, "a number"),
        _ => Ok(nested(cell)),
    }
}

/// Whether `--chat` turns the text in this column into a list of messages.
pub(super) fn may_hold_messages(column: &Column) -> bool {
    matches!(column.name, "prompt" | "completion")
}

/// Applies `convert` to a cell that is not empty. `wanted` describes the column's type for the error.
fn convert_scalar(
    cell: &Value,
    column: &Column,
    convert: fn(&Value) -> Option<Value>,
    wanted: &str,
) -> Result<Value, String> {
    if parse_scalar(cell).is_null() {
        return Ok(Value::Null);
    }
    convert(cell).ok_or_else(|| format!("`{}` is {:.50}, not {wanted}", column.name, cell.to_string()))
}

/// Any number but 0 counts as true.
fn as_flag(cell: &Value) -> Option<Value> {
    let flag = match parse_scalar(cell).as_bool() {
        Some(flag) => flag,
        None => as_number(cell)? != 0.0,
    };
    Some(flag.into())
}

fn as_count(cell: &Value) -> Option<Value> {
    let number = as_number(cell)?;
    let is_count = number.fract() == 0.0 && (0.0..=f64::from(i32::MAX)).contains(&number);
    if is_count { Some(json!(number as i64)) } else { None }
}

fn as_share(cell: &Value) -> Option<Value> {
    as_number(cell).map(|number| json!(number))
}

fn as_number(cell: &Value) -> Option<f64> {
    match cell {
        Value::String(text) if text.len() <= MAX_NUMBER_BYTES => text.trim().parse().ok(),
        _ => cell.as_f64(),
    }
}

/// If a cell is a text that spells a number, a truth value or an empty value, returns that value. Otherwise it returns the
/// cell as it is. A text such as `007`, which no program would write for a number, stays a text.
pub(super) fn parse_scalar(cell: &Value) -> Value {
    let text = match cell.as_str() {
        Some(text) if text.len() <= MAX_SCALAR_BYTES => text.trim().to_ascii_lowercase(),
        _ => return cell.clone(),
    };
    if EMPTY_NUMBERS.contains(&text.as_str()) {
        return Value::Null;
    }

    let Ok(value) = serde_json::from_str::<Value>(&text) else { return cell.clone() };
    // The parser also reads `12e3` and very large integers as floats. They have no decimal point, and stay texts.
    let is_decimal_fraction = value.is_f64() && text.contains('.');
    if value.is_boolean() || value.is_i64() || is_decimal_fraction { value } else { cell.clone() }
}

/// Returns a text as it is, and any other value as JSON.
pub(super) fn as_text(cell: &Value) -> String {
    cell.as_str().map_or_else(|| cell.to_string(), str::to_owned)
}

/// Reads a list or an object that was saved as text. Any other cell stays as it is.
pub(super) fn nested(cell: Value) -> Value {
    cell.as_str().and_then(list_or_object).unwrap_or(cell)
}

/// Whether a cell holds a list of messages, perhaps saved as text.
pub(super) fn is_messages(cell: &Value) -> bool {
    let starts_with_message = |list: &Value| list[0].get("role").is_some();

    match cell.as_str() {
        Some(text) => text.starts_with("[{") && list_or_object(text).is_some_and(|list| starts_with_message(&list)),
        None => starts_with_message(cell),
    }
}
