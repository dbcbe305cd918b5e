//! Turns the cells of a row into a sample, and back. An empty value may be null, or missing from the row.
//!
//! A user may have added columns to a dataset, or removed some. Added columns become fields of the sample's `meta`.

use records::{Example, Sample};
use serde_json::{Value, json};
use tables::Columns;

use super::{
    cell_values::{as_text, may_hold_messages, nested, typed},
    column_names::{SAMPLE_COLUMNS, sample_column},
    splits::{SPLIT, custom_split_label, is_held_out},
};
use crate::{
    compat,
    output::{
        columns::{Column, ColumnType},
        episodes,
    },
    some_fields,
};

/// Columns that only say where a row was. pandas and the library `datasets` save their index under the last four names.
const POSITION_COLUMNS: [&str; 5] = [SPLIT, "", "index", "Unnamed: 0", "__index_level_0__"];

/// This column has most of the values of a sample, so it is converted without a [`Value`] for each.
pub(super) const EXAMPLES: &str = "examples";

/// Returns the sample in a row of JSON.
///
/// # Errors
/// The row is no sample.
pub fn sample_of(row: Value) -> anyhow::Result<Sample> {
    let Value::Object(cells) = row else { anyhow::bail!("the row is no object") };
    sample(cells).map_err(anyhow::Error::msg)
}

/// Returns a sample as conditions and pages see it.
pub fn as_row(sample: &Sample) -> Columns {
    as_row_for(sample, |_| true)
}

/// Like [`as_row`], but the columns that are not needed may be missing.
pub fn as_row_for(sample: &Sample, is_needed: impl Fn(&str) -> bool) -> Columns {
    let mut row = some_fields::of(sample, is_needed).expect("a sample has fields");
    row.extend(sample.missing.iter().map(|name| ((*name).to_owned(), Value::Null)));
    row.extend(sample.published.clone());
    row
}

/// Takes some of the cells of a row from one of our own tables, and gives them the values that they would have in the
/// whole sample. For example, a prompt that is stored as a message becomes a text.
pub fn plain_cells(mut row: Columns) -> Columns {
    for (name, cell) in &mut row {
        let Some(column) = sample_column(name) else { continue };
        *cell = match first_message_content(cell) {
            Some(content) if may_hold_messages(column) => content.clone(),
            _ => typed(cell.take(), column).unwrap_or_default(),
        };
    }
    row
}

/// Returns the sample in a row. The error says what is wrong with the row.
pub(super) fn sample(mut cells: Columns) -> Result<Sample, String> {
    let examples = take_examples(&mut cells);
    let split_label = custom_split_label(&cells).map(Value::from);
    let is_for_validation = is_held_out(&cells);
    let SortedCells { mut fields, added } = SortedCells::of(cells)?;

    let missing = missing_columns(&fields);
    restore_empty_cells(&mut fields);
    let fields = compat::with_null_origins(fields.into());
    let mut sample: Sample = serde_path_to_error::deserialize(fields).map_err(|error| error.to_string())?;
    if let Some(examples) = examples {
        sample.examples = examples;
    }
    check_shown_indices(&sample)?;

    for (name, cell) in &added {
        if !episodes::COLUMNS.contains(&name.as_str()) {
            add_to_meta(&mut sample, name, cell);
        }
    }
    if let Some(label) = &split_label {
        add_to_meta(&mut sample, SPLIT, label);
    }

    sample.is_for_validation = is_for_validation;
    sample.published = added;
    sample.missing = missing;
    Ok(sample)
}

/// If the examples are the text of JSON in today's form, returns them, and leaves an empty list in their cell.
fn take_examples(cells: &mut Columns) -> Option<Vec<Example>> {
    let cell = cells.get_mut(EXAMPLES)?;
    let examples = serde_json::from_str(cell.as_str()?).ok()?;
    *cell = json!([]);
    Some(examples)
}

/// The cells of a row that are not empty, in two groups.
struct SortedCells {
    /// The cells that are fields of a sample, each in the type of its column.
    fields: Columns,
    /// The cells of all other columns.
    added: Columns,
}

impl SortedCells {
    /// Fails if a cell does not fit the type of its column.
    fn of(mut fields: Columns) -> Result<Self, String> {
        let namesakes: Vec<String> = fields.keys().filter(|name| is_namesake(name, &fields)).cloned().collect();
        let mut added = Columns::new();

        for (name, cell) in &mut fields {
            let value = cell.take();
            if value.is_null() || POSITION_COLUMNS.contains(&name.as_str()) {
                continue;
            }

            match sample_column(name) {
                Some(column) if !namesakes.contains(name) => *cell = typed(value, column)?,
                _ => _ = added.insert(name.clone(), value),
            }
        }

        fields.retain(|_, cell| !cell.is_null());
        Ok(Self { fields, added })
    }
}

/// Whether this column was added by a user, although it has the same name as one of our optional columns.
fn is_namesake(name: &str, row: &Columns) -> bool {
    let has = |name: &str| row.get(name).is_some_and(|cell| !cell.is_null());

    match name {
        // Our column `model` comes with the other columns of `solve`. Without them, it is the user's.
        "model" => !has("attempts") && !has("pass_rate"),
        // Our column `output` repeats `completion`. If it differs, it is the user's.
        "output" => has("completion") && answer_in(&row["output"]).trim() != answer_in(&row["completion"]).trim(),
        // Our column `messages` comes with `output`. Without that, it is the user's.
        "messages" => !has("output"),
        // Our column `tokens` comes with `split`, and has no list of tokens.
        "tokens" => !has(SPLIT) || nested(row["tokens"].clone()).is_array(),
        _ => false,
    }
}

/// Returns the text of a cell that is either a text or a list of messages.
fn answer_in(cell: &Value) -> String {
    let messages = nested(cell.clone());
    as_text(first_message_content(&messages).unwrap_or(cell))
}

fn first_message_content(messages: &Value) -> Option<&Value> {
    messages[0].get("content")
}

/// Returns the columns that a user has removed or emptied, and whose default values could be mistaken for real values.
fn missing_columns(fields: &Columns) -> Vec<&'static str> {
    let is_missing = |column: &Column| {
        has_misleading_default(column) && !fields.contains_key(column.name) && !compat::predates_column(fields, column)
    };
    SAMPLE_COLUMNS.iter().filter(|column| is_missing(column)).map(|column| column.name).collect()
}

/// Whether the default of a column, such as 0 or false, cannot be distinguished from a real value.
fn has_misleading_default(column: &Column) -> bool {
    match column.column_type {
        // Only `solve` writes `attempts`, so it is normal for a sample to lack it.
        ColumnType::Count | ColumnType::Share | ColumnType::Flag | ColumnType::Examples => column.name != "attempts",
        _ => ["code", "function_name"].contains(&column.name),
    }
}

/// Fills in or removes empty cells, so that the row can be deserialised as a sample.
fn restore_empty_cells(fields: &mut Columns) {
    // A sample reads the columns of `solve` only as a group. So if the row has one, the others get defaults.
    if fields.contains_key("attempts") || fields.contains_key("pass_rate") {
        fields.entry("attempts").or_insert(0.into());
        fields.entry("model").or_insert("".into());
    }

    // The empty text is no valid value of this column. Removing the cell gives the column its default.
    if fields.get("blind_attempt").is_some_and(|attempt| attempt == "") {
        fields.remove("blind_attempt");
    }
}

/// Fails if `shown` points beyond the examples. A sample without any examples passes, because a user may have removed that
/// column.
fn check_shown_indices(sample: &Sample) -> Result<(), String> {
    let count = sample.examples.len();
    match sample.shown.iter().find(|index| **index >= count) {
        Some(index) if count > 0 => Err(format!("`shown` has the index {index}, but there are {count} examples")),
        _ => Ok(()),
    }
}

/// Sets a field of `meta`. If the field had another value, that value is kept as `NAME_before`.
fn add_to_meta(sample: &mut Sample, name: &str, value: &Value) {
    let Some(previous) = sample.meta.insert(name.to_owned(), value.clone()) else { return };
    if as_text(&previous) != as_text(value) {
        sample.meta.insert(format!("{name}_before"), previous);
    }
}
