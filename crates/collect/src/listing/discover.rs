//! Expands the arguments of a command into a list of input files.

use std::{
    fmt::Display,
    fs,
    path::{Path, PathBuf},
};

use runtime::{
    error::Failure,
    output_folder::{SampleFile, SampleFiles, UNFINISHED, is_unfinished, is_written_by_us},
};

use super::{
    arguments::{self, StoredPaths},
    folder,
    input::{InputKind, path_as_text},
    input_list::InputsBuilder,
    objects, probe,
    skipped::Skipped,
};
use crate::{
    CollectSettings, Digests, Input, Inputs,
    origin::Origins,
    reading::{subjects, unique_ids::hash},
};

/// The origins of this many files are found together.
const FILES_AT_ONCE: usize = 20_000;

/// The files that were found for the arguments of a command.
#[derive(Debug, Default)]
pub struct Listing {
    /// The files to read, in order.
    pub inputs: Inputs,
    /// The files in the same folders that are not read.
    pub skipped: Skipped,
    /// The hashes by which a run recognises the files. Empty until the run has computed them.
    pub digests: Digests,
    /// Whether the name of each file begins with its argument.
    has_whole_paths: bool,
}

impl Listing {
    /// Lists the input files for each of the `arguments`, in order. An argument is one of these:
    ///
    /// - a file, or a pattern such as `part-*.parquet`
    /// - a folder: its notebooks, and its Python files or else its tables
    /// - a URL (`hf://`, `s3://`, `gs://`, `file://`). In a store, a folder ends in `/`
    /// - `-` for a table on stdin, the default
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if an argument cannot be read, or if no file has anything readable. [`Failure::Usage`]
    /// if a table lacks the column with the source code.
    pub fn of(arguments: &[PathBuf], settings: &CollectSettings) -> Result<Self, Failure> {
        let mut listing = Self::unchecked(arguments, settings)?;

        // The name of a file is part of its ids, which must be unique.
        listing.has_whole_paths = has_equal_names(&listing.inputs);
        listing.name_as(&arguments::public(arguments), arguments);

        probe::check(&listing.inputs, settings, &mut listing.skipped)?;
        Ok(listing)
    }

    /// Names the files as if the arguments were the `stored` ones. So a run keeps its ids after its corpus has moved.
    pub fn name_as(&mut self, stored: &[PathBuf], arguments: &[PathBuf]) {
        // Names that are relative to their argument do not depend on it.
        if !self.has_whole_paths || stored.len() != arguments.len() {
            return;
        }

        let stored_paths = StoredPaths::new(stored, arguments);
        self.inputs = self.inputs.iter().map(|input| named_by_whole_path(input, &stored_paths)).collect();
    }

    /// Like [`Self::of`], but neither makes the names unique nor checks that the files can be read.
    pub(crate) fn unchecked(arguments: &[PathBuf], settings: &CollectSettings) -> Result<Self, Failure> {
        let mut listed = InputsBuilder::default();
        let mut skipped = Skipped::default();
        let mut origins = Origins::new(settings.threads());
        if arguments.is_empty() {
            listed.push(Input::stdin());
        }

        for argument in arguments {
            if let Some(url) = argument.to_str().filter(|text| remote::is_url(text)) {
                listed.extend(objects::discover(url, settings, &mut skipped)?);
                continue;
            }

            for path in expand_pattern(argument)? {
                let mut inputs = inputs_of(&path, settings, &mut skipped)?.iter().peekable();
                while inputs.peek().is_some() {
                    let mut batch = Vec::from_iter(inputs.by_ref().take(FILES_AT_ONCE));
                    add_origins(&mut batch, &path, &mut origins)?;
                    listed.extend(batch);
                }
            }
        }
        Ok(Self { inputs: listed.finish(), skipped, ..Self::default() })
    }
}

impl Input {
    /// Returns the files of a [`Listing`], and prints what is skipped.
    ///
    /// # Errors
    /// The same as for [`Listing::of`].
    pub fn discover(arguments: &[PathBuf], settings: &CollectSettings) -> Result<Inputs, Failure> {
        let Listing { inputs, skipped, .. } = Listing::of(arguments, settings)?;
        skipped.print();
        Ok(inputs)
    }
}

fn has_equal_names(inputs: &Inputs) -> bool {
    let mut hashes = Vec::from_iter(inputs.iter().map(|input| hash(&input.name)));
    hashes.sort_unstable();
    hashes.windows(2).any(|pair| pair[0] == pair[1])
}

fn named_by_whole_path(input: Input, stored_paths: &StoredPaths) -> Input {
    let name = match &input.object {
        Some(object) if !object.url.starts_with("file:") => object.url.clone(),
        Some(object) => stored_paths.of(object.url.as_ref()).map_or_else(|| object.url.clone(), |it| path_as_text(&it)),
        None => path_as_text(stored_paths.of(&input.path).as_ref().unwrap_or(&input.path)),
    };
    Input { name, ..input }
}

/// Lists the paths that match a pattern. Any other argument, and the name of an existing file, is returned as it is.
fn expand_pattern(argument: &Path) -> Result<Vec<PathBuf>, Failure> {
    let pattern = match argument.to_str() {
        Some(text) if text.contains(['*', '?', '[']) && !argument.exists() => text,
        _ => return Ok(vec![argument.to_owned()]),
    };

    let matches = glob::glob(pattern).map_err(|error| Failure::Usage(format!("input {pattern}: {error}")))?;
    let mut paths: Vec<PathBuf> = matches
        .collect::<Result<_, _>>()
        .map_err(|error: glob::GlobError| Failure::Unavailable(format!("input {pattern}: {error}")))?;

    // The output folder may be among the matches of a pattern such as `corpus/*`.
    paths.retain(|path| !is_output_folder(path));
    if paths.is_empty() {
        return Err(Failure::Unavailable(format!("input {pattern}: no file matches")));
    }
    Ok(paths)
}

fn is_output_folder(path: &Path) -> bool {
    path.is_dir() && is_written_by_us(path)
}

/// Lists the inputs of a local path, or of `-`.
fn inputs_of(argument: &Path, settings: &CollectSettings, skipped: &mut Skipped) -> Result<Inputs, Failure> {
    if argument == Path::new("-") {
        return Ok(Inputs::from_iter([Input::stdin()]));
    }

    let unavailable = |error: &dyn Display| Failure::Unavailable(format!("input {}: {error}", argument.display()));
    let metadata = fs::metadata(argument).map_err(|error| unavailable(&error))?;

    // The samples of a dataset may be named in three ways: as `OUT`, as `OUT/data`, or as a table in `OUT/data`.
    if settings.derive > 0 && argument.ancestors().take(3).any(is_output_folder) {
        return samples_in(argument);
    }
    if metadata.is_dir() {
        return folder::inputs(argument, settings, skipped);
    }
    if !metadata.is_file() {
        let message = format!("input {}: not a file; give - for a table on stdin", argument.display());
        return Err(Failure::Usage(message));
    }

    let file_name = path_as_text(argument.file_name().map_or(argument, Path::new));
    let mut input = Input::local(argument.to_owned(), file_name, Some(&metadata));
    if subjects::is_list(&input, settings) {
        input.kind = InputKind::Subjects;
    }
    Ok(Inputs::from_iter([input]))
}

/// Lists the tables of a finished dataset. The name of each begins with `validation/` or `data/`, which tells its split.
fn samples_in(dataset: &Path) -> Result<Inputs, Failure> {
    let SampleFiles { folder, files, .. } = SampleFiles::find(dataset)?;
    if folder.is_some_and(|folder| is_unfinished(&folder)) {
        return Err(Failure::Usage(format!("input {}: {UNFINISHED}", dataset.display())));
    }

    let input_of = |SampleFile { path, is_for_validation, .. }| {
        let split = Path::new(if is_for_validation { "validation" } else { "data" });
        let name = path_as_text(&split.join(path.file_name().unwrap_or_default()));
        let metadata = fs::metadata(&path).ok();
        Input::local(path, name, metadata.as_ref())
    };
    Ok(files.into_iter().map(input_of).collect())
}

/// Sets the origin of each Python file and notebook among the inputs of an argument.
fn add_origins(inputs: &mut [Input], argument: &Path, origins: &mut Origins) -> Result<(), Failure> {
    let sources: Vec<&mut Input> = inputs.iter_mut().filter(|input| input.kind.is_source()).collect();
    if sources.is_empty() {
        return Ok(());
    }

    let paths: Vec<&Path> = sources.iter().map(|input| input.path.as_path()).collect();
    let found_origins = origins.of_files(argument, &paths)?;
    for (input, origin) in sources.into_iter().zip(found_origins) {
        input.origin = Some(origin);
    }
    Ok(())
}
