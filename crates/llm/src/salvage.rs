//! Saves the paid answers in the state of a run that cannot go on where it is.

use std::{fs, io, path::Path};

use runtime::saved_state::read_json;

use crate::{
    batch::{FOLDER_PREFIX, StoredAnswer},
    cache::{self, files_below},
    protocol::Reply,
    recent::{self, FILE_PREFIX},
};

/// The cache in the state of a run with batches, for its models without batches.
pub const DIRECT_ANSWERS: &str = "direct-answers";

/// The names of the files from which a new state gets the batches of a run again, and their answers. Not all of them exist.
/// A batch's own file comes right after those that it relies on.
///
/// # Errors
/// A folder cannot be read.
pub fn batch_files(state: &Path) -> io::Result<Vec<String>> {
    let names_in = |folder: &Path| -> io::Result<Vec<String>> {
        fs::read_dir(folder)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    };
    let mut files = Vec::new();
    for folder in names_in(state)?.iter().filter(|name| name.starts_with(FOLDER_PREFIX)) {
        for batch in names_in(&state.join(folder))?.iter().filter_map(|name| name.strip_suffix(".json")) {
            files
                .extend(["requests.jsonl", "answers.jsonl", "json"].map(|ending| format!("{folder}/{batch}.{ending}")));
        }
    }
    Ok(files)
}

/// Copies the answers and the batches to the new state of the same run.
///
/// # Errors
/// A file cannot be copied.
pub fn copy_answers(state: &Path, new_state: &Path) -> anyhow::Result<()> {
    for prefix in [FILE_PREFIX, FOLDER_PREFIX, DIRECT_ANSWERS] {
        for file in files_below(state, prefix)? {
            let copy = new_state.join(file.strip_prefix(state)?);
            fs::create_dir_all(copy.parent().unwrap_or(new_state))?;
            let temporary = cache::shared_file_in(new_state)?;
            fs::copy(&file, &temporary)?;
            temporary.persist(copy)?;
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
    let mut add = |hash, reply: Reply| {
        count += 1;
        cache::write(&cache::entry_path(folder, hash), &reply)
    };
    for file in files_below(state, FILE_PREFIX)? {
        for (hash, reply) in recent::read(&file)? {
            add(hash, reply)?;
        }
    }
    for file in [files_below(state, FOLDER_PREFIX)?, files_below(state, DIRECT_ANSWERS)?].concat() {
        let Some(hash) = file.file_stem().and_then(|name| name.to_str()?.parse().ok()) else { continue };
        let of_batch = read_json(&file).map(|answer| answer.map(StoredAnswer::into_reply));
        if let Ok(Some(reply)) = of_batch.or_else(|_| read_json(&file)) {
            add(hash, reply)?;
        }
    }
    Ok(count)
}
