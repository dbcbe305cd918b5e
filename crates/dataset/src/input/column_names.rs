//! Recognises the columns of samples, also if another program has changed the spelling of their names.

use std::sync::LazyLock;

use records::Sample;
use tables::{Columns, is_filled, is_same};

use crate::output::{Layout, columns::Column, rows::Row as _};

/// All columns that a sample can have.
pub(super) static SAMPLE_COLUMNS: LazyLock<Vec<Column>> =
    LazyLock::new(|| Sample::columns(Layout { legacy_columns: true, has_difficulty: true, ..Layout::default() }));

/// Returns the column of samples that has exactly this name.
pub(super) fn sample_column(name: &str) -> Option<&'static Column> {
    static BY_NAME: LazyLock<foldhash::HashMap<&str, &Column>> =
        LazyLock::new(|| SAMPLE_COLUMNS.iter().map(|column| (column.name, column)).collect());
    BY_NAME.get(name).copied()
}

/// If `name` is another spelling of a known column, such as `Function Name`, returns our spelling. Other names stay.
pub(super) fn standard_name(name: String) -> String {
    match respelled(&name) {
        Some(standard) => standard.to_owned(),
        None => name,
    }
}

/// Gives the columns of a row their standard names. A column keeps its name if the row already has another value under the
/// standard one.
pub(super) fn with_standard_names(mut row: Columns) -> Columns {
    let renames: Vec<(String, &str)> =
        row.keys().filter_map(|name| respelled(name).map(|standard| (name.clone(), standard))).collect();

    for (name, standard) in renames {
        let would_overwrite = is_filled(&row, standard) && row[standard] != row[&name];
        if !would_overwrite {
            let cell = row.shift_remove(&name).unwrap_or_default();
            row.insert(standard.to_owned(), cell);
        }
    }
    row
}

/// Returns our spelling of a known column, or `None` if `name` is unknown or already has that spelling.
fn respelled(name: &str) -> Option<&'static str> {
    if sample_column(name).is_some() {
        return None;
    }
    SAMPLE_COLUMNS.iter().map(|column| column.name).find(|known| is_same(name, known))
}
