//! Walks a local folder, and lists its inputs. Like ripgrep and ruff, it leaves out hidden and ignored files.

use std::{
    fs,
    path::{Path, PathBuf},
};

use ignore::{DirEntry, WalkBuilder};
use runtime::{error::Failure, output_folder::is_written_by_us};

use super::{
    file_choice::{self, nothing_in, skip_by_name},
    folder_tree::FolderTree,
    input::path_as_text,
    input_list::InputsBuilder,
    skipped::{SkipReason, Skipped},
};
use crate::{CollectSettings, Input, Inputs, settings::Files};

/// A folder with one of these entries is a virtual environment.
const ENVIRONMENT_MARKS: [&str; 2] = ["pyvenv.cfg", "conda-meta"];

/// Nobody expects these to be read, so they are not reported as skipped.
const UNMENTIONED: [&str; 4] = [".git", ".gitattributes", ".gitignore", "__pycache__"];

/// Whether a walk follows the patterns in `.gitignore` and `.ignore`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IgnoreFiles {
    Obeyed,
    Disregarded,
}

/// Lists the inputs in a local folder. Their names are relative to it.
pub(crate) fn inputs(root: &Path, settings: &CollectSettings, skipped: &mut Skipped) -> Result<Inputs, Failure> {
    let mut skipped_in_attempt = Skipped::default();

    // People often ignore a whole corpus, with `data/*` or `*.parquet`. If they pass its folder as an argument, they
    // still want the corpus to be read. So if the first walk finds nothing, a second one disregards the ignore files.
    for ignore_files in [IgnoreFiles::Obeyed, IgnoreFiles::Disregarded] {
        skipped_in_attempt = skipped.clone();
        let mut walk = FolderWalk { root, settings, found: InputsBuilder::default(), skipped: &mut skipped_in_attempt };
        walk.add_all(root, ignore_files)?;

        let inputs = file_choice::choose(&walk.found.finish(), settings, &mut skipped_in_attempt)?;
        if !inputs.is_empty() {
            *skipped = skipped_in_attempt;
            return Ok(inputs);
        }
    }
    Err(nothing_in(&root.display().to_string(), &skipped_in_attempt))
}

/// Lists the files below `root` that are not skipped, sorted by path. Links to folders are not followed, because they
/// may be circular.
struct FolderWalk<'a> {
    root: &'a Path,
    settings: &'a CollectSettings,
    found: InputsBuilder,
    skipped: &'a mut Skipped,
}

impl FolderWalk<'_> {
    /// Adds the files below `top`, which is the root or a folder below it.
    fn add_all(&mut self, top: &Path, ignore_files: IgnoreFiles) -> Result<(), Failure> {
        let files = self.settings.files;
        let ignore_files = if files == Files::Project { ignore_files } else { IgnoreFiles::Disregarded };

        let tree = read_tree(top, files, ignore_files)?;
        self.add_folder(&tree, FolderTree::ROOT, top, ignore_files)
    }

    /// Adds the files below `folder`, which has this `number` in the tree.
    fn add_folder(
        &mut self,
        tree: &FolderTree,
        number: usize,
        folder: &Path,
        ignore_files: IgnoreFiles,
    ) -> Result<(), Failure> {
        // Some Git repositories ignore `*`, and add their files by force. Such a repository looks empty, so it is
        // walked again without its ignore files.
        let is_empty_subfolder = number != FolderTree::ROOT && tree.entries(number).len() == 0;
        let may_be_all_ignored = is_empty_subfolder && ignore_files == IgnoreFiles::Obeyed;
        if may_be_all_ignored && folder.join(".git").exists() {
            return self.add_all(folder, IgnoreFiles::Disregarded);
        }

        self.note_left_out(tree, number, folder)?;

        for (name, subfolder_number) in tree.entries(number) {
            let path = folder.join(name);
            match subfolder_number {
                Some(subfolder_number) => self.add_folder(tree, subfolder_number, &path, ignore_files)?,
                None => self.add_file(path),
            }
        }
        Ok(())
    }

    /// Records as skipped the entries of a folder that are missing from `tree`. The folder is read again for this,
    /// because the crate `ignore` does not report what it leaves out.
    fn note_left_out(&mut self, tree: &FolderTree, number: usize, folder: &Path) -> Result<(), Failure> {
        let entries = fs::read_dir(folder).map_err(|error| unavailable(self.root, &error))?.flatten();
        let mut left_out: Vec<PathBuf> =
            entries.filter(|entry| !tree.has(number, &entry.file_name())).map(|entry| entry.path()).collect();
        left_out.sort();

        for path in left_out {
            if !UNMENTIONED.iter().any(|name| path.ends_with(name)) {
                let reason = skip_of(&path, path.is_dir(), self.settings.files).unwrap_or(SkipReason::Ignored);
                self.skipped.add(reason, path_as_text(&path));
            }
        }
        Ok(())
    }

    fn add_file(&mut self, path: PathBuf) {
        // A broken link has no metadata. It is listed, so that the reader rejects it.
        let metadata = fs::metadata(&path).ok();
        if metadata.as_ref().is_none_or(fs::Metadata::is_file) {
            let name = path_as_text(path.strip_prefix(self.root).unwrap_or(&path));
            self.found.push(Input::local(path, name, metadata.as_ref()));
        } else {
            self.skipped.add(SkipReason::Link, path_as_text(&path));
        }
    }
}

/// Reads the names of all files and folders below `top` that are not skipped.
fn read_tree(top: &Path, files: Files, ignore_files: IgnoreFiles) -> Result<FolderTree, Failure> {
    let obeys_ignore_files = ignore_files == IgnoreFiles::Obeyed;
    let is_in_git = fs::canonicalize(top).is_ok_and(|top| top.ancestors().any(|folder| folder.join(".git").exists()));

    // The user's global patterns stay off, so that every machine reads the same files.
    let mut walk = WalkBuilder::new(top);
    walk.standard_filters(false);
    walk.ignore(obeys_ignore_files).git_ignore(obeys_ignore_files).git_exclude(obeys_ignore_files);
    walk.parents(obeys_ignore_files && is_in_git).require_git(is_in_git);
    walk.filter_entry(move |entry| skip_of(entry.path(), is_folder(entry), files).is_none());

    let mut tree = FolderTree::default();
    for entry in walk.build() {
        match entry {
            // `top` itself counts as a folder, also if it is a link to one.
            Ok(entry) => tree.add(entry.depth(), entry.file_name(), entry.depth() == 0 || is_folder(&entry)),
            // An invalid pattern in an ignore file has no effect, and the walk goes on.
            Err(error) if error.io_error().is_none() => {}
            Err(error) => return Err(unavailable(top, &error)),
        }
    }
    tree.sort();
    Ok(tree)
}

fn is_folder(entry: &DirEntry) -> bool {
    entry.file_type().is_some_and(|file_type| file_type.is_dir())
}

/// Says why a file or folder is skipped, apart from the patterns in ignore files.
fn skip_of(path: &Path, is_folder: bool, files: Files) -> Option<SkipReason> {
    if is_folder && is_written_by_us(path) {
        Some(SkipReason::Output)
    } else if is_folder && files == Files::Project && ENVIRONMENT_MARKS.iter().any(|mark| path.join(mark).exists()) {
        Some(SkipReason::Environment)
    } else {
        skip_by_name(&path.file_name()?.to_string_lossy(), is_folder, files)
    }
}

fn unavailable(folder: &Path, error: &dyn std::fmt::Display) -> Failure {
    Failure::Unavailable(format!("input {}: {error}", folder.display()))
}
