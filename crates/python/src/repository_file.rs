//! Records what each top-level name of a file means, so that code can be copied from the file after its syntax tree is
//! gone.

use std::sync::{Arc, OnceLock};

use foldhash::{HashMap, HashSet};
use ruff_text_size::Ranged;

use super::{
    AllowedImports, Module, SyntaxError,
    changes::changed_names,
    dependencies::postpones_annotations,
    imports::{Import, imports_of},
    optional_annotations::{Annotations, names_in, removals},
    presentation::syntax::{edited, rewritten},
    scope::defined_names,
    statement::{contains_statement, is_import},
    stdlib, with_module,
};

/// The search in a repository gives up if a function needs more lines than this, docstrings included. The sample would
/// be too long.
pub(super) const MAX_LINES: usize = 400;

/// No plain value can stand in for the values of these packages, such as an array or a path. An annotation that refers
/// to one of these packages says what kind of argument the function needs, so it is never left out.
const PACKAGES_WITH_VALUES: [&str; 10] =
    ["jax", "numpy", "pandas", "pathlib", "polars", "scipy", "sympy", "tensorflow", "torch", "xarray"];

/// The names that a file offers to the other files of its repository.
#[derive(Clone, Debug)]
pub struct RepositoryFile {
    names: HashMap<String, BoundName>,
    /// Imports of values that the module changes, such as `TABLE` in `TABLE["a"] = 1`.
    pub(super) changed_imports: Vec<Import>,
    /// Whether the file has `from __future__ import annotations`.
    pub(super) postpones_annotations: bool,
    /// The names that are imported several times with the same meaning. In `names`, they are [`BoundName::Unusable`].
    repeated_imports: HashMap<String, BoundName>,
}

/// What a top-level name is bound to.
#[derive(Clone, Debug)]
pub(super) enum BoundName {
    Definition(CopyableDefinition),
    /// The name is bound twice or under a condition, its definition is too long, or the module changes its value.
    Unusable,
    Import {
        /// The position of the import among the statements of the module.
        index: usize,
        import: Import,
    },
}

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
            changed_imports: Vec::new(),
            postpones_annotations: nodes().any(postpones_annotations),
            repeated_imports: HashMap::default(),
        };

        let changed = changed_names(nodes());
        let mut imported = file.add_names(module, allowed_imports, &changed);

        // An imported name that is unusable only because it is bound several times may still have one meaning.
        let hidden = module.names_hidden_by_star_imports();
        imported.retain(|name| {
            matches!(file.names[*name], BoundName::Unusable) && !changed.contains(name) && !hidden.contains(name)
        });
        if !imported.is_empty() {
            for (name, repeated) in module.repeated_imports(allowed_imports, |name| imported.contains(name)) {
                let bound = BoundName::Import { index: repeated.first_index, import: repeated.import };
                file.repeated_imports.insert(name.to_owned(), bound);
            }
        }

        file.names.extend(hidden.into_iter().map(|name| (name.to_owned(), BoundName::Unusable)));
        file
    }

    /// Adds the names that the statements of the module bind, and returns those that an import binds. `changed` has the
    /// names whose values the module changes.
    fn add_names<'m>(
        &mut self,
        module: &'m Module,
        allowed_imports: &AllowedImports,
        changed: &HashSet<&str>,
    ) -> HashSet<&'m str> {
        let mut imported = HashSet::default();
        for (index, statement) in module.statements.iter().enumerate() {
            let mut imports: HashMap<&str, Import> = imports_of(statement.node, allowed_imports).into_iter().collect();
            let lines = memchr::memchr_iter(b'\n', module.source[statement.node.range()].as_bytes()).count() + 1;

            for name in statement.bound_names(module.source) {
                let import = imports.remove(name);
                if import.is_some() {
                    imported.insert(name);
                }

                let bound = if changed.contains(name) {
                    self.changed_imports.extend(import);
                    BoundName::Unusable
                } else if let Some(import) = import {
                    BoundName::Import { index, import }
                } else if lines <= MAX_LINES && defined_names(statement.node) == [name] {
                    BoundName::Definition(CopyableDefinition::new(index, module.statement_source(index), lines))
                } else {
                    BoundName::Unusable
                };
                self.names.entry(name.to_owned()).and_modify(|earlier| *earlier = BoundName::Unusable).or_insert(bound);
            }
        }
        imported
    }

    /// Whether the file has code to copy. Imports and names like `__all__` do not count.
    pub fn has_definitions(&self) -> bool {
        self.names.iter().any(|(name, bound)| matches!(bound, BoundName::Definition(_)) && !name.ends_with("__"))
    }

    pub(crate) fn binds(&self, name: &str) -> bool {
        self.names.contains_key(name)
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
        AllowedImports::flag_for(full_names.iter().map(String::as_str))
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
