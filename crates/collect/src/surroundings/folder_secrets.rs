//! Gathers the secrets, such as passwords and keys, that are found in the files of a folder and its subfolders.
//!
//! Any file of a repository may contain a value that is recognisable as a secret only in another file. So the secrets
//! for a file come from the largest folder around it that is within `MAX_PROJECT_BYTES`.

use std::{collections::HashMap, sync::Arc};

use runtime::{error::Failure, parallel};

use super::{
    file_set::{FileSet, folders_in_repository},
    folder_cache::FolderCache,
    projects::{MAX_PROJECT_BYTES, threads_for},
    secrets::ProjectSecrets,
};
use crate::CollectSettings;

/// The secrets in the folders of one repository.
#[derive(Debug)]
pub(crate) struct FolderSecrets {
    modules: Arc<FileSet>,
    notebooks: Arc<FileSet>,
    cache: FolderCache<GatheredSecrets>,
}

/// What is known about the secrets below one folder.
#[derive(Debug, Default)]
struct GatheredSecrets {
    /// The secrets of the files that have been read so far, by path. Empty once `complete` is set.
    by_file: HashMap<String, Vec<String>>,
    /// The secrets of all files, once somebody has asked for them.
    complete: Option<Arc<ProjectSecrets>>,
}

impl FolderSecrets {
    pub fn new(modules: Arc<FileSet>, notebooks: Arc<FileSet>) -> Self {
        Self { modules, notebooks, cache: FolderCache::default() }
    }

    /// Returns the folder whose secrets count for a file: the largest folder around it that is within the size limit.
    /// The folder only has to be within the limit without its notebooks. See [`folders_in_repository`] for `depth`.
    pub fn root_of<'p>(&self, path: &'p str, depth: Option<usize>) -> Option<&'p str> {
        let with_notebooks = largest_folder(path, depth, |folder| self.bytes_with_notebooks(folder));
        let without_notebooks = largest_folder(path, depth, |folder| self.modules.folder_bytes(folder));

        // The shorter path is that of the outer folder.
        [with_notebooks, without_notebooks].into_iter().flatten().min_by_key(|root| root.len())
    }

    /// Remembers the secrets of a file below `root`, so that [`Self::below`] need not read it again.
    pub fn add(&self, root: &str, path: &str, secrets: &[String]) {
        let cached = self.cache.value_of(root, self.modules.folder_bytes(root));
        let mut gathered = cached.lock();
        if gathered.complete.is_none() {
            gathered.by_file.insert(path.to_owned(), secrets.to_vec());
        }
    }

    /// Returns the secrets of all files below `root`. Notebooks are left out if the folder is too large with them.
    ///
    /// # Errors
    /// Those of `read_secrets`, which returns the secrets of a file.
    pub fn below(
        &self,
        root: &str,
        settings: &CollectSettings,
        read_secrets: impl Fn(&str) -> Result<Vec<String>, Failure> + Sync,
    ) -> Result<Arc<ProjectSecrets>, Failure> {
        let cached = self.cache.value_of(root, self.modules.folder_bytes(root));
        let mut gathered = cached.lock();
        if let Some(complete) = &gathered.complete {
            return Ok(Arc::clone(complete));
        }

        let mut paths = self.modules.paths_below(root);
        if self.bytes_with_notebooks(root) <= MAX_PROJECT_BYTES {
            paths.extend(self.notebooks.paths_below(root));
        }

        let mut by_file = std::mem::take(&mut gathered.by_file);
        let mut values = Vec::new();
        let mut unread_paths = Vec::new();
        for path in &paths {
            match by_file.remove(path) {
                Some(secrets) => values.extend(secrets),
                None => unread_paths.push(path.as_str()),
            }
        }
        for secrets in parallel::map(threads_for(unread_paths.len(), settings), unread_paths, read_secrets) {
            values.extend(secrets?);
        }

        let complete = Arc::new(ProjectSecrets::new(values.iter().map(String::as_str)));
        gathered.complete = Some(Arc::clone(&complete));
        Ok(complete)
    }

    fn bytes_with_notebooks(&self, folder: &str) -> u64 {
        self.modules.folder_bytes(folder) + self.notebooks.folder_bytes(folder)
    }
}

/// Returns the largest folder around a file that is within the size limit. Of folders with the same size, the innermost
/// one is chosen.
fn largest_folder(path: &str, depth: Option<usize>, bytes_of: impl Fn(&str) -> u64) -> Option<&str> {
    let mut largest = None;
    let mut largest_bytes = 0;
    for folder in folders_in_repository(path, depth) {
        let bytes = bytes_of(folder);
        if bytes > MAX_PROJECT_BYTES {
            break;
        }
        if largest.is_none() || bytes > largest_bytes {
            largest = Some(folder);
            largest_bytes = bytes;
        }
    }
    largest
}
