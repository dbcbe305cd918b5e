//! Reads the samples of any dataset: an output folder, one of its splits, or tables that another program has saved.
//!
//! - [`Dataset`]: its files and its settings
//! - `cells`: turns the cells of a row into a sample
//! - [`Condition`]: the expression of `--where`

mod cells;
mod condition;

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

pub use cells::plain_cells;
pub use condition::{Condition, ConditionResult};
use records::{Sample, reason::Reason};
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{SampleFile, SampleFiles, is_written_by_us, read_manifest, saved_identity},
};
use serde_json::{Value, json};
pub use tables::Columns;

use crate::output::{Layout, counts::RunManifest, episodes, rows::REJECTED};

/// The name under which a row has its split.
pub const SPLIT: &str = "split";

/// The name of a split, as `datasets` has it.
pub fn split_name(is_for_validation: bool) -> &'static str {
    if is_for_validation { "validation" } else { "train" }
}

/// Samples that a command reads.
#[derive(Clone, Debug)]
pub struct Dataset {
    /// The argument that names it.
    pub path: PathBuf,
    /// The output folder that is the dataset, or contains it.
    pub folder: Option<PathBuf>,
    /// Whether it is that whole folder.
    pub is_whole_folder: bool,
    /// Its tables.
    pub files: Vec<SampleFile>,
    /// The settings with which it was made. A table of another program has only what its first row shows.
    pub identity: Identity,
    /// What its first row looks like. The format is not set.
    pub layout: Layout,
    /// The names of its columns.
    pub columns: Vec<String>,
}

impl Dataset {
    /// Finds the files, and reads the first row.
    ///
    /// # Errors
    /// `path` does not exist, or holds something else than samples.
    pub fn open(path: &Path) -> Result<Self, Failure> {
        let SampleFiles { folder, is_whole_folder, mut files } = SampleFiles::find(path)?;
        if let Some(folder) = &folder {
            let is_rejected = |file: &&mut SampleFile| file.path.parent().is_some_and(|it| it.ends_with(REJECTED));
            for (number, file) in (0..).zip(files.iter_mut().filter(is_rejected)) {
                (file.number, file.is_for_validation) = (number, is_rejected_from_validation(&file.path, folder)?);
            }
        }
        let first = files.iter().flat_map(sample_rows).next().transpose()?;
        let first = first.map(|(_, row)| row).unwrap_or_default();
        files.iter().flat_map(samples).next().transpose()?;
        let header = files.first().and_then(|file| open(&file.path, None).ok()?.header).unwrap_or_default();
        let mut columns: Vec<String> = first.keys().cloned().chain(header.into_iter().map(cells::own_name)).collect();
        if folder.is_none() {
            files = by_marked_splits(files, &mut columns)?;
        }
        let has = |name: &str| columns.iter().any(|column| column == name);
        let layout = Layout {
            chat: first.get("prompt").is_some_and(cells::is_messages),
            legacy_columns: has("messages") && has("output"),
            has_difficulty: has("attempts") || has("pass_rate"),
            first_format: crate::output::columns::format_of(has),
            ..Layout::default()
        };
        let identity = match folder.as_deref().map(saved_identity).transpose()?.flatten() {
            Some(identity) => identity,
            None => Identity::new(json!({ "chat": layout.chat, "first_format": layout.first_format }))?,
        };
        Ok(Self { path: path.to_owned(), folder, is_whole_folder, files, identity, layout, columns })
    }

    /// Like [`Self::open`], but refuses an output folder whose command has not finished.
    pub fn open_finished(path: &Path) -> Result<Self, Failure> {
        let dataset = Self::open(path)?;
        if dataset.is_whole_folder {
            let _: RunManifest = read_manifest(path)?;
        }
        Ok(dataset)
    }

    /// Whether its rows begin episodes.
    pub fn has_episodes(&self) -> bool {
        self.columns.iter().any(|column| column == episodes::COLUMNS[0])
    }

    /// The name of a split in a summary. A table that names no split may hold any.
    pub fn split(&self, is_for_validation: bool) -> &'static str {
        let has_column = self.columns.iter().any(|column| column == SPLIT);
        let has_splits = self.folder.is_some() || has_column || self.files.iter().any(|file| file.is_for_validation);
        if has_splits { split_name(is_for_validation) } else { "unnamed" }
    }

    /// All samples in order, each with whether it is for validation.
    pub fn samples(&self) -> impl Iterator<Item = Result<(Sample, bool), Failure>> + Send + use<'_> {
        self.files.iter().flat_map(|file| samples(file).map(|sample| Ok((sample?, file.is_for_validation))))
    }

    /// The ids of all samples. This is much quicker than reading them.
    pub fn ids(&self) -> impl Iterator<Item = Result<String, Failure>> + use<'_> {
        let rows = self.files.iter().flat_map(|file| rows_of(file, Some(&["id"])));
        rows.map(|row| Ok(row?.1.get("id").map(cells::as_text).unwrap_or_default()))
    }
}

/// The tables of another program, by the splits that their rows name. Also adds the columns that only later rows have.
fn by_marked_splits(files: Vec<SampleFile>, columns: &mut Vec<String>) -> Result<Vec<SampleFile>, Failure> {
    let (mut parts, mut is_changed) = (Vec::new(), false);
    let mut unknown = BTreeSet::new();
    for file in files {
        let mut has_split = [false; 2];
        for row in rows(&file.path, None) {
            let (_, row) = row?;
            has_split[usize::from(file.is_for_validation || is_held_out(&row))] = true;
            let label =
                row.get(SPLIT).and_then(Value::as_str).filter(|_| !file.is_for_validation && !is_held_out(&row));
            unknown.extend(label.filter(|name| !cells::is_own_split(name)).map(str::to_owned));
            let new: Vec<String> = row.keys().filter(|name| !columns.contains(name)).cloned().collect();
            columns.extend(new);
        }
        has_split[usize::from(file.is_for_validation)] |= has_split == [false; 2];
        is_changed |= has_split[1] && !file.is_for_validation;
        let splits = [false, true].into_iter().filter(|it| has_split[usize::from(*it)]);
        let has_both_splits = has_split == [true; 2];
        parts.extend(splits.map(|is_for_validation| SampleFile { is_for_validation, has_both_splits, ..file.clone() }));
    }
    if !unknown.is_empty() {
        let labels: Vec<_> = unknown.into_iter().take(10).collect();
        tracing::warn!(
            ?labels,
            "rows with these values of `split` count as training rows; `meta.split` keeps the value"
        );
    }
    parts.sort_by_key(|part| part.is_for_validation);
    for split in parts.chunk_by_mut(|a, b| a.is_for_validation == b.is_for_validation).filter(|_| is_changed) {
        split.iter_mut().zip(0..).for_each(|(part, number)| part.number = number);
    }
    Ok(parts)
}

fn is_held_out(row: &Columns) -> bool {
    row.get(SPLIT).and_then(Value::as_str).is_some_and(SampleFiles::is_held_out)
}

/// The samples of a file in its split. Columns that samples do not have are moved to `meta`.
pub fn samples(file: &SampleFile) -> impl Iterator<Item = Result<Sample, Failure>> + Send + use<> {
    let name = file.path.display().to_string();
    let is_csv = open(&file.path, None).is_ok_and(|table| table.header.is_some() && !table.is_typed);
    let types = is_csv.then(|| cells::AddedTypes::of(rows(&file.path, None).flatten().map(|(_, row)| row)));
    sample_rows(file).map(move |row| {
        let (number, mut row) = row?;
        types.iter().for_each(|types| types.apply(&mut row));
        cells::sample(row).map_err(|problem| Failure::Usage(format!("{name}:{number}: not a sample: {problem}")))
    })
}

/// The sample in a row of JSON.
///
/// # Errors
/// The row is no sample.
pub fn sample_of(row: Value) -> anyhow::Result<Sample> {
    let Value::Object(columns) = row else { anyhow::bail!("the row is no object") };
    cells::sample(columns).map_err(anyhow::Error::msg)
}

/// The rows of a file in its split. See [`rows`].
pub fn rows_of(file: &SampleFile, only: Option<&[&str]>) -> impl Iterator<Item = NumberedRow> + Send + use<> {
    let SampleFile { is_for_validation, has_both_splits, .. } = *file;
    let only = only.map(|only| [only, &[SPLIT]].concat());
    let is_own = move |(_, row): &(u64, Columns)| !has_both_splits || is_held_out(row) == is_for_validation;
    rows(&file.path, only.as_deref()).filter(move |row| row.as_ref().map_or(true, is_own))
}

/// A sample as conditions and pages see it: its columns and its split.
pub fn as_row(sample: &Sample, is_for_validation: bool) -> Columns {
    let Value::Object(mut row) = json!(sample) else { return Columns::new() };
    row.extend(sample.missing.iter().map(|name| ((*name).to_owned(), Value::Null)));
    row.extend(sample.published.clone());
    row.insert(SPLIT.into(), split_name(is_for_validation).into());
    row
}

/// The rows of a table with their numbers. If `only` names columns, the others may be missing.
pub fn rows(file: &Path, only: Option<&[&str]>) -> impl Iterator<Item = NumberedRow> + Send + use<> {
    let name = file.display().to_string();
    let table: Box<dyn Iterator<Item = _> + Send> = match open(file, only) {
        Ok(table) => Box::new(table),
        Err(error) => Box::new(std::iter::once(Err(error))),
    };
    table.map(move |row| match row {
        Ok(tables::Row { number, columns: Ok(columns), .. }) => Ok((number, cells::with_own_names(columns))),
        Ok(tables::Row { number, columns: Err(error), .. }) => Err(Failure::Usage(format!("{name}:{number}: {error}"))),
        Err(error) if tables::is_damage(&error) => Err(Failure::Usage(format!("{name}: {error}"))),
        Err(error) => Err(Failure::Unavailable(format!("{name}: {error}"))),
    })
}

/// The rows of `serve --episode-log`, with their numbers. A line that a crash has cut off is left out with a warning.
///
/// # Errors
/// The file cannot be read.
pub fn episode_log(file: &Path) -> Result<impl Iterator<Item = (u64, Columns)> + Send + use<>, Failure> {
    let name = file.display().to_string();
    let table = open(file, None).map_err(|error| Failure::Unavailable(format!("{name}: {error}")))?;
    Ok(table.filter_map(move |row| match row {
        Ok(tables::Row { number, columns: Ok(columns), .. }) => Some((number, columns)),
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

type NumberedRow = Result<(u64, Columns), Failure>;

fn open(file: &Path, only: Option<&[&str]>) -> std::io::Result<tables::Table> {
    let named = tables::Options::new(only.unwrap_or(&["id", "prompt", "completion", SPLIT]));
    let is_ours = file.ancestors().nth(2).is_some_and(is_written_by_us);
    let constants = if is_ours { Columns::new() } else { tables::partitions(file) };
    tables::open_path(file, &tables::Options { reads_all: only.is_none(), constants, ..named })
}

/// A sample that `solve --pass-rate` has rejected is in the column `record`.
fn sample_rows(file: &SampleFile) -> impl Iterator<Item = NumberedRow> + Send + use<> {
    rows_of(file, None).filter_map(|row| {
        let Ok((number, row)) = row else { return Some(row) };
        let Some(record) = rejected_sample(&row) else { return Some(Ok((number, row))) };
        if row.get("reason").and_then(Value::as_str) != Some(Reason::PassRate.as_str()) {
            tracing::warn!(id = record["id"].as_str(), "leaving out a sample that `solve` could not score");
            return None;
        }
        Some(Ok((number, record)))
    })
}

fn rejected_sample(row: &Columns) -> Option<Columns> {
    match cells::nested(row.get("record").filter(|_| row.contains_key("reason"))?.clone()) {
        Value::Object(record) if record.contains_key("id") && record.contains_key("prompt") => Some(record),
        _ => None,
    }
}

/// All rows of a part come from one split.
fn is_rejected_from_validation(part: &Path, folder: &Path) -> Result<bool, Failure> {
    let Some(record) = rows(part, None).next().transpose()?.and_then(|(_, row)| rejected_sample(&row)) else {
        return Err(Failure::Usage(format!("{}: these are rejected functions, not samples", part.display())));
    };
    match record.get(SPLIT) {
        Some(split) => Ok(split == split_name(true)),
        None if ["validation", "sft/validation"].iter().any(|name| folder.join(name).exists()) => {
            let problem = "version 0.2.0 did not record the splits of these samples";
            let remedy = "`solve DATASET --completions SOLVED/answers` scores the saved answers again";
            Err(Failure::Usage(format!("{}: {problem}; {remedy}", part.display())))
        }
        None => Ok(false),
    }
}
