//! Turns the cells of Arrow's columns into JSON. Parquet is decoded into such columns too.

use std::{borrow::Cow, ops::Range, sync::Arc};

use arrow_array::{Array, ArrayRef, RecordBatch, cast::AsArray, types::Int32Type};
use arrow_cast::cast;
use arrow_json::writer::{EncoderOptions, make_encoder};
use arrow_schema::{ArrowError, DataType, Field, FieldRef, Schema};
use serde_json::Value;

use crate::{Columns, Options, RowError};

/// Most cells that are written as JSON fit into this size.
const JSON_BYTES: usize = 4096;

/// One column of a batch of rows.
#[derive(Clone)]
pub(crate) struct ArrowColumn {
    /// The name and the type.
    pub field: FieldRef,
    pub cells: ArrayRef,
}

/// Returns the schema with each string type replaced by `Utf8View`, whose values point into a shared buffer.
pub(crate) fn with_text_views(schema: &Schema) -> Schema {
    let as_view = |data_type| match data_type {
        DataType::Utf8 | DataType::LargeUtf8 => DataType::Utf8View,
        other => other,
    };

    let fields: Vec<FieldRef> = schema.fields().iter().map(|field| with_types(field, &as_view)).collect();
    Schema::new(fields)
}

/// Casts the columns of a batch to types that can be written as JSON.
pub(crate) fn columns_for_json(batch: &RecordBatch) -> Result<Vec<ArrowColumn>, ArrowError> {
    let mut columns = Vec::new();

    for (field, cells) in batch.schema_ref().fields().iter().zip(batch.columns()) {
        let field = with_types(field, &type_for_json);
        let cells = cast(cells, field.data_type())?;
        columns.push(ArrowColumn { field, cells });
    }
    Ok(columns)
}

/// Replaces the types that Arrow's JSON writer cannot handle: it needs time zones to be offsets, and map keys to be
/// strings.
fn type_for_json(data_type: DataType) -> DataType {
    match data_type {
        DataType::Timestamp(unit, Some(_)) => DataType::Timestamp(unit, Some("+00:00".into())),
        DataType::Map(entries, is_sorted) => DataType::Map(Arc::new(with_text_keys(&entries)), is_sorted),
        other => other,
    }
}

/// `entries` describes the entries of a map, each of which is a struct of a key and a value.
fn with_text_keys(entries: &Field) -> Field {
    let DataType::Struct(fields) = entries.data_type() else { return entries.clone() };
    let [key, value] = &fields[..] else { return entries.clone() };

    let text_key = Arc::new(key.as_ref().clone().with_data_type(DataType::Utf8));
    entries.clone().with_data_type(DataType::Struct([text_key, Arc::clone(value)].into_iter().collect()))
}

/// Applies `change` to the type of a field, and to all types inside it.
fn with_types(field: &Field, change: &impl Fn(DataType) -> DataType) -> FieldRef {
    let changed = |inner: &FieldRef| with_types(inner, change);
    let data_type = match field.data_type() {
        DataType::Struct(fields) => DataType::Struct(fields.iter().map(changed).collect()),
        DataType::List(item) => DataType::List(changed(item)),
        DataType::LargeList(item) => DataType::LargeList(changed(item)),
        DataType::FixedSizeList(item, length) => DataType::FixedSizeList(changed(item), *length),
        DataType::Map(entries, is_sorted) => DataType::Map(changed(entries), *is_sorted),
        other => other.clone(),
    };

    Arc::new(field.clone().with_data_type(change(data_type)))
}

/// Converts the row at a position of a batch, without its empty cells. An [`ArrowError`] ends the table, while a
/// [`RowError`] concerns only this row.
pub(crate) fn row_at(
    batch: &[ArrowColumn],
    at: usize,
    options: &Options,
) -> Result<Result<Columns, RowError>, ArrowError> {
    let max_bytes = options.max_row_bytes;
    let filled = || batch.iter().filter(|column| column.cells.is_valid(at) && !column.cells.data_type().is_null());

    // Texts are measured before anything is copied. The size of other values is known only when they are written.
    let mut row_bytes = filled().map(|column| text_bytes(&column.cells, at..at + 1)).sum();
    if row_bytes > max_bytes {
        let longest = filled().filter_map(|column| text_at(&column.cells, at)).max_by_key(|text| text.len());
        return Ok(Err(RowError::too_large(row_bytes, longest.unwrap_or_default().as_bytes())));
    }

    let mut row = Columns::with_capacity(batch.len());
    for ArrowColumn { field, cells } in filled() {
        if let Some(value) = scalar_at(cells, at, max_bytes) {
            row.insert(field.name().clone(), value);
            continue;
        }

        let mut json = Vec::with_capacity(JSON_BYTES);
        make_encoder(field, cells, &EncoderOptions::default())?.encode(at, &mut json);
        // The texts inside this cell are counted already.
        row_bytes += (json.len() as u64).saturating_sub(text_bytes(cells, at..at + 1));
        if row_bytes > max_bytes {
            return Ok(Err(RowError::too_large(row_bytes, &json)));
        }

        if options.unparsed_column == Some(field.name().as_str()) {
            let text = String::from_utf8(json).map_err(|error| ArrowError::JsonError(error.to_string()))?;
            row.insert(field.name().clone(), text.into());
            continue;
        }

        match serde_json::from_slice(&json) {
            Ok(value) => row.insert(field.name().clone(), value),
            Err(error) => return Ok(Err(RowError::invalid(format!("column `{}`: {error}", field.name()), &json))),
        };
    }
    Ok(Ok(row))
}

/// Converts the most common cells, without a detour through the text of JSON. Returns `None` for the others.
fn scalar_at(cells: &dyn Array, at: usize, max_bytes: u64) -> Option<Value> {
    match cells.data_type() {
        DataType::Boolean => Some(cells.as_boolean().value(at).into()),
        DataType::Int32 => Some(cells.as_primitive::<Int32Type>().value(at).into()),
        _ => text_or_code_at(cells, at, max_bytes).map(Value::from),
    }
}

/// Returns the text of a cell. A binary cell is decoded to text too, if it looks like source code.
/// Other bytes, such as hashes, are left to the writer of JSON, which writes them in hexadecimal.
fn text_or_code_at(cells: &dyn Array, at: usize, max_bytes: u64) -> Option<Cow<'_, str>> {
    if let Some(text) = text_at(cells, at) {
        return Some(text.into());
    }

    let decoded = python::decode(bytes_at(cells, at)?).ok()?;
    let looks_like_code = decoded.contains(['\n', ' ']);
    (looks_like_code && decoded.len() as u64 <= max_bytes).then_some(decoded)
}

/// Returns `None` unless the column has one of Arrow's three types for texts.
fn text_at(cells: &dyn Array, at: usize) -> Option<&str> {
    match cells.data_type() {
        DataType::Utf8View => Some(cells.as_string_view().value(at)),
        DataType::Utf8 => Some(cells.as_string::<i32>().value(at)),
        DataType::LargeUtf8 => Some(cells.as_string::<i64>().value(at)),
        _ => None,
    }
}

/// Returns `None` unless the column has one of Arrow's three variable-length binary types.
fn bytes_at(cells: &dyn Array, at: usize) -> Option<&[u8]> {
    match cells.data_type() {
        DataType::BinaryView => Some(cells.as_binary_view().value(at)),
        DataType::Binary => Some(cells.as_binary::<i32>().value(at)),
        DataType::LargeBinary => Some(cells.as_binary::<i64>().value(at)),
        _ => None,
    }
}

/// Adds up the sizes of all texts in some rows of a column, without copying them.
fn text_bytes(cells: &dyn Array, rows: Range<usize>) -> u64 {
    fn spanned(offsets: &[impl Copy + Into<i64>], rows: Range<usize>) -> Range<usize> {
        offsets[rows.start].into() as usize..offsets[rows.end].into() as usize
    }

    match cells.data_type() {
        DataType::List(_) => {
            let lists = cells.as_list::<i32>();
            text_bytes(lists.values(), spanned(lists.offsets(), rows))
        }
        DataType::LargeList(_) => {
            let lists = cells.as_list::<i64>();
            text_bytes(lists.values(), spanned(lists.offsets(), rows))
        }
        DataType::Map(..) => text_bytes(cells.as_map().entries(), spanned(cells.as_map().offsets(), rows)),
        DataType::Struct(_) => cells.as_struct().columns().iter().map(|field| text_bytes(field, rows.clone())).sum(),
        DataType::Utf8 => spanned(cells.as_string::<i32>().offsets(), rows).len() as u64,
        DataType::LargeUtf8 => spanned(cells.as_string::<i64>().offsets(), rows).len() as u64,
        // The lowest 32 bits of a view are the length of its text.
        DataType::Utf8View => cells.as_string_view().views()[rows].iter().map(|view| u64::from(*view as u32)).sum(),
        _ => 0,
    }
}
