//! Reads Parquet and Arrow.

use std::{
    borrow::Cow,
    fmt::Display,
    io::{self, Read, Seek},
    iter,
    ops::Range,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use arrow_array::{Array, ArrayRef, RecordBatch, RecordBatchReader, cast::AsArray};
use arrow_cast::cast;
use arrow_ipc::reader::{FileReader, StreamReader};
use arrow_json::writer::{EncoderOptions, make_encoder};
use arrow_schema::{ArrowError, DataType, Field, FieldRef, Schema};
use parquet::arrow::{
    ProjectionMask,
    arrow_reader::{ArrowReaderMetadata, ArrowReaderOptions, ParquetRecordBatchReaderBuilder},
};

use crate::{Columns, Options, Row, RowError, Table, items, projection, shared_file::SharedFile};

/// Rows that are decoded at a time: as many as fill [`BATCH_BYTES`] on average, and at most [`MAX_BATCH_ROWS`].
const BATCH_BYTES: i64 = 8 << 20;
const MAX_BATCH_ROWS: i64 = 64;

pub(crate) fn parquet(file: impl Read + Seek + Send + 'static, options: &Options) -> io::Result<Table> {
    let file = SharedFile::new(file)?;
    let (schema, length, batches) = guarded(|| {
        let metadata = ArrowReaderMetadata::load(&file, ArrowReaderOptions::new())?;
        // Views point into the decoded page. A long text that many rows repeat is then in memory only once.
        let fields = metadata.schema().fields().iter().map(|field| with_types(field, &as_view));
        let views = ArrowReaderOptions::new().with_schema(Arc::new(Schema::new(fields.collect::<Vec<_>>())));
        let metadata = ArrowReaderMetadata::try_new(Arc::clone(metadata.metadata()), views).unwrap_or(metadata);
        let groups = metadata.metadata().row_groups().iter();
        let row_bytes = groups.map(|group| group.total_byte_size() / group.num_rows().max(1)).max().unwrap_or(0);
        let batch_rows = (BATCH_BYTES / row_bytes.max(1)).clamp(1, MAX_BATCH_ROWS) as usize;
        let schema = Arc::clone(metadata.schema());
        let leaves = projection::leaves(&schema, options);
        if let Some(plan) = &options.plan {
            plan.get_or_init(|| projection::byte_ranges(metadata.metadata(), &leaves));
        }
        let mask = ProjectionMask::leaves(metadata.parquet_schema(), leaves);
        let length = u64::try_from(metadata.metadata().file_metadata().num_rows()).ok();
        let mut builder = ParquetRecordBatchReaderBuilder::new_with_metadata(file, metadata);
        if let Some(rows) = &options.rows {
            let (groups, skipped) = projection::row_groups(builder.metadata(), rows);
            builder = builder.with_row_groups(groups).with_offset(skipped).with_limit((rows.end - rows.start) as usize);
        }
        Ok((schema, length, builder.with_projection(mask).with_batch_size(batch_rows).build()?))
    })?;
    Ok(Table { length, ..table(&schema, batches, options) })
}

pub(crate) fn arrow_stream(stream: impl Read + Send + 'static, options: &Options) -> io::Result<Table> {
    arrow(guarded(|| StreamReader::try_new(stream, None))?, options)
}

pub(crate) fn arrow_file(file: impl Read + Seek + Send + 'static, options: &Options) -> io::Result<Table> {
    arrow(guarded(|| FileReader::try_new_buffered(file, None))?, options)
}

fn arrow(batches: impl RecordBatchReader + Send + 'static, options: &Options) -> io::Result<Table> {
    let schema = batches.schema();
    let needed = projection::roots(&schema, options);
    Ok(table(&schema, batches.map(move |batch| batch?.project(&needed)), options))
}

/// The libraries panic at some kinds of damage.
fn guarded<T>(read: impl FnOnce() -> Result<T, ArrowError>) -> io::Result<T> {
    let damaged = |error: &dyn Display| {
        io::Error::new(io::ErrorKind::InvalidData, format!("not readable as Parquet or Arrow: {error}"))
    };
    catch_unwind(AssertUnwindSafe(read)).map_err(|_| damaged(&"its metadata is damaged"))?.map_err(|it| damaged(&it))
}

fn table(
    schema: &Schema,
    mut batches: impl Iterator<Item = Result<RecordBatch, ArrowError>> + Send + 'static,
    options: &Options,
) -> Table {
    let lists = projection::item_lists(schema, options);
    let fields = schema.fields().iter().chain(lists.values().flat_map(|fields| *fields));
    let header = fields.map(|field| field.name().clone()).collect();
    let (lists, own): (Vec<String>, _) =
        (lists.keys().map(|at| schema.field(*at).name().clone()).collect(), options.clone());
    let (mut batch, mut rest, mut number, mut items) = (Vec::new(), 0..0, 0, None::<Items>);
    let mut next_row = move || loop {
        if let Some(row) = items.as_mut().map(|items| items.next(number, &own)).transpose()?.flatten() {
            return Ok(Some(row));
        }
        let Some(at) = rest.next() else {
            let Some(next) = batches.next().transpose()? else { return Ok(None) };
            (batch, rest) = (for_json(&next)?, 0..next.num_rows());
            continue;
        };
        number += 1;
        if lists.is_empty() {
            return Ok(Some(Row::new(number, columns_of(&batch, at, own.max_row_bytes)?)));
        }
        items = Some(Items::of(&batch, &lists, at, own.max_row_bytes)?);
    };
    let rows = iter::from_fn(move || guarded(&mut next_row).transpose());
    Table { is_typed: true, ..Table::new(Some(header), Box::new(rows), options) }
}

/// The objects in the lists of one row. They are converted one at a time, because a repository can be large.
struct Items {
    others: Result<Columns, RowError>,
    /// Each list with the fields of its objects, and the positions of those that are left.
    lists: Vec<(FieldRef, Batch, Range<usize>)>,
    count: u64,
}

type Batch = Vec<(FieldRef, ArrayRef)>;

impl Items {
    fn of(batch: &Batch, names: &[String], at: usize, max_bytes: u64) -> Result<Self, ArrowError> {
        let (lists, others): (Batch, Batch) =
            batch.iter().cloned().partition(|(field, _)| names.contains(field.name()));
        let objects_of = |(list, column): (FieldRef, ArrayRef)| {
            let objects =
                column.as_list_opt::<i32>().map_or_else(|| column.as_list::<i64>().value(at), |it| it.value(at));
            let (rest, objects) = (0..objects.len(), objects.as_struct());
            (list, objects.fields().iter().cloned().zip(objects.columns().iter().cloned()).collect(), rest)
        };
        let lists = lists.into_iter().filter(|(_, column)| column.is_valid(at)).map(objects_of).collect();
        Ok(Self { others: columns_of(&others, at, max_bytes)?, lists, count: 0 })
    }

    fn next(&mut self, number: u64, options: &Options) -> Result<Option<Row>, ArrowError> {
        let next = self.lists.iter_mut().find_map(|(list, fields, rest)| Some((list, fields, rest.next()?)));
        let Some((list, fields, at)) = next else { return Ok(None) };
        let join = |item| Ok(items::joined(self.others.as_ref().map_err(Clone::clone)?, list.name(), item, options));
        let columns = columns_of(fields, at, options.max_row_bytes)?.and_then(join);
        self.count += 1;
        Ok(Some(Row { number, item: Some(self.count), columns }))
    }
}

/// Applies `change` to the type of a field, and to all types inside it.
fn with_types(field: &Field, change: &impl Fn(DataType) -> DataType) -> FieldRef {
    let inside = |field: &FieldRef| with_types(field, change);
    let kind = match field.data_type() {
        DataType::Struct(fields) => DataType::Struct(fields.iter().map(inside).collect()),
        DataType::List(item) => DataType::List(inside(item)),
        DataType::LargeList(item) => DataType::LargeList(inside(item)),
        DataType::FixedSizeList(item, length) => DataType::FixedSizeList(inside(item), *length),
        DataType::Map(entries, is_sorted) => DataType::Map(inside(entries), *is_sorted),
        other => other.clone(),
    };
    Arc::new(field.clone().with_data_type(change(kind)))
}

fn as_view(kind: DataType) -> DataType {
    if matches!(kind, DataType::Utf8 | DataType::LargeUtf8) { DataType::Utf8View } else { kind }
}

/// The writer of JSON supports time zones only as offsets, and only texts as keys.
fn as_json(kind: DataType) -> DataType {
    match kind {
        DataType::Timestamp(unit, Some(_)) => DataType::Timestamp(unit, Some("+00:00".into())),
        DataType::Map(entries, is_sorted) => {
            let mut entries = entries.as_ref().clone();
            if let DataType::Struct(fields) = entries.data_type()
                && let [key, value] = &fields[..]
            {
                let key = Arc::new(key.as_ref().clone().with_data_type(DataType::Utf8));
                entries.set_data_type(DataType::Struct([key, Arc::clone(value)].into_iter().collect()));
            }
            DataType::Map(Arc::new(entries), is_sorted)
        }
        other => other,
    }
}

fn for_json(batch: &RecordBatch) -> Result<Vec<(FieldRef, ArrayRef)>, ArrowError> {
    let fields = batch.schema_ref().fields().iter().map(|field| with_types(field, &as_json));
    let columns = fields.zip(batch.columns());
    columns.map(|(field, column)| cast(column, field.data_type()).map(|column| (field, column))).collect()
}

fn text_at(column: &dyn Array, at: usize) -> Option<&str> {
    let plain = || column.as_string_opt::<i32>().map(|texts| texts.value(at));
    let large = || column.as_string_opt::<i64>().map(|texts| texts.value(at));
    column.as_string_view_opt().map(|texts| texts.value(at)).or_else(plain).or_else(large)
}

/// Code that is stored as bytes. Other bytes, such as hashes, are written in hexadecimal.
fn source_at(column: &dyn Array, at: usize) -> Option<Cow<'_, str>> {
    let plain = || column.as_binary_opt::<i32>().map(|cells| cells.value(at));
    let large = || column.as_binary_opt::<i64>().map(|cells| cells.value(at));
    let bytes = column.as_binary_view_opt().map(|cells| cells.value(at)).or_else(plain).or_else(large)?;
    python::decode(bytes).ok().filter(|text| text.contains(['\n', ' ']))
}

/// The size of the texts in a cell, without copying them.
fn text_bytes(column: &dyn Array, at: usize) -> u64 {
    let of_all = |items: &dyn Array| (0..items.len()).map(|at| text_bytes(items, at)).sum();
    match column.data_type() {
        DataType::List(_) => of_all(&column.as_list::<i32>().value(at)),
        DataType::LargeList(_) => of_all(&column.as_list::<i64>().value(at)),
        DataType::Map(..) => of_all(&column.as_map().value(at)),
        DataType::Struct(_) => column.as_struct().columns().iter().map(|field| text_bytes(field, at)).sum(),
        _ => text_at(column, at).map_or(0, |text| text.len() as u64),
    }
}

fn columns_of(
    batch: &[(FieldRef, ArrayRef)],
    at: usize,
    max_bytes: u64,
) -> Result<Result<Columns, RowError>, ArrowError> {
    let cells = || batch.iter().filter(|(_, column)| column.is_valid(at) && !column.data_type().is_null());
    let texts = || cells().filter_map(|(_, column)| text_at(column, at));
    let mut bytes = cells().map(|(_, column)| text_bytes(column, at)).sum();
    if bytes > max_bytes {
        let longest = texts().max_by_key(|text| text.len()).unwrap_or_default();
        return Ok(Err(RowError::too_large(bytes, longest.as_bytes())));
    }
    let (mut columns, options) = (Columns::new(), EncoderOptions::default());
    for (field, column) in cells() {
        let value = match text_at(column, at) {
            Some(text) => text.into(),
            None if let Some(source) = source_at(column, at).filter(|it| it.len() as u64 <= max_bytes) => source.into(),
            None => {
                let mut json = Vec::new();
                make_encoder(field, column, &options)?.encode(at, &mut json);
                bytes += (json.len() as u64).saturating_sub(text_bytes(column, at));
                if bytes > max_bytes {
                    return Ok(Err(RowError::too_large(bytes, &json)));
                }
                match serde_json::from_slice(&json) {
                    Ok(value) => value,
                    Err(error) => {
                        return Ok(Err(RowError::invalid(format!("column `{}`: {error}", field.name()), &json)));
                    }
                }
            }
        };
        columns.insert(field.name().clone(), value);
    }
    Ok(Ok(columns))
}
