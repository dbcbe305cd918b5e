//! Finds the sample files at a path that the user has given. A *table* is a file with rows, such as Parquet or JSON
//! Lines.

use std::{
    io,
    path::{Path, PathBuf},
};

use super::{
    contents::{Contents, is_evaluation, is_written_by_us},
    saved_dataset::{STATE_FILE, SavedShards},
    saved_identity,
};
use crate::error::Failure;

const TABLE_EXTENSIONS: [&str; 8] = ["parquet", "jsonl", "ndjson", "json", "arrow", "feather", "csv", "tsv"];
/// Files and folders with these names hold no samples. The Python library `datasets` and our commands write them
/// beside the samples.
const OTHER_DATA: [&str; 11] = [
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
/// How many levels of a folder are searched for tables, if another program has written it.
const MAX_DEPTH: usize = 6;

/// A table of samples.
#[derive(Clone, Debug)]
pub struct SampleFile {
    /// The file.
    pub path: PathBuf,
    /// The number in its name `part-NNNNN`. If the files of its split are not numbered so, its position among them.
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
    /// Whether a file or folder with this path in a dataset is neither hidden, nor a cache, nor known to hold other
    /// data.
    pub fn may_hold_samples(path: &str) -> bool {
        !path.split('/').any(|name| name.starts_with('.') || name.starts_with("cache-") || OTHER_DATA.contains(&name))
    }

    /// Whether a file has the name of a table.
    pub fn is_table(name: &str) -> bool {
        let name = name.to_ascii_lowercase();
        let mut extensions = name.split('.').skip(1);
        extensions.any(|extension| TABLE_EXTENSIONS.contains(&extension))
    }

    /// Whether a split, a file or a folder with this name is not for training.
    pub fn is_held_out(name: &str) -> bool {
        HELD_OUT_SPLITS.contains(&first_word(Path::new(name.trim())).as_str())
    }

    /// Finds the samples in `path`, which is an output folder, one of its splits, a table, or a folder of tables such
    /// as `datasets` saves.
    ///
    /// # Errors
    /// `path` does not exist, holds an evaluation, or has a newer format.
    pub fn find(path: &Path) -> Result<Self, Failure> {
        let message = |problem: &dyn std::fmt::Display| format!("{}: {problem}", path.display());
        let unreadable = |error: io::Error| Failure::Unavailable(message(&error));

        let resolved_path = resolve(path).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => Failure::Unavailable(message(&"no such file or folder")),
            _ => unreadable(error),
        })?;
        if !path.is_dir() && !path.is_file() {
            return Err(Failure::Usage(message(&"samples are read several times, so they cannot come from a pipe")));
        }

        let is_whole_folder = is_written_by_us(path) || is_evaluation(path);
        let folder = if is_whole_folder { Some(path) } else { enclosing_output(&resolved_path, path.is_dir()) };
        if let Some(folder) = folder
            && matches!(Contents::of(folder)?, Contents::Evaluation)
        {
            return Err(Failure::Usage(message(&"this folder holds an evaluation, not a run")));
        }

        if folder.is_none()
            && let Some(set) = set_in(path)
        {
            let advice = format!("this folder holds sets that must stay apart; name one, such as {}", set.display());
            return Err(Failure::Usage(message(&advice)));
        }

        let tables = if is_whole_folder {
            tables_of_output(path)
        } else {
            let is_table_of_output = folder.is_some() && path.is_file();
            tables_at(path, is_named_validation(&resolved_path, is_table_of_output))
        };
        let tables = tables.map_err(unreadable)?;
        if tables.is_empty() && folder.is_none() {
            return Err(Failure::Unavailable(message(&"holds no finished run, and no table of samples")));
        }

        Ok(Self { folder: folder.map(Path::to_owned), is_whole_folder, files: numbered(tables) })
    }
}

/// Returns a subfolder that `select --sets` has written, if the folder has one.
fn set_in(folder: &Path) -> Option<PathBuf> {
    let subfolders = folder.read_dir().ok()?.filter_map(|entry| Some(entry.ok()?.path())).filter(|path| path.is_dir());
    let is_set =
        |path: &PathBuf| matches!(saved_identity(path), Ok(Some(saved)) if saved.settings().contains_key("set"));
    subfolders.filter(is_set).min()
}

/// Returns the canonical path. `/dev/stdin` may stand for a file that has no name, and so no canonical path. Such a
/// `path` is returned as it is, if it exists.
fn resolve(path: &Path) -> io::Result<PathBuf> {
    if let Ok(canonical) = path.canonicalize() {
        return Ok(canonical);
    }

    path.metadata()?;
    Ok(path.to_owned())
}

/// The output folder that a split or a table belongs to. A split is one level below its output, and a table two. So a
/// table that a user has saved into the top of an output folder does not belong to it.
fn enclosing_output(resolved_path: &Path, is_split: bool) -> Option<&Path> {
    let levels = if is_split { 1 } else { 2 };
    resolved_path.ancestors().nth(levels).filter(|folder| is_written_by_us(folder))
}

/// Whether the last name in the path begins with the word "validation". For a table of an output, the name of its
/// folder counts too.
fn is_named_validation(resolved_path: &Path, is_table_of_output: bool) -> bool {
    let names = if is_table_of_output { 2 } else { 1 };
    resolved_path.iter().rev().take(names).any(|name| first_word(Path::new(name)) == "validation")
}

/// A table that has been found. Tables are sorted by these fields, in this order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct FoundTable {
    is_for_validation: bool,
    /// The number in a name such as `part-00007.parquet`.
    number: Option<u64>,
    path: PathBuf,
}

impl FoundTable {
    fn new(path: PathBuf, is_for_validation: bool) -> Self {
        Self { is_for_validation, number: part_number(&path), path }
    }
}

/// The tables in both splits of an output folder.
fn tables_of_output(out: &Path) -> io::Result<Vec<FoundTable>> {
    let mut tables = Vec::new();
    for (name, is_for_validation) in [("data", false), ("validation", true)] {
        let split = out.join(name);
        if split.is_dir() {
            add_tables(&split, is_for_validation, 1, &mut tables)?;
        }
    }
    Ok(tables)
}

/// The table `path`, or all tables below it if it is a folder.
fn tables_at(path: &Path, is_for_validation: bool) -> io::Result<Vec<FoundTable>> {
    if !path.is_dir() {
        return Ok(vec![FoundTable::new(path.to_owned(), is_for_validation)]);
    }

    let mut tables = Vec::new();
    add_tables(path, is_for_validation, MAX_DEPTH, &mut tables)?;
    Ok(tables)
}

/// Adds the tables in `folder` to `tables`. With a `depth` of 1, subfolders are not searched.
fn add_tables(folder: &Path, is_for_validation: bool, depth: usize, tables: &mut Vec<FoundTable>) -> io::Result<()> {
    let saved_shards = std::fs::File::open(folder.join(STATE_FILE)).ok().and_then(SavedShards::read);

    for entry in folder.read_dir()? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
        if !SampleFiles::may_hold_samples(&name) {
            continue;
        }
        if saved_shards.as_ref().is_some_and(|shards| shards.is_stale(&name)) {
            crate::print_note!("skipped, left from an earlier save_to_disk: {}", path.display());
            continue;
        }

        let is_for_validation = is_for_validation || SampleFiles::is_held_out(&name);
        if !path.is_dir() && SampleFiles::is_table(&name) {
            tables.push(FoundTable::new(path, is_for_validation));
        } else if path.is_dir() && depth > 1 {
            add_tables(&path, is_for_validation, depth - 1, tables)?;
        }
    }
    Ok(())
}

/// The letters with which the name of a file or folder begins, in lower case.
fn first_word(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.chars().take_while(char::is_ascii_alphabetic).collect::<String>().to_ascii_lowercase()
}

fn part_number(path: &Path) -> Option<u64> {
    let name = path.file_name()?.to_str()?;
    let digits = name.strip_prefix("part-")?.split('.').next()?;
    digits.parse().ok()
}

/// Sorts the tables, and gives each its [`SampleFile::number`].
fn numbered(mut tables: Vec<FoundTable>) -> Vec<SampleFile> {
    tables.sort();

    let mut files = Vec::new();
    for split in tables.chunk_by(|one, next| one.is_for_validation == next.is_for_validation) {
        // Tables without a number are sorted first, so all have a number if the first one has.
        let has_distinct_numbers =
            split[0].number.is_some() && split.windows(2).all(|pair| pair[0].number < pair[1].number);

        for (position, table) in (0..).zip(split) {
            let number = match table.number {
                Some(number) if has_distinct_numbers => number,
                _ => position,
            };
            files.push(SampleFile {
                path: table.path.clone(),
                number,
                is_for_validation: table.is_for_validation,
                has_both_splits: false,
            });
        }
    }
    files
}
