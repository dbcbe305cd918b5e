//! Reads other files of a repository when a function needs code from them.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use parking_lot::Mutex;
use python::{AllowedImports, Definition, Module, RepositoryFile};
use runtime::error::Failure;

use super::{
    CollectSettings, Inputs,
    file_set::{FileSet, Files},
    folder_secrets::FolderSecrets,
    input::InputKind,
    origin::{Origin, names::without_later_versions},
    projects::{MAX_PROJECT_BYTES, ProjectIndex, Projects},
    secrets::{self, ProjectSecrets},
    source_file::{self, read_python_file},
};

/// Parsed files stay in memory until their sources have this size in total. Then all of them are dropped.
const MAX_PARSED_BYTES: usize = 64 << 20;

/// The Python files of the input, or rows from the same repository.
#[derive(Debug)]
pub(super) struct Repository {
    files: Arc<FileSet>,
    /// They give no code to other files, but may name secrets.
    notebooks: Arc<FileSet>,
    rows: RowFacts,
    settings: Arc<CollectSettings>,
    allowed_imports: AllowedImports,
    parsed: Mutex<ParsedFiles>,
    projects: Projects,
    secrets: FolderSecrets,
}

/// What is known about the rows of a repository, by their paths.
#[derive(Debug, Default)]
pub(super) struct RowFacts {
    /// The licence column of each row.
    pub licenses: HashMap<String, String>,
    pub rejected: HashSet<String>,
}

#[derive(Debug, Default)]
struct ParsedFiles {
    /// None for files that are not valid Python.
    files: HashMap<String, Option<ParsedFile>>,
    source_bytes: usize,
}

#[derive(Clone, Debug)]
struct ParsedFile {
    names: Arc<RepositoryFile>,
    license: Option<String>,
}

/// A file of a repository.
#[derive(Clone, Debug)]
pub(super) struct RepositoryPath {
    pub repository: Arc<Repository>,
    pub path: String,
}

impl Repository {
    fn new(files: Files, notebooks: Files, rows: RowFacts, settings: &Arc<CollectSettings>) -> Arc<Self> {
        let (files, notebooks) = (Arc::new(FileSet::new(files)), Arc::new(FileSet::new(notebooks)));
        Arc::new(Self {
            projects: Projects::new(Arc::clone(&files)),
            secrets: FolderSecrets::new(Arc::clone(&files), Arc::clone(&notebooks)),
            files,
            notebooks,
            rows,
            settings: Arc::clone(settings),
            allowed_imports: settings.allowed_imports(),
            parsed: Mutex::default(),
        })
    }

    /// A repository with these files: their paths and source code.
    pub fn of_texts(files: HashMap<String, String>, rows: RowFacts, settings: &Arc<CollectSettings>) -> Arc<Self> {
        Self::new(Files::Texts(files.into_iter().collect()), Files::Texts(Vec::new()), rows, settings)
    }

    /// A repository that consists of all Python files and notebooks of the input.
    pub fn of_inputs(inputs: &Inputs, settings: &Arc<CollectSettings>) -> Arc<Self> {
        let of_kind = |kind| Files::Inputs(inputs.clone(), kind);
        let notebooks =
            if settings.has_current_rules() { of_kind(InputKind::Notebook) } else { Files::Texts(Vec::new()) };
        Self::new(of_kind(InputKind::Python), notebooks, RowFacts::default(), settings)
    }

    /// The position of a Python file or a notebook.
    fn position(&self, path: &str) -> Option<usize> {
        self.files.position(path).or_else(|| self.notebooks.position(path))
    }

    /// Reads and parses a file. `None` if there is none with this path, or if it is not valid Python. A file that `collect`
    /// rejects counts as empty.
    ///
    /// # Errors
    /// The file cannot be read, or has changed.
    fn load(&self, path: &str) -> Result<Option<ParsedFile>, Failure> {
        if self.files.position(path).is_none() {
            return Ok(None);
        }
        let parsed = || self.parsed.lock();
        if let Some(parsed) = parsed().files.get(path) {
            return Ok(parsed.clone());
        }
        let source = self.source_of(path)?;
        Ok(self.remember(path, RepositoryFile::parse(&source, &self.allowed_imports).ok(), &source))
    }

    fn origin_of(&self, path: &str) -> Option<&Origin> {
        let Files::Inputs(inputs, _) = &self.files.files else { return None };
        inputs.origin(self.position(path)?)
    }

    /// The secrets that a file names, whether it is accepted or not.
    fn secrets_of(&self, path: &str) -> Result<Vec<String>, Failure> {
        let Some(position) = self.position(path) else { return Ok(Vec::new()) };
        let input = match &self.files.files {
            Files::Texts(texts) => return Ok(secrets::values_in(&texts[position].1, &self.settings)),
            Files::Inputs(inputs, _) => inputs.get(position),
        };

        let mut settings = CollectSettings::clone(&self.settings);
        if settings.has_current_rules() {
            settings.max_line_bytes = MAX_PROJECT_BYTES;
        }
        let codes = input.map(|input| source_file::read(&input, &settings)).transpose()?;
        Ok(secrets::values_in_all(codes.iter().flatten(), &settings))
    }

    /// Empty if there is no such file, or if it is rejected.
    fn source_of(&self, path: &str) -> Result<String, Failure> {
        let Some(position) = self.files.position(path) else { return Ok(String::new()) };
        Ok(match &self.files.files {
            Files::Texts(_) if self.rows.rejected.contains(path) => String::new(),
            Files::Texts(texts) => python::normalize(&texts[position].1).into(),
            Files::Inputs(inputs, _) => {
                let code = inputs.get(position).map(|input| read_python_file(&input, &self.settings)).transpose()?;
                code.and_then(Result::ok).map(|raw| python::normalize(&raw.content).into()).unwrap_or_default()
            }
        })
    }

    fn remember(&self, path: &str, names: Option<RepositoryFile>, source: &str) -> Option<ParsedFile> {
        let license = match self.origin_of(path) {
            Some(origin) => origin.license_of(source),
            None => self.rows.licenses.get(path).cloned(),
        };
        let license = license.map(|license| without_later_versions(&license).to_owned());
        let file = names.map(|names| ParsedFile { names: Arc::new(names), license });
        let mut parsed = self.parsed.lock();
        if parsed.source_bytes > MAX_PARSED_BYTES {
            *parsed = ParsedFiles::default();
        }
        parsed.source_bytes += source.len();
        parsed.files.insert(path.to_owned(), file.clone());
        file
    }
}

/// A folder of a repository, in which calls or secrets are searched for.
#[derive(Clone, Debug)]
pub(super) struct Project {
    repository: Arc<Repository>,
    root: String,
}

/// The folders around a file.
#[derive(Debug)]
pub(super) struct Surroundings {
    /// Has the calls of its functions.
    pub project: Option<Project>,
    /// Has the secrets that it may repeat. It contains the project.
    pub outermost: Project,
}

impl PartialEq for Project {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.repository, &other.repository) && self.root == other.root
    }
}

impl Project {
    /// Whether the file is in the folder or below it.
    pub fn has(&self, file: &RepositoryPath) -> bool {
        Arc::ptr_eq(&self.repository, &file.repository) && file.path.starts_with(&self.root)
    }

    /// Remembers the calls in one of its files, so that [`Self::index`] need not parse it again.
    pub fn add_parsed(&self, module: &Module, path: &str, secrets: &[String]) {
        self.repository.projects.add_parsed(&self.root, module, path, secrets);
    }

    /// Remembers the secrets of one of its files, so that [`Self::secrets`] need not read it again.
    pub fn add_secrets(&self, path: &str, secrets: &[String]) {
        self.repository.secrets.add(&self.root, path, secrets);
    }

    /// The secrets that its files name.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn secrets(&self) -> Result<Arc<ProjectSecrets>, Failure> {
        let Self { repository, root } = self;
        if !secrets::is_active(&repository.settings) {
            return Ok(Arc::default());
        }
        repository.secrets.below(root, &repository.settings, |path| repository.secrets_of(path))
    }

    /// The calls in all its files.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn index(&self) -> Result<Arc<ProjectIndex>, Failure> {
        let Self { repository, root } = self;
        repository.projects.index(root, &repository.settings, |path| repository.source_of(path))
    }
}

impl RepositoryPath {
    /// Whether a name is that of a folder above the file, or of a module beside the file or beside such a folder.
    pub fn is_near_module(&self, name: &str) -> bool {
        let name = name.split('.').next().unwrap_or_default();
        let ends = self.path.match_indices('/').map(|(at, _)| at + 1).chain([0]);
        let mut paths = ends.flat_map(|end| [".py", "/__init__.py"].map(|it| [&self.path[..end], name, it].concat()));
        self.path.split('/').any(|folder| folder == name)
            || paths.any(|path| self.repository.files.position(&path).is_some())
    }

    /// The project in which the functions of this file get their calls. A notebook has none.
    pub fn project(&self) -> Option<Project> {
        self.repository.files.position(&self.path)?;
        self.nearest_project()
    }

    fn nearest_project(&self) -> Option<Project> {
        Some(self.folder(self.repository.projects.root_of(&self.path, self.depth())?))
    }

    /// The folders whose secrets this file may repeat.
    pub fn surroundings(&self) -> Option<Surroundings> {
        self.repository.position(&self.path)?;
        let project = self.nearest_project();
        let has_wide_search = self.repository.settings.has_current_rules();
        let largest = self.repository.secrets.root_of(&self.path, self.depth()).filter(|_| has_wide_search);

        let roots = largest.into_iter().chain(project.as_ref().map(|project| project.root.as_str()));
        let outermost = self.folder(roots.min_by_key(|root| root.len())?);
        Some(Surroundings { project, outermost })
    }

    fn depth(&self) -> Option<usize> {
        self.repository.origin_of(&self.path)?.depth
    }

    fn folder(&self, root: &str) -> Project {
        Project { repository: Arc::clone(&self.repository), root: root.to_owned() }
    }

    /// Remembers this file, so that it need not be parsed again. Returns its names.
    pub fn add_parsed(&self, module: &Module) -> Option<Arc<RepositoryFile>> {
        let Self { repository, path } = self;
        // Rows with the same path have no entry, and must not get each other's names.
        repository.files.position(path)?;
        let known = repository.parsed.lock().files.get(path).cloned();
        let parse =
            || repository.remember(path, Some(RepositoryFile::new(module, &repository.allowed_imports)), module.source);
        Some(known.unwrap_or_else(parse)?.names)
    }

    /// A file from which this one may copy code. A sample names one repository and one licence, so both must be the same.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn load(&self, other: &str) -> Result<Option<Arc<RepositoryFile>>, Failure> {
        let Self { repository, path } = self;
        let Some(file) = repository.load(other)? else { return Ok(None) };
        if other == path || repository.origin_of(other).is_none() && repository.rows.licenses.is_empty() {
            return Ok(Some(file.names));
        }
        let root_of = |path| repository.origin_of(path).and_then(|origin| origin.root.as_ref());
        let has_same_license =
            !file.names.has_definitions() || repository.load(path)?.is_some_and(|own| own.license == file.license);
        Ok((has_same_license && root_of(other) == root_of(path)).then_some(file.names))
    }

    /// The context of a function in this file that needs code from other files.
    ///
    /// # Errors
    /// Another file cannot be read.
    pub fn context_of(&self, module: &Module, definition: &Definition) -> Result<Option<String>, Failure> {
        module.context_from_repository(definition, &self.path, &|path| self.load(path))
    }
}
