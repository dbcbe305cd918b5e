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
    /// Whether each file is named by its whole path, and not relative to its argument.
    has_whole_paths: bool,
}

/// A folder of a corpus that has moved since its run began.
#[derive(PartialEq)]
struct MovedFolder<'a> {
    old_path: &'a Path,
    new_path: &'a Path,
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
        if has_equal_names(&listing.inputs) {
            listing.has_whole_paths = true;
            listing.inputs = listing.inputs.iter().map(named_by_whole_path).collect();
        }

        probe::check(&listing.inputs, settings, &mut listing.skipped)?;
        Ok(listing)
    }

    /// Restores the old names of the files after a corpus has moved. `earlier` has the arguments from before the move.
    pub fn rename_as(&mut self, earlier: &[PathBuf], arguments: &[PathBuf]) {
        // Names that are relative to their argument do not change with a move.
        if !self.has_whole_paths || earlier.len() != arguments.len() {
            return;
        }

        let argument_pairs = earlier.iter().zip(arguments);
        let mut moves = Vec::from_iter(argument_pairs.filter_map(|(old, new)| MovedFolder::between(old, new)));
        moves.dedup();

        let rename = |mut input: Input| {
            if input.object.is_none()
                && let Some(old_path) = moves.iter().find_map(|folder| folder.old_path_of(&input.path))
            {
                input.name = path_as_text(&old_path);
            }
            input
        };
        self.inputs = self.inputs.iter().map(rename).collect();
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

impl<'a> MovedFolder<'a> {
    /// Finds the move by cutting off the end that both arguments have in common. From `old/a/*.py` and `new/a/*.py`, it
    /// learns that `old` has moved to `new`. Returns `None` if the arguments are equal.
    fn between(old_argument: &'a Path, new_argument: &'a Path) -> Option<Self> {
        if old_argument == new_argument {
            return None;
        }

        let components_from_end = old_argument.iter().rev().zip(new_argument.iter().rev());
        let common_components = components_from_end.take_while(|(old, new)| old == new).count();
        Some(Self {
            old_path: old_argument.ancestors().nth(common_components)?,
            new_path: new_argument.ancestors().nth(common_components)?,
        })
    }

    /// Returns the path that a file had before the move. Returns `None` if the file is not in this folder.
    fn old_path_of(&self, file: &Path) -> Option<PathBuf> {
        let path_in_folder = file.strip_prefix(self.new_path).ok()?;
        Some(self.old_path.join(path_in_folder))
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

fn named_by_whole_path(input: Input) -> Input {
    let name = match &input.object {
        Some(object) => object.url.clone(),
        None => path_as_text(&input.path),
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
