//! Finds the files with samples that an argument names.

use std::{
    io,
    path::{Path, PathBuf},
};

use super::{
    contents::{Contents, is_evaluation, is_written_by_us},
    saved_dataset::{STATE_FILE, SavedShards},
};
use crate::error::Failure;

const TABLE_EXTENSIONS: [&str; 8] = ["parquet", "jsonl", "ndjson", "json", "arrow", "feather", "csv", "tsv"];
/// What `datasets` and our commands write beside the samples.
const NO_SAMPLES: [&str; 11] = [
    "answers",
    "dataset_dict.json",
    "dataset_info.json",
    "dataset_infos.json",
    "dpo",
    "rejected",
    "run.json",
    "sft",
    "stages",
    "state.json",
    "transcripts",
];
/// In a folder of another program, files and subfolders whose names begin with these words are not for training.
const HELD_OUT_SPLITS: [&str; 8] = ["validation", "valid", "val", "dev", "test", "eval", "holdout", "heldout"];
const MAX_DEPTH: usize = 6;

/// A table of samples.
#[derive(Clone, Debug)]
pub struct SampleFile {
    /// The file.
    pub path: PathBuf,
    /// The number in its name. If the files of a split are not named so, its position among them.
    pub number: u64,
    /// Whether it belongs to the validation split.
    pub is_for_validation: bool,
    /// Whether the file also has rows of the other split, which its column `split` marks.
    pub has_both_splits: bool,
}

/// The files of a dataset.
#[derive(Clone, Debug)]
pub struct SampleFiles {
    /// The output folder that is the dataset, or contains it as a split or a part.
    pub folder: Option<PathBuf>,
    /// Whether the dataset is that whole folder.
    pub is_whole_folder: bool,
    /// The training split, and then the validation split.
    pub files: Vec<SampleFile>,
}

impl SampleFiles {
    /// Whether a file or folder with this path in a dataset is neither hidden nor something else that we know.
    pub fn may_hold_samples(path: &str) -> bool {
        !path.split('/').any(|name| name.starts_with('.') || name.starts_with("cache-") || NO_SAMPLES.contains(&name))
    }

    /// Whether a file has the name of a table.
    pub fn is_table(name: &str) -> bool {
        name.to_ascii_lowercase().split('.').skip(1).any(|extension| TABLE_EXTENSIONS.contains(&extension))
    }

    /// Whether a split, a file or a folder with this name is not for training.
    pub fn is_held_out(name: &str) -> bool {
        HELD_OUT_SPLITS.contains(&first_word(Path::new(name.trim())).as_str())
    }

    /// `path` is an output folder, one of its splits, a table, or a folder of tables such as `datasets` saves.
    ///
    /// # Errors
    /// It does not exist, holds an evaluation, or has a newer format.
    pub fn find(path: &Path) -> Result<Self, Failure> {
        let message = |problem: &dyn std::fmt::Display| format!("{}: {problem}", path.display());
        let unreadable = |error: io::Error| Failure::Unavailable(message(&error));
        // A file without a name can be open as /dev/stdin.
        let whole_path =
            path.canonicalize().or_else(|_| path.metadata().map(|_| path.to_owned())).map_err(|error| {
                match error.kind() {
                    io::ErrorKind::NotFound => Failure::Unavailable(message(&"no such file or folder")),
                    _ => unreadable(error),
                }
            })?;
        if !path.is_dir() && !path.is_file() {
            return Err(Failure::Usage(message(&"samples are read several times, so they cannot come from a pipe")));
        }
        let is_whole_folder = is_written_by_us(path) || is_evaluation(path);
        // A table that was saved into the top of an output folder is no part of it.
        let mut owners = whole_path.ancestors().skip(if path.is_dir() { 1 } else { 2 }).take(1);
        let folder = if is_whole_folder { Some(path) } else { owners.find(|it| is_written_by_us(it)) };
        if let Some(Contents::Evaluation) = folder.map(Contents::of).transpose()? {
            return Err(Failure::Usage(message(&"this folder holds an evaluation, not a run")));
        }
        let named = whole_path.iter().rev().take(if folder.is_some() && path.is_file() { 2 } else { 1 });
        let is_validation = named.map(Path::new).any(|name| first_word(name) == "validation");
        let mut files = Vec::new();
        if is_whole_folder {
            for (split, is_validation) in [("data", false), ("validation", true)] {
                if path.join(split).is_dir() {
                    add_tables(&path.join(split), is_validation, 1, &mut files).map_err(unreadable)?;
                }
            }
        } else if path.is_dir() {
            add_tables(path, is_validation, MAX_DEPTH, &mut files).map_err(unreadable)?;
        } else {
            files.push((is_validation, part_number(path), path.to_owned()));
        }
        if files.is_empty() && folder.is_none() {
            return Err(Failure::Unavailable(message(&"holds no finished run, and no table of samples")));
        }
        Ok(Self { folder: folder.map(Path::to_owned), is_whole_folder, files: numbered(files) })
    }
}

/// Whether a file is for validation, the number in its name, and its path.
type Found = (bool, Option<u64>, PathBuf);

fn add_tables(folder: &Path, is_validation: bool, depth: usize, files: &mut Vec<Found>) -> io::Result<()> {
    let shards = std::fs::File::open(folder.join(STATE_FILE)).ok().and_then(SavedShards::read);
    for entry in folder.read_dir()? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
        if !SampleFiles::may_hold_samples(&name) {
            continue;
        }
        if shards.as_ref().is_some_and(|shards| shards.is_stale(&name)) {
            crate::print_note!("skipped, left from an earlier save_to_disk: {}", path.display());
            continue;
        }
        let is_validation = is_validation || SampleFiles::is_held_out(&name);
        if !path.is_dir() && SampleFiles::is_table(&name) {
            files.push((is_validation, part_number(&path), path));
        } else if path.is_dir() && depth > 1 {
            add_tables(&path, is_validation, depth - 1, files)?;
        }
    }
    Ok(())
}

fn first_word(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.chars().take_while(char::is_ascii_alphabetic).collect::<String>().to_ascii_lowercase()
}

fn part_number(path: &Path) -> Option<u64> {
    path.file_name()?.to_str()?.strip_prefix("part-")?.split('.').next()?.parse().ok()
}

fn numbered(mut found: Vec<Found>) -> Vec<SampleFile> {
    found.sort();
    let mut files = Vec::new();
    for split in found.chunk_by(|a, b| a.0 == b.0) {
        let has_numbers = split[0].1.is_some() && split.windows(2).all(|pair| pair[0].1 < pair[1].1);
        files.extend((0..).zip(split).map(|(position, (is_for_validation, number, path))| SampleFile {
            path: path.clone(),
            number: number.filter(|_| has_numbers).unwrap_or(position),
            is_for_validation: *is_for_validation,
            has_both_splits: false,
        }));
    }
    files
}
