//! Reads other files of a repository when a function needs code from them.

use std::{
    collections::{HashMap, HashSet},
    sync::{Arc, OnceLock},
};

use extraction::RepositoryFile;
use parking_lot::Mutex;
use python::{AllowedImports, Module};
use runtime::error::Failure;

use super::{
    file_set::{FileInRow, FileSet, FileStorage, folders_of},
    folder_secrets::FolderSecrets,
    projects::Projects,
};
use crate::{
    CollectSettings, Inputs,
    listing::input::InputKind,
    origin::{Origin, names::without_later_versions},
    reading::source_file::read_python_file,
};

/// Parsed files stay in memory until their sources have this size in total. Then all of them are dropped.
const MAX_PARSED_BYTES: usize = 64 << 20;

/// A set of files that may import each other, and that are looked up by path. These are either all source files of the
/// input, or the rows of a table that are from one repository.
#[derive(Debug)]
pub(crate) struct Repository {
    /// The Python files.
    pub modules: Arc<FileSet>,
    /// The notebooks. Other files cannot import code from a notebook, but a notebook may contain secrets, such as
    /// passwords.
    pub notebooks: Arc<FileSet>,
    pub settings: Arc<CollectSettings>,
    /// The calls in its folders. The module `repository_folder` searches for them.
    pub projects: Projects,
    /// The secrets in its folders. The module `repository_folder` searches for them.
    pub secrets: FolderSecrets,
    rows: RowFacts,
    allowed_imports: AllowedImports,
    /// The folder that was last asked for, with the imports that are allowed there. Files come folder by folder.
    latest_imports: Mutex<Option<(String, AllowedImports)>>,
    parsed: Mutex<ParsedFiles>,
}

/// What is known about the files of a repository that consists of rows. It is empty for any other repository.
#[derive(Debug, Default)]
pub(crate) struct RowFacts {
    /// The licence column of each row, by its path.
    pub licenses: HashMap<String, String>,
    /// The paths of the rows that the reader has rejected.
    pub rejected: HashSet<String>,
}

/// The cache of parsed files.
#[derive(Debug, Default)]
struct ParsedFiles {
    /// A file that is not valid Python has the value `None`.
    by_path: HashMap<String, Option<ParsedFile>>,
    source_bytes: usize,
}

#[derive(Clone, Debug)]
struct ParsedFile {
    /// The names that the file defines, with their code.
    names: Arc<RepositoryFile>,
    source: Arc<str>,
    /// Found on demand, because most files are read only to see what they change on import.
    license: Arc<OnceLock<Option<String>>>,
}

/// A file of a repository.
#[derive(Clone, Debug)]
pub(crate) struct RepositoryPath {
    pub repository: Arc<Repository>,
    pub path: String,
}

impl Repository {
    /// Makes a repository of rows. `sources` has the code of each row by its path.
    pub fn of_rows(sources: HashMap<String, String>, facts: RowFacts, settings: &Arc<CollectSettings>) -> Arc<Self> {
        let files = sources.into_iter().map(|(path, source)| FileInRow { path, source }).collect();
        Self::new(FileStorage::Rows(files), FileStorage::empty(), facts, settings)
    }

    /// Makes a repository of all Python files and notebooks of the input.
    pub fn of_inputs(inputs: &Inputs, settings: &Arc<CollectSettings>) -> Arc<Self> {
        let files_of_kind = |kind| FileStorage::Inputs(inputs.clone(), kind);
        Self::new(files_of_kind(InputKind::Python), files_of_kind(InputKind::Notebook), RowFacts::default(), settings)
    }

    fn new(modules: FileStorage, notebooks: FileStorage, rows: RowFacts, settings: &Arc<CollectSettings>) -> Arc<Self> {
        let modules = Arc::new(FileSet::new(modules));
        let notebooks = Arc::new(FileSet::new(notebooks));
        Arc::new(Self {
            projects: Projects::new(Arc::clone(&modules)),
            secrets: FolderSecrets::new(Arc::clone(&modules), Arc::clone(&notebooks)),
            modules,
            notebooks,
            rows,
            settings: Arc::clone(settings),
            allowed_imports: settings.allowed_imports(),
            latest_imports: Mutex::default(),
            parsed: Mutex::default(),
        })
    }

    /// Returns the position of a Python file or a notebook. `modules` and `notebooks` refer to the same list of inputs,
    /// so a position from either of them can be looked up in the storage of `modules`.
    pub fn position(&self, path: &str) -> Option<usize> {
        self.modules.position(path).or_else(|| self.notebooks.position(path))
    }

    /// Returns what the folders of a file say about its checkout and its licence. A row has no such origin.
    pub fn origin_of(&self, path: &str) -> Option<&Origin> {
        let FileStorage::Inputs(inputs, _) = &self.modules.storage else { return None };
        inputs.origin(self.position(path)?)
    }

    /// Returns the source of a Python file. It is empty if there is no such file, or if the reader rejects it.
    pub fn source_of(&self, path: &str) -> Result<String, Failure> {
        let Some(position) = self.modules.position(path) else { return Ok(String::new()) };

        match &self.modules.storage {
            FileStorage::Rows(_) if self.rows.rejected.contains(path) => Ok(String::new()),
            FileStorage::Rows(files) => Ok(markup::normalize(&files[position].source).into()),
            FileStorage::Inputs(inputs, _) => {
                let Some(input) = inputs.get(position) else { return Ok(String::new()) };
                match read_python_file(&input, &self.settings)? {
                    Ok(raw) => Ok(markup::normalize(&raw.content).into()),
                    Err(_rejection) => Ok(String::new()),
                }
            }
        }
    }

    /// Reads and parses a Python file, unless it is in the cache. Returns `None` if there is no file with this path, or if
    /// it is not valid Python. A file that the reader rejects counts as empty.
    ///
    /// # Errors
    /// The file cannot be read, or has changed.
    fn load(&self, path: &str) -> Result<Option<ParsedFile>, Failure> {
        if !self.modules.contains(path) {
            return Ok(None);
        }
        if let Some(cached) = self.parsed.lock().by_path.get(path) {
            return Ok(cached.clone());
        }

        let source = self.source_of(path)?;
        let names = RepositoryFile::parse(&source, &self.allowed_imports_of(path)).ok();
        Ok(self.remember(path, names, &source))
    }

    /// Returns the modules that a file may import. A module of the project hides a standard one of the same name, if it
    /// lies beside the file or beside the file's outermost package.
    pub fn allowed_imports_of(&self, path: &str) -> AllowedImports {
        let has_file = |folder: &str, name: &str| self.modules.contains(&[folder, name].concat());
        let root = folders_of(path).find(|folder| !has_file(folder, "__init__.py")).unwrap_or_default();

        let is_standard_library = has_file(root, "_collections_abc.py");
        if is_standard_library || !self.settings.copies_exactly() {
            return self.allowed_imports.clone();
        }

        let mut latest = self.latest_imports.lock();
        latest.take_if(|(latest_root, _)| latest_root != root);
        let find = || (root.to_owned(), self.allowed_imports.beside_modules(|name| self.has_module(root, name)));
        latest.get_or_insert_with(find).1.clone()
    }

    fn has_module(&self, folder: &str, name: &str) -> bool {
        [".py", "/__init__.py"].iter().any(|ending| self.modules.contains(&[folder, name, ending].concat()))
    }

    /// Puts a file into the cache, and returns its entry. It has no `names` if it is not valid Python.
    fn remember(&self, path: &str, names: Option<RepositoryFile>, source: &str) -> Option<ParsedFile> {
        let file =
            names.map(|names| ParsedFile { names: Arc::new(names), source: source.into(), license: Arc::default() });

        let mut parsed = self.parsed.lock();
        if parsed.source_bytes > MAX_PARSED_BYTES {
            *parsed = ParsedFiles::default();
        }
        parsed.source_bytes += source.len();
        parsed.by_path.insert(path.to_owned(), file.clone());
        file
    }

    /// Returns the licence of a file in the form in which it is compared with that of other files.
    fn license_of<'f>(&self, path: &str, file: &'f ParsedFile) -> Option<&'f str> {
        file.license.get_or_init(|| self.find_license(path, &file.source)).as_deref()
    }

    fn find_license(&self, path: &str, source: &str) -> Option<String> {
        let license = match self.origin_of(path) {
            Some(origin) => origin.license_of(source)?,
            None => self.rows.licenses.get(path)?.clone(),
        };
        Some(without_later_versions(&license).to_owned())
    }
}

impl RepositoryPath {
    /// Returns the names that another file defines, whatever its licence.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn load_any(&self, other_path: &str) -> Result<Option<Arc<RepositoryFile>>, Failure> {
        Ok(self.repository.load(other_path)?.map(|file| file.names))
    }

    /// Returns the names that another file defines, if code may be copied from that file into this one. A sample states
    /// only one repository and one licence, so both files must have the same repository and licence.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn load(&self, other_path: &str) -> Result<Option<Arc<RepositoryFile>>, Failure> {
        let Self { repository, path } = self;
        let Some(other) = repository.load(other_path)? else { return Ok(None) };

        let has_nothing_to_compare = repository.origin_of(other_path).is_none() && repository.rows.licenses.is_empty();
        if other_path == path || has_nothing_to_compare {
            return Ok(Some(other.names));
        }

        // If the other file defines nothing itself, no code is copied from it, and its licence does not matter.
        if other.names.has_definitions() {
            let other_license = repository.license_of(other_path, &other);
            let has_same_license =
                repository.load(path)?.is_some_and(|file| repository.license_of(path, &file) == other_license);
            if !has_same_license {
                return Ok(None);
            }
        }

        let root_of = |path| repository.origin_of(path).and_then(|origin| origin.root.as_ref());
        let has_same_root = root_of(other_path) == root_of(path);
        Ok(has_same_root.then_some(other.names))
    }

    /// Puts this file into the cache, so that it need not be parsed again. Returns its names.
    pub fn add_parsed(&self, module: &Module) -> Option<Arc<RepositoryFile>> {
        let Self { repository, path } = self;

        // If several rows have the same path, the repository has none of them. They must stay out of the cache, in
        // which they would get each other's names.
        if !repository.modules.contains(path) {
            return None;
        }

        let cached = repository.parsed.lock().by_path.get(path).cloned();
        let file = cached.unwrap_or_else(|| {
            let names = RepositoryFile::new(module, &repository.allowed_imports_of(path));
            repository.remember(path, Some(names), module.source)
        });
        Some(file?.names)
    }

    /// Whether an imported module is part of the code around this file. That is so if a folder above the file has the
    /// module's name, or contains a module of that name.
    pub fn is_near_module(&self, module_name: &str) -> bool {
        let top_name = module_name.split('.').next().unwrap_or_default();
        if self.path.split('/').any(|component| component == top_name) {
            return true;
        }

        folders_of(&self.path).any(|folder| self.repository.has_module(folder, top_name))
    }
}
