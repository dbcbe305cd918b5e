//! Turns the cells of a row into a sample, and restores the types that a format has lost. CSV stores every value as
//! text. pandas stores integers as floats if their column has an empty cell. An empty value may be null or missing.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::LazyLock,
};

use records::Sample;
use serde_json::{Value, json};
use tables::{Columns, is_same, list_or_object, type_name};

use super::SPLIT;
use crate::output::{
    Layout,
    columns::{Column, ColumnType},
    episodes,
    rows::{Row as _, UNKNOWN_ORIGIN, replace_origins},
};

static COLUMNS: LazyLock<Vec<Column>> =
    LazyLock::new(|| Sample::columns(Layout { legacy_columns: true, has_difficulty: true, ..Layout::default() }));

/// Columns that say where a row was. pandas and `datasets` save their index under these names.
const POSITIONS: [&str; 5] = [SPLIT, "", "index", "Unnamed: 0", "__index_level_0__"];

/// What programs write for an empty number.
const NO_NUMBERS: [&str; 6] = ["", "nan", "na", "<na>", "none", "null"];

/// The name of one of our columns, however it is spelt. Other names stay.
pub(super) fn own_name(name: String) -> String {
    let mut own = COLUMNS.iter().map(|column| column.name).chain([SPLIT]);
    if own.clone().any(|own| own == name) { name } else { own.find(|own| is_same(&name, own)).map_or(name, Into::into) }
}

/// The row with [`own_name`]s. A column that has that name already wins.
pub(super) fn with_own_names(mut row: Columns) -> Columns {
    let others: Vec<String> = row.keys().filter(|name| own_name((*name).clone()) != **name).cloned().collect();
    for name in others {
        let own = own_name(name.clone());
        if row.get(&own).is_none_or(|cell| *cell == row[&name]) {
            let cell = row.shift_remove(&name).unwrap_or_default();
            row.insert(own, cell);
        }
    }
    row
}

/// The columns of a CSV file that a user has added, and whose cells are all numbers or all truth values.
pub(super) struct AddedTypes(BTreeSet<String>);

impl AddedTypes {
    pub fn of(rows: impl Iterator<Item = Columns>) -> Self {
        let mut kinds = BTreeMap::<String, BTreeSet<&str>>::new();
        for (name, cell) in rows.flatten().filter(|(name, _)| COLUMNS.iter().all(|column| column.name != name)) {
            let value = plain_value(&cell);
            let kind = if has_trailing_zero(&cell) { "a string" } else { type_name(&value) };
            kinds.entry(name).or_default().extend((!value.is_null()).then_some(kind));
        }
        Self(
            kinds
                .into_iter()
                .filter(|(_, kinds)| kinds.len() == 1 && !kinds.contains("a string"))
                .map(|it| it.0)
                .collect(),
        )
    }

    pub fn apply(&self, row: &mut Columns) {
        row.iter_mut().filter(|(name, _)| self.0.contains(*name)).for_each(|(_, cell)| *cell = plain_value(cell));
    }
}

/// Whether a cell such as `1.10` would lose a digit as a number. Programs write floats as `1.1` or `1.0`.
fn has_trailing_zero(cell: &Value) -> bool {
    let decimals = cell.as_str().and_then(|text| text.trim().split_once('.')).map(|(_, decimals)| decimals);
    decimals.is_some_and(|it| it.len() > 1 && it.ends_with('0') && it.bytes().all(|byte| byte.is_ascii_digit()))
}

/// A text as a number, a truth value or null, if it is one. `007` is a text.
fn plain_value(cell: &Value) -> Value {
    let Some(text) = cell.as_str().filter(|text| text.len() < 25).map(|text| text.trim().to_ascii_lowercase()) else {
        return cell.clone();
    };
    let is_exact = |it: &Value| it.is_boolean() || it.is_i64() || it.is_f64() && text.contains('.');
    let value = serde_json::from_str(&text).ok().filter(is_exact);
    if NO_NUMBERS.contains(&text.as_str()) { Value::Null } else { value.unwrap_or_else(|| cell.clone()) }
}

/// Whether a column has the name of one of ours, but something else in it.
fn is_added(name: &str, cell: &Value, row: &Columns) -> bool {
    let has = |name: &str| row.get(name).is_some_and(|cell| !cell.is_null());
    let answer = |cell: &Value| nested(cell.clone())[0].get("content").map_or_else(|| as_text(cell), as_text);
    match name {
        "model" => !has("attempts") && !has("pass_rate"),
        "output" => has("completion") && answer(cell).trim() != answer(&row["completion"]).trim(),
        "messages" => !has("output"),
        _ => false,
    }
}

/// An older release may not have had a column yet, and its default then says what that release did.
fn missing_in(row: &Columns) -> Vec<&'static str> {
    let is_known = |since| since == 0 || COLUMNS.iter().any(|it| it.since >= since && row.contains_key(it.name));
    let has_no_empty_value = |it: &&Column| match it.column_type {
        ColumnType::Count | ColumnType::Share | ColumnType::Flag | ColumnType::Examples => it.name != "attempts",
        _ => ["code", "function_name"].contains(&it.name),
    };
    let missing =
        COLUMNS.iter().filter(has_no_empty_value).filter(|it| !row.contains_key(it.name) && is_known(it.since));
    missing.map(|column| column.name).collect()
}

/// Whether a label says no more than our two splits do.
pub(super) fn is_own_split(name: &str) -> bool {
    ["", "train", "training", "val", "valid", "validation"].contains(&name.trim().to_lowercase().as_str())
}

/// Returns the sample, or what is wrong with the row.
pub(super) fn sample(cells: Columns) -> Result<Sample, String> {
    let (mut row, mut others) = (Columns::new(), Columns::new());
    let split = cells.get(SPLIT).and_then(Value::as_str).filter(|name| !is_own_split(name)).map(Value::from);
    let added: Vec<String> =
        cells.iter().filter(|(name, cell)| is_added(name, cell, &cells)).map(|it| it.0.clone()).collect();
    for (name, cell) in cells.into_iter().filter(|(name, cell)| !cell.is_null() && !POSITIONS.contains(&name.as_str()))
    {
        match COLUMNS.iter().find(|column| column.name == name && !added.contains(&name)) {
            Some(column) => row.extend(Some((name, typed(cell, column)?)).filter(|(_, cell)| !cell.is_null())),
            None => _ = others.insert(name, cell),
        }
    }
    let missing = missing_in(&row);
    if row.contains_key("attempts") || row.contains_key("pass_rate") {
        row.entry("attempts").or_insert(0.into());
        row.entry("model").or_insert("".into());
    }
    if row.get("blind_attempt").is_some_and(|attempt| attempt == "") {
        row.remove("blind_attempt");
    }
    let row = replace_origins(row.into(), &UNKNOWN_ORIGIN.into(), &Value::Null);
    let mut sample: Sample = serde_path_to_error::deserialize(row).map_err(|error| error.to_string())?;
    if let Some(index) = sample.shown.iter().find(|index| **index >= sample.examples.len())
        && !sample.examples.is_empty()
    {
        return Err(format!("`shown` has the index {index}, but there are {} examples", sample.examples.len()));
    }
    let added = others.clone().into_iter().filter(|(name, _)| !episodes::COLUMNS.contains(&name.as_str()));
    for (name, cell) in added.chain(split.map(|name| (SPLIT.into(), name))) {
        if let Some(old) = sample.meta.insert(name.clone(), cell.clone()).filter(|old| as_text(old) != as_text(&cell)) {
            sample.meta.insert(format!("{name}_before"), old);
        }
    }
    (sample.published, sample.missing) = (others, missing);
    Ok(sample)
}

/// Some cells of a sample from one of our own tables, with the values that the whole sample would give them.
pub fn plain_cells(mut row: Columns) -> Columns {
    for (name, cell) in &mut row {
        let Some(column) = COLUMNS.iter().find(|column| column.name == name) else { continue };
        *cell = match cell[0].get("content") {
            Some(content) if matches!(column.name, "prompt" | "completion") => content.clone(),
            _ => typed(cell.take(), column).unwrap_or_default(),
        };
    }
    row
}

/// The cell in the type of its column. The error names the column.
fn typed(cell: Value, column: &Column) -> Result<Value, String> {
    let number = cell.as_f64().or_else(|| cell.as_str().filter(|text| text.len() < 32)?.trim().parse().ok());
    let (converted, wanted) = match column.column_type {
        ColumnType::Text if matches!(column.name, "prompt" | "completion") && is_messages(&cell) => {
            return Ok(nested(cell));
        }
        ColumnType::OptionalText | ColumnType::OptionalJson if cell == "" => return Ok(Value::Null),
        ColumnType::Text | ColumnType::OptionalText => return Ok(text_cell(cell)),
        ColumnType::Flag => {
            (plain_value(&cell).as_bool().or(number.map(|it| it != 0.0)).map(Value::from), "true or false")
        }
        ColumnType::Count | ColumnType::OptionalCount => {
            let is_count = |number: &f64| number.fract() == 0.0 && (0.0..=f64::from(i32::MAX)).contains(number);
            (number.filter(is_count).map(|number| json!(number as i64)), "a count")
        }
        ColumnType::Share | ColumnType::OptionalShare => (number.map(|number| json!(number)), "a number"),
        _ => return Ok(nested(cell)),
    };
    let empty = Some(plain_value(&cell)).filter(Value::is_null);
    empty.or(converted).ok_or_else(|| format!("`{}` is {:.50}, not {wanted}", column.name, cell.to_string()))
}

fn text_cell(cell: Value) -> Value {
    if cell.is_number() { as_text(&cell).into() } else { cell }
}

/// A text as it is, and any other value as JSON.
pub(super) fn as_text(cell: &Value) -> String {
    cell.as_str().map_or_else(|| cell.to_string(), str::to_owned)
}

/// Reads a list or an object that was saved as text.
pub(super) fn nested(cell: Value) -> Value {
    cell.as_str().and_then(list_or_object).unwrap_or(cell)
}

/// Whether a cell holds a list of messages, perhaps as text.
pub(super) fn is_messages(cell: &Value) -> bool {
    let has_role = |list: &Value| list[0].get("role").is_some();
    has_role(cell)
        || cell.as_str().filter(|text| text.starts_with("[{")).and_then(list_or_object).is_some_and(|it| has_role(&it))
}
