//! Lists the input files of a command.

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
    CollectSettings, Digests, Input, Inputs, folder,
    input::{InputKind, name},
    input_list::InputsBuilder,
    objects,
    origin::Origins,
    probe,
    settings::ItemRules,
    skipped::Skipped,
    subjects,
    unique_ids::hash,
};

/// The origins of so many files are found together.
const FILES_AT_ONCE: usize = 20_000;

/// The files that the arguments of a command name.
#[derive(Debug, Default)]
pub struct Listing {
    /// The files to read, in order.
    pub inputs: Inputs,
    /// What the folders contain besides.
    pub skipped: Skipped,
    /// By these, a run recognises the files. Empty until it has read them.
    pub digests: Digests,
    /// Whether the names of the files begin with their arguments.
    has_whole_paths: bool,
}

impl Listing {
    /// Lists the input files that `arguments` name, in their order. An argument is one of these:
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
        if has_equal_names(&listing.inputs) {
            listing.has_whole_paths = true;
            // Use the whole paths, so that ids stay unique.
            let whole_path =
                |input: &Input| input.object.as_ref().map_or_else(|| name(&input.path), |it| it.url.clone());
            listing.inputs = listing.inputs.iter().map(|input| Input { name: whole_path(&input), ..input }).collect();
        }
        probe::check(&listing.inputs, settings, &mut listing.skipped)?;
        Ok(listing)
    }

    /// Gives the files of a corpus that has moved the names that they had under the `earlier` arguments.
    pub fn rename_as(&mut self, earlier: &[PathBuf], arguments: &[PathBuf]) {
        if !self.has_whole_paths || earlier.len() != arguments.len() {
            return;
        }
        let mut moves = Vec::new();
        for (before, now) in earlier.iter().zip(arguments).filter(|(before, now)| before != now) {
            let same = before.iter().rev().zip(now.iter().rev()).take_while(|(one, other)| one == other).count();
            moves.extend(before.ancestors().nth(same).zip(now.ancestors().nth(same)));
        }
        moves.dedup();
        let renamed = |input: Input| {
            let path = moves.iter().find_map(|(before, now)| Some(before.join(input.path.strip_prefix(now).ok()?)));
            match path.filter(|_| input.object.is_none()) {
                Some(path) => Input { name: name(&path), ..input },
                None => input,
            }
        };
        self.inputs = self.inputs.iter().map(renamed).collect();
    }

    pub(super) fn unchecked(arguments: &[PathBuf], settings: &CollectSettings) -> Result<Self, Failure> {
        let (mut all, mut skipped) = (InputsBuilder::default(), Skipped::default());
        let mut origins = Origins::new(settings.threads(), settings.is_older());
        if arguments.is_empty() {
            all.push(Input::stdin());
        }
        for argument in arguments {
            if let Some(url) = argument.to_str().filter(|text| remote::is_url(text)) {
                objects::discover(url, settings, &mut skipped)?.into_iter().for_each(|input| all.push(input));
                continue;
            }
            for path in expand_pattern(argument)? {
                let mut inputs = inputs_of(&path, settings, &mut skipped)?.iter().peekable();
                while inputs.peek().is_some() {
                    let mut some = Vec::from_iter(inputs.by_ref().take(FILES_AT_ONCE));
                    add_origins(&mut some, &path, &mut origins, settings)?;
                    some.into_iter().for_each(|input| all.push(input));
                }
            }
        }
        Ok(Self { inputs: all.finish(), skipped, ..Self::default() })
    }
}

fn has_equal_names(inputs: &Inputs) -> bool {
    let mut hashes = Vec::from_iter(inputs.iter().map(|input| hash(&input.name)));
    hashes.sort_unstable();
    hashes.windows(2).any(|pair| pair[0] == pair[1])
}

impl Input {
    /// The files of a [`Listing`]. Prints what is skipped.
    ///
    /// # Errors
    /// The same as for [`Listing::of`].
    pub fn discover(arguments: &[PathBuf], settings: &CollectSettings) -> Result<Inputs, Failure> {
        let Listing { inputs, skipped, .. } = Listing::of(arguments, settings)?;
        skipped.print();
        Ok(inputs)
    }
}

/// Lists the inputs of a path or `-`.
fn inputs_of(argument: &Path, settings: &CollectSettings, skipped: &mut Skipped) -> Result<Inputs, Failure> {
    if argument == Path::new("-") {
        return Ok(Inputs::from_iter([Input::stdin()]));
    }
    let unavailable = |error: &dyn Display| Failure::Unavailable(format!("input {}: {error}", argument.display()));
    let metadata = fs::metadata(argument).map_err(|error| unavailable(&error))?;
    if settings.derive > 0 && argument.ancestors().take(3).any(|it| it.is_dir() && is_written_by_us(it)) {
        return samples_in(argument);
    }
    if metadata.is_dir() {
        return folder::inputs(argument, settings, skipped);
    }
    if !metadata.is_file() {
        let message = format!("input {}: not a file; give - for a table on stdin", argument.display());
        return Err(Failure::Usage(message));
    }
    let own_name = name(argument.file_name().map_or(argument, Path::new));
    let mut input = Input::local(argument.to_owned(), own_name, Some(&metadata));
    if subjects::is_list(&input, settings) {
        input.kind = InputKind::Subjects;
    }
    Ok(Inputs::from_iter([input]))
}

/// Tells the source files among the inputs of an argument where they come from.
fn add_origins(
    inputs: &mut [Input],
    argument: &Path,
    origins: &mut Origins,
    settings: &CollectSettings,
) -> Result<(), Failure> {
    let sources: Vec<&mut Input> = inputs.iter_mut().filter(|input| input.kind.is_source()).collect();
    if sources.is_empty() || settings.item_rules == ItemRules::V1 {
        return Ok(());
    }
    let files: Vec<&Path> = sources.iter().map(|input| input.path.as_path()).collect();
    let found = origins.of_files(argument, &files)?;
    for (input, origin) in sources.into_iter().zip(found) {
        input.origin = Some(origin);
    }
    Ok(())
}

/// The tables of a finished dataset. Their names tell their split.
fn samples_in(dataset: &Path) -> Result<Inputs, Failure> {
    let SampleFiles { folder, files, .. } = SampleFiles::find(dataset)?;
    if folder.is_some_and(|folder| is_unfinished(&folder)) {
        return Err(Failure::Usage(format!("input {}: {UNFINISHED}", dataset.display())));
    }
    let input = |SampleFile { path, is_for_validation, .. }| {
        let split = Path::new(if is_for_validation { "validation" } else { "data" });
        let (name, metadata) = (name(&split.join(path.file_name().unwrap_or_default())), fs::metadata(&path).ok());
        Input::local(path, name, metadata.as_ref())
    };
    Ok(files.into_iter().map(input).collect())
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
