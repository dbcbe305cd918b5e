//! Infers the types of the columns that a user has added to a CSV file, in which every value is a text.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use tables::{Columns, type_name};

use super::{cell_values::parse_scalar, column_names::sample_column};

/// What [`type_name`] calls a text.
const TEXT_TYPE: &str = "a string";

/// Knows which added columns of a CSV file do not hold texts.
pub(super) struct AddedColumnTypes {
    /// The columns whose cells are all numbers or all truth values, apart from empty cells.
    scalar_columns: BTreeSet<String>,
}

impl AddedColumnTypes {
    /// Infers the types from all rows of the file.
    pub fn of(rows: impl Iterator<Item = Columns>) -> Self {
        let mut types_by_column = BTreeMap::<String, BTreeSet<&str>>::new();
        for (name, cell) in rows.flatten() {
            let is_added = sample_column(&name).is_none();
            if is_added && let Some(cell_type) = type_of(&cell) {
                types_by_column.entry(name).or_default().insert(cell_type);
            }
        }

        types_by_column.retain(|_, types| types.len() == 1 && !types.contains(TEXT_TYPE));
        Self { scalar_columns: types_by_column.into_keys().collect() }
    }

    /// Converts the texts in those columns to numbers or truth values.
    pub fn apply(&self, row: &mut Columns) {
        for (name, cell) in row {
            if self.scalar_columns.contains(name) {
                *cell = parse_scalar(cell);
            }
        }
    }
}

/// Returns the name of the type that a cell stands for, or `None` for an empty cell.
fn type_of(cell: &Value) -> Option<&'static str> {
    let value = parse_scalar(cell);
    if value.is_null() {
        return None;
    }
    Some(if has_trailing_zero(cell) { TEXT_TYPE } else { type_name(&value) })
}

/// Whether a cell such as `1.10` would lose a digit as a number. Such a cell is taken for a text, because a program
/// would have written that float as `1.1`. `1.0` is a usual float, and does not count.
fn has_trailing_zero(cell: &Value) -> bool {
    let Some((_, decimals)) = cell.as_str().and_then(|text| text.trim().split_once('.')) else { return false };
    decimals.len() > 1 && decimals.ends_with('0') && decimals.bytes().all(|byte| byte.is_ascii_digit())
}
