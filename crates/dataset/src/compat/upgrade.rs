//! Rewrites the shard files that an older release has written, so that they have the current columns. The library
//! `datasets` loads a folder only if all its shard files have the same columns.

use std::{
    fs::File,
    io::{BufRead, BufReader},
    path::Path,
};

use anyhow::{Context, bail};
use assemble::Format;
use parquet::arrow::arrow_reader::ParquetRecordBatchReaderBuilder;
use records::{Rejection, Sample};
use runtime::output_folder::numbered_files;
use serde::{Deserialize, Serialize, Serializer, ser::Error as _};
use serde_json::{Map, Value};

use super::{UNKNOWN_ORIGIN, replace_origins};
use crate::output::columns::Column;
use crate::output::layout::Layout;
use crate::output::read;
use crate::output::rows::Row;
use crate::output::shard_file::ShardFileWriter;

/// Rewrites the shard files in `out` that have other columns than `layout`. The rows stay the same. Measurements that
/// the older release did not make are 0. The caller must hold the lock of the folder.
///
/// Each file is replaced atomically, so the call can be repeated after a crash.
///
/// # Errors
/// A file cannot be read or written, or has an unknown column. That file stays as it is.
pub fn upgrade_shards(out: &Path, layout: Layout) -> anyhow::Result<()> {
    match layout.format {
        Format::Parquet => upgrade::<Sample>(out, layout)?,
        Format::Jsonl => upgrade::<UpgradedLine>(out, layout)?,
        // The published columns never change.
        Format::Reference => {}
    }
    upgrade::<Rejection>(out, layout)
}

/// A sample that is written with [`UNKNOWN_ORIGIN`] for each example whose origin is null.
#[derive(Deserialize)]
struct UpgradedLine(Sample);

impl Serialize for UpgradedLine {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let row = serde_json::to_value(&self.0).map_err(S::Error::custom)?;
        replace_origins(row, &Value::Null, &UNKNOWN_ORIGIN.into()).serialize(serializer)
    }
}

impl Row for UpgradedLine {
    const FOLDERS: &'static [&'static str] = Sample::FOLDERS;

    fn columns(layout: Layout) -> Vec<Column> {
        Sample::columns(layout)
    }
}

/// Upgrades all shard files that have rows of the type `R`.
fn upgrade<R: Row + 'static>(out: &Path, layout: Layout) -> anyhow::Result<()> {
    for folder in R::FOLDERS.iter().map(|folder| out.join(folder)) {
        for (shard, shard_file) in numbered_files(&folder, &[layout.extension()])? {
            if !needs_upgrade::<R>(&shard_file, layout)? {
                continue;
            }

            let mut writer = ShardFileWriter::<R>::new(&folder, shard, layout)?;
            for row in read::rows(&shard_file) {
                writer.add(row?)?;
            }
            writer.finish()?;
        }
    }
    Ok(())
}

/// Whether a shard file has other columns than `layout`. Fails if it has a column that this release does not know.
fn needs_upgrade<R: Row>(shard_file: &Path, layout: Layout) -> anyhow::Result<bool> {
    let names_in = |layout| R::columns(layout).iter().map(|column| column.name).collect::<Vec<_>>();
    let found_names =
        column_names(shard_file, layout.format).with_context(|| format!("reading {}", shard_file.display()))?;

    // The legacy columns count as known even if `layout` does not have them.
    let known_names = names_in(Layout { legacy_columns: true, ..layout });
    if let Some(name) = found_names.iter().find(|name| !known_names.contains(&name.as_str())) {
        bail!("{} has the unknown column `{name}`; continue with the version that wrote it", shard_file.display());
    }

    Ok(found_names != names_in(layout))
}

/// Returns the columns of a shard file in their order. For JSON Lines, these are the fields of the first line.
fn column_names(shard_file: &Path, format: Format) -> anyhow::Result<Vec<String>> {
    let file = File::open(shard_file)?;
    if format == Format::Parquet {
        let reader = ParquetRecordBatchReaderBuilder::try_new(file)?;
        return Ok(reader.schema().fields().iter().map(|field| field.name().clone()).collect());
    }

    let first_line = BufReader::new(file).lines().next().context("the file is empty")??;
    let first_row: Map<String, Value> = serde_json::from_str(&first_line)?;
    Ok(first_row.into_iter().map(|(name, _)| name).collect())
}
