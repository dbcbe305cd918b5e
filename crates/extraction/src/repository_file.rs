//! Records what each top-level name of a file means, so that code can be copied from the file after its syntax tree is
//! gone.

pub(crate) mod paths;

use std::sync::{Arc, OnceLock};

use foldhash::{HashMap, HashSet};
use python::{
    AllowedImports, Module, SyntaxError,
    editing::{edited, rewritten},
    imports::{Import, imports_of},
    scope::defined_names,
    statement::{contains_statement, is_import},
    stdlib, with_module,
};
use ruff_text_size::Ranged;

use super::{
    dependencies::postpones_annotations,
    on_import::changes::{Extent, ModuleChanges},
    optional_annotations::{Annotations, names_in, removals},
};

/// The search in a repository gives up if a function needs more lines than this, docstrings included. The sample would
/// be too long.
pub(super) const MAX_LINES: usize = 400;

/// No plain value can stand in for the values of these packages, such as an array or a path. An annotation that refers
/// to one of these packages says what kind of argument the function needs, so it is never left out.
const PACKAGES_WITH_VALUES: [&str; 10] =
    ["jax", "numpy", "pandas", "pathlib", "polars", "scipy", "sympy", "tensorflow", "torch", "xarray"];

/// Returns the file of a repository with this path, or `None` if there is no such file or it is not valid Python.
pub type LoadFile<'l, E> = dyn Fn(&str) -> Result<Option<Arc<RepositoryFile>>, E> + 'l;

/// The names that a file offers to the other files of its repository.
#[derive(Clone, Debug)]
pub struct RepositoryFile {
    names: HashMap<String, BoundName>,
    /// Whether the file has `from __future__ import annotations`.
    pub(super) postpones_annotations: bool,
    /// The names that are imported several times with the same meaning. In `names`, they are [`BoundName::Unusable`].
    repeated_imports: HashMap<String, BoundName>,
    /// What the file may change while it is imported.
    pub(crate) on_import: ModuleChanges,
    source: Arc<str>,
    /// The results of the methods with these names, found on demand.
    in_all_functions: OnceLock<ModuleChanges>,
    imported_paths: OnceLock<Vec<ImportedPath>>,
}

/// The path of a file that runs because another one is imported, and the index of the import that names it, if any.
pub(crate) type ImportedPath = (String, Option<usize>);

/// What a top-level name is bound to.
#[derive(Clone, Debug)]
pub(super) enum BoundName {
    Definition(CopyableDefinition),
    /// The name cannot be copied. The text continues a sentence that begins with the name.
    Unusable(&'static str),
    Import {
        /// The position of the import among the statements of the module.
        index: usize,
        import: Import,
    },
}

const BOUND_TWICE: BoundName = BoundName::Unusable("is bound more than once");

/// A function, class or assignment that defines exactly one name.
#[derive(Clone, Debug)]
pub(super) struct CopyableDefinition {
    /// The position of the definition among the statements of the module.
    pub index: usize,
    pub source: Arc<str>,
    /// The number of lines in the statement.
    pub lines: usize,
    /// The result of [`Self::reads`], found on demand.
    reads: OnceLock<Option<Vec<String>>>,
    /// The same definition without the annotations that refer to the repository's own code. It is built on first use.
    with_needed_annotations: OnceLock<Box<BoundName>>,
}

impl CopyableDefinition {
    fn new(index: usize, source: String, lines: usize) -> Self {
        Self { index, source: source.into(), lines, reads: OnceLock::new(), with_needed_annotations: OnceLock::new() }
    }

    /// Returns the global names that the definition reads, including builtins. Returns `None` if the definition
    /// contains an import, which may need the repository.
    pub fn reads(&self) -> Option<&[String]> {
        let reads_in = |module: &Module| {
            let statement = module.statements.first()?;
            if contains_statement(statement.node, &is_import) {
                return None;
            }
            Some(statement.facts().global_reads().map(str::to_owned).collect())
        };
        self.reads.get_or_init(|| with_module(&self.source, reads_in).ok()?).as_deref()
    }
}

impl RepositoryFile {
    /// Parses the source of a file.
    ///
    /// # Errors
    /// The source is not valid Python.
    pub fn parse(source: &str, allowed_imports: &AllowedImports) -> Result<Self, SyntaxError> {
        with_module(source, |module| Self::new(module, allowed_imports))
    }

    /// Collects the names that other files can import from this module.
    pub fn new(module: &Module, allowed_imports: &AllowedImports) -> Self {
        let nodes = || module.statements.iter().map(|statement| statement.node);
        let mut file = Self {
            names: HashMap::default(),
            postpones_annotations: nodes().any(postpones_annotations),
            repeated_imports: HashMap::default(),
            on_import: ModuleChanges::of(module, Extent::Import),
            source: module.source.into(),
            in_all_functions: OnceLock::new(),
            imported_paths: OnceLock::new(),
        };
        let mut imported = file.add_names(module, allowed_imports);

        // An imported name that is unusable only because it is bound several times may still have one meaning.
        let hidden = module.names_hidden_by_star_imports();
        imported.retain(|name| matches!(file.names[*name], BoundName::Unusable(_)) && !hidden.contains(name));
        if !imported.is_empty() {
            for (name, repeated) in module.repeated_imports(allowed_imports, |name| imported.contains(name)) {
                let bound = BoundName::Import { index: repeated.first_index, import: repeated.import };
                file.repeated_imports.insert(name.to_owned(), bound);
            }
        }

        let replaced = || BoundName::Unusable("may be replaced by an import with `*`");
        file.names.extend(hidden.into_iter().map(|name| (name.to_owned(), replaced())));
        file
    }

    /// Adds the names that the statements of the module bind, and returns those that an import binds.
    fn add_names<'m>(&mut self, module: &'m Module, allowed_imports: &AllowedImports) -> HashSet<&'m str> {
        let mut imported = HashSet::default();
        for (index, statement) in module.statements.iter().enumerate() {
            let mut imports: HashMap<&str, Import> = imports_of(statement.node, allowed_imports).into_iter().collect();
            let lines = memchr::memchr_iter(b'\n', module.source[statement.node.range()].as_bytes()).count() + 1;

            for name in statement.bound_names(module.source) {
                let import = imports.remove(name);
                if import.is_some() {
                    imported.insert(name);
                }

                let bound = if let Some(import) = import {
                    BoundName::Import { index, import }
                } else if defined_names(statement.node) != [name] {
                    BoundName::Unusable("is bound inside another statement, or together with other names")
                } else if lines > MAX_LINES {
                    BoundName::Unusable("has too long a definition")
                } else {
                    BoundName::Definition(CopyableDefinition::new(index, module.statement_source(index), lines))
                };
                self.names.entry(name.to_owned()).and_modify(|earlier| *earlier = BOUND_TWICE).or_insert(bound);
            }
        }
        imported
    }

    /// Whether a value with this name in the body of one of the file's classes may change on import.
    pub fn may_change_attribute(&self, name: &str) -> bool {
        self.on_import.class_attributes.contains(name)
    }

    /// Whether the file has code to copy. Imports and names like `__all__` do not count.
    pub fn has_definitions(&self) -> bool {
        self.names.iter().any(|(name, bound)| matches!(bound, BoundName::Definition(_)) && !name.ends_with("__"))
    }

    pub(crate) fn binds(&self, name: &str) -> bool {
        self.names.contains_key(name)
    }

    /// Whether the file gives the name a value of its own, and does not just import it.
    pub(crate) fn defines(&self, name: &str) -> bool {
        self.bound(name).is_some_and(|bound| !matches!(bound, BoundName::Import { .. }))
    }

    pub(crate) fn mentions(&self, word: &str) -> bool {
        memchr::memmem::find(self.source.as_bytes(), word.as_bytes()).is_some()
    }

    /// Returns what the file changes if all its functions are called. It is parsed again for that.
    pub(crate) fn in_all_functions(&self) -> &ModuleChanges {
        let find = || with_module(&self.source, |module| ModuleChanges::of(module, Extent::AllFunctions));
        self.in_all_functions.get_or_init(|| find().unwrap_or_default())
    }

    /// Returns the files that run directly because this one, which is at `path`, is imported. Not all need exist.
    pub(crate) fn imported_paths<E>(&self, path: &str, load: &LoadFile<E>) -> Result<&[ImportedPath], E> {
        if let Some(known) = self.imported_paths.get() {
            return Ok(known);
        }

        let mut paths = Vec::new();
        for (index, import) in self.on_import.imports.iter().enumerate() {
            let files = paths::files_that_run(import, path, load)?;
            // An import with `*` is also of interest if its file is unknown.
            if files.is_empty() && import.name == "*" {
                paths.push((String::new(), Some(index)));
            }
            paths.extend(files.into_iter().map(|file| (file, Some(index))));
        }

        if let Some((folder, _)) = path.trim_end_matches("/__init__.py").rsplit_once('/') {
            paths.push((format!("{folder}/__init__.py"), None));
        }
        Ok(self.imported_paths.get_or_init(|| paths))
    }

    fn bound(&self, name: &str) -> Option<&BoundName> {
        self.repeated_imports.get(name).or_else(|| self.names.get(name))
    }

    /// Whether an annotation with this name is kept under [`Annotations::Needed`]. Builtins and allowed imports need no
    /// further code, and the names of [`PACKAGES_WITH_VALUES`] cannot be left out.
    pub(crate) fn stays_in_annotations(&self, name: &str) -> bool {
        match self.bound(name) {
            None => stdlib::is_builtin(name),
            Some(BoundName::Import { import, .. }) => import.is_allowed || is_from_package_with_values(import),
            Some(_) => false,
        }
    }

    /// Returns the command-line flag with which the `collect` command would allow the imports of these names. Returns
    /// `None` unless all the names are imported and one flag is enough.
    pub fn flag_for(&self, names: &[&str]) -> Option<String> {
        let mut full_names = Vec::new();
        for name in names {
            let BoundName::Import { import, .. } = self.bound(name)? else { return None };
            full_names.push(import.full_name());
        }
        // Only `--collect broad` gets here. If it seems to allow the names, a module of the project hides them.
        AllowedImports::flag_for(full_names.iter().map(String::as_str)).filter(|flag| flag != "--collect broad")
    }

    /// Whether the name is a builtin, or comes from an allowed import.
    pub fn is_standard(&self, name: &str) -> bool {
        match self.bound(name) {
            None => stdlib::is_builtin(name),
            Some(BoundName::Import { import, .. }) => import.is_allowed,
            Some(_) => false,
        }
    }

    /// Returns the definition or import that is to be copied when a function needs `name`. The caller is the search for
    /// a function's dependencies. If `annotations` is `None`, the search copies statements only as they are. It then
    /// does not merge several imports of one name into one, so such a name is unusable.
    pub(super) fn meaning(&self, name: &str, annotations: Option<Annotations>) -> Option<&BoundName> {
        let Some(annotations) = annotations else { return self.names.get(name) };

        match self.bound(name)? {
            BoundName::Definition(definition) if annotations == Annotations::Needed => {
                let make = || Box::new(BoundName::Definition(self.without_needless_annotations(definition)));
                Some(definition.with_needed_annotations.get_or_init(make))
            }
            bound => Some(bound),
        }
    }

    fn without_needless_annotations(&self, definition: &CopyableDefinition) -> CopyableDefinition {
        let source = &definition.source;
        let shorter_source = rewritten(source, |module| {
            let mut edits = Vec::new();
            for (annotation, edit) in module.statements.iter().flat_map(|statement| removals(statement.node, source)) {
                let stays = names_in(annotation).iter().all(|name| self.stays_in_annotations(name));
                if !stays {
                    edits.push(edit);
                }
            }
            edited(source, edits)
        });
        CopyableDefinition::new(definition.index, shorter_source, definition.lines)
    }
}

fn is_from_package_with_values(import: &Import) -> bool {
    let full_name = import.full_name();
    let package = full_name.split('.').next().unwrap_or_default();
    PACKAGES_WITH_VALUES.contains(&package)
}
