//! Joins statements that were copied from several files of a repository into one program, which is put in front of a
//! function as its context.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use python::{Removals, with_module};

/// The code that a function needs from the files of its repository.
#[derive(Default)]
pub(super) struct CopiedCode {
    /// For the path of each file, the indices and sources of the statements that are copied from it.
    statements: BTreeMap<String, BTreeSet<(usize, Arc<str>)>>,
    /// The imports that are written as import statements, and are not replaced by copied code. A key is the text before
    /// the word `import`, and its value has the names after it.
    imports: BTreeMap<String, BTreeSet<String>>,
    /// Pairs of an importing file and the file from which it imports.
    file_imports: BTreeSet<(String, String)>,
}

impl CopiedCode {
    /// Adds the source of the statement that has this `index` in the file `path`.
    pub fn add_statement(&mut self, path: String, index: usize, source: Arc<str>) {
        self.statements.entry(path).or_default().insert((index, source));
    }

    /// Adds an import. `from_clause` is like `from math `, or empty for the import of a module.
    pub fn add_import(&mut self, from_clause: String, imported: String) {
        self.imports.entry(from_clause).or_default().insert(imported);
    }

    /// Notes that the file `importer` needs code of the file `imported`.
    pub fn add_file_import(&mut self, importer: String, imported: String) {
        self.file_imports.insert((importer, imported));
    }

    pub fn needs_other_files(&self) -> bool {
        !self.file_imports.is_empty()
    }

    /// Writes the context of a function in the file `path`: the imports, the code of other files, and the code of its
    /// own file. Returns `None` if the files import from each other.
    pub fn context_in(&self, path: &str, function_source: &str) -> Option<String> {
        let mut ordered_paths = Vec::new();
        let is_acyclic = self.add_in_import_order(path, &mut ordered_paths, &mut Vec::new());
        if !is_acyclic {
            return None;
        }

        let (own_path, other_paths) = ordered_paths.split_last()?;
        let own_code = self.code_of(own_path);
        let mut other_code: String = other_paths.iter().map(|path| self.code_of(path)).collect();

        // In libraries, docstrings are often much longer than the code. So those of other files are removed, unless the
        // code may read them.
        let reads_docstrings = function_source.contains("__doc__") || own_code.contains("__doc__");
        if !other_code.is_empty() && !reads_docstrings {
            let removed = Removals { docstrings: true, ..Removals::default() };
            other_code = with_module(&other_code, |module| module.without(removed)).unwrap_or(other_code);
        }

        Some(self.import_lines() + &other_code + &own_code)
    }

    fn code_of(&self, path: &str) -> String {
        let statements = self.statements.get(path).into_iter().flatten();
        statements.map(|(_, source)| &**source).collect()
    }

    fn import_lines(&self) -> String {
        let mut statements = Vec::new();
        for (from_clause, names) in &self.imports {
            // Each module gets a line of its own, because `import a, b` is unusual.
            let separator = if from_clause.is_empty() { "\nimport " } else { ", " };
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            statements.push(format!("{from_clause}import {}\n", names.join(separator)));
        }

        // Python demands that imports from `__future__` come first.
        statements.sort_by_key(|statement| !statement.starts_with("from __future__"));
        statements.concat()
    }

    /// Adds the files from which `path` imports to `ordered`, and then `path` itself. Returns false if the imports form
    /// a cycle. `importers` is the chain of files through which the recursion has reached `path`.
    fn add_in_import_order<'a>(
        &'a self,
        path: &'a str,
        ordered: &mut Vec<&'a str>,
        importers: &mut Vec<&'a str>,
    ) -> bool {
        if ordered.contains(&path) {
            return true;
        }
        if importers.contains(&path) {
            return false;
        }

        importers.push(path);
        for (_, imported) in self.file_imports.iter().filter(|(importer, _)| importer == path) {
            let is_acyclic = self.add_in_import_order(imported, ordered, importers);
            if !is_acyclic {
                return false;
            }
        }
        importers.pop();

        ordered.push(path);
        true
    }
}
