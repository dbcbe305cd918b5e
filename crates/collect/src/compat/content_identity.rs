//! Identifies input files as a run of format 1 did: with one hash of the bytes for each argument.

use std::{
    fs::File,
    io,
    path::{Path, PathBuf},
};

use runtime::error::Failure;
use serde_json::{Value, json};

use crate::{CollectSettings, Input, Listing, listing::input::InputKind, numbering::excluded::shard_files_of};

/// Returns the settings of an identity that describe files. All local files are read for that.
pub(super) fn describe(arguments: &[PathBuf], settings: &CollectSettings) -> Result<Value, Failure> {
    let mut excluded_files = Vec::new();
    for folder in &settings.exclude {
        excluded_files.extend(shard_files_of(folder)?);
    }

    let inputs: Value =
        arguments.iter().map(|argument| entry_of_argument(argument, settings)).collect::<Result<_, _>>()?;
    let decontaminate = entries_of_files(&settings.decontaminate)?;
    let exclude = entries_of_files(&excluded_files)?;
    Ok(json!({ "inputs": inputs, "decontaminate": decontaminate, "exclude": exclude }))
}

/// Returns a list with one entry for each file.
fn entries_of_files(files: &[PathBuf]) -> Result<Value, Failure> {
    let entry_of_file = |file: &PathBuf| {
        let unavailable = |error| Failure::Unavailable(format!("{}: {error}", file.display()));
        let mut hasher = blake3::Hasher::new();
        let size = hash_file(file, &mut hasher).map_err(unavailable)?;
        Ok(entry(file, size, &hasher))
    };
    files.iter().map(entry_of_file).collect()
}

/// Returns one entry for all files that an argument names.
fn entry_of_argument(argument: &Path, settings: &CollectSettings) -> Result<Value, Failure> {
    let mut hasher = blake3::Hasher::new();
    let mut total_size = 0;

    for input in Listing::unchecked(&[argument.to_owned()], settings)?.inputs.iter() {
        // In a folder or a pattern, the name of each file is hashed before its content, and the size so far after it.
        let is_below_argument = input.path != argument;
        if is_below_argument {
            hasher.update(input.name.as_bytes()).update(&[0]);
        }
        total_size += hash_input(&input, &mut hasher)?;
        if is_below_argument {
            hasher.update(&total_size.to_le_bytes());
        }
    }
    Ok(entry(argument, total_size, &hasher))
}

/// Hashes the content of a file, or the version of an object in a store. Returns its size.
fn hash_input(input: &Input, hasher: &mut blake3::Hasher) -> Result<u64, Failure> {
    if let Some(object) = &input.object {
        hasher.update(object.version.as_bytes());
        return Ok(object.size);
    }

    match hash_file(&input.path, hasher) {
        Ok(size) => Ok(size),
        // An unreadable Python file only becomes a rejection, so it does not end the run here either.
        Err(_) if input.kind == InputKind::Python => {
            hasher.update(b"unreadable");
            Ok(0)
        }
        Err(error) => Err(input.unavailable(&error)),
    }
}

/// Hashes the content of a file, and returns its size.
fn hash_file(path: &Path, hasher: &mut blake3::Hasher) -> io::Result<u64> {
    io::copy(&mut File::open(path)?, hasher)
}

fn entry(path: &Path, size: u64, hasher: &blake3::Hasher) -> Value {
    json!({ "path": path.display().to_string(), "size": size, "blake3": hasher.finalize().to_hex().as_str() })
}
