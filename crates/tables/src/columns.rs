//! Matches the columns of a file with those that the caller wants. A wanted name `a.b` is the field `b` of the column
//! `a`.

use std::path::Path;

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};

use crate::nested::nested_value;

/// In the name of a folder, this stands for a missing value.
const MISSING_PARTITION: &str = "__HIVE_DEFAULT_PARTITION__";

/// The values of a row by column. Parquet, Arrow and CSV leave out empty cells.
pub type Columns = Map<String, Value>;

/// Whether a row has a value in this column that nothing else may replace. Each sample begins in the split `train`, so a
/// folder, a key or another column that names its split knows better.
pub fn is_filled(row: &Columns, name: &str) -> bool {
    row.get(name).is_some_and(|value| name != "split" || value != "train")
}

/// Sets a column unless it [`is_filled`].
pub(crate) fn fill_in(row: &mut Columns, name: &str, value: Value) {
    if !is_filled(row, name) {
        row.insert(name.to_owned(), value);
    }
}

/// Whether a column has the wanted name. `Repo Name`, `repo-name` and `repoName` are all `repo_name`. But `_id` is not
/// `id`.
pub fn is_same(column: &str, wanted: &str) -> bool {
    significant_letters(column.trim()).eq(significant_letters(wanted))
}

/// Returns the bytes of a name in lower case, without separators. A separator at the start stays.
fn significant_letters(name: &str) -> impl Iterator<Item = u8> {
    name.bytes()
        .enumerate()
        .filter(|(position, byte)| *position == 0 || !matches!(byte, b' ' | b'_' | b'-'))
        .map(|(_, byte)| byte.to_ascii_lowercase())
}

/// Whether `column` is the wanted one, or may have it as a field.
pub(crate) fn holds(column: &str, wanted: &str) -> bool {
    is_same(column, wanted) || wanted.split_once('.').is_some_and(|(outer, _)| is_same(column, outer))
}

pub(crate) fn is_wanted(column: &str, wanted: &[String]) -> bool {
    wanted.iter().any(|name| holds(column, name))
}

/// Returns `field` for each of the `names` that has the form `column.field`.
pub(crate) fn fields_within<'a>(column: &str, names: &'a [String]) -> impl Iterator<Item = &'a str> {
    let dotted_names = names.iter().filter_map(|name| name.split_once('.'));
    dotted_names.filter(move |(outer, _)| is_same(column, outer)).map(|(_, field)| field)
}

/// Adds the wanted columns that the row spells differently, or has inside another column.
pub(crate) fn add_wanted(columns: &mut Columns, wanted: &[String]) {
    for name in wanted {
        if !columns.contains_key(name)
            && let Some(value) = find(columns, name)
        {
            columns.insert(name.clone(), value);
        }
    }
}

/// Returns a copy of the value with a wanted name.
pub(crate) fn find(columns: &Columns, name: &str) -> Option<Value> {
    let value_of = |name: &str| columns.iter().find(|(column, _)| is_same(column, name)).map(|(_, value)| value);
    if let Some(value) = value_of(name) {
        return Some(value.clone());
    }

    let (outer, inner) = name.split_once('.')?;
    match value_of(outer)? {
        Value::Object(fields) => find(fields, inner),
        // CSV, and some Parquet files, have an object as text.
        Value::String(text) => find(nested_value(text)?.as_object()?, inner),
        _ => None,
    }
}

/// Returns the columns that stand in the names of a file's folders, such as `license=mit/`.
pub fn partitions(file: &Path) -> Columns {
    let decoded = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
    let mut columns = Columns::new();

    for folder in file.parent().into_iter().flatten() {
        if let Some((name, value)) = folder.to_str().and_then(|folder| folder.split_once('='))
            && value != MISSING_PARTITION
        {
            columns.insert(decoded(name), decoded(value).into());
        }
    }
    columns
}

/// Names the type of a value for messages, such as "a list".
pub fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "a list",
        Value::Object(_) => "an object",
    }
}
