//! Rescues the paid answers from the work folder of a run, if the run cannot go on in that folder.

use std::{fs, io, path::Path};

use runtime::{new_file::NewFile, saved_state::read_json};

use crate::{
    batch::{FOLDER_PREFIX, stored_answer::StoredAnswer},
    entry_files::{self, files_below},
    protocol::Reply,
    recent::{self, FILE_PREFIX},
};

/// The folder in the state in which a run with batches caches the answers of those models that get no batches.
pub const DIRECT_ANSWERS: &str = "direct-answers";

/// Lists the files from which a new state can restore the batches of a run and their answers. The names are relative to
/// `state`, and not all of the files exist. Each `NAME.json` comes right after the two files that it relies on:
/// `NAME.requests.jsonl` and `NAME.answers.jsonl`.
///
/// # Errors
/// A folder cannot be read.
pub fn batch_files(state: &Path) -> io::Result<Vec<String>> {
    let mut files = Vec::new();
    for folder in names_in(state)?.iter().filter(|name| name.starts_with(FOLDER_PREFIX)) {
        for name in names_in(&state.join(folder))? {
            let Some(batch) = name.strip_suffix(".json") else { continue };
            for ending in ["requests.jsonl", "answers.jsonl", "json"] {
                files.push(format!("{folder}/{batch}.{ending}"));
            }
        }
    }
    Ok(files)
}

fn names_in(folder: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder)? {
        names.push(entry?.file_name().to_string_lossy().into_owned());
    }
    Ok(names)
}

/// Copies the answers and the batches to the new state of the same run.
///
/// # Errors
/// A file cannot be copied.
pub fn copy_answers(state: &Path, new_state: &Path) -> anyhow::Result<()> {
    for prefix in [FILE_PREFIX, FOLDER_PREFIX, DIRECT_ANSWERS] {
        for path in files_below(state, prefix)? {
            let new_path = new_state.join(path.strip_prefix(state)?);
            fs::create_dir_all(new_path.parent().unwrap_or(new_state))?;

            NewFile::copy_of(&path, new_state)?.commit_without_sync(&new_path)?;
        }
    }
    Ok(())
}

/// Adds the answers to a folder for `--cache`, and returns their number.
///
/// # Errors
/// A file cannot be read or written.
pub fn export_answers(state: &Path, folder: &Path) -> anyhow::Result<usize> {
    let mut count = 0;

    for log in files_below(state, FILE_PREFIX)? {
        for (hash, reply) in recent::read_log(&log)? {
            entry_files::write(&entry_files::path(folder, hash), &reply)?;
            count += 1;
        }
    }

    let mut files = files_below(state, FOLDER_PREFIX)?;
    files.extend(files_below(state, DIRECT_ANSWERS)?);
    for file in files {
        let Some(hash) = hash_in_name(&file) else { continue };
        let Some(reply) = read_reply(&file) else { continue };
        entry_files::write(&entry_files::path(folder, hash), &reply)?;
        count += 1;
    }
    Ok(count)
}

/// The file of an answer is named after the hash of its request. Returns `None` for any other file.
fn hash_in_name(file: &Path) -> Option<blake3::Hash> {
    file.file_stem()?.to_str()?.parse().ok()
}

/// Reads the answer from a batch, or else an entry of the cache. Returns `None` if the file is neither.
fn read_reply(file: &Path) -> Option<Reply> {
    match read_json::<StoredAnswer>(file) {
        Ok(answer) => answer.map(StoredAnswer::into_reply),
        Err(_) => read_json::<Reply>(file).ok().flatten(),
    }
}
