//! Finds the folders around a file in which calls and secrets are searched for.
//!
//! The calls of a function are searched for in the project of its file (see `projects`). Secrets, such as passwords,
//! are searched for in a folder that may be larger (see `folder_secrets`).

use std::sync::Arc;

use python::Module;
use runtime::error::Failure;

use super::{
    file_set::FileStorage,
    projects::{MAX_PROJECT_BYTES, ProjectIndex},
    repository::{Repository, RepositoryPath},
    secrets::{self, ProjectSecrets},
};
use crate::{CollectSettings, reading::source_file};

/// The folders around a file.
#[derive(Debug)]
pub(crate) struct Surroundings {
    /// The folder with the calls of the file's functions. `None` if even the file's own folder is too large.
    pub project: Option<RepositoryFolder>,
    /// The folder with the secrets that the file may repeat. It is the project, or contains it.
    pub outermost: RepositoryFolder,
}

/// A folder of a repository, with everything below it.
#[derive(Clone, Debug)]
pub(crate) struct RepositoryFolder {
    repository: Arc<Repository>,
    /// The path of the folder. It ends in `/`, or is empty.
    root: String,
}

impl Surroundings {
    /// Returns `None` if the repository does not have the file, or if every folder around it is too large.
    pub fn of(file: &RepositoryPath) -> Option<Self> {
        let RepositoryPath { repository, path } = file;
        repository.position(path)?;

        let project_root = project_root_of(file);
        let secrets_root = repository.secrets.root_of(path, depth_of(file));

        // The shorter path is that of the outer folder.
        let outermost_root = [secrets_root, project_root].into_iter().flatten().min_by_key(|root| root.len())?;
        Some(Self {
            project: project_root.map(|root| RepositoryFolder::new(repository, root)),
            outermost: RepositoryFolder::new(repository, outermost_root),
        })
    }
}

/// Returns the project from which the functions of a file get their calls. A notebook has none.
pub(crate) fn project_of(file: &RepositoryPath) -> Option<RepositoryFolder> {
    if !file.repository.modules.contains(&file.path) {
        return None;
    }
    Some(RepositoryFolder::new(&file.repository, project_root_of(file)?))
}

fn project_root_of(file: &RepositoryPath) -> Option<&str> {
    file.repository.projects.root_of(&file.path, depth_of(file))
}

/// Returns how far the folder of a file is below the root of its checkout, if that is known.
fn depth_of(file: &RepositoryPath) -> Option<usize> {
    file.repository.origin_of(&file.path)?.depth
}

impl RepositoryFolder {
    fn new(repository: &Arc<Repository>, root: &str) -> Self {
        Self { repository: Arc::clone(repository), root: root.to_owned() }
    }

    /// Whether the file is in the folder or below it.
    pub fn contains(&self, file: &RepositoryPath) -> bool {
        Arc::ptr_eq(&self.repository, &file.repository) && file.path.starts_with(&self.root)
    }

    /// Remembers the calls in one of its files, so that [`Self::index`] need not parse that file again.
    pub fn add_calls(&self, module: &Module, path: &str, secrets: &[String]) {
        self.repository.projects.add_calls(&self.root, module, path, secrets);
    }

    /// Returns the index of the calls in all its files.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn index(&self) -> Result<Arc<ProjectIndex>, Failure> {
        let Self { repository, root } = self;
        repository.projects.index(root, &repository.settings, |path| repository.source_of(path))
    }

    /// Remembers the secrets of one of its files, so that [`Self::secrets`] need not read that file again.
    pub fn add_secrets(&self, path: &str, secrets: &[String]) {
        self.repository.secrets.add(&self.root, path, secrets);
    }

    /// Returns the secrets that are found in the files of this folder.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn secrets(&self) -> Result<Arc<ProjectSecrets>, Failure> {
        let Self { repository, root } = self;
        if !secrets::is_active(&repository.settings) {
            return Ok(Arc::default());
        }
        repository.secrets.below(root, &repository.settings, |path| secrets_of_file(repository, path))
    }
}

impl PartialEq for RepositoryFolder {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.repository, &other.repository) && self.root == other.root
    }
}

/// Finds the secrets in a file, whether the file is accepted or not.
fn secrets_of_file(repository: &Repository, path: &str) -> Result<Vec<String>, Failure> {
    let Some(position) = repository.position(path) else { return Ok(Vec::new()) };
    let inputs = match &repository.modules.storage {
        FileStorage::Rows(files) => return Ok(secrets::values_in(&files[position].source, &repository.settings)),
        FileStorage::Inputs(inputs, _) => inputs,
    };
    let Some(input) = inputs.get(position) else { return Ok(Vec::new()) };

    // A file that is too large to be collected may still contain secrets. So it is read with the size limit of a whole
    // project, and not with that of `--max-line-bytes`.
    let settings =
        CollectSettings { max_line_bytes: MAX_PROJECT_BYTES, ..CollectSettings::clone(&repository.settings) };

    let codes = source_file::read(&input, &settings)?;
    Ok(secrets::values_in_all(codes.iter(), &settings))
}
