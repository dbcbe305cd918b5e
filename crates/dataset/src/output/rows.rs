//! Converts records to rows with typed columns, and back. Both go through JSON, so only the table of columns must change
//! if a record gets another field.

use std::sync::Arc;

use anyhow::Context;
use arrow_array::{ArrayRef, RecordBatch, StringArray, cast::AsArray as _};
use arrow_json::{LineDelimitedWriter, ReaderBuilder};
use records::{RawRejection, Rejection, Sample};
use runtime::format::COLUMN_FORMAT;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Map, Value, json, value::RawValue};

use super::{
    Format, Layout,
    columns::{CHAT_SAMPLES, Column, ColumnType, DIFFICULTY, LEGACY, REJECTIONS, SAMPLES, schema},
};

/// The folder of the samples.
pub const TRAINING: &str = "data";
/// The folder of the samples in the validation split.
pub const VALIDATION: &str = "validation";
/// The folder of the rejections.
pub const REJECTED: &str = "rejected";
/// The origin of the examples in upgraded JSON Lines. `datasets` takes the types from the first part, so it would refuse
/// the origins of later parts if the first had only null.
pub(crate) const UNKNOWN_ORIGIN: &str = "unknown";

/// A type of record that parts contain: a sample or a rejection.
pub trait Row: Serialize + DeserializeOwned {
    /// The folders that contain the parts.
    const FOLDERS: &'static [&'static str];

    /// The columns of the parts.
    fn columns(layout: Layout) -> Vec<Column>;

    /// The record in [`Format::Reference`].
    fn in_reference_format(&self) -> Value {
        json!(self)
    }

    /// Converts rows to a batch of columns. Fails if a value does not fit its column.
    fn encode(rows: &[Self], layout: Layout) -> anyhow::Result<RecordBatch> {
        encode(rows, layout)
    }

    /// Converts a batch of columns to rows. Fails if a column is missing or has another type.
    fn decode(batch: &RecordBatch) -> anyhow::Result<Vec<Self>> {
        decode(batch)
    }
}

impl Row for Sample {
    const FOLDERS: &'static [&'static str] = &[TRAINING, VALIDATION];

    fn columns(layout: Layout) -> Vec<Column> {
        let columns = if layout.chat { CHAT_SAMPLES } else { SAMPLES };
        let columns = columns.into_iter().filter(|it| it.since <= layout.first_format);
        let legacy = LEGACY.into_iter().filter(|_| layout.legacy_columns);
        columns.chain(legacy).chain(DIFFICULTY.into_iter().filter(|_| layout.has_difficulty)).collect()
    }

    fn in_reference_format(&self) -> Value {
        let mut row = json!({ "id": self.id, "prompt": self.prompt, "output": self.completion });
        self.published.iter().filter(|(name, _)| *name != "output").for_each(|(name, value)| row[name] = value.clone());
        if let Value::Object(difficulty) = json!(self.difficulty) {
            difficulty.into_iter().for_each(|(name, value)| row[name] = value);
        }
        row
    }
}

impl Row for Rejection {
    const FOLDERS: &'static [&'static str] = &[REJECTED];

    fn columns(_: Layout) -> Vec<Column> {
        REJECTIONS.into()
    }
}

/// A run has a hundred million of these, so they do not go through JSON.
impl Row for RawRejection {
    const FOLDERS: &'static [&'static str] = Rejection::FOLDERS;

    fn columns(layout: Layout) -> Vec<Column> {
        Rejection::columns(layout)
    }

    fn encode(rows: &[Self], _: Layout) -> anyhow::Result<RecordBatch> {
        let cells: [fn(&Self) -> &str; 5] = [
            |row| &row.id,
            |row| row.stage.as_str(),
            |row| row.reason.as_str(),
            |row| &row.detail,
            |row| row.record.get(),
        ];
        let columns = cells.map(|cell| Arc::new(StringArray::from_iter_values(rows.iter().map(cell))) as ArrayRef);
        Ok(RecordBatch::try_new(schema(&REJECTIONS), columns.into())?)
    }

    fn decode(batch: &RecordBatch) -> anyhow::Result<Vec<Self>> {
        let columns = REJECTIONS.map(|column| batch.column_by_name(column.name)?.as_string_opt::<i32>());
        let [Some(id), Some(stage), Some(reason), Some(detail), Some(record)] = columns else {
            anyhow::bail!("it does not have the columns of rejections");
        };
        let row = |at| {
            Ok(Self {
                id: id.value(at).to_owned(),
                stage: serde_json::from_value(stage.value(at).into())?,
                reason: serde_json::from_value(reason.value(at).into())?,
                detail: detail.value(at).to_owned(),
                record: RawValue::from_string(record.value(at).to_owned()).context("column record")?,
            })
        };
        (0..batch.num_rows()).map(row).collect()
    }
}

/// Adds the row to `lines` as a line of JSON.
pub(crate) fn add_line<R: Row>(row: &R, layout: Layout, lines: &mut Vec<u8>) -> serde_json::Result<()> {
    match layout {
        Layout { format: Format::Reference, .. } => serde_json::to_writer(&mut *lines, &row.in_reference_format())?,
        _ if layout.chat || layout.legacy_columns || layout.first_format < COLUMN_FORMAT => {
            serde_json::to_writer(&mut *lines, &with_messages(row, &R::columns(layout))?)?
        }
        _ => serde_json::to_writer(&mut *lines, row)?,
    }
    lines.push(b'\n');
    Ok(())
}

/// Reads a line of JSON, also one of an upgraded part.
pub(super) fn read_line<R: Row>(line: &str) -> serde_json::Result<R> {
    serde_json::from_str(line).or_else(|_| {
        serde_json::from_value(replace_origins(serde_json::from_str(line)?, &UNKNOWN_ORIGIN.into(), &Value::Null))
    })
}

/// Replaces one origin by another in the examples of a row.
pub(crate) fn replace_origins(mut row: Value, from: &Value, to: &Value) -> Value {
    let examples = row.get_mut("examples").and_then(Value::as_array_mut).into_iter().flatten();
    for origin in examples.filter_map(|example| example.get_mut("origin")) {
        if *origin == *from {
            origin.clone_from(to);
        }
    }
    row
}

/// The record as JSON, with a list of one message instead of the text in each column of the type `Message`.
/// It has the legacy columns, and those of later formats, only if `columns` has them.
fn with_messages<R: Row>(row: &R, columns: &[Column]) -> serde_json::Result<Value> {
    let mut value = serde_json::to_value(row)?;
    if let Some(fields) = value.as_object_mut() {
        let is_later = |name: &str| SAMPLES.iter().any(|it| it.since > 0 && it.name == name);
        fields.retain(|name, _| columns.iter().any(|it| it.name == name) || !is_later(name));
    }
    if columns.iter().any(|column| column.column_type == ColumnType::Conversation) {
        value["output"] = value["completion"].clone();
        value["messages"] = json!([
            { "role": "user", "content": value["prompt"] },
            { "role": "assistant", "content": value["completion"] },
        ]);
    }
    for Column { name, column_type, .. } in columns {
        if let ColumnType::Message(role) = column_type {
            let content = value[name].as_str().unwrap_or_default().trim_end();
            value[name] = json!([{ "role": role, "content": content }]);
        }
    }
    Ok(value)
}

fn encode<R: Row>(rows: &[R], layout: Layout) -> anyhow::Result<RecordBatch> {
    let columns = &R::columns(layout);
    let mut values = rows.iter().map(|row| with_messages(row, columns)).collect::<Result<Vec<Value>, _>>()?;
    for (column, is_optional) in json_columns::<R>() {
        for row in values.iter_mut().filter(|row| !is_optional || !row[column].is_null()) {
            row[column] = Value::String(row[column].to_string());
        }
    }
    let mut decoder = ReaderBuilder::new(schema(columns)).build_decoder()?;
    decoder.serialize(&values)?;
    decoder.flush()?.context("there are no rows")
}

fn decode<R: Row>(batch: &RecordBatch) -> anyhow::Result<Vec<R>> {
    let mut lines = LineDelimitedWriter::new(Vec::new());
    lines.write(batch)?;
    lines.finish()?;
    let lines = lines.into_inner();
    let rows = serde_json::Deserializer::from_slice(&lines).into_iter::<Map<String, Value>>();
    rows.map(|row| from_columns(row?, true)).collect()
}

/// Converts the cells of a row. Parquet `has_json_as_text`.
pub(super) fn from_columns<R: Row>(mut row: Map<String, Value>, has_json_as_text: bool) -> anyhow::Result<R> {
    if !has_json_as_text {
        return Ok(serde_json::from_value(replace_origins(row.into(), &UNKNOWN_ORIGIN.into(), &Value::Null))?);
    }
    for (column, is_optional) in json_columns::<R>() {
        if is_optional && !row.contains_key(column) {
            continue;
        }
        let text = row.get(column).and_then(Value::as_str).with_context(|| format!("there is no column {column}"))?;
        let value = serde_json::from_str(text).with_context(|| format!("column {column}"))?;
        row.insert(column.to_owned(), value);
    }
    Ok(serde_json::from_value(Value::Object(row))?)
}

/// Their names, and whether they may be null.
fn json_columns<R: Row>() -> impl Iterator<Item = (&'static str, bool)> {
    R::columns(Layout::default())
        .into_iter()
        .filter(|column| matches!(column.column_type, ColumnType::Json | ColumnType::OptionalJson))
        .map(|column| (column.name, column.column_type == ColumnType::OptionalJson))
}
