//! Divides files into projects, in which calls of a function are searched for.

use std::{
    collections::{BTreeSet, HashMap, VecDeque},
    sync::{Arc, Mutex, PoisonError},
};

use inputs::calls::{CallIndex, FileCalls};
use runtime::error::Failure;

/// A larger folder is divided into its subfolders. Each file counts as at least [`MIN_FILE_BYTES`].
const MAX_PROJECT_BYTES: u64 = 48 << 20;
const MIN_FILE_BYTES: u64 = 4 << 10;
/// The indexes that were used last stay in memory, up to this size of their sources.
const MAX_INDEXED_BYTES: u64 = 2 * MAX_PROJECT_BYTES;

/// One thread fills it while the others wait.
type IndexSlot = Arc<Mutex<Option<Arc<CallIndex>>>>;

#[derive(Debug, Default)]
pub(super) struct Projects {
    paths: BTreeSet<String>,
    folder_bytes: HashMap<String, u64>,
    indexes: Mutex<VecDeque<(String, IndexSlot)>>,
}

impl Projects {
    /// Takes the path and size of each file.
    pub fn new<'a>(files: impl Iterator<Item = (&'a String, u64)>) -> Self {
        let mut projects = Self::default();
        for (path, bytes) in files {
            for folder in folders_of(path) {
                *projects.folder_bytes.entry(folder.to_owned()).or_default() += bytes.max(MIN_FILE_BYTES);
            }
            projects.paths.insert(path.clone());
        }
        projects
    }

    /// The nearest folder that has `setup.py` or tests and is no package, or else the largest within the limit.
    fn root_of<'p>(&self, path: &'p str) -> Option<&'p str> {
        let mut root = None;
        for folder in folders_of(path).take_while(|folder| self.folder_bytes[*folder] <= MAX_PROJECT_BYTES) {
            if root.is_none_or(|inner: &str| self.folder_bytes[inner] < self.folder_bytes[folder]) {
                root = Some(folder);
            }
            let has = |name: &str| {
                let path = [folder, name].concat();
                self.paths.contains(&path) || self.folder_bytes.contains_key(&path)
            };
            if !has("__init__.py") && ["setup.py", "tests/", "test/"].into_iter().any(has) {
                break;
            }
        }
        root
    }

    /// The calls in the project of a file, if it is part of one.
    ///
    /// # Errors
    /// Those of `read`, which returns the source of a file.
    pub fn calls(
        &self,
        path: &str,
        read: impl Fn(&str) -> Result<String, Failure>,
    ) -> Result<Option<Arc<CallIndex>>, Failure> {
        let Some(root) = self.paths.get(path).and_then(|path| self.root_of(path)) else { return Ok(None) };
        let slot = self.slot(root);
        let mut index = slot.lock().unwrap_or_else(PoisonError::into_inner);
        if index.is_none() {
            let mut files = Vec::new();
            for path in self.paths.range(root.to_owned()..).take_while(|path| path.starts_with(root)) {
                let mut words = path[root.len()..].split(['/', '_', '.']);
                let is_test = words.any(|word| matches!(word, "test" | "tests" | "conftest"));
                // A file with a syntax error gets its own rejection.
                files.extend(python::with_module(&read(path)?, |module| FileCalls::of(module, path, is_test)));
            }
            *index = Some(Arc::new(CallIndex::new(files)));
        }
        Ok(index.clone())
    }

    fn slot(&self, root: &str) -> IndexSlot {
        let mut indexes = self.indexes.lock().unwrap_or_else(PoisonError::into_inner);
        let known = indexes.iter().position(|(other, _)| other == root).and_then(|at| indexes.remove(at));
        let slot = known.map(|(_, slot)| slot).unwrap_or_default();
        indexes.push_front((root.to_owned(), Arc::clone(&slot)));
        let mut bytes = 0;
        indexes.retain(|(root, _)| {
            // The minimum keeps the list short.
            bytes += self.folder_bytes[root].max(1 << 20);
            bytes <= MAX_INDEXED_BYTES
        });
        slot
    }
}

/// The folders above a file, each with its `/`, from the nearest to the empty path.
fn folders_of(path: &str) -> impl Iterator<Item = &str> {
    path.rmatch_indices('/').map(|(at, _)| &path[..=at]).chain([""])
}
