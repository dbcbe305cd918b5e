//! Divides the files of a repository into projects, and indexes the calls in each.
//!
//! A *project* is a folder in which the calls of its functions are searched for, for example in its tests.

use std::{collections::HashMap, sync::Arc};

use inputs::calls::{CallIndex, FileCalls};
use python::Module;
use runtime::{error::Failure, parallel};

use super::{
    file_set::{FileSet, folders_in_repository},
    folder_cache::FolderCache,
    secrets::{self, ProjectSecrets},
};
use crate::CollectSettings;

/// The maximum size of a project's Python files. A larger folder is divided into its subfolders.
pub(crate) const MAX_PROJECT_BYTES: u64 = 48 << 20;

/// One thread is started for this many files. For fewer files, a thread is not worth its cost.
const FILES_PER_THREAD: usize = 32;

/// What all files of a project contain.
#[derive(Debug)]
pub(crate) struct ProjectIndex {
    pub calls: CallIndex,
    /// The secrets that the calls pass as arguments.
    pub secrets: Arc<ProjectSecrets>,
}

/// The projects of one repository.
#[derive(Debug)]
pub(crate) struct Projects {
    files: Arc<FileSet>,
    cache: FolderCache<GatheredCalls>,
}

/// What is known about the calls in one project.
#[derive(Debug, Default)]
struct GatheredCalls {
    /// The calls in the files that have been parsed so far, by path. They move into the index when that is built.
    by_file: HashMap<String, FileCalls>,
    /// The index of all files, once somebody has asked for it.
    index: Option<Arc<ProjectIndex>>,
}

impl Projects {
    pub fn new(files: Arc<FileSet>) -> Self {
        Self { files, cache: FolderCache::default() }
    }

    /// Returns the folder of the project to which a file belongs. See [`folders_in_repository`] for `depth`.
    ///
    /// The search goes upwards from the file. It ends at a folder that looks like the top of a project, or before one
    /// that is too large. If several nested folders contain the same Python files, the innermost one is chosen.
    pub fn root_of<'p>(&self, path: &'p str, depth: Option<usize>) -> Option<&'p str> {
        let mut root = None;
        let mut root_bytes = 0;
        for folder in folders_in_repository(path, depth) {
            let bytes = self.files.folder_bytes(folder);
            if bytes > MAX_PROJECT_BYTES {
                break;
            }
            // An outer folder of the same size has no further code, so the inner one stays the root.
            if root.is_none() || bytes > root_bytes {
                root = Some(folder);
                root_bytes = bytes;
            }
            if self.is_top_of_project(folder) {
                break;
            }
        }
        root
    }

    /// Whether a folder has `setup.py` or tests, and is not a package itself.
    fn is_top_of_project(&self, folder: &str) -> bool {
        let has_entry = |name: &str| {
            let path = [folder, name].concat();
            self.files.contains(&path) || self.files.folder_bytes(&path) > 0
        };
        !has_entry("__init__.py") && ["setup.py", "tests/", "test/"].into_iter().any(has_entry)
    }

    /// Remembers the calls in a file of the project in the folder `root`.
    pub fn add_calls(&self, root: &str, module: &Module, path: &str, secrets: &[String]) {
        let cached = self.cache.value_of(root, self.files.folder_bytes(root));
        if cached.lock().index.is_some() {
            return;
        }

        // The lock is not held during the search, so that other threads can add their files.
        let calls = calls_in_file(root, module, path, secrets);
        cached.lock().by_file.insert(path.to_owned(), calls);
    }

    /// Returns the index of the project in the folder `root`. The first caller builds it, while the others wait.
    ///
    /// # Errors
    /// Those of `read_source`, which returns the source of a file.
    pub fn index(
        &self,
        root: &str,
        settings: &CollectSettings,
        read_source: impl Fn(&str) -> Result<String, Failure> + Sync,
    ) -> Result<Arc<ProjectIndex>, Failure> {
        let cached = self.cache.value_of(root, self.files.folder_bytes(root));
        let mut gathered = cached.lock();
        if let Some(index) = &gathered.index {
            return Ok(Arc::clone(index));
        }

        let paths = self.files.paths_below(root);
        let take_known_calls = |path: String| ProjectFile { calls: gathered.by_file.remove(&path), path };
        let mut files: Vec<ProjectFile> = paths.into_iter().map(take_known_calls).collect();
        parse_missing_files(&mut files, root, settings, read_source)?;

        let threads = threads_for(files.len(), settings);
        let calls = CallIndex::new(files.into_iter().filter_map(|file| file.calls).collect(), threads);
        let secrets =
            if secrets::is_active(settings) { Arc::new(ProjectSecrets::passed_in(&calls)) } else { Arc::default() };

        let index = Arc::new(ProjectIndex { calls, secrets });
        gathered.index = Some(Arc::clone(&index));
        Ok(index)
    }
}

/// A file of a project whose index is being built.
struct ProjectFile {
    path: String,
    /// `None` if the file has not been parsed, or has a syntax error.
    calls: Option<FileCalls>,
}

/// Finds the calls in those files that have not been parsed yet.
fn parse_missing_files(
    files: &mut [ProjectFile],
    root: &str,
    settings: &CollectSettings,
    read_source: impl Fn(&str) -> Result<String, Failure> + Sync,
) -> Result<(), Failure> {
    let parse = |file: &mut ProjectFile| {
        let source = read_source(&file.path)?;
        let secrets = secrets::values_in(&source, settings);
        // A syntax error is ignored here, because the file gets a rejection of its own.
        file.calls = python::with_module(&source, |module| calls_in_file(root, module, &file.path, &secrets)).ok();
        Ok(())
    };

    let missing_files: Vec<_> = files.iter_mut().filter(|file| file.calls.is_none()).collect();
    let threads = threads_for(missing_files.len(), settings);
    parallel::map(threads, missing_files, parse).into_iter().collect()
}

/// Returns how many threads pay off for this number of files.
pub(crate) fn threads_for(files: usize, settings: &CollectSettings) -> usize {
    if files < 2 * FILES_PER_THREAD { 1 } else { settings.threads().min(files / FILES_PER_THREAD) }
}

fn calls_in_file(root: &str, module: &Module, path: &str, secrets: &[String]) -> FileCalls {
    let mut words_of_path = path[root.len()..].split(['/', '_', '.']);
    let is_test = words_of_path.any(|word| matches!(word, "test" | "tests" | "conftest"));
    FileCalls::of(module, path, is_test, secrets)
}
