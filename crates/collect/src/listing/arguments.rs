//! Shortens the absolute paths of a run's input, so that ids and `run.json` do not reveal local folders.

use std::{
    collections::HashMap,
    path::{Path, PathBuf},
};

/// Returns the arguments as a run stores them. An absolute path keeps only as many of its last folders as are needed to
/// tell it from the other arguments.
pub(crate) fn public(arguments: &[PathBuf]) -> Vec<PathBuf> {
    let longest = arguments.iter().map(|argument| argument.iter().count()).max().unwrap_or(0);
    let shortened_to = |depth| Vec::from_iter(arguments.iter().map(|argument| shortened(argument, depth)));

    // If no depth helps, as for an argument that is given twice, the collector makes the ids unique.
    let mut candidates = (0..longest).map(shortened_to);
    candidates.find(|names| are_distinct(names, arguments)).unwrap_or_else(|| shortened_to(1))
}

/// Cuts off the start of an absolute path, so that `depth` names stay before its first wildcard.
fn shortened(argument: &Path, depth: usize) -> PathBuf {
    let is_absolute = argument.is_absolute() || argument.starts_with("file:");
    let hidden_folder = fixed_start(argument).ancestors().nth(depth).filter(|_| is_absolute);
    hidden_folder.and_then(|folder| argument.strip_prefix(folder).ok()).unwrap_or(argument).to_owned()
}

/// Whether these `names` of the arguments give different names to different files.
fn are_distinct(names: &[PathBuf], arguments: &[PathBuf]) -> bool {
    let mut places =
        Vec::from_iter(names.iter().zip(arguments).map(|(name, path)| [name, path].map(|it| fixed_start(it))));
    places.retain(|[_, path]| !path.as_os_str().is_empty()); // such as `*.py`, which every name would lie within
    places.sort_unstable();

    // After sorting, a name comes right before those that lie within it.
    let may_collide = |[[outer_name, outer_path], [inner_name, inner_path]]: &[[&Path; 2]; 2]| {
        inner_name.strip_prefix(outer_name).is_ok_and(|rest| outer_path.join(rest) != *inner_path)
    };
    names.iter().all(|name| !name.as_os_str().is_empty()) && !places.array_windows().any(may_collide)
}

/// The part of an argument before the first name with a wildcard.
fn fixed_start(argument: &Path) -> &Path {
    let has_wildcard = |path: &Path| path.to_string_lossy().contains(['*', '?', '[']);
    argument.ancestors().find(|start| !has_wildcard(start)).unwrap_or(argument)
}

/// Translates the paths of files from a command's arguments to those that its run has stored.
pub(super) struct StoredPaths<'a> {
    /// By the fixed start of each argument.
    moves: HashMap<&'a Path, MovedFolder<'a>>,
}

/// A folder of a corpus that has another path in the stored arguments.
struct MovedFolder<'a> {
    stored_path: &'a Path,
    path: &'a Path,
}

impl<'a> StoredPaths<'a> {
    pub fn new(stored_arguments: &'a [PathBuf], arguments: &'a [PathBuf]) -> Self {
        let pairs = stored_arguments.iter().zip(arguments);
        let moves = pairs.filter_map(|(stored, path)| Some((fixed_start(path), MovedFolder::between(stored, path)?)));
        Self { moves: moves.collect() }
    }

    /// Returns `None` if the argument of the file is stored as it is.
    pub fn of(&self, file: &Path) -> Option<PathBuf> {
        let folder = file.ancestors().find_map(|start| self.moves.get(start))?;
        let path_in_folder = file.strip_prefix(folder.path).ok().filter(|_| folder.path != folder.stored_path)?;
        Some(folder.stored_path.join(path_in_folder))
    }
}

impl<'a> MovedFolder<'a> {
    /// Cuts off the end that both arguments have in common. From `old/a/*.py` and `new/a/*.py`, it learns that `old`
    /// stands for `new`.
    fn between(stored_argument: &'a Path, argument: &'a Path) -> Option<Self> {
        let names_from_end = stored_argument.iter().rev().zip(argument.iter().rev());
        let common_names = names_from_end.take_while(|(stored, name)| stored == name).count();
        Some(Self {
            stored_path: stored_argument.ancestors().nth(common_names)?,
            path: argument.ancestors().nth(common_names)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paths(words: &str) -> Vec<PathBuf> {
        words.split(' ').map(PathBuf::from).collect()
    }

    #[test]
    fn an_absolute_path_keeps_only_what_tells_it_from_the_others() {
        for (arguments, expected) in [
            ("/home/me/corpus/", "corpus"),
            ("/home/me/a /data/b.jsonl ../c hf://datasets/d/e", "a b.jsonl ../c hf://datasets/d/e"),
            ("/home/me/x/src /home/me/y/src /data/z/lib", "x/src y/src z/lib"),
            ("/home/me/work/src src/inner", "work/src src/inner"),
            ("/home/me/*/src", "*/src"),
            ("/home/me/a/*.py /home/me/b/*.py", "a/*.py b/*.py"),
            ("file:///home/me/corpus/", "corpus"),
            ("/home/me/a /home/me/b *.py", "a b *.py"),
            ("/", "/"),
        ] {
            assert_eq!(public(&paths(arguments)), paths(expected), "{arguments}");
        }
    }

    #[test]
    fn a_file_follows_its_own_argument() {
        let (stored, arguments) = (paths("a b /old/c d"), paths("/r/a /r/deep/b /r/new /r/../d"));
        let stored_paths = StoredPaths::new(&stored, &arguments);

        for (file, expected) in
            [("/r/a/f", "a/f"), ("/r/deep/b/f", "b/f"), ("/r/new/f", "/old/c/f"), ("/r/../d/f", "d/f")]
        {
            assert_eq!(stored_paths.of(Path::new(file)), Some(expected.into()));
        }
    }
}
