//! Estimates the number of items in a corpus from its start, without reading it all.

use std::{
    io::{self, Read},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use serde_json::Value;

use super::{CollectSettings, Input, Inputs, columns::value_of, language};

/// Even a compressed corpus of short functions has fewer.
const MAX_ITEMS_PER_BYTE: f64 = 0.1;
/// Usually about ten items are rejected for each function that is collected.
const ITEMS_PER_FUNCTION: u64 = 30;
const ITEMS_PER_BLOB: u64 = 8;
/// So much of a table is read, and so many Python files.
const SAMPLED_BYTES: u64 = 2 << 20;
const SAMPLED_ROWS: u64 = 1000;
const SAMPLED_FILES: usize = 100;

/// Returns a rough number of the items, if there may be more than `limit`. Only then is anything read.
pub fn items_beyond(limit: u64, inputs: &Inputs, settings: &CollectSettings) -> Option<u64> {
    let at_most = settings.max_functions.map_or(u64::MAX, |max| max.saturating_mul(ITEMS_PER_FUNCTION));
    let share = settings.sample.unwrap_or(1.0);
    if at_most <= limit || inputs.bytes() as f64 * share * MAX_ITEMS_PER_BYTE <= limit as f64 {
        return None;
    }
    let tables = Vec::from_iter(inputs.iter().filter(|input| !input.kind.is_source()));
    let table_bytes = tables.iter().map(Input::size_bytes).sum::<u64>();
    let largest = tables.iter().max_by_key(|table| table.size_bytes());
    let in_tables =
        largest.and_then(|table| density_of_table(table, settings).ok()).unwrap_or(0.0) * table_bytes as f64;
    let step = (inputs.len() - tables.len()).div_ceil(SAMPLED_FILES).max(1);
    let files = inputs.iter().filter(|input| input.kind.is_source()).step_by(step);
    let in_files = density_of_files(files, settings) * (inputs.bytes() - table_bytes) as f64;
    let items = ((in_tables + in_files) * share) as u64;
    Some(items.min(at_most)).filter(|items| *items > limit)
}

fn items_in(code: &str, settings: &CollectSettings) -> u64 {
    if settings.derive > 0 {
        return (code.matches("def ").count() as u64 * u64::from(settings.derive)).max(1);
    }
    let parsed =
        python::with_module(&python::normalize(code), |module| python::extract::Outline::of(module).functions.len());
    parsed.unwrap_or(0).max(1) as u64
}

/// Items in a byte.
fn density_of_files(files: impl Iterator<Item = Input>, settings: &CollectSettings) -> f64 {
    let (mut items, mut bytes) = (0, 1);
    for file in files {
        let mut code = Vec::new();
        bytes += file.open().and_then(|file| file.take(SAMPLED_BYTES).read_to_end(&mut code)).unwrap_or(0);
        items += items_in(&String::from_utf8_lossy(&code), settings);
    }
    items as f64 / bytes as f64
}

fn density_of_table(input: &Input, settings: &CollectSettings) -> io::Result<f64> {
    let (mut table, read) = (input.open_table(settings)?, Arc::new(AtomicU64::new(0)));
    let length = table.length;
    if length.is_none() && !table.is_typed {
        table = tables::open_stream(Box::new(Counted(input.open()?, Arc::clone(&read))), &settings.table_options())?;
    }
    let (mut items, mut share) = (0, 1.0);
    for (row, count) in table.map_while(Result::ok).zip(1..) {
        items += row.columns.map_or(1, |row| match value_of(&row, &settings.content_column).and_then(Value::as_str) {
            _ if language::skip_of(&row, settings).is_some() => 0,
            code => code.map_or(ITEMS_PER_BLOB, |code| items_in(code, settings)),
        });
        let read = read.load(Ordering::Relaxed);
        share = match length {
            Some(length) if count >= SAMPLED_ROWS => row.number as f64 / length as f64,
            None if read >= SAMPLED_BYTES => read as f64 / input.size_bytes() as f64,
            // Arrow does not say how many rows it has.
            None if read == 0 => return Ok(1.0 / 500.0),
            _ => continue,
        };
        break;
    }
    Ok(items as f64 / (share * input.size_bytes() as f64).max(1.0))
}

/// Counts the bytes that are read.
struct Counted<R>(R, Arc<AtomicU64>);

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).inspect(|length| _ = self.1.fetch_add(*length as u64, Ordering::Relaxed))
    }
}
