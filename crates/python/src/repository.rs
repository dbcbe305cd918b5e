//! Follows imports between the files of a repository. A function that calls a helper from another file can then carry the
//! helper along, like the code of its own module.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};

use foldhash::{HashMap, HashSet};

use super::{
    Definition, Module, RemovedParts,
    imports::Import,
    optional_annotations::Annotations,
    repository_file::{BoundName, MAX_LINES, RepositoryFile},
    statement::{Statement, contains_statement, is_import},
    stdlib, with_module,
};

/// The search ends after this many names, which limits the length of a chain of imports.
const MAX_NAMES: usize = 300;

/// Returns the file of a repository with this path. `None` if there is none, or if it is not valid Python.
pub type LoadFile<'l, E> = dyn Fn(&str) -> Result<Option<Arc<RepositoryFile>>, E> + 'l;

impl Import {
    /// The import that binds `name`, split at the word `import`.
    fn text(&self, name: &str) -> (String, String) {
        let start = self.module.as_ref().map(|module| format!("from {module} ")).unwrap_or_default();
        (start, if self.is_renamed { format!("{} as {name}", self.name) } else { self.name.clone() })
    }

    /// The file that this import in the file `importer` means.
    fn find_file<E>(&self, importer: &str, load: &LoadFile<E>) -> Result<Option<String>, E> {
        let Some(module) = &self.module else { return Ok(None) };
        let folders: Vec<&str> = importer.split_inclusive('/').filter(|part| part.ends_with('/')).collect();
        // An import without dots starts at a folder that is not a package itself.
        let depths = match self.level.checked_sub(1) {
            Some(parents) => folders.len().checked_sub(parents).map_or(0..0, |depth| depth..depth + 1),
            None => 0..folders.len() + 1,
        };
        for depth in depths.rev() {
            let folder = folders[..depth].concat();
            let module = folder.clone() + &module.replace('.', "/");
            let separator = if module.is_empty() || module.ends_with('/') { "" } else { "/" };
            for file in [format!("{module}{separator}__init__.py"), format!("{module}.py")] {
                if load(&file)?.is_some() && (self.level > 0 || load(&format!("{folder}__init__.py"))?.is_none()) {
                    return Ok(Some(file));
                }
            }
        }
        Ok(None)
    }
}

/// The code that a function needs.
#[derive(Default)]
struct FoundCode {
    /// The statements to copy: for each file, their positions and sources.
    statements: BTreeMap<String, BTreeSet<(usize, Arc<str>)>>,
    /// The allowed imports: the text before `import`, and the names after it.
    imports: BTreeMap<String, BTreeSet<String>>,
    /// Pairs of an importing file and the file from which it imports.
    file_imports: BTreeSet<(String, String)>,
}

/// The global names that a statement reads, including builtins.
fn global_reads(statement: &Statement) -> Vec<String> {
    statement.facts().free_names.keys().chain(&statement.facts().builtins).map(ToString::to_string).collect()
}

/// The global names that the definition in `source` reads. `None` if it contains an import.
fn reads_of_definition(source: &str) -> Option<Vec<String>> {
    let reads = |module: &Module| {
        module.statements.first().filter(|it| !contains_statement(it.node, &is_import)).map(global_reads)
    };
    with_module(source, reads).ok()?
}

impl Module<'_> {
    /// Finds the context of a function that needs code from other files of its repository. `path` is the path of this
    /// module. The result is `None` in these cases:
    ///
    /// - The function needs no other file.
    /// - Something is not found or cannot be copied.
    /// - A name has different meanings in two files.
    /// - One file changes a value of another.
    /// - The files import from each other.
    ///
    /// # Errors
    /// Those of `load`.
    pub fn context_from_repository<E>(
        &self,
        definition: &Definition,
        path: &str,
        load: &LoadFile<E>,
    ) -> Result<Option<String>, E> {
        let reads = global_reads(self.statement(definition.index)).into_iter();
        let reads = reads.filter(|name| *name != definition.name).collect();
        let search = ContextSearch {
            path,
            function: &definition.name,
            own_names: std::slice::from_ref(&definition.name),
            code: &definition.code,
            annotations: None,
        };
        let found = search.follow(reads, load)?.filter(|found| !found.file_imports.is_empty());
        Ok(found.and_then(|found| found.context_in(path, &definition.code)))
    }
}

/// A search for what some code needs from its file, and from the other files of its repository.
pub struct ContextSearch<'s> {
    /// The path of its file.
    pub path: &'s str,
    /// The name of the function.
    pub function: &'s str,
    /// All names that the code defines.
    pub own_names: &'s [String],
    /// The code.
    pub code: &'s str,
    /// Which annotations to copy. With `None`, a name that is imported twice is not found either.
    pub annotations: Option<Annotations>,
}

impl ContextSearch<'_> {
    /// The statements that define these names. `None` if some cannot be copied.
    ///
    /// # Errors
    /// Those of `load`.
    pub fn context<E>(&self, reads: &BTreeSet<&str>, load: &LoadFile<E>) -> Result<Option<String>, E> {
        let reads = reads.iter().map(ToString::to_string).collect();
        Ok(self.follow(reads, load)?.and_then(|found| found.context_in(self.path, self.code)))
    }

    fn follow<E>(&self, reads: BTreeSet<String>, load: &LoadFile<E>) -> Result<Option<FoundCode>, E> {
        let mut found = FoundCode::default();
        let (path, mut line_count) = (self.path, 0);
        let mut pending: VecDeque<(String, String)> = reads.into_iter().map(|name| (path.to_owned(), name)).collect();
        // Imports are followed last, because reading another file takes long and the search often fails before.
        let mut imports = Vec::<(String, Import)>::new();
        // The function itself is not part of its context.
        let function = (path.to_owned(), self.function.to_owned());
        let mut seen: HashSet<(String, String)> = pending.iter().chain([&function]).cloned().collect();
        // For each name in the context, its file or its import.
        let mut meanings: HashMap<String, String> =
            self.own_names.iter().map(|name| (name.clone(), path.to_owned())).collect();
        loop {
            let Some((path, name)) = pending.pop_front() else {
                let Some((importer, import)) = imports.pop() else { break };
                let imported = import.find_file(&importer, load)?.filter(|_| !stdlib::is_builtin(&import.name));
                let Some(imported) = imported else { return Ok(None) };
                found.file_imports.insert((importer, imported.clone()));
                pending.extend(Some((imported, import.name)).filter(|name| seen.insert(name.clone())));
                continue;
            };
            let Some(file) = load(&path)? else { return Ok(None) };
            if file.postpones_annotations {
                found.imports.entry("from __future__ ".to_owned()).or_default().insert("annotations".to_owned());
            }
            let meaning = match file.meaning(&name, self.annotations) {
                None if stdlib::is_builtin(&name) => Some("builtins".to_owned()),
                None | Some(BoundName::Unusable) => return Ok(None),
                Some(BoundName::Definition { index, source, lines, reads, .. }) => {
                    line_count += lines;
                    let reads = (line_count <= MAX_LINES).then(|| reads.get_or_init(|| reads_of_definition(source)));
                    let Some(Some(reads)) = reads else { return Ok(None) };
                    found.statements.entry(path.clone()).or_default().insert((*index, Arc::clone(source)));
                    let reads = reads.iter().map(|name| (path.clone(), name.clone()));
                    pending.extend(reads.filter(|name| seen.insert(name.clone())));
                    Some(path)
                }
                Some(BoundName::Import { import, .. }) if import.is_allowed => {
                    let (start, imported) = import.text(&name);
                    found.imports.entry(start.clone()).or_default().insert(imported.clone());
                    Some(start + &imported)
                }
                Some(BoundName::Import { import: Import { module: None, .. }, .. }) => return Ok(None),
                Some(BoundName::Import { index, import }) => {
                    imports.push((path.clone(), import.clone()));
                    let is_renamed = name != import.name;
                    is_renamed.then(|| {
                        let statement = format!("{name} = {}\n", import.name).into();
                        found.statements.entry(path.clone()).or_default().insert((*index, statement));
                        path
                    })
                }
            };
            if let Some(meaning) = meaning
                && *meanings.entry(name).or_insert_with(|| meaning.clone()) != meaning
            {
                return Ok(None);
            }
            if seen.len() > MAX_NAMES {
                return Ok(None);
            }
        }
        let paths: BTreeSet<&String> = seen.iter().map(|(path, _)| path).collect();
        for path in paths {
            for import in load(path)?.iter().flat_map(|file| &file.changed_imports) {
                let changed = import.find_file(path, load)?.map(|file| (file, import.name.clone()));
                if changed.is_some_and(|changed| seen.contains(&changed)) {
                    return Ok(None);
                }
            }
        }
        Ok(Some(found))
    }
}

impl FoundCode {
    /// The code as the context of `function` in the file `path`. `None` if the files import from each other.
    fn context_in(&self, path: &str, function: &str) -> Option<String> {
        let mut paths = Vec::new();
        if !self.add_in_import_order(path, &mut paths, &mut Vec::new()) {
            return None;
        }
        let code_of = |path: &str| {
            let statements = self.statements.get(path).into_iter().flatten();
            statements.map(|(_, source)| &**source).collect::<String>()
        };
        let own_code = code_of(paths.pop()?);
        let mut code: String = paths.into_iter().map(code_of).collect();
        if !code.is_empty() && !function.contains("__doc__") && !own_code.contains("__doc__") {
            // In libraries, docstrings are often much longer than the code.
            let removed = RemovedParts { docstrings: true, ..RemovedParts::default() };
            code = with_module(&code, |module| module.without(removed)).unwrap_or(code);
        }
        let import = |(start, names): (&String, &BTreeSet<String>)| {
            // `import a, b` is unusual.
            let separator = if start.is_empty() { "\nimport " } else { ", " };
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            format!("{start}import {}\n", names.join(separator))
        };
        let mut imports: Vec<String> = self.imports.iter().map(import).collect();
        imports.sort_by_key(|import| !import.starts_with("from __future__"));
        Some(imports.concat() + &code + &own_code)
    }

    /// Adds the files from which `path` imports, and then `path`. Returns false if files import from each other. `open` has
    /// the files that are not finished yet.
    fn add_in_import_order<'a>(&'a self, path: &'a str, paths: &mut Vec<&'a str>, open: &mut Vec<&'a str>) -> bool {
        if open.contains(&path) || paths.contains(&path) {
            return paths.contains(&path);
        }
        open.push(path);
        let mut imported = self.file_imports.iter().filter(|(importer, _)| importer == path);
        let is_acyclic = imported.all(|(_, imported)| self.add_in_import_order(imported, paths, open));
        open.pop();
        paths.push(path);
        is_acyclic
    }
}
