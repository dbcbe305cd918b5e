//! Estimates the number of items in a corpus, without reading all of it.
//!
//! The estimate measures the density, the number of items per byte, at the start of the largest table and in some
//! Python files. It multiplies each density by the size of all such inputs.

use std::{
    io::{self, Read},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use serde_json::Value;
use tables::Columns;

use crate::{
    CollectSettings, Input, Inputs,
    reading::{columns::value_of, language},
};

/// Even a compressed corpus of short functions has a lower density than this.
const MAX_ITEMS_PER_BYTE: f64 = 0.1;
/// An upper bound for the items per accepted function. Usually about ten items are rejected for each one.
const ITEMS_PER_FUNCTION: u64 = 30;
/// The items that are assumed for a row whose code must be fetched with `--blobs`.
const ITEMS_PER_BLOB: u64 = 8;
/// The density that is assumed for a table in the Arrow format, which does not say how many rows it has.
const ARROW_ITEMS_PER_BYTE: f64 = 1.0 / 500.0;

/// How much is read of a Python file, and of a table whose number of rows is unknown.
const SAMPLED_BYTES: u64 = 2 << 20;
/// How many rows are read of a table whose number of rows is known.
const SAMPLED_ROWS: u64 = 1000;
/// How many Python files and notebooks are read.
const SAMPLED_FILES: usize = 100;

/// Returns the estimated number of items if it exceeds `limit`. No file is read if the file sizes or the settings
/// already show that the limit cannot be exceeded.
pub fn items_beyond(limit: u64, inputs: &Inputs, settings: &CollectSettings) -> Option<u64> {
    let sampled_share = settings.sample.unwrap_or(1.0);
    let max_by_settings = settings.max_functions.map_or(u64::MAX, |max| max.saturating_mul(ITEMS_PER_FUNCTION));
    let max_by_size = inputs.bytes() as f64 * sampled_share * MAX_ITEMS_PER_BYTE;
    if max_by_settings <= limit || max_by_size <= limit as f64 {
        return None;
    }

    let tables = Vec::from_iter(inputs.iter().filter(|input| !input.kind.is_source()));
    let table_bytes = tables.iter().map(Input::size_bytes).sum::<u64>();
    let largest_table = tables.iter().max_by_key(|table| table.size_bytes());
    let table_density = largest_table.and_then(|table| density_of_table(table, settings).ok()).unwrap_or(0.0);
    let items_in_tables = table_density * table_bytes as f64;

    let file_count = inputs.len() - tables.len();
    let step = file_count.div_ceil(SAMPLED_FILES).max(1);
    let sampled_files = inputs.iter().filter(|input| input.kind.is_source()).step_by(step);
    let items_in_files = density_of_files(sampled_files, settings) * (inputs.bytes() - table_bytes) as f64;

    let items = (((items_in_tables + items_in_files) * sampled_share) as u64).min(max_by_settings);
    (items > limit).then_some(items)
}

fn density_of_files(files: impl Iterator<Item = Input>, settings: &CollectSettings) -> f64 {
    let mut items = 0;
    // Starting at 1 avoids a division by zero.
    let mut bytes = 1;
    for file in files {
        let mut code = Vec::new();
        bytes += file.open().and_then(|file| file.take(SAMPLED_BYTES).read_to_end(&mut code)).unwrap_or(0);
        items += items_in_code(&String::from_utf8_lossy(&code), settings);
    }
    items as f64 / bytes as f64
}

fn density_of_table(input: &Input, settings: &CollectSettings) -> io::Result<f64> {
    let mut table = input.open_table(settings)?;
    let total_rows = table.length;

    // JSON and CSV do not say how many rows they have. Such a table is opened again, to count the bytes that are read.
    let byte_counter = Arc::new(AtomicU64::new(0));
    if total_rows.is_none() && !table.is_typed {
        let reader = CountingReader { inner: input.open()?, bytes: Arc::clone(&byte_counter) };
        table = tables::open_stream(Box::new(reader), &settings.table_options())?;
    }

    let mut items = 0;
    let mut share_read = 1.0;
    for (row, rows_read) in table.map_while(Result::ok).zip(1..) {
        // A row that cannot be read gives one item, its rejection.
        items += row.columns.map_or(1, |columns| items_in_row(&columns, settings));

        let bytes_read = byte_counter.load(Ordering::Relaxed);
        if let Some(total_rows) = total_rows {
            if rows_read >= SAMPLED_ROWS {
                share_read = row.number as f64 / total_rows as f64;
                break;
            }
        } else if bytes_read >= SAMPLED_BYTES {
            share_read = bytes_read as f64 / input.size_bytes() as f64;
            break;
        } else if bytes_read == 0 {
            // Neither the rows nor the bytes are known, which happens only with Arrow.
            return Ok(ARROW_ITEMS_PER_BYTE);
        }
    }
    Ok(items as f64 / (share_read * input.size_bytes() as f64).max(1.0))
}

fn items_in_row(row: &Columns, settings: &CollectSettings) -> u64 {
    if language::skip_of(row, settings).is_some() {
        return 0;
    }
    match value_of(row, &settings.content_column).and_then(Value::as_str) {
        Some(code) => items_in_code(code, settings),
        None => ITEMS_PER_BLOB,
    }
}

/// Counts the items of a piece of code. Code without a function gives one item, its rejection.
fn items_in_code(code: &str, settings: &CollectSettings) -> u64 {
    if settings.derive > 0 {
        return (code.matches("def ").count() as u64 * u64::from(settings.derive)).max(1);
    }

    let count_functions = |module: &python::Module| extraction::methods::Outline::of(module).functions.len();
    let functions = python::with_module(&markup::normalize(code), count_functions).unwrap_or(0);
    functions.max(1) as u64
}

/// Counts the bytes that are read through it.
struct CountingReader<R> {
    inner: R,
    bytes: Arc<AtomicU64>,
}

impl<R: Read> Read for CountingReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.inner.read(buffer)?;
        self.bytes.fetch_add(length as u64, Ordering::Relaxed);
        Ok(length)
    }
}
