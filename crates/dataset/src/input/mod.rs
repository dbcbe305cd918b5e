//! Reads the samples of any dataset: an output folder, one of its splits, or tables that another program has saved.
//!
//! - [`Dataset`]: the files and the settings of a dataset
//! - `file_rows`: reads the rows of one file
//! - `cells`: turns the cells of a row into a sample
//! - `column_names`, `cell_values` and `csv_types`: restore the names and types that another program has changed
//! - `splits` and `foreign_splits`: tell training rows from validation rows
//! - [`Condition`]: the condition of `--where`

mod cell_values;
mod cells;
mod column_names;
mod condition;
mod csv_types;
mod file_rows;
mod foreign_splits;
mod splits;

use std::path::{Path, PathBuf};

pub use cells::{as_row, as_row_for, plain_cells, sample_of};
pub use condition::{Condition, ConditionResult};
pub use file_rows::{episode_log, rows, rows_of, samples};
use records::Sample;
pub use records::split_name;
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{SampleFile, SampleFiles, read_manifest, saved_identity},
};
use serde_json::json;
pub use splits::SPLIT;
pub use tables::Columns;

use crate::{
    compat,
    output::{Layout, counts::RunManifest, episodes, rows::REJECTED},
};

/// Samples that a command reads.
#[derive(Clone, Debug)]
pub struct Dataset {
    /// The command-line argument that names the dataset.
    pub path: PathBuf,
    /// The output folder that is the dataset, or contains it. `None` for the tables of another program.
    pub folder: Option<PathBuf>,
    /// Whether the dataset is all of `folder`, and not just one of its splits or shard files.
    pub is_whole_folder: bool,
    /// The tables of the dataset.
    pub files: Vec<SampleFile>,
    /// The settings with which the dataset was made. For a table of another program, only its layout is known.
    pub identity: Identity,
    /// The layout that the columns and the first row show. Its field `format` is not set.
    pub layout: Layout,
    /// The names of the columns.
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
            assign_splits_to_rejected_parts(&mut files, folder)?;
            foreign_splits::follow_first_rows(&mut files)?;
        }

        let first_row = first_row(&files)?;
        ensure_first_row_is_a_sample(&files)?;

        let mut columns: Vec<String> = first_row.keys().cloned().collect();
        if let Some(first_file) = files.first() {
            columns.extend(file_rows::header(&first_file.path));
        }
        if folder.is_none() {
            files = foreign_splits::divide_into_splits(files, &mut columns)?;
        }

        let layout = infer_layout(&first_row, &columns);
        let identity = identity_of(folder.as_deref(), layout)?;
        Ok(Self { path: path.to_owned(), folder, is_whole_folder, files, identity, layout, columns })
    }

    /// Like [`Self::open`], but refuses an output folder whose command has not finished.
    pub fn open_finished(path: &Path) -> Result<Self, Failure> {
        let dataset = Self::open(path)?;
        if dataset.is_whole_folder {
            // Reading the manifest fails unless the command has finished.
            let _: RunManifest = read_manifest(path)?;
        }
        Ok(dataset)
    }

    /// Whether each row of the dataset is the start of an episode. See [`episodes`].
    pub fn has_episodes(&self) -> bool {
        self.has_column(episodes::REQUEST_COLUMN)
    }

    /// Returns the name of a split for a summary. If the dataset does not tell splits apart, its rows may be from any
    /// split, and the name is `unnamed`.
    pub fn split(&self, is_for_validation: bool) -> &'static str {
        let has_validation_file = self.files.iter().any(|file| file.is_for_validation);
        let has_splits = self.folder.is_some() || self.has_column(SPLIT) || has_validation_file;
        if has_splits { split_name(is_for_validation) } else { "unnamed" }
    }

    /// Returns all samples in order.
    pub fn samples(&self) -> impl Iterator<Item = Result<Sample, Failure>> + Send + use<'_> {
        self.files.iter().flat_map(samples)
    }

    /// Returns the ids of all samples. This is much quicker than reading the samples.
    pub fn ids(&self) -> impl Iterator<Item = Result<String, Failure>> + use<'_> {
        let rows = self.files.iter().flat_map(|file| rows_of(file, Some(&["id"])));
        rows.map(|row| {
            let (_number, cells) = row?;
            Ok(cells.get("id").map(cell_values::as_text).unwrap_or_default())
        })
    }

    fn has_column(&self, name: &str) -> bool {
        self.columns.iter().any(|column| column == name)
    }
}

/// The folder `rejected/` of `solve` holds samples too, and has the shard files of both splits. This function gives
/// those files numbers from 0, and finds the split of each.
fn assign_splits_to_rejected_parts(files: &mut [SampleFile], folder: &Path) -> Result<(), Failure> {
    let is_in_rejected = |file: &SampleFile| file.path.parent().is_some_and(|parent| parent.ends_with(REJECTED));

    for (number, file) in (0..).zip(files.iter_mut().filter(|file| is_in_rejected(file))) {
        file.is_for_validation = is_rejected_from_validation(&file.path, folder)?;
        file.number = number;
    }
    Ok(())
}

/// All rows of a shard file come from one split, so the first row decides.
fn is_rejected_from_validation(shard_file: &Path, folder: &Path) -> Result<bool, Failure> {
    let first_row = rows(shard_file, None).next().transpose()?;
    let Some(sample) = first_row.and_then(|(_number, row)| file_rows::rejected_sample(&row)) else {
        return Err(Failure::Usage(format!("{}: these are rejected functions, not samples", shard_file.display())));
    };

    let Some(split) = sample.get(SPLIT) else {
        compat::ensure_rejected_samples_are_for_training(shard_file, folder)?;
        return Ok(false);
    };
    Ok(split == split_name(true))
}

/// Returns the cells of the first sample, or no cells if the files have no rows.
fn first_row(files: &[SampleFile]) -> Result<Columns, Failure> {
    let Some(row) = files.iter().flat_map(file_rows::sample_rows).next() else { return Ok(Columns::new()) };
    let (_number, cells) = row?;
    Ok(cells)
}

fn ensure_first_row_is_a_sample(files: &[SampleFile]) -> Result<(), Failure> {
    match files.iter().flat_map(samples).next() {
        Some(Err(failure)) => Err(failure),
        Some(Ok(_)) | None => Ok(()),
    }
}

fn infer_layout(first_row: &Columns, columns: &[String]) -> Layout {
    let has_column = |name: &str| columns.iter().any(|column| column == name);
    Layout {
        chat: first_row.get("prompt").is_some_and(cell_values::is_messages),
        legacy_columns: has_column("messages") && has_column("output"),
        has_difficulty: has_column("attempts") || has_column("pass_rate"),
        first_format: compat::format_of_columns(has_column),
        ..Layout::default()
    }
}

/// Returns the settings that the output folder has saved. If there are no saved settings, returns the settings that can
/// be inferred from the layout.
fn identity_of(folder: Option<&Path>, layout: Layout) -> Result<Identity, Failure> {
    if let Some(folder) = folder
        && let Some(identity) = saved_identity(folder)?
    {
        return Ok(identity);
    }
    Ok(Identity::new(json!({ "chat": layout.chat, "first_format": layout.first_format }))?)
}
