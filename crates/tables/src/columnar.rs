//! Reads the rows of Parquet and Arrow. Their libraries decode a batch of rows at a time.
//!
//! Each item in a row's list of objects can become a row of its own.

use std::{
    fmt::Display,
    io::{self, Read, Seek},
    iter,
    ops::Range,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use arrow_array::{Array, RecordBatch, RecordBatchReader, cast::AsArray};
use arrow_ipc::reader::{FileReader, StreamReader};
use arrow_schema::{ArrowError, FieldRef, Schema};
use parquet::{
    arrow::{
        ProjectionMask,
        arrow_reader::{
            ArrowReaderMetadata, ArrowReaderOptions, ParquetRecordBatchReader, ParquetRecordBatchReaderBuilder,
        },
    },
    errors::ParquetError,
    file::{metadata::ParquetMetaData, reader::ChunkReader},
};

use crate::{
    Columns, Options, Row, RowError, Table,
    arrow_cells::{ArrowColumn, columns_for_json, row_at, with_text_views},
    items, projection,
    shared_file::SharedFile,
};

/// A batch of a Parquet file has about this size, unless it reaches [`MAX_BATCH_ROWS`] first.
const BATCH_BYTES: i64 = 8 << 20;
const MAX_BATCH_ROWS: i64 = 64;

pub(crate) fn parquet(file: impl Read + Seek + Send + 'static, options: &Options) -> io::Result<Table> {
    let file = SharedFile::new(file)?;
    let metadata = guarded(|| Ok(load_metadata(&file)?))?;
    let schema = Arc::clone(metadata.schema());
    let length = u64::try_from(metadata.metadata().file_metadata().num_rows()).ok();

    let batches = guarded(|| Ok(parquet_batches(file, metadata, options)?))?;
    Ok(Table { length, ..table_of_batches(&schema, batches, options) })
}

pub(crate) fn arrow_stream(stream: impl Read + Send + 'static, options: &Options) -> io::Result<Table> {
    let batches = guarded(|| StreamReader::try_new(stream, None))?;
    Ok(table_of_arrow(batches, options))
}

pub(crate) fn arrow_file(file: impl Read + Seek + Send + 'static, options: &Options) -> io::Result<Table> {
    let batches = guarded(|| FileReader::try_new_buffered(file, None))?;
    Ok(table_of_arrow(batches, options))
}

/// Runs `read` and converts its error to an I/O error. Also catches panics, because the libraries panic on some damaged
/// files.
fn guarded<T>(read: impl FnOnce() -> Result<T, ArrowError>) -> io::Result<T> {
    let damaged = |error: &dyn Display| {
        io::Error::new(io::ErrorKind::InvalidData, format!("not readable as Parquet or Arrow: {error}"))
    };

    match catch_unwind(AssertUnwindSafe(read)) {
        Ok(result) => result.map_err(|error| damaged(&error)),
        Err(_panic) => Err(damaged(&"its metadata is damaged")),
    }
}

/// Reads the metadata of a Parquet file, and asks for texts as views if the file allows that. Views point into the
/// decoded page. So a long text that many rows repeat is in memory only once.
fn load_metadata(file: &impl ChunkReader) -> Result<ArrowReaderMetadata, ParquetError> {
    let plain = ArrowReaderMetadata::load(file, ArrowReaderOptions::new())?;

    let with_views = ArrowReaderOptions::new().with_schema(Arc::new(with_text_views(plain.schema())));
    Ok(ArrowReaderMetadata::try_new(Arc::clone(plain.metadata()), with_views).unwrap_or(plain))
}

/// Prepares to decode the columns and rows that `options` ask for.
fn parquet_batches(
    file: impl ChunkReader + 'static,
    metadata: ArrowReaderMetadata,
    options: &Options,
) -> Result<ParquetRecordBatchReader, ParquetError> {
    let batch_rows = rows_per_batch(metadata.metadata());
    let leaves = projection::needed_leaves(metadata.schema(), options);
    if let Some(plan) = &options.plan {
        plan.get_or_init(|| projection::byte_ranges(metadata.metadata(), &leaves));
    }
    let mask = ProjectionMask::leaves(metadata.parquet_schema(), leaves);

    let mut builder = ParquetRecordBatchReaderBuilder::new_with_metadata(file, metadata);
    if let Some(rows) = &options.rows {
        let (groups, skipped_rows) = projection::row_groups(builder.metadata(), rows);
        builder =
            builder.with_row_groups(groups).with_offset(skipped_rows).with_limit((rows.end - rows.start) as usize);
    }
    builder.with_projection(mask).with_batch_size(batch_rows).build()
}

/// Chooses the number of rows in a batch, based on the row group with the largest average row size.
fn rows_per_batch(metadata: &ParquetMetaData) -> usize {
    let averages = metadata.row_groups().iter().map(|group| group.total_byte_size() / group.num_rows().max(1));
    let row_bytes = averages.max().unwrap_or(0).max(1);

    (BATCH_BYTES / row_bytes).clamp(1, MAX_BATCH_ROWS) as usize
}

fn table_of_arrow(batches: impl RecordBatchReader + Send + 'static, options: &Options) -> Table {
    let schema = batches.schema();
    let needed = projection::needed_columns(&schema, options);

    table_of_batches(&schema, batches.map(move |batch| batch?.project(&needed)), options)
}

fn table_of_batches(
    schema: &Schema,
    batches: impl Iterator<Item = Result<RecordBatch, ArrowError>> + Send + 'static,
    options: &Options,
) -> Table {
    // The fields of items become columns too, so the header has them.
    let item_lists = projection::item_lists(schema, options);
    let item_fields = item_lists.values().flat_map(|fields| *fields);
    let header = schema.fields().iter().chain(item_fields).map(|field| field.name().clone()).collect();

    let mut reader = BatchRows {
        batches,
        options: options.clone(),
        item_lists: item_lists.keys().map(|position| schema.field(*position).name().clone()).collect(),
        batch: Vec::new(),
        unread_rows: 0..0,
        row_number: 0,
        items: None,
    };
    let rows = iter::from_fn(move || guarded(|| reader.next_row()).transpose());
    Table { is_typed: true, ..Table::new(Some(header), Box::new(rows), options) }
}

/// Turns batches into rows.
struct BatchRows<B> {
    batches: B,
    options: Options,
    /// The names of the columns whose objects become rows. See [`Options::item_columns`].
    item_lists: Vec<String>,
    batch: Vec<ArrowColumn>,
    /// The positions in `batch` that are still to be read.
    unread_rows: Range<usize>,
    /// The number of the current row in the file.
    row_number: u64,
    /// The items of the current row, if there are `item_lists`.
    items: Option<RowItems>,
}

impl<B: Iterator<Item = Result<RecordBatch, ArrowError>>> BatchRows<B> {
    fn next_row(&mut self) -> Result<Option<Row>, ArrowError> {
        loop {
            if let Some(items) = &mut self.items
                && let Some(row) = items.next_row(self.row_number, &self.options)?
            {
                return Ok(Some(row));
            }

            let Some(position) = self.next_position()? else { return Ok(None) };
            self.row_number += 1;
            if self.item_lists.is_empty() {
                return Ok(Some(Row::new(self.row_number, row_at(&self.batch, position, &self.options)?)));
            }
            self.items = Some(RowItems::of(&self.batch, &self.item_lists, position, &self.options)?);
        }
    }

    /// Returns the position of the next row in `batch`. If the batch is used up, this decodes the next one.
    fn next_position(&mut self) -> Result<Option<usize>, ArrowError> {
        while self.unread_rows.is_empty() {
            let Some(batch) = self.batches.next().transpose()? else { return Ok(None) };
            self.batch = columns_for_json(&batch)?;
            self.unread_rows = 0..batch.num_rows();
        }
        Ok(self.unread_rows.next())
    }
}

/// The objects in the lists of one row. They are converted one at a time, because a row can hold a whole repository.
struct RowItems {
    /// The columns of the row apart from the lists.
    other_columns: Result<Columns, RowError>,
    lists: Vec<ItemList>,
    returned_items: u64,
}

/// The objects in one list.
struct ItemList {
    /// The column that has the list.
    column: FieldRef,
    /// Each field of the objects, as a column with one cell for each object.
    fields: Vec<ArrowColumn>,
    unread_objects: Range<usize>,
}

impl RowItems {
    fn of(
        batch: &[ArrowColumn],
        list_names: &[String],
        position: usize,
        options: &Options,
    ) -> Result<Self, ArrowError> {
        let mut lists = Vec::new();
        let mut others = Vec::new();

        for column in batch {
            if !list_names.contains(column.field.name()) {
                others.push(column.clone());
            } else if column.cells.is_valid(position) {
                lists.push(ItemList::of(column, position));
            }
        }
        Ok(Self { other_columns: row_at(&others, position, options)?, lists, returned_items: 0 })
    }

    fn next_row(&mut self, number: u64, options: &Options) -> Result<Option<Row>, ArrowError> {
        for list in &mut self.lists {
            let Some(position) = list.unread_objects.next() else { continue };
            let item = row_at(&list.fields, position, options)?;

            let columns = item.and_then(|item| match &self.other_columns {
                Ok(others) => Ok(items::joined(others, list.column.name(), item, options)),
                Err(error) => Err(error.clone()),
            });
            self.returned_items += 1;
            return Ok(Some(Row { number, item: Some(self.returned_items), columns }));
        }
        Ok(None)
    }
}

impl ItemList {
    fn of(column: &ArrowColumn, position: usize) -> Self {
        let list = match column.cells.as_list_opt::<i32>() {
            Some(lists) => lists.value(position),
            None => column.cells.as_list::<i64>().value(position),
        };
        let objects = list.as_struct();

        let fields = iter::zip(objects.fields(), objects.columns())
            .map(|(field, cells)| ArrowColumn { field: Arc::clone(field), cells: Arc::clone(cells) })
            .collect();
        Self { column: Arc::clone(&column.field), fields, unread_objects: 0..objects.len() }
    }
}
