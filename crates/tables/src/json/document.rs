//! Finds the rows in a JSON object that holds a whole table. `orient` is the argument of pandas' `to_json` that writes
//! a layout.
//!
//! A split is a subset of a dataset, such as `train` or `test`. Pandas' `orient="split"` is unrelated.

use serde_json::Value;

use crate::{
    Columns, Options,
    columns::{fill_in, is_wanted},
    items,
};

/// Tries each layout in turn. Returns `None` if the object is a single row.
pub(super) fn rows(object: Columns, options: &Options) -> Option<Vec<Value>> {
    if let Some(Value::Array(names)) = object.get("columns")
        && let Some(Value::Array(data)) = object.get("data")
    {
        return from_names_and_data(names, data);
    }
    if has_lists_of_rows(&object, options) {
        return Some(from_lists_of_rows(object, options));
    }
    if let Some(length) = common_length_of_lists(&object) {
        return Some(from_column_lists(object, length));
    }

    // In the remaining layouts, all values are objects.
    if object.is_empty() || !object.values().all(Value::is_object) {
        return None;
    }
    if let Some(rows) = from_table_per_split(&object, options) {
        return Some(rows);
    }
    // `{"0": row, "1": row}`, which is `orient="index"`.
    if object.values().filter_map(Value::as_object).any(|row| has_wanted_column(row, options)) {
        return Some(object.into_values().collect());
    }
    Some(from_column_objects(object))
}

fn has_wanted_column(row: &Columns, options: &Options) -> bool {
    row.keys().any(|name| is_wanted(name, &options.columns))
}

/// Reads `{"columns": ["a", "b"], "data": [[1, 2], …]}`, which is `orient="split"`.
fn from_names_and_data(names: &[Value], data: &[Value]) -> Option<Vec<Value>> {
    let names: Vec<String> =
        names.iter().map(|name| name.as_str().map_or_else(|| name.to_string(), str::to_owned)).collect();

    let mut rows = Vec::new();
    for cells in data {
        let row = names.iter().cloned().zip(cells.as_array()?.iter().cloned()).collect();
        rows.push(Value::Object(row));
    }
    Some(rows)
}

/// Whether the object has a list of rows, and is not a row itself. The object counts as a row if one of its wanted
/// columns holds a string or a list of strings.
fn has_lists_of_rows(object: &Columns, options: &Options) -> bool {
    let is_text_cell = |value: &Value| value.is_string() || value[0].is_string();
    let is_row_itself = object.iter().any(|(name, value)| is_text_cell(value) && is_wanted(name, &options.columns));

    !is_row_itself && object.values().any(|value| is_list_of_rows(value, options))
}

fn is_list_of_rows(value: &Value, options: &Options) -> bool {
    let is_row = |row: &Columns| has_wanted_column(row, options) || !items::lists_in(row, &[], options).is_empty();
    value.as_array().is_some_and(|entries| entries.iter().filter_map(Value::as_object).any(is_row))
}

/// Reads `{"data": [row, …]}`, which is also `orient="table"`, and `{"train": [row, …], "test": [row, …]}`.
fn from_lists_of_rows(object: Columns, options: &Options) -> Vec<Value> {
    let mut all_rows = Vec::new();

    for (key, value) in object {
        if is_list_of_rows(&value, options)
            && let Value::Array(rows) = value
        {
            all_rows.extend(with_split(rows, &key, options));
        }
    }
    all_rows
}

/// Returns `None` unless all values are lists of the same length.
fn common_length_of_lists(object: &Columns) -> Option<usize> {
    let length = object.values().next()?.as_array()?.len();
    let is_common = object.values().all(|value| value.as_array().is_some_and(|list| list.len() == length));
    is_common.then_some(length)
}

/// Reads `{"a": [1, …], "b": [2, …]}`, as `to_dict` writes it.
fn from_column_lists(mut object: Columns, length: usize) -> Vec<Value> {
    let mut rows = Vec::new();

    for position in 0..length {
        let row = object.iter_mut().map(|(name, cells)| (name.clone(), cells[position].take())).collect();
        rows.push(Value::Object(row));
    }
    rows
}

/// Reads `{"train": table, "test": table}`, where each table has a list or an object for each column. Returns `None` if
/// the object has another layout.
fn from_table_per_split(object: &Columns, options: &Options) -> Option<Vec<Value>> {
    let is_column = |value: &Value| value.is_array() || value.is_object();
    let is_table = |table: &Columns| has_wanted_column(table, options) && table.values().all(is_column);
    if !object.values().filter_map(Value::as_object).all(is_table) {
        return None;
    }

    let mut all_rows = Vec::new();
    for (split, table) in object {
        let rows_of_table = rows(table.as_object()?.clone(), options)?;
        all_rows.extend(with_split(rows_of_table, split, options));
    }
    Some(all_rows)
}

/// Reads `{"a": {"0": 1, …}, "b": {"0": 2, …}}`, which is `orient="columns"`, the default of pandas.
fn from_column_objects(object: Columns) -> Vec<Value> {
    let mut rows_by_index = Columns::new();

    for (column, cells) in object {
        let Value::Object(cells) = cells else { continue };
        for (index, cell) in cells {
            let row = rows_by_index.entry(index).or_insert_with(|| Value::Object(Columns::new()));
            row[&column] = cell;
        }
    }
    rows_by_index.into_values().collect()
}

/// If the column `split` is wanted, sets it to `key` in each row that does not have it yet.
fn with_split(mut rows: Vec<Value>, key: &str, options: &Options) -> Vec<Value> {
    if is_wanted("split", &options.columns) {
        for row in rows.iter_mut().filter_map(Value::as_object_mut) {
            fill_in(row, "split", key.into());
        }
    }
    rows
}
