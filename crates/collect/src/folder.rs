//! Chooses the files of a folder, as ripgrep and ruff do.

use std::{
    collections::HashMap,
    fs,
    path::{Path, PathBuf},
};

use ignore::WalkBuilder;
use runtime::{
    error::Failure,
    output_folder::{
        is_written_by_us,
        saved_dataset::{STATE_FILE, SavedShards},
    },
    parallel,
};

use super::{
    CollectSettings, Input, Inputs,
    folder_tree::FolderTree,
    input::{InputKind, name},
    input_list::InputsBuilder,
    origin::is_evidence,
    probe,
    settings::Files,
    settings::ItemRules,
    skipped::{Skip, Skipped},
};

/// Folders with other people's code, or with copies of the project's.
const ENVIRONMENTS: [&str; 6] = ["site-packages", "dist-packages", "__pypackages__", "node_modules", "_build", "dist"];
/// A folder with one of these entries is a virtual environment.
const ENVIRONMENT_MARKS: [&str; 2] = ["pyvenv.cfg", "conda-meta"];
/// Nobody expects these to be read, so they are not reported.
const UNMENTIONED: [&str; 4] = [".git", ".gitattributes", ".gitignore", "__pycache__"];

/// Lists the inputs in a local folder. Their names are relative to it.
pub(super) fn inputs(root: &Path, settings: &CollectSettings, skipped: &mut Skipped) -> Result<Inputs, Failure> {
    let mut noted = Skipped::default();
    // People often ignore a whole corpus, with `data/*` or `*.parquet`. If they name its folder, it is meant.
    for uses_ignore_files in [true, false] {
        noted = skipped.clone();
        let mut walk = Walk { root, settings, inputs: InputsBuilder::default(), skipped: &mut noted };
        walk.add_all(root, uses_ignore_files)?;
        let inputs = choose(&walk.inputs.finish(), settings, &mut noted)?;
        if !inputs.is_empty() {
            *skipped = noted;
            return Ok(inputs);
        }
    }
    Err(nothing_in(&root.display().to_string(), &noted))
}

pub(super) fn nothing_in(folder: &str, skipped: &Skipped) -> Failure {
    let notes: String = skipped.lines().map(|line| format!("\n  {line}")).collect();
    Failure::Unavailable(format!("input {folder}: it has no Python file, notebook or table with source code{notes}"))
}

/// Why an entry with this name is not read, unless it is an argument.
pub(super) fn skip_by_name(name: &str, is_folder: bool, files: Files) -> Option<Skip> {
    match files {
        Files::Project if is_folder && ENVIRONMENTS.contains(&name) => Some(Skip::Environment),
        Files::Project if name.starts_with('.') || name == "__MACOSX" => Some(Skip::Ignored),
        _ => None,
    }
}

fn skip_of(path: &Path, is_folder: bool, files: Files) -> Option<Skip> {
    if is_folder && is_written_by_us(path) {
        Some(Skip::Output)
    } else if is_folder && files == Files::Project && ENVIRONMENT_MARKS.iter().any(|mark| path.join(mark).exists()) {
        Some(Skip::Environment)
    } else {
        skip_by_name(&path.file_name()?.to_string_lossy(), is_folder, files)
    }
}

/// Lists all files below `root` that are not skipped, in order. Links to folders are not followed, as they may be circular.
struct Walk<'a> {
    root: &'a Path,
    settings: &'a CollectSettings,
    inputs: InputsBuilder,
    skipped: &'a mut Skipped,
}

impl Walk<'_> {
    fn add_all(&mut self, top: &Path, uses_ignore_files: bool) -> Result<(), Failure> {
        let files = self.settings.files;
        let ignores = uses_ignore_files && files == Files::Project;
        let is_in_git = fs::canonicalize(top).is_ok_and(|top| top.ancestors().any(|it| it.join(".git").exists()));
        // The user's global rules stay off, so that every machine reads the same files.
        let mut walk = WalkBuilder::new(top);
        walk.standard_filters(false).ignore(ignores).git_ignore(ignores).git_exclude(ignores);
        walk.parents(ignores && is_in_git).require_git(is_in_git);
        walk.filter_entry(move |entry| {
            skip_of(entry.path(), entry.file_type().is_some_and(|it| it.is_dir()), files).is_none()
        });
        let mut tree = FolderTree::default();
        for entry in walk.build() {
            let entry = match entry {
                Ok(entry) => entry,
                // A bad pattern in an ignore file costs only itself.
                Err(error) if error.io_error().is_none() => continue,
                Err(error) => return Err(unavailable(top, &error)),
            };
            let is_folder = entry.depth() == 0 || entry.file_type().is_some_and(|it| it.is_dir());
            tree.add(entry.depth(), entry.file_name(), is_folder);
        }
        tree.sort();
        self.add_folder(&tree, 0, top, ignores)
    }

    fn add_folder(&mut self, tree: &FolderTree, number: usize, folder: &Path, ignores: bool) -> Result<(), Failure> {
        // Some projects ignore `*`, and add their files by force.
        let is_all_ignored = ignores && number > 0 && tree.entries(number).len() == 0;
        if is_all_ignored && self.settings.item_rules > ItemRules::V1 && folder.join(".git").exists() {
            return self.add_all(folder, false);
        }
        // The walk does not say what it leaves out.
        let entries = fs::read_dir(folder).map_err(|error| unavailable(self.root, &error))?.flatten();
        let mut left_out: Vec<PathBuf> =
            entries.filter(|it| !tree.has(number, &it.file_name())).map(|it| it.path()).collect();
        left_out.sort();
        for path in left_out.iter().filter(|path| !UNMENTIONED.iter().any(|name| path.ends_with(name))) {
            self.skipped.add(skip_of(path, path.is_dir(), self.settings.files).unwrap_or(Skip::Ignored), name(path));
        }
        for (own_name, subfolder) in tree.entries(number) {
            let path = folder.join(own_name);
            match subfolder {
                Some(subfolder) => self.add_folder(tree, subfolder, &path, ignores)?,
                None => self.add_file(path),
            }
        }
        Ok(())
    }

    fn add_file(&mut self, path: PathBuf) {
        let metadata = fs::metadata(&path).ok();
        if metadata.as_ref().is_none_or(fs::Metadata::is_file) {
            let name = name(path.strip_prefix(self.root).unwrap_or(&path));
            self.inputs.push(Input::local(path, name, metadata.as_ref()));
        } else {
            self.skipped.add(Skip::Link, name(&path));
        }
    }
}

fn unavailable(folder: &Path, error: &dyn std::fmt::Display) -> Failure {
    Failure::Unavailable(format!("input {}: {error}", folder.display()))
}

/// Tells the files that an earlier `save_to_disk` has left beside those of the last one.
pub(super) fn stale_among<I: Iterator<Item = Input>>(
    found: I,
    settings: &CollectSettings,
) -> impl Fn(&Input) -> bool + Sync + use<I> {
    let states = found.filter(|input| input.file_name() == STATE_FILE && !settings.has_older_listing);
    let read = |state: Input| Some((state.path.parent()?.to_owned(), SavedShards::read(state.open().ok()?)?));
    let shards: HashMap<PathBuf, SavedShards> = states.filter_map(read).collect();
    move |input| {
        input.path.parent().and_then(|folder| shards.get(folder)).is_some_and(|it| it.is_stale(input.file_name()))
    }
}

/// Takes the notebooks among the files of a folder, and its Python files or else its tables. They must be sorted by path.
pub(super) fn choose(found: &Inputs, settings: &CollectSettings, skipped: &mut Skipped) -> Result<Inputs, Failure> {
    let is_stale = stale_among(found.iter(), settings);
    let is_unknown = |input: &Input| settings.files == Files::Legacy && !input.has_legacy_name();
    // A dataset on the Hub may have a script at its top that loads its tables.
    let is_below_top = |input: &Input| input.object.as_ref().is_some_and(|object| object.key.contains('/'));
    let is_dataset = found.iter().any(|input| input.is_on_hub() && input.kind == InputKind::Rows)
        && !found.iter().any(|input| input.kind.is_source() && is_below_top(&input));
    let has_python = !is_dataset && found.iter().any(|input| input.kind == InputKind::Python && !is_unknown(&input));
    let skip_of = |input: &Input| match input.kind {
        _ if is_stale(input) => Some(Skip::Stale),
        _ if is_unknown(input) => Some(Skip::NoCode),
        InputKind::Python | InputKind::Notebook => is_dataset.then_some(Skip::LoadingScript),
        InputKind::Rows | InputKind::Data if has_python => Some(Skip::BesidePython),
        // The library `datasets` puts results of its own beside the data.
        InputKind::Rows if input.file_name().starts_with("cache-") && input.name.ends_with(".arrow") => {
            Some(Skip::NoCode)
        }
        InputKind::Rows => None,
        InputKind::Data | InputKind::Subjects | InputKind::Other => {
            (has_python || !probe::has_code(input, settings)).then(|| Skip::of_other(&input.name))
        }
    };
    let has_sources = found.iter().any(|input| input.kind.is_source());
    let (mut inputs, mut found) = (InputsBuilder::default(), found.iter());
    let take = |(skip, input): (Option<Skip>, Input)| {
        match skip {
            Some(Skip::NoCode) if has_sources && input.object.is_none() && is_evidence(&input.name) => {}
            Some(skip) => {
                // A store that fails must not look like a file without code.
                input.object.as_ref().map_or(Ok(()), |_| input.check())?;
                skipped.add(skip, input.display_path());
            }
            None => inputs.push(input),
        }
        Ok::<(), Failure>(())
    };
    if has_python {
        // No file is opened then.
        found.map(|input| (skip_of(&input), input)).try_for_each(take)?;
    } else {
        parallel::for_each_in_order(|| found.next(), |input| (skip_of(&input), input), take)?;
    }
    Ok(inputs.finish())
}
