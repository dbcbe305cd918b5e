//! Reads the rows of one file of a dataset, as cells or as samples.

use std::{io, path::Path};

use records::{Sample, reason::Reason};
use runtime::{
    error::Failure,
    output_folder::{SampleFile, is_written_by_us},
};
use serde_json::Value;
use tables::{Columns, Options, Table};

use super::{
    cell_values::nested,
    cells,
    column_names::{standard_name, with_standard_names},
    csv_types::AddedColumnTypes,
    splits::{SPLIT, is_held_out},
};

/// The number of a row in its file, and the row's cells.
type NumberedRow = Result<(u64, Columns), Failure>;

/// Returns the samples of `file` that belong to its split, which is training or validation. Columns that are not fields
/// of a sample are moved to `meta`.
pub fn samples(file: &SampleFile) -> impl Iterator<Item = Result<Sample, Failure>> + Send + use<> {
    let name = file.path.display().to_string();
    let csv_types = types_if_csv(&file.path);
    let is_for_validation = file.is_for_validation;

    sample_rows(file).map(move |row| {
        let (number, mut row) = row?;
        if let Some(types) = &csv_types {
            types.apply(&mut row);
        }

        let sample = cells::sample(row)
            .map_err(|problem| Failure::Usage(format!("{name}:{number}: not a sample: {problem}")))?;
        Ok(Sample { is_for_validation, ..sample })
    })
}

/// If the file is CSV, reads it once to infer the types of the columns that a user has added.
fn types_if_csv(file: &Path) -> Option<AddedColumnTypes> {
    let is_csv = open_table(file, options_for(None)).is_ok_and(|table| table.header.is_some() && !table.is_typed);
    if !is_csv {
        return None;
    }

    let readable_rows = rows(file, None).filter_map(Result::ok);
    Some(AddedColumnTypes::of(readable_rows.map(|(_number, cells)| cells)))
}

/// Like [`rows_of`], but a rejection of `solve` is replaced by the sample in it. That applies only to samples that
/// `--pass-rate` has rejected. The others could not be scored, and are left out.
pub(super) fn sample_rows(file: &SampleFile) -> impl Iterator<Item = NumberedRow> + Send + use<> {
    let options = Options { unparsed_column: Some(cells::EXAMPLES), ..options_for(None) };

    in_split_of(file, read_rows(&file.path, options)).filter_map(|row| match row {
        Ok((number, cells)) => sample_cells(cells).map(|cells| Ok((number, cells))),
        Err(failure) => Some(Err(failure)),
    })
}

/// Returns the cells of the sample that a row stands for, or `None` if the row is left out.
fn sample_cells(row: Columns) -> Option<Columns> {
    let Some(sample) = rejected_sample(&row) else { return Some(row) };

    let reason = row.get("reason").and_then(Value::as_str);
    if reason != Some(Reason::PassRate.as_str()) {
        tracing::warn!(id = sample["id"].as_str(), "leaving out a sample that `solve` could not score");
        return None;
    }
    Some(sample)
}

/// If the row is a rejection whose column `record` holds a sample, returns the cells of that sample.
pub(super) fn rejected_sample(row: &Columns) -> Option<Columns> {
    if !row.contains_key("reason") {
        return None;
    }

    match nested(row.get("record")?.clone()) {
        Value::Object(record) if record.contains_key("id") && record.contains_key("prompt") => Some(record),
        _ => None,
    }
}

/// Like [`rows`], but returns only the rows that belong to the split of `file`.
pub fn rows_of(file: &SampleFile, only: Option<&[&str]>) -> impl Iterator<Item = NumberedRow> + Send + use<> {
    let only_with_split = only.map(|names| [names, &[SPLIT]].concat());
    in_split_of(file, rows(&file.path, only_with_split.as_deref()))
}

fn in_split_of<I: Iterator<Item = NumberedRow>>(
    file: &SampleFile,
    rows: I,
) -> impl Iterator<Item = NumberedRow> + use<I> {
    let SampleFile { is_for_validation, has_both_splits, .. } = *file;

    rows.filter(move |row| match row {
        Ok((_number, cells)) if has_both_splits => is_held_out(cells) == is_for_validation,
        _ => true,
    })
}

/// Returns the rows of a table with their numbers. If `only` names columns, the others may be missing.
pub fn rows(file: &Path, only: Option<&[&str]>) -> impl Iterator<Item = NumberedRow> + Send + use<> {
    read_rows(file, options_for(only))
}

fn read_rows(file: &Path, options: Options) -> impl Iterator<Item = NumberedRow> + Send + use<> {
    let name = file.display().to_string();
    let table: Box<dyn Iterator<Item = _> + Send> = match open_table(file, options) {
        Ok(table) => Box::new(table),
        Err(error) => Box::new(std::iter::once(Err(error))),
    };

    table.map(move |row| {
        let tables::Row { number, columns, .. } = row.map_err(|error| read_failure(&name, &error))?;
        match columns {
            Ok(cells) => Ok((number, with_standard_names(cells))),
            Err(error) => Err(Failure::Usage(format!("{name}:{number}: {error}"))),
        }
    })
}

/// A damaged file is wrong input. Any other error means that the file is not available.
fn read_failure(file_name: &str, error: &io::Error) -> Failure {
    let message = format!("{file_name}: {error}");
    if tables::is_damage(error) { Failure::Usage(message) } else { Failure::Unavailable(message) }
}

/// Returns the column names in the header of a file. The result is empty if the format has no header, or if the file
/// cannot be read.
pub(super) fn header(file: &Path) -> Vec<String> {
    let Ok(table) = open_table(file, options_for(None)) else { return Vec::new() };
    table.header.unwrap_or_default().into_iter().map(standard_name).collect()
}

/// Returns the rows of `serve --episode-log` with their numbers. A line that a crash has cut off is left out with a warning.
///
/// # Errors
/// The file cannot be read.
pub fn episode_log(file: &Path) -> Result<impl Iterator<Item = (u64, Columns)> + Send + use<>, Failure> {
    let name = file.display().to_string();
    let table =
        open_table(file, options_for(None)).map_err(|error| Failure::Unavailable(format!("{name}: {error}")))?;

    Ok(table.filter_map(move |row| match row {
        Ok(tables::Row { number, columns: Ok(cells), .. }) => Some((number, cells)),
        Ok(tables::Row { number, columns: Err(error), .. }) => {
            tracing::warn!("leaving out {name}:{number}: {error}");
            None
        }
        Err(error) => {
            tracing::warn!("leaving out the rest of {name}: {error}");
            None
        }
    }))
}

/// Returns the options for reading the columns in `only`, or all columns.
fn options_for(only: Option<&[&str]>) -> Options {
    Options { reads_all: only.is_none(), ..Options::new(only.unwrap_or(&["id", "prompt", "completion", SPLIT])) }
}

fn open_table(file: &Path, options: Options) -> io::Result<Table> {
    // Other programs may store a column in the name of a folder, such as `split=test/`. We never do, so such names are
    // ignored above our own shard files. Those lie two levels below their output folder, as in
    // `OUT/data/part-00000.parquet`.
    let is_our_part = file.ancestors().nth(2).is_some_and(is_written_by_us);
    let constants = if is_our_part { Columns::new() } else { tables::partitions(file) };

    tables::open_path(file, &Options { constants, ..options })
}
