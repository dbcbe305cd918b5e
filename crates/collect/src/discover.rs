//! Lists the input files of a command.

use std::{
    collections::HashSet,
    fmt::Display,
    fs::{self, Metadata},
    io,
    path::{Path, PathBuf},
};

use runtime::{error::Failure, output_folder::is_written_by_us};

use super::{
    CollectSettings,
    input::{FileVersion, Input, InputKind, prefer_python_files},
    objects, table_rows,
};

impl Input {
    /// Lists the input files that `arguments` name, in their order. An argument is one of these:
    ///
    /// - a file, or a pattern such as `part-*.parquet`
    /// - a folder: its Python files, or if it has none, its JSON Lines, Parquet and Arrow files
    /// - a URL (`s3://`, `gs://`, `file://`), which works like a folder if it ends in `/`
    /// - `-` for JSON Lines on stdin, the default
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if an argument cannot be read. [`Failure::Usage`] if the kind of file is not supported,
    /// or if a Parquet or Arrow file lacks the columns that `settings` name.
    pub fn discover(arguments: &[PathBuf], settings: &CollectSettings) -> Result<Vec<Self>, Failure> {
        if arguments.is_empty() {
            return Ok(vec![Self::stdin()]);
        }
        let mut inputs = Vec::new();
        for argument in arguments {
            match argument.to_str().filter(|text| objects::is_url(text)) {
                Some(url) => inputs.extend(objects::discover(url)?),
                None => {
                    for path in expand_pattern(argument)? {
                        inputs.extend(inputs_of(&path)?);
                    }
                }
            }
        }
        let mut names = HashSet::new();
        if !inputs.iter().all(|input| names.insert(&input.name)) {
            // Two files have the same name. Use the whole paths, so that ids stay unique.
            for input in &mut inputs {
                input.name = input.object.as_ref().map_or_else(|| name(&input.path), |object| object.url.clone());
            }
        }
        table_rows::check_columns(&inputs, settings)?;
        Ok(inputs)
    }
}

/// Lists the inputs of a path or `-`.
fn inputs_of(argument: &Path) -> Result<Vec<Input>, Failure> {
    if argument == Path::new("-") {
        return Ok(vec![Input::stdin()]);
    }
    let unavailable = |error: &dyn Display| Failure::Unavailable(format!("input {}: {error}", argument.display()));
    let metadata = fs::metadata(argument).map_err(|error| unavailable(&error))?;
    if metadata.is_dir() {
        let mut inputs = Vec::new();
        add_files(argument, argument, &mut inputs).map_err(|error| unavailable(&error))?;
        if inputs.is_empty() {
            return Err(unavailable(&"the folder contains no Python, JSON Lines, Parquet or Arrow files"));
        }
        inputs.sort_by(|one, other| one.path.cmp(&other.path));
        prefer_python_files(&mut inputs, &argument.display());
        return Ok(inputs);
    }
    if !metadata.is_file() {
        let message = format!("input {}: not a file; give - for JSON Lines on stdin", argument.display());
        return Err(Failure::Usage(message));
    }
    let name = name(argument.file_name().map_or(argument, Path::new));
    let Some(kind) = InputKind::of_name(&name) else {
        let message = format!(
            "input {}: this kind of file is not supported: give .jsonl (or .jsonl.gz, .jsonl.zst), .parquet, .arrow, \
             .py, a folder of them, or - for JSON Lines on stdin",
            argument.display()
        );
        return Err(Failure::Usage(message));
    };
    Ok(vec![Input { path: argument.to_owned(), name, kind, object: None, version: Some(FileVersion::of(&metadata)) }])
}

/// Lists the files that match a pattern. Any other argument, and the name of an existing file, is returned as it is.
fn expand_pattern(argument: &Path) -> Result<Vec<PathBuf>, Failure> {
    let Some(pattern) = argument.to_str().filter(|text| text.contains(['*', '?', '['])) else {
        return Ok(vec![argument.to_owned()]);
    };
    if argument.exists() {
        return Ok(vec![argument.to_owned()]);
    }
    let found = glob::glob(pattern).map_err(|error| Failure::Usage(format!("input {pattern}: {error}")))?;
    let found: Vec<PathBuf> = found
        .collect::<Result<_, _>>()
        .map_err(|error: glob::GlobError| Failure::Unavailable(format!("input {pattern}: {error}")))?;
    // The output folder may be among the files that `corpus/*` names.
    let found: Vec<PathBuf> = found.into_iter().filter(|path| !path.is_dir() || !is_written_by_us(path)).collect();
    if found.is_empty() {
        return Err(Failure::Unavailable(format!("input {pattern}: no file matches")));
    }
    Ok(found)
}

/// Adds all supported files below `folder`. Their names are relative to `root`. Links to folders are not followed, as
/// they may be circular.
fn add_files(folder: &Path, root: &Path, inputs: &mut Vec<Input>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        if entry.file_type()?.is_dir() {
            if is_written_by_us(&path) {
                tracing::warn!(path = %path.display(), "this folder is skipped, because case2code wrote it");
            } else {
                add_files(&path, root, inputs)?;
            }
        } else if let file_name = entry.file_name().to_string_lossy().into_owned()
            && let Some(kind) = InputKind::of_name(&file_name)
            // The library `datasets` puts results of its own beside the data.
            && !(kind == InputKind::Arrow && file_name.starts_with("cache-"))
        {
            let metadata = fs::metadata(&path).ok();
            // Reading from a pipe or device may never end.
            if metadata.as_ref().is_none_or(Metadata::is_file) {
                let name = name(path.strip_prefix(root).unwrap_or(&path));
                let version = metadata.as_ref().map(FileVersion::of);
                inputs.push(Input { path, name, kind, object: None, version });
            }
        }
    }
    Ok(())
}

/// A path as text, with `/` as separator.
fn name(path: &Path) -> String {
    path.components().map(|part| part.as_os_str().to_string_lossy()).collect::<Vec<_>>().join("/").replace("//", "/")
}
