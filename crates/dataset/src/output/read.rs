//! Reads the shard files in an output folder, in any format.

use std::{
    fs::File,
    io::{BufRead, BufReader},
    path::{Path, PathBuf},
};

use anyhow::Context;
use arrow_array::RecordBatch;
use arrow_schema::ArrowError;
use parquet::arrow::arrow_reader::ParquetRecordBatchReaderBuilder;
use records::{Rejection, Sample};
use runtime::output_folder::numbered_files;

use super::rows::{Row, read_line};

/// How many rows of a Parquet file are decoded at a time.
const BATCH_ROWS: usize = 32;

/// Reads all samples of an output folder, in order.
pub fn read_samples(out: &Path) -> anyhow::Result<Vec<Sample>> {
    all(out)?.collect()
}

/// Reads all rejections of an output folder, in order.
pub fn read_rejections(out: &Path) -> anyhow::Result<Vec<Rejection>> {
    all(out)?.collect()
}

/// Iterates over all rows of one type in an output folder, in order. If a shard file cannot be read, the iterator
/// returns an error for it and continues with the next shard file.
pub fn all<R: Row + 'static>(out: &Path) -> anyhow::Result<impl Iterator<Item = anyhow::Result<R>>> {
    Ok(shard_files::<R>(out)?.into_iter().flat_map(|shard_file| rows(&shard_file)))
}

/// The files that contain rows of one type, in the order of their shards. Those of the validation split come last.
pub fn shard_files<R: Row>(out: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for folder in R::FOLDERS {
        files.extend(numbered_files(&out.join(folder), &["parquet", "jsonl"])?);
    }
    Ok(files.into_iter().map(|(_, path)| path).collect())
}

/// Iterates over the rows of one shard file, in order. If the shard file cannot be opened, the iterator returns a
/// single error.
pub fn rows<R: Row + 'static>(shard_file: &Path) -> impl Iterator<Item = anyhow::Result<R>> + use<R> {
    let reading = format!("reading {}", shard_file.display());
    let rows = open(shard_file).unwrap_or_else(|error| Box::new(std::iter::once(Err(error))));
    rows.map(move |row| row.with_context(|| reading.clone()))
}

type RowIterator<R> = Box<dyn Iterator<Item = anyhow::Result<R>>>;

fn open<R: Row + 'static>(shard_file: &Path) -> anyhow::Result<RowIterator<R>> {
    let file = File::open(shard_file)?;
    let is_parquet = shard_file.extension().is_some_and(|extension| extension == "parquet");
    if is_parquet { parquet_rows(file) } else { Ok(json_rows(file)) }
}

fn json_rows<R: Row + 'static>(file: File) -> RowIterator<R> {
    let numbered_lines = (1u64..).zip(BufReader::new(file).lines());
    Box::new(numbered_lines.map(|(number, line)| read_line(&line?).with_context(|| format!("line {number}"))))
}

/// A batch that cannot be read gives a single error in place of its rows.
fn parquet_rows<R: Row + 'static>(file: File) -> anyhow::Result<RowIterator<R>> {
    let batches = ParquetRecordBatchReaderBuilder::try_new(file)?.with_batch_size(BATCH_ROWS).build()?;

    let decode = |batch: Result<RecordBatch, ArrowError>| R::decode(&batch?);
    Ok(Box::new(batches.map(decode).flat_map(|decoded| match decoded {
        Ok(rows) => rows.into_iter().map(Ok).collect(),
        Err(error) => vec![Err(error)],
    })))
}
