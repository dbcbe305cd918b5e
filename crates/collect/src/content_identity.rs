//! Checks input files against a run of format 1, which identified them by their bytes.

use std::{
    fs::File,
    io,
    path::{Path, PathBuf},
};

use runtime::{error::Failure, manifest::Identity};
use serde_json::{Value, json};

use crate::{CollectSettings, Listing, excluded::parts_of, input::InputKind};

/// The identity of a command, with its files identified as in `saved`. This may read all local files.
///
/// # Errors
/// A file cannot be read.
pub fn comparable(
    identity: &Identity,
    saved: Option<&Identity>,
    arguments: &[PathBuf],
    settings: &CollectSettings,
) -> Result<Identity, Failure> {
    if !saved.is_some_and(Identity::has_content_hashes) {
        return Ok(identity.clone());
    }
    let excluded: Vec<_> = settings.exclude.iter().map(|folder| parts_of(folder)).collect::<Result<_, _>>()?;
    let inputs: Value = arguments.iter().map(|argument| of_argument(argument, settings)).collect::<Result<_, _>>()?;
    let (decontaminate, exclude) = (of_files(&settings.decontaminate)?, of_files(&excluded.concat())?);
    Ok(identity.with(json!({ "inputs": inputs, "decontaminate": decontaminate, "exclude": exclude }))?)
}

fn of_files(files: &[PathBuf]) -> Result<Value, Failure> {
    let of_file = |file: &PathBuf| {
        let mut hasher = blake3::Hasher::new();
        let size =
            hash(file, &mut hasher).map_err(|error| Failure::Unavailable(format!("{}: {error}", file.display())))?;
        Ok(entry(file, size, &hasher))
    };
    files.iter().map(of_file).collect()
}

fn of_argument(argument: &Path, settings: &CollectSettings) -> Result<Value, Failure> {
    let (mut hasher, mut size) = (blake3::Hasher::new(), 0);
    for input in Listing::unchecked(&[argument.to_owned()], settings)?.inputs.iter() {
        let is_inside = input.path != argument;
        if is_inside {
            hasher.update(input.name.as_bytes()).update(&[0]);
        }
        if let Some(object) = &input.object {
            hasher.update(object.version.as_bytes());
            size += object.size;
        } else {
            match hash(&input.path, &mut hasher) {
                Ok(bytes) => size += bytes,
                Err(_) if input.kind == InputKind::Python => _ = hasher.update(b"unreadable"),
                Err(error) => return Err(input.unavailable(&error)),
            }
        }
        if is_inside {
            hasher.update(&size.to_le_bytes());
        }
    }
    Ok(entry(argument, size, &hasher))
}

fn hash(path: &Path, hasher: &mut blake3::Hasher) -> io::Result<u64> {
    io::copy(&mut File::open(path)?, hasher)
}

fn entry(path: &Path, size: u64, hasher: &blake3::Hasher) -> Value {
    json!({ "path": path.display().to_string(), "size": size, "blake3": hasher.finalize().to_hex().as_str() })
}
