//! Divides files into projects, in which calls and secrets are searched for.

use std::{
    collections::{HashMap, VecDeque},
    sync::{Arc, Mutex, PoisonError},
};

use inputs::calls::{CallIndex, FileCalls};
use python::Module;
use runtime::{error::Failure, parallel};

use super::{
    CollectSettings,
    file_set::{FileSet, folders_of},
    secrets::{self, ProjectSecrets},
};

/// A larger folder is divided into its subfolders.
const MAX_PROJECT_BYTES: u64 = 48 << 20;
/// The indexes that were used last stay in memory, up to this size of their sources.
const MAX_INDEXED_BYTES: u64 = 2 * MAX_PROJECT_BYTES;

/// Starting a thread pays off for this many files.
const FILES_PER_THREAD: usize = 32;

/// What all files of a project contain.
#[derive(Debug)]
pub(super) struct ProjectIndex {
    pub calls: CallIndex,
    pub secrets: ProjectSecrets,
}

/// What is known about the calls in a project.
#[derive(Debug, Default)]
struct Calls {
    /// The files that have been parsed so far. Empty once there is an index.
    files: HashMap<String, FileCalls>,
    /// The secrets of these files.
    secrets: Vec<String>,
    index: Option<Arc<ProjectIndex>>,
}

/// One thread makes the index while the others wait.
type IndexSlot = Arc<Mutex<Calls>>;

#[derive(Debug)]
pub(super) struct Projects {
    files: Arc<FileSet>,
    indexes: Mutex<VecDeque<(String, IndexSlot)>>,
}

impl Projects {
    pub fn new(files: Arc<FileSet>) -> Self {
        Self { files, indexes: Mutex::default() }
    }

    /// The nearest folder that has `setup.py` or tests and is no package, or else the largest within the limit.
    /// It is at most `depth` folders above that of the file, where its repository ends.
    pub fn root_of<'p>(&self, path: &'p str, depth: Option<usize>) -> Option<&'p str> {
        self.files.position(path)?;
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
        let slot = self.slot(root);
        let calls = || slot.lock().unwrap_or_else(PoisonError::into_inner);
        if calls().index.is_none() {
            let file = file_calls(root, module, path, secrets);
            let mut calls = calls();
            calls.files.insert(path.to_owned(), file);
            calls.secrets.extend_from_slice(secrets);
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
        let slot = self.slot(root);
        let calls = &mut *slot.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(index) = &calls.index {
            return Ok(Arc::clone(index));
        }
        let paths = self.files.paths_below(root);
        let mut files: Vec<_> = paths.iter().map(|path| (path, calls.files.remove(path))).collect();
        let threads = |files: usize| {
            if files < 2 * FILES_PER_THREAD { 1 } else { settings.threads().min(files / FILES_PER_THREAD) }
        };
        let missing: Vec<_> = files.iter_mut().filter(|(_, file)| file.is_none()).collect();
        let parse = |(path, file): &mut (&String, Option<FileCalls>)| {
            // A file with a syntax error gets its own rejection.
            let source = read(path)?;
            let secrets = secrets::values_in(&source, settings);
            *file = python::with_module(&source, |module| file_calls(root, module, path, &secrets)).ok();
            Ok::<_, Failure>(secrets)
        };
        let count = threads(missing.len());
        let mut values = std::mem::take(&mut calls.secrets);
        for of_file in parallel::map(count, missing, parse) {
            values.extend(of_file?);
        }
        let count = threads(files.len());
        let index = CallIndex::new(files.into_iter().filter_map(|(_, file)| file).collect(), count);
        let secrets =
            if secrets::is_active(settings) { ProjectSecrets::new(&values, &index) } else { ProjectSecrets::default() };
        Ok(Arc::clone(calls.index.insert(Arc::new(ProjectIndex { calls: index, secrets }))))
    }

    fn slot(&self, root: &str) -> IndexSlot {
        let mut indexes = self.indexes.lock().unwrap_or_else(PoisonError::into_inner);
        let known = indexes.iter().position(|(other, _)| other == root).and_then(|at| indexes.remove(at));
        let slot = known.map(|(_, slot)| slot).unwrap_or_default();
        indexes.push_front((root.to_owned(), Arc::clone(&slot)));
        let mut bytes = 0;
        indexes.retain(|(root, _)| {
            // The minimum keeps the list short.
            bytes += self.files.folder_bytes(root).max(1 << 20);
            bytes <= MAX_INDEXED_BYTES
        });
        slot
    }
}

fn file_calls(root: &str, module: &Module, path: &str, secrets: &[String]) -> FileCalls {
    let mut words = path[root.len()..].split(['/', '_', '.']);
    FileCalls::of(module, path, words.any(|word| matches!(word, "test" | "tests" | "conftest")), secrets)
}
