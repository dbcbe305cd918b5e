//! Converts records to rows with typed columns, and back. Both directions go through JSON, so when a record gets
//! another field, nothing but the list of columns needs to change.

use std::{borrow::Cow, sync::Arc};

use anyhow::{Context, bail};
use arrow_array::{ArrayRef, ListArray, RecordBatch, StringArray, StructArray, cast::AsArray as _};
use arrow_buffer::OffsetBuffer;
use arrow_json::{LineDelimitedWriter, ReaderBuilder};
use arrow_schema::DataType;
use records::{Example, RawRejection, Rejection, Sample};
use runtime::format::COLUMN_FORMAT;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Map, Value, json, value::RawValue};
use tables::Columns;

use super::{
    Format, Layout,
    columns::{CHAT_SAMPLES, Column, ColumnType, DIFFICULTY, LEGACY, REJECTIONS, SAMPLES, schema},
};
use crate::{compat, some_fields};

/// The folder of the samples.
pub const TRAINING: &str = "data";
/// The folder of the samples in the validation split.
pub const VALIDATION: &str = "validation";
/// The folder of the rejections.
pub const REJECTED: &str = "rejected";

/// How a file stores the values of the columns whose type is JSON.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum JsonStorage {
    /// Each value is a string that contains JSON, as in Parquet.
    AsText,
    /// Each value is stored as it is, as in JSON Lines.
    AsValue,
}

/// A type of record that shard files contain, such as a sample or a rejection.
pub trait Row: Serialize + DeserializeOwned {
    /// The folders that contain the shard files.
    const FOLDERS: &'static [&'static str];

    /// The columns of the shard files.
    fn columns(layout: Layout) -> Vec<Column>;

    /// The record in [`Format::Reference`].
    fn in_reference_format(&self) -> Value {
        json!(self)
    }

    /// Converts rows to a batch of columns. Fails if a value does not fit its column.
    fn encode(rows: Vec<Self>, layout: Layout) -> anyhow::Result<RecordBatch> {
        encode(&rows, layout)
    }

    /// Converts a batch of columns to rows. Fails if a column is missing or has another type.
    fn decode(batch: &RecordBatch) -> anyhow::Result<Vec<Self>> {
        decode(batch)
    }
}

impl Row for Sample {
    const FOLDERS: &'static [&'static str] = &[TRAINING, VALIDATION];

    fn columns(layout: Layout) -> Vec<Column> {
        let current_columns = if layout.chat { CHAT_SAMPLES } else { SAMPLES };
        let mut columns: Vec<Column> =
            current_columns.into_iter().filter(|column| column.since <= layout.first_format).collect();

        if layout.legacy_columns {
            columns.extend(LEGACY);
        }
        if layout.has_difficulty {
            columns.extend(DIFFICULTY);
        }
        columns
    }

    /// The examples are the largest column. To save time, it is built directly, and only the others go through JSON.
    fn encode(mut rows: Vec<Self>, layout: Layout) -> anyhow::Result<RecordBatch> {
        let examples = Vec::from_iter(rows.iter_mut().map(|sample| std::mem::take(&mut sample.examples)));
        let (schema, mut columns, _) = encode(&rows, layout)?.into_parts();

        columns[schema.index_of("examples")?] = examples_column(&examples)?;
        Ok(RecordBatch::try_new(schema, columns)?)
    }

    fn in_reference_format(&self) -> Value {
        let mut row = json!({ "id": self.id, "prompt": self.prompt, "output": self.completion });

        // A published `output` must not replace the completion.
        for (name, value) in &self.published {
            if name != "output" {
                row[name] = value.clone();
            }
        }
        if let Value::Object(difficulty) = json!(self.difficulty) {
            for (name, value) in difficulty {
                row[name] = value;
            }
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

/// A run can have a hundred million rejections, so these are converted directly and not through JSON.
impl Row for RawRejection {
    const FOLDERS: &'static [&'static str] = Rejection::FOLDERS;

    fn columns(layout: Layout) -> Vec<Column> {
        Rejection::columns(layout)
    }

    fn encode(rows: Vec<Self>, _: Layout) -> anyhow::Result<RecordBatch> {
        let column = |cell_of: fn(&Self) -> &str| -> ArrayRef {
            Arc::new(StringArray::from_iter_values(rows.iter().map(cell_of)))
        };

        // The order is that of `REJECTIONS`.
        let columns = [
            column(|row| &row.id),
            column(|row| row.stage.as_str()),
            column(|row| row.reason.as_str()),
            column(|row| &row.detail),
            column(|row| row.record.get()),
        ];
        Ok(RecordBatch::try_new(schema(&REJECTIONS), columns.into())?)
    }

    fn decode(batch: &RecordBatch) -> anyhow::Result<Vec<Self>> {
        let columns = REJECTIONS.map(|column| batch.column_by_name(column.name)?.as_string_opt::<i32>());
        let [Some(id), Some(stage), Some(reason), Some(detail), Some(record)] = columns else {
            anyhow::bail!("it does not have the columns of rejections");
        };

        let row_at = |index| {
            Ok(Self {
                id: id.value(index).to_owned(),
                stage: serde_json::from_value(stage.value(index).into())?,
                reason: serde_json::from_value(reason.value(index).into())?,
                detail: detail.value(index).to_owned(),
                record: RawValue::from_string(record.value(index).to_owned()).context("column record")?,
            })
        };
        (0..batch.num_rows()).map(row_at).collect()
    }
}

/// Returns the prompt and the completion as `select` stores them in this layout.
pub fn stored_texts(Sample { prompt, completion, .. }: &Sample, layout: Layout) -> [Cow<'_, str>; 2] {
    if layout.chat {
        return [prompt, completion].map(|text| text.trim_end().into());
    }

    // A prompt that was read from chat messages has lost its last line break, which a plain prompt needs.
    let lacks_break = layout.format != Format::Reference && !prompt.ends_with('\n');
    [if lacks_break { format!("{prompt}\n").into() } else { prompt.into() }, completion.into()]
}

/// Adds the row to `lines` as a line of JSON.
pub(crate) fn add_line<R: Row>(row: &R, layout: Layout, lines: &mut Vec<u8>) -> serde_json::Result<()> {
    let differs_from_record = layout.chat || layout.legacy_columns || layout.first_format < COLUMN_FORMAT;

    if layout.format == Format::Reference {
        serde_json::to_writer(&mut *lines, &row.in_reference_format())?;
    } else if differs_from_record {
        // A run that began in an older format version goes on without the columns that were added later.
        let columns = R::columns(layout);
        let was_added_later = |name: &str| SAMPLES.iter().any(|column| column.since > 0 && column.name == name);
        let is_wanted = |name: &str| columns.iter().any(|column| column.name == name) || !was_added_later(name);
        serde_json::to_writer(&mut *lines, &with_messages(some_fields::of(row, is_wanted)?, &columns))?;
    } else {
        serde_json::to_writer(&mut *lines, row)?;
    }
    lines.push(b'\n');
    Ok(())
}

/// Reads a line of JSON.
pub(super) fn read_line<R: Row>(line: &str) -> serde_json::Result<R> {
    if let Ok(row) = serde_json::from_str(line) {
        return Ok(row);
    }

    // The line may be from an upgraded shard file, which has the origin "unknown" in place of null. Replacing that
    // takes a detour through a `Value`, which is slower.
    serde_json::from_value(compat::with_null_origins(serde_json::from_str(line)?))
}

/// Fills the columns that have messages from the texts of a record.
fn with_messages(fields: Columns, columns: &[Column]) -> Value {
    let mut value = Value::Object(fields);

    let has_legacy_columns = columns.iter().any(|column| column.column_type == ColumnType::Conversation);
    if has_legacy_columns {
        value["output"] = value["completion"].clone();
        value["messages"] = json!([
            { "role": "user", "content": value["prompt"] },
            { "role": "assistant", "content": value["completion"] },
        ]);
    }

    // With `--chat`, the text of the prompt and that of the completion each become a list of one message.
    for Column { name, column_type, .. } in columns {
        if let ColumnType::Message(role) = column_type {
            let content = value[name].as_str().unwrap_or_default().trim_end();
            value[name] = json!([{ "role": role, "content": content }]);
        }
    }
    value
}

fn encode<R: Row>(rows: &[R], layout: Layout) -> anyhow::Result<RecordBatch> {
    /// Of two fields with one name, Arrow's decoder takes the later one.
    #[derive(Serialize)]
    struct StoredRow<'a, R> {
        #[serde(flatten)]
        record: &'a R,
        #[serde(flatten)]
        converted_cells: Value,
    }

    let columns = &R::columns(layout);
    let json_columns = Vec::from_iter(json_columns::<R>());
    let sources = Vec::from_iter(columns.iter().flat_map(fields_to_convert));

    // Arrow's decoder of JSON builds the columns.
    let mut decoder = ReaderBuilder::new(schema(columns)).build_decoder()?;
    for record in rows {
        let mut cells = with_messages(some_fields::of(record, |name| sources.contains(&name))?, columns);

        // Parquet stores JSON values as text. In an optional column, null stays null.
        for Column { name, column_type, .. } in &json_columns {
            let stays_null = column_type.is_optional() && cells[name].is_null();
            if !stays_null {
                cells[name] = Value::String(serde_json::to_string(&cells[name])?);
            }
        }
        decoder.serialize(&[StoredRow { record, converted_cells: cells }])?;
    }
    decoder.flush()?.context("there are no rows")
}

/// The fields of a record from which a column is made, unless it stores its field as it is.
fn fields_to_convert(column: &Column) -> Vec<&'static str> {
    match column.column_type {
        ColumnType::Json | ColumnType::OptionalJson | ColumnType::Message(_) => vec![column.name],
        ColumnType::Conversation => vec!["prompt", "completion"],
        _ => Vec::new(),
    }
}

/// Builds the column of the type [`ColumnType::Examples`] from the examples of each row.
fn examples_column(rows: &[Vec<Example>]) -> anyhow::Result<ArrayRef> {
    let DataType::List(element) = ColumnType::Examples.arrow_type() else { bail!("examples are a list") };
    let DataType::Struct(fields) = element.data_type().clone() else { bail!("an example is a struct") };

    let texts = |text_of: fn(&Example) -> Option<&str>| -> ArrayRef {
        Arc::new(StringArray::from_iter(rows.iter().flatten().map(text_of)))
    };
    let arrays = [
        texts(|example| Some(&example.input)),
        texts(|example| example.output.as_deref()),
        texts(|example| example.error.as_deref()),
        texts(|example| example.origin.map(Into::into)),
    ];

    let examples = StructArray::try_new(fields, arrays.into(), None)?;
    let offsets = OffsetBuffer::from_lengths(rows.iter().map(Vec::len));
    Ok(Arc::new(ListArray::try_new(element, offsets, Arc::new(examples), None)?))
}

fn decode<R: Row>(batch: &RecordBatch) -> anyhow::Result<Vec<R>> {
    let mut writer = LineDelimitedWriter::new(Vec::new());
    writer.write(batch)?;
    writer.finish()?;
    let lines = writer.into_inner();

    let rows = serde_json::Deserializer::from_slice(&lines).into_iter::<Map<String, Value>>();
    rows.map(|row| from_columns(row?, JsonStorage::AsText)).collect()
}

/// Converts the cells of a row to a record.
pub(super) fn from_columns<R: Row>(mut row: Map<String, Value>, json_storage: JsonStorage) -> anyhow::Result<R> {
    if json_storage == JsonStorage::AsValue {
        return Ok(serde_json::from_value(compat::with_null_origins(row.into()))?);
    }

    for Column { name, column_type, .. } in json_columns::<R>() {
        if column_type.is_optional() && !row.contains_key(name) {
            continue;
        }

        let text = row.get(name).and_then(Value::as_str).with_context(|| format!("there is no column {name}"))?;
        let value = serde_json::from_str(text).with_context(|| format!("column {name}"))?;
        row.insert(name.to_owned(), value);
    }
    Ok(serde_json::from_value(Value::Object(row))?)
}

/// Returns the columns of `R` whose type is JSON.
fn json_columns<R: Row>() -> impl Iterator<Item = Column> {
    let columns = R::columns(Layout::default());
    columns.into_iter().filter(|column| matches!(column.column_type, ColumnType::Json | ColumnType::OptionalJson))
}
