//! The module from which functions are copied, together with the other files that it can reach.

use std::{cell::OnceCell, sync::Arc};

use extraction::{ImportedFiles, RepositoryFile};
use python::{AllowedImports, Module};
use runtime::error::Failure;

use super::repository::RepositoryPath;
use crate::parsing::parsed::Problem;

/// A module with its place in a repository. What is known about it is found when it is first needed.
pub(crate) struct HomeModule<'m, 'a> {
    module: &'m Module<'a>,
    allowed_imports: &'m AllowedImports,
    /// How many lines at the start of the module are imports from the column `import_code`.
    pub header_lines: u32,
    /// `None` unless functions may use code from other files.
    pub repository: Option<&'m RepositoryPath>,
    names: OnceCell<Arc<RepositoryFile>>,
    imported_files: OnceCell<ImportedFiles>,
}

impl<'m, 'a> HomeModule<'m, 'a> {
    pub fn new(
        module: &'m Module<'a>,
        allowed_imports: &'m AllowedImports,
        header_lines: u32,
        repository: Option<&'m RepositoryPath>,
    ) -> Self {
        let (names, imported_files) = Default::default();
        Self { module, allowed_imports, header_lines, repository, names, imported_files }
    }

    /// The path of the module in its repository. It is empty without a repository.
    pub fn path(&self) -> &str {
        self.repository.map_or("", |file| &file.path)
    }

    /// The names that the module defines.
    pub fn names(&self) -> &Arc<RepositoryFile> {
        self.names.get_or_init(|| {
            // The names are shared with the repository, unless a header of imports makes the module differ from the
            // file that the repository has.
            if self.header_lines == 0
                && let Some(shared) = self.repository.and_then(|file| file.add_parsed(self.module))
            {
                return shared;
            }
            Arc::new(RepositoryFile::new(self.module, self.allowed_imports))
        })
    }

    /// Returns the names in a file from which code may be copied.
    pub fn load(&self, path: &str) -> Result<Option<Arc<RepositoryFile>>, Failure> {
        if path == self.path() {
            return Ok(Some(Arc::clone(self.names())));
        }
        self.repository.map_or(Ok(None), |file| file.load(path))
    }

    /// Says why a program that was copied from here may not behave as it does in its project.
    ///
    /// # Errors
    /// A file that the module imports cannot be read.
    pub fn doubt_about(&self, program: &str) -> Result<Option<Problem>, Failure> {
        if let Some(files) = self.imported_files.get() {
            return Ok(files.doubt_about(program));
        }

        let load = |path: &str| self.repository.map_or(Ok(None), |file| file.load_any(path));
        let files = ImportedFiles::of(self.path(), Arc::clone(self.names()), self.header_lines, &load)?;
        Ok(self.imported_files.get_or_init(|| files).doubt_about(program))
    }
}
