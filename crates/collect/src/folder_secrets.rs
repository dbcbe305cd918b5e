//! Gathers the secrets that the files of a repository name. They count in all of it, also beyond a project.

use std::{collections::HashMap, sync::Arc};

use runtime::{error::Failure, parallel};

use super::{
    CollectSettings,
    file_set::{FileSet, folders_of},
    projects::{MAX_PROJECT_BYTES, threads_for},
    secrets::ProjectSecrets,
    slots::Slots,
};

/// The secrets of one folder.
#[derive(Debug, Default)]
struct Gathered {
    /// Those of the files that have been read so far. Empty once there are `all`.
    by_file: HashMap<String, Vec<String>>,
    all: Option<Arc<ProjectSecrets>>,
}

#[derive(Debug)]
pub(super) struct FolderSecrets {
    modules: Arc<FileSet>,
    notebooks: Arc<FileSet>,
    folders: Slots<Gathered>,
}

impl FolderSecrets {
    pub fn new(modules: Arc<FileSet>, notebooks: Arc<FileSet>) -> Self {
        Self { modules, notebooks, folders: Slots::default() }
    }

    fn bytes(&self, folder: &str) -> u64 {
        self.modules.folder_bytes(folder) + self.notebooks.folder_bytes(folder)
    }

    /// The largest folder around a file that is within the limit, at least without its notebooks. It is at most `depth`
    /// folders above that of the file, where its repository ends.
    pub fn root_of<'p>(&self, path: &'p str, depth: Option<usize>) -> Option<&'p str> {
        let largest_by = |bytes: &dyn Fn(&str) -> u64| {
            let folders = folders_of(path).take(depth.map_or(usize::MAX, |depth| depth + 1));
            let sized = folders.map(|folder| (folder, bytes(folder)));
            let fitting = sized.take_while(|(_, bytes)| *bytes <= MAX_PROJECT_BYTES);
            fitting.reduce(|inner, outer| if outer.1 > inner.1 { outer } else { inner }).map(|(folder, _)| folder)
        };
        let roots = [largest_by(&|folder| self.bytes(folder)), largest_by(&|folder| self.modules.folder_bytes(folder))];
        roots.into_iter().flatten().min_by_key(|root| root.len())
    }

    /// Remembers the secrets of a file below `root`, so that [`Self::below`] need not read it again.
    pub fn add(&self, root: &str, path: &str, secrets: &[String]) {
        let slot = self.folders.of(root, self.modules.folder_bytes(root));
        let mut gathered = slot.lock();
        if gathered.all.is_none() {
            gathered.by_file.insert(path.to_owned(), secrets.to_vec());
        }
    }

    /// The secrets of all files below `root`. Notebooks are left out if the folder is too large with them.
    ///
    /// # Errors
    /// Those of `read`, which returns the secrets of a file.
    pub fn below(
        &self,
        root: &str,
        settings: &CollectSettings,
        read: impl Fn(&str) -> Result<Vec<String>, Failure> + Sync,
    ) -> Result<Arc<ProjectSecrets>, Failure> {
        let slot = self.folders.of(root, self.modules.folder_bytes(root));
        let gathered = &mut *slot.lock();
        if let Some(all) = &gathered.all {
            return Ok(Arc::clone(all));
        }

        let mut paths = self.modules.paths_below(root);
        if self.bytes(root) <= MAX_PROJECT_BYTES {
            paths.extend(self.notebooks.paths_below(root));
        }

        let mut by_file = std::mem::take(&mut gathered.by_file);
        let (mut values, mut missing) = (Vec::new(), Vec::new());
        for path in &paths {
            match by_file.remove(path) {
                Some(secrets) => values.extend(secrets),
                None => missing.push(path.as_str()),
            }
        }
        for secrets in parallel::map(threads_for(missing.len(), settings), missing, read) {
            values.extend(secrets?);
        }

        let all = ProjectSecrets::new(values.iter().map(String::as_str));
        Ok(Arc::clone(gathered.all.insert(Arc::new(all))))
    }
}
