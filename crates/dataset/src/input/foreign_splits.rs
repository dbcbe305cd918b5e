//! Divides the tables of another program into training and validation. One such table may hold rows of both splits, which
//! its column `split` marks. That column also counts in our own files, which a user may have moved.

use std::collections::BTreeSet;

use runtime::{error::Failure, output_folder::SampleFile};

use super::{
    file_rows::rows,
    splits::{SPLIT, custom_split_label, is_held_out},
};

/// The warning about unknown values of `split` names at most this many.
const MAX_NAMED_LABELS: usize = 10;

/// The splits of which a file has rows.
#[derive(Default)]
struct SplitsInFile {
    has_training: bool,
    has_validation: bool,
}

/// Reads all rows, and returns one entry for each split of each file. The entries for training come first. If a row has
/// a column that is not in `columns` yet, the column is added.
pub(super) fn divide_into_splits(
    files: Vec<SampleFile>,
    columns: &mut Vec<String>,
) -> Result<Vec<SampleFile>, Failure> {
    let mut training = Vec::new();
    let mut validation = Vec::new();
    let mut unknown_labels = BTreeSet::new();
    let mut has_moved_rows = false;

    for file in files {
        let SplitsInFile { has_training, has_validation } = scan_rows(&file, columns, &mut unknown_labels)?;
        has_moved_rows |= has_validation && !file.is_for_validation;

        let has_both_splits = has_training && has_validation;
        if has_training {
            training.push(SampleFile { is_for_validation: false, has_both_splits, ..file.clone() });
        }
        if has_validation {
            validation.push(SampleFile { is_for_validation: true, has_both_splits, ..file });
        }
    }
    warn_about(unknown_labels);

    // The files of each split are numbered separately. So a training file that has joined the validation split may
    // have the same number as a file there.
    if has_moved_rows {
        renumber(&mut training);
        renumber(&mut validation);
    }

    training.append(&mut validation);
    Ok(training)
}

/// Moves each of our own files whose rows are held out to the validation split, whatever folder it is in now. All rows of
/// such a file are from one split, so the first decides.
pub(super) fn follow_first_rows(files: &mut [SampleFile]) -> Result<(), Failure> {
    let mut has_moved_files = false;
    for file in files.iter_mut().filter(|file| !file.is_for_validation) {
        let first_row = rows(&file.path, Some(&["id", SPLIT])).next().transpose()?;
        file.is_for_validation = first_row.is_some_and(|(_number, row)| is_held_out(&row));
        has_moved_files |= file.is_for_validation;
    }

    if has_moved_files {
        files.sort_by_key(|file| file.is_for_validation);
        files.chunk_by_mut(|one, next| one.is_for_validation == next.is_for_validation).for_each(renumber);
    }
    Ok(())
}

/// Finds the splits of a file's rows. Also collects new column names, and the values of the column `split` that are not
/// the name of a known split.
fn scan_rows(
    file: &SampleFile,
    columns: &mut Vec<String>,
    unknown_labels: &mut BTreeSet<String>,
) -> Result<SplitsInFile, Failure> {
    let mut splits = SplitsInFile::default();

    for row in rows(&file.path, None) {
        let (_number, row) = row?;
        if file.is_for_validation || is_held_out(&row) {
            splits.has_validation = true;
        } else {
            splits.has_training = true;
            unknown_labels.extend(custom_split_label(&row).map(str::to_owned));
        }

        for name in row.keys() {
            if !columns.contains(name) {
                columns.push(name.clone());
            }
        }
    }

    // A file without rows stays in the split that it had.
    if !splits.has_training && !splits.has_validation {
        return Ok(SplitsInFile { has_training: !file.is_for_validation, has_validation: file.is_for_validation });
    }
    Ok(splits)
}

fn warn_about(unknown_labels: BTreeSet<String>) {
    if unknown_labels.is_empty() {
        return;
    }

    let labels: Vec<_> = unknown_labels.into_iter().take(MAX_NAMED_LABELS).collect();
    tracing::warn!(?labels, "rows with these values of `split` count as training rows; `meta.split` keeps the value");
}

fn renumber(files: &mut [SampleFile]) {
    for (number, file) in (0..).zip(files) {
        file.number = number;
    }
}
