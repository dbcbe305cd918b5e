//! Divides files into projects, in which calls are searched for.

use std::{collections::HashMap, sync::Arc};

use inputs::calls::{CallIndex, FileCalls};
use python::Module;
use runtime::{error::Failure, parallel};

use super::{
    CollectSettings,
    file_set::{FileSet, folders_of},
    secrets::{self, ProjectSecrets},
    slots::Slots,
};

/// A larger folder is divided into its subfolders.
pub(super) const MAX_PROJECT_BYTES: u64 = 48 << 20;

/// Starting a thread pays off for this many files.
const FILES_PER_THREAD: usize = 32;

/// What all files of a project contain.
#[derive(Debug)]
pub(super) struct ProjectIndex {
    pub calls: CallIndex,
    /// Those that the calls pass.
    pub secrets: Arc<ProjectSecrets>,
}

/// What is known about the calls in a project.
#[derive(Debug, Default)]
struct Calls {
    /// The files that have been parsed so far. Empty once there is an index.
    files: HashMap<String, FileCalls>,
    index: Option<Arc<ProjectIndex>>,
}

#[derive(Debug)]
pub(super) struct Projects {
    files: Arc<FileSet>,
    indexes: Slots<Calls>,
}

impl Projects {
    pub fn new(files: Arc<FileSet>) -> Self {
        Self { files, indexes: Slots::default() }
    }

    /// The nearest folder that has `setup.py` or tests and is no package, or else the largest within the limit.
    /// It is at most `depth` folders above that of the file, where its repository ends.
    pub fn root_of<'p>(&self, path: &'p str, depth: Option<usize>) -> Option<&'p str> {
        let mut root = None;
        let folders = folders_of(path).take(depth.map_or(usize::MAX, |depth| depth + 1));
        for folder in folders.take_while(|folder| self.files.folder_bytes(folder) <= MAX_PROJECT_BYTES) {
            if root.is_none_or(|inner: &str| self.files.folder_bytes(inner) < self.files.folder_bytes(folder)) {
                root = Some(folder);
            }
            let has = |name: &str| {
                let path = [folder, name].concat();
                self.files.position(&path).is_some() || self.files.folder_bytes(&path) > 0
            };
            if !has("__init__.py") && ["setup.py", "tests/", "test/"].into_iter().any(has) {
                break;
            }
        }
        root
    }

    /// Remembers the calls in a file of the project in the folder `root`.
    pub fn add_parsed(&self, root: &str, module: &Module, path: &str, secrets: &[String]) {
        let slot = self.indexes.of(root, self.files.folder_bytes(root));
        let calls = || slot.lock();
        if calls().index.is_none() {
            let file = file_calls(root, module, path, secrets);
            calls().files.insert(path.to_owned(), file);
        }
    }

    /// The index of the project in the folder `root`.
    ///
    /// # Errors
    /// Those of `read`, which returns the source of a file.
    pub fn index(
        &self,
        root: &str,
        settings: &CollectSettings,
        read: impl Fn(&str) -> Result<String, Failure> + Sync,
    ) -> Result<Arc<ProjectIndex>, Failure> {
        let slot = self.indexes.of(root, self.files.folder_bytes(root));
        let calls = &mut *slot.lock();
        if let Some(index) = &calls.index {
            return Ok(Arc::clone(index));
        }
        let paths = self.files.paths_below(root);
        let mut files: Vec<_> = paths.iter().map(|path| (path, calls.files.remove(path))).collect();
        let missing: Vec<_> = files.iter_mut().filter(|(_, file)| file.is_none()).collect();
        let parse = |(path, file): &mut (&String, Option<FileCalls>)| {
            // A file with a syntax error gets its own rejection.
            let source = read(path)?;
            let secrets = secrets::values_in(&source, settings);
            *file = python::with_module(&source, |module| file_calls(root, module, path, &secrets)).ok();
            Ok::<_, Failure>(())
        };
        parallel::map(threads_for(missing.len(), settings), missing, parse).into_iter().collect::<Result<(), _>>()?;

        let threads = threads_for(files.len(), settings);
        let index = CallIndex::new(files.into_iter().filter_map(|(_, file)| file).collect(), threads);
        let secrets =
            if secrets::is_active(settings) { Arc::new(ProjectSecrets::passed_in(&index)) } else { Arc::default() };
        Ok(Arc::clone(calls.index.insert(Arc::new(ProjectIndex { calls: index, secrets }))))
    }
}

/// How many threads pay off for so many files.
pub(super) fn threads_for(files: usize, settings: &CollectSettings) -> usize {
    if files < 2 * FILES_PER_THREAD { 1 } else { settings.threads().min(files / FILES_PER_THREAD) }
}

fn file_calls(root: &str, module: &Module, path: &str, secrets: &[String]) -> FileCalls {
    let mut words = path[root.len()..].split(['/', '_', '.']);
    FileCalls::of(module, path, words.any(|word| matches!(word, "test" | "tests" | "conftest")), secrets)
}
